//! Log servers in three designs, each correct and with bugs, and their message types.

pub mod at_service;
pub mod in_memory;
pub mod leaders;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Send { key: String, msg: Json },
    Poll { offsets: BTreeMap<String, usize> },
    CommitOffsets { offsets: BTreeMap<String, i64> },
    ListCommittedOffsets { keys: Vec<String> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    SendOk { offset: usize },
    PollOk { msgs: BTreeMap<String, Vec<(usize, Json)>> },
    CommitOffsetsOk,
    ListCommittedOffsetsOk { offsets: BTreeMap<String, i64> },
}

/// The committed offsets of some keys.
pub type Commits = BTreeMap<String, i64>;

/// The reply that lists the committed offsets of `keys`, omitting keys without a commit.
pub fn list(commits: &Commits, keys: &[String]) -> Response {
    let offset = |key: &String| Some((key.clone(), *commits.get(key)?));
    Response::ListCommittedOffsetsOk { offsets: keys.iter().filter_map(offset).collect() }
}
