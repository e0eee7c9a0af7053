//! Maelstrom's services, which nodes can use in every run: three key-value stores and a timestamp
//! oracle. Each is a state machine that handles one request at a time and replies at once.

mod error_text;
mod key_value;
mod key_writes;
mod lin_kv;
mod lin_tso;
mod lww_kv;
mod seq_kv;

use std::fmt;

use serde::Serialize;
use serde_json::value::RawValue;

use self::key_writes::KeyWrites;
use self::lin_kv::LinKv;
use self::lin_tso::LinTso;
use self::lww_kv::LwwKv;
use self::seq_kv::SeqKv;
use crate::compact::{CollectCompact, IndexMap};
use crate::error_code::ErrorCode;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;

/// A service that nodes can send requests to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Service {
    /// A sequentially consistent store. Reads may be stale, but a sender never sees the state go back in time.
    SeqKv,
    /// A linearizable store.
    LinKv,
    /// Nominally an eventually consistent store, where the last write wins. In fact, its two replicas never converge.
    LwwKv,
    /// A linearizable source of timestamps.
    LinTso,
}

impl Service {
    /// All services.
    pub const ALL: [Service; 4] = [Service::SeqKv, Service::LinKv, Service::LwwKv, Service::LinTso];

    /// Maelstrom's name for the service, which nodes use as the `dest` of a request.
    pub fn name(self) -> &'static str {
        match self {
            Service::SeqKv => "seq-kv",
            Service::LinKv => "lin-kv",
            Service::LwwKv => "lww-kv",
            Service::LinTso => "lin-tso",
        }
    }

    /// The service called `name`, if there is one.
    pub fn of_name(name: &str) -> Option<Service> {
        Service::ALL.into_iter().find(|service| service.name() == name)
    }

    fn start(self, seed: u64) -> Box<dyn StateMachine> {
        match self {
            Service::SeqKv => Box::new(SeqKv::new(seed)),
            Service::LinKv => Box::new(LinKv::default()),
            Service::LwwKv => Box::new(LwwKv::new(seed)),
            Service::LinTso => Box::new(LinTso::default()),
        }
    }
}

trait StateMachine: fmt::Debug + Send + Sync {
    /// Applies a request from `src`, and returns the reply. Returns `None` for an unknown `type`.
    fn answer(&mut self, src: &str, request: &Fields) -> Option<Reply>;

    fn keys(&self) -> usize;

    /// The newest value of a key on each replica.
    fn values(&self, key: &JsonValue) -> Vec<Option<&JsonValue>>;
}

/// A service's reply, without `in_reply_to`.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Reply {
    ReadOk { value: JsonValue },
    WriteOk,
    CasOk,
    TsOk { ts: u64 },
    Error { code: ErrorCode, text: String },
}

/// The body of a reply. It has no `msg_id`.
#[derive(Serialize)]
struct ReplyBody<'a> {
    #[serde(flatten)]
    reply: Reply,
    /// The request's `msg_id` verbatim, whatever its type. Null if there is none.
    in_reply_to: Option<&'a RawValue>,
}

/// The services of a run.
#[derive(Debug)]
pub struct Services {
    states: IndexMap<Service, Box<dyn StateMachine>>,
    keys: usize,
    /// `None` until `count_writes` is called.
    writes: Option<KeyWrites>,
    /// How many `cas` requests failed because the key had a different value.
    pub failed_comparisons: usize,
}

impl Services {
    /// The services in their initial state. `seed` determines their random choices.
    pub fn new(seed: u64) -> Services {
        let states = Service::ALL.into_iter().map(|service| (service, service.start(seed)));
        Services { states: states.collect_compact(), keys: 0, writes: None, failed_comparisons: 0 }
    }

    /// Starts to count what is written to each key.
    pub fn count_writes(&mut self) {
        self.writes = Some(KeyWrites::default());
    }

    pub(crate) fn writes(&self) -> Option<&KeyWrites> {
        self.writes.as_ref()
    }

    /// The size of all keys and their latest values, as JSON. Needs [`count_writes`](Self::count_writes).
    pub fn stored_bytes(&self) -> u64 {
        self.writes.iter().flat_map(|writes| writes.0.values()).map(|key| key.stored).sum()
    }

    /// How many keys the services hold in total.
    pub fn keys(&self) -> usize {
        self.keys
    }

    /// The newest value of a key on each replica of a service. `lww-kv` has two replicas, and the other key-value
    /// services have one. `lin-tso` has no keys, so its result is empty.
    pub fn values(&self, service: Service, key: &JsonValue) -> Vec<Option<&JsonValue>> {
        self.states.get(&service).map_or(vec![], |state| state.values(key))
    }

