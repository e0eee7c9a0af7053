//! The anomalies of a log, with Jepsen's names and fields.

use super::known_log::KnownLog;
use crate::edn::Edn;
use crate::record::jepsen;
use crate::workload::kafka::log_history::LogOperation;
use crate::workload::kafka::message::LogMessage;

/// An anomaly in the log of one key.
#[derive(Debug)]
pub struct LogAnomaly<'a> {
    pub key: usize,
    pub fault: LogFault<'a>,
}

/// What is wrong with a log.
#[derive(Debug)]
pub enum LogFault<'a> {
    /// One offset holds different messages.
    InconsistentOffsets {
        /// The offset's index in [`KnownLog::offsets`].
        index: usize,
    },
    /// One message appears at several offsets.
    Duplicate(&'a LogMessage),
    /// A message was acknowledged, and no poll returned it.
    Unseen { message: &'a LogMessage, writer: &'a LogOperation<'a> },
    /// An acknowledged message that one node never returned. Jepsen doesn't check this.
    Incomplete {
        message: &'a LogMessage,
        writer: &'a LogOperation<'a>,
        /// The index of the node.
        node: usize,
    },
    /// An acknowledged message that was never read, although a poll reached or passed its offset.
    LostWrite {
        message: &'a LogMessage,
        writer: &'a LogOperation<'a>,
        /// The highest index in `KnownLog::offsets` that a poll read.
        max_read_index: usize,
        /// A poll that read the highest index.
        max_read: &'a LogOperation<'a>,
    },
    /// A poll returned a message that can't have been in the log.
    Impossible {
        message: &'a LogMessage,
        offset: i64,
        reader: &'a LogOperation<'a>,
        why: Impossible<'a>,
    },
    /// A poll skipped messages or went backwards in the log, or a process's sends were stored out of order.
    Jump {
        step: Succession,
        from: Entry<'a>,
        to: Entry<'a>,
        /// The index of `to` minus the index of `from`. It should be 1 for polls, and positive for sends.
        delta: i64,
        /// The operations that sent or polled `from` and `to`. For [`Succession::WithinPoll`], both are the same poll.
        operations: [&'a LogOperation<'a>; 2],
    },
    /// A node forgot a committed offset, or listed an offset that was never committed. Jepsen doesn't check this.
    WrongCommit(WrongCommit<'a>),
}

/// A message in a log, as `(offset if known, message)`.
pub type Entry<'a> = (Option<i64>, &'a LogMessage);

/// Why a message cannot have been in a log.
#[derive(Debug, Clone, Copy)]
pub enum Impossible<'a> {
    /// The message's `send` failed.
    Failed(&'a LogOperation<'a>),
    /// The message's `send` had not started when the poll ended.
    NotYetSent(&'a LogOperation<'a>),
    /// No client ever sent the message to this key.
    NeverSent,
}

impl<'a> Impossible<'a> {
    /// The message's `send`, if there was one.
    pub fn writer(self) -> Option<&'a LogOperation<'a>> {
        match self {
            Impossible::Failed(writer) | Impossible::NotYetSent(writer) => Some(writer),
            Impossible::NeverSent => None,
        }
    }
}

/// Why one message is expected to follow another in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Succession {
    /// They are adjacent in the reply to one poll.
    WithinPoll,
    /// A process polled twice. One message came last in the first reply, and the other came first in the second reply.
    BetweenPolls,
    /// The same process sent both messages, one after the other.
    BetweenSends,
}

