//! Explains an anomaly in a log: which node replied with what, and when.

mod cause;
pub mod commit;
pub(super) mod describe;
pub mod excerpt;
pub mod overwrite;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use self::commit::BrokenCommit;
use self::excerpt::LogExcerpt;
use self::overwrite::Overwrite;
use super::check::anomaly::{LogAnomaly, LogFault, is_root, noun};
use super::check::known_log::KnownLog;
use super::check::rules;
use super::check::shown::ShownLogs;
use super::log_history::{LogAction, LogHistory, LogOperation};
use super::message::LogMessage;
use crate::compact::{CollectCompact, IndexMap};
use crate::names::NodeNames;
use crate::record::history::History;
use crate::text::listed;
use crate::time::Time;
use crate::workload::causes::duplicated_cas::{self, DuplicatedCas};
use crate::workload::causes::service_requests::ServiceRequest;
use crate::workload::explanation::{
    Explained, Explanation, MAX_EXPLAINED, not_shown, one_of_each_first,
};

const MAX_SKIPPED: usize = 3;

/// An anomaly in a log, and the replies that show it.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct BrokenLog {
    /// Jepsen's name for the anomaly.
    pub anomaly: &'static str,
    /// The log's key.
    pub key: String,
    /// The node that never returned the message. Set only for the anomaly `incomplete`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing_from: Option<String>,
    /// The replies, in the order in which the explanation mentions them.
    pub answers: Vec<LogAnswer>,
    /// The write to a key-value service that overwrote the message, if there was one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overwrite: Option<Overwrite>,
    /// The part of the log around the anomaly.
    pub log: LogExcerpt,
}

/// A node's reply about one message.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct LogAnswer {
    /// The node.
    pub node: String,
    /// The index of the invocation in the history.
    #[serde(skip)]
    pub invoked: usize,
    /// When the client sent the request.
    pub asked: Time,
    /// When the node answered, or the client gave up.
    pub at: Time,
    /// The message.
    pub message: LogMessage,
    /// The message's offset, if the reply has one.
    pub offset: Option<i64>,
    /// The kind of reply.
    pub answer: Answered,
}

/// A node's reply to a `send` or a `poll`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answered {
    /// The node acknowledged that it had stored the message.
    Acknowledged,
    /// The send failed or timed out. The string describes the error.
    Failed(String),
    /// A poll returned the message.
    Returned,
}

/// Explains the anomalies in the logs, including messages that only some nodes returned. The explanation starts with
/// one anomaly of each type. `requests` are the requests that the nodes sent to key-value services.
pub fn explain(nodes: &NodeNames, history: &History, requests: Vec<ServiceRequest>) -> Explanation {
    let duplicated = duplicated_cas::find(&requests);
    let overwrites = overwrite::find(requests);
    let history = LogHistory::read(history);
    let logs = KnownLog::all(&history);
    let shown = ShownLogs::new(&history);

    let mut anomalies = rules::find(&history, &logs);
    remove_unseen_if_lost(&mut anomalies);
    anomalies.extend(rules::incomplete(&history, &logs, &shown));
    anomalies.sort_by_key(|anomaly| !is_root(anomaly.name()));
    let anomalies = one_of_each_first(anomalies, LogAnomaly::name);

    let explainer = LogExplainer {
        nodes,
        history: &history,
        logs: &logs,
        shown: &shown,
        duplicated: &duplicated,
        overwrites: overwrite::by_word(&overwrites),
    };
    let reasons =
        anomalies.iter().take(MAX_EXPLAINED).map(|anomaly| explainer.explain(anomaly)).collect();

    let mut unexplained = BTreeMap::new();
    for anomaly in anomalies.iter().skip(MAX_EXPLAINED) {
        *unexplained.entry(noun(anomaly.name())).or_insert(0) += 1;
    }
    Explanation {
        reasons,
        unexplained: unexplained.into_iter().collect(),
        ..Explanation::default()
    }
}

