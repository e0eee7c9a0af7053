//! Describes why a key is not linearizable, in sentences and as a picture.

use std::fmt;

use super::excerpt::Excerpt;
use super::{ImpossibleAnswers, ShownOperation};
use crate::json::value::JsonValue;
use crate::record::partitions::PartitionRecord;
use crate::text::{counted, joined};
use crate::time::Time;
use crate::workload::explanation::{Bar, Bars, Cited, Focus, FocusMessages, Paragraph, Reason};
use crate::workload::lin_kv::check::key_history::KeyAction;

/// An explanation describes at most this many indeterminate writes, and at most this many rejected writes.
const MAX_DOUBTS: usize = 3;

impl ShownOperation {
    /// Describes the operation with its times: `write 1 at n0 (0.100 s to 0.101 s)`.
    pub(in crate::workload::lin_kv) fn with_times(&self) -> String {
        let asked = self.invoked_at();
        match self.ended.map(|ended| self.notation.time(ended)) {
            Some(ended) if ended != asked => format!("{self} ({asked} to {ended})"),
            _ => format!("{self} ({asked})"),
        }
    }

    fn invoked_at(&self) -> String {
        self.notation.time(self.asked)
    }
}

/// Writes the action and the node: `write 1 at n0`.
impl fmt::Display for ShownOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let show = |value| self.notation.value(value);
        match &self.action {
            KeyAction::Read(Some(value)) => write!(f, "read {}", show(value))?,
            KeyAction::Read(None) => write!(f, "read")?,
            KeyAction::ReadNothing if self.notation.is_imported() => write!(f, "read nil")?,
            KeyAction::ReadNothing => write!(f, "read nothing")?,
            KeyAction::Write(value) => write!(f, "write {}", show(value))?,
            KeyAction::Cas { from, to } => write!(f, "cas {} to {}", show(from), show(to))?,
        }
        write!(f, " at {}", self.node)
    }
}

impl Reason for ImpossibleAnswers {
    fn noun(&self) -> &'static str {
        "contradiction"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let statement = format!("{} is not linearizable", self.failing.notation.register(self.key));
        let mut paragraph = Paragraph::why(statement, self.failing.asked);
        paragraph.lines = match &self.excerpt {
            None => self.all_answers(),
            Some(excerpt) => self.some_answers(excerpt),
        };
        let [in_doubt, refused] = [&self.in_doubt, &self.refused].map(|writes| {
            let is_needed = |write: &&ShownOperation| {
                self.shown().any(|shown| shown.action.needs() == write.action.writes())
            };
            writes.iter().filter(is_needed).collect::<Vec<_>>()
        });
        for doubt in in_doubt.iter().take(MAX_DOUBTS) {
            let asked = doubt.invoked_at();
            let failure = doubt.failure.as_deref().unwrap_or("no answer");
            paragraph.line(format!(
                "{doubt}, invoked at {asked}, got {failure}: it may have taken effect once, at any later time, or never"
            ));
        }
        for refused in refused.iter().take(MAX_DOUBTS) {
            let (asked, failure) =
                (refused.invoked_at(), refused.failure.as_deref().unwrap_or_default());
            paragraph.line(format!(
                "{refused}, invoked at {asked}, got {failure}: a definite error guarantees that the operation \
                 took no effect"
            ));
        }
        let more = [&in_doubt, &refused].map(|all| all.len().saturating_sub(MAX_DOUBTS));
        if more != [0, 0] {
            paragraph.line(format!("and {} more like these", more[0] + more[1]));
        }
        paragraph.bars = Some(self.bars());
        paragraph
    }

    fn focus(&self) -> Focus {
        let answers = self.shown().chain(&self.order).filter_map(ShownOperation::reply);
        let words = format!("what nodes returned for key {}", self.key);
        Focus { words, messages: FocusMessages::Answers(answers.collect()) }
    }

    fn cited(&self) -> Vec<Cited> {
        let ended = self.shown().chain(&self.order).filter(|operation| operation.ended.is_some());
        ended.map(|operation| Cited::Operation(operation.invoked)).collect()
    }

    /// The nodes whose outages may explain the contradiction. A node can lose a write at any time, so any outage before
    /// the failing operation is relevant.
    fn suspects(&self) -> Vec<(String, Time)> {
        let spans =
            self.shown().map(|operation| (&operation.node, [operation.asked, self.failing.asked]));
        let ends = spans.flat_map(|(node, times)| times.map(|time| (node.clone(), time)));
        ends.chain(self.failing.reply()).collect()
    }
}