    /// Applies a request from `src`, which must be valid JSON, and returns the body of the reply. Returns `None` if the
    /// `type` is missing or unknown. A request without `msg_id` gets a reply too.
    pub fn answer(&mut self, service: Service, src: &str, request: &str) -> Option<Box<str>> {
        let request = Fields::of_valid(request).ok()?;
        let state = self.states.get_mut(&service)?;
        let others = self.keys - state.keys();
        let reply = state.answer(src, &request)?;
        self.keys = others + state.keys();
        if let Some(writes) = &mut self.writes {
            writes.count(service, &request, &reply);
        }
        let has_failed = matches!(reply, Reply::Error { code: ErrorCode::PreconditionFailed, .. });
        self.failed_comparisons += usize::from(has_failed);
        let reply = ReplyBody { reply, in_reply_to: request.get("msg_id") };
        Some(serde_json::to_string(&reply).ok()?.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(services: &mut Services, service: Service, request: &str) -> Option<String> {
        services.answer(service, "n0", request).map(String::from)
    }

    #[test]
    fn names_are_read_as_they_are_written() {
        for service in Service::ALL {
            assert_eq!(Service::of_name(service.name()), Some(service));
        }
        assert_eq!(Service::of_name("seq-kv2"), None);
    }

    #[test]
    fn a_reply_echoes_the_message_id_verbatim() {
        let mut services = Services::new(1);
        for msg_id in ["7", "-1", "1.50", "\"\\u0061\"", "[1, 2]", "{\"b\":1,\"a\":2}", "true"] {
            let request = format!(r#"{{"type":"ts","msg_id":{msg_id}}}"#);
            let reply = answer(&mut services, Service::LinTso, &request).unwrap();
            assert!(reply.ends_with(&format!(",\"in_reply_to\":{msg_id}}}")), "{reply}");
            assert!(!reply.contains("msg_id"), "{reply}");
        }
    }

    #[test]
    fn a_request_without_a_message_id_is_applied_and_answered() {
        let mut services = Services::new(1);
        for (ts, request) in
            [r#"{"type":"ts"}"#, r#"{"type":"ts","msg_id":null}"#].iter().enumerate()
        {
            let expected = format!(r#"{{"type":"ts_ok","ts":{ts},"in_reply_to":null}}"#);
            assert_eq!(answer(&mut services, Service::LinTso, request), Some(expected));
        }
    }

    #[test]
    fn a_request_of_an_unknown_type_gets_no_reply() {
        let mut services = Services::new(1);
        for service in Service::ALL {
            for request in [
                r#"{"type":"raed","key":1,"msg_id":1}"#,
                r#"{"type":"Read","key":1,"msg_id":1}"#,
                r#"{"type":7,"msg_id":1}"#,
                r#"{"type":null,"msg_id":1}"#,
                r#"{"msg_id":1}"#,
                r#"{"type":"error","code":20,"text":"","in_reply_to":1}"#,
            ] {
                assert_eq!(answer(&mut services, service, request), None, "{request}");
            }
        }
        assert_eq!(answer(&mut services, Service::LinTso, r#"{"type":"read","key":1}"#), None);
        assert_eq!(answer(&mut services, Service::LinKv, r#"{"type":"ts"}"#), None);
    }

    #[test]
    fn extra_fields_are_ignored() {
        let mut services = Services::new(1);
        let request = r#"{"type":"write","key":"k","value":1,"ttl":5,"msg_id":2}"#;
        let expected = r#"{"type":"write_ok","in_reply_to":2}"#;
        assert_eq!(answer(&mut services, Service::LinKv, request).as_deref(), Some(expected));
    }

    #[test]
    fn a_value_that_cannot_be_read_is_a_malformed_request() {
        let mut services = Services::new(1);
        let deep = format!("{}{}", "[".repeat(200), "]".repeat(200));
        for value in [deep.as_str(), r#""\ud83d""#] {
            let request = format!(r#"{{"type":"write","key":1,"value":{value},"msg_id":3}}"#);
            let reply = answer(&mut services, Service::SeqKv, &request).unwrap();
            assert!(reply.starts_with(r#"{"type":"error","code":12,"text":"#), "{reply}");
            assert!(reply.ends_with(r#","in_reply_to":3}"#), "{reply}");
        }
    }

    #[test]
    fn services_do_not_share_state() {
        let mut services = Services::new(1);
        answer(&mut services, Service::LinKv, r#"{"type":"write","key":"k","value":1}"#).unwrap();
        let read = answer(&mut services, Service::SeqKv, r#"{"type":"read","key":"k"}"#).unwrap();
        assert!(read.contains("\"code\":20"), "{read}");
    }
}
