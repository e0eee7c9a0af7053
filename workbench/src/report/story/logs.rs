//! What the nodes have logged or printed, and the one rule that chooses among it if there isn't room for everything.
//!
//! An *entry* is a line with its continuations, so a `dbg!` of twenty lines is one entry. The entries that are nearest to
//! the violation are shown. Many libraries log every message, which a story shows anyway, so such entries come last.

use std::cmp::Reverse;
use std::time::Duration;

use common::excerpt;
use runner::cluster::log_line::panicked;
use world::compact::IndexMap;
use world::names::NodeNames;
use world::record::activity::{Activity, ActivityKind, append_continuation, is_continuation};
use world::time::Time;

use super::fold::{FoldRules, Repeats};
use super::line::{Line, Rank, is_later};
use super::quote::Quoter;
use crate::run::rejections::Rejection;

/// How many entries a story has room for, even if it is full.
const MIN_ENTRIES: usize = 12;

/// An entry is still included if it arrives at most this long after the story's end. Stderr and stdout are separate
/// pipes, so a line that a process logged just before a reply may be read slightly after the reply.
pub const PIPE_DELAY: Duration = Duration::from_millis(5);

pub(crate) struct LogEntry<'a> {
    /// The entry's first line.
    pub activity: &'a Activity,
    pub text: String,
    repeats: Repeats,
}

/// The nodes' entries, except panics and rejected messages, which have rows of their own.
pub(crate) fn log_entries(all: &[Activity]) -> Vec<LogEntry<'_>> {
    all_entries(all).into_iter().filter(|entry| !entry.is_error()).collect()
}

pub(super) fn all_entries(all: &[Activity]) -> Vec<LogEntry<'_>> {
    let mut entries: Vec<LogEntry> = vec![];
    let mut latest_by_node = IndexMap::default();
    for activity in all {
        let ActivityKind::Logged(line) = &activity.kind else { continue };
        match latest_by_node.get(&activity.node).map(|&index: &usize| &mut entries[index]) {
            Some(latest) if latest.is_continued_by(line, activity.time) => {
                append_continuation(&mut latest.text, line);
            }
            _ if line.is_empty() => {}
            _ => {
                latest_by_node.insert(activity.node, entries.len());
                entries.push(LogEntry {
                    activity,
                    text: line.clone(),
                    repeats: Repeats::default(),
                });
            }
        }
    }
    entries
}

impl LogEntry<'_> {
    pub fn time(&self) -> Time {
        self.activity.time
    }

    /// Whether the entry reports a panic or a rejected message.
    pub(super) fn is_error(&self) -> bool {
        panicked(&self.text).is_some() || Rejection::logged(&excerpt(&self.text)).is_some()
    }

    fn is_continued_by(&self, line: &str, time: Time) -> bool {
        // The standard library prints a panic's message on the line after its location.
        let awaits_message = self.text.strip_suffix(':').is_some_and(|start| {
            panicked(start).is_some_and(|(_, location)| start.ends_with(location))
        });
        awaits_message || (is_continuation(line) && !is_later(time, self.time()))
    }

    /// How many entries this one stands for.
    pub(super) fn count(&self) -> usize {
        1 + self.repeats.count
    }
}

/// Keeps at most `max` entries, and shortens their texts. `violation` is the period in which the run went wrong.
pub(crate) fn choose(entries: Vec<LogEntry>, max: usize, violation: [Time; 2]) -> Vec<LogEntry> {
    let [start, end] = violation;
    let mut ranked: Vec<_> = entries.into_iter().enumerate().collect();
    ranked.sort_by_key(|(index, entry)| {
        let distance = start.since(entry.time()).max(entry.time().since(end));
        (is_message(&entry.text), distance, Reverse(*index))
    });
    ranked.truncate(max);
    ranked.sort_by_key(|(index, _)| *index);

    let quoter = Quoter::new(ranked.iter().map(|(_, entry)| &entry.text));
    let chosen = ranked.into_iter().map(|(_, entry)| entry);
    chosen.map(|entry| LogEntry { text: quoter.quote(&entry.text), ..entry }).collect()
}

/// The entries for a story that has `room` for so many more lines. Repeats are merged.
pub(super) fn for_story<'a>(
    entries: Vec<LogEntry<'a>>,
    rules: &FoldRules,
    room: usize,
    violation: [Time; 2],
) -> Vec<LogEntry<'a>> {
    let folded = rules.fold(entries, |LogEntry { activity, text, .. }| {
        ((activity.node, activity.incarnation), activity.time, text.clone())
    });
    let folded = folded.into_iter().map(|(entry, repeats)| LogEntry { repeats, ..entry });
    choose(folded.collect(), room.max(MIN_ENTRIES), violation)
}

pub(super) fn line(entry: LogEntry, nodes: &NodeNames, (time, rank): (Time, Rank)) -> Line {
    let text = format!("{} logs: {}", &nodes[entry.activity.node], entry.text);
    Line { repeats: entry.repeats, ..Line::new(time, rank, text) }
}

/// Whether a log line quotes a message: as JSON, as JSON inside a string, or as Python or Go prints it.
fn is_message(text: &str) -> bool {
    let has_field = |field| {
        text.split(field).skip(1).any(|rest| rest.trim_start_matches('\\').starts_with(['"', '\'']))
    };
    let has_quoted_field =
        ["\"msg_id", "\"in_reply_to", "\"body", "'msg_id", "'in_reply_to", "'body"]
            .into_iter()
            .any(has_field);
    // Maelstrom's Go library prints `{n1 n0 {"type":"gossip"}}`, and such a message may have no ID.
    let addresses = text.split_once(" {\"").and_then(|(start, _)| start.rsplit_once('{'));
    let are_names = |names: &str| names.split(' ').count() == 2 && !names.contains(['"', ':']);
    has_quoted_field || addresses.is_some_and(|(_, names)| are_names(names))
}

#[cfg(test)]
mod tests {
    use super::is_message;

    #[test]
    fn logged_messages_are_told_from_other_lines() {
        for line in [
            r#"Sent {"src":"n0","dest":"n1","body":{"type":"gossip"}}"#,
            r#"12:00:00 Received {lin-kv n0 {"type":"write_ok","in_reply_to":3}}"#,
            r#"12:00:00 Received {n1 n0 {"type":"gossip"}}"#,
            r#"{"level":"debug","line":"{\"msg_id\":3}"}"#,
            "got {'type': 'read_ok', 'in_reply_to': 3}",
        ] {
            assert!(is_message(line), "{line}");
        }
        for line in [
            "no callback for msg_id 3",
            r#"state {"type": {"leader": 2}}"#,
            r#"Waiting { delays: {"n1": 64s} }"#,
        ] {
            assert!(!is_message(line), "{line}");
        }
    }
}
