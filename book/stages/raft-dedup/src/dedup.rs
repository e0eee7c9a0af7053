//! Deduplicates transactions. The table of results is part of the state machine, so each node rebuilds it from the log.

use std::collections::BTreeMap;

use crate::lists::{Lists, Txn};

#[derive(Default)]
pub struct DedupLists {
    lists: Lists,
    /// The result of every executed transaction, by ID.
    results: BTreeMap<u64, Txn>,
}

impl DedupLists {
    /// Executes a transaction if its ID is new. For a duplicate, returns the stored result instead.
    pub fn execute(&mut self, id: u64, txn: Txn) -> Txn {
        self.results.entry(id).or_insert_with(|| self.lists.execute(txn)).clone()
    }
}
