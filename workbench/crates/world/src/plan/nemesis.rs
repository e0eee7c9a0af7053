//! The nemesis (Jepsen's term for a fault injector) that generates random partitions. It depends only on the seed.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;

use super::step::{Action, Step};
use crate::names::NodeNames;
use crate::network::partition::Partition;
use crate::random;
use crate::time::Time;

/// An endless sequence of steps that alternately start and heal a partition, in time order.
///
/// The first partition starts at once. As in Maelstrom, the gaps between steps are uniform from 0 to twice the
/// interval. Unlike in Maelstrom, the gaps are rounded down to whole milliseconds.
#[derive(Debug)]
pub struct Nemesis {
    rng: StdRng,
    nodes: NodeNames,
    interval: Duration,
    time: Time,
    partitions: usize,
    is_partitioned: bool,
}

impl Nemesis {
    /// A nemesis for `nodes` that acts every `interval` on average.
    pub fn new(nodes: NodeNames, interval: Duration, seed: u64) -> Nemesis {
        let rng = random::generator(seed, "nemesis");
        Nemesis { rng, nodes, interval, time: Time::ZERO, partitions: 0, is_partitioned: false }
    }
}

impl Iterator for Nemesis {
    type Item = Step;

    fn next(&mut self) -> Option<Step> {
        let at = self.time;
        self.time = at + gap(self.interval, &mut self.rng);
        self.is_partitioned = !self.is_partitioned;
        if !self.is_partitioned {
            return Some(Step { at, action: Action::Heal });
        }
        let partition = Partition::random(self.partitions, &self.nodes, &mut self.rng);
        self.partitions += 1;
        Some(Step { at, action: Action::Partition(partition) })
    }
}

/// Samples the time from one action to the next.
pub(super) fn gap(interval: Duration, rng: &mut StdRng) -> Duration {
    Duration::from_millis((rng.random::<f64>() * 2.0 * interval.as_secs_f64() * 1000.0) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nemesis() -> Nemesis {
        Nemesis::new(NodeNames::numbered(5), Duration::from_secs(10), 1)
    }

    #[test]
    fn actions_alternate_and_the_first_is_due_at_once() {
        let acts: Vec<Step> = nemesis().take(2000).collect();
        assert_eq!(acts[0].at, Time::ZERO);
        for (index, [act, next]) in acts.array_windows().enumerate() {
            let gap = next.at.since(act.at);
            assert!(act.at <= next.at && gap < Duration::from_secs(20));
            assert_eq!(matches!(act.action, Action::Partition(_)), index % 2 == 0);
        }
        let mean = acts[1999].at.seconds() / 1999.0;
        assert!((9.5..10.5).contains(&mean), "a gap is {mean} s on average");
    }

    /// A seed must give the same partitions in every release. A large ring-shaped partition is built from many
    /// shuffles, so it is easy to change by accident.
    #[test]
    fn a_released_seed_keeps_its_large_ring() {
        let first = Nemesis::new(NodeNames::numbered(7), Duration::from_secs(10), 3).next();
        let Some(Step { action: Action::Partition(ring), .. }) = first else { panic!("{first:?}") };
        let blocked: Vec<_> = ring.pairs().filter(|(sender, receiver)| sender > receiver).collect();
        let expected =
            [(3, 0), (5, 0), (6, 0), (2, 1), (4, 1), (6, 1), (4, 2), (5, 2), (4, 3), (6, 5)];
        assert_eq!(blocked, expected);
    }

    #[test]
    fn the_four_shapes_are_equally_likely() {
        let mut counts = std::collections::BTreeMap::new();
        for step in nemesis().take(8000) {
            if let Action::Partition(partition) = step.action {
                *counts.entry(partition.shape.name()).or_insert(0) += 1;
            }
        }
        assert_eq!(counts.len(), 4);
        assert!(counts.values().all(|count| (900..1100).contains(count)), "{counts:?}");
    }
}
