//! Generates random reconfigurations (changes to the cluster's members). They depend only on the seed.
//!
//! Each reconfiguration adds some spare nodes and drops some members. The spares soon run out, so a run has only a few
//! reconfigurations. A random fault would rarely interrupt any of them. So if the times of the faults are known, each
//! reconfiguration is timed to start a few round trips before a fault.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};

use super::Draw;
use super::step::{Action, Step};
use crate::membership::Reconfiguration;
use crate::random;
use crate::time::Time;

/// How many members the cluster may have beyond its initial size.
const MAX_GROWTH: usize = 2;

/// How long removed nodes keep running. Each value exposes a different bug. With no delay, the bug is acknowledging a
/// change too early. With a delay, it is letting the removed nodes act as a majority of the old cluster.
const GRACE_PERIODS: [Duration; 2] = [Duration::ZERO, Duration::from_secs(3)];

/// A reconfiguration starts at most this many network latencies before a fault.
const MAX_LEAD: u32 = 12;

/// Plans a run's reconfigurations. `initial` is the number of members at the start. `faults` lists the times of the
/// run's other faults, and is empty if those times are unknown. `latency` is the network's mean latency.
pub fn reconfigurations(
    draw: &Draw,
    initial: usize,
    faults: &[Time],
    latency: Duration,
    seed: u64,
) -> Vec<Step> {
    let rng = &mut random::generator(seed, "reconfigurations");
    let sets = sets_of_members(draw.nodes.count(), initial, rng);
    let mut time = || {
        let millis = match faults.choose(rng) {
            Some(fault) => {
                fault.millis() - rng.random_range(0..=(latency * MAX_LEAD).as_millis() as i64)
            }
            None => (draw.time_limit.as_millis() as f64 * rng.random_range(0.1..0.9)) as i64,
        };
        Time::from_millis(millis.max(0))
    };
    let mut times: Vec<Time> = sets.iter().map(|_| time()).collect();
    times.sort();
    let step = |(at, members)| {
        let node = rng.random_range(0..draw.nodes.count());
        let grace_period = GRACE_PERIODS[rng.random_range(0..GRACE_PERIODS.len())];
        Step { at, action: Action::Reconfigure(Reconfiguration { members, node, grace_period }) }
    };
    times.into_iter().zip(sets).map(step).collect()
}

fn sets_of_members(nodes: usize, initial: usize, rng: &mut StdRng) -> Vec<Vec<usize>> {
    let mut sets = vec![(0..initial).collect::<Vec<_>>()];
    let mut next_spare = initial;
    while next_spare < nodes {
        // Sometimes derive the new set from the second-to-last set, like an operator who abandons the last change.
        let back = if sets.len() > 1 && rng.random_ratio(1, 4) { 2 } else { 1 };
        let mut members = sets[sets.len() - back].clone();
        let added = rng.random_range(0..=initial.min(nodes - next_spare));
        let size = initial + if rng.random() { 0 } else { rng.random_range(1..=MAX_GROWTH) };
        members.shuffle(rng);
        members.truncate(size - added);
        members.extend(next_spare..next_spare + added);
        members.sort();
        next_spare += added;
        if Some(&members) != sets.last() {
            sets.push(members);
        }
    }
    sets.split_off(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spare_is_used_and_many_plans_replace_every_initial_member() {
        let plan = |seed| sets_of_members(9, 3, &mut random::generator(seed, "test"));
        let plans: Vec<_> = (0..100).map(plan).collect();
        for sets in &plans {
            assert!((3..9).all(|spare| sets.concat().contains(&spare)), "{sets:?}");
            assert!(sets.iter().all(|members| (3..=5).contains(&members.len())), "{sets:?}");
        }
        let replaced = plans.iter().filter(|sets| sets[sets.len() - 1][0] >= 3).count();
        assert!(replaced > 30, "{replaced}");
    }
}
