//! Two-phase commit. The node that receives a transaction is its *coordinator*.
//!
//! ```text
//! read     each key, at the start timestamp
//! prepare  lock key 1, lock key 2       after a crash here, another node aborts the transaction
//! decide   write the commit record      the commit point
//! finish   update and unlock each key   after a crash here, another node does the rest
//! ```
//!
//! A transaction sees exactly the writes that were committed before its start timestamp. That is *snapshot isolation*.
//! It is weaker than serializability, because it allows *write skew*. For example, one transaction reads x and writes
//! y, while another reads y and writes x. Both commit, although neither sees the other's write.
//!
//! A crashed coordinator can't block other nodes. Each transaction's outcome goes into a write-once *commit record*. A
//! node that has waited too long for a lock tries to write "aborted" to the lock holder's record. Then the node applies
//! the recorded outcome to the key. This is called *resolving* the lock. If the coordinator was only slow, the
//! "aborted" record *fences* it: the coordinator can no longer commit the transaction.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Mutex, Node, View};
use tokio::time::timeout;

use crate::lists::{Key, List, Txn, appends_by_key, execute};
use crate::participant::{Lock, Outcome, Row, TxnId};
use crate::record::decide;
use crate::services::Services;

/// How long to wait for a lock before resolving it. Any value is safe, but a short timeout aborts transactions that are
/// still making progress.
const LOCK_TIMEOUT: Duration = Duration::from_millis(400);

pub struct Coordinator {
    services: Services,
    /// What each transaction is doing. Only `show` reads it.
    statuses: Mutex<BTreeMap<TxnId, String>>,
}

impl Coordinator {
    pub fn new(node: Node) -> Self {
        Coordinator { services: Services::new(node), statuses: Mutex::default() }
    }

    /// Commits a transaction, and fills in the lists that it reads.
    pub async fn run(&self, txn: Txn) -> Txn {
        let mut backoff = self.services.backoff();
        loop {
            if let Some(lists) = self.attempt(&txn).await {
                return execute(txn, lists);
            }
            backoff.wait().await;
        }
    }

    /// Tries to commit a transaction under a new ID. Returns the lists that it read, or `None` if it was aborted.
    async fn attempt(&self, txn: &Txn) -> Option<BTreeMap<Key, List>> {
        let id = self.services.timestamp().await;
        let mut appends = appends_by_key(txn);
        let mut lists = BTreeMap::new();
        for &key in appends.keys() {
            lists.insert(key, self.read(key, id).await);
        }

        // Only writes need locks.
        appends.retain(|_, appends| !appends.is_empty());
        if appends.is_empty() {
            self.statuses.lock().remove(&id);
            return Some(lists);
        }
        let keys: Vec<Key> = appends.keys().copied().collect();

        // Every transaction locks its keys in ascending order, so there is no deadlock.
        for (index, (key, appends)) in appends.into_iter().enumerate() {
            if !self.prepare(key, Lock { txn: id, appends }).await {
                self.finish(id, &keys[..index], Outcome::Aborted).await;
                return None;
            }
        }

        // Get the commit timestamp only after locking every key. Then a reader with a later timestamp is sure to find
        // either the lock or the new version.
        let commit_ts = self.services.timestamp().await;
        // The commit point.
        let outcome = decide(&self.services, id, Outcome::Committed(commit_ts)).await;
        self.finish(id, &keys, outcome).await;
        (outcome != Outcome::Aborted).then_some(lists)
    }

    /// Reads a key as of `id`, which is the transaction's start timestamp.
    async fn read(&self, key: Key, id: TxnId) -> List {
        self.set_status(id, format!("reading key {key}"));
        loop {
            let row: Row = self.services.read(key).await;
            match row.holder() {
                // The lock's holder started before this transaction, so its write may belong in the snapshot. Wait.
                Some(holder) if holder < id => self.wait_or_resolve(key, holder).await,
                _ => return row.list_at(id),
            }
        }
    }

    /// Phase 1: locks a key. Returns false on a write-write conflict.
    async fn prepare(&self, key: Key, lock: Lock) -> bool {
        self.set_status(lock.txn, format!("locking key {key}"));
        loop {
            let row = self.services.update(key, |row: &mut Row| row.prepare(&lock)).await;
            match row.holder() {
                Some(holder) if holder != lock.txn => self.wait_or_resolve(key, holder).await,
                Some(_) => return true,
                // The lock is free but wasn't granted, so someone has written the key since this transaction started.
                None => return false,
            }
        }
    }

    /// Phase 2: applies the outcome to every key.
    async fn finish(&self, id: TxnId, keys: &[Key], outcome: Outcome) {
        self.set_status(id, format!("{outcome:?}, unlocking"));
        for key in keys {
            self.services.update(key, |row: &mut Row| row.finish(id, outcome)).await;
        }
        self.statuses.lock().remove(&id);
    }

    /// Waits until `holder` has released its lock on a key.
    async fn wait_for_unlock(&self, key: Key, holder: TxnId) {
        let mut backoff = self.services.backoff();
        loop {
            backoff.wait().await;
            if self.services.read::<Row>(key).await.holder() != Some(holder) {
                return;
            }
        }
    }

    /// Waits for `holder` to release its lock on a key, and resolves the lock if that takes too long.
    async fn wait_or_resolve(&self, key: Key, holder: TxnId) {
        if timeout(LOCK_TIMEOUT, self.wait_for_unlock(key, holder)).await.is_err() {
            let outcome = decide(&self.services, holder, Outcome::Aborted).await;
            self.services.update(key, |row: &mut Row| row.finish(holder, outcome)).await;
        }
    }

    fn set_status(&self, id: TxnId, status: String) {
        self.statuses.lock().insert(id, status);
    }

    pub fn show(&self, view: &mut View) {
        for (id, status) in self.statuses.lock().iter() {
            view.field(format!("txn {id}"), status);
        }
    }
}
