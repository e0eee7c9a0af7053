//! Messages that a node rejected or could not send.
//!
//! A client's failed request appears in the history, but a failure between nodes does not. If a node rejects an RPC,
//! the sender gets an error reply, which it may ignore. A message from `Node::send` has no `msg_id` and gets no reply.
//! If such a message is rejected, `common` (the node library) only writes a log line. This module recognises those
//! replies and log lines, so that a failing run's summary can show them. Real and simulated nodes log the same text.
//!
//! `common` also logs every other value that it can't serialise or deserialise. Even a valid run shows those errors,
//! because they are mistakes in the server's types, and a retry can't succeed.

use common::{ErrorCode, excerpt};
use runner::cluster::log_line::{
    came_before_init, serde_error, unanswered_rejection, unreadable_input, unreadable_reply,
};
use serde::Deserialize;
use world::endpoint::Endpoint;
use world::names::NodeNames;
use world::record::activity::ActivityKind;
use world::record::disk::{TORN_LOAD, TORN_READ};
use world::record::message::MessageRef;
use world::text::{counted, joined};
use world::time::Time;

use super::lost_topology::lost_topology;
use super::{FinishedRun, KeptJournal};
use crate::outcome::RunOutcome;
use crate::output::panics::log_lines;
use crate::output::repetition::ShownText;
use crate::output::rows::Rows;
use crate::store::Store;

/// The maximum number of items, such as rejections or nodes, in one list of the summary.
const MAX_SHOWN: usize = 3;

/// The errors with which `common` rejects a request before its handler runs.
const CODES: [ErrorCode; 3] =
    [ErrorCode::NotSupported, ErrorCode::TemporarilyUnavailable, ErrorCode::MalformedRequest];

