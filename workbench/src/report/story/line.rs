//! One event of a story (a run's timeline, as text), and how the event is printed.

use std::time::Duration;

use world::text::wrap;
use world::time::Time;

use super::fold::{FoldRules, Folding, Repeats};
use crate::report::handling::HandlingOrder;

/// A story's level of detail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// Shows messages and disk writes individually, one per line.
    Plain,
    /// Pairs requests with replies, shows disk operations only around kills, and stops at the failure.
    Folded(Folding),
}

/// The order of events at the same instant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    BeforeFaults,
    Fault,
    BeforeOperations,
    Operation,
    /// The rank of the message with this ID. Any node activity that the message causes has the same rank.
    Message(u64),
}

impl Rank {
    /// The rank of what a node does when it handles the message with this ID.
    pub(super) fn of_handling(id: u64, order: &HandlingOrder) -> Rank {
        // Of two lines with the same rank, an operation comes first. So it can share the next message's rank.
        Rank::Message(order.predecessor(id).map_or(id, |predecessor| predecessor + 1))
    }
}

/// Determines which lines remain when a long story is abridged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Importance {
    Ordinary,
    /// Omitted only if omitting ordinary lines is not enough.
    Notable,
    /// Part of the failure itself, and never omitted.
    Essential,
}

pub struct Line {
    pub time: Time,
    pub rank: Rank,
    pub text: String,
    /// Indented rows under the text.
    pub details: Vec<String>,
    pub importance: Importance,
    pub repeats: Repeats,
}

impl Line {
    pub fn new(time: Time, rank: Rank, text: String) -> Line {
        let (details, repeats) = Default::default();
        Line { time, rank, text, details, importance: Importance::Ordinary, repeats }
    }

    pub fn notable(time: Time, rank: Rank, text: String) -> Line {
        Line { importance: Importance::Notable, ..Line::new(time, rank, text) }
    }

    /// Merges lines with the same text into one line with a count. A timer, for example, can cause many such lines.
    pub fn counted(lines: Vec<Line>, rules: &FoldRules) -> Vec<Line> {
        let folded = rules.fold(lines, |line| (line.text.clone(), line.time, String::new()));
        folded.into_iter().map(|(line, repeats)| Line { repeats, ..line }).collect()
    }

    /// Formats the event: one row with its time and text, and then its details.
    pub fn rows(&self) -> String {
        let first = row(&self.time.to_string(), &(self.text.clone() + &self.repeats.in_words()));
        let details = self.details.iter().map(|text| indented_row("", "  ", text));
        [first].into_iter().chain(details).collect()
    }
}

/// Whether `time` is at least 1 ms after `earlier`. Smaller differences are ignored, because real processes need a
/// little time even for steps that are instant in a simulation.
pub fn is_later(time: Time, earlier: Time) -> bool {
    time.since(earlier) >= Duration::from_millis(1)
}

pub fn row(time: &str, text: &str) -> String {
    indented_row(time, "", text)
}

fn indented_row(time: &str, indent: &str, text: &str) -> String {
    let start = format!("{time:>12}  {indent}");
    wrap(&start, &" ".repeat(start.len() + 2), text)
}
