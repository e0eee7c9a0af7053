//! What the workbench measures for the checks, and where the phases of the checks start.
//!
//! The history holds each measurement together with its limit, so that a stored run can be checked again. To add a
//! measurement, define its type and give it a line in the list below.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::record::hottest_key::HottestKey;
use crate::record::queues::Queues;
use crate::record::serving::{ServingRecord, Unsent};
use crate::record::steady_state::{DiskSizes, DiskWrites, DowntimeWindow};

/// A type that a [`Measurement`] can hold.
pub trait Measured: Into<Measurement> {
    /// The value of `measurement`, if it has this type.
    fn of(measurement: &Measurement) -> Option<&Self>;
}

/// Defines [`Measurement`] from a list of types, each with the name of its event in the history.
macro_rules! measurements {
    ($($kind:ident => $name:literal,)*) => {
        /// Any measurement.
        #[derive(Debug, Clone, PartialEq, Serialize)]
        #[serde(untagged)]
        #[expect(missing_docs, reason = "each variant is named after its type")]
        pub enum Measurement {
            $($kind($kind),)*
        }

        impl Measurement {
            pub(super) fn name(&self) -> &'static str {
                match self {
                    $(Measurement::$kind(_) => $name,)*
                }
            }

            pub(super) fn parse(name: &str, value: &Json) -> Option<Measurement> {
                match name {
                    $($name => $kind::deserialize(value).ok().map(Measurement::$kind),)*
                    _ => None,
                }
            }
        }

        $(
            impl From<$kind> for Measurement {
                fn from(value: $kind) -> Measurement {
                    Measurement::$kind(value)
                }
            }

            impl Measured for $kind {
                fn of(measurement: &Measurement) -> Option<&$kind> {
                    if let Measurement::$kind(value) = measurement { Some(value) } else { None }
                }
            }
        )*
    };
}

measurements! {
    ClockReads => "clock",
    DiskSizes => "disk-sizes",
    DiskWrites => "disk-writes",
    DowntimeWindow => "downtime-window",
    FinalReader => "final-reader",
    HottestKey => "hottest-key",
    LivenessDemand => "liveness",
    ProbeTraffic => "probe-traffic",
    Queues => "queues",
    ServerBytes => "server-bytes",
    ServingRecord => "serving-check",
    SteadyStateStart => "steady-state",
    Unsent => "unsent-operations",
}

/// Recorded at the end of a run if the changes to the nodes' wall clocks had no effect.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ClockReads {
    /// No node read its wall clock.
    #[serde(rename = "never read")]
    Never,
}

/// The name of the only node that gets final reads (`--one-final-reader`).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FinalReader(pub String);

/// What the liveness check requires. It is recorded when the faults have ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LivenessDemand {
    /// The names of the nodes that can reach each other. With `node`, these are all nodes, by index.
    pub majority: Vec<String>,
    /// How long the nodes have to answer a probe.
    pub seconds: f64,
    /// The node to probe, if the check targets a single node rather than a majority.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

/// Separates the liveness check from the steady-state checks.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SteadyStateStart;

/// The bytes that the servers received from each other (`--max-bytes-per-op`).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ServerBytes {
    /// How many bytes were delivered.
    pub delivered: u64,
    /// How many are allowed per operation.
    pub max_per_op: u64,
}

/// The traffic between servers while checks were sending probes. It is recorded only if a target limits the traffic.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProbeTraffic {
    /// How many messages were sent.
    pub messages: u64,
    /// How many bytes were delivered.
    pub bytes: u64,
}
