//! Two-phase commit. The node that receives a transaction is its *coordinator*.
//!
//! ```text
//! prepare  lock key 1, lock key 2       a crash here aborts the transaction
//! decide   save "committed" to disk     the commit point
//! finish   update and unlock each key   after a crash here, recovery does the rest
//! ```
//!
//! A transaction takes all its locks before it releases any. That is *two-phase locking*, and it
//! makes transactions serializable.
//!
//! Only the coordinator knows the outcome, so the protocol *blocks*: while a coordinator is down,
//! nobody can use the keys that it has locked.

use std::collections::BTreeMap;

use common::{Mutex, Node, View};

use crate::lists::{Key, List, Txn, appends_by_key, execute};
use crate::log::{Entry, Log};
use crate::participant::{Lock, Outcome, Row, TxnId};
use crate::services::Services;

pub struct Coordinator {
    services: Services,
    log: Mutex<Log>,
    /// What each transaction is doing. Only `show` reads it.
    statuses: Mutex<BTreeMap<TxnId, String>>,
}

impl Coordinator {
    pub fn new(node: Node) -> Self {
        let log = Mutex::new(Log::load(node.clone()));
        Coordinator { services: Services::new(node), log, statuses: Mutex::default() }
    }

    /// Commits a transaction, and fills in the lists that it reads.
    pub async fn run(&self, txn: Txn) -> Txn {
        let id = self.services.timestamp().await;
        let appends = appends_by_key(&txn);
        let keys: Vec<Key> = appends.keys().copied().collect();
        // Save the keys before taking the first lock, or recovery would not know which keys to unlock.
        self.log.lock().save(id, &keys, None);

        // Every transaction locks its keys in ascending order, so there is no deadlock.
        let mut lists = BTreeMap::new();
        for (key, appends) in appends {
            lists.insert(key, self.prepare(key, Lock { txn: id, appends }).await);
        }

        // The commit point.
        self.log.lock().save(id, &keys, Some(Outcome::Committed));
        self.finish(id, &keys, Outcome::Committed).await;
        execute(txn, lists)
    }

    /// Phase 1: locks a key, and returns its list.
    async fn prepare(&self, key: Key, lock: Lock) -> List {
        self.set_status(lock.txn, format!("locking key {key}"));
        loop {
            let row = self.services.update(key, |row: &mut Row| row.prepare(&lock)).await;
            match row.holder() {
                Some(holder) if holder != lock.txn => self.wait_for_unlock(key, holder).await,
                _ => return row.list,
            }
        }
    }

    /// Phase 2: applies the outcome to every key.
    async fn finish(&self, id: TxnId, keys: &[Key], outcome: Outcome) {
        self.set_status(id, format!("{outcome:?}, unlocking"));
        for key in keys {
            self.services.update(key, |row: &mut Row| row.finish(id, outcome)).await;
        }
        self.log.lock().forget(id);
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

    /// The transactions in the log.
    pub fn unfinished(&self) -> BTreeMap<TxnId, Entry> {
        self.log.lock().entries().clone()
    }

    /// Finishes a transaction after a restart. If the log has no outcome, aborts the transaction. That is safe, because
    /// none of its appends have been applied yet.
    pub async fn recover(&self, id: TxnId, entry: Entry) {
        self.finish(id, &entry.keys, entry.outcome.unwrap_or(Outcome::Aborted)).await;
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
