//! The rules for one key. In two-phase commit, each key of a transaction is a *participant*.
//!
//! The key-value service, lin-kv, can't run these rules itself. Instead, a node reads the key's `Row`, applies a rule,
//! and writes the row back with compare-and-set.

use serde::{Deserialize, Serialize};

use crate::lists::List;

pub type Timestamp = u64;
/// A transaction's start timestamp, which is unique across nodes and restarts.
pub type TxnId = Timestamp;

/// What lin-kv stores for one key.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Row {
    /// The committed writes, oldest first.
    versions: Vec<Version>,
    lock: Option<Lock>,
}

/// The elements that one transaction appended. Each write is stored as a separate version, so that a transaction can
/// read an earlier state. This technique is called *multiversion concurrency control*.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Version {
    commit_ts: Timestamp,
    appends: List,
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
    Committed(Timestamp),
    Aborted,
}

impl Row {
    /// The transaction that holds the lock.
    pub fn holder(&self) -> Option<TxnId> {
        self.lock.as_ref().map(|lock| lock.txn)
    }

    /// The list as it was at a timestamp.
    pub fn list_at(&self, timestamp: Timestamp) -> List {
        let visible = self.versions.iter().filter(|version| version.commit_ts < timestamp);
        visible.flat_map(|version| &version.appends).copied().collect()
    }

    /// Whether any transaction has committed a write to this key after `timestamp`.
    fn is_written_since(&self, timestamp: Timestamp) -> bool {
        self.versions.last().is_some_and(|version| version.commit_ts > timestamp)
    }

    /// Phase 1: takes the lock, if it is free and there is no write-write conflict. Granting the lock is the
    /// participant's vote to commit.
    pub fn prepare(&mut self, lock: &Lock) {
        // *First committer wins*: if two concurrent transactions write this key, only one of them may commit.
        if self.lock.is_none() && !self.is_written_since(lock.txn) {
            self.lock = Some(lock.clone());
        }
    }

    /// Phase 2: applies or discards a transaction's appends, and releases its lock.
    pub fn finish(&mut self, id: TxnId, outcome: Outcome) {
        // Release the lock only if this transaction still holds it. Another transaction may have the lock by now.
        let Some(lock) = self.lock.take_if(|lock| lock.txn == id) else { return };
        if let Outcome::Committed(commit_ts) = outcome {
            self.versions.push(Version { commit_ts, appends: lock.appends });
        }
    }
}
