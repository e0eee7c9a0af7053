//! What clients and nodes send each other. Every Raft request and reply carries its sender's term.

use serde::{Deserialize, Serialize};

use crate::lists::{Lists, Txn};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Txn },
    // Sent between nodes.
    RequestVote(RequestVote),
    AppendEntries(AppendEntries),
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Txn },
    RequestVoteOk { term: u64, vote_granted: bool },
    AppendEntriesOk { term: u64, success: bool },
}

#[derive(Serialize, Deserialize)]
pub struct RequestVote {
    pub term: u64,
    pub candidate_id: String,
    pub last_log_index: usize,
    pub last_log_term: u64,
}

/// Replicates the leader's whole state instead of log entries. It also serves as a heartbeat.
#[derive(Serialize, Deserialize)]
pub struct AppendEntries {
    pub term: u64,
    pub leader_id: String,
    pub state: State,
}

/// The lists that result from executing all transactions up to `index`. Some of these transactions may be uncommitted.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    /// The term of the last transaction.
    pub term: u64,
    /// The index of the last transaction. The first has index 1.
    pub index: usize,
    pub lists: Lists,
}
