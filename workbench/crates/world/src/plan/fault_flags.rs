//! The flags that adjust how faults affect a cluster, and how long it may take to recover.

use std::time::Duration;

use clap::Args;
use serde::Serialize;

use crate::numbers::{optional_seconds, seconds, whole};

/// The time that nodes get to recover between the last heal and the final operations. Maelstrom waits just as long.
pub const RECOVERY: Duration = Duration::from_secs(10);

/// The largest `--clock-skew`: an hour.
const MAX_SKEW_MILLIS: u64 = 3_600_000;

const MAX_RETRIES: u32 = 100;

/// What faults do to the nodes and their clients. The plan decides when the faults happen.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct FaultFlags {
    /// Start with only the first N nodes as members of the cluster. The workbench then requests membership changes
    /// until every spare node has been added. It destroys removed nodes (not in Maelstrom)
    #[arg(long, value_name = "N", value_parser = whole(1..=usize::MAX))]
    pub initial_members: Option<usize>,

    /// Allow a simulated node to be killed between two consecutive saves to disk, as a real process can be. By default,
    /// a kill keeps both saves or neither, unless the node waits between them (not in Maelstrom)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "false",
        default_missing_value = "true")]
    pub separate_saves: bool,

    /// In a workload of your own, let a client resend its request this many times after a timeout. All attempts are one
    /// operation, so the server must detect duplicates (not in Maelstrom) [default: 0]
    #[arg(long, value_name = "N", value_parser = whole(0..=MAX_RETRIES))]
    pub retries: Option<u32>,

    /// Shift each node's wall clock by a constant offset of up to this many milliseconds. Ignored if clocks can't be
    /// simulated, for example with real processes (not in Maelstrom)
    #[arg(long, value_name = "MS", value_parser = whole(0..=MAX_SKEW_MILLIS), conflicts_with = "scenario")]
    #[serde(skip)]
    pub clock_skew: Option<u64>,

    /// The time from the end of the faults to the final reads, in seconds (not in Maelstrom) [default: 10]
    #[arg(long, value_name = "SECONDS", value_parser = seconds)]
    #[serde(with = "optional_seconds")]
    pub recovery_time: Option<Duration>,
}

impl FaultFlags {
    /// The time from the end of the faults to the final operations.
    pub fn recovery(&self) -> Duration {
        self.recovery_time.unwrap_or(RECOVERY)
    }
}
