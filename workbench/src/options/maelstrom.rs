//! Maelstrom flags that the workbench ignores. It accepts them and prints a note, so Maelstrom command lines work.

use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, Error, FromArgMatches};
use serde::{Serialize, Serializer};

use super::added_flags::AddedFlags;
use super::{fault_flag, lists, workload_flag};

/// These flags configure SSH access to remote machines.
const WITH_VALUE: [&str; 3] = ["username", "password", "ssh-private-key"];

const SWITCHES: [&str; 4] =
    ["no-ssh", "strict-host-key-checking", "leave-db-running", "logging-json"];

/// The ignored flags that the user passed. This struct also holds the unrelated [`AddedFlags`], because adding a field
/// to `Options` would break existing programs.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct MaelstromFlags {
    given: Vec<&'static str>,
    pub(super) added: AddedFlags,
}

impl Serialize for MaelstromFlags {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.added.serialize(serializer)
    }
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
        let mut added = AddedFlags::from_arg_matches(matches)?;
        added.has_clock_faults = fault_flag::has_clock(matches);
        added.custom_workload = workload_flag::custom(matches);
        Ok(MaelstromFlags { given, added })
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
        AddedFlags::augment_args(command.args([workload_flag::flag(), fault_flag::flag()]))
            .args(lists::reset_flags())
            .args(WITH_VALUE.map(flag))
            .args(SWITCHES.map(switch))
    }

    fn augment_args_for_update(command: Command) -> Command {
        MaelstromFlags::augment_args(command)
    }
}
