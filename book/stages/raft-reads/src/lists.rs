//! The state machine: lists of integers, and transactions on them. It knows nothing about Raft.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The lists, by key. Some stages send them in a tagged enum, where serde can't read integer keys, so the keys are strings.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Lists(BTreeMap<String, Vec<u64>>);

impl Lists {
    /// Executes a transaction, and fills in the lists that it reads.
    pub fn execute(&mut self, mut txn: Txn) -> Txn {
        for operation in &mut txn {
            match operation {
                Operation::Read(_, key, list) => *list = self.0.get(&key.to_string()).cloned(),
                Operation::Append(_, key, element) => {
                    self.0.entry(key.to_string()).or_default().push(*element);
                }
            }
        }
        txn
    }
}

pub type Txn = Vec<Operation>;

pub fn is_read_only(txn: &Txn) -> bool {
    txn.iter().all(|operation| matches!(operation, Operation::Read(..)))
}

/// One step of a transaction. In JSON, a read is `["r", key, list]`, and an append is `["append", key, element]`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(untagged, expecting = r#"expected ["r", key, null] or ["append", key, element]"#)]
pub enum Operation {
    Read(Read, u64, Option<Vec<u64>>),
    Append(Append, u64, u64),
}

// `Read` deserialises only from "r", and `Append` only from "append". That is how serde tells the operations apart.
#[derive(Clone, Serialize, Deserialize)]
pub enum Read {
    #[serde(rename = "r")]
    Tag,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Append {
    #[serde(rename = "append")]
    Tag,
}
