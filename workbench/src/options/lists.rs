//! Flags that take a list. Repeating such a flag extends the list, unless `--reset-FLAG` comes in between.

use clap::{Arg, ArgAction};
use workbench_make::shell::quoted;
use world::text::escape_control;

use super::words::{own, values};
use super::{FAULTS, KEYS, WORKLOAD};

struct List {
    flag: &'static str,
    reset: &'static str,
    /// Clap's IDs of the flags that `reset` discards.
    discarded: &'static [&'static str],
    heading: &'static str,
}

const LISTS: [List; 5] = [
    List { flag: "--nemesis", reset: "--reset-nemesis", discarded: &["nemesis"], heading: FAULTS },
    List { flag: "--faults", reset: "--reset-faults", discarded: &["faults"], heading: FAULTS },
    List { flag: "--races", reset: "--reset-races", discarded: &["races"], heading: FAULTS },
    List {
        flag: "--consistency-models",
        reset: "--reset-consistency-models",
        discarded: &["consistency_models"],
        heading: KEYS,
    },
    List {
        flag: "--nodes",
        reset: "--reset-nodes",
        discarded: &["nodes", "node_count"],
        heading: WORKLOAD,
    },
];

/// Declares the reset flags. Clap applies them while it parses, so nothing reads them afterwards.
pub(super) fn reset_flags() -> [Arg; LISTS.len()] {
    LISTS.map(|List { flag, reset, discarded, heading }| {
        let earlier = discarded.join(" or --").replace('_', "-");
        let help = format!(
            "Discard any earlier --{earlier}, including a challenge's. Without this, a later {flag} adds to the list \
             (not in Maelstrom)"
        );
        let name = reset.trim_start_matches('-');
        let arg = Arg::new(name).long(name).action(ArgAction::SetTrue).help(help);
        let arg = arg.overrides_with_all(discarded).help_heading(heading);
        // `--scenario` defines all the faults itself, so it can't be combined with a flag that resets faults.
        if heading == FAULTS { arg.conflicts_with("scenario") } else { arg }
    })
}

/// Returns a note for each repeated list flag, because the user may expect the last list to replace the earlier ones.
/// There is no note if the last list includes all the earlier values.
pub(crate) fn notes_on_lists(words: &[&str]) -> Vec<String> {
    let note = |List { flag, reset, .. }| {
        let lists = values(own(words).rsplit(|word| *word == reset).next()?, &[flag]);
        let (last, earlier) = lists.split_last()?;
        let earlier = earlier.join(",");
        let is_named = |item: &str| last.split(',').any(|named| named.trim() == item.trim());
        if earlier.is_empty() || earlier.split(',').all(is_named) {
            return None;
        }
        let [earlier, last] = [&*earlier, last].map(|list| quoted(escape_control(list)));
        Some(format!(
            "note: `{flag} {last}` adds to the earlier `{flag} {earlier}`.\n\
             To replace it, write `{reset} {flag} {last}`."
        ))
    };
    LISTS.into_iter().filter_map(note).collect()
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command};

    use super::*;
    use crate::options::Options;

    fn options(flags: &str) -> Options {
        format!("-w lin-kv {flags}").parse().expect(flags)
    }

    fn notes(flags: &str) -> Vec<String> {
        notes_on_lists(&flags.split(' ').collect::<Vec<_>>())
    }

    #[test]
    fn every_list_flag_has_a_reset_flag() {
        let command = Options::augment_args(Command::new("test"));
        for flag in command.get_arguments().filter(|flag| flag.get_value_delimiter().is_some()) {
            let name = format!("--{}", flag.get_long().unwrap());
            assert!(LISTS.iter().any(|list| list.flag == name), "{name}");
        }
    }

    #[test]
    fn a_list_accumulates_with_a_note_whose_advice_replaces_it() {
        for (flag, first, second) in [
            ("--nemesis", "partition,kill", "pause"),
            ("--faults", "clock,kill", "loss"),
            ("--consistency-models", "serializable", "read-committed"),
            ("--races", "duel,blackout", "handover"),
            ("--nodes", "a,b", "x,y"),
        ] {
            let both = format!("{flag} {first} {flag}={second}");
            assert_eq!(options(&both), options(&format!("{flag} {first},{second}")));
            let [note] = &notes(&both)[..] else { panic!("{both}") };
            let replaced = format!("{flag} {first} {}", note.rsplit('`').nth(1).unwrap());
            assert_eq!(options(&replaced), options(&format!("{flag} {second}")));
            assert_eq!(notes(&replaced), [""; 0]);
        }
    }

    #[test]
    fn a_reset_flag_discards_only_earlier_values_of_its_list() {
        for (flags, same) in [
            ("--nemesis kill --reset-nemesis", ""),
            ("--nemesis kill --reset-faults --reset-nodes", "--nemesis kill"),
            ("--reset-nemesis --nemesis kill --nemesis pause", "--nemesis kill,pause"),
            ("--node-count 3 --reset-nodes --nodes a,b", "--nodes a,b"),
            ("--nodes a,b --reset-nodes --node-count 3", "--node-count 3"),
        ] {
            assert_eq!(options(flags), options(same), "{flags}");
        }
    }

    #[test]
    fn a_list_that_repeats_the_earlier_values_gets_no_note() {
        assert_eq!(notes("--nemesis kill --nemesis-interval 3 --nemesis pause,kill"), [""; 0]);
    }
}
