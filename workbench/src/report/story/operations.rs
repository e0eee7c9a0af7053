//! Describes what clients ask for in the story (a text account of a run): each request as it was sent, and its reply.

use std::collections::BTreeMap;

use world::compact::IndexMap;
use world::json::fields::Fields;
use world::record::history::{Event, Failure, History, Kind};
use world::record::liveness::probes;
use world::record::serving_probes::first_probe;
use world::text::{counted, cut};
use world::time::Time;

use super::attempts;
use super::line::{Importance, Line, Rank, is_later};
use super::quote::Quoter;
use super::requests::{self, ClientRequest, Ending};
use crate::report::handling::HandlingOrder;
use crate::report::message_window::{Message, MessageWindow};

/// How many characters of an error are shown. The limit is high, because the text may explain the whole failure.
const MAX_ERROR_CHARS: usize = 300;

/// Returns a line for each request and its reply. Each line has the time at which the request was sent, or left its
/// node's queue. The callback `importance` rates each operation, or returns `None` to omit its requests.
pub fn lines(
    message_window: &MessageWindow,
    history: &History,
    importance: impl Fn(&Event) -> Option<Importance>,
) -> Vec<Line> {
    let requests = requests::of(history, message_window);
    let narrator = Narrator::new(message_window, history);

    let mut lines = MergedLines::default();
    let mut attempts = vec![];
    for request in &requests {
        let Some(importance) = importance(request.invoked) else { continue };
        let question = narrator.question(request);
        let reply = narrator.reply(request, &question);
        let line = Line { importance, ..narrator.line(request, &question, &reply) };

        if let Some(series) = narrator.series(request, &line, &reply) {
            lines.merge(series, line);
        } else {
            lines.push(line);
            let retries = attempts::lines(message_window, &question, request);
            attempts.extend(retries.into_iter().map(|line| Line { importance, ..line }));
        }
    }

    let mut lines = lines.finish();
    lines.extend(attempts);
    lines
}

/// Puts the requests of one run into words.
struct Narrator<'a> {
    window: &'a MessageWindow,
    quoter: Quoter,
    /// The index of the event that invoked the first probe, which is a request from the liveness or serving check.
    first_probe: Option<usize>,
    /// For each instant, the ID of the first message that was sent between servers.
    first_server_messages: IndexMap<Time, u64>,
    order: HandlingOrder,
}