/// What a node did with a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Problem {
    Rejected,
    /// Serde failed. The verb says what the node could not do, such as `send`.
    Cannot(&'static str),
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Rejection {
    problem: Problem,
    /// Describes the message, as in `a message from n1`.
    message: String,
    reason: String,
}

impl Rejection {
    /// Parses a line of a node's log as a rejection. Returns `None` if the line is about something else.
    pub(crate) fn logged(line: &str) -> Option<Rejection> {
        let (problem, message, error) = if let Some((src, why)) = unreadable_reply(line) {
            (Problem::Cannot("deserialise"), format!("a reply from {src}"), why)
        } else if let Some((src, error)) = unanswered_rejection(line) {
            (Problem::Rejected, format!("a message from {src}"), error)
        } else if let Some((verb, object, why)) = serde_error(line) {
            (Problem::Cannot(verb), object.to_owned(), why)
        } else {
            (Problem::Rejected, "a line of its input".to_owned(), unreadable_input(line)?)
        };
        // Strip the error code from the start and the message's body from the end.
        let text = CODES.iter().find_map(|code| error.strip_prefix(&format!("{code}: ")));
        let reason = text.map_or(error, |text| text.split_once(": {").map_or(text, |(why, _)| why));
        Some(Rejection { problem, message, reason: reason.to_owned() })
    }

    /// Parses a node's error reply to another node. Returns the error code and the rejection.
    pub(crate) fn replied(reply: MessageRef, nodes: &NodeNames) -> Option<(ErrorCode, Rejection)> {
        #[derive(Deserialize)]
        #[serde(tag = "type", rename_all = "lowercase")]
        enum Body {
            Error(common::Error),
        }
        let (Endpoint::Node(_), Endpoint::Node(dest)) = (reply.src, reply.dest) else {
            return None;
        };
        // Few messages are errors, and searching is faster than parsing.
        let body = Some(reply.body.get()).filter(|body| body.contains("\"error\""))?;
        let Body::Error(common::Error { code, text }) = serde_json::from_str(body).ok()?;
        let message = format!("a message from {}", &nodes[dest]);
        let reason = if text.is_empty() { code.to_string() } else { excerpt(text) };
        let rejection = Rejection { problem: Problem::Rejected, message, reason };
        (CODES.contains(&code) && !reply.duplicate).then_some((code, rejection))
    }

    /// A sentence such as `n0 rejects a message from n1: …`.
    pub(crate) fn in_present_tense(&self, node: &str) -> String {
        let verb = match self.problem {
            Problem::Rejected => "rejects",
            Problem::Cannot(verb) => &format!("cannot {verb}"),
        };
        format!("{node} {verb} {}: {}", self.message, self.reason)
    }

    fn in_past_tense(&self, node: &str) -> String {
        let verb = match self.problem {
            Problem::Rejected => "rejected",
            Problem::Cannot(verb) => &format!("could not {verb}"),
        };
        format!("{node} {verb} {}: {}", self.message, self.reason)
    }

    /// A key for grouping similar rejections. It omits numbers and quoted values, because they vary between messages.
    fn kind(&self) -> String {
        let unquoted = self.reason.split('"').step_by(2).flat_map(str::chars);
        unquoted.filter(|character| character.is_alphabetic()).collect()
    }
}

/// Problems inside a run's nodes that the clients did not see.
#[derive(Debug, Default)]
pub(crate) struct Rejections {
    /// Whether only serde's errors are collected.
    only_serde: bool,
    /// The nodes that restarted only after the violation, so their restarts can't explain it.
    restarted_later: Vec<String>,
    groups: Vec<SimilarRejections>,
    /// Whether some kinds of rejection did not fit into `groups`.
    has_more: bool,
    /// The nodes that loaded a torn write: data that was only partly written to disk before a kill.
    torn: Vec<String>,
    lost_topology: Option<String>,
}

#[derive(Debug)]
struct SimilarRejections {
    kind: String,
    /// The sentence about the first of them, and the reason in that sentence.
    first: String,
    reason: String,
    count: usize,
}

/// When the last of the operations ended that a custom workload's checker cites.
fn end_of_cited_operations(FinishedRun { history, .. }: &FinishedRun) -> Option<Time> {
    let end =
        |index: usize| Some(history.events()[history.operations().get(index)?.completed?].time);
    let cited = &history.judgement()?.rejection()?.operations;
    cited.iter().map(|index| end(*index).unwrap_or(Time::MAX)).max()
}

impl Rejections {
    /// Searches a run's logs and journal for rejections. Skips any file that can't be read, because the verdict doesn't
    /// depend on this search.
    pub(crate) fn of(run: &FinishedRun) -> Rejections {
        let violation = end_of_cited_operations(run).unwrap_or(Time::MAX);
        let (nodes, is_valid) = (&run.info.nodes, run.info.outcome == RunOutcome::Passed);
        // In a valid run, the other rejections did no harm.
        let mut found = Rejections { only_serde: is_valid, ..Rejections::default() };
        for (index, node) in nodes.iter().enumerate() {
            if run.info.kills(index).next().is_some_and(|kill| kill.until > Some(violation)) {
                found.restarted_later.push(node.to_owned());
            }
            if let KeptJournal::Stored(store) = run.journal {
                found.add_log(store, node);
                continue;
            }
            let activity = run.history.activity().unwrap_or_default();
            for activity in activity.iter().filter(|entry| entry.node == index) {
                match &activity.kind {
                    ActivityKind::Logged(line) => found.add_line(node, &excerpt(line)),
                    ActivityKind::Disk(disk) => {
                        if let Some(note) = disk.torn_write_note() {
                            found.add_line(node, note);
                        }
                    }
                    _ => {}
                }
            }
        }
        if is_valid {
            return found;
        }
        let _ = run.messages(|message| match Rejection::replied(message, nodes) {
            // "Try again later" is a normal reply that the sender can handle, so it isn't reported.
            Some((ErrorCode::TemporarilyUnavailable, _)) | None => {}
            Some((_, rejection)) => found.add(&nodes.of_endpoint(message.src), &rejection),
        });
        Rejections { lost_topology: lost_topology(run), ..found }
    }

    /// Only serde's errors in a stored run. This reads nothing but the logs.
    pub(crate) fn serde_errors(store: &Store, nodes: &NodeNames) -> Rejections {
        let mut found = Rejections { only_serde: true, ..Rejections::default() };
        nodes.iter().for_each(|node| found.add_log(store, node));
        found
    }

    fn add_log(&mut self, store: &Store, node: &str) {
        let _ = store.read(&format!("node-logs/{node}.log"), |log| {
            log_lines(log).for_each(|line| self.add_line(node, &line));
            Ok(())
        });
    }

    fn add_line(&mut self, node: &str, line: &str) {
        if self.only_serde && unreadable_reply(line).is_none() && serde_error(line).is_none() {
            return;
        }
        let is_torn_write = line == TORN_LOAD || line == TORN_READ;
        let is_about_restart = is_torn_write || came_before_init(line);
        if is_about_restart && self.restarted_later.iter().any(|later| later == node) {
            return;
        }
        if let Some(rejection) = Rejection::logged(line) {
            self.add(node, &rejection);
        } else if is_torn_write && self.torn.last().is_none_or(|last| last != node) {
            self.torn.push(node.to_owned());
        }
    }

    fn add(&mut self, node: &str, rejection: &Rejection) {
        let kind = rejection.kind();
        if let Some(group) = self.groups.iter_mut().find(|group| group.kind == kind) {
            group.count += 1;
        } else if self.groups.len() < MAX_SHOWN {
            self.groups.push(SimilarRejections {
                kind,
                first: rejection.in_past_tense(node),
                reason: rejection.reason.clone(),
                count: 1,
            });
        } else {
            self.has_more = true;
        }
    }

    /// Omits the kinds of rejection whose reasons the user has already seen.
    pub(crate) fn not_yet_shown(mut self, shown: &ShownText) -> Rejections {
        self.groups.retain(|group| !shown.has(&group.reason));
        self
    }

    /// One sentence for each kind of rejection, and one more if a node was silent after a restart.
    pub(crate) fn sentences(&self) -> impl Iterator<Item = String> {
        self.rejections().chain(self.lost_topology.clone())
    }

    fn rejections(&self) -> impl Iterator<Item = String> {
        let sentences =
            self.groups.iter().map(|SimilarRejections { first, count, .. }| match count - 1 {
                0 => first.clone(),
                more => format!("{first} (and {more} more like it)"),
            });
        sentences.chain(
            self.has_more.then(|| "more rejections are in node-logs/ or the journal".to_owned()),
        )
    }

    /// The rows for the run's summary; empty if nothing was found.
    pub(crate) fn rows(&self) -> String {
        let mut rows = Rows::default();
        for (index, sentence) in self.rejections().enumerate() {
            rows.add(if index == 0 { "Rejected" } else { "" }, sentence);
        }
        if let Some(sentence) = self.torn_writes() {
            rows.add("Torn writes", sentence);
        }
        if let Some(sentence) = &self.lost_topology {
            rows.add("Restarts", sentence);
        }
        rows.to_string()
    }

    pub(crate) fn torn_writes(&self) -> Option<String> {
        let nodes = match self.torn.len() {
            0 => return None,
            1..=MAX_SHOWN => joined(self.torn.iter(), "and"),
            many => counted(many, "node"),
        };
        Some(format!("{nodes} loaded a write that a kill tore before it was synced"))
    }
}
