//! A Kafka client, which remembers the offset that it has reached in each log.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::{Value as Json, json};

use crate::compact::CollectCompact;
use crate::json::fields::{Fields, raw};
use crate::json::value::JsonValue;
use crate::record::history::{Failure, Kind, Value};
use crate::workload::client::{fields, read_as};
use crate::workload::kafka::message::{Polled, read_polled};
use crate::workload::{Client, ClientStep, MalformedReply, Request};

/// The keys for which any client of the run has sent a commit.
pub type CommittedKeys = Rc<RefCell<BTreeSet<String>>>;

#[derive(Debug, Default)]
pub struct LogClient {
    /// The next offset to poll for each assigned key.
    positions: BTreeMap<String, i64>,
    read_from: ReadFrom,
    committed_keys: CommittedKeys,
    /// Holds a poll's result while the client commits the polled offsets and waits for the acknowledgement.
    polled: Option<Value>,
}

/// Where a client starts reading a key that it has not polled before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ReadFrom {
    /// At the start of the log, even if an offset is committed. Maelstrom's client does the same because of a bug: it
    /// requests the committed offsets, but then ignores them.
    #[default]
    Start,
    /// After the committed offset.
    Committed,
    /// At the start of the log, without requesting the committed offsets. Used in the final phase.
    StartWithoutListing,
}

impl LogClient {
    pub fn new(committed_keys: CommittedKeys, read_from: ReadFrom) -> LogClient {
        LogClient { read_from, committed_keys, ..LogClient::default() }
    }

    /// Sets the keys that the client polls. Keys that were already assigned keep their positions.
    fn assign(&mut self, keys: &Json, committed: &BTreeMap<String, i64>) {
        let keys = keys.as_array().into_iter().flatten().filter_map(Json::as_str);
        let position = |key: &str| {
            let after = |offset: &i64| offset.saturating_add(1).max(0);
            let old = self.positions.get(key).copied();
            old.or_else(|| committed.get(key).map(after)).unwrap_or(0)
        };
        self.positions = keys.map(|key| (key.to_owned(), position(key))).collect_compact();
    }

    /// Handles the reply to a poll. If the reply has messages, returns a request that commits their offsets.
    fn take_messages(&mut self, reply: Fields) -> Result<ClientStep, MalformedReply> {
        let [messages] = fields(reply, "poll_ok", ["msgs"])?;
        let value = Value::from(JsonValue::of(&[("poll", raw(messages))]));
        let Some(polled) = read_polled(&value) else {
            let should = "\"msgs\" should be an object like {\"7\": [[0, 5], [1, 6]]}";
            return read_as::<Polled>(messages, should).and(Err(MalformedReply::new(should, "")));
        };
        let mut committed = serde_json::Map::new();
        for (key, entries) in polled {
            let highest = entries.iter().map(|(offset, _)| *offset).max();
            let next = highest.map_or(0, |highest| highest.saturating_add(1));
            let position = self.positions.entry(key.clone()).or_insert(next);
            *position = next.max(*position);
            committed.extend(highest.map(|highest| (key, Json::from(highest.max(0)))));
        }
        if committed.is_empty() {
            return Ok(ClientStep::Done(value));
        }
        self.polled = Some(value);
        self.committed_keys.borrow_mut().extend(committed.keys().cloned());
        let mut body = json!({"type": "commit_offsets"});
        body["offsets"] = committed.into();
        Ok(ClientStep::Send(body))
    }
}

impl Client for LogClient {
    fn ask(&mut self, request: &Request) -> ClientStep {
        self.polled = None;
        let value = request.value.as_ref().unwrap_or(&Json::Null);
        match request.f {
            "send" => {
                let (key, message) = (&value[0][1], &value[0][2]);
                ClientStep::Send(json!({"type": "send", "key": key, "msg": message}))
            }
            "poll" => ClientStep::Send(json!({"type": "poll", "offsets": self.positions})),
            "assign" if self.read_from == ReadFrom::StartWithoutListing => {
                self.assign(value, &BTreeMap::new());
                ClientStep::Done(Value::None)
            }
            "assign" => ClientStep::Send(json!({"type": "list_committed_offsets", "keys": value})),
            _ => ClientStep::Crash,
        }
    }

    fn reply(&mut self, request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply> {
        let value = request.value.as_ref().unwrap_or(&Json::Null);
        match request.f {
            "send" => {
                let [offset] = fields(reply, "send_ok", ["offset"])?;
                let offset: i64 =
                    read_as(offset, "\"offset\" should be a whole number of 64 bits")?;
                let (key, message) = (&value[0][1], &value[0][2]);
                Ok(ClientStep::Done(Value::Json(json!([["send", key, [offset, message]]]))))
            }
            "poll" => match self.polled.take() {
                Some(polled) => {
                    fields(reply, "commit_offsets_ok", []).map(|[]| ClientStep::Done(polled))
                }
                None => self.take_messages(reply),
            },
            _ => {
                let [offsets] = fields(reply, "list_committed_offsets_ok", ["offsets"])?;
                let should = "\"offsets\" should be an object like {\"7\": 2}";
                let mut committed: BTreeMap<String, i64> = read_as(offsets, should)?;
                if self.read_from != ReadFrom::Committed {
                    self.assign(value, &BTreeMap::new());
                    return Ok(ClientStep::Done(Value::None));
                }
                // A node may list 0 for a key without commits. Resuming after that would skip the first message.
                committed.retain(|key, offset| {
                    *offset != 0 || self.committed_keys.borrow().contains(key)
                });
                self.assign(value, &committed);
                Ok(ClientStep::Done(Value::Json(json!(committed))))
            }
        }
    }

    /// An `assign` changes nothing in the cluster, so a failed `assign` is always `Fail`. A send appends a message
    /// and a poll commits offsets. These operations are `Fail` only if the error shows that they had no effect.
    fn after_failure(&mut self, request: &Request, failure: &Failure) -> Kind {
        if request.f == "assign" { Kind::Fail } else { failure.ending() }
    }
}

/// A request to poll the client's assigned keys.
pub fn poll() -> Request {
    Request { f: "poll", value: Some(json!([["poll"]])) }
}
