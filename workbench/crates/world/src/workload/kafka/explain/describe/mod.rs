//! Describes an anomaly in a log.
//!
//! After a poll returns messages, the client commits their offsets. The poll counts as successful only when the node
//! acknowledges that commit. So the time reported for a polled message is the time of that acknowledgement. Messages
//! from failed polls are ignored.

mod commit;
pub mod offsets;

use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::overwrite::Overwrite;
use super::{Answered, BrokenLog, LogAnswer};
use crate::json::value::JsonValue;
use crate::record::history::Value;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, cut, cut_apart, distinct_names, joined};
use crate::time::Time;
use crate::workload::explanation::{Cited, Focus, FocusMessages, Paragraph, Reason};
use crate::workload::kafka::check::anomaly::noun;
use crate::workload::kafka::message::{LogMessage, read_offset, read_polled, read_sent};

/// Formats an operation's argument or result. A poll's messages are quoted as the node returned them.
pub fn value(value: &Value) -> String {
    if let Some(offset) = read_offset(value) {
        return format!("offset {offset}");
    }
    if let Some((key, message)) = read_sent(value) {
        return format!("send {message} to key {}", cut(key, ID));
    }
    if read_polled(value).is_some_and(|logs| logs.iter().all(|(_, entries)| entries.is_empty())) {
        return "nothing new".to_owned();
    }
    let json = value.json();
    match json.as_ref().and_then(JsonValue::parse::<[(IgnoredAny, &RawValue); 1]>) {
        Some([(_, messages)]) if messages.get().starts_with('{') => messages.to_string(),
        _ => value.steps(),
    }
}

impl Reason for BrokenLog {
    fn noun(&self) -> &'static str {
        noun(self.anomaly)
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let at = self.answers.iter().map(|answer| answer.asked).min().unwrap_or_default();
        let mut paragraph = self.empty_paragraph(at);
        paragraph.lines = self.lines();
        paragraph.lines.extend(self.overwrite.as_ref().map(Overwrite::in_words));
        paragraph.grid = Some(self.log.grid());
        paragraph
    }

    /// If a message is missing, an outage at any time in the run may be the cause.
    fn suspects(&self) -> Vec<(String, Time)> {
        let mut suspects: Vec<_> =
            self.answers.iter().map(|answer| (answer.node.clone(), answer.at)).collect();
        let missing_from: Vec<&String> = match self.anomaly {
            "incomplete" => {
                self.missing_from.iter().chain(self.answers.iter().map(|sent| &sent.node)).collect()
            }
            "lost-write" | "unseen" => self.log.seen.iter().map(|(node, _)| node).collect(),
            _ => vec![],
        };
        suspects.extend(missing_from.into_iter().map(|node| (node.clone(), Time::MAX)));
        suspects
    }

    fn focus(&self) -> Focus {
        let answers = self.answers.iter().map(|answer| (answer.node.clone(), answer.at));
        let words = format!("what happened to key {}", cut(&self.key, ID));
        Focus { words, messages: FocusMessages::Answers(answers.collect()) }
    }

    fn cited(&self) -> Vec<Cited> {
        self.answers.iter().map(|answer| Cited::Operation(answer.invoked)).collect()
    }
}

impl BrokenLog {
    fn empty_paragraph(&self, at: Time) -> Paragraph {
        let key = cut(&self.key, ID);
        let [first, ..] = self.answers.as_slice() else {
            return Paragraph::new(format!("Key {key}"), at);
        };
        let (message, position) = (cut(&first.message, ID), first.position());
        let statement = match self.anomaly {
            "inconsistent-offsets" => format!("{position} of key {key} has several messages"),
            "duplicate" => format!("message {message} of key {key} has several offsets"),
            "lost-write" => format!("message {message} of key {key} was lost"),
            "unseen" => format!("message {message} of key {key} was never read"),
            "incomplete" => {
                let node = self.missing_from.as_deref().unwrap_or_default();
                format!("{node} never returned message {message} of key {key}")
            }
            "G1a" => format!("message {message} of key {key} was read, though its send failed"),
            "G1c-realtime" => {
                format!("message {message} of key {key} was read before it was sent")
            }
            "never-sent" => {
                format!("message {message} of key {key} was read, though no client sent it")
            }
            "int-poll-skip" | "poll-skip" => format!("a poll of key {key} skipped messages"),
            "nonmonotonic-send" => format!("key {key} has messages out of order"),
            _ => format!("a poll of key {key} went backwards"),
        };
        Paragraph::why(statement, at)
    }

