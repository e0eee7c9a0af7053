//! Selects log lines for a story (the list of a run's events). Prefers the lines that are nearest to the violation.

use std::time::Duration;

use world::compact::SortCompact;
use world::names::NodeNames;
use world::record::activity::Activity;
use world::text::counted;
use world::time::Time;

use super::activity::log_line;
use super::fold::FoldRules;
use super::line::{Line, Rank};
use super::quote::Quoter;
use crate::report::violation::Symptom;

/// How many log lines are shown even if the story is full.
const MIN_LINES: usize = 12;

/// A log line is still included if it arrives at most this long after the story's end. Stderr and stdout are separate
/// pipes, so a line that a process logged just before a reply may be read slightly after the reply.
const PIPE_DELAY: Duration = Duration::from_millis(5);

/// Returns the most relevant log lines up to the story's `end`, and a note that says how many lines were omitted.
/// Repeats are merged into one line. The callback `position` gives each line a time and a rank, which together decide
/// its order in the story.
pub fn lines(
    activity: &[Activity],
    end: Time,
    rules: &FoldRules,
    max_lines: usize,
    symptoms: &[Symptom],
    nodes: &NodeNames,
    position: impl Fn(&Activity) -> (Time, Rank),
) -> (Vec<Line>, Option<String>) {
    let entries = activity.iter().filter(|entry| entry.time <= end + PIPE_DELAY);
    let entries: Vec<_> = entries.filter_map(|entry| Some((entry, log_line(entry)?))).collect();
    let folded = rules.fold(entries, |&(entry, text)| {
        ((entry.node, entry.incarnation), entry.time, text.to_owned())
    });
    let distance = |time: Time| {
        let to = |symptom: &Symptom| {
            time.since(symptom.at).max(symptom.invoked.unwrap_or(symptom.at).since(time))
        };
        symptoms.iter().map(to).min()
    };
    // Many libraries log every message. Such lines have the lowest priority, as the story shows messages anyway.
    let mut entries: Vec<_> = folded.into_iter().enumerate().collect();
    entries.sort_compact_by_key(|(_, ((entry, text), _))| (is_message(text), distance(entry.time)));
    let original = entries.partition_point(|(_, ((_, text), _))| !is_message(text));
    let kept = original.min(max_lines).max(MIN_LINES).min(entries.len());
    let omitted: usize = entries.drain(kept..).map(|(_, (_, repeats))| 1 + repeats.count).sum();
    entries.sort_compact_by_key(|(index, _)| *index);
    let quoter = Quoter::new(entries.iter().map(|(_, ((_, text), _))| text));
    let lines = entries.into_iter().map(|(_, ((entry, text), repeats))| {
        let (time, rank) = position(entry);
        let text = format!("{} logs: {}", &nodes[entry.node], quoter.quote(text));
        Line { repeats, ..Line::new(time, rank, text) }
    });
    let remark = format!("and {} in node-logs/", counted(omitted, "other log line"));
    (lines.collect(), (omitted > 0).then_some(remark))
}

/// Whether a log line quotes a message: as JSON, as JSON inside a string, or as Python or Go prints it.
pub fn is_message(text: &str) -> bool {
    let has_field = |field| {
        text.split(field).skip(1).any(|rest| rest.trim_start_matches('\\').starts_with(['"', '\'']))
    };
    let has_quoted_field =
        ["\"msg_id", "\"in_reply_to", "\"body", "'msg_id", "'in_reply_to", "'body"]
            .into_iter()
            .any(has_field);
    // Maelstrom's Go library prints `{n1 n0 {"type":"gossip"}}`, and such a message may have no ID.
    let addresses = text.split_once(" {\"").and_then(|(start, _)| start.rsplit_once('{'));
    has_quoted_field
        || addresses.is_some_and(|(_, names)| names.split(' ').count() == 2 && !names.contains('"'))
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
        for line in ["no callback for msg_id 3", r#"state {"type": {"leader": 2}}"#] {
            assert!(!is_message(line), "{line}");
        }
    }
}
