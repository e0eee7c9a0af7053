//! The races that a sweep runs because of other flags, although `--races` doesn't name them.
//!
//! A challenge should declare what it needs, so don't add to this table. Its rows decide the seeds of our challenges.

use world::plan::races::Race::{NeedlessSnapshot, StaleLeader};

use super::Options;
use super::race_flag::NamedRace::{self, AsWritten, Consensus};

type Condition = fn(&Options) -> bool;

const IMPLICATIONS: [(Condition, NamedRace); 3] = [
    (Options::limits_latency, AsWritten),
    (|options| options.checks.write_free_reads, Consensus(StaleLeader)),
    (|options| options.checks.max_disk_overhead.is_some(), Consensus(NeedlessSnapshot)),
];

impl Options {
    pub(super) fn implies(&self, race: NamedRace) -> bool {
        IMPLICATIONS.iter().any(|(holds, implied)| *implied == race && holds(self))
    }

    /// Every randomised option would change the measured latency.
    pub(crate) fn limits_latency(&self) -> bool {
        self.targets.max_latency.or(self.targets.max_median_latency).is_some()
    }
}
