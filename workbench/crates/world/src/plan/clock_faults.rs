//! Generates random clock faults, which make the nodes' wall clocks jump and drift.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;

use super::nemesis::gap;
use super::step::{Action, Step};
use crate::clock::{ClockChange, ClockError};
use crate::random;
use crate::time::Time;

/// Gives each node's clock a random offset and no drift. Returns one step per node, all at time zero.
pub(super) fn skew(nodes: usize, max_millis: u64, seed: u64) -> Vec<Step> {
    let (mut rng, max) = (random::generator(seed, "clock skew"), max_millis as i64);
    let step = |node| {
        let error = ClockError::new(rng.random_range(-max..=max) * 1_000_000, 0);
        Step { at: Time::ZERO, action: Action::Clock(ClockChange { node, error }) }
    };
    (0..nodes).map(step).collect()
}

/// An endless sequence of random clock steps, in time order. Every clock starts out wrong. Then, at random intervals,
/// one clock gets a new offset and drift. It jumps forwards or backwards, as when NTP or an administrator sets it.
#[derive(Debug)]
pub struct ClockNemesis {
    rng: StdRng,
    nodes: usize,
    interval: Duration,
    /// The largest clock offset in this run. A small offset reorders the timestamps of nearly simultaneous events. A
    /// large offset also reorders the timestamps of events that are seconds apart.
    max_offset_millis: i64,
    time: Time,
    steps: usize,
}

impl ClockNemesis {
    /// Creates a nemesis (a fault injector) for `nodes` nodes. It sets a clock once per `interval` on average.
    pub fn new(nodes: usize, interval: Duration, seed: u64) -> ClockNemesis {
        let mut rng = random::generator(seed, "clock nemesis");
        let max_offset_millis = [100, 1_000, 10_000][rng.random_range(0..3)];
        ClockNemesis { rng, nodes, interval, max_offset_millis, time: Time::ZERO, steps: 0 }
    }
}

impl Iterator for ClockNemesis {
    type Item = Step;

    fn next(&mut self) -> Option<Step> {
        let ClockNemesis { rng, max_offset_millis: max, .. } = self;
        let mut node = self.steps;
        if self.steps >= self.nodes {
            self.time = self.time + gap(self.interval, rng);
            node = rng.random_range(0..self.nodes);
        }
        self.steps += 1;
        // Runs are short, so we let clocks drift by up to 1%, a hundred times as much as real clocks.
        let drift_ppm = rng.random_range(-10..=10) * 1_000;
        let error = ClockError::new(rng.random_range(-*max..=*max) * 1_000_000, drift_ppm);
        Some(Step { at: self.time, action: Action::Clock(ClockChange { node, error }) })
    }
}
