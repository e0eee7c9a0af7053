//! Deduplication, with or without sessions. With them, an ID is a session's random number followed by a count.

use std::collections::{BTreeMap, BTreeSet};

use common::Node;

use crate::machine::{Command, Txn};

/// The number of IDs in a session.
const SESSION_SIZE: u64 = 1 << 20;

#[derive(Default)]
pub struct Session {
    next: Option<u64>,
    waiting: BTreeSet<u64>,
}

impl Session {
    /// The next command. It lets the table forget finished commands, except for the last `extra_results` of them.
    pub fn start(&mut self, node: &Node, txn: Txn, extra_results: u64) -> Command {
        let id = self.next.unwrap_or_else(|| node.random_range(1..1 << 32) * SESSION_SIZE);
        self.next = Some(id + 1);
        self.waiting.insert(id);
        let oldest =
            self.waiting.first().map(|first| first - extra_results.min(first % SESSION_SIZE));
        Command { id, txn, oldest }
    }

    pub fn finish(&mut self, command: &Command) {
        self.waiting.remove(&command.id);
    }
}

/// The results of commands, by ID. The oldest ID that a session waits for is always present, if only with `None`.
pub type Results = BTreeMap<u64, Option<Txn>>;

/// Forgets the results that the command's sender no longer waits for. Returns whether its own is one of them.
pub fn forget_old(results: &mut Results, command: &Command) -> bool {
    let Some(oldest) = command.oldest else { return false };
    let start = oldest / SESSION_SIZE * SESSION_SIZE;
    let first = results.range(start..start + SESSION_SIZE).next().map(|(id, _)| *id);
    let oldest = oldest.max(first.unwrap_or(0));
    results.retain(|id, _| !(start..oldest).contains(id));
    results.entry(oldest).or_default();
    command.id < oldest
}
