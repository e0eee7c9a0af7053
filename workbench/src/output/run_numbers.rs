//! `summary.json`: a run's main statistics. The file is small, so that a thousand runs can be loaded at once.

use serde::{Deserialize, Serialize};
use world::error::Error;
use world::record::history::History;
use world::record::judgement::Judgement;
use world::workload::Results;
use world::workload::set::Outcome;

use super::upgrade;
use crate::store::{SUMMARY, Store};

/// The contents of `summary.json`. Only a run with a verdict has this file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct RunNumbers {
    /// The names of the run's findings.
    pub findings: Vec<String>,
    /// What a custom workload's checker has objected to. Its finding has the same name for every violation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub statement: Option<String>,
    /// The number of completed operations.
    pub operations: usize,
    /// The number of successful operations.
    pub ok: usize,
    /// Messages per operation, including client messages. `None` if there were no operations.
    pub msgs_per_op: Option<f64>,
    /// Statistics about the values that clients added, for workloads such as broadcast. `None` for other workloads.
    pub values: Option<ValueNumbers>,
}

/// Statistics about the values that clients added to the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ValueNumbers {
    /// The number of values.
    pub values: usize,
    /// The number of lost values.
    pub lost: usize,
    /// The median stable latency, in milliseconds. A value's *stable latency* is how long it takes until every read
    /// returns the value. `None` if no value became stable.
    pub median_latency: Option<u64>,
    /// The longest stable latency, in milliseconds.
    pub max_latency: Option<u64>,
}

impl RunNumbers {
    /// Extracts the statistics from a run's results and history.
    pub fn of(results: &Results, history: &History) -> RunNumbers {
        let total = &results.stats.total;
        let values = results.workload.values().map(|values| {
            let set_full = &values.set_full;
            ValueNumbers {
                values: set_full.elements.len(),
                lost: set_full.with(Outcome::Lost).len(),
                median_latency: set_full.stable_latencies.map(|[_, median, ..]| median),
                max_latency: set_full.stable_latencies.map(|[.., max]| max),
            }
        });
        RunNumbers {
            findings: results.findings().into_iter().map(|finding| finding.0.to_owned()).collect(),
            statement: history.judgement().and_then(Judgement::statement),
            operations: total.count(),
            ok: total.ok,
            msgs_per_op: results.net.messages_per_operation(&results.net.traffic.all),
            values,
        }
    }

    /// Reads a stored run's statistics. Fails if they are unreadable or malformed.
    pub fn read(store: &Store) -> Result<RunNumbers, Error> {
        let summary = upgrade::summary(store)?;
        serde_json::from_value(summary).map_err(|error| store.unreadable(SUMMARY, error))
    }
}
