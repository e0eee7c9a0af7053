//! Why no order explains a key: the fewest answers that cannot all be true, and what may have happened besides.

use std::fmt;

use serde::Serialize;

use super::contradiction::{UnexplainedAnswers, find};
use super::key_history::{KeyAction, KeyOperation, by_key};
use crate::json_key::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::record::partitions::PartitionRecord;
use crate::text::joined;
use crate::time::Time;
use crate::workload::explanation::{
    Bar, Bars, Focus, FocusMessages, MAX_EXPLAINED, Paragraph, Reason, got,
};

/// How many operations of an order are shown: the last ones.
const MAX_SHOWN: usize = 10;

/// How many operations are named that may have taken effect, or were refused.
const MAX_DOUBTS: usize = 3;

/// How many operations are named that wrote what one of the answers found, if they do not matter otherwise.
const MAX_SOURCES: usize = 2;

/// Answers about a key that cannot all be true, whatever else happened to it.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct ImpossibleAnswers {
    /// The key.
    pub key: i64,
    /// The answers, in the order in which they were asked for.
    pub answers: Vec<ToldOperation>,
    /// Whether each was asked for after the one before had come.
    pub one_by_one: bool,
    /// What one of them found there and nothing but other answers among them had written, if anything.
    pub only_source: Option<JsonValue>,
    /// What may have taken effect at any time, or never, and would have written what one of them found there.
    pub in_doubt: Vec<ToldOperation>,
    /// What was refused, and would have written what one of them found there, though nothing else did.
    pub refused: Vec<ToldOperation>,
    /// The last operations of the longest order that explains all answers but the last.
    pub order: Vec<ToldOperation>,
}

/// An operation on a key, as it is told.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct ToldOperation {
    /// The node that was asked.
    pub node: String,
    /// What it was asked for, or answered.
    pub action: KeyAction,
    /// When it was asked.
    pub asked: Time,
    /// When the operation ended, if it did.
    pub ended: Option<Time>,
    /// Why it did not end well, if it did not: `error 11`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// When it may have taken effect at the earliest, in an order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effect: Option<Time>,
}

/// Explains each of those `keys`, the first of them.
pub fn explain(
    keys: &[i64],
    max_steps: u64,
    nodes: &NodeNames,
    history: &History,
) -> Vec<ImpossibleAnswers> {
    let mut histories = by_key(history);
    let histories = keys.iter().take(MAX_EXPLAINED).filter_map(|key| histories.remove_entry(key));
    let explained = histories.filter_map(|(key, operations)| {
        Some(ImpossibleAnswers::new(key, &operations, find(&operations, max_steps)?, nodes))
    });
    explained.collect()
}

impl ImpossibleAnswers {
    fn new(
        key: i64,
        operations: &[KeyOperation],
        UnexplainedAnswers { mut answers, order }: UnexplainedAnswers,
        nodes: &NodeNames,
    ) -> ImpossibleAnswers {
        let told = |place: &usize| ToldOperation::new(&operations[*place], nodes);
        let last = answers.iter().map(|place| operations[*place].end()).max().unwrap_or_default();
        let needed: Vec<&JsonValue> =
            answers.iter().filter_map(|place| operations[*place].action.needs()).collect();
        // What would have written a value that was found there, before the last answer.
        let writers = |value: &[&JsonValue], kind: Kind| -> Vec<usize> {
            let is_writer = |place: &usize| {
                let operation = &operations[*place];
                let wrote = operation.action.writes().is_some_and(|wrote| value.contains(&wrote));
                wrote && operation.ending() == kind && operation.invocation.index < last
            };
            (0..operations.len()).filter(is_writer).collect()
        };
        let mut sources = writers(&needed, Kind::Ok);
        sources.retain(|place| !answers.contains(place));
        if sources.len() <= MAX_SOURCES {
            answers.extend(sources);
            answers.sort_unstable();
        }
        let is_source = |value: &&JsonValue| {
            let written = writers(&[*value], Kind::Ok);
            writers(&[*value], Kind::Info).is_empty()
                && !written.is_empty()
                && written.iter().all(|place| answers.contains(place))
        };
        let is_written = |value: &&JsonValue| {
            [Kind::Ok, Kind::Info].iter().any(|kind| !writers(&[*value], *kind).is_empty())
        };
        let unwritten: Vec<&JsonValue> =
            needed.iter().copied().filter(|value| !is_written(value)).collect();
        // Each operation took effect once it had begun, and all before it had taken effect.
        let mut now = Time::ZERO;
        let mut order: Vec<ToldOperation> = order.iter().map(told).collect();
        for operation in &mut order {
            now = now.max(operation.asked);
            operation.effect = Some(now);
        }
        ImpossibleAnswers {
            key,
            one_by_one: answers
                .windows(2)
                .all(|pair| operations[pair[0]].end() < operations[pair[1]].invocation.index),
            only_source: needed.iter().rev().find(|value| is_source(value)).copied().cloned(),
            in_doubt: writers(&needed, Kind::Info).iter().map(told).collect(),
            refused: writers(&unwritten, Kind::Fail).iter().map(told).collect(),
            answers: answers.iter().map(told).collect(),
            order: order.split_off(order.len().saturating_sub(MAX_SHOWN)),
        }
    }
}