/// A lost message violates both the `lost` rule and the `unseen` rule. Keeps only the anomaly that calls it lost.
fn remove_unseen_if_lost(anomalies: &mut Vec<LogAnomaly>) {
    let mut lost: BTreeSet<(usize, &LogMessage)> = BTreeSet::new();
    for anomaly in anomalies.iter() {
        if let LogFault::LostWrite { message, .. } = anomaly.fault {
            lost.insert((anomaly.key, message));
        }
    }
    anomalies.retain(|anomaly| match anomaly.fault {
        LogFault::Unseen { message, .. } => !lost.contains(&(anomaly.key, message)),
        _ => true,
    });
}

/// What is known about a run's logs, and about the nodes' requests to services.
struct LogExplainer<'a> {
    nodes: &'a NodeNames,
    history: &'a LogHistory<'a>,
    logs: &'a [KnownLog<'a>],
    shown: &'a ShownLogs<'a>,
    duplicated: &'a [DuplicatedCas],
    /// The overwrites in the services, by each word of the overwritten key.
    overwrites: IndexMap<String, Vec<&'a Overwrite>>,
}

impl<'a> LogExplainer<'a> {
    fn explain(&self, anomaly: &LogAnomaly<'a>) -> Explained {
        let key = &self.history.keys[anomaly.key];
        let log = &self.logs[anomaly.key];
        if let LogFault::WrongCommit(wrong) = &anomaly.fault {
            return BrokenCommit::new(anomaly.name(), wrong, key, log, self.nodes).into();
        }

        let skipped = match &anomaly.fault {
            LogFault::Jump { from, to, delta: 2.., .. } => log.between(from.1, to.1).len(),
            _ => 0,
        };
        let omitted = not_shown(skipped.saturating_sub(MAX_SKIPPED), "more skipped message");
        let cause = cause::find(anomaly, key, log, self.history, self.duplicated);
        let notes = self.readers(anomaly).into_iter().chain(omitted).chain(cause);
        Explained::new(self.broken_log(anomaly), notes)
    }

    /// If a node never returned a message, names the nodes that did.
    fn readers(&self, anomaly: &LogAnomaly<'a>) -> Option<String> {
        let LogFault::Incomplete { message, node, .. } = anomaly.fault else { return None };
        let has_returned = |reader: &usize| self.shown.has_returned(anomaly.key, *reader, message);
        let readers = (0..self.nodes.count()).filter(has_returned);
        let readers = listed(readers.map(|reader| &self.nodes[reader]));
        Some(format!("{readers} returned it, but no successful poll of {} did", &self.nodes[node]))
    }

    /// Collects the replies that show an anomaly, and the part of the log around it.
    fn broken_log(&self, anomaly: &LogAnomaly<'a>) -> BrokenLog {
        let key = &self.history.keys[anomaly.key];
        let log = &self.logs[anomaly.key];
        let sightings = answers(anomaly, log).into_iter();
        let answers: Vec<_> =
            sightings.map(|sighting| LogAnswer::new(sighting, self.nodes)).collect();

        let wrong_offsets = wrong_offsets(anomaly, log, &answers);
        let polls = excerpt::polls(anomaly);
        BrokenLog {
            anomaly: anomaly.name(),
            key: key.clone(),
            missing_from: match anomaly.fault {
                LogFault::Incomplete { node, .. } => Some(self.nodes[node].to_owned()),
                _ => None,
            },
            overwrite: self.overwrite_of(key, &answers).cloned(),
            log: LogExcerpt::new(anomaly.key, wrong_offsets, &polls, log, self.shown, self.nodes),
            answers,
        }
    }

    /// The first write to a service that erased a message which one of the `answers` had acknowledged.
    fn overwrite_of(&self, key: &str, answers: &[LogAnswer]) -> Option<&'a Overwrite> {
        for &overwrite in self.overwrites.get(key)? {
            for answer in answers {
                if answer.answer == Answered::Acknowledged
                    && let Some(offset) = answer.offset
                    && overwrite.loses(key, offset, &answer.message.to_string())
                {
                    return Some(overwrite);
                }
            }
        }
        None
    }
}

