//! The part of a run to draw if none is chosen.

use std::collections::BTreeSet;
use std::time::Duration;

use world::compact::{CollectCompact, SortCompact};
use world::endpoint::Endpoint;
use world::names::NodeNames;
use world::record::journal::Fate;
use world::time::Time;
use world::workload::explanation::{Explanation, Focus, FocusMessages};
use world::workload::set::MissingValue;

use super::MAX_MESSAGES;
use super::selection::{DiagramMessage, Direction};
use crate::report::message_window::{MessageWindow, Subject, Window};

/// About this many messages are enough.
const MIN_MESSAGES: usize = 40;

/// The part of a run that tells most, and which of its messages do, unless all do: those about the
/// value, id or echo that is explained first. If nothing is explained, the part begins with
/// the first copy that a partition or the network kept from its receiver; if there is none, with the
/// first message between nodes or services; if there is none either, with the first request. It ends when there
/// is enough to look at.
///
/// `message_window` is the run from its beginning.
pub fn busiest_window(
    message_window: &MessageWindow,
    explanation: &Explanation,
) -> (Window, Option<Subject>) {
    let messages = DiagramMessage::all(message_window);
    let mut messages: Vec<DiagramMessage> =
        messages.filter(|message| !message.is_set_up()).collect();
    messages.sort_compact_by_key(|message| (message.sent, message.id));
    let subject = subject(&messages, &message_window.info.nodes, explanation);
    if let Some(subject) = &subject {
        messages.retain(|message| subject.messages.contains(&message.id));
    }
    let is_kept = |message: &&DiagramMessage| {
        matches!(message.fate, Fate::Dropped { .. } | Fate::Lost { .. } | Fate::Missed { .. })
    };
    let first = messages
        .first()
        .filter(|_| subject.is_some())
        .or_else(|| messages.iter().find(is_kept))
        .or_else(|| messages.iter().find(|message| message.is_between_servers()))
        .or_else(|| messages.first())
        .map_or(message_window.window.from, |message| message.sent);
    let messages: Vec<_> = messages.iter().filter(|message| message.sent >= first).collect();
    let mut to = end(&messages, first);
    if let Some(kill) = fatal_kill(explanation).filter(|_| messages.len() <= MAX_MESSAGES) {
        to = to.max(kill + kill.since(first) / 4);
    }
    (Window { from: first, to }, subject)
}

/// When the value that is explained first was first lost with a node, if it was. No message shows that.
fn fatal_kill(explanation: &Explanation) -> Option<Time> {
    let missing = *explanation.of::<MissingValue>().first()?;
    missing.lacking.iter().filter_map(|lacking| Some(lacking.kill.as_ref()?.from)).min()
}

/// The value, id or echo that is explained first, unless its messages are not among these.
fn subject(
    messages: &[DiagramMessage],
    nodes: &NodeNames,
    explanation: &Explanation,
) -> Option<Subject> {
    let Focus { words, messages: shown } = explanation.reasons.first()?.focus();
    let value = if let FocusMessages::Value(value) = shown { Some(value) } else { None };
    let chosen = choose(messages, |message| match &shown {
        FocusMessages::Value(value) => brings(message, *value),
        FocusMessages::Requests(content, times) => {
            let is_request = matches!(message.part, Direction::Request(_));
            is_request && times.contains(&message.sent) && message.content.as_ref() == Some(content)
        }
        FocusMessages::AskedAt(requests) => {
            let Direction::Request(Endpoint::Node(node)) = message.part else { return false };
            requests.iter().any(|(name, time)| *name == nodes[node] && *time == message.sent)
        }
        FocusMessages::Replies(content, arrivals) => {
            message.content.as_ref() == Some(content) && arrives(message, nodes, arrivals)
        }
        FocusMessages::Answers(arrivals) => arrives(message, nodes, arrivals),
    });
    (!chosen.is_empty()).then_some(Subject { words, value, messages: chosen })
}

/// Whether a message is an answer of one of the `nodes` to a client that arrived then.
fn arrives(message: &DiagramMessage, nodes: &NodeNames, arrivals: &[(String, Time)]) -> bool {
    let Direction::Answer(Endpoint::Node(node)) = message.part else { return false };
    let is_this = |(name, time): &(String, Time)| {
        *name == nodes[node] && message.fate == Fate::Delivered { at: *time }
    };
    arrivals.iter().any(is_this)
}

/// The messages that `is_meant`, with those that they answer and those that answer them.
fn choose(
    messages: &[DiagramMessage],
    is_meant: impl Fn(&DiagramMessage) -> bool,
) -> BTreeSet<u64> {
    let meant: Vec<&DiagramMessage> = messages.iter().filter(|message| is_meant(message)).collect();
    let asked: BTreeSet<_> =
        meant.iter().filter_map(|message| message.question()).collect_compact();
    let answered: BTreeSet<_> =
        meant.iter().filter_map(|message| message.answered()).collect_compact();
    let belongs = |message: &&DiagramMessage| {
        message.answered().is_some_and(|question| asked.contains(&question))
            || message.question().is_some_and(|question| answered.contains(&question))
    };
    let others = messages.iter().filter(belongs);
    meant.into_iter().chain(others).map(|message| message.id).collect()
}

/// Whether a message hands that value on. The answer to a read only shows it.
fn brings(message: &DiagramMessage, value: usize) -> bool {
    !matches!(message.part, Direction::Answer(_)) && message.values.contains(&value)
}

/// When to stop looking at `messages`, the first of which was sent at `first`.
fn end(messages: &[&DiagramMessage], first: Time) -> Time {
    // A moment is shown whole, if that is possible.
    let moment = messages.get(MIN_MESSAGES).map(|message| message.sent);
    let is_shown = |message: &&&DiagramMessage| match moment {
        Some(moment) => message.sent < moment || moment == first,
        None => true,
    };
    let shown: Vec<_> = messages.iter().take(MAX_MESSAGES).take_while(is_shown).collect();
    let last = shown.iter().filter_map(|message| message.fate.time()).max().unwrap_or(first);
    // A little longer, so that one sees that nothing follows at once; and not into what does.
    let margin = (last.since(first) / 20).max(Duration::from_millis(10));
    match messages.get(shown.len()) {
        Some(next) if next.sent > last => (last + margin).min(next.sent - Duration::from_nanos(1)),
        Some(_) => last,
        None => last + margin,
    }
}
