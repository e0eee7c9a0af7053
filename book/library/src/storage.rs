//! The library's `Storage` trait, on top of the node's disk.

use common::Node;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{NoSnapshot, StopSign, Storage, StorageOp, StorageResult};
use serde::{Deserialize, Serialize};

use crate::Command;

pub struct DiskStorage {
    node: Node,
    persistent: Persistent,
}

/// The state that survives a restart. A node's disk stores one value, so the incarnation is part of this struct.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Persistent {
    incarnation: u64,
    promise: Option<Ballot>,
    accepted_round: Option<Ballot>,
    decided_index: usize,
    log: Vec<Command>,
}

impl Persistent {
    fn apply(&mut self, change: StorageOp<Command>) -> StorageResult<()> {
        match change {
            StorageOp::SetPromise(ballot) => self.promise = Some(ballot),
            StorageOp::SetAcceptedRound(ballot) => self.accepted_round = Some(ballot),
            StorageOp::SetDecidedIndex(index) => self.decided_index = index,
            StorageOp::AppendEntry(command) => self.log.push(command),
            StorageOp::AppendEntries(commands) => self.log.extend(commands),
            StorageOp::AppendOnPrefix(length, commands) => {
                self.log.truncate(length);
                self.log.extend(commands);
            }
            // A stop sign announces a change of membership. There never is one, so there is nothing to clear.
            StorageOp::SetStopsign(None) => {}
            _ => return Err("this store neither compacts its log nor changes its members".into()),
        }
        Ok(())
    }
}

impl DiskStorage {
    /// Loads the saved state, and starts a new incarnation.
    pub fn open(node: Node) -> DiskStorage {
        let saved = node.disk().load().expect("a disk that works");
        let mut persistent: Persistent = saved.unwrap_or_default();
        persistent.incarnation += 1;
        node.disk().save_or_exit(&persistent);
        DiskStorage { node, persistent }
    }

    pub fn incarnation(&self) -> u64 {
        self.persistent.incarnation
    }
}

impl Storage<Command> for DiskStorage {
    /// Every write goes through this method. It changes a copy, so that an error leaves the state as it was.
    fn write_atomically(&mut self, changes: Vec<StorageOp<Command>>) -> StorageResult<()> {
        let mut changed = self.persistent.clone();
        changes.into_iter().try_for_each(|change| changed.apply(change))?;
        self.node.disk().save_or_exit(&changed);
        self.persistent = changed;
        Ok(())
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetPromise(ballot)])
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetAcceptedRound(ballot)])
    }

    fn set_decided_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetDecidedIndex(index)])
    }

    fn append_entry(&mut self, command: Command) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendEntry(command)])
    }

    fn append_entries(&mut self, commands: Vec<Command>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendEntries(commands)])
    }

    fn append_on_prefix(&mut self, length: usize, commands: Vec<Command>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::AppendOnPrefix(length, commands)])
    }

    fn set_stopsign(&mut self, stop_sign: Option<StopSign>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetStopsign(stop_sign)])
    }

    fn set_snapshot(&mut self, snapshot: Option<NoSnapshot>) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetSnapshot(snapshot)])
    }

    fn set_compacted_idx(&mut self, index: usize) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::SetCompactedIdx(index)])
    }

    fn trim(&mut self, index: usize) -> StorageResult<()> {
        self.write_atomically(vec![StorageOp::Trim(index)])
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.persistent.promise)
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.persistent.accepted_round)
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.persistent.decided_index)
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.persistent.log.len())
    }

    fn get_entries(&self, start: usize, end: usize) -> StorageResult<Vec<Command>> {
        Ok(self.persistent.log.get(start..end).unwrap_or_default().to_vec())
    }

    fn get_suffix(&self, start: usize) -> StorageResult<Vec<Command>> {
        self.get_entries(start, self.persistent.log.len())
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }

    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(0)
    }
}
