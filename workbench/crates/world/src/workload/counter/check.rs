//! The counter checker: every *final read* (a read at the end of the run) must return the sum of what was added.
//!
//! An acknowledged add must be counted. Any other add is *in doubt*: after a timeout or an error,
//! it may or may not have taken effect. So a final read is acceptable if it equals the sum of the
//! acknowledged adds plus any subset of the adds in doubt.
//!
//! ```text
//! operation   completion   acceptable sums
//! add 5       ok           5
//! add 1       info         5 to 6
//! add 3       info         5 to 6, or 8 to 9
//!
//! final reads: 6 at n0 and 8 at n1 are acceptable; 7 at n2 makes the history invalid
//! ```
//!
//! Each add in doubt can double the number of acceptable sums, so the checker stores the sums as ranges. The amounts
//! are small, so the ranges soon merge. If there are more than `MAX_RANGES` ranges, the checker fills the gaps between
//! neighbouring ranges. It may then accept a wrong sum, but it never rejects a correct sum.
//!
//! The counter only has to be eventually consistent, so only the final reads are checked. Each is checked separately,
//! so nodes may disagree about which adds in doubt took effect. A final read that did not end `ok` is ignored.
//!
//! The rules follow the checker in Maelstrom's `maelstrom.workload.pn-counter`, which also checks `g-counter`.

use std::fmt;

use crate::checker::Verdict;
use crate::names::NodeNames;
use crate::record::history::{Event, History, Kind, Value};
use crate::text::{MAX_LISTED, joined};

/// The results of the counter checker.
#[derive(Debug, Clone, PartialEq)]
pub struct CounterResults {
    /// Invalid if a final read is wrong. Earlier reads are not checked.
    pub verdict: Verdict,
    /// The final reads whose sum is not in `acceptable`.
    pub errors: Vec<WrongSum>,
    /// What the final reads returned, in the order of their completion.
    pub final_reads: Vec<i64>,
    /// How many adds were acknowledged.
    pub acknowledged: usize,
    /// How many adds have an unknown outcome, and so may or may not count.
    pub in_doubt: usize,
    /// The valid sums: the acknowledged adds plus any subset of the adds in doubt.
    pub acceptable: Vec<Range>,
    /// Whether `acceptable` also includes some invalid sums. This happens if there are too many exact ranges to store.
    pub is_lenient: bool,
}

/// A final read that returned an invalid sum.
#[derive(Debug, Clone, PartialEq)]
pub struct WrongSum {
    /// The node that was read.
    pub node: String,
    /// The read's invocation event.
    pub invocation: Event,
    /// The read's completion event.
    pub completion: Event,
    /// The sum that the read returned.
    pub value: i64,
}

/// An inclusive range of integers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Range {
    /// The lower bound.
    pub low: i64,
    /// The upper bound.
    pub high: i64,
}

impl Range {
    pub(super) fn contains(self, value: i64) -> bool {
        (self.low..=self.high).contains(&value)
    }
}

/// Writes `7` or `3 to 7`.
impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Range { low, high } if low == high => write!(f, "{low}"),
            Range { low, high } => write!(f, "{low} to {high}"),
        }
    }
}

/// Compares the final reads of `history` with what was added.
pub fn check(history: &History, nodes: &NodeNames) -> CounterResults {
    let mut sum = 0;
    let mut acknowledged = 0;
    let mut in_doubt = vec![];
    for (_, invocation, completion) in history.pairs().filter(|(_, event, _)| event.f == "add") {
        let delta = whole(invocation);
        if completion.is_some_and(|event| event.kind == Kind::Ok) {
            sum = delta.saturating_add(sum);
            acknowledged += 1;
        } else {
            // In this workload, an add may have taken effect even if the node replied with an error.
            in_doubt.push(delta);
        }
    }
    let (acceptable, is_lenient) = acceptable(sum, &in_doubt);

    let mut final_reads = vec![];
    let mut errors = vec![];
    for (node, invocation, completion) in successful_final_reads(history) {
        let value = whole(completion);
        final_reads.push(value);
        if !acceptable.iter().any(|range| range.contains(value)) {
            errors.push(WrongSum {
                node: nodes[node].to_owned(),
                invocation: invocation.clone(),
                completion: completion.clone(),
                value,
            });
        }
    }

    CounterResults {
        verdict: Verdict::from_bool(errors.is_empty()),
        errors,
        final_reads,
        acknowledged,
        in_doubt: in_doubt.len(),
        acceptable,
        is_lenient,
    }
}

/// The node, invocation and completion of each successful final read, in the order of completion.
fn successful_final_reads(history: &History) -> Vec<(usize, &Event, &Event)> {
    let mut reads = vec![];
    for (operation, invocation, completion) in history.pairs() {
        if invocation.f == "read"
            && invocation.is_final
            && let Some(completion) = completion
            && completion.kind == Kind::Ok
        {
            reads.push((operation.node, invocation, completion));
        }
    }
    reads.sort_by_key(|(_, _, completion)| completion.index);
    reads
}

