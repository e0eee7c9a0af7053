//! Omits from a story the final requests that a custom workload's checker doesn't cite.
//!
//! Shrinking can't remove final requests, so they could fill most of a smallest run.

use std::ops::Range;

use world::endpoint::Endpoint;
use world::record::history::{Event, History};
use world::text::counted;
use world::time::Time;

use super::messages::is_request;
use crate::report::message_window::{Message, MessageWindow};

/// A story shows this many final requests that aren't cited. If there are more, it shows none of them.
const MAX_UNCITED: usize = 3;

pub struct OmittedFinals {
    /// The indices of the omitted invocations.
    omitted: Vec<usize>,
    /// The ID of the final phase's first message.
    first_message: u64,
    /// For each cited final request, the IDs of the messages that were sent while it was in flight.
    in_flight: Vec<Range<u64>>,
}

impl OmittedFinals {
    /// Returns `None` if nothing is omitted.
    pub fn of(window: &MessageWindow, history: &History) -> Option<OmittedFinals> {
        let cited = &history.judgement()?.rejection()?.operations;
        let mut messages: Vec<&Message> = window.messages.iter().collect();
        messages.sort_by_key(|message| message.id);
        let (mut omitted, mut in_flight, mut first_message) = (vec![], vec![], None);
        // The operations' first requests are in the order of the operations.
        let mut rest = messages.iter();
        for (index, (operation, invoked, completed)) in history.pairs().enumerate() {
            let request = rest.find(|message| {
                (message.sent, message.dest) == (invoked.time, Endpoint::Node(operation.node))
                    && is_request(message, invoked.f)
            })?;
            if !invoked.is_final {
                continue;
            }
            first_message.get_or_insert(request.id);
            if cited.contains(&index) {
                let end = completed.map_or(Time::MAX, |event| event.time);
                let reply =
                    rest.clone().find(|reply| reply.dest == request.src && reply.sent >= end);
                in_flight.push(request.id..reply.map_or(u64::MAX, |reply| reply.id));
            } else {
                omitted.push(invoked.index);
            }
        }
        let applies = !cited.is_empty() && omitted.len() > MAX_UNCITED;
        applies.then_some(OmittedFinals { omitted, first_message: first_message?, in_flight })
    }

    pub fn omits(&self, invoked: &Event) -> bool {
        self.omitted.contains(&invoked.index)
    }

    /// Whether a message can belong to an operation that is shown.
    pub fn keeps(&self, message: &Message) -> bool {
        message.id < self.first_message
            || self.in_flight.iter().any(|ids| ids.contains(&message.id))
    }

    pub fn remark(&self) -> String {
        format!("{} with their messages", counted(self.omitted.len(), "final request"))
    }
}
