//! Infers what data a node holds from its replies to clients. The data is a set, a sum, or the values of keys.

use std::collections::BTreeSet;

use serde_json::value::RawValue;
use serde_json::{Value as Json, json};

use super::AnyWorkload;
use super::WorkloadKind;
use crate::json::abridge::{KeyTable, abridge, array};
use crate::json::fields::Fields;
use crate::record::history::{History, Value};

/// The largest set that is shown whole.
const MAX_WHOLE_SET: usize = 16;

/// How many elements of a larger set are shown. A few are enough, because the set's size is more informative.
const SAMPLE_ELEMENTS: usize = 3;

const MAX_READ_KEYS: usize = 32;

const KEY_DOES_NOT_EXIST: &str = "20";

/// Requests that together read all of a node's data. Empty if the workload has no suitable reads, or if `history` uses
/// too many keys.
pub fn read_requests(workload: AnyWorkload, history: &History) -> Vec<Json> {
    use WorkloadKind::*;
    let Some(workload) = workload.built_in() else { return vec![] };
    let arguments = history.pairs().filter_map(|(_, invoked, _)| match &invoked.value {
        Value::Json(Json::Array(argument)) => Some(argument),
        _ => None,
    });
    let keys: BTreeSet<i64> = match workload {
        Broadcast | GSet | GCounter | PnCounter => {
            return vec![json!({"type": "read", "msg_id": 1})];
        }
        Echo | UniqueIds | Kafka => return vec![],
        LinKv => arguments.filter_map(|argument| argument.first()?.as_i64()).collect(),
        TxnRwRegister | TxnListAppend => {
            arguments.flatten().filter_map(|operation| operation[1].as_i64()).collect()
        }
    };
    if keys.is_empty() || keys.len() > MAX_READ_KEYS {
        return vec![];
    }
    if workload == LinKv {
        return keys.iter().map(|key| json!({"type": "read", "key": key, "msg_id": 1})).collect();
    }
    let reads: Json = keys.iter().map(|key| json!(["r", key, null])).collect();
    vec![json!({"type": "txn", "txn": reads, "msg_id": 1})]
}

/// The keys and values that one node's replies have revealed so far.
#[derive(Debug, Default)]
pub struct Contents(KeyTable);

impl Contents {
    /// Updates the contents from a request and its reply, and returns them as abridged JSON.
    /// Returns `None` if the reply reveals nothing.
    pub fn learn(
        &mut self,
        workload: AnyWorkload,
        request: &RawValue,
        reply: &RawValue,
    ) -> Option<String> {
        use WorkloadKind::*;
        let reply = Fields::of(reply).ok()?;
        let read = |field| reply.text(field).filter(|_| reply.is("type", "read_ok"));
        match workload.built_in()? {
            Broadcast => return set(read("messages")?),
            GSet => return set(read("value")?),
            GCounter | PnCounter => return Some(abridge(read("value")?)),
            Echo | UniqueIds | Kafka => return None,
            LinKv => self.learn_key(&Fields::of(request).ok()?, &reply)?,
            TxnRwRegister | TxnListAppend => self.learn_transaction(&reply)?,
        }
        Some(self.0.to_json())
    }

    fn learn_key(&mut self, request: &Fields, reply: &Fields) -> Option<()> {
        let value = match reply.text("type")?.trim_matches('"') {
            "read_ok" => Some(reply.text("value")?),
            "write_ok" => Some(request.text("value")?),
            "cas_ok" => Some(request.text("to")?),
            "error" if reply.text("code")? == KEY_DOES_NOT_EXIST => None,
            _ => return None,
        };
        self.0.set(request.text("key")?, value);
        Some(())
    }

    fn learn_transaction(&mut self, reply: &Fields) -> Option<()> {
        let txn = reply.text("txn").filter(|_| reply.is("type", "txn_ok"))?;
        let operations: Vec<(&str, &RawValue, &RawValue)> = serde_json::from_str(txn).ok()?;
        // Skip appends: an append shows only the new element, not the key's whole list.
        let mut revealing = operations.iter().filter(|(f, ..)| *f != "append").peekable();
        revealing.peek()?;
        for (_, key, value) in revealing {
            self.0.set(key.get(), Some(value.get()).filter(|value| *value != "null"));
        }
        Some(())
    }
}

/// The integers of a JSON array, sorted and abridged.
fn set(json: &str) -> Option<String> {
    let mut values: Vec<i64> = serde_json::from_str(json).ok()?;
    values.sort();
    let shown = if values.len() <= MAX_WHOLE_SET { values.len() } else { SAMPLE_ELEMENTS };
    Some(array(values.iter().map(|value| abridge(&value.to_string())), shown))
}