impl ToldOperation {
    fn new(operation: &KeyOperation, nodes: &NodeNames) -> ToldOperation {
        let failure = operation.completion.and_then(|event| event.failure.as_ref());
        ToldOperation {
            node: nodes[operation.node].to_owned(),
            action: operation.action.clone(),
            asked: operation.invocation.time,
            ended: operation.completion.map(|event| event.time),
            failure: failure.map(got),
            effect: None,
        }
    }

    /// `write 1 at n0 (0.100 s to 0.101 s)`
    fn with_times(&self) -> String {
        let asked = self.asked.to_string();
        match self.ended.map(|ended| ended.to_string()) {
            Some(ended) if ended != asked => format!("{self} ({asked} to {ended})"),
            _ => format!("{self} ({asked})"),
        }
    }
}

/// `write 1 at n0`
impl fmt::Display for ToldOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.action {
            KeyAction::Read(Some(value)) => write!(f, "read {value}")?,
            KeyAction::Read(None) => write!(f, "read")?,
            KeyAction::Write(value) => write!(f, "write {value}")?,
            KeyAction::Cas { from, to } => write!(f, "cas {from} to {to}")?,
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
        let ImpossibleAnswers { key, answers, one_by_one, only_source, in_doubt, refused, .. } =
            self;
        let heading = format!("Why no order explains the answers about key {key}");
        let at = answers.last().map_or(Time::ZERO, |answer| answer.asked);
        let mut paragraph = Paragraph::new(heading, at);
        let list = joined(answers.iter().map(ToldOperation::with_times), "and");
        paragraph.line(match answers.as_slice() {
            [answer] => {
                let found = answer.action.needs().map_or_else(String::new, JsonValue::to_string);
                let written = if refused.is_empty() { "ever written" } else { "written" };
                let but = if refused.is_empty() { "" } else { ", but for what was refused" };
                format!("{list}: no client had {written} {found} to it{but}")
            }
            _ => format!("these cannot all be true: {list}"),
        });
        if *one_by_one && answers.len() > 1 {
            let all = if answers.len() == 2 { "the second" } else { "each" };
            let before = if answers.len() == 2 { "the first" } else { "the one before" };
            paragraph.line(format!("{all} was asked for after {before} had been answered"));
        }
        if let Some(value) = only_source {
            paragraph.line(format!("nothing else can have put {value} there"));
        }
        for doubt in in_doubt.iter().take(MAX_DOUBTS) {
            let asked = doubt.asked;
            let failure = doubt.failure.as_deref().unwrap_or("no answer");
            paragraph.line(format!(
                "{doubt}, asked at {asked}, got {failure}: it may have taken effect once, at any time since, or never"
            ));
        }
        for refused in refused.iter().take(MAX_DOUBTS) {
            let (asked, failure) = (refused.asked, refused.failure.as_deref().unwrap_or_default());
            paragraph.line(format!(
                "{refused}, asked at {asked}, got {failure}: what gets such an error must never take effect"
            ));
        }
        let more = [in_doubt, refused].map(|all| all.len().saturating_sub(MAX_DOUBTS));
        if more != [0, 0] {
            paragraph.line(format!("and {} more like these", more[0] + more[1]));
        }
        paragraph.bars = Some(self.bars());
        paragraph
    }

    fn focus(&self) -> Focus {
        let told = self.answers.iter().chain(&self.order);
        let answers = told.filter_map(|told| Some((told.node.clone(), told.ended?)));
        let words = format!("what nodes answered about key {}", self.key);
        Focus { words, messages: FocusMessages::Answers(answers.collect()) }
    }
}

impl ImpossibleAnswers {
    fn bars(&self) -> Bars {
        let bar = |told: &ToldOperation| Bar {
            words: told.to_string(),
            from: told.asked,
            to: told.ended,
            moment: told.effect,
        };
        let note = format!(
            "Key {}, from top to bottom in the longest order that explains all answers but the last. A dot is the \
             moment at which an operation may have taken effect. The last one has none.",
            self.key
        );
        let bars = self.order.iter().chain(self.answers.last()).map(bar).collect();
        Bars { note, bars }
    }
}
