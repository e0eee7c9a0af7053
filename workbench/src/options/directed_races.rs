//! Decides which seeds run a *directed race*, and with which settings. `world::plan::races::DirectedRace` plans them.
//!
//! Unlike a general race, a directed race brings its own faults, and keeps the challenge's checks.

use std::time::Duration;

use world::plan::RECOVERY;
use world::plan::races::DirectedRace::{self, *};
use world::workload::WorkloadKind::{Echo, Kafka, TxnRwRegister};

use super::race_flag::{NamedRace, in_turn};
use super::{Drawing, Options};

/// Seeds 4, 9, 14 and so on run a directed race. The period is odd, so that no kind of run loses most of its seeds.
const PERIOD: u64 = 5;

/// The flags that a directed race would override.
const REPLACED: [&str; 4] = ["rate", "time_limit", "nemesis_interval", "reset-nemesis"];

/// The final reads start this long after `--max-staleness` has passed.
const STALENESS_MARGIN: Duration = Duration::from_millis(200);

impl Options {
    pub(crate) fn is_directed_race(&self) -> bool {
        self.added().directed_race.is_some()
    }

    /// The directed races that the flags name and allow.
    pub(super) fn directed_races(&self) -> Vec<DirectedRace> {
        let races = self.runnable_races().into_iter().filter_map(NamedRace::directed);
        races.filter(|_| self.may_remove_cost_limits()).collect()
    }

    /// Other races keep their seeds.
    pub(super) fn directed_race_of(&self, seed: u64) -> Option<DirectedRace> {
        let is_taken = self.is_drawing()
            && (self.named_race_of(seed).is_some() || self.race_of(seed).is_some());
        in_turn(&self.directed_races(), seed / PERIOD)
            .filter(|_| seed % PERIOD == PERIOD - 1 && !is_taken)
    }

    /// Why the flags keep `race` from running, if they do.
    pub(super) fn obstacle_to_directed(&self, race: DirectedRace) -> Option<String> {
        let missing = match (race, self.built_in_workload()) {
            (LaggingConsumers, Some(Kafka)) | (UnusualValues, Some(Echo | TxnRwRegister)) => None,
            (LaggingConsumers, _) => Some("it needs the workload kafka"),
            (UnusualValues, _) => Some("it needs the workload echo or txn-rw-register"),
            _ => (self.nodes.count() < 2).then_some("there is only one node"),
        };
        missing.map(str::to_owned).or_else(|| self.fixed_flag(&REPLACED))
    }

    pub(super) fn draw_directed_race(&mut self, race: DirectedRace, seed: u64) {
        // The race plans its own requests and faults.
        (self.time_limit, self.rate, self.nemesis_interval) = (race.time_limit(seed), 0.0, None);
        self.remove_cost_limits();
        // With a limit on staleness, the nodes need less time to recover. This doesn't enforce that limit, because keys
        // that differ are read again.
        if let (QuietPartition | StretchedPartition, Some(millis)) =
            (race, self.workload_options.max_staleness)
        {
            let deadline = Duration::from_millis(millis) + STALENESS_MARGIN;
            self.added_mut().recovery_time.get_or_insert(deadline.min(RECOVERY));
        }
        let (nodes, added) = (self.nodes.count(), self.added_mut());
        added.initial_members = added.initial_members.map(|_| nodes);
        added.directed_race = Some(race);
        self.drawing = Drawing::Done;
    }

    /// Removes what only a simulation can offer. Real processes all read this machine's clock, so they have no skew,
    /// and a stretched partition would take them minutes.
    pub(crate) fn for_processes(mut self) -> Options {
        self.added_mut().clock_skew = None;
        for race in &mut self.added_mut().races {
            if race.directed() == Some(StretchedPartition) {
                *race = NamedRace::Directed(QuietPartition);
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::Options;

    /// A challenge's targets include its races, and users may add those targets to a scenario.
    #[test]
    fn races_in_a_scenario_get_a_note_instead_of_an_error() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "workload = 'broadcast'").unwrap();
        let path = file.path().to_str().unwrap();
        let options =
            Options::parse(["-w", "broadcast", "--scenario", path, "--races", "one-writer"])
                .unwrap();
        options.check().unwrap();
        assert_eq!(options.without_effect(), ["--races has no effect on a scenario"]);
        assert_eq!(options.for_seed(4), options);
    }

    #[test]
    fn real_processes_get_a_quiet_partition_instead_of_a_stretched_one() {
        let options: Options = "-w broadcast --races stretched-partition --draw".parse().unwrap();
        assert!(options.for_seed(4).time_limit.as_secs() >= 240);
        assert!(
            options
                .for_processes()
                .for_seed(4)
                .introduction()
                .contains("11.2 s, the race \"quiet partition\"")
        );
    }
}
