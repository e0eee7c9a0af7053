//! Explains why a guarantee was violated: as data for `results.json`, and as text for people.

pub(super) mod attempt_notes;
pub(super) mod clock_notes;
mod outage_notes;

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use super::grid::Grid;
use crate::compact::{CollectCompact, IndexSet};
use crate::json::value::JsonValue;
use crate::record::history::Failure;
use crate::record::outages::Outage;
use crate::record::partitions::PartitionRecord;
use crate::text::{counted, joined, wrap};
use crate::time::Time;

/// How many violations are explained. The rest are only counted.
pub const MAX_EXPLAINED: usize = 1_000;

/// How many items [`keep_ends`] keeps at each end of a long list.
pub const ENDS: usize = 4;

/// How many violations are explained in the summary.
const MAX_SHOWN: usize = 3;

/// The maximum number of sentences in a paragraph, excluding outage notes. Extra sentences are cut from the middle.
const MAX_LINES: usize = 30;

const LEGEND: &str = "(· is an empty cell, and ! marks an inconsistency)";

/// The explanation of one violation: what happened to a value, an ID, an echo, …
pub trait Reason: Any + fmt::Debug + Send + Sync {
    /// The kind of violation, as a singular noun: `lost value`.
    fn noun(&self) -> &'static str;

    /// The facts, for `results.json`. Times are nanoseconds since the start of the main phase.
    fn to_json(&self) -> JsonValue;

    /// Describes the violation. `partitions` are the run's network partitions.
    fn in_words(&self, partitions: &[PartitionRecord]) -> Paragraph;

    /// What a picture of the violation should show.
    fn focus(&self) -> Focus;

    /// The operations that `in_words` cites. A node and a time don't identify an operation, because many can share both.
    /// If the list is empty, a report shows all operations at the moments in [`Reason::focus`].
    fn cited(&self) -> Vec<Cited> {
        vec![]
    }

    /// The nodes that may have caused the violation by being killed or paused. Return an empty list if `in_words`
    /// already describes these outages.
    ///
    /// Each node is paired with a cutoff time, such as the time of a read that missed a value. Outages that start after
    /// the cutoff are ignored.
    fn suspects(&self) -> Vec<(String, Time)> {
        self.focus().operations()
    }

    /// The keys that the violation's transactions read or write.
    fn keys(&self) -> Vec<String> {
        vec![]
    }

    /// The subset of [`Reason::keys`] on which the violation happens.
    fn deciding_keys(&self) -> Vec<String> {
        vec![]
    }

    /// The node and the start of each outage that `in_words` describes.
    fn described_outages(&self) -> Vec<(String, Time)> {
        vec![]
    }
}

/// A violation, with notes about its causes. The notes appear in the paragraph, but not in the JSON.
#[derive(Debug)]
pub struct Explained {
    /// The violation.
    pub reason: Box<dyn Reason>,
    /// Sentences that follow the reason's own.
    pub notes: Vec<String>,
    /// The time of the cause, if only the notes name it.
    pub at: Option<Time>,
}

impl Explained {
    pub(crate) fn new(reason: impl Reason, notes: impl IntoIterator<Item = String>) -> Explained {
        Explained { reason: Box::new(reason), notes: notes.into_iter().collect(), at: None }
    }

    /// Describes the violation and its causes. `partitions` are the run's network partitions.
    pub fn in_words(&self, partitions: &[PartitionRecord]) -> Paragraph {
        let mut paragraph = self.reason.in_words(partitions);
        paragraph.lines.extend(self.notes.iter().cloned());
        paragraph.at = self.at.unwrap_or(paragraph.at);
        paragraph
    }

    /// The reason, if its type is `R`.
    pub fn reason_as<R: Reason>(&self) -> Option<&R> {
        (&*self.reason as &dyn Any).downcast_ref()
    }
}

impl<R: Reason> From<R> for Explained {
    fn from(reason: R) -> Explained {
        Explained::new(reason, [])
    }
}

/// An operation that an explanation cites, identified by the index of its invocation in the history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cited {
    /// An operation that is part of the violation.
    Operation(usize),
    /// A `poll` that is cited for the `commit_offsets` request which ends it.
    Commit(usize),
    /// A final read that reveals what earlier operations have done.
    FinalRead(usize),
}

/// What a picture of a violation shows.
#[derive(Debug, Clone, PartialEq)]
pub struct Focus {
    /// A caption: `what happened to value 17`.
    pub words: String,
    /// The messages to show, along with their requests and replies.
    pub messages: FocusMessages,
}

