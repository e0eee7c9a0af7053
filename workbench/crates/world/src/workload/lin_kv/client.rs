//! Generates the operations of the lin-kv workload, and interprets the replies.

use rand::RngExt;
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::value::to_raw_value;
use serde_json::{Map, Value as Json, json};

use crate::error_code::ErrorCode;
use crate::json::fields::{Fields, raw};
use crate::record::history::{Failure, History, Kind, Value};
use crate::time::Time;
use crate::workload::client::{fields, read, unreadable};
use crate::workload::session::{is_made_read_only, possible_effects};
use crate::workload::{Client, ClientStep, MalformedReply, Request, Session, SessionOptions};

/// How many operations a key gets before a new key replaces it. Each operation with an unknown outcome makes the
/// linearizability search harder, so a key must not collect too many of them.
/// Maelstrom instead allows 20 Jepsen processes per key, which amounts to about ten unknown outcomes.
const OPERATIONS_PER_KEY: u32 = 100;

/// The largest value that clients write. The smallest is 0.
const MAX_VALUE: i64 = 4;

/// Generates reads, writes and compare-and-sets on a few keys at a time.
pub struct KeySession {
    /// The keys in use, each with its number of remaining operations.
    keys: Vec<(i64, u32)>,
    /// The next unused key.
    next: i64,
    has_cas: bool,
    /// Whether a read must find a value once its key has been written. Maelstrom doesn't check this.
    reads_nothing: bool,
    read_fraction: Option<f64>,
}

impl KeySession {
    /// Creates a session that uses `keys` keys at a time.
    pub fn new(keys: usize, options: &SessionOptions) -> KeySession {
        let next = keys.max(1) as i64;
        KeySession {
            keys: (0..next).map(|key| (key, OPERATIONS_PER_KEY)).collect(),
            next,
            has_cas: !options.flags.no_cas,
            reads_nothing: options.requires_keys || options.flags.no_cas,
            read_fraction: options.flags.read_fraction,
        }
    }

    fn key(&mut self, rng: &mut StdRng) -> i64 {
        let index = rng.random_range(0..self.keys.len());
        let (key, left) = &mut self.keys[index];
        if *left == 0 {
            (*key, *left) = (self.next, OPERATIONS_PER_KEY);
            self.next += 1;
        }
        *left -= 1;
        *key
    }
}

