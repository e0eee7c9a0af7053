//! Records the *serving check* (`--must-serve`), which requires the nodes to serve clients once the faults have ended.
//!
//! The history holds the record only if the run had something to prove: it sent probes, a reply was late, or a final
//! request failed. It also holds it if the liveness check needs [`ServingRecord::requires_successes`].

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use crate::time::Time;

/// Who must serve clients once the faults have ended.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MustServe {
    /// Every node must complete each kind of operation.
    EveryNode,
    /// Some node must complete each kind of operation, for example a leader or the owner of a shard.
    Cluster,
    /// Nothing is required.
    #[default]
    None,
}

/// What a run required after its faults, and what its probes found.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ServingRecord {
    /// Who had to serve.
    pub must_serve: MustServe,
    /// When the faults ended.
    pub from: Time,
    /// The probes, if any were sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probes: Option<ServingProbes>,
    /// Whether the run had no faults of any kind.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_fault_free: bool,
    /// Whether a custom workload has declared that a refusal is no evidence of service.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_successes: bool,
}

/// The outcome of the requests that tested whether the nodes serve.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ServingProbes {
    /// The index of the first probe in `History::operations`.
    pub first: usize,
    /// The ID of the first probe's message. Older runs didn't record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_message: Option<u64>,
    /// The kinds of operation that didn't succeed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<String>,
    /// The nodes that were asked for the `missing` operations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<String>,
    /// The kinds of operation that were only refused, which is correct if their data is used up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exhausted: Vec<String>,
    /// The nodes that had to serve, but at which some kind of operation neither started nor succeeded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unasked: Vec<String>,
    /// Whether the workload's checker judges the probes too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub are_judged: bool,
}

impl ServingRecord {
    /// Creates a record.
    pub fn new(must_serve: MustServe, from: Time, probes: Option<ServingProbes>) -> ServingRecord {
        ServingRecord { must_serve, from, probes, is_fault_free: false, requires_successes: false }
    }
}

/// The planned operations that were never sent, because all clients were still waiting for replies.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Unsent {
    /// How many there are.
    pub count: usize,
    /// When the main phase ended.
    pub until: Time,
}
