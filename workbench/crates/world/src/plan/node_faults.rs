//! Generates random kills and pauses. They depend only on the seed.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::index::sample;

use super::nemesis::gap;
use super::step::{Action, NodeFault, Step};
use crate::random;
use crate::record::outages::{OutageKind, Verb};
use crate::time::Time;

/// A nemesis (a fault injector) that follows Jepsen's rules. It alternates between killing some nodes and starting all
/// nodes. Independently, it alternates between pausing some nodes and resuming all nodes. If both kinds of outage are
/// enabled, each step picks one kind at random. By default, the first step is due at once.
#[derive(Debug)]
pub struct NodeNemesis {
    rng: StdRng,
    nodes: usize,
    interval: Duration,
    time: Time,
    /// A pair of verbs for each kind of outage, such as `[Kill, Start]`. The first verb is the one to use next.
    series: Vec<[Verb; 2]>,
}

impl NodeNemesis {
    /// A nemesis that causes these `kinds` of outage, and acts every `interval` on average.
    pub fn new(kinds: &[OutageKind], nodes: usize, interval: Duration, seed: u64) -> NodeNemesis {
        let series = kinds.iter().filter_map(|kind| kind.verbs());
        let rng = random::generator(seed, "node nemesis");
        NodeNemesis { rng, nodes, interval, time: Time::ZERO, series: series.collect() }
    }

    /// Sets the time of the first step.
    pub fn beginning_at(self, time: Time) -> NodeNemesis {
        NodeNemesis { time, ..self }
    }

    /// Whether this nemesis has no kind of outage to cause.
    pub(super) fn is_idle(&self) -> bool {
        self.series.is_empty()
    }

    /// Whether this nemesis kills nodes, rather than only pausing them.
    pub(super) fn kills(&self) -> bool {
        self.series.as_flattened().contains(&Verb::Kill)
    }

    /// Chooses the nodes to kill or pause. As in Jepsen, it first picks how many: a random number of nodes, one node,
    /// fewer than a third, a minority, a majority, or all nodes. In a small cluster, the result may be empty.
    fn victims(&mut self) -> Vec<usize> {
        let all = self.nodes;
        let counts = [self.rng.random_range(1..=all), 1, (all - 1) / 3, all / 2, all / 2 + 1, all];
        let count = counts[self.rng.random_range(0..counts.len())];
        let mut victims = sample(&mut self.rng, all, count).into_vec();
        victims.sort();
        victims
    }
}

impl Iterator for NodeNemesis {
    type Item = Step;

    fn next(&mut self) -> Option<Step> {
        while !self.series.is_empty() {
            let at = self.time;
            self.time = at + gap(self.interval, &mut self.rng);
            let series = self.rng.random_range(0..self.series.len());
            let [verb, _] = self.series[series];
            self.series[series].reverse();
            let nodes =
                if verb.begins().is_some() { self.victims() } else { (0..self.nodes).collect() };
            if !nodes.is_empty() {
                return Some(Step { at, action: Action::Nodes(NodeFault { verb, nodes }) });
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kills_hit_as_many_nodes_as_under_maelstrom_and_alternate_with_starts_of_all() {
        let nemesis = NodeNemesis::new(&[OutageKind::Killed], 25, Duration::from_secs(1), 1);
        let faults: Vec<_> = nemesis.take(1200).collect();
        assert_eq!(faults[0].at, Time::ZERO);
        assert!((1100.0..1300.0).contains(&faults[1199].at.seconds()));
        let mut kills_by_size = [0; 26];
        for pair in faults.chunks(2) {
            let (Action::Nodes(kill), Action::Nodes(start)) = (&pair[0].action, &pair[1].action)
            else {
                panic!("{pair:?}")
            };
            assert_eq!((kill.verb, start.verb, start.nodes.len()), (Verb::Kill, Verb::Start, 25));
            kills_by_size[kill.nodes.len()] += 1;
        }
        let frequent: Vec<usize> = (0..26).filter(|size| kills_by_size[*size] > 70).collect();
        assert_eq!(frequent, [1, 8, 12, 13, 25]);
    }
}
