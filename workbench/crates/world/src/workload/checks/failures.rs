//! Explains failed requests, by showing the first failure and what the node did at the time.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};

use serde::Serialize;

use super::consumer_request::{RequestSearch, is_the_failure};
use super::frequencies::{Exchanges, describe_most_frequent};
use crate::checker::unreachable::FailedOperation;
use crate::endpoint::Endpoint;
use crate::error_code::ErrorCode;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{Failure, History, Kind, Operation};
use crate::record::message::{MessageRef, read_messages};
use crate::record::outages::{Outage, OutageKind, outages};
use crate::record::partitions::PartitionRecord;
use crate::record::queues::describe_wait;
use crate::text::{ID, counted, cut, listed};
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason, abridged, not_shown};

/// How many characters of a request, or of its error, are shown.
const MAX_CHARS: usize = 100;

const MAX_OUTAGES: usize = 3;

/// Maelstrom takes about this long to send its first request after the set-up. The workbench sends it at once.
const MAELSTROMS_FIRST_REQUEST: Time = Time::from_millis(10);

/// An error after this time doesn't show that a node was still starting.
const START_UP: Time = Time::from_millis(100);

const DIRECTLY_AFTER_INIT: &str = "that was directly after the set-up: a node must be ready once it has sent \
                                   init_ok. Maelstrom waits a few milliseconds, which can hide this";

/// The first failed request that counts against the run.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct FailedRequest {
    node: String,
    request: String,
    invoked: Time,
    /// When `request` was sent. That is after `invoked` if it wasn't the operation's first message.
    #[serde(skip)]
    requested: Time,
    failed: Time,
    failure: String,
    /// Where and when the request waited, if the node was busy (`--capacity`).
    #[serde(skip_serializing_if = "Option::is_none")]
    waited: Option<String>,
    /// How many other requests the node had while the client waited, from clients and from other nodes. The journal
    /// doesn't show which request caused a message, so all counts of messages include these requests.
    concurrent: usize,
    /// The messages that the node sent to other servers while the client waited, by type.
    sent: BTreeMap<String, u64>,
    /// The receivers of the messages in `sent`, by type.
    #[serde(skip)]
    receivers: BTreeMap<String, BTreeSet<String>>,
    /// The messages in `sent` that didn't arrive, by type.
    undelivered: BTreeMap<String, u64>,
    /// The outages that may have kept the node from answering.
    #[serde(skip)]
    outages: Vec<Outage>,
    /// An exchange that the node kept repeating, for example because it was polling a lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    repeated: Option<String>,
    /// How many later failures also count against the run.
    others: usize,
    #[serde(skip)]
    is_final: bool,
    #[serde(skip)]
    is_during_start_up: bool,
}

/// Explains the first of the `failures`, if there are any, and counts the others.
pub(super) fn explain(
    failures: &[&FailedOperation],
    nodes: &NodeNames,
    history: &History,
    journal: &mut dyn BufRead,
) -> io::Result<Option<FailedRequest>> {
    let Some((first, others)) = failures.split_first() else { return Ok(None) };
    let mut traffic = NodeTraffic { position: position(first, history), ..NodeTraffic::default() };
    let mut search = RequestSearch::default();
    read_messages(nodes, journal, &mut |message| {
        traffic.add_client_request(&message, first, nodes);
        traffic.add_answer(&message, first);
        traffic.add_server_message(&message, first, nodes);
        search.add(&message, first);
    })?;

    let node = &nodes[first.node];
    let (request, requested) = match search.finish(first) {
        Some(request) => (request.words, request.sent),
        None => (format!("{} {}", first.invoked.f, first.invoked.value), first.invoked.time),
    };
    let of_clients = concurrent_requests(first, history);
    Ok(Some(FailedRequest {
        concurrent: of_clients + traffic.peer_requests,
        node: node.to_owned(),
        request: cut(request.trim_end(), MAX_CHARS),
        invoked: first.invoked.time,
        requested,
        failed: first.at,
        failure: cut(first.failure.in_words(), MAX_CHARS),
        waited: traffic.wait(),
        outages: relevant_outages(first, node, !traffic.sent.is_empty(), history),
        is_during_start_up: traffic.undelivered.is_empty() && is_during_start_up(first, history),
        repeated: traffic.exchanges.most_repeated_beside(of_clients),
        sent: traffic.sent,
        receivers: traffic.receivers,
        undelivered: traffic.undelivered,
        others: others.len(),
        is_final: first.invoked.is_final,
    }))
}

