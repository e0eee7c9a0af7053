//! The Kafka checker: clients must see one consistent, append-only log for each key.
//!
//! The checker reconstructs each log from the offsets that sends and polls returned (see `known_log`). Offsets may have
//! gaps, so the checker numbers the occupied offsets 0, 1, 2, … and compares these *indices*. High offsets therefore
//! cost no extra time or memory. The module `rules` checks the following:
//!
//! - An offset holds one message, and a message has one offset.
//! - Every acknowledged message is returned by at least one poll.
//! - A poll returns only messages that were sent before the poll ended, and whose send didn't fail.
//! - A process's polls neither skip a message nor go back, and its sends get increasing offsets. An `assign` changes
//!   which keys the process polls. If it removes a key, the checker forgets the process's position in that key.
//!
//! ```text
//! operation   result                    index
//! send 1      offset 10                 0
//! send 2      offset 12                 1
//! send 3      offset 15                 2
//! poll        [[10, 1], [15, 3]]        0, then 2: int-poll-skip
//! ```
//!
//! The gaps between the offsets are legal, but the poll skipped message 2. If no other poll returns message 2, there
//! are two more anomalies: the message is `unseen`, and it is a `lost-write` because a later message was read. Any
//! anomaly makes the history invalid. A poll that lags behind the sends is not an anomaly; the module `lag` only
//! measures how far it lags.
//!
//! The rules and the names of the anomalies follow Jepsen's `jepsen.tests.kafka`, which Maelstrom uses. Two flags add
//! rules that Jepsen doesn't have. `--strict` requires every node to return every acknowledged message (see `shown`).
//! `--committed-offsets` requires nodes to remember committed offsets (see `commits`).

pub mod anomaly;
mod commits;
pub mod known_log;
pub mod lag;
pub mod rules;
pub mod shown;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use self::anomaly::{LogAnomaly, LogFault};
use self::known_log::KnownLog;
use self::lag::PollLag;
use self::shown::ShownLogs;
use super::log_history::{LogAction, LogHistory};
use super::message::LogMessage;
use crate::checker::Verdict;
use crate::compact::CollectCompact;
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::{Failure, History, Kind};
use crate::record::jepsen;

/// How many examples of skipped or reordered messages `results.edn` shows, per type of anomaly.
const SHOWN: usize = 8;
/// How many entries `results.edn` shows in its other lists.
pub const MORE_SHOWN: usize = 32;

