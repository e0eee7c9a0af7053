//! Errors in the nodes' wall clocks: offset and drift.

use std::fmt;
use std::time::Duration;

const NANOS_PER_SECOND: f64 = 1e9;
const MILLION: i64 = 1_000_000;

/// The error of a wall clock: its offset from the true time, and the rate at which that offset changes.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct ClockError {
    offset_nanos: i64,
    drift_ppm: i64,
}

impl ClockError {
    /// Creates the error of a clock that is `offset_nanos` ahead and gains `drift_ppm` microseconds per second. Both
    /// arguments may be negative.
    pub fn new(offset_nanos: i64, drift_ppm: i64) -> ClockError {
        ClockError { offset_nanos, drift_ppm }
    }

    /// Like [`ClockError::new`], but `offset` is in seconds, and `drift` is in seconds gained per second.
    pub fn in_seconds(offset: f64, drift: f64) -> ClockError {
        let [offset, drift] = [offset * NANOS_PER_SECOND, drift * MILLION as f64];
        ClockError::new(offset.round() as i64, drift.round() as i64)
    }

    /// How many seconds the clock is ahead before it starts to drift.
    pub fn offset(self) -> f64 {
        self.offset_nanos as f64 / NANOS_PER_SECOND
    }

    /// How many seconds the clock gains per second.
    pub fn drift(self) -> f64 {
        self.drift_ppm as f64 / MILLION as f64
    }

    /// How many nanoseconds the clock is ahead after drifting for `elapsed`.
    pub fn offset_after(self, elapsed: Duration) -> i64 {
        self.offset_nanos + elapsed.as_micros() as i64 * self.drift_ppm / 1000
    }

    /// The clock's error after drifting for `elapsed`.
    pub fn after(self, elapsed: Duration) -> ClockError {
        ClockError { offset_nanos: self.offset_after(elapsed), ..self }
    }
}

/// Writes the error as in `0.250 s behind, 1% fast`, or `correct` if there is no error.
impl fmt::Display for ClockError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let direction = if self.offset_nanos < 0 { "behind" } else { "ahead" };
        match self.offset_nanos {
            0 => f.write_str("correct")?,
            _ => write!(f, "{:.3} s {direction}", self.offset().abs())?,
        }
        let pace = if self.drift_ppm < 0 { "slow" } else { "fast" };
        match self.drift_ppm {
            0 => Ok(()),
            ppm => write!(f, ", {}% {pace}", ppm.abs() as f64 / 10_000.0),
        }
    }
}

/// A change to a node's wall clock. The new error lasts until the next change, even if the node restarts. A change at
/// time zero applies from the node's start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockChange {
    /// The node's index.
    pub node: usize,
    /// The clock's error from then on.
    pub error: ClockError,
}
