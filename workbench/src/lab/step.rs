//! One step of an *experiment*: a run that the user scripts by hand on the lab's web page.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use world::error::Error;
use world::names::NodeNames;
use world::time::Time;

/// A set of directed links. Each link is a pair of node names: the sender and the receiver.
pub type Links = BTreeSet<(String, String)>;

/// A request or a fault, and its time. Each click adds one step.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LabStep {
    /// The time in seconds. A `Message` step ignores it, and selects the `nth` message on its link instead.
    pub at: f64,
    /// Whether the step is disabled: it stays in the list, but is not run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub off: bool,
    /// What happens.
    #[serde(flatten)]
    pub what: Intervention,
}

impl LabStep {
    /// Creates an enabled step.
    pub fn new(at: f64, what: Intervention) -> LabStep {
        LabStep { at, off: false, what }
    }
}

/// A request or a fault that the user applies to a cluster.
///
/// In a scenario, each partition replaces the previous partition. In the lab, cuts accumulate instead, so that any step
/// can be disabled without changing the meaning of the other steps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "lowercase")]
#[expect(missing_docs, reason = "the fields are named as in a scenario")]
pub enum Intervention {
    /// Sends a request to a node. `worker` selects the client. If it is `None`, any of the node's clients is used.
    Ask { node: String, worker: Option<usize>, op: String, value: Option<Json> },
    /// Cuts these links, in addition to the links that are already cut.
    Cut { links: Links },
    /// Heals these links, or all links if `links` is `None`.
    Heal { links: Option<Links> },
    /// Cuts exactly these links, and heals all others.
    Partition { links: Links },
    /// Nodes crash.
    Kill { nodes: Vec<String> },
    /// Killed nodes start again.
    Start { nodes: Vec<String> },
    /// Nodes are paused.
    Pause { nodes: Vec<String> },
    /// Paused nodes resume.
    Resume { nodes: Vec<String> },
    /// One message is lost, duplicated, or given a latency in milliseconds.
    Message {
        from: String,
        to: String,
        nth: u64,
        #[serde(default)]
        lost: bool,
        #[serde(default)]
        duplicated: bool,
        latency: Option<u64>,
    },
}

pub(super) fn time(seconds: f64) -> Result<Time, Error> {
    if seconds < 0.0 {
        return Err(Error::Asked(format!(
            "a time must be a non-negative number of seconds, not {seconds}"
        )));
    }
    Ok(Time::from_nanos((seconds * 1e9).round() as i64))
}

pub(super) fn node_index(nodes: &NodeNames, name: &str) -> Result<usize, Error> {
    nodes.place(name).ok_or_else(|| no_node(name))
}

pub(super) fn no_node(name: &str) -> Error {
    Error::Asked(format!(
        "a step names {name}, which is not in the cluster: remove that step first"
    ))
}
