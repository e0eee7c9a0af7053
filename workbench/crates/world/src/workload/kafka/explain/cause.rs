//! Recognises common causes of anomalies in a log, such as a `cas` that the network duplicated.

use super::overwrite::words;
use crate::json::value::JsonValue;
use crate::record::history::Kind;
use crate::text::{ID, cut};
use crate::workload::causes::duplicated_cas::DuplicatedCas;
use crate::workload::causes::rounding::{LOOK_ROUNDED, is_large, look_rounded};
use crate::workload::kafka::check::anomaly::{LogAnomaly, LogFault, Succession};
use crate::workload::kafka::check::known_log::KnownLog;
use crate::workload::kafka::log_history::{LogHistory, LogOperation};
use crate::workload::kafka::message::LogMessage;

/// How many offsets to inspect for signs of rounding.
const SAMPLE: usize = 32;

/// Describes the cause of an anomaly in the `log` of `key`, if we recognise the cause.
pub fn find(
    anomaly: &LogAnomaly,
    key: &str,
    log: &KnownLog,
    history: &LogHistory,
    duplicated: &[DuplicatedCas],
) -> Option<String> {
    match anomaly.fault {
        LogFault::InconsistentOffsets { index } => {
            let offsets = log.offsets.iter().skip(index).take(SAMPLE);
            let offsets: Vec<_> = offsets.map(|(offset, _)| JsonValue::of(offset)).collect();
            (is_large(offsets.first()?) && look_rounded(&offsets))
                .then(|| format!("the offsets {LOOK_ROUNDED}: use smaller ones"))
        }
        LogFault::Duplicate(message) => {
            let send = log.sends.get(message)?;
            let during_send = send.invocation.time..=send.completion.time;
            let mut all = duplicated.iter().filter(|cas| during_send.contains(&cas.sent));
            all.find(|cas| stores(cas, key, message)).map(DuplicatedCas::in_words)
        }
        LogFault::Jump { step: Succession::BetweenPolls, delta: 2.., operations, .. }
            if failed_poll_between(operations, history).is_some() =>
        {
            let failed = failed_poll_between(operations, history)?.completion.time;
            Some(format!(
                "the client's poll failed at {failed}: if only its commit_offsets was rejected, the client has \
                 still moved past the polled messages, as in Maelstrom"
            ))
        }
        // A duplicated message can make a correct poll look as if it skipped offsets. The checker assigns each message
        // a single offset, but the poll may have returned a copy from another offset.
        LogFault::Jump { from, to, .. } => {
            let is_duplicated =
                |message: &&LogMessage| log.indices.get(*message).is_some_and(|all| all.len() > 1);
            let message = [from.1, to.1].into_iter().find(is_duplicated)?;
            let (offset, _) = &log.offsets[log.index(message)?];
            Some(format!(
                "message {} has several offsets, and the checker places it at offset {offset}",
                cut(message, ID)
            ))
        }
        _ => None,
    }
}

/// Finds a poll that failed between two successful polls of the same client.
fn failed_poll_between<'a>(
    [earlier, later]: [&LogOperation; 2],
    history: &'a LogHistory,
) -> Option<&'a LogOperation<'a>> {
    history.operations.iter().find(|poll| {
        (poll.process, poll.invocation.f, poll.ending()) == (later.process, "poll", Kind::Fail)
            && (earlier.completion.index..later.invocation.index).contains(&poll.invocation.index)
    })
}

/// Whether `cas` adds `message` to the log named `key`. We assume that the key of the `cas` contains the log's name.
fn stores(cas: &DuplicatedCas, key: &str, message: &LogMessage) -> bool {
    let count = |value: &JsonValue, word: &str| {
        words(&value.to_string()).filter(|other| *other == word).count()
    };
    let message = message.to_string();
    count(&cas.key.1, key) > 0 && count(&cas.to, &message) > count(&cas.from, &message)
}
