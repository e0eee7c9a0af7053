//! The clocks that simulated nodes read.
//!
//! Virtual time stands still while a node computes, but programs expect two readings of a clock to
//! differ. So each reading is a little later than the previous reading on any node. Without faults,
//! the nodes agree on the time, just as processes on one machine do.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use world::clock::ClockError;

/// What the wall clock shows when a simulation starts: 2030-01-01T00:00:00Z.
const EPOCH: Duration = Duration::from_secs(1_893_456_000);

/// What the monotonic clock shows when a simulation starts.
const UPTIME: Duration = Duration::from_secs(1);

/// The minimum difference between two readings of the wall clock.
const WALL_TICK: Duration = Duration::from_micros(1);

/// The clocks of all nodes.
#[derive(Debug, Default)]
pub struct Clocks {
    /// Virtual time since the simulation started.
    elapsed: Duration,
    /// How many times the monotonic clock has been read. Each reading advances that clock by a nanosecond. The count is
    /// never reset, because a reset could make a sleep seem shorter than it was.
    ///
    /// The step is tiny so that the workbench can detect blocking calls. A call such as `recv_timeout` keeps reading
    /// the clock until its deadline. With a larger step, the call would soon return and go unnoticed.
    monotonic_readings: u64,
    /// The last wall clock reading, measured from `EPOCH` and without any clock skew. It may be ahead of `elapsed`.
    last_wall: Duration,
    /// For each node, the error of its wall clock and the time when the error was set.
    errors: Vec<(ClockError, Duration)>,
}

/// One node's view of the clocks, for a node that runs in a separate process.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct ClockState {
    elapsed: Duration,
    last_wall: Duration,
    offset_nanos: i64,
}

impl Clocks {
    pub fn advance_to(&mut self, elapsed: Duration) {
        self.elapsed = elapsed;
    }

    /// Sets the error of a node's wall clock from now on.
    pub fn set_error(&mut self, node: usize, error: ClockError) {
        self.errors.resize(self.errors.len().max(node + 1), Default::default());
        self.errors[node] = (error, self.elapsed);
    }

    pub fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    /// Whether there were clock faults, but no node has read its wall clock.
    pub fn are_errors_unread(&self) -> bool {
        self.has_errors() && self.last_wall.is_zero()
    }

    pub fn read_monotonic(&mut self) -> Duration {
        self.monotonic_readings += 1;
        UPTIME + self.elapsed + Duration::from_nanos(self.monotonic_readings)
    }

    /// Reads a node's wall clock, as the time since the Unix epoch. If `node` is `None`, returns the true time.
    pub fn read_wall(&mut self, node: Option<usize>) -> Duration {
        self.last_wall = self.elapsed.max(self.last_wall + WALL_TICK);
        let (time, offset) =
            (EPOCH + self.last_wall, node.map_or(0, |node| self.offset_nanos(node)));
        let distance = Duration::from_nanos(offset.unsigned_abs());
        if offset < 0 { time.saturating_sub(distance) } else { time + distance }
    }

    pub fn state_of(&self, node: usize) -> ClockState {
        let Clocks { elapsed, last_wall, .. } = *self;
        ClockState { elapsed, last_wall, offset_nanos: self.offset_nanos(node) }
    }

    /// In a node's separate process, sets the clocks to the `state` that the simulation sent. The node has index 0
    /// there, because it is the only node in its process.
    pub fn resume_from(&mut self, state: ClockState) {
        (self.elapsed, self.last_wall) = (state.elapsed, state.last_wall);
        self.set_error(0, ClockError::new(state.offset_nanos, 0));
    }

    /// A node in a separate process reads a copy of the wall clock, and sends the copy back in `state`. This method
    /// catches up with the copy, so that the next reading on any node is later.
    pub fn catch_up_with(&mut self, state: ClockState) {
        self.last_wall = self.last_wall.max(state.last_wall);
    }

    fn offset_nanos(&self, node: usize) -> i64 {
        let error = self.errors.get(node);
        error.map_or(0, |(error, since)| error.offset_after(self.elapsed.saturating_sub(*since)))
    }
}
