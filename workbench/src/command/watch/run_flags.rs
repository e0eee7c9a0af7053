//! Lets `workbench watch` accept the flags of `workbench test`.
//!
//! The user's flags are added to the current challenge's flags. The challenge can change while `watch` runs, so the
//! flags can't be parsed into [`Options`] at startup. Instead, this module keeps them as strings, to be parsed later.

use clap::builder::Resettable::Reset;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, Error, FromArgMatches};

use crate::options::Options;

/// The flags that the user passed, in order, such as `["--rate", "2"]`. `watch --help` doesn't list these flags.
#[derive(Debug, Default)]
pub struct RunFlags(pub Vec<String>);

fn declared() -> Vec<Arg> {
    let command = Options::augment_args(Command::new("flags"));
    command.get_arguments().cloned().collect()
}

impl Args for RunFlags {
    fn augment_args(command: Command) -> Command {
        // `watch` declares `--draw` itself, with a different help text.
        let flags = declared().into_iter().filter(|flag| flag.get_id() != "draw");
        // Normally, clap forgets `--reset-nemesis` if `--nemesis` follows it. Turn that off, because we need both: the
        // first flag clears the challenge's list of faults, and the second flag adds to the list.
        command.args(flags.map(|flag| flag.required(false).hide(true).overrides_with(Reset)))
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
        let mut all: Vec<_> = typed.iter().flat_map(|flag| occurrences(flag, matches)).collect();
        all.sort();
        Ok(RunFlags(all.into_iter().flat_map(|(_, words)| words).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = RunFlags::from_arg_matches(matches)?;
        Ok(())
    }
}

/// Each occurrence of a flag: its position on the command line, and its words.
fn occurrences(flag: &Arg, matches: &ArgMatches) -> Vec<(Option<usize>, Vec<String>)> {
    let (id, name) = (flag.get_id().as_str(), format!("--{}", flag.get_long().unwrap_or_default()));
    // Emit only the name of a plain switch. A switch that accepts a value, as in `--strict=false`, is handled below.
    if !flag.get_action().takes_values() && !flag.is_require_equals_set() {
        return vec![(matches.index_of(id), vec![name])];
    }
    let mut indices = matches.indices_of(id).into_iter().flatten();
    let occurrences = matches.get_raw_occurrences(id).into_iter().flatten().map(|list| {
        let items: Vec<_> = list.map(|item| item.to_string_lossy()).collect();
        let (index, value) = (indices.by_ref().take(items.len()).last(), items.join(","));
        match flag.is_require_equals_set() || value.starts_with('-') {
            true if value == "true" => (index, vec![name.clone()]),
            true => (index, vec![format!("{name}={value}")]),
            false => (index, vec![name.clone(), value]),
        }
    });
    occurrences.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_keep_their_order_and_their_values() {
        let typed = "--nemesis kill,pause --reset-nemesis --rate 2 --nemesis partition --strict=false --no-cas";
        let command = RunFlags::augment_args(Command::new("watch").no_binary_name(true));
        let matches = command.arg(Arg::new("draw").long("draw")).get_matches_from(typed.split(' '));
        assert_eq!(RunFlags::from_arg_matches(&matches).unwrap().0.join(" "), typed);
    }
}
