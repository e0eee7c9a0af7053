//! How long messages take, and how often they are lost or duplicated.

use std::time::Duration;

use clap::ValueEnum;
use serde::Serialize;

/// How latencies vary around their mean (`--latency-dist`).
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Distribution {
    /// Always the mean.
    #[default]
    Constant,
    /// Uniform from 0 to twice the mean.
    Uniform,
    /// Mostly short, sometimes very long.
    Exponential,
    /// One message in ten takes ten times the mean, and the others arrive at once (not in Maelstrom).
    Spiky,
}

/// The latency, loss and duplication of messages between servers (nodes and services).
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Conditions {
    /// The mean latency (`--latency`).
    pub latency: Duration,
    /// How latencies vary around the mean (`--latency-dist`).
    pub distribution: Distribution,
    /// The probability that a message is lost (`--loss`).
    pub loss: f64,
    /// The probability that a message arrives twice (`--duplicate`).
    pub duplicate: f64,
}

impl Conditions {
    /// Whether the latency, loss or duplication of a message depends on random numbers.
    pub(super) fn are_random(&self) -> bool {
        self.draws_latencies() || self.loss > 0.0 || self.duplicate > 0.0
    }

    /// Whether latencies differ from message to message.
    pub fn draws_latencies(&self) -> bool {
        !self.latency.is_zero() && self.distribution != Distribution::Constant
    }

    /// Maps a random number from 0 to 1 to a latency, in whole milliseconds as in Maelstrom.
    pub(super) fn latency(&self, random: f64) -> Duration {
        let mean = self.latency.as_secs_f64() * 1000.0;
        let millis = match self.distribution {
            // Return the duration itself: a round trip through a float would turn 1001 ms into 1000 ms.
            Distribution::Constant => return self.latency,
            Distribution::Uniform => random * 2.0 * mean,
            Distribution::Spiky => return self.latency * if random < 0.1 { 10 } else { 0 },
            // Use `libm`, because `f64::ln` may give different results on different platforms.
            Distribution::Exponential => -libm::log(1.0 - random) * mean,
        };
        Duration::from_millis(millis as u64)
    }
}
