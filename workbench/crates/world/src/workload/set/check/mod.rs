//! The checks for workloads whose clients add values to a set and read them back.

mod incomplete;
pub(super) mod odd_reads;
pub(super) mod set_full;

use self::odd_reads::OddReads;
use self::set_full::SetFullResults;
use crate::checker::Verdict;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::outages::outages;

/// The results of the set checks.
#[derive(Debug, Clone, PartialEq)]
pub struct ValuesResults {
    /// The outcome of each value, by the rules of Jepsen's `set-full`.
    pub set_full: SetFullResults,
    /// The acknowledged values that are missing from final reads, by node. Each node's values are in ascending order.
    pub incomplete: Vec<(String, Vec<usize>)>,
    /// Whether `--strict` is on. It requires that final reads contain every acknowledged value, and that reads return
    /// only values that a client had sent. Maelstrom checks neither rule.
    pub strict: bool,
    /// Whether any node was down or paused. If so, every node's final read must be complete, even without `--strict`.
    pub had_outages: bool,
    /// The nodes whose final reads all failed. Such a node makes the run invalid. Empty unless `had_outages` is true.
    pub unread: Vec<String>,
    /// Duplicate, mistyped or unknown values in reads, by node.
    pub odd_reads: Vec<(String, OddReads)>,
}

impl ValuesResults {
    /// Combines the verdict of `set_full` with the extra rules for `strict` and `had_outages`.
    pub fn verdict(&self) -> Verdict {
        let is_exact = self.incomplete.is_empty() && !self.has_made_up_values();
        let has_recovered = self.incomplete.is_empty() && self.unread.is_empty();
        let is_valid = (!self.strict || is_exact) && (!self.had_outages || has_recovered);
        Verdict::merge([self.set_full.verdict, Verdict::from_bool(is_valid)])
    }

    /// Whether a read returned a value that no client had sent.
    pub fn has_made_up_values(&self) -> bool {
        self.odd_reads.iter().any(|(_, odd)| !odd.never_issued.is_empty())
    }
}

/// Runs the set checks. `add` is the name of the operation that adds a value, such as `broadcast`.
/// The history must add the values 0, 1, 2, … in that order.
pub fn check(history: &History, nodes: &NodeNames, add: &str, strict: bool) -> ValuesResults {
    // A destruction counts too, because it can lose values as a kill can.
    let had_outages = !outages(history).is_empty();
    ValuesResults {
        set_full: set_full::check(history, add),
        incomplete: incomplete::find(history, nodes, add),
        strict,
        had_outages,
        unread: if had_outages { incomplete::unread(history, nodes) } else { vec![] },
        odd_reads: odd_reads::find(history, nodes, add),
    }
}
