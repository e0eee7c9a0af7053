//! The lines of a story (the list of a run's events) about changes of the cluster's members.

use world::record::faults::MembershipEvent;
use world::record::history::History;
use world::record::membership::{self, RECONFIGURE, membership_events};
use world::time::Time;

use super::line::{Line, Rank};
use super::messages::{has_type, is_request};
use crate::report::handling::field;
use crate::report::message_window::{Message, MessageWindow};

/// A line for each request and each acknowledgement. An acknowledgement has the rank of its message, so that it
/// follows the commit that caused it at the same instant.
pub fn lines(MessageWindow { info, messages, .. }: &MessageWindow, history: &History) -> Vec<Line> {
    let mut events = membership_events(history);
    events.retain(|(_, event)| !matches!(event, MembershipEvent::Stalled { .. }));
    let line = |((_, event), (time, text)): (_, (Time, String))| match event {
        MembershipEvent::Requested { version, .. } => {
            let request = messages.iter().find(|message| {
                message.sent == time
                    && is_request(message, RECONFIGURE)
                    && field(message, "version") == Some(&version.to_string())
            });
            let asked = request.map(|request| {
                format!("; {} is asked first", info.nodes.of_endpoint(request.dest))
            });
            Line::notable(time, Rank::Fault, text + &asked.unwrap_or_default())
        }
        MembershipEvent::Acknowledged { .. } => {
            let reply = acknowledgement_at(messages, time);
            Line::notable(time, Rank::Message(reply.map_or(u64::MAX, |reply| reply.id)), text)
        }
        MembershipEvent::MalformedReply { .. } => {
            Line::notable(time, Rank::Message(u64::MAX), text)
        }
        _ => Line::notable(time, Rank::Fault, text),
    };
    events.into_iter().zip(membership::changes(history)).map(line).collect()
}

/// The acknowledgement of a change that reached the workbench at `time`, if there is one.
pub fn acknowledgement_at(messages: &[Message], time: Time) -> Option<&Message> {
    messages.iter().find(|message| {
        message.dest.is_client()
            && message.delivered() == Some(time)
            && has_type(message, "reconfigure_ok")
    })
}