/// Whether the request came directly after the set-up, and its node seems not to have been ready yet.
fn is_during_start_up(failed: &FailedOperation, history: &History) -> bool {
    // A node that isn't ready rejects a request at once, or ignores it.
    let has_waited = failed.failure.code().is_some() && failed.at > START_UP;
    if failed.invoked.time > MAELSTROMS_FIRST_REQUEST || failed.is_unreachable || has_waited {
        return false;
    }
    // A crash has a cause of its own, which its error quotes.
    if failed.failure.code() == Some(ErrorCode::Crash) {
        return false;
    }
    let is_temporary = failed.failure.code() == Some(ErrorCode::TemporarilyUnavailable);
    let mut has_succeeded = false;
    let mut last_invoked = failed.invoked.time;
    for (operation, invoked, completed) in history.pairs() {
        // Another kind of request may be what ends the failures, as when the first add creates a key that reads need.
        if invoked.f != failed.invoked.f && !has_succeeded && !is_temporary {
            return false;
        }
        if operation.node != failed.node || invoked.f != failed.invoked.f {
            continue;
        }
        let is_ok = completed.is_some_and(|event| event.kind == Kind::Ok);
        if has_succeeded && !is_ok {
            return false;
        }
        has_succeeded |= is_ok;
        last_invoked = invoked.time;
    }

    // A shrunk run has no later request that could succeed, so only the error can show that the node was starting.
    has_succeeded || (is_temporary && last_invoked <= MAELSTROMS_FIRST_REQUEST)
}

/// What the journal shows about the node of one failed operation.
#[derive(Default)]
struct NodeTraffic {
    sent: BTreeMap<String, u64>,
    receivers: BTreeMap<String, BTreeSet<String>>,
    undelivered: BTreeMap<String, u64>,
    exchanges: Exchanges,
    /// How many requests arrived from other nodes while the client waited.
    peer_requests: usize,
    /// The requests that clients sent to the node at the same moment as the failed one, by ID. For each, how it waited
    /// in the node's queue, if it did.
    simultaneous: BTreeMap<u64, Option<String>>,
    /// The failed request's position in `simultaneous`.
    position: usize,
    /// The failed request's client, and the ID of the reply that ended its wait, once the journal has reached them.
    client: Option<Endpoint>,
    answer_id: Option<u64>,
}

impl NodeTraffic {
    fn add_client_request(
        &mut self,
        message: &MessageRef,
        failed: &FailedOperation,
        nodes: &NodeNames,
    ) {
        if message.src.is_client()
            && message.dest == Endpoint::Node(failed.node)
            && message.sent == failed.invoked.time
        {
            let wait =
                message.queued.map(|at| describe_wait(&nodes[failed.node], at, message.fate));
            if self.simultaneous.len() == self.position {
                self.client = Some(message.src);
            }
            self.simultaneous.insert(message.id, wait);
        }
    }

    fn add_answer(&mut self, message: &MessageRef, failed: &FailedOperation) {
        if Some(message.dest) == self.client && is_the_failure(message, failed) {
            self.answer_id.get_or_insert(message.id);
        }
    }

    /// Whether `message` was sent while the client waited. The next request may arrive at the very moment of the
    /// failure, so the time alone doesn't decide.
    fn is_during_wait(&self, message: &MessageRef, failed: &FailedOperation) -> bool {
        if message.sent != failed.at {
            return (failed.invoked.time..failed.at).contains(&message.sent);
        }
        !matches!(failed.failure, Failure::Timeout)
            && self.answer_id.is_none_or(|answer| message.id < answer)
    }

    fn add_server_message(
        &mut self,
        message: &MessageRef,
        failed: &FailedOperation,
        nodes: &NodeNames,
    ) {
        if !message.is_between_servers() || message.duplicate {
            return;
        }
        let node = Endpoint::Node(failed.node);
        if message.dest == node {
            self.exchanges.add_reply(message);
            let waiting = failed.invoked.time..failed.at;
            if message.delivered().is_some_and(|at| waiting.contains(&at)) && !is_reply(message) {
                self.peer_requests += 1;
            }
        }
        if message.src == node && self.is_during_wait(message, failed) {
            *self.sent.entry(message.type_name()).or_default() += 1;
            let receiver = nodes.of_endpoint(message.dest).to_string();
            self.receivers.entry(message.type_name()).or_default().insert(receiver);
            self.exchanges.add_request(message);
            if message.delivered().is_none() {
                *self.undelivered.entry(message.type_name()).or_default() += 1;
            }
        }
    }

