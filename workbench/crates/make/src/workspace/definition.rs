//! A challenge as it is written: flags, and references to other challenges.

use crate::shell;

/// A challenge as written in `challenges.mk` or in a stage's `Cargo.toml`, such as `$(broadcast-3c) --rate 10`.
#[derive(Debug, Default)]
pub(super) struct Definition {
    pub name: String,
    /// Its line number in `challenges.mk`. `None` if it comes from a `Cargo.toml`.
    pub line: Option<usize>,
    /// The challenges that a `Cargo.toml` includes with `$(name)`. Their flags come first, so that the stage can
    /// override them.
    pub references: Vec<String>,
    pub flags: Vec<String>,
    /// The baseline stage for `make diff` and `make compare`.
    pub previous: Option<String>,
    /// Challenges that the stage passed before it moved on, although its current challenge doesn't continue them.
    pub passed: Vec<String>,
    /// Why the definition is invalid, if it is. The error is deferred until a command needs this definition's flags, so
    /// that other stages keep working.
    pub mistake: Option<String>,
}

impl Definition {
    pub fn new(name: &str, line: Option<usize>) -> Definition {
        Definition { name: name.to_owned(), line, ..Definition::default() }
    }

    /// Splits `text` into words, and adds each `$(name)` to `references` and every other word to `flags`.
    pub fn add(&mut self, text: &str) {
        for word in shell::words(text) {
            match word.strip_prefix("$(").and_then(|rest| rest.strip_suffix(')')) {
                Some(name) => self.references.push(name.to_owned()),
                None => self.flags.push(shell::with_home(&word)),
            }
        }
    }

    /// The first word that is neither a flag nor a flag's value. The words after `--` are for the node.
    pub fn stray_word(&self) -> Option<&str> {
        let mut may_be_value = false;
        for word in self.flags.iter().take_while(|word| *word != "--") {
            // A pasted dash starts a flag too, because the workbench has a better message for it.
            let is_flag = word.starts_with(|first: char| first == '-' || !first.is_ascii());
            if !is_flag && !may_be_value {
                return Some(word);
            }
            may_be_value = is_flag && !word.contains('=');
        }
        None
    }

    /// Replaces a name in `references` and `previous`.
    pub fn rename(&mut self, old: &str, new: &str) {
        let names = self.references.iter_mut().chain(&mut self.previous);
        names.filter(|name| *name == old).for_each(|name| new.clone_into(name));
    }

    /// Whether it belongs to a user's stage. Every line of `challenges.mk` counts as part of the tutorial.
    pub fn is_own(&self) -> bool {
        self.line.is_none()
    }
}