impl Session for KeySession {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        let key = self.key(rng);
        let [from, to] = [(); 2].map(|()| rng.random_range(0..=MAX_VALUE));
        let (f, argument) = match rng.random_range(0..6) {
            _ if is_made_read_only(self.read_fraction, rng) => ("read", Json::Null),
            0..=2 => ("read", Json::Null),
            4.. if self.has_cas => ("cas", json!([from, to])),
            _ => ("write", json!(to)),
        };
        Request { f, value: Some(json!([key, argument])) }
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let value = value.unwrap_or(&Json::Null);
        let (f, fits, example) = match f {
            // Scenarios are TOML, which has no null. So a read's value may be `[key]` instead of `[key, null]`.
            "read" => ("read", is::<(i64,)>(value) || is::<(i64, ())>(value), "[0]: the key"),
            "write" => {
                ("write", is::<(i64, i64)>(value), "[0, 3]: the key, and the value to write")
            }
            _ => (
                "cas",
                is::<(i64, [i64; 2])>(value),
                "[0, [3, 4]]: the key, the expected value and the new value",
            ),
        };
        if !fits {
            return Err(format!("{f} takes a value such as {example}"));
        }
        Ok(Request { f, value: Some(json!([value[0], value[1]])) })
    }

    /// Returns simpler arguments for a write or a `cas`. In each argument, one value is replaced by a smaller number.
    fn smaller(&self, request: &Request) -> Vec<Json> {
        let Some(value) = &request.value else { return vec![] };
        let (key, argument) = (&value[0], &value[1]);
        let below = |value: &Json| 0..value.as_i64().unwrap_or(0).min(MAX_VALUE);
        match request.f {
            "write" => below(argument).map(|value| json!([key, value])).collect(),
            "cas" => {
                let from = below(&argument[0]).map(|from| json!([key, [from, argument[1]]]));
                let to = below(&argument[1]).map(|to| json!([key, [argument[0], to]]));
                from.chain(to).collect()
            }
            _ => vec![],
        }
    }

    /// Returns a request that tests whether the cluster is available. As `turn` increases, the requests cycle through a
    /// read, a write of 0, and a `cas` from 0 to 0. If there is no key to read yet, the cycle starts with the write.
    /// All probes use the same key, so once the write has succeeded, a correct server accepts all three.
    fn probe(&self, main_phase: &History, _number: usize, turn: usize) -> Option<Request> {
        let written = last_written_key(main_phase);
        let kinds = if self.has_cas { 3 } else { 2 };
        let (f, argument) = match (turn + usize::from(written.is_none())) % kinds {
            0 => ("read", Json::Null),
            1 => ("write", json!(0)),
            _ => ("cas", json!([0, 0])),
        };
        Some(Request { f, value: Some(json!([written.unwrap_or(0), argument])) })
    }

    fn read_probe(&self, history: &History) -> Option<Request> {
        Some(Request {
            f: "read",
            value: Some(json!([last_written_key(history).unwrap_or(0), null])),
        })
    }

    fn data_bytes(&self, history: &History) -> u64 {
        let writes = possible_effects(history).filter(|(f, _)| *f == "write");
        let data: Map<String, Json> =
            writes.map(|(_, write)| (write[0].to_string(), write[1].clone())).collect();
        Json::Object(data).to_string().len() as u64
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(KeyClient { reads_nothing: self.reads_nothing })
    }
}

fn last_written_key(history: &History) -> Option<i64> {
    history.events().iter().rev().find_map(|event| match (event.kind, event.f, &event.value) {
        (Kind::Ok, "write", Value::Json(value)) => value[0].as_i64(),
        _ => None,
    })
}

fn is<'a, T: Deserialize<'a>>(value: &'a Json) -> bool {
    T::deserialize(value).is_ok()
}

struct KeyClient {
    reads_nothing: bool,
}

impl KeyClient {
    /// The result to record when a read finds no value. It is just the key, as in `[7]`.
    fn nothing(&self, request: &Request) -> Option<Value> {
        let operands =
            request.value.as_ref().filter(|_| self.reads_nothing && request.f == "read")?;
        Some(Value::Json(json!([operands[0]])))
    }
}

impl Client for KeyClient {
    fn ask(&mut self, request: &Request) -> ClientStep {
        let operands = request.value.as_ref().unwrap_or(&Json::Null);
        let (f, key, argument) = (request.f, &operands[0], &operands[1]);
        ClientStep::Send(match f {
            "read" => json!({"type": f, "key": key}),
            "write" => json!({"type": f, "key": key, "value": argument}),
            _ => json!({"type": f, "key": key, "from": argument[0], "to": argument[1]}),
        })
    }

