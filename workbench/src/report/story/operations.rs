//! Describes operations for the story (a text account of a run): each request as the client sent it, and its reply.

use std::collections::{BTreeMap, BTreeSet};

use world::compact::{CollectCompact, IndexMap};
use world::endpoint::Endpoint;
use world::json::fields::Fields;
use world::record::history::{Event, Failure, History, Kind};
use world::record::liveness::probes;
use world::record::serving;
use world::text::{counted, cut};
use world::time::Time;
use world::workload::WorkloadKind;

use super::attempts;
use super::line::{Importance, Line, Rank, is_later};
use super::messages::is_request;
use super::quote::Quoter;
use crate::report::handling::HandlingOrder;
use crate::report::message_window::{Message, MessageWindow};

/// How many characters of an error are shown. The limit is high, because the text may explain the whole failure.
const MAX_ERROR_CHARS: usize = 300;

/// Returns a line for each operation and its result. Each line has the time at which the operation was invoked, or left
/// its node's queue. The callback `importance` rates each operation, or returns `None` to omit it.
pub fn lines(
    message_window: &MessageWindow,
    history: &History,
    importance: impl Fn(&Event) -> Option<Importance>,
) -> Vec<Line> {
    let operations = with_requests(history, message_window);
    let narrator = Narrator::new(message_window, history, &operations);

    let mut lines = MergedLines::default();
    let mut attempts = vec![];
    for operation in &operations {
        let Some(importance) = importance(operation.invoked) else { continue };
        let request = narrator.request(operation);
        let reply = narrator.reply(operation, &request);
        let line = Line { importance, ..narrator.line(operation, &request, &reply) };

        if let Some(series) = narrator.series(operation, &line, &reply) {
            lines.merge(series, line);
        } else {
            lines.push(line);
            let retries = narrator.attempts(operation, &request);
            attempts.extend(retries.into_iter().map(|line| Line { importance, ..line }));
        }
    }

    let mut lines = lines.finish();
    lines.extend(attempts);
    lines
}

/// An operation of the history, with the message that started it.
struct SentOperation<'a> {
    node: &'a str,
    /// The type of the operation's request.
    name: &'a str,
    invoked: &'a Event,
    completed: Option<&'a Event>,
    /// The operation's first request, if the window has it.
    request: Option<&'a Message>,
}

/// Finds the first request of each operation. Omits the operations that no node sees.
fn with_requests<'a>(history: &'a History, window: &'a MessageWindow) -> Vec<SentOperation<'a>> {
    let mut requests = Requests::default();
    for message in window.messages.iter().filter(|message| message.src.is_client()) {
        requests.entry((message.sent, message.dest)).or_default().push(message);
    }

    let mut operations = vec![];
    for (operation, invoked, completed) in history.pairs() {
        let node = &window.info.nodes[operation.node];
        let is_log = window.info.workload == WorkloadKind::Kafka;
        let name =
            if is_log && invoked.f == "assign" { "list_committed_offsets" } else { invoked.f };
        let request = take_request(&mut requests, operation.node, invoked.time, name);
        // A consumer may crash, or choose its keys, without sending anything.
        if request.is_some() || !(is_log && matches!(invoked.f, "assign" | "crash")) {
            operations.push(SentOperation { node, name, invoked, completed, request });
        }
    }
    operations
}

/// Puts the operations of one run into words.
struct Narrator<'a> {
    window: &'a MessageWindow,
    history: &'a History,
    quoter: Quoter,
    /// The index of the event that invoked the first probe, which is a request from the liveness or serving check.
    first_probe: Option<usize>,
    /// The IDs of the operations' first requests.
    first_requests: BTreeSet<u64>,
    /// For each instant, the ID of the first message that was sent between servers.
    first_server_messages: IndexMap<Time, u64>,
    order: HandlingOrder,
}

