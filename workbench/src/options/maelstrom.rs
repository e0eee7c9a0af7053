//! Maelstrom flags that the workbench ignores. It accepts them and prints a note, so Maelstrom command lines work.

use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, Error, FromArgMatches};

/// These flags configure SSH access to remote machines.
const WITH_VALUE: [&str; 3] = ["username", "password", "ssh-private-key"];

const SWITCHES: [&str; 4] =
    ["no-ssh", "strict-host-key-checking", "leave-db-running", "logging-json"];

/// The ignored flags that the user passed.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct MaelstromFlags {
    given: Vec<&'static str>,
}

impl MaelstromFlags {
    /// The names of the ignored flags that were passed, without dashes.
    pub fn given(&self) -> impl Iterator<Item = &'static str> {
        self.given.iter().copied()
    }
}

impl FromArgMatches for MaelstromFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<MaelstromFlags, Error> {
        let is_given = |name: &&str| matches.value_source(name) == Some(ValueSource::CommandLine);
        let given = WITH_VALUE.into_iter().chain(SWITCHES).filter(is_given).collect();
        Ok(MaelstromFlags { given })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = MaelstromFlags::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for MaelstromFlags {
    fn augment_args(command: Command) -> Command {
        let flag = |name| Arg::new(name).long(name).hide(true);
        let switch = |name| flag(name).action(ArgAction::SetTrue);
        command.args(WITH_VALUE.map(flag)).args(SWITCHES.map(switch))
    }

    fn augment_args_for_update(command: Command) -> Command {
        MaelstromFlags::augment_args(command)
    }
}
