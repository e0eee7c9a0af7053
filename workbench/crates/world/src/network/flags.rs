//! The flags that configure the network.

use std::time::Duration;

use clap::Args;
use serde::Serialize;

use super::conditions::{Conditions, Distribution};
use crate::choices::Name;
use crate::numbers::{fraction, in_millis, millis, optional_seconds, seconds, whole};

const MAX_CAPACITY: u32 = 1_000_000;

/// How the network delivers the messages between nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct NetworkFlags {
    /// Mean latency between nodes, in milliseconds
    #[arg(long, value_name = "MS", default_value = "0", value_parser = millis)]
    #[serde(serialize_with = "in_millis")]
    pub latency: Duration,

    /// The distribution of latencies [default: constant]
    #[arg(long, value_name = "NAME", value_parser = Name::<Distribution>::default())]
    pub latency_dist: Option<Distribution>,

    /// Turn latency off this many seconds after the start of the main phase (not in Maelstrom)
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    #[serde(with = "optional_seconds")]
    pub latency_until: Option<Duration>,

    /// Probability that a message between nodes is lost, from 0 to 1 (not in Maelstrom)
    #[arg(long, value_name = "FRACTION", default_value = "0", value_parser = fraction)]
    pub loss: f64,

    /// Probability that a message between nodes arrives twice, from 0 to 1 (not in Maelstrom)
    #[arg(long, value_name = "FRACTION", default_value = "0", value_parser = fraction)]
    pub duplicate: f64,

    /// Deliver the messages on each link in the order of sending, as TCP does. Messages can still be lost or duplicated
    /// (not in Maelstrom)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "false",
        default_missing_value = "true")]
    pub fifo: bool,

    /// Let each node handle only this many messages per second. The others wait in the node's queue, which must have
    /// drained by the end of the recovery (not in Maelstrom) [default: no limit]
    #[arg(long, value_name = "N", value_parser = whole(1..=MAX_CAPACITY))]
    pub capacity: Option<u32>,
}

impl NetworkFlags {
    /// The latency, loss and duplication with which a run starts.
    pub fn conditions(&self) -> Conditions {
        Conditions {
            latency: self.latency,
            distribution: self.latency_dist.unwrap_or_default(),
            loss: self.loss,
            duplicate: self.duplicate,
        }
    }
}
