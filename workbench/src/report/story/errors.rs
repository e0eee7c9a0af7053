//! The lines of a story about panics and rejected messages, which nodes report in their logs.

use common::excerpt;
use runner::cluster::log_line::panicked;
use world::record::activity::{Activity, ActivityKind};
use world::text::cut;
use world::time::Time;

use super::fold::FoldRules;
use super::line::{Importance, Line, Rank};
use super::logs::LogEntry;
use crate::output::panics::MAX_MESSAGE_CHARS;
use crate::output::repetition::ShownText;
use crate::output::run_info::RunInfo;
use crate::run::rejections::Rejection;

/// A line for each of the `errors`. Repeats are counted. `earlier` has the story's other lines.
pub fn lines(
    errors: &[LogEntry],
    earlier: &mut [Line],
    info: &RunInfo,
    rules: &FoldRules,
    position: impl Fn(&Activity) -> (Time, Rank),
) -> Vec<Line> {
    let fatal_error = info.error.as_deref().unwrap_or_default();
    let fatal_error = ShownText::new(fatal_error);
    let line = |LogEntry { activity, text, .. }: &LogEntry| {
        let node = &info.nodes[activity.node];
        let text = match panicked(text) {
            // The run's error follows its story.
            Some((task, location)) if fatal_error.has(text) || keep_reply_to(text, earlier) => {
                excerpt(format!("{node}: {task} panicked at {location}"))
            }
            Some(_) => format!("{node}: {}", cut(text, MAX_MESSAGE_CHARS)),
            None => Rejection::logged(&excerpt(text))?.in_present_tense(node),
        };
        let (time, rank) = position(activity);
        Some(Line::notable(time, rank, text))
    };
    Line::counted(errors.iter().filter_map(line).collect(), rules)
}

/// Whether one of the `lines` has an error reply that quotes `panic`. That line must then survive abridging.
fn keep_reply_to(panic: &str, lines: &mut [Line]) -> bool {
    let quotes = |row: &String| row.contains("panicked") && ShownText::new(row).has_reply_to(panic);
    // A client's reply is part of its line, and a peer's is among the details.
    let reply = lines.iter_mut().find(|line| quotes(&line.text) || line.details.iter().any(quotes));
    let Some(reply) = reply else { return false };
    reply.importance = reply.importance.max(Importance::Notable);
    true
}

/// The line that says from when on errors may be missing, if the `activity` is incomplete.
pub fn truncation_line(activity: &[Activity]) -> Option<Line> {
    let last = activity.last().filter(|last| last.kind == ActivityKind::Truncated)?;
    let text = "later disk and log events are not recorded: too many".to_owned();
    Some(Line::notable(last.time, Rank::Message(u64::MAX), text))
}
