//! Judges each key by itself, as Jepsen does with Knossos: a history is linearizable if that of each key is.

pub mod key_history;
mod knossos;
pub mod search;

use std::collections::BTreeMap;

use self::key_history::{KeyOperation, by_key};
use self::search::{SearchOutcome, search};
use crate::arrange::Gather;
use crate::checker::Verdict;
use crate::edn::Edn;
use crate::record::history::History;

/// Which keys are linearizable.
#[derive(Debug, Clone, PartialEq)]
pub struct LinKvResults {
    /// What is known of each key.
    pub keys: BTreeMap<i64, KeyResults>,
    /// How many steps the search for an order may take, for each key.
    pub max_steps: u64,
}

/// Whether there is an order that explains all results of a key.
#[derive(Debug, Clone, PartialEq)]
pub struct KeyResults {
    /// Unknown if the search took too many steps.
    pub verdict: Verdict,
    /// How many operations there are.
    pub operations: usize,
    /// What Knossos would say of it.
    pub analysis: Edn,
}

/// Judges every key of `history`.
pub fn check(history: &History, max_steps: u64) -> LinKvResults {
    let keys = by_key(history).into_iter();
    LinKvResults { keys: keys.map(|(key, all)| (key, judge(&all, max_steps))).gather(), max_steps }
}

fn judge(operations: &[KeyOperation], max_steps: u64) -> KeyResults {
    let (verdict, analysis) = match search(operations, max_steps) {
        SearchOutcome::Linearizable(held) => (Verdict::Valid, knossos::linearizable(held)),
        SearchOutcome::Stuck(stuck) => (Verdict::Invalid, knossos::stuck(&stuck, operations)),
        SearchOutcome::GivenUp => (Verdict::Unknown, knossos::given_up()),
    };
    KeyResults { verdict, operations: operations.len(), analysis }
}
