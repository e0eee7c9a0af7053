//! The flags of the checks for which a run must send probes or take measurements.

use std::ops::RangeInclusive;
use std::time::Duration;

use clap::Args;
use serde::{Deserialize, Serialize};

use crate::choices::Name;
use crate::numbers::{give, optional_seconds, whole};
use crate::record::serving::MustServe;
use crate::record::steady_state::MinorityLinks;

/// The time between two probes.
pub const PROBE_INTERVAL: Duration = Duration::from_millis(200);

/// The range of `--liveness`, in seconds. A shorter check could not try every kind of operation.
const LIVENESS_SECONDS: RangeInclusive<f64> = 1.0..=600.0;

/// The smallest allowed `--max-downtime`. Each node gets one request per `PROBE_INTERVAL`. If only the leader accepts
/// requests, even a healthy cluster has such gaps between successes.
const MIN_DOWNTIME_MILLIS: u64 = PROBE_INTERVAL.as_millis() as u64;

/// The optional checks of a run. The event loop and the checkers both get all of these flags.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct CheckFlags {
    /// Who must serve clients once the faults have ended. Each kind of operation must then succeed, and no client may
    /// give up on its final requests (not in Maelstrom) [default: cluster; for a built-in workload with --liveness or --strict=false, none]
    #[arg(long, value_name = "WHO", value_parser = Name::<MustServe>::default())]
    pub must_serve: Option<MustServe>,

    /// After the faults, leave only a bare majority of the nodes connected, and require it to answer within this time.
    /// Operations before this check may fail (not in Maelstrom)
    #[arg(long, value_name = "SECONDS", value_parser = liveness)]
    #[serde(with = "optional_seconds")]
    pub liveness: Option<Duration>,

    /// Make --liveness test one random node, with all nodes connected. That node must answer within twice the
    /// --liveness time. A follower may reject requests if your design accepts them only at the leader (not in
    /// Maelstrom)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "false",
        default_missing_value = "true")]
    pub probe_one_node: bool,

    /// After --liveness, limit the size of each disk. The limit is twice the size of the clients' data, plus this many
    /// bytes (not in Maelstrom)
    #[arg(long, value_name = "BYTES", value_parser = whole(0..=u64::MAX))]
    pub max_disk_overhead: Option<u64>,

    /// After --liveness, send reads one at a time, and require that at least half of them cause no disk write (not in
    /// Maelstrom)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "false",
        default_missing_value = "true")]
    pub write_free_reads: bool,

    /// After --liveness, disrupt the network links of a minority of the nodes, and give the majority time to recover.
    /// Then allow at most this many milliseconds between successful operations (not in Maelstrom)
    #[arg(long, value_name = "MS", value_parser = whole(MIN_DOWNTIME_MILLIS..=u64::MAX))]
    pub max_downtime: Option<u64>,

    /// How --max-downtime disrupts the minority's links. By default, the seed chooses (not in Maelstrom)
    #[arg(long, value_name = "KIND")]
    pub minority_links: Option<MinorityLinks>,

    /// Fail if a node calls a service, such as lin-kv. --no-services=false turns this off (not in Maelstrom)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "false",
        default_missing_value = "true")]
    pub no_services: bool,

    /// Fail if the services ever hold more than this many bytes of keys and values (not in Maelstrom)
    #[arg(long, value_name = "N", value_parser = whole(0..=u64::MAX))]
    pub max_service_bytes: Option<u64>,

    /// The maximum number of bytes delivered between servers per operation (not in Maelstrom)
    #[arg(long, value_name = "N", value_parser = whole(0..=u64::MAX))]
    pub max_bytes_per_op: Option<u64>,

    /// One key may receive at most this percentage of all bytes written to the key-value services. Not checked if fewer
    /// than 40 operations succeed (not in Maelstrom)
    #[arg(long, value_name = "PERCENT", value_parser = whole(1..=99_u64))]
    pub max_key_share: Option<u64>,
}

impl CheckFlags {
    /// Whether a limit applies to the bytes that servers send to each other.
    pub fn limits_traffic(&self) -> bool {
        self.max_bytes_per_op.is_some()
    }

    /// Whether any limit is set that holds only under a challenge's own conditions.
    pub fn limits_costs(&self) -> bool {
        self.limits_traffic() || self.max_key_share.is_some()
    }

    /// Removes the limits that [`CheckFlags::limits_costs`] looks for.
    pub fn remove_cost_limits(&mut self) {
        self.max_bytes_per_op = None;
        self.max_key_share = None;
    }
}

fn liveness(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().filter(|seconds| LIVENESS_SECONDS.contains(seconds));
    let (min, max) = LIVENESS_SECONDS.into_inner();
    let numbers = || give(&format!("a number of seconds from {min} to {max}"), text);
    seconds.map(Duration::from_secs_f64).ok_or_else(numbers)
}
