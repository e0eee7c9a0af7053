//! What clients and nodes send each other. Every Raft request and reply carries its sender's term.

use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Generate,
    // Sent between nodes.
    RequestVote(RequestVote),
    AppendEntries(AppendEntries),
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    GenerateOk { id: (u64, u64) },
    RequestVoteOk { term: u64, vote_granted: bool },
    AppendEntriesOk { term: u64, success: bool },
}

#[derive(Serialize, Deserialize)]
pub struct RequestVote {
    pub term: u64,
    pub candidate_id: String,
}

/// A heartbeat. This stage has no log, so the request carries no entries.
#[derive(Serialize, Deserialize)]
pub struct AppendEntries {
    pub term: u64,
    pub leader_id: String,
}