/// The integer in an event: an add's delta, or the sum that a read returned.
pub fn whole(event: &Event) -> i64 {
    match &event.value {
        Value::Json(value) => value.as_i64().unwrap_or_default(),
        Value::None | Value::Text(_) | Value::Set(_) => 0,
    }
}

const MAX_RANGES: usize = 10_000;

/// Returns the acceptable sums as sorted, disjoint ranges. For example, if `sum` is 5 and `in_doubt` is `[1, 3]`, the
/// ranges are 5 to 6 and 8 to 9. Also returns whether gaps had to be filled because there were too many ranges.
pub fn acceptable(sum: i64, in_doubt: &[i64]) -> (Vec<Range>, bool) {
    let mut ranges = vec![Range { low: sum, high: sum }];
    let mut is_lenient = false;
    for delta in in_doubt {
        let moved = |Range { low, high }: &Range| Range {
            low: low.saturating_add(*delta),
            high: high.saturating_add(*delta),
        };
        let moved = ranges.iter().map(moved);
        let mut both: Vec<Range> = ranges.iter().copied().chain(moved).collect();
        both.sort();
        ranges.clear();
        for range in both {
            match ranges.last_mut() {
                Some(last) if range.low <= last.high.saturating_add(1) => {
                    last.high = last.high.max(range.high)
                }
                _ => ranges.push(range),
            }
        }
        if ranges.len() > MAX_RANGES {
            let pairs = ranges.chunks(2);
            let join = |pair: &[Range]| Range { low: pair[0].low, high: pair[pair.len() - 1].high };
            ranges = pairs.map(join).collect();
            is_lenient = true;
        }
    }
    (ranges, is_lenient)
}

impl CounterResults {
    /// The difference between `value` and the nearest valid sum: negative if `value` is too low.
    pub fn off_by(&self, value: i64) -> i128 {
        off_by(value, &self.acceptable)
    }

    /// Whether there are valid sums both below and above `value`.
    pub fn is_between(&self, value: i64) -> bool {
        let is_any =
            |holds: fn(&Range, i64) -> bool| self.acceptable.iter().any(|r| holds(r, value));
        is_any(|range, value| range.high < value) && is_any(|range, value| value < range.low)
    }

    /// The valid sums as text: `118`, `111 to 142`.
    pub fn acceptable_in_words(&self) -> String {
        in_words(&self.acceptable)
    }
}

/// The difference between `value` and the nearest number in `ranges`.
pub fn off_by(value: i64, ranges: &[Range]) -> i128 {
    if ranges.iter().any(|range| range.contains(value)) {
        return 0;
    }
    let bounds = ranges.iter().flat_map(|range| [range.low, range.high]);
    let off_by = bounds.map(|bound| i128::from(value) - i128::from(bound));
    off_by.min_by_key(|off| off.abs()).unwrap_or(0)
}

/// Formats ranges as text: `118`, `111 to 142`.
pub fn in_words(ranges: &[Range]) -> String {
    match ranges {
        [least, .., greatest] if ranges.len() > MAX_LISTED => {
            format!("{} to {}, with gaps", least.low, greatest.high)
        }
        ranges => joined(ranges.iter(), "or"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_indeterminate_add_may_or_may_not_count() {
        let ranges = |sum, in_doubt: &[i64]| {
            let (ranges, is_lenient) = acceptable(sum, in_doubt);
            assert!(!is_lenient);
            ranges.iter().map(Range::to_string).collect::<Vec<_>>().join(", ")
        };
        assert_eq!(ranges(5, &[]), "5");
        assert_eq!(ranges(5, &[0, 1]), "5 to 6");
        assert_eq!(ranges(5, &[2]), "5, 7");
        assert_eq!(ranges(5, &[2, 2]), "5, 7, 9");
        assert_eq!(ranges(5, &[-5, 4]), "0, 4 to 5, 9");
        assert_eq!(ranges(0, &[1, 2, 4, -3]), "-3 to 7");
    }

    /// These 29 powers of two give half a billion different sums.
    #[test]
    fn too_many_possible_sums_are_merged_without_losing_any() {
        let in_doubt: Vec<i64> = (1..=29).map(|power| 1 << power).collect();
        let (ranges, is_lenient) = acceptable(0, &in_doubt);
        assert!(is_lenient && ranges.len() <= MAX_RANGES, "{} ranges", ranges.len());
        let is_acceptable = |sum| ranges.iter().any(|range| range.contains(sum));
        assert!((0..1 << 30).step_by(999_998).all(is_acceptable));
        assert!(!is_acceptable(-1) && !is_acceptable(1 << 30));
    }
}
