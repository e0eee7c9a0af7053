//! The rules for one key. In two-phase commit, each key of a transaction is a *participant*.
//!
//! The key-value service, lin-kv, can't run these rules itself. Instead, a node reads the key's `Row`, applies a rule,
//! and writes the row back with compare-and-set.

use serde::{Deserialize, Serialize};

use crate::lists::List;

/// A transaction's ID. It comes from the timestamp service, lin-tso, so it is unique across nodes and restarts.
pub type TxnId = u64;

/// What lin-kv stores for one key.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Row {
    /// The committed elements.
    pub list: List,
    lock: Option<Lock>,
    /// Incremented by every `finish`, so that the row never returns to an earlier value. Otherwise, a delayed
    /// compare-and-set from `prepare` could lock the key again, and nobody would ever release that lock.
    revision: u64,
}

/// An exclusive lock that also stores the elements to append on commit. Such a lock is called a *write intent*.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Lock {
    pub txn: TxnId,
    pub appends: List,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Committed,
    Aborted,
}

impl Row {
    /// The transaction that holds the lock.
    pub fn holder(&self) -> Option<TxnId> {
        self.lock.as_ref().map(|lock| lock.txn)
    }

    /// Phase 1: takes the lock, if it is free. Granting the lock is the participant's vote to commit.
    pub fn prepare(&mut self, lock: &Lock) {
        if self.lock.is_none() {
            self.lock = Some(lock.clone());
        }
    }

    /// Phase 2: applies or discards a transaction's appends, and releases its lock.
    pub fn finish(&mut self, id: TxnId, outcome: Outcome) {
        self.revision += 1;
        // If this is a retry, the lock may belong to another transaction by now.
        let Some(lock) = self.lock.take_if(|lock| lock.txn == id) else { return };
        if outcome == Outcome::Committed {
            self.list.extend(lock.appends);
        }
    }
}
