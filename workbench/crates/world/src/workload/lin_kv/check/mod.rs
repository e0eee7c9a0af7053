//! The lin-kv checker: the operations on each key must be linearizable.
//!
//! A history is *linearizable* if each operation appears to take effect at one instant between its invocation and its
//! completion. Executing the operations on a single register, in the order of those instants, must give the results
//! that the clients saw. This history, with time running to the right, is not linearizable:
//!
//! ```text
//! process 0   |-write 1-|  |------------write 2------------|
//! process 1                   |-read: 2-|
//! process 2                                  |-read: 1-|
//! ```
//!
//! Either read alone would be legal, because it overlaps the second write. But the first read shows that the write has
//! already taken effect, so the second read is stale.
//!
//! Linearizability is a local property: a history is linearizable if each key's history is. So the checker splits the
//! history by key (`key_history`), and searches for a valid order of each key's operations (`search`).
//!
//! A failed operation (`fail`) never took effect. A write or compare-and-set with an unknown outcome (`info`) may take
//! effect at any time after its invocation, or never. A read that returned null or `key-does-not-exist` is legal only
//! before the key's first write. With `--strict=false`, it is always legal, as in Knossos (Jepsen's linearizability
//! checker), unless the run has `--no-cas` or `--consensus`.
//!
//! The problem is NP-complete in general, so a key's verdict is unknown if its search exceeds `--max-search-steps`.
//!
//! The verdicts follow Knossos, which Jepsen also runs on each key separately. The module `knossos` formats them. The
//! definition of linearizability is from Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent
//! Objects" (1990). `checker::linearizability` describes the search.

pub mod errors;
pub mod key_history;
mod knossos;
pub mod search;

use std::collections::BTreeMap;

use self::key_history::KeyAction;
use self::key_history::{KeyHistories, KeyOperation, by_key};
use self::search::{NumberedKey, SearchOutcome};
use crate::checker::Verdict;
use crate::compact::CollectCompact;
use crate::edn::Edn;
use crate::record::history::History;

/// The results of the lin-kv checker.
#[derive(Debug, Clone, PartialEq)]
pub struct LinKvResults {
    /// The result for each key.
    pub keys: BTreeMap<i64, KeyResults>,
    /// The step limit for each key's search.
    pub max_steps: u64,
    /// Whether every violation depends on a read that found no value, which Maelstrom ignores.
    pub has_only_missing_keys: bool,
}

/// Whether one key is linearizable.
#[derive(Debug, Clone, PartialEq)]
pub struct KeyResults {
    /// Whether the key is linearizable. The verdict is unknown if the search took too many steps.
    pub verdict: Verdict,
    /// The number of operations on the key.
    pub operations: usize,
    /// The analysis in Knossos's format.
    pub analysis: Edn,
}

/// Checks every key in `history`.
pub fn check(history: &History, max_steps: u64) -> LinKvResults {
    check_keys(&by_key(history), max_steps)
}

pub(super) fn check_keys(keys: &KeyHistories, max_steps: u64) -> LinKvResults {
    let keys = keys.iter().map(|(key, operations)| (*key, judge(operations, max_steps)));
    LinKvResults { keys: keys.collect_compact(), max_steps, has_only_missing_keys: false }
}

impl LinKvResults {
    /// Sets `has_only_missing_keys`, by checking the invalid keys again without the reads that found no value.
    pub(super) fn find_missing_keys(&mut self, keys: &KeyHistories) {
        let is_otherwise_valid = |(key, _): (&i64, _)| {
            let mut others = keys[key].clone();
            others.retain(|operation| operation.action != KeyAction::ReadNothing);
            others.len() < keys[key].len()
                && judge(&others, self.max_steps).verdict == Verdict::Valid
        };
        let mut invalid =
            self.keys.iter().filter(|(_, key)| key.verdict == Verdict::Invalid).peekable();
        self.has_only_missing_keys = invalid.peek().is_some() && invalid.all(is_otherwise_valid);
    }
}

fn judge(operations: &[KeyOperation], max_steps: u64) -> KeyResults {
    let (verdict, analysis) = match NumberedKey::new(operations, None).search(max_steps) {
        SearchOutcome::Linearizable(held) => (Verdict::Valid, knossos::linearizable(held)),
        SearchOutcome::Stuck(stuck) => (Verdict::Invalid, knossos::stuck(&stuck, operations)),
        SearchOutcome::GivenUp => (Verdict::Unknown, knossos::given_up()),
    };
    KeyResults { verdict, operations: operations.len(), analysis }
}