/// The results of the Kafka checker.
#[derive(Debug, Clone, PartialEq)]
pub struct KafkaResults {
    /// Invalid if there is an anomaly.
    pub verdict: Verdict,
    /// How many anomalies there are of each type, by Jepsen's names.
    pub counts: BTreeMap<&'static str, usize>,
    /// For each node and key, the acknowledged messages that other nodes returned but this node never did.
    pub incomplete: BTreeMap<String, BTreeMap<String, Vec<LogMessage>>>,
    /// Whether `incomplete` makes the run invalid (`--strict`). Maelstrom doesn't check this.
    pub strict: bool,
    /// The worst anomalies of each type, formatted for `results.edn`.
    pub worst: Vec<(&'static str, Edn)>,
    /// The poll that was most out of date.
    pub lag: Option<PollLag>,
    /// The errors that left a send or a poll with an unknown outcome, without duplicates.
    pub causes: Vec<Edn>,
    /// How many keys have an acknowledged message.
    pub keys: usize,
    /// How many messages were acknowledged.
    pub acknowledged: usize,
}

/// Checks the logs in `history`.
pub fn check(history: &History, nodes: &NodeNames, strict: bool) -> KafkaResults {
    let history = LogHistory::read(history);
    let logs = KnownLog::all(&history);
    let incomplete = incomplete_by_node(&history, &logs, nodes);
    let acknowledged = keys_of_acknowledged_sends(&history);

    let mut by_name: BTreeMap<&'static str, Vec<LogAnomaly>> = BTreeMap::new();
    for anomaly in rules::find(&history, &logs) {
        by_name.entry(anomaly.name()).or_default().push(anomaly);
    }

    KafkaResults {
        verdict: Verdict::from_bool(by_name.is_empty()),
        incomplete,
        strict,
        counts: by_name.iter().map(|(name, anomalies)| (*name, anomalies.len())).collect_compact(),
        keys: acknowledged.iter().collect_compact::<BTreeSet<usize>>().len(),
        acknowledged: acknowledged.len(),
        lag: lag::worst(&history),
        causes: causes(&history),
        worst: by_name
            .into_iter()
            .map(|(name, anomalies)| (name, worst(name, anomalies, &history, &logs)))
            .collect(),
    }
}

/// For each node and key, the acknowledged messages that only other nodes returned.
fn incomplete_by_node<'a>(
    history: &'a LogHistory<'a>,
    logs: &[KnownLog<'a>],
    nodes: &NodeNames,
) -> BTreeMap<String, BTreeMap<String, Vec<LogMessage>>> {
    let mut by_node: BTreeMap<String, BTreeMap<String, Vec<LogMessage>>> = BTreeMap::new();
    for LogAnomaly { key, fault } in rules::incomplete(history, logs, &ShownLogs::new(history)) {
        if let LogFault::Incomplete { message, node, .. } = fault {
            let by_key = by_node.entry(nodes[node].to_owned()).or_default();
            by_key.entry(history.keys[key].clone()).or_default().push(message.clone());
        }
    }
    by_node
}

/// The key of each acknowledged message.
fn keys_of_acknowledged_sends(history: &LogHistory) -> Vec<usize> {
    let mut keys = vec![];
    for operation in &history.operations {
        if let LogAction::Send { key, .. } = operation.action
            && operation.ending() == Kind::Ok
        {
            keys.push(key);
        }
    }
    keys
}

/// Formats the total count and the worst examples of one type of anomaly.
fn worst(
    name: &str,
    mut anomalies: Vec<LogAnomaly>,
    history: &LogHistory,
    logs: &[KnownLog],
) -> Edn {
    if name == "unseen" {
        return unseen(&anomalies, history);
    }
    let count = anomalies.len();
    anomalies.sort_by_key(|anomaly| Reverse(anomaly.size(&logs[anomaly.key])));
    let has_operations =
        anomalies.iter().any(|anomaly| matches!(anomaly.fault, LogFault::Jump { .. }));
    anomalies.truncate(if has_operations { SHOWN } else { MORE_SHOWN });
    let errors = anomalies
        .iter()
        .map(|anomaly| anomaly.to_edn(&history.keys[anomaly.key], &logs[anomaly.key]));
    Edn::map([("count", Edn::from(count)), ("errs", Edn::list(errors))])
}

/// For each key, counts the messages that were never read, and lists the first few.
fn unseen(anomalies: &[LogAnomaly], history: &LogHistory) -> Edn {
    let mut by_key: BTreeMap<&str, Vec<&LogMessage>> = BTreeMap::new();
    for anomaly in anomalies {
        if let LogFault::Unseen { message, .. } = anomaly.fault {
            by_key.entry(&history.keys[anomaly.key]).or_default().push(message);
        }
    }
    let last = history
        .operations
        .iter()
        .rfind(|operation| operation.is_read_or_write() && operation.ending() == Kind::Ok);
    let counts = by_key.iter().map(|(key, messages)| (Edn::from(*key), messages.len().into()));
    let counts = Edn::Map(counts.collect());
    let messages = by_key
        .into_iter()
        .map(|(key, messages)| (Edn::from(key), Edn::list(messages.into_iter().take(MORE_SHOWN))));
    Edn::map([
        ("time", last.map_or(Edn::Nil, |last| last.completion.time.nanos().into())),
        ("unseen", counts),
        ("messages", Edn::Map(messages.collect())),
    ])
}

fn causes(history: &LogHistory) -> Vec<Edn> {
    let mut causes = vec![];
    for operation in &history.operations {
        let cause = match &operation.completion.failure {
            Some(Failure::Malformed { kind, .. }) => Edn::from(kind.as_str()),
            Some(failure) => jepsen::error(failure),
            None => continue,
        };
        let counts = operation.is_read_or_write() && operation.ending() == Kind::Info;
        if counts && causes.len() < MORE_SHOWN && !causes.contains(&cause) {
            causes.push(cause);
        }
    }
    causes
}