impl LogAnomaly<'_> {
    /// The name of the anomaly's type. Uses Jepsen's name if there is one.
    pub fn name(&self) -> &'static str {
        match &self.fault {
            LogFault::InconsistentOffsets { .. } => "inconsistent-offsets",
            LogFault::Duplicate(_) => "duplicate",
            LogFault::Unseen { .. } => "unseen",
            LogFault::Incomplete { .. } => "incomplete",
            LogFault::LostWrite { .. } => "lost-write",
            LogFault::Impossible { why: Impossible::Failed(_), .. } => "G1a",
            LogFault::Impossible { why: Impossible::NotYetSent(_), .. } => "G1c-realtime",
            // Jepsen has no name for this anomaly, because its checker can't process such a history.
            LogFault::Impossible { why: Impossible::NeverSent, .. } => "never-sent",
            LogFault::Jump { step: Succession::WithinPoll, delta: 2.., .. } => "int-poll-skip",
            LogFault::Jump { step: Succession::WithinPoll, .. } => "int-nonmonotonic-poll",
            LogFault::Jump { step: Succession::BetweenPolls, delta: 2.., .. } => "poll-skip",
            LogFault::Jump { step: Succession::BetweenPolls, .. } => "nonmonotonic-poll",
            LogFault::Jump { step: Succession::BetweenSends, .. } => "nonmonotonic-send",
            LogFault::WrongCommit(wrong) if wrong.is_forgotten() => "forgotten-commit",
            LogFault::WrongCommit(_) => "made-up-commit",
        }
    }

    /// The severity, for ranking anomalies of the same type.
    pub fn size(&self, log: &KnownLog) -> i64 {
        match &self.fault {
            LogFault::InconsistentOffsets { index } => log.offsets[*index].1.len() as i64,
            LogFault::Duplicate(message) => log.indices[*message].len() as i64,
            LogFault::Jump { delta, .. } => delta.abs(),
            _ => 0,
        }
    }

    /// The entry in `results.edn`, including the full operations.
    pub fn to_edn(&self, key: &str, log: &KnownLog) -> Edn {
        let fields = match &self.fault {
            LogFault::InconsistentOffsets { index } => {
                let (offset, messages) = log.offsets[*index].clone();
                let messages = messages.into_iter().map(Edn::from).collect();
                let (offset, index) = (offset.into(), (*index).into());
                vec![("offset", offset), ("index", index), ("values", Edn::Set(messages))]
            }
            LogFault::Duplicate(message) => {
                let indices = &log.indices[*message];
                let offsets = indices.iter().map(|index| Edn::Int(log.offsets[*index].0)).collect();
                let (value, count) = (Edn::from(*message), indices.len().into());
                vec![("value", value), ("count", count), ("offsets", Edn::Vector(offsets))]
            }
            LogFault::Unseen { message, writer } | LogFault::Incomplete { message, writer, .. } => {
                let writer = operation(writer);
                vec![("value", Edn::from(*message)), ("writer", writer)]
            }
            LogFault::LostWrite { message, writer, max_read_index, max_read } => {
                let first = log.indices.get(message).and_then(|indices| indices.first());
                vec![
                    ("value", Edn::from(*message)),
                    ("index", first.map_or(Edn::Nil, |index| (*index).into())),
                    ("max-read-index", (*max_read_index).into()),
                    ("writer", operation(writer)),
                    ("max-read", operation(max_read)),
                ]
            }
            LogFault::Impossible { message, reader, why, .. } => {
                let writer = why.writer().map_or(Edn::Nil, operation);
                let reader = operation(reader);
                vec![("value", Edn::from(*message)), ("writer", writer), ("reader", reader)]
            }
            LogFault::WrongCommit(WrongCommit { listed, commit, .. }) => {
                let committed = commit.map_or(Edn::Nil, |commit| Edn::Int(commit.offset));
                vec![("listed", listed.map_or(Edn::Nil, Edn::Int)), ("committed", committed)]
            }
            LogFault::Jump { step, from, to, delta, operations } => {
                jump_fields(*step, [from.1, to.1], *delta, *operations, log)
            }
        };
        Edn::map([("key", Edn::from(key))]).with(fields)
    }
}

