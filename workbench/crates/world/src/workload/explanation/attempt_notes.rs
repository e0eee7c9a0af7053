//! Adds notes about the attempts of a custom workload's operations to an explanation. The history has only an
//! operation's last result, so it doesn't show who redirected the client to whom.

use std::io::{self, BufRead, Seek};

use serde_json::{Map, Value as Json};

use super::{Cited, ENDS, Explanation, Reason};
use crate::compact::IndexMap;
use crate::endpoint::Endpoint;
use crate::names::NodeNames;
use crate::record::body_in_words::in_words;
use crate::record::classification::{ANSWERED_BY, answering_nodes, is_success};
use crate::record::history::{Event, History, Operation, Value};
use crate::record::message::{Message, read_messages};
use crate::text::{counted, cut};
use crate::time::Time;

const MAX_REPLY_CHARS: usize = 60;
const MAX_NOTE_CHARS: usize = 600;

type Body = Map<String, Json>;

/// An operation with its invocation and its completion, as [`History::pairs`] returns it.
type Pair<'a> = (&'a Operation, &'a Event, Option<&'a Event>);

/// Adds a note for each operation of a violation that took several attempts.
///
/// Fails if the journal cannot be read.
pub fn mention_attempts(
    explanation: &mut Explanation,
    nodes: &NodeNames,
    history: &History,
    mut journal: impl BufRead + Seek,
) -> io::Result<()> {
    if history.judgement().is_none() || explanation.is_empty() {
        return Ok(());
    }
    let mut messages = vec![];
    journal.rewind()?;
    read_messages(nodes, &mut journal, &mut |message| {
        let Message { id, src, dest, sent, fate, duplicate, queued, body } = message;
        if !message.is_between_servers()
            && let Ok(body) = serde_json::from_str::<Body>(body.get())
        {
            messages.push(Message { id, src, dest, sent, fate, duplicate, queued, body });
        }
    })?;
    messages.sort_by_key(|message| message.id);

    for explained in &mut explanation.reasons {
        for operation in operations_of(&*explained.reason, nodes, history) {
            explained.notes.extend(note(operation, nodes, history, &messages));
        }
    }
    Ok(())
}

/// The last few operations that a reason cites. If it cites none, the first failed operation that its picture shows.
fn operations_of<'a>(
    reason: &dyn Reason,
    nodes: &NodeNames,
    history: &'a History,
) -> Vec<Pair<'a>> {
    let cited = reason.cited();
    if cited.is_empty() {
        let shown = reason.focus().operations();
        let is_shown = |(operation, invoked, completed): &Pair| {
            completed.is_none_or(|event| event.failure.is_some())
                && shown.contains(&(nodes[operation.node].to_owned(), invoked.time))
        };
        return Vec::from_iter(history.pairs().find(is_shown));
    }
    let is_cited = |(operation, ..): &Pair| cited.contains(&Cited::Operation(operation.invoked));
    let mut operations: Vec<Pair> = history.pairs().filter(is_cited).collect();
    operations.split_off(operations.len().saturating_sub(ENDS))
}

