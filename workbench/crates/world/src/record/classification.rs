//! Classifies each operation: why it was sent, and what its outcome shows.
//!
//! Some checks send requests of their own, called *probes*. If another check counted them, enabling one check would
//! change the result of the other. For example, one successful probe would hide that no planned read has succeeded. So
//! each check names the purposes that it reads:
//!
//! ```text
//!                                          planned   liveness probe   final   serving probe
//! the workload's checker                      x            x            x     in a second pass
//! never-ok, availability, failures, costs     x                         x
//! service during the run                      x
//! liveness and steady state                                x
//! serving                                                               x           x
//! ```

use std::time::Duration;

use serde_json::Value as Json;

use crate::names::NodeNames;
use crate::record::history::{Event, Failure, History, Operation, Value};
use crate::record::measurements::{LivenessDemand, SteadyStateStart};
use crate::record::serving_probes::first_probe;
use crate::time::Time;

/// Why an operation was sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// The seed or the scenario planned it.
    Planned,
    /// The liveness check sent it, or one of the steady-state checks that follow.
    LivenessProbe,
    /// It reads the final state.
    Final,
    /// The serving check sent it.
    ServingProbe,
}

impl Purpose {
    /// The purposes of the operations that don't belong to a check.
    pub const WORKLOAD: &[Purpose] = &[Purpose::Planned, Purpose::Final];
    pub(crate) const ALL: &[Purpose] =
        &[Purpose::Planned, Purpose::LivenessProbe, Purpose::Final, Purpose::ServingProbe];
}

/// The operations that have one of `purposes`, in the same form as [`History::pairs`].
pub fn operations_for<'a>(
    history: &'a History,
    purposes: &'a [Purpose],
) -> impl Iterator<Item = (&'a Operation, &'a Event, Option<&'a Event>)> {
    let liveness = history.recorded::<LivenessDemand>().map(|start| start.index);
    let serving = first_probe(history).and_then(|first| history.operations().get(first));
    history.pairs().filter(move |(_, invoked, _)| {
        let purpose = if serving.is_some_and(|first| first.invoked <= invoked.index) {
            Purpose::ServingProbe
        } else if invoked.is_final {
            Purpose::Final
        } else if liveness.is_some_and(|start| start < invoked.index) {
            Purpose::LivenessProbe
        } else {
            Purpose::Planned
        };
        purposes.contains(&purpose)
    })
}

/// The probes of the liveness check itself, without those of the steady-state checks.
pub(crate) fn liveness_probes(
    history: &History,
) -> impl Iterator<Item = (&Operation, &Event, Option<&Event>)> {
    let end = history.recorded::<SteadyStateStart>().map_or(usize::MAX, |start| start.index);
    operations_for(history, &[Purpose::LivenessProbe])
        .filter(move |(operation, ..)| operation.invoked < end)
}

/// If a client's last attempt went to another node than its first, the result has this extra field with that node's name.
pub const ANSWERED_BY: &str = "answered-by";
/// This extra field lists the nodes at which the request has succeeded, unless that is just the last node. It is empty
/// for a response that refuses, such as `expired`, and has several nodes for a write to a quorum.
pub const SUCCEEDED_AT: &str = "succeeded-at";
/// The fields that the client of a custom workload may add to a response.
pub const ANNOTATIONS: [&str; 2] = [ANSWERED_BY, SUCCEEDED_AT];

/// Whether an operation did what its client asked for. Every check of service uses this definition.
pub fn is_success(completion: &Event) -> bool {
    let refuses = |response: &Json| response[SUCCEEDED_AT].as_array().is_some_and(Vec::is_empty);
    completion.failure.is_none() && !matches!(&completion.value, Value::Json(it) if refuses(it))
}

/// How long an answer may take, in a run whose requests were planned until `end`.
pub fn max_wait(end: Time) -> Duration {
    Duration::from_secs(1).max(end.since(Time::ZERO) / 3)
}

/// The nodes that get the credit for an operation's outcome. The client may have started at another node.
pub fn answering_nodes(operation: &Operation, completion: &Event, nodes: &NodeNames) -> Vec<usize> {
    let Value::Json(response) = &completion.value else { return vec![operation.node] };
    let index = |name: &Json| nodes.place(name.as_str()?);
    match response[SUCCEEDED_AT].as_array().filter(|names| !names.is_empty()) {
        Some(names) => names.iter().filter_map(index).collect(),
        None => vec![index(&response[ANSWERED_BY]).unwrap_or(operation.node)],
    }
}

/// Whether a node of a custom workload has declined a request, with a response or with an error about its data.
pub fn is_refusal(completion: &Event) -> bool {
    !is_success(completion) && completion.failure.as_ref().is_none_or(Failure::is_about_data)
}

/// Whether a failure only means that the node couldn't execute the request at that moment.
pub(crate) fn is_unavailability(failure: &Failure) -> bool {
    !(failure.is_permanent() || failure.is_about_data() && failure.is_definite())
}