impl Focus {
    /// The node and the time of each operation in the picture. Empty if the focus names no nodes.
    fn operations(self) -> Vec<(String, Time)> {
        match self.messages {
            FocusMessages::AskedAt(nodes)
            | FocusMessages::Answers(nodes)
            | FocusMessages::Replies(_, nodes) => nodes,
            FocusMessages::Value(_) | FocusMessages::Requests(..) => vec![],
        }
    }
}

/// Which messages a picture shows.
#[derive(Debug, Clone, PartialEq)]
pub enum FocusMessages {
    /// The messages that carry this broadcast value.
    Value(usize),
    /// The client requests that have this content and were sent at these times.
    Requests(JsonValue, Vec<Time>),
    /// The client requests that were sent to these nodes at these times.
    AskedAt(Vec<(String, Time)>),
    /// The replies that have this content and were sent to clients. Each is identified by its node and arrival time.
    Replies(JsonValue, Vec<(String, Time)>),
    /// Replies to clients, whatever their content, each identified by its node and its arrival time.
    Answers(Vec<(String, Time)>),
}

/// The explanations for a run: `explanation` in `results.json`.
#[derive(Debug, Default)]
pub struct Explanation {
    /// The first violations, 1,000 at most.
    pub reasons: Vec<Explained>,
    /// How many violations didn't fit in `reasons`, by kind. Each kind is named by its `Reason::noun`.
    pub unexplained: Vec<(&'static str, usize)>,
    /// The outages of the run.
    pub outages: Vec<Outage>,
    /// Sentences that end the first paragraph. They say what the kills did to the nodes and their disks.
    pub kill_notes: Vec<String>,
}

/// An explanation in sentences.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Paragraph {
    /// What is explained: `Why value 17 was lost`.
    pub heading: String,
    /// The heading as a statement: `value 17 was lost`. `None` for a heading such as the name of an anomaly.
    pub statement: Option<String>,
    /// The sentences of the explanation.
    pub lines: Vec<String>,
    /// A table that illustrates the explanation, if there is one.
    pub grid: Option<Grid>,
    /// The time in the run that the user should look at first.
    pub at: Time,
    /// The broadcast value that a replay should follow, starting at `at`.
    pub value: Option<usize>,
    /// A timeline of the operations involved, if there is one.
    pub bars: Option<Bars>,
    /// The explanation as boxes and arrows. Empty if there is no such picture.
    pub boxes: Vec<TextBox>,
}

/// A timeline that shows operations as bars.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bars {
    /// What the picture shows, and how to read it.
    pub note: String,
    /// The operations, from top to bottom.
    pub bars: Vec<Bar>,
}

/// An operation in a picture.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bar {
    /// The bar's label.
    pub words: String,
    /// When the operation started.
    pub from: Time,
    /// When the operation ended, if it did.
    pub to: Option<Time>,
    /// When the operation took effect. `None` if no such moment was found, in which case the bar is highlighted.
    pub moment: Option<Time>,
}

/// A box in a diagram, and the arrow that leaves it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TextBox {
    /// What the box represents.
    pub title: String,
    /// The lines of text in the box.
    pub lines: Vec<String>,
    /// The label of the arrow to the next box. The last box's arrow leads to the first.
    pub arrow: Option<String>,
}

