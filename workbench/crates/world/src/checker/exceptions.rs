//! Finds malformed replies and groups them. Jepsen calls this check `unhandled-exceptions`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::names::NodeNames;
use crate::record::history::{Failure, History};

/// A group of replies that are malformed in the same way.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exception {
    /// The number of replies in the group.
    pub count: usize,
    /// A description of the mistake that they share.
    pub message: String,
    /// The name of the operation, such as `read`, that got these replies.
    pub f: &'static str,
    /// The node that sent the first such reply.
    pub node: String,
    /// The body of that reply, truncated to a readable length.
    pub body: String,
}

/// Groups malformed replies by operation and by kind of mistake. The largest group comes first.
pub fn check(history: &History, nodes: &NodeNames) -> Vec<Exception> {
    let mut groups: BTreeMap<(&str, &str), Exception> = BTreeMap::new();
    for (operation, _, completion) in history.pairs() {
        let Some(completion) = completion else { continue };
        if let Some(Failure::Malformed { text, kind, body }) = &completion.failure {
            let group = groups.entry((completion.f, kind));
            let group = group.or_insert_with(|| Exception {
                count: 0,
                message: text.clone(),
                f: completion.f,
                node: nodes[operation.node].to_owned(),
                body: body.clone(),
            });
            group.count += 1;
            if group.message != *text {
                group.message.clone_from(kind);
            }
        }
    }
    let mut exceptions: Vec<Exception> = groups.into_values().collect();
    exceptions.sort_by_key(|exception| Reverse(exception.count));
    exceptions
}
