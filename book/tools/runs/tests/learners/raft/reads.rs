//! Reads that bypass the log: ReadIndex and leases. Both rest on knowing which heartbeat a follower has answered.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::Client;
use crate::machine::Txn;

/// A read that waits until a majority has confirmed its leader.
pub struct PendingRead {
    pub txn: Txn,
    pub client: Client,
    /// The first round of heartbeats after the read arrived.
    round: usize,
    confirmed_by: BTreeSet<String>,
}

/// A leader's rounds of heartbeats in one term, numbered from 1.
#[derive(Default)]
pub struct Rounds {
    started: Vec<Instant>,
    /// The latest round that each follower has answered.
    answered: BTreeMap<String, usize>,
    reads: Vec<PendingRead>,
}

impl Rounds {
    pub fn current(&self) -> usize {
        self.started.len()
    }

    pub fn start_next(&mut self) {
        self.started.push(Instant::now());
    }

    pub fn add_read(&mut self, txn: Txn, client: Client) {
        let round = self.current() + 1;
        // In a correct server, no follower has answered a round that has yet to start.
        let ahead = self.answered.iter().filter(|(_, answered)| **answered >= round);
        let confirmed_by = ahead.map(|(peer, _)| peer.clone()).collect();
        self.reads.push(PendingRead { txn, client, round, confirmed_by });
    }

    /// Notes a follower's answer to that round. If it `confirms_all`, it also counts for reads that came later.
    pub fn note_answer(&mut self, peer: &str, round: usize, confirms_all: bool) {
        let latest = self.answered.entry(peer.to_owned()).or_default();
        *latest = round.max(*latest);
        for read in self.reads.iter_mut().filter(|read| confirms_all || read.round <= round) {
            read.confirmed_by.insert(peer.to_owned());
        }
    }

    /// Removes the reads that this many followers have confirmed.
    pub fn take_confirmed(&mut self, followers: usize) -> Vec<PendingRead> {
        self.reads.extract_if(.., |read| read.confirmed_by.len() >= followers).collect()
    }

    /// How many followers have answered a round that started less than `age` ago.
    pub fn recent_followers(&self, age: Duration) -> usize {
        let starts = self.answered.values().filter_map(|round| self.started.get(round - 1));
        starts.filter(|start| start.elapsed() < age).count()
    }
}