impl<'a> Narrator<'a> {
    fn new(
        window: &'a MessageWindow,
        history: &'a History,
        operations: &[SentOperation],
    ) -> Narrator<'a> {
        let events = operations
            .iter()
            .flat_map(|operation| operation.completed.into_iter().chain([operation.invoked]));
        let quoter =
            Quoter::new(events.map(|event| window.workload().value_in_words(&event.value)));

        let serving_probe =
            serving::first_probe(history).and_then(|first| history.pairs().nth(first));
        let first_probe =
            probes(history).next().or(serving_probe).map(|(_, invoked, _)| invoked.index);

        let requests = operations.iter().filter_map(|operation| operation.request);
        let first_requests = requests.map(|request| request.id).collect_compact();

        let mut first_server_messages = IndexMap::default();
        for message in window.messages.iter().filter(|message| message.is_between_servers()) {
            let first = first_server_messages.entry(message.sent).or_insert(message.id);
            *first = message.id.min(*first);
        }
        let order = HandlingOrder::of(window);
        Narrator {
            window,
            history,
            quoter,
            first_probe,
            first_requests,
            first_server_messages,
            order,
        }
    }

    fn value(&self, event: &Event) -> String {
        self.quoter.quote(&self.window.workload().value_in_words(&event.value))
    }

    /// What the client asked for, as in `broadcast 7`.
    fn request(&self, operation: &SentOperation) -> String {
        let name = operation.name;
        let mut request = self.value(operation.invoked);
        if !request.starts_with(name) {
            request = format!("{name} {request}");
        }

        // If the history has no argument, the message may still have one.
        if request.trim() == name
            && let Some(message) = operation.request
            && let Ok(body) = Fields::read(message.body.get())
            && let Some(content) = self.window.workload().content(&body)
        {
            request += &format!(" {}", self.quoter.quote(&content.to_string()));
        }
        request.trim().to_owned()
    }

    /// How the operation ended. `request` is its description from [`Self::request`].
    fn reply(&self, operation: &SentOperation, request: &str) -> String {
        let invoked = operation.invoked;
        match operation.completed {
            None => "no reply before the run ends".into(),
            Some(Event { failure: Some(failure), kind, .. }) => describe(failure, *kind, invoked.f),
            // Shorten a reply that only echoes the request. But show a `null`, because it means a read found nothing.
            Some(event) if event.value == invoked.value && !request.contains("null") => "ok".into(),
            Some(event) => self.value(event),
        }
    }

    /// The operation's line, as in `broadcast 7 at n0: ok, answered at 0.200 s`.
    fn line(&self, operation: &SentOperation, request: &str, reply: &str) -> Line {
        let SentOperation { node, invoked, completed, .. } = *operation;
        let mut text = format!("{request} at {node}: {reply}");
        let dequeued = self.dequeued(operation);
        let time = dequeued.unwrap_or(invoked.time);
        if dequeued.is_some() {
            text += &format!(", queued since {}", invoked.time);
        }
        if invoked.is_final {
            // The timing of final operations does not matter.
            text.insert_str(0, "final ");
        } else if let Some(completed) = completed
            && completed.failure != Some(Failure::Timeout)
            && is_later(completed.time, time)
        {
            text += &format!(", answered at {}", completed.time);
        }
        let rank = if dequeued.is_some() { Rank::Operation } else { self.rank(operation) };
        Line::new(time, rank, text)
    }

    /// When the node took the operation's request from its queue, if the request had to wait there (`--capacity`).
    fn dequeued(&self, operation: &SentOperation) -> Option<Time> {
        let request = operation.request.filter(|_| !operation.invoked.is_final)?;
        let queued = self.window.queued_at(request)?;
        request.delivered().filter(|at| is_later(*at, queued))
    }

    /// An operation appears where its node handled it. If no server had sent a message by then, it precedes all messages
    /// of its instant.
    fn rank(&self, operation: &SentOperation) -> Rank {
        let Some(request) = operation.request else { return Rank::Operation };
        let handled = Rank::of_handling(request.id, &self.order);
        match self.first_server_messages.get(&operation.invoked.time) {
            Some(&first) if Rank::Message(first) < handled => handled,
            _ => Rank::Operation,
        }
    }

    /// The series that the operation belongs to, if its `line` may be merged with others.
    fn series(
        &self,
        operation: &SentOperation,
        line: &Line,
        reply: &str,
    ) -> Option<OperationSeries> {
        let SentOperation { node, invoked, completed, .. } = *operation;
        if invoked.is_final {
            return Some(OperationSeries::Final(line.text.clone()));
        }

        let is_probe = self.first_probe.is_some_and(|first| invoked.index >= first);
        let has_failed = completed.is_some_and(|event| event.failure.is_some());
        if is_probe && has_failed && line.importance < Importance::Essential {
            return Some(OperationSeries::FailedProbes(format!("{} {node} {reply}", invoked.f)));
        }
        None
    }

    /// The lines for the operation's attempts. Only the clients of a custom workload retry.
    fn attempts(&self, operation: &SentOperation, request: &str) -> Vec<Line> {
        let is_custom_workload = self.history.judgement().is_some();
        if is_custom_workload
            && let Some(first) = operation.request
            && let Some(completed) = operation.completed
            && is_later(completed.time, operation.invoked.time)
        {
            return attempts::lines(
                self.window,
                request,
                first,
                completed.time,
                &self.first_requests,
            );
        }
        vec![]
    }
}

