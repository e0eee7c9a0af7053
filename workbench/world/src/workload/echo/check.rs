//! Every echo returns what was sent (Maelstrom's `echo` check).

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
