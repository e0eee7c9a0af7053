//! A challenge as it is written: flags, and references to other challenges.

use crate::shell;

/// A challenge as written in `challenges.mk` or in a stage's `Cargo.toml`, such as `$(broadcast-3c) --rate 10`.
#[derive(Debug, Default)]
pub(super) struct Definition {
    pub name: String,
    /// The number of its line in `challenges.mk`, if it is there.
    pub line: Option<usize>,
    /// The challenges that it refers to. Their flags come first, so `flags` override them.
    pub references: Vec<String>,
    pub flags: Vec<String>,
    /// Whether its first line has `+=`.
    pub is_addition: bool,
    /// The stage that it is compared with.
    pub previous: Option<String>,
    /// Why it is invalid. Only commands that need its flags fail, so other stages keep working.
    pub mistake: Option<String>,
}

impl Definition {
    pub fn new(name: &str, line: Option<usize>) -> Definition {
        Definition { name: name.to_owned(), line, ..Definition::default() }
    }

    /// Adds the flags and references of a text.
    pub fn add(&mut self, text: &str) {
        for word in shell::words(text) {
            let between = |open, close| word.strip_prefix(open)?.strip_suffix(close);
            match between("$(", ')').or_else(|| between("${", '}')) {
                Some(name) => self.references.push(name.to_owned()),
                None => self.flags.push(shell::with_home(&word)),
            }
        }
    }

    /// Replaces a name in `references` and `previous`.
    pub fn rename(&mut self, old: &str, new: &str) {
        let names = self.references.iter_mut().chain(&mut self.previous);
        names.filter(|name| *name == old).for_each(|name| new.clone_into(name));
    }

    /// Whether a reader wrote it. The tutorial's definitions are lines without references.
    pub fn is_own(&self) -> bool {
        self.line.is_none() || !self.references.is_empty()
    }
}