fn list<'a>(operations: impl Iterator<Item = &'a ShownOperation>) -> String {
    joined(operations.map(ShownOperation::with_times), "and")
}

impl ImpossibleAnswers {
    fn shown(&self) -> impl Iterator<Item = &ShownOperation> {
        let (answers, failing) = match &self.excerpt {
            None => (&self.answers[..], None),
            Some(Excerpt::Overwritten(answers)) => (&answers[..], Some(&self.failing)),
            Some(Excerpt::Recent(answers)) => (&answers[..], Some(&self.failing)),
        };
        answers.iter().chain(failing)
    }

    /// The value that the failing operation observed in the key.
    fn found(&self) -> String {
        let value = self.failing.action.needs();
        value.map_or_else(|| "nil".to_owned(), |value| self.failing.notation.value(value))
    }

    fn all_answers(&self) -> Vec<String> {
        let ImpossibleAnswers { answers, one_by_one, only_source, refused, .. } = self;
        let list = list(answers.iter());
        let mut lines = vec![match answers.len() {
            1 => {
                let but = if refused.is_empty() { "" } else { ", except in failed requests" };
                format!("{list}: no client had written {} to the key by then{but}", self.found())
            }
            _ => format!("these cannot all be true: {list}"),
        }];
        if *one_by_one && answers.len() > 1 {
            let all = if answers.len() == 2 { "the second" } else { "each" };
            let before = if answers.len() == 2 { "the first" } else { "the previous one" };
            lines.push(format!("{all} started after {before} had completed"));
        }
        let only_source = only_source.iter().map(|value| self.failing.notation.value(value));
        lines.extend(
            only_source.map(|value| format!("no other operation can have written {value}")),
        );
        lines.extend(self.omitted_sources.last().map(|last| {
            format!(
                "not shown: {} of the observed values, such as {}; they don't explain these results in any order",
                counted(self.omitted_sources.len(), "other write"),
                last.with_times()
            )
        }));
        lines
    }

    fn some_answers(&self, excerpt: &Excerpt<ShownOperation>) -> Vec<String> {
        let all = counted(self.answers.len(), "operation");
        match excerpt {
            Excerpt::Overwritten(_) => vec![
                format!("these cannot all be true: {}", list(self.shown())),
                "each started after the previous one had completed".to_owned(),
                format!(
                    "not shown: any other write of {}, which had completed even earlier",
                    self.found()
                ),
            ],
            Excerpt::Recent(recent) => vec![
                format!("no order of the operations explains {}", self.failing.with_times()),
                format!("it conflicts with operations such as {}", list(recent.iter())),
                match self.failing.notation.is_imported() {
                    true => format!(
                        "not shown: the rest of the contradiction; --explain-all lists all {all}"
                    ),
                    false => format!(
                        "not shown: the rest of the contradiction; results.json lists all {all}"
                    ),
                },
            ],
        }
    }

    fn bars(&self) -> Bars {
        let bar = |operation: &ShownOperation| Bar {
            words: operation.to_string(),
            from: operation.asked,
            to: operation.ended,
            moment: operation.effect,
        };
        let note = format!(
            "Key {}, from top to bottom in the longest order that explains all results but the last. A dot is the \
             moment at which an operation may have taken effect. The last one has none.",
            self.key
        );
        let bars = self.order.iter().chain([&self.failing]).map(bar).collect();
        Bars { note, bars }
    }
}
