//! When a run failed.

use std::fmt;

use crate::time::Time;

/// When a run failed. `Display` gives a phrase such as `3.200 s into the run`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    /// Before the main phase.
    SetUp,
    /// At this time of the run.
    At(Time),
}

impl Moment {
    /// The time, once the main phase has started.
    pub fn time(self) -> Option<Time> {
        match self {
            Moment::SetUp => None,
            Moment::At(time) => Some(time),
        }
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Moment::SetUp => f.write_str("during set-up"),
            Moment::At(time) => write!(f, "{time} into the run"),
        }
    }
}
