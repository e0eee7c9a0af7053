//! The state machine of the replicated logs: lists and registers, both changed by transactions.

use std::collections::BTreeMap;

use common::{Error, ErrorCode, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Micro-operations: `r` and `append` on lists, and `get`, `put` and `cas` on registers.
pub type Txn = Vec<(String, u64, Value)>;

/// A register is a list of one element.
pub type Lists = BTreeMap<u64, Vec<Value>>;

/// A log entry. The default is a no-op.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Command {
    pub id: u64,
    pub txn: Txn,
    /// With sessions: the lowest ID whose reply the sender is still waiting for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest: Option<u64>,
}

/// A transaction of one micro-operation.
pub fn single(kind: &str, key: u64, value: Value) -> Txn {
    vec![(kind.to_owned(), key, value)]
}

pub fn is_read_only(txn: &Txn) -> bool {
    txn.iter().all(|(kind, ..)| kind == "r" || kind == "get")
}

/// Executes a transaction. `get` and `cas` return the register's previous value.
pub fn apply(lists: &mut Lists, mut txn: Txn) -> Txn {
    for (kind, key, value) in &mut txn {
        let register = json!(lists.get(key).and_then(|list| list.first()));
        match kind.as_str() {
            "r" => *value = lists.get(key).cloned().into(),
            "append" => lists.entry(*key).or_default().push(value.clone()),
            "put" => drop(lists.insert(*key, vec![value.clone()])),
            kind => {
                if kind == "cas" && register == value[0] {
                    lists.insert(*key, vec![value[1].clone()]);
                }
                *value = register;
            }
        }
    }
    txn
}

/// The value of a register, or the error of `lin-kv` if it has none.
pub fn existing(value: Value) -> Result<Value> {
    if value.is_null() {
        Err(Error::new(ErrorCode::KeyDoesNotExist, "no such key"))
    } else {
        Ok(value)
    }
}

/// The comparison of a `cas`: fails unless `found` equals `from`.
pub fn compare(found: Value, from: &Value) -> Result<()> {
    match existing(found)? == *from {
        true => Ok(()),
        false => Err(Error::new(ErrorCode::PreconditionFailed, "another value")),
    }
}