impl Explanation {
    /// Keeps the first [`MAX_EXPLAINED`] reasons. The argument `counts` gives the total for each kind of violation,
    /// such as `("lost value", 1500)`. Both arguments must list the kinds in the same order.
    pub fn new<R: Into<Explained>>(
        reasons: impl IntoIterator<Item = R>,
        counts: impl IntoIterator<Item = (&'static str, usize)>,
    ) -> Explanation {
        let reasons = reasons.into_iter().take(MAX_EXPLAINED).map(R::into).collect();
        let unexplained = count_by_noun(counts, MAX_EXPLAINED..usize::MAX);
        Explanation { reasons, unexplained, ..Explanation::default() }
    }

    /// The reasons whose type is `R`.
    pub fn of<R: Reason>(&self) -> Vec<&R> {
        self.reasons.iter().filter_map(Explained::reason_as).collect()
    }

    /// Whether there is nothing to explain.
    pub fn is_empty(&self) -> bool {
        self.reasons.is_empty()
    }

    /// The entry in `results.json`. It has the key `reasons`, and also `unexplained` if that list is not empty.
    pub fn to_json(&self) -> JsonValue {
        let reasons = self.reasons.iter().map(|explained| explained.reason.to_json());
        let mut json = BTreeMap::new();
        json.insert("reasons", JsonValue::of(&reasons.collect::<Vec<_>>()));
        if !self.unexplained.is_empty() {
            let unexplained = self.unexplained.iter();
            let entries = unexplained.map(|(noun, count)| (noun.replace(' ', "-"), count));
            json.insert("unexplained", JsonValue::of(&entries.collect_compact::<BTreeMap<_, _>>()));
        }
        JsonValue::of(&json)
    }

    /// Formats the first three explanations as paragraphs, each after a blank line, and counts the rest. `partitions`
    /// are the run's network partitions.
    pub fn in_words(&self, partitions: &[PartitionRecord]) -> String {
        let paragraphs = self.paragraphs(partitions).take(MAX_SHOWN);
        let text: String = paragraphs.map(|paragraph| paragraph.wrapped()).collect();
        match self.not_shown(MAX_SHOWN) {
            Some(not_shown) => text + "\n" + &wrap("", "  ", &not_shown),
            None => text,
        }
    }

    /// Every explanation, in order.
    pub fn paragraphs(&self, partitions: &[PartitionRecord]) -> impl Iterator<Item = Paragraph> {
        self.reasons.iter().enumerate().map(|(index, explained)| {
            let mut paragraph = explained.in_words(partitions);
            // A table of one column only repeats the sentences.
            paragraph.grid.take_if(|grid| grid.columns.len() < 2);
            let lines = &mut paragraph.lines;
            if lines.len() > MAX_LINES {
                let middle = MAX_LINES / 2..lines.len() - MAX_LINES / 3;
                let mark = not_shown(middle.len(), "more line");
                lines.splice(middle, mark);
            }
            let suspects = explained.reason.suspects();
            let notes = if index == 0 { &self.kill_notes[..] } else { &[] };
            lines.extend(outage_notes::describe(&self.outages, &suspects, paragraph.at, notes));
            paragraph
        })
    }

    /// The node and the start of each outage that the first paragraph describes.
    pub fn described_outages(&self, partitions: &[PartitionRecord]) -> Vec<(String, Time)> {
        let Some(first @ Explained { reason, .. }) = self.reasons.first() else { return vec![] };
        let at = first.in_words(partitions).at;
        let (described, _) = outage_notes::choose(&self.outages, &reason.suspects(), at, &[]);
        described.into_iter().map(Outage::start).chain(reason.described_outages()).collect()
    }

    /// The node and the start of each outage that the first paragraph describes or counts, if it ends with these `notes`.
    /// The outages that are only counted come last.
    pub fn mentioned_outages(
        &self,
        partitions: &[PartitionRecord],
        notes: &[String],
    ) -> Vec<(String, Time)> {
        let Some(first @ Explained { reason, .. }) = self.reasons.first() else { return vec![] };
        let at = first.in_words(partitions).at;
        let (described, omitted) =
            outage_notes::choose(&self.outages, &reason.suspects(), at, notes);
        let noted = self.outages.iter().filter(|outage| notes.contains(&outage.in_words()));
        let mut mentioned = reason.described_outages();
        mentioned.extend(noted.chain(described).chain(omitted).map(Outage::start));
        mentioned
    }

    /// Summarises the violations that weren't displayed: `Not shown: 13 lost values; see results.json`.
    /// `shown` is the number of violations that were displayed. Returns `None` if there are no others.
    pub fn not_shown(&self, shown: usize) -> Option<String> {
        let counts = self.counts(shown..usize::MAX);
        let hint = match self.unexplained.is_empty() {
            true => "see results.json".to_owned(),
            false => format!("results.json explains the first {MAX_EXPLAINED}"),
        };
        (!counts.is_empty()).then(|| format!("Not shown: {counts}; {hint}"))
    }

    /// Counts how many violations of each kind are in the range `positions`: `13 lost values and 89 incomplete values`.
    /// Positions start at 0, and the violations in `reasons` come before the violations in `unexplained`.
    pub fn counts(&self, positions: Range<usize>) -> String {
        let explained = self.reasons.iter().map(|explained| (explained.reason.noun(), 1));
        let unexplained = self.unexplained.iter().copied();
        let counts = count_by_noun(explained.chain(unexplained), positions);
        joined(counts.into_iter().map(|(noun, count)| counted(count, noun)), "and")
    }
}

/// Numbers all violations from 0, group by group. Then counts how many of each kind are in the given range.
fn count_by_noun(
    groups: impl IntoIterator<Item = (&'static str, usize)>,
    positions: Range<usize>,
) -> Vec<(&'static str, usize)> {
    let mut position = 0;
    let mut counts: Vec<(&str, usize)> = vec![];
    for (noun, count) in groups {
        let end = position + count;
        let inside = end.min(positions.end).saturating_sub(position.max(positions.start));
        position = end;
        match counts.iter_mut().find(|(other, _)| *other == noun) {
            _ if inside == 0 => {}
            Some((_, sum)) => *sum += inside,
            None => counts.push((noun, inside)),
        }
    }
    counts
}

impl Paragraph {
    /// A paragraph with no sentences yet.
    pub fn new(heading: String, at: Time) -> Paragraph {
        Paragraph {
            heading,
            statement: None,
            lines: vec![],
            grid: None,
            at,
            value: None,
            bars: None,
            boxes: vec![],
        }
    }

    /// A paragraph that explains why `statement` is true.
    pub fn why(statement: String, at: Time) -> Paragraph {
        let paragraph = Paragraph::new(format!("Why {statement}"), at);
        Paragraph { statement: Some(statement), ..paragraph }
    }

    /// A paragraph that tells how `statement` came true.
    pub fn how(statement: String, at: Time) -> Paragraph {
        let paragraph = Paragraph::new(format!("How {statement}"), at);
        Paragraph { statement: Some(statement), ..paragraph }
    }

    /// Adds a sentence.
    pub fn line(&mut self, text: String) {
        self.lines.push(text);
    }

    /// The statement, or else the name of the anomaly.
    pub fn problem(&self) -> &str {
        self.statement.as_deref().unwrap_or(self.heading.trim_start_matches("The "))
    }

    /// The paragraph for a terminal, after an empty line.
    pub fn wrapped(&self) -> String {
        let lines = self.lines.iter().map(|line| wrap("  ", "    ", line));
        let grid = self.grid.iter().map(|grid| format!("{grid}{LEGEND}")).collect::<String>();
        let grid = grid.lines().map(|line| format!("    {line}\n"));
        let text = lines.chain(grid).collect::<String>();
        format!("\n{}{text}", wrap("", "  ", &self.heading))
    }
}

/// Says how many items were omitted: `not shown: 2 more nodes`. Returns `None` if `count` is zero.
pub(crate) fn not_shown(count: usize, noun: &str) -> Option<String> {
    (count > 0).then(|| format!("not shown: {}", counted(count, noun)))
}

/// The first `max` lines, followed by a count of the others, if there are any.
pub(crate) fn abridged(
    mut lines: impl Iterator<Item = String>,
    max: usize,
    noun: &str,
) -> Vec<String> {
    let mut shown: Vec<String> = lines.by_ref().take(max).collect();
    shown.extend(not_shown(lines.count(), noun));
    shown
}

/// Moves the first item of each kind to the front, so that one kind of violation can't crowd out the others.
pub(crate) fn one_of_each_first<T>(items: Vec<T>, kind: impl Fn(&T) -> &'static str) -> Vec<T> {
    let mut seen = IndexSet::default();
    let (mut first, others): (Vec<T>, Vec<T>) =
        items.into_iter().partition(|item| seen.insert(kind(item)));
    first.extend(others);
    first
}

/// A short name for the failure that a client got: `error 11`.
pub fn got(failure: &Failure) -> String {
    match failure {
        Failure::Malformed { .. } => "an answer that does not fit".to_owned(),
        Failure::Timeout | Failure::Reply { .. } => failure.name(),
    }
}

/// Inserts `item` into the sorted list `kept`. Only the first [`ENDS`] and the last `ENDS` items remain.
pub fn keep_ends<T: Ord>(kept: &mut Vec<T>, item: T) {
    let position = kept.partition_point(|other| *other <= item);
    kept.insert(position, item);
    if kept.len() > 2 * ENDS {
        kept.remove(ENDS);
    }
}

#[cfg(test)]
mod tests {
    use super::{Explanation, keep_ends};
    use crate::workload::WrongEcho;

    #[test]
    fn reasons_with_the_same_noun_are_counted_together() {
        let counts = [("stale read", 1_500), ("long fork", 2), ("stale read", 3)];
        let explanation = Explanation::new::<WrongEcho>([], counts);
        assert_eq!(explanation.unexplained, [("stale read", 503), ("long fork", 2)]);
    }

    #[test]
    fn the_first_and_last_items_are_kept_in_any_insertion_order() {
        for step in [1, 3, 7, 19] {
            let mut kept = vec![];
            (0..20).for_each(|index| keep_ends(&mut kept, index * step % 20));
            assert_eq!(kept, [0, 1, 2, 3, 16, 17, 18, 19], "in steps of {step}");
        }
    }
}