    /// The sentences below the heading.
    fn lines(&self) -> Vec<String> {
        match (self.anomaly, self.answers.as_slice()) {
            ("int-nonmonotonic-poll" | "nonmonotonic-poll", [one, next])
                if one.message == next.message =>
            {
                vec![one.in_words(), format!("and again: {}", next.in_words())]
            }
            ("inconsistent-offsets", answers) => shared_offset(answers),
            ("lost-write", [sent, read]) => lost_write(sent, read),
            ("unseen", [sent]) => {
                vec![sent.in_words(), "no successful poll returned it".to_owned()]
            }
            ("int-poll-skip" | "int-nonmonotonic-poll", [one, next, skipped @ ..]) => {
                jump_within_poll(one, next, skipped)
            }
            ("poll-skip" | "nonmonotonic-poll", [one, next, skipped @ ..]) => {
                jump_between_polls(one, next, skipped)
            }
            ("nonmonotonic-send", [one, next]) => vec![
                one.in_words(),
                format!(
                    "the same client's next message got an earlier offset: {}",
                    next.in_words()
                ),
            ],
            (_, answers) => answers.iter().map(LogAnswer::in_words).collect(),
        }
    }
}

/// Describes an acknowledged message that no poll returned, although a poll `read` as far as its offset.
fn lost_write(sent: &LogAnswer, read: &LogAnswer) -> Vec<String> {
    let position = if read.offset != sent.offset {
        format!("at {}", read.position())
    } else if is_quoted(&read.message, &sent.message) {
        "there instead (a string)".to_owned()
    } else {
        "there instead".to_owned()
    };

    let LogAnswer { node, at, .. } = read;
    let message = cut(&read.message, ID);
    let sequel = format!(
        "{node} returned message {message} {position}, by {at}, but no successful poll returned the acknowledged message"
    );
    vec![sent.in_words(), sequel]
}

/// Describes two consecutive messages of one poll, and the messages that it `skipped` between them.
fn jump_within_poll(from: &LogAnswer, to: &LogAnswer, skipped: &[LogAnswer]) -> Vec<String> {
    let LogAnswer { node, at, .. } = from;
    let mut lines = vec![format!(
        "a poll of {node} that ended at {at} went from {} to {}",
        from.position(),
        to.position()
    )];
    lines.extend(skipped.iter().map(|answer| answer.as_skipped(from)));
    lines
}

/// Describes the last message of a poll, the first message that the client got next, and those `skipped` between them.
fn jump_between_polls(from: &LogAnswer, to: &LogAnswer, skipped: &[LogAnswer]) -> Vec<String> {
    let LogAnswer { node, at, .. } = from;
    let mut lines = vec![format!(
        "a client of {node} had read up to {} by {at}; the next messages it received, by {}, started at {}",
        from.position(),
        to.at,
        to.position()
    )];
    lines.extend(skipped.iter().map(|answer| answer.as_skipped(to)));
    lines
}

/// Whether the message was returned as a string: `"1"` instead of `1`.
fn is_quoted(returned: &LogMessage, sent: &LogMessage) -> bool {
    returned.to_string() == format!("\"{sent}\"")
}

fn shared_offset(answers: &[LogAnswer]) -> Vec<String> {
    let is_given = answers.iter().all(|answer| answer.answer == Answered::Acknowledged);
    let nodes = distinct_names(answers.iter().map(|answer| answer.node.as_str()));
    let mut lines: Vec<String> = answers.iter().map(LogAnswer::in_words).collect();
    if is_given && nodes.len() > 1 {
        lines.insert(
            0,
            format!("{} each assigned it to a message", joined(nodes.into_iter(), "and")),
        );
    }
    lines
}

impl LogAnswer {
    fn position(&self) -> String {
        self.offset
            .map_or_else(|| "an unknown offset".to_owned(), |offset| format!("offset {offset}"))
    }

    fn in_words(&self) -> String {
        let LogAnswer { node, asked, at, message, answer, .. } = self;
        let message = cut(message, ID);
        match answer {
            Answered::Acknowledged => {
                format!("{node} acknowledged message {message} at {}, at {at}", self.position())
            }
            Answered::Failed(why) => {
                let why = cut(why, 80);
                format!(
                    "a client sent message {message} to {node} at {asked}, and the send ended at {at}: {why}"
                )
            }
            Answered::Returned => {
                format!(
                    "{node} returned message {message} at {}, in a poll that ended at {at}",
                    self.position()
                )
            }
        }
    }

    fn as_skipped(&self, poll: &LogAnswer) -> String {
        let LogAnswer { node, at, message, answer, .. } = self;
        let (position, message) = (self.position(), cut(message, ID));
        let verb = if *answer == Answered::Returned { "returned" } else { "acknowledged" };
        let already = if *at <= poll.asked { "had already " } else { "" };
        format!("{position} is message {message}, which {node} {already}{verb} by {at}")
    }
}

impl Overwrite {
    /// Describes the overwrite in a sentence.
    pub fn in_words(&self) -> String {
        let Overwrite { node, service, key, wrote, at, value, by, by_at } = self;
        let key = cut(key, ID);
        let [wrote, value] = cut_apart([wrote, value], ID);
        format!(
            "{node} wrote {wrote} to {key} in {service} at {at}, overwriting the {value} that {by} had written at \
             {by_at}"
        )
    }
}
