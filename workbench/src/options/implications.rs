//! The races that a sweep runs because of other flags, although `--races` doesn't name them.
//!
//! A challenge should declare what it needs, so don't add to this table. Released command lines rely on its rows.

use world::plan::races::Race::{NeedlessSnapshot, StaleLeader};
use world::workload::WorkloadKind;

use super::Options;
use super::race_flag::NamedRace::{self, AsWritten, Consensus};

type Condition = fn(&Options) -> bool;

const IMPLICATIONS: [(Condition, NamedRace); 4] = [
    (Options::limits_latency, AsWritten),
    (Options::resembles_single_failover, AsWritten),
    (|options| options.added().write_free_reads, Consensus(StaleLeader)),
    (|options| options.added().max_disk_overhead.is_some(), Consensus(NeedlessSnapshot)),
];

impl Options {
    pub(super) fn implies(&self, race: NamedRace) -> bool {
        IMPLICATIONS.iter().any(|(holds, implied)| *implied == race && holds(self))
    }

    /// Every randomised option would change the measured latency.
    pub(crate) fn limits_latency(&self) -> bool {
        self.targets.max_latency.or(self.targets.max_median_latency).is_some()
    }

    /// Whether the nodes hold lists without any help from a service, and the liveness check is the only fault.
    fn resembles_single_failover(&self) -> bool {
        self.workload == WorkloadKind::TxnListAppend
            && self.added().liveness.and(self.added().max_service_bytes) == Some(0)
            && self.nemesis.is_empty()
    }

    pub(super) fn note_on_implied_failover(&self) -> Option<String> {
        let note = "--draw has no effect: without --nemesis, --liveness and --max-service-bytes 0 imply --races as-written";
        let is_undeclared =
            self.may_remove_cost_limits() && !self.added().races.contains(&AsWritten);
        (is_undeclared && self.resembles_single_failover()).then(|| note.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sweep_is_randomised_unless_its_flags_or_a_note_say_otherwise() {
        for (flags, is_randomised, notes) in [
            ("--max-service-bytes 100000", true, 0),
            ("--races as-written", false, 0),
            ("--max-service-bytes 0 --races as-written", false, 0),
            ("--max-service-bytes 0", false, 1),
        ] {
            let options: Options =
                format!("-w txn-list-append --liveness 2 {flags} --draw").parse().unwrap();
            assert_eq!(options.for_seed(2) != options, is_randomised, "{flags}");
            assert_eq!(options.without_effect().len(), notes, "{flags}");
        }
    }
}
