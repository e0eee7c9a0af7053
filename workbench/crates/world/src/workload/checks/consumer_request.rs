//! Finds the message with which a consumer's operation failed.
//!
//! The history has only a placeholder for such an operation, because the client adds its offsets. One `poll` in the
//! history may be two messages, and either can fail:
//!
//! ```text
//! poll [["poll"]]      poll {"orders":2}, and then commit_offsets {"orders":4}
//! ```

use std::collections::{BTreeMap, BTreeSet};

use crate::checker::unreachable::FailedOperation;
use crate::endpoint::Endpoint;
use crate::excerpt::excerpt;
use crate::json::fields::Fields;
use crate::record::history::Failure;
use crate::record::message::MessageRef;
use crate::time::Time;

pub(super) struct ConsumerRequest {
    /// The message's type and argument: `poll {"orders":2}`.
    pub words: String,
    pub sent: Time,
    /// The message's ID in the journal.
    id: u64,
}

/// The search for one failed operation's message.
#[derive(Default)]
pub(super) struct RequestSearch {
    /// The clients that sent the node a suitable request when the operation started.
    clients: BTreeSet<Endpoint>,
    /// Their requests that may be the failed one, by client and `msg_id`.
    candidates: BTreeMap<(Endpoint, String), ConsumerRequest>,
    /// The request whose reply is the operation's failure.
    rejected: Option<ConsumerRequest>,
}

impl RequestSearch {
    pub fn add(&mut self, message: &MessageRef, failed: &FailedOperation) {
        if message.is_between_servers()
            || !(failed.invoked.time..=failed.at).contains(&message.sent)
        {
            return;
        }
        let Ok(body) = Fields::of(message.body) else { return };
        if message.dest == Endpoint::Node(failed.node) {
            self.add_request(message, &body, failed);
        } else {
            self.add_reply(message, &body, failed);
        }
    }

    fn add_request(&mut self, message: &MessageRef, body: &Fields, failed: &FailedOperation) {
        let kind = message.type_name();
        let argument = match (failed.invoked.f, kind.as_str()) {
            ("poll", "poll" | "commit_offsets") => body.text("offsets"),
            ("assign", "list_committed_offsets") => body.text("keys"),
            _ => None,
        };
        let (Some(argument), Some(msg_id)) = (argument, body.text("msg_id")) else { return };

        if message.sent == failed.invoked.time {
            self.clients.insert(message.src);
        }
        if self.clients.contains(&message.src) {
            let words = format!("{kind} {argument}");
            let request = ConsumerRequest { words, sent: message.sent, id: message.id };
            self.candidates.insert((message.src, msg_id.to_owned()), request);
        }
    }

    fn add_reply(&mut self, message: &MessageRef, body: &Fields, failed: &FailedOperation) {
        let msg_id = body.text("in_reply_to").unwrap_or_default().to_owned();
        let request = self.candidates.remove(&(message.dest, msg_id));
        if is_the_failure(message, failed) && self.rejected.is_none() {
            self.rejected = request;
        }
    }

    /// Returns `None` if the operation isn't a consumer's.
    pub fn finish(self, failed: &FailedOperation) -> Option<ConsumerRequest> {
        if *failed.failure != Failure::Timeout {
            return self.rejected;
        }
        let unanswered = self.candidates.into_values().filter(|request| request.sent < failed.at);
        unanswered.min_by_key(|request| request.id)
    }
}

/// Whether `reply` could be the one with which the operation failed. Its earlier requests may have succeeded.
pub(super) fn is_the_failure(reply: &MessageRef, failed: &FailedOperation) -> bool {
    let has_same_content = match failed.failure {
        Failure::Timeout => false,
        Failure::Reply { .. } => reply.type_name() == "error",
        Failure::Malformed { body, .. } => *body == excerpt(reply.body.get()),
    };
    has_same_content && reply.sent == failed.at
}
