//! Clock faults: whose wall clock is wrong, from when, and by how much.

use std::collections::VecDeque;
use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;

use super::nemesis::gap;
use crate::clock::{ClockError, ClockStep};
use crate::random;
use crate::time::Time;

/// The steps that give each of the `nodes` a random offset from the start, without drift or jumps.
pub(super) fn skew(nodes: usize, max_millis: u64, seed: u64) -> VecDeque<ClockStep> {
    let (mut rng, max) = (random::generator(seed, "clock skew"), max_millis as i64);
    let step = |node| {
        let error = ClockError::new(rng.random_range(-max..=max) * 1_000_000, 0);
        ClockStep { at: Time::ZERO, node, error }
    };
    (0..nodes).map(step).collect()
}

/// Random clock steps in the order of their times, without end. Every clock starts out wrong. After each gap, one
/// clock gets a new error, so it jumps forwards or backwards, as when NTP or an administrator sets it.
#[derive(Debug)]
pub struct ClockNemesis {
    rng: StdRng,
    nodes: usize,
    interval: Duration,
    /// The largest offset in this run. Small offsets reorder concurrent events, and large ones undo whole phases.
    max_offset_millis: i64,
    time: Time,
    steps: usize,
}

impl ClockNemesis {
    /// A nemesis for a cluster of `nodes` nodes, which acts every `interval` on average.
    pub fn new(nodes: usize, interval: Duration, seed: u64) -> ClockNemesis {
        let mut rng = random::generator(seed, "clock nemesis");
        let max_offset_millis = [100, 1_000, 10_000][rng.random_range(0..3)];
        ClockNemesis { rng, nodes, interval, max_offset_millis, time: Time::ZERO, steps: 0 }
    }
}

impl Iterator for ClockNemesis {
    type Item = ClockStep;

    fn next(&mut self) -> Option<ClockStep> {
        let ClockNemesis { rng, max_offset_millis: max, .. } = self;
        let mut node = self.steps;
        if self.steps >= self.nodes {
            self.time = self.time + gap(self.interval, rng);
            node = rng.random_range(0..self.nodes);
        }
        self.steps += 1;
        // Up to 1%, which is a hundred times the drift of a real clock: runs are short.
        let drift_ppm = rng.random_range(-10..=10) * 1_000;
        let error = ClockError::new(rng.random_range(-*max..=*max) * 1_000_000, drift_ppm);
        Some(ClockStep { at: self.time, node, error })
    }
}
