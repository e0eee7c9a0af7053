//! The coordinator's log. It records unfinished transactions on disk, for recovery after a crash.

use std::collections::BTreeMap;

use common::Node;
use serde::{Deserialize, Serialize};

use crate::lists::Key;
use crate::participant::{Outcome, TxnId};

pub struct Log {
    node: Node,
    entries: BTreeMap<TxnId, Entry>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Entry {
    /// The keys that the transaction may have locked.
    pub keys: Vec<Key>,
    /// `None` until the coordinator has decided.
    pub outcome: Option<Outcome>,
}

impl Log {
    pub fn load(node: Node) -> Self {
        let entries = node.disk().load().expect("a disk that works");
        Log { node, entries: entries.unwrap_or_default() }
    }

    pub fn entries(&self) -> &BTreeMap<TxnId, Entry> {
        &self.entries
    }

    /// Adds or replaces a transaction's entry, and saves the log.
    pub fn save(&mut self, id: TxnId, keys: &[Key], outcome: Option<Outcome>) {
        self.entries.insert(id, Entry { keys: keys.to_vec(), outcome });
        self.node.disk().save_or_exit(&self.entries);
    }

    /// Removes a finished transaction, but doesn't save the log. After a crash, recovery may finish the transaction
    /// again, which is harmless.
    pub fn forget(&mut self, id: TxnId) {
        self.entries.remove(&id);
    }
}
