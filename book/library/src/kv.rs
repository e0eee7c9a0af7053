//! The state machine: a key-value store that knows nothing about replication.

use std::collections::BTreeMap;

use common::{Error, ErrorCode, Result};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Operation {
    Read { key: u64 },
    Write { key: u64, value: u64 },
    Cas { key: u64, from: u64, to: u64 },
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    ReadOk {
        value: u64,
    },
    WriteOk,
    CasOk,
    /// Never sent. `Request::Paxos`, which carries messages between nodes, has no `msg_id` and so gets no reply.
    PaxosOk,
}

#[derive(Default)]
pub struct Kv(BTreeMap<u64, u64>);

impl Kv {
    pub fn apply(&mut self, operation: Operation) -> Result<Response> {
        match operation {
            Operation::Read { key } => Ok(Response::ReadOk { value: self.get(key)? }),
            Operation::Write { key, value } => {
                self.0.insert(key, value);
                Ok(Response::WriteOk)
            }
            Operation::Cas { key, from, to } if self.get(key)? == from => {
                self.0.insert(key, to);
                Ok(Response::CasOk)
            }
            Operation::Cas { .. } => {
                Err(Error::new(ErrorCode::PreconditionFailed, "the value differs"))
            }
        }
    }

    fn get(&self, key: u64) -> Result<u64> {
        self.0
            .get(&key)
            .copied()
            .ok_or_else(|| Error::new(ErrorCode::KeyDoesNotExist, "no such key"))
    }
}