    /// How the failed request waited in its node's queue, if it did.
    fn wait(&self) -> Option<String> {
        self.simultaneous.values().nth(self.position)?.clone()
    }
}

/// How many requests reached the node before the failed one, at the same moment. They have the same order in the
/// history as in the journal.
fn position(failed: &FailedOperation, history: &History) -> usize {
    let earlier = history.pairs().filter(|(operation, invoked, _)| {
        operation.node == failed.node
            && invoked.time == failed.invoked.time
            && invoked.index < failed.invoked.index
    });
    earlier.count()
}

fn is_reply(message: &MessageRef) -> bool {
    let fields = Fields::of(message.body).unwrap_or_default();
    fields.text("in_reply_to").is_some_and(|id| !matches!(id, "null" | "0"))
}

/// How many other clients' requests were open at the failed request's node, at any time while its client waited.
fn concurrent_requests(failed: &FailedOperation, history: &History) -> usize {
    let is_failed = |operation: &&Operation| operation.invoked == failed.invoked.index;
    let end = history.operations().iter().find(is_failed).and_then(|it| it.completed);
    let concurrent = history.pairs().filter(|(operation, _, completed)| {
        operation.node == failed.node
            && !is_failed(operation)
            && end.is_none_or(|end| operation.invoked < end)
            && completed.is_none_or(|event| event.time >= failed.invoked.time)
    });
    concurrent.count()
}

/// The outages that may have kept `node` from answering. If it has sent no messages, it wasn't waiting for a reply, so
/// the outages of other nodes don't matter.
fn relevant_outages(
    failed: &FailedOperation,
    node: &str,
    has_sent: bool,
    history: &History,
) -> Vec<Outage> {
    let all = outages(history);
    let is_relevant = |outage: &&Outage| match (outage.node == node, outage.kind) {
        (true, OutageKind::Destroyed) => outage.from <= failed.at,
        (true, _) => outage.is_awaited(&all, failed.invoked.time, failed.at),
        (false, _) => has_sent && outage.is_awaited(&all, failed.at, failed.at),
    };
    all.iter().filter(is_relevant).cloned().collect()
}

impl Reason for FailedRequest {
    fn noun(&self) -> &'static str {
        if self.is_final { "failed final request" } else { "failed request" }
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let FailedRequest { node, request, invoked, failed, failure, outages, .. } = self;
        let mut paragraph = Paragraph::how(format!("a request to {node} failed"), *invoked);
        let phase = if self.is_final { ", in the final phase" } else { "" };
        paragraph.line(format!("{request} was sent at {}{phase}", self.requested));
        if self.is_during_start_up {
            paragraph.line(DIRECTLY_AFTER_INIT.to_owned());
        }
        paragraph.lines.extend(self.waited.as_ref().map(|wait| format!("it waited {wait}")));
        if !self.sent.is_empty() {
            let sent = describe_most_frequent(&self.sent, |kind, count| {
                let receivers = listed(self.receivers[kind].iter());
                format!("{} ({} to {receivers})", cut(kind, ID), counted(count, "message"))
            });
            let verb = match self.concurrent {
                0 => "sent".to_owned(),
                count => format!("also had {}. In total, it sent", counted(count, "other request")),
            };
            paragraph.line(format!("while the client waited, {node} {verb} {sent}"));
        }
        if let Some(repeated) = &self.repeated {
            let scope = if self.concurrent > 0 { " in total" } else { "" };
            paragraph.line(format!("{node} {repeated}{scope}"));
        }
        if !self.undelivered.is_empty() {
            let undelivered = describe_most_frequent(&self.undelivered, |kind, count| {
                format!("{} ({})", cut(kind, ID), counted(count, "message"))
            });
            paragraph.line(format!("not delivered: {undelivered}"));
        }
        paragraph.line(format!("it failed at {failed}: {failure}"));
        let outages = outages.iter().map(Outage::in_words);
        paragraph.lines.extend(abridged(outages, MAX_OUTAGES, "more outage"));
        paragraph.lines.extend(not_shown(self.others, "later failure"));
        paragraph
    }

    fn described_outages(&self) -> Vec<(String, Time)> {
        self.outages.iter().take(MAX_OUTAGES).map(Outage::start).collect()
    }

    fn focus(&self) -> Focus {
        let words = format!("the request to {} that failed", self.node);
        Focus { words, messages: FocusMessages::AskedAt(vec![(self.node.clone(), self.invoked)]) }
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }
}