/// The offsets that the excerpt of the log marks as wrong.
fn wrong_offsets<'a>(
    anomaly: &LogAnomaly<'a>,
    log: &KnownLog<'a>,
    answers: &[LogAnswer],
) -> BTreeSet<i64> {
    match &anomaly.fault {
        // A jump forwards marks what it skipped, and a jump backwards marks where it landed.
        LogFault::Jump { from, to, delta: 2.., .. } => {
            log.between(from.1, to.1).iter().map(|(offset, _)| *offset).collect_compact()
        }
        LogFault::Jump { to: (Some(offset), _), .. } => std::iter::once(*offset).collect_compact(),
        _ => answers.iter().find_map(|answer| answer.offset).into_iter().collect_compact(),
    }
}

/// A reply that mentions a message, as `(offset if known, message, operation)`.
type Sighting<'a> = (Option<i64>, &'a LogMessage, &'a LogOperation<'a>);

/// The replies that prove an anomaly.
fn answers<'a>(anomaly: &LogAnomaly<'a>, log: &KnownLog<'a>) -> Vec<Sighting<'a>> {
    let at = |index: usize| {
        let slot = log.offsets.get(index).into_iter();
        let entries =
            slot.flat_map(|(offset, messages)| messages.iter().map(|message| (*offset, *message)));
        entries.filter_map(|entry| Some((Some(entry.0), entry.1, *log.sightings.get(&entry)?)))
    };
    let send = |message: &'a LogMessage, writer: &'a LogOperation<'a>| {
        let LogAction::Send { offset, .. } = writer.action else { return (None, message, writer) };
        (offset, message, writer)
    };
    match &anomaly.fault {
        LogFault::InconsistentOffsets { index } => first_conflict(at(*index)),
        LogFault::Duplicate(message) => {
            let indices = log.indices.get(message).into_iter().flatten();
            let sightings = indices.flat_map(|index| at(*index));
            first_conflict(sightings.filter(|(_, other, _)| other == message))
        }
        LogFault::Unseen { message, writer } | LogFault::Incomplete { message, writer, .. } => {
            vec![send(message, writer)]
        }
        LogFault::WrongCommit(_) => vec![],
        LogFault::LostWrite { message, writer, max_read, .. } => {
            // `max_read` is the poll that read furthest in the log. Take the message from that poll's own reply,
            // because other polls may have returned a different message at the same offset.
            let read = max_read.entries(anomaly.key).max_by_key(|(offset, _)| *offset);
            let read = read.map(|(offset, other)| (Some(*offset), other, *max_read));
            [send(message, writer)].into_iter().chain(read).collect()
        }
        LogFault::Impossible { message, offset, reader, why } => {
            let read = (Some(*offset), *message, *reader);
            why.writer().map(|writer| send(message, writer)).into_iter().chain([read]).collect()
        }
        LogFault::Jump { from, to, operations: [one, other], .. } => {
            let skipped = log.between(from.1, to.1).iter().take(MAX_SKIPPED);
            let skipped = skipped.filter_map(|(offset, messages)| {
                let by = *log.sightings.get(&(*offset, messages[0]))?;
                Some((Some(*offset), messages[0], by))
            });
            [(from.0, from.1, *one), (to.0, to.1, *other)].into_iter().chain(skipped).collect()
        }
    }
}

/// Of replies that all contradict each other, returns the earliest two, in the order of the log. These two prove the
/// anomaly. Citing later replies would also bring in later outages, which can't have caused it.
fn first_conflict<'a>(sightings: impl Iterator<Item = Sighting<'a>>) -> Vec<Sighting<'a>> {
    let mut sightings: Vec<_> = sightings.collect();
    sightings.sort_by_key(|(.., by)| by.completion.time);
    sightings.truncate(2);
    sightings.sort_by_key(|&(offset, message, _)| (offset, message));
    sightings
}

impl LogAnswer {
    fn new((offset, message, by): Sighting, nodes: &NodeNames) -> LogAnswer {
        let answer = match (&by.action, &by.completion.failure) {
            (LogAction::Send { .. }, Some(failure)) => Answered::Failed(failure.in_words()),
            (LogAction::Send { .. }, None) => Answered::Acknowledged,
            _ => Answered::Returned,
        };
        LogAnswer {
            node: nodes[by.node].to_owned(),
            invoked: by.invocation.index,
            asked: by.invocation.time,
            at: by.completion.time,
            message: message.clone(),
            offset,
            answer,
        }
    }
}
