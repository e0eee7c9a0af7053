//! Percolator without a separate commit record, as in the paper: the lock on a transaction's first key is its
//! *primary*, and replacing that lock by a version is the commit point.

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};
use stage_two_phase_commit::{Request, Response};

use super::lists::{Lists, Services, appends_by_key, concurrently, execute, wall_clock_millis};
use crate::design::{Twists, pause};
use Primary::*;

/// How long a lock lives, by the wall clock, before another transaction may resolve it.
const LOCK_TTL_MILLIS: u64 = 400;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Primary {
    /// Prewrites all keys at once, as TiKV does. The paper prewrites the primary first.
    PrewritesConcurrently,
    /// A resolver that finds no primary lock leaves no marker, so a late prewrite can still take that lock.
    NoRollbackMarker,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Row {
    versions: Vec<Version>,
    lock: Option<Lock>,
    /// The rollback markers: transactions that may no longer lock this key.
    rolled_back: Vec<u64>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Version {
    start_ts: u64,
    commit_ts: u64,
    appends: Vec<u64>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Lock {
    start_ts: u64,
    primary: u64,
    /// A wall-clock time in milliseconds.
    expires: u64,
    appends: Vec<u64>,
}

impl Row {
    fn is_locked_by(&self, start_ts: u64) -> bool {
        self.lock.as_ref().is_some_and(|lock| lock.start_ts == start_ts)
    }

    fn commit_ts_of(&self, start_ts: u64) -> Option<u64> {
        let version = self.versions.iter().find(|version| version.start_ts == start_ts);
        version.map(|version| version.commit_ts)
    }

    /// Removes a transaction's lock, and replaces it by a version if there is a commit timestamp.
    fn unlock(&mut self, start_ts: u64, commit_ts: Option<u64>) {
        let lock = self.lock.take_if(|lock| lock.start_ts == start_ts);
        if let Some((Lock { appends, .. }, commit_ts)) = lock.zip(commit_ts) {
            self.versions.push(Version { start_ts, commit_ts, appends });
        }
    }
}

#[derive(Clone)]
pub struct Server {
    node: Node,
    twists: Twists<Primary>,
    services: Services,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { twists: Twists::of_this_node(), services: Services::new(&node), node }
    }

    async fn handle(&self, Request::Txn { txn }: Request) -> Result<Response> {
        let mut appends = appends_by_key(&txn);
        let keys: Vec<u64> = appends.keys().copied().collect();
        appends.retain(|_, appends| !appends.is_empty());
        loop {
            let start_ts = self.services.timestamp().await;
            let mut lists = Lists::new();
            for &key in &keys {
                lists.insert(key, self.read(key, start_ts).await);
            }
            if self.commit(start_ts, &appends).await {
                return Ok(Response::TxnOk { txn: execute(txn, &mut lists) });
            }
            pause(self.node.random_range(0..100)).await;
        }
    }
}

impl Server {
    async fn read(&self, key: u64, start_ts: u64) -> Vec<u64> {
        loop {
            let row: Row = self.services.read(key).await;
            match row.lock.filter(|lock| lock.start_ts < start_ts) {
                Some(lock) => self.wait_or_resolve(key, &lock).await,
                None => {
                    let visible = row.versions.into_iter().filter(|v| v.commit_ts < start_ts);
                    return visible.flat_map(|version| version.appends).collect();
                }
            }
        }
    }

    /// Tries to commit the appends, and returns whether that succeeded.
    async fn commit(&self, start_ts: u64, appends: &Lists) -> bool {
        let Some(&primary) = appends.keys().next() else { return true };
        let expires = wall_clock_millis() + LOCK_TTL_MILLIS;
        let prewrite = |(key, appends)| {
            self.clone().prewrite(key, Lock { start_ts, primary, expires, appends })
        };
        let prewrites: Vec<_> = appends.clone().into_iter().map(prewrite).collect();
        let mut is_locked = true;
        if self.twists.has(PrewritesConcurrently) {
            is_locked = !concurrently(&self.node, prewrites).await.contains(&false);
        } else {
            for prewrite in prewrites {
                is_locked = is_locked && prewrite.await;
            }
        }
        let proposal = if is_locked { Some(self.services.timestamp().await) } else { None };
        // The commit point. If a resolver has removed the primary lock, no version appears.
        let row = self.services.update(primary, |row: &mut Row| row.unlock(start_ts, proposal));
        let commit_ts = row.await.commit_ts_of(start_ts);
        for key in appends.keys().skip(1) {
            self.services.update(key, |row: &mut Row| row.unlock(start_ts, commit_ts)).await;
        }
        commit_ts.is_some()
    }

    /// Locks a key. Returns false on a conflict.
    async fn prewrite(self, key: u64, lock: Lock) -> bool {
        let take_lock = |row: &mut Row| {
            let is_outdated = row.versions.last().is_some_and(|v| v.commit_ts > lock.start_ts);
            if row.lock.is_none() && !is_outdated && !row.rolled_back.contains(&lock.start_ts) {
                row.lock = Some(lock.clone());
            }
        };
        self.services.update(key, take_lock).await.is_locked_by(lock.start_ts)
    }

    /// Waits a little for the holder of a lock. If the lock has expired, its primary decides what becomes of it.
    async fn wait_or_resolve(&self, key: u64, lock: &Lock) {
        let Lock { start_ts, primary, expires, .. } = *lock;
        if wall_clock_millis() < expires {
            return pause(self.node.random_range(20..=100)).await;
        }
        let roll_back = |row: &mut Row| {
            row.unlock(start_ts, None);
            let is_decided =
                row.commit_ts_of(start_ts).is_some() || row.rolled_back.contains(&start_ts);
            if !is_decided && !self.twists.has(NoRollbackMarker) {
                row.rolled_back.push(start_ts);
            }
        };
        let commit_ts = self.services.update(primary, roll_back).await.commit_ts_of(start_ts);
        self.services.update(key, |row: &mut Row| row.unlock(start_ts, commit_ts)).await;
    }
}
