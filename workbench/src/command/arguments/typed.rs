//! A command line before clap parses it.

use clap::Command;
use workbench_make::shell::quoted;

use crate::options::words::{has, own, values};

pub(super) const WORKLOAD: &[&str] = &["-w", "--workload"];

/// The words of a command line, split at the name of its command.
pub(super) struct Typed<'a> {
    program: &'a str,
    /// The command, or `None` if the first argument doesn't name a command.
    pub command: Option<&'a Command>,
    /// The words after the command's name, or all arguments if there is no command.
    pub arguments: &'a [&'a str],
}

impl<'a> Typed<'a> {
    /// The first of the `words` must be the path of the program.
    pub fn new(program: &'a Command, words: &'a [&'a str]) -> Typed<'a> {
        let command = words.get(1).and_then(|name| program.find_subcommand(name));
        let arguments = words.get(1 + usize::from(command.is_some())..).unwrap_or_default();
        Typed { program: words.first().unwrap_or(&"workbench"), command, arguments }
    }

    /// The arguments before `--`. Arguments after `--` belong to the node.
    pub fn own_arguments(&self) -> &'a [&'a str] {
        own(self.arguments)
    }

    /// Whether the command line contains `flag`, for example `--seed`.
    pub fn has(&self, flag: &str) -> bool {
        has(self.arguments, flag)
    }

    /// The last value of a flag, under any of its `spellings`.
    pub fn value(&self, spellings: &[&str]) -> Option<&'a str> {
        values(self.arguments, spellings).pop()
    }

    /// Whether the command has the flag `--{name}`. Flags that are hidden from `--help` don't count.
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
