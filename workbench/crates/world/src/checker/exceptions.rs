//! Finds malformed replies and groups them. Jepsen calls this check `unhandled-exceptions`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::names::NodeNames;
use crate::record::faults::MembershipEvent;
use crate::record::history::{Failure, History};
use crate::record::membership::{RECONFIGURE, membership_events};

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
    let mut groups = Groups::default();
    for (operation, _, completion) in history.pairs() {
        let Some(completion) = completion else { continue };
        if let Some(Failure::Malformed { text, kind, body }) = &completion.failure {
            groups.add(completion.f, &nodes[operation.node], text, kind, body);
        }
    }
    for (_, event) in membership_events(history) {
        if let MembershipEvent::MalformedReply { node, text, kind, body } = event {
            groups.add(RECONFIGURE, &node, &text, &kind, &body);
        }
    }
    let mut exceptions: Vec<Exception> = groups.0.into_values().collect();
    exceptions.sort_by_key(|exception| Reverse(exception.count));
    exceptions
}

/// The groups so far, by operation and by kind of mistake.
#[derive(Default)]
struct Groups(BTreeMap<(&'static str, String), Exception>);

impl Groups {
    fn add(&mut self, f: &'static str, node: &str, text: &str, kind: &str, body: &str) {
        let group = self.0.entry((f, kind.to_owned())).or_insert_with(|| Exception {
            count: 0,
            message: text.to_owned(),
            f,
            node: node.to_owned(),
            body: body.to_owned(),
        });
        group.count += 1;
        if group.message != text {
            kind.clone_into(&mut group.message);
        }
    }
}