impl<'a> Narrator<'a> {
    fn new(window: &'a MessageWindow, history: &History) -> Narrator<'a> {
        let events = history
            .pairs()
            .flat_map(|(_, invoked, completed)| completed.into_iter().chain([invoked]));
        let quoter =
            Quoter::new(events.map(|event| window.info.workload.value_in_words(&event.value)));

        let serving_probe = first_probe(history).and_then(|first| history.pairs().nth(first));
        let first_probe =
            probes(history).next().or(serving_probe).map(|(_, invoked, _)| invoked.index);

        let mut first_server_messages = IndexMap::default();
        for message in window.messages.iter().filter(|message| message.is_between_servers()) {
            let first = first_server_messages.entry(message.sent).or_insert(message.id);
            *first = message.id.min(*first);
        }
        let order = HandlingOrder::of(window);
        Narrator { window, quoter, first_probe, first_server_messages, order }
    }

    fn value(&self, event: &Event) -> String {
        self.quoter.quote(&self.window.info.workload.value_in_words(&event.value))
    }

    /// The argument or the result in a message.
    fn content(&self, message: &Message) -> Option<String> {
        let content = self.window.info.workload.content(&Fields::of(&message.body).ok()?)?;
        Some(self.quoter.quote(&content.to_string()))
    }

    /// What the client asked for, as in `broadcast 7`.
    fn question(&self, request: &ClientRequest) -> String {
        let name = request.name;
        let mut question =
            if request.is_first { self.value(request.invoked) } else { String::new() };
        if !question.starts_with(name) {
            question = format!("{name} {question}");
        }

        // If the history has no argument, the message may still have one.
        if question.trim() == name
            && let Some(content) = request.message().and_then(|message| self.content(message))
        {
            question = format!("{name} {content}");
        }
        question.trim().to_owned()
    }

    /// What the client received. `question` is the request's description from [`Self::question`].
    fn reply(&self, request: &ClientRequest, question: &str) -> String {
        let invoked = request.invoked;
        match request.ending {
            Ending::Pending => "no reply before the run ends".into(),
            Ending::Reply(reply) => self.content(reply).unwrap_or_else(|| "ok".into()),
            Ending::Completion(Event { failure: Some(failure), kind, .. }) => {
                describe(failure, *kind, invoked.f)
            }
            // Shorten a reply that only echoes the request. But show a `null`, because it means a read found nothing.
            Ending::Completion(event)
                if event.value == invoked.value && !question.contains("null") =>
            {
                "ok".into()
            }
            Ending::Completion(event) => self.value(event),
        }
    }

    /// The request's line, as in `broadcast 7 at n0: ok, answered at 0.200 s`.
    fn line(&self, request: &ClientRequest, question: &str, reply: &str) -> Line {
        let mut text = format!("{question} at {}: {reply}", request.node);
        let dequeued = self.dequeued(request);
        let time = dequeued.unwrap_or(request.sent());
        if dequeued.is_some() {
            text += &format!(", queued since {}", request.sent());
        }
        if request.invoked.is_final {
            // The timing of final operations does not matter.
            text.insert_str(0, "final ");
        } else if let Some(answered) = request.ending.time()
            && request.ending.failure() != Some(&Failure::Timeout)
            && is_later(answered, time)
        {
            text += &format!(", answered at {answered}");
        }
        let rank = if dequeued.is_some() { Rank::Operation } else { self.rank(request) };
        Line::new(time, rank, text)
    }

    /// When the node took the request from its queue, if the request had to wait there (`--capacity`).
    fn dequeued(&self, request: &ClientRequest) -> Option<Time> {
        let message = request.message().filter(|_| !request.invoked.is_final)?;
        let queued = message.queued?;
        message.delivered().filter(|at| is_later(*at, queued))
    }

    /// A request appears where its node handled it. If no server had sent a message by then, it precedes all messages of
    /// its instant.
    fn rank(&self, request: &ClientRequest) -> Rank {
        let Some(message) = request.message() else { return Rank::Operation };
        let handled = Rank::of_handling(message.id, &self.order);
        match self.first_server_messages.get(&message.sent) {
            Some(&first) if Rank::Message(first) < handled => handled,
            _ => Rank::Operation,
        }
    }

    /// The series that the request belongs to, if its `line` may be merged with others.
    fn series(&self, request: &ClientRequest, line: &Line, reply: &str) -> Option<OperationSeries> {
        let ClientRequest { node, name, invoked, ending, .. } = *request;
        if invoked.is_final {
            return Some(OperationSeries::Final(line.text.clone()));
        }

        let is_probe = self.first_probe.is_some_and(|first| invoked.index >= first);
        if is_probe && ending.failure().is_some() && line.importance < Importance::Essential {
            return Some(OperationSeries::FailedProbes(format!("{name} {node} {reply}")));
        }
        None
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

/// Describes why the operation `f` failed, and whether it may still have taken effect. A definite error only promises
/// that it didn't, and the run may prove otherwise.
fn describe(failure: &Failure, kind: Kind, f: &str) -> String {
    let effect = match (failure, kind) {
        // A read has no effect anyway.
        _ if f == "read" => "",
        _ if failure.is_definite() => " (definite)",
        (Failure::Reply { .. }, Kind::Info) => ", possibly applied",
        _ => "",
    };
    cut(failure.in_words(), MAX_ERROR_CHARS) + effect
}