    fn reply(&mut self, request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply> {
        if request.f != "read" {
            return fields(reply, &format!("{}_ok", request.f), [])
                .map(|[]| ClientStep::Done(Value::None));
        }
        let [value] = fields(reply, "read_ok", ["value"])?;
        if let Some(nothing) = self.nothing(request).filter(|_| value == "null") {
            return Ok(ClientStep::Done(nothing));
        }
        let key = request.value.as_ref().map(|operands| &operands[0]);
        let whole = to_raw_value(&(key, raw(value)));
        let whole = whole.map_err(|error| unreadable("value", &error))?;
        read("value", whole.get()).map(ClientStep::Done)
    }

    fn result_of_error(&self, request: &Request, error: &Failure) -> Option<Value> {
        self.nothing(request).filter(|_| error.code() == Some(ErrorCode::KeyDoesNotExist))
    }

    /// A read changes nothing, so a failed read is always `Fail`, never indeterminate.
    fn after_failure(&mut self, request: &Request, failure: &Failure) -> Kind {
        if request.f == "read" { Kind::Fail } else { failure.ending() }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::names::NodeNames;
    use crate::random;
    use crate::workload::WorkloadKind;
    use crate::workload::client::ending;

    #[test]
    fn half_the_operations_are_reads_and_each_key_gets_a_hundred() {
        let options = SessionOptions {
            nodes: NodeNames::numbered(3),
            workers: 12,
            ..SessionOptions::default()
        };
        let mut session = WorkloadKind::LinKv.session(&options);
        let mut rng = random::generator(1, "test");
        let (mut names, mut keys) = (BTreeMap::new(), BTreeMap::new());
        for _ in 0..12_000 {
            let Request { f, value } = session.next(Time::ZERO, &mut rng);
            let value = value.unwrap();
            *names.entry(f).or_insert(0) += 1;
            *keys.entry(value[0].as_i64().unwrap()).or_insert(0) += 1;
            // Every generated request is valid in a scenario.
            assert_eq!(session.request(f, Some(&value)).unwrap().value, Some(value));
        }
        for (f, share) in [("read", 6_000), ("write", 2_000), ("cas", 4_000)] {
            assert!(names[f] > share - 200 && names[f] < share + 200, "{names:?}");
        }
        let unfinished = keys.values().filter(|count| **count < 100).count();
        assert!(keys.values().all(|count| *count <= 100) && unfinished <= 2, "{keys:?}");
    }

    fn exchange(f: &str, value: Json, reply: &str) -> (Json, String) {
        let request =
            KeySession::new(1, &SessionOptions::default()).request(f, Some(&value)).unwrap();
        let ClientStep::Send(body) =
            KeySession::new(1, &SessionOptions::default()).client().ask(&request)
        else {
            panic!("{request:?}")
        };
        (body, ending(WorkloadKind::LinKv, &request, reply))
    }

    #[test]
    fn a_read_completes_with_its_key_and_value() {
        let (body, ending) = exchange("read", json!([7]), r#"{"type":"read_ok","value":1.50}"#);
        assert_eq!(body, json!({"type": "read", "key": 7}));
        assert_eq!(ending, "ok [7,1.50]");
        let (_, ending) = exchange("read", json!([7]), r#"{"type":"error","code":13}"#);
        assert_eq!(ending, "fail error 13", "a read changes nothing");
    }

    #[test]
    fn anything_but_a_definite_error_is_indeterminate() {
        let (body, ending) = exchange("write", json!([7, 3]), r#"{"type":"write_ok"}"#);
        assert_eq!((body, ending), (json!({"type": "write", "key": 7, "value": 3}), "ok".into()));
        let (body, ending) = exchange("cas", json!([7, [3, 4]]), r#"{"type":"error","code":22}"#);
        assert_eq!(body, json!({"type": "cas", "key": 7, "from": 3, "to": 4}));
        assert_eq!(ending, "fail error 22");
        let (_, ending) = exchange("cas", json!([7, [3, 4]]), r#"{"type":"error","code":13}"#);
        assert_eq!(ending, "info error 13");
        let (_, ending) = exchange("write", json!([7, 3]), r#"{"type":"cas_ok"}"#);
        assert!(ending.starts_with("info its type should be"), "{ending}");
    }

    #[test]
    fn an_invalid_argument_is_rejected() {
        let mut session = KeySession::new(1, &SessionOptions::default());
        for (f, value) in [
            ("read", json!([0, 1])),
            ("read", json!("0")),
            ("write", json!([0])),
            ("write", json!([0, 1.5])),
            ("cas", json!([0, [1]])),
            ("cas", json!([0, 1])),
        ] {
            let error = session.request(f, Some(&value)).unwrap_err();
            assert!(error.starts_with(&format!("{f} takes a value such as [0")), "{error}");
        }
    }
}
