//! Declares and parses `--faults`. The flag accepts the values of `FaultChoice`, and also `clock`. We handle `clock`
//! separately, because a new variant of `FaultChoice` would break existing programs.

use std::sync::LazyLock;

use clap::builder::PossibleValue;
use clap::{Arg, ArgAction, ArgMatches, ValueEnum};

use super::FAULTS;
use super::faults::FaultChoice;
use super::names::Name;

const NAME: &str = "faults";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FaultValue {
    Released(FaultChoice),
    Clock,
}

impl ValueEnum for FaultValue {
    fn value_variants<'a>() -> &'a [FaultValue] {
        static ALL: LazyLock<Vec<FaultValue>> = LazyLock::new(|| {
            let released = FaultChoice::value_variants().iter().copied().map(FaultValue::Released);
            released.chain([FaultValue::Clock]).collect()
        });
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        match self {
            FaultValue::Released(choice) => choice.to_possible_value(),
            FaultValue::Clock => Some(PossibleValue::new("clock").help(
                "Wall clocks that are offset, drift and jump. Simulations only, and not part of `any`",
            )),
        }
    }
}

pub fn flag() -> Arg {
    let help = "Faults for any challenge, separated by commas; replaces --nemesis and --churn. They start and stop about ten times \
                per run, outages are excused, and limits on messages and latency don't apply (not in Maelstrom)";
    Arg::new(NAME)
        .long(NAME)
        .value_name("FAULTS")
        .action(ArgAction::Append)
        .value_delimiter(',')
        .value_parser(Name::<FaultValue>::new())
        .conflicts_with("scenario")
        .help(help)
        .help_heading(FAULTS)
}

/// The values given to `--faults`, except `clock`, which `FaultChoice` can't represent.
pub fn released_values(matches: &ArgMatches) -> Vec<FaultChoice> {
    let released = |value| match value {
        FaultValue::Released(choice) => Some(choice),
        FaultValue::Clock => None,
    };
    values(matches).filter_map(released).collect()
}

pub fn has_clock(matches: &ArgMatches) -> bool {
    values(matches).any(|value| value == FaultValue::Clock)
}

fn values(matches: &ArgMatches) -> impl Iterator<Item = FaultValue> {
    matches.get_many(NAME).into_iter().flatten().copied()
}
