//! The flags of `workbench test`, typed directly after `workbench watch`.
//!
//! `watch` can't parse them into [`Options`] at once: they are added to the flags of a challenge, which changes while it
//! runs. So clap only separates them from the flags of `watch` and the program's arguments, and they become words again.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, Error, FromArgMatches};

use crate::options::Options;

/// The flags of a run, a word each, in the order in which they were typed. `--help` omits them.
#[derive(Debug, Default)]
pub struct RunFlags(pub Vec<String>);

fn declared() -> Vec<Arg> {
    let command = Options::augment_args(Command::new("flags"));
    command.get_arguments().cloned().collect()
}

impl Args for RunFlags {
    fn augment_args(command: Command) -> Command {
        // `watch` declares `--draw` itself, to describe it. Its position among these flags still matters.
        let flags = declared().into_iter().filter(|flag| flag.get_id() != "draw");
        command.args(flags.map(|flag| flag.required(false).hide(true)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        RunFlags::augment_args(command)
    }
}

impl FromArgMatches for RunFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<RunFlags, Error> {
        let mut typed = declared();
        typed.retain(|flag| {
            matches.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine)
        });
        typed.sort_by_key(|flag| matches.index_of(flag.get_id().as_str()));
        Ok(RunFlags(typed.iter().flat_map(|flag| words(flag, matches)).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = RunFlags::from_arg_matches(matches)?;
        Ok(())
    }
}

/// Each occurrence of a flag, with its value.
fn words(flag: &Arg, matches: &ArgMatches) -> Vec<String> {
    let name = format!("--{}", flag.get_long().unwrap_or_default());
    if !flag.get_action().takes_values() {
        return vec![name];
    }
    let occurrences = matches.get_raw_occurrences(flag.get_id().as_str()).into_iter().flatten();
    let values =
        occurrences.map(|list| list.map(|item| item.to_string_lossy()).collect::<Vec<_>>());
    let words = values.map(|list| list.join(",")).flat_map(|value| {
        match flag.is_require_equals_set() || value.starts_with('-') {
            true => vec![format!("{name}={value}")],
            false => vec![name.clone(), value],
        }
    });
    words.collect()
}