/// Identifies operations that repeat, and so share one line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum OperationSeries {
    /// Final operations with this text.
    Final(String),
    /// Probes with this name, node and failure. A check keeps sending probes until one succeeds.
    FailedProbes(String),
}

/// Lines in which each series of operations appears only once.
#[derive(Default)]
struct MergedLines {
    lines: Vec<Line>,
    /// For each series, the index of its line and the times of its later operations.
    series: BTreeMap<OperationSeries, (usize, Vec<Time>)>,
}

impl MergedLines {
    fn push(&mut self, line: Line) {
        self.lines.push(line);
    }

    /// Adds `line` if it is the first of its series. Otherwise counts it as a repeat.
    fn merge(&mut self, series: OperationSeries, line: Line) {
        if let Some((index, repeats)) = self.series.get_mut(&series) {
            let first = &mut self.lines[*index];
            first.importance = first.importance.max(line.importance);
            repeats.push(line.time);
        } else {
            self.series.insert(series, (self.lines.len(), vec![]));
            self.lines.push(line);
        }
    }

    /// Returns the lines, each with the number of its repeats.
    fn finish(mut self) -> Vec<Line> {
        for (series, (index, repeats)) in self.series {
            let Some(last) = repeats.last() else { continue };
            self.lines[index].text += &match series {
                OperationSeries::Final(_) => format!(", {} times", 1 + repeats.len()),
                OperationSeries::FailedProbes(_) => {
                    let later = counted(repeats.len(), "later request");
                    format!("; the same for {later}, the last at {last}")
                }
            };
        }
        self.lines
    }
}

/// Describes why the operation `f` failed, and whether it may still have taken effect.
fn describe(failure: &Failure, kind: Kind, f: &str) -> String {
    let effect = match (failure, kind) {
        // A read has no effect anyway.
        _ if f == "read" => "",
        _ if failure.is_definite() => ", so not applied",
        (Failure::Reply { .. }, Kind::Info) => ", possibly applied",
        _ => "",
    };
    cut(failure.in_words(), MAX_ERROR_CHARS) + effect
}

/// The clients' requests, by their time and their receiver.
type Requests<'a> = IndexMap<(Time, Endpoint), Vec<&'a Message>>;

/// Removes an operation's request from `requests`, and returns it. Its body has details that the history omits, such as
/// the offsets from which a client polls.
fn take_request<'a>(
    requests: &mut Requests<'a>,
    node: usize,
    time: Time,
    name: &str,
) -> Option<&'a Message> {
    let sent_then = requests.get_mut(&(time, Endpoint::Node(node)))?;
    let index = sent_then.iter().position(|message| is_request(message, name))?;
    Some(sent_then.remove(index))
}
