//! The echo checker: every echo must return the payload that was sent.
//!
//! The checker pairs each invocation in the history with its completion, and checks each pair
//! separately. An operation that ended `ok` must have returned its payload, compared as a JSON
//! value and not as text. An operation that ended `fail` is an error too: the node definitely did
//! not echo. An operation that ended `info` has an unknown outcome, and is ignored.
//!
//! ```text
//! sent              completion              result
//! "Please echo 7"   ok "Please echo 7"      correct
//! "Please echo 8"   ok "Please echo 7"      error: the wrong payload
//! "Please echo 9"   fail (error code 11)    error: a definite failure
//! "Please echo 3"   info (timeout)          ignored
//! ```
//!
//! One error makes the history invalid. A node that never answers an echo passes this checker, but
//! not the shared `stats` checker, which requires at least one `ok`.
//!
//! The rules follow the checker in Maelstrom's `maelstrom.workload.echo`.

use crate::checker::Verdict;
use crate::names::NodeNames;
use crate::record::history::{Event, History, Kind};

/// Which echoes did not return what was sent.
#[derive(Debug, Clone, PartialEq)]
pub struct EchoResults {
    /// Invalid if there is an error.
    pub verdict: Verdict,
    /// Every echo that ended ok or fail without its own payload, in the order of their invocations.
    pub errors: Vec<EchoError>,
}

/// An echo that did not return what was sent.
#[derive(Debug, Clone, PartialEq)]
pub struct EchoError {
    /// The node that was asked.
    pub node: String,
    /// What was sent.
    pub invocation: Event,
    /// What came back: another payload, or a definite error.
    pub completion: Event,
}

pub fn check(history: &History, nodes: &NodeNames) -> EchoResults {
    let errors: Vec<EchoError> = history
        .pairs()
        .filter_map(|(operation, invocation, completion)| {
            let completion = completion?;
            let wrong = match completion.kind {
                Kind::Ok => completion.value.json() != invocation.value.json(),
                Kind::Fail => true,
                // Its outcome is unknown.
                Kind::Info | Kind::Invoke => false,
            };
            wrong.then(|| EchoError {
                node: nodes[operation.node].to_owned(),
                invocation: invocation.clone(),
                completion: completion.clone(),
            })
        })
        .collect();
    EchoResults { verdict: Verdict::from_bool(errors.is_empty()), errors }
}