/// For example: `get key:0 at 9.000 s took 20 attempts: n0 replied redirect owner:"n1" (10 times); n1 replied …`.
fn note(
    pair @ (operation, invoked, completed): Pair,
    nodes: &NodeNames,
    history: &History,
    messages: &[Message<Body>],
) -> Option<String> {
    let first = first_attempt(pair, history, messages)?;
    let end = completed.map_or(Time::MAX, |event| event.time);
    let is_of_client = |message: &&Message<Body>| {
        [message.src, message.dest].contains(&first.src)
            && message.id >= first.id
            && message.sent <= end
    };
    let exchange: Vec<_> = messages.iter().filter(is_of_client).collect();
    let requests: Vec<_> = exchange.iter().filter(|it| is_request_for(it, invoked)).collect();

    // The client's next operation may have the same request, and start in the instant in which this one ends.
    let responder = match completed.map(|event| &event.value) {
        Some(Value::Json(result)) => result[ANSWERED_BY].as_str(),
        _ => None,
    };
    let is_result = |reply: &Message<Body>| {
        reply.delivered() == Some(end)
            && has_type(&reply.body, &format!("{}_ok", invoked.f))
            && responder.is_none_or(|name| name == &*nodes.of_endpoint(reply.src))
    };

    // The journal has no client timeouts, but a result names the nodes whose success the client has seen. Any other
    // node's success has arrived after its timeout, for example during a backoff.
    let seen_successes = completed
        .filter(|event| is_success(event))
        .map(|event| answering_nodes(operation, event, nodes));
    let is_late = |reply: &Message<Body>| {
        let is_sender = |node: &usize| reply.src == Endpoint::Node(*node);
        has_type(&reply.body, &format!("{}_ok", invoked.f))
            && seen_successes.as_ref().is_some_and(|seen| !seen.iter().any(is_sender))
    };

    let (mut results, mut attempts) = (IndexMap::<String, usize>::default(), 0_usize);
    for (index, request) in requests.iter().enumerate() {
        let deadline = requests.get(index + 1).map_or(end, |next| next.sent);
        let reply = exchange.iter().find(|reply| {
            reply.body.get("in_reply_to") == request.body.get("msg_id")
                && reply.delivered().is_some_and(|at| at <= deadline)
        });
        if reply.is_none() && request.sent == end {
            break;
        }
        let result = match reply {
            None => "did not reply in time".to_owned(),
            Some(reply) if is_late(reply) => format!("{}, too late", replied(&reply.body)),
            Some(reply) => replied(&reply.body),
        };
        *results.entry(format!("{} {result}", nodes.of_endpoint(request.dest))).or_default() += 1;
        attempts += 1;
        if reply.is_some_and(|reply| is_result(reply)) {
            break;
        }
    }
    if attempts < 2 {
        return None;
    }

    let results = results.into_iter().map(|(result, times)| match times {
        1 => result,
        _ => format!("{result} ({times} times)"),
    });
    let results = results.collect::<Vec<_>>().join("; ");
    let request = format!("{} {}", invoked.f, in_words(&invoked.value));
    let (request, attempts) = (request.trim_end(), counted(attempts, "attempt"));
    Some(cut(format!("{request} at {} took {attempts}: {results}", invoked.time), MAX_NOTE_CHARS))
}

/// Equal operations that start together at one node send their requests in the order of the history.
fn first_attempt<'a>(
    (operation, invoked, _): Pair,
    history: &History,
    messages: &'a [Message<Body>],
) -> Option<&'a Message<Body>> {
    let is_earlier_twin = |(other, event, _): &Pair| {
        other.invoked < operation.invoked
            && (other.node, event.time, event.f) == (operation.node, invoked.time, invoked.f)
            && event.value == invoked.value
    };
    let mut requests = messages.iter().filter(|message| {
        (message.sent, message.dest) == (invoked.time, Endpoint::Node(operation.node))
            && is_request_for(message, invoked)
    });
    requests.nth(history.pairs().filter(is_earlier_twin).count())
}

fn is_request_for(message: &Message<Body>, invoked: &Event) -> bool {
    let has_fields = match &invoked.value {
        Value::Json(Json::Object(fields)) => {
            fields.iter().all(|(name, value)| message.body.get(name) == Some(value))
        }
        _ => true,
    };
    message.src.is_client() && has_type(&message.body, invoked.f) && has_fields
}

fn has_type(body: &Body, name: &str) -> bool {
    body.get("type").is_some_and(|own| own == name)
}

fn replied(reply: &Body) -> String {
    let mut fields = reply.clone();
    fields.retain(|name, _| name != "msg_id" && name != "in_reply_to");
    format!("replied {}", cut(in_words(&Value::Json(fields.into())), MAX_REPLY_CHARS))
}