/// The fields of a [`LogFault::Jump`] between two `messages`, in `results.edn`.
fn jump_fields(
    step: Succession,
    messages: [&LogMessage; 2],
    delta: i64,
    operations: [&LogOperation; 2],
    log: &KnownLog,
) -> Vec<(&'static str, Edn)> {
    let [from, to] = messages;
    let is_skip = delta > 1;
    let mut fields = vec![];
    // Jepsen omits `values` for a skip between two polls.
    if !(is_skip && step == Succession::BetweenPolls) {
        fields.push(("values", Edn::Vector(vec![Edn::from(from), Edn::from(to)])));
    }
    fields.push(("delta", Edn::Int(delta)));
    if is_skip {
        let skipped = log.between(from, to).iter().map(|(_, at_offset)| at_offset[0]);
        fields.push(("skipped", Edn::list(skipped)));
    }

    if step == Succession::WithinPoll {
        fields.push(("op", operation(operations[1])));
    } else {
        fields.push(("ops", Edn::Vector(operations.map(operation).into())));
    }
    fields
}

/// Polls with more messages than this are abbreviated in `results.edn`. A final poll returns every message of the run.
/// Without a limit, the file would repeat all those messages for each anomaly that refers to that poll.
const LONG_POLL: usize = 1_000;

/// Formats an operation as Jepsen does, but shows only the number of messages for a long poll. To see the messages
/// themselves, look up the operation's index in `history.json`.
fn operation(operation: &LogOperation) -> Edn {
    let event = operation.completion;
    let messages: usize = operation.polled().iter().map(|(_, entries)| entries.len()).sum();
    if messages <= LONG_POLL {
        return jepsen::operation(event, jepsen::steps(event));
    }
    match jepsen::operation(event, Edn::Nil) {
        Edn::Tagged(tag, fields) => {
            Edn::Tagged(tag, Box::new(fields.with([("messages", Edn::from(messages))])))
        }
        other => other,
    }
}

/// An impossible offset in a node's reply to `list_committed_offsets`.
#[derive(Debug, Clone, Copy)]
pub struct WrongCommit<'a> {
    /// The `assign` operation during which the client requested the committed offsets.
    pub assign: &'a LogOperation<'a>,
    /// The offset that the node listed, or `None` if it omitted the key.
    pub listed: Option<i64>,
    /// The commit that contradicts `listed`, if any. If `listed` is too low, this is the last commit that was
    /// acknowledged before the `assign`. If `listed` is too high, this is the commit with the highest offset.
    pub commit: Option<Commit<'a>>,
}

/// A commit of an offset. After a poll returns messages, the client commits the highest of their offsets.
#[derive(Debug, Clone, Copy)]
pub struct Commit<'a> {
    /// The poll that led to the commit. The poll completes as `ok` only once the commit is acknowledged.
    pub poll: &'a LogOperation<'a>,
    /// The committed offset. If the poll's outcome is unknown, the exact offset is unknown, and this is a lower bound.
    pub offset: i64,
}

impl WrongCommit<'_> {
    /// Whether an offset was committed, but the node listed a lower offset or none.
    pub fn is_forgotten(&self) -> bool {
        self.commit.is_some_and(|commit| self.listed.is_none_or(|listed| listed < commit.offset))
    }
}

/// The noun for an anomaly's name, for use in sentences.
pub fn noun(anomaly: &str) -> &'static str {
    match anomaly {
        "inconsistent-offsets" => "inconsistent offset",
        "duplicate" => "duplicated message",
        "lost-write" => "lost write",
        "unseen" => "unseen message",
        "incomplete" => "incomplete message",
        "G1a" => "aborted read",
        "G1c-realtime" => "premature read",
        "never-sent" => "never-sent message",
        "int-poll-skip" => "int poll skip",
        "poll-skip" => "poll skip",
        "int-nonmonotonic-poll" => "int nonmonotonic poll",
        "nonmonotonic-poll" => "nonmonotonic poll",
        "nonmonotonic-send" => "nonmonotonic send",
        "forgotten-commit" => "forgotten commit",
        _ => "made-up commit",
    }
}

/// Whether the anomaly called `name` causes other anomalies, and so is reported first. For example, a node that alters
/// a message causes `never-sent`. The checker then also finds a lost write and an inconsistent offset.
pub fn is_root(name: &str) -> bool {
    name == "never-sent"
}
