//! A command line before clap parses it.

use clap::Command;
use world::text::quoted;

/// The spellings of the flag that names a workload.
pub(super) const WORKLOAD: &[&str] = &["-w", "--workload"];

/// The words of a command line, split at the name of its command.
pub(super) struct Typed<'a> {
    program: &'a str,
    /// None if the first argument doesn't name a command.
    pub command: Option<&'a Command>,
    /// The words after the command's name, or all arguments if there is no command.
    pub arguments: &'a [&'a str],
}

impl<'a> Typed<'a> {
    /// `words` start with the path of the program.
    pub fn new(program: &'a Command, words: &'a [&'a str]) -> Typed<'a> {
        let command = words.get(1).and_then(|name| program.find_subcommand(name));
        let arguments = words.get(1 + usize::from(command.is_some())..).unwrap_or_default();
        Typed { program: words.first().unwrap_or(&"workbench"), command, arguments }
    }

    /// The arguments before `--`. The others belong to the node.
    pub fn own_arguments(&self) -> &'a [&'a str] {
        self.arguments.split(|word| *word == "--").next().unwrap_or_default()
    }

    /// Whether a flag such as `--seed` was typed.
    pub fn has(&self, flag: &str) -> bool {
        self.own_arguments().iter().any(|word| word.split('=').next() == Some(flag))
    }

    /// The last value of a flag with these spellings.
    pub fn value(&self, spellings: &[&str]) -> Option<&'a str> {
        last_value(self.own_arguments(), spellings)
    }

    /// Whether the command has a flag with that long name.
    pub fn accepts(&self, name: &str) -> bool {
        let mut flags = self.command.into_iter().flat_map(Command::get_arguments);
        flags.any(|flag| flag.get_long() == Some(name) && !flag.is_hide_set())
    }

    /// A command line for this program, ready to paste into a shell.
    pub fn command_line(&self, start: &[&str], rest: &[&str]) -> String {
        let words = [&self.program].into_iter().chain(start).chain(rest);
        words.map(quoted).collect::<Vec<_>>().join(" ")
    }
}

/// The last value of a flag with these spellings, as in `--workload echo`, `--workload=echo` or `-wecho`.
pub(super) fn last_value<'a>(words: &[&'a str], spellings: &[&str]) -> Option<&'a str> {
    let value_at = |index: usize, flag: &str| match words[index].strip_prefix(flag)? {
        "" => words.get(index + 1).copied().filter(|next| !next.starts_with('-')),
        rest => rest.strip_prefix('=').or((!flag.starts_with("--")).then_some(rest)),
    };
    (0..words.len()).rev().find_map(|index| spellings.iter().find_map(|flag| value_at(index, flag)))
}
