//! Generates the adds and reads of a counter workload, and validates the replies.

use std::ops::RangeInclusive;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use crate::json::fields::Fields;
use crate::record::history::{Failure, History, Kind, Value};
use crate::time::Time;
use crate::workload::client::{fields, read_as};
use crate::workload::session::{FinalRead, without_value};
use crate::workload::{Client, Exchange, FinalOperations, MalformedReply, Request, Session};

/// A counter workload: its name and its mix of operations.
#[derive(Debug, Clone)]
pub struct Counter {
    pub(super) name: &'static str,
    /// Deltas are chosen uniformly from this range.
    deltas: RangeInclusive<i64>,
    /// The fraction of operations that are adds, as numerator and denominator. The rest are reads.
    adds: (u32, u32),
}

impl Counter {
    /// The grow-only counter. Maelstrom generates it like `pn-counter`, where half of the operations are adds, and then
    /// drops the negative adds. That leaves one add for every two reads.
    pub const GROW_ONLY: Counter = Counter { name: "g-counter", deltas: 0..=4, adds: (1, 3) };

    /// The counter that goes up and down.
    pub const POSITIVE_NEGATIVE: Counter =
        Counter { name: "pn-counter", deltas: -5..=4, adds: (1, 2) };
}

/// The largest delta that a scenario may add. This limit keeps the sum far from overflowing.
const MAX_DELTA: i64 = 1_000_000_000;

fn add(delta: i64) -> Request {
    Request { f: "add", value: Some(json!(delta)) }
}

impl Session for Counter {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        let (adds, of) = self.adds;
        if !rng.random_ratio(adds, of) {
            return Request::READ;
        }
        add(rng.random_range(self.deltas.clone()))
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        if f == "read" {
            return without_value(f, value).map(|()| Request::READ);
        }
        let least = if *self.deltas.start() < 0 { -MAX_DELTA } else { 0 };
        let delta =
            value.and_then(Json::as_i64).filter(|delta| (least..=MAX_DELTA).contains(delta));
        let delta = delta
            .ok_or_else(|| format!("add takes a value: an integer from {least} to {MAX_DELTA}"))?;
        Ok(add(delta))
    }

    /// Shrinks a delta to 1 or -1, because small numbers make a failing run easier to follow.
    fn smaller(&self, request: &Request) -> Vec<Json> {
        match request.value.as_ref().and_then(Json::as_i64) {
            Some(delta) if delta.abs() > 1 => vec![json!(delta.signum())],
            _ => vec![],
        }
    }

    fn probe_of_each_kind(&self, _history: &History, _number: usize) -> Vec<Request> {
        vec![add(1)]
    }

    fn probes_of_final_kinds(&self) -> Vec<Request> {
        vec![Request::READ]
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(CounterClient)
    }

    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        Some(Box::new(FinalRead))
    }
}

struct CounterClient;

impl Exchange for CounterClient {
    fn body(&self, request: &Request) -> Json {
        match &request.value {
            Some(delta) => json!({"type": "add", "delta": delta}),
            None => json!({"type": "read"}),
        }
    }

    fn accept(&self, f: &str, reply: Fields) -> Result<Value, MalformedReply> {
        if f == "add" {
            return fields(reply, "add_ok", []).map(|[]| Value::None);
        }
        let [value] = fields(reply, "read_ok", ["value"])?;
        let number: i64 = read_as(value, "\"value\" should be a whole number of 64 bits")?;
        Ok(Value::Json(json!(number)))
    }

    /// In this workload, Maelstrom treats every error as an unknown outcome.
    fn after_failure(&self, _f: &str, _failure: &Failure) -> Kind {
        Kind::Info
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::WorkloadKind::{GCounter, GSet, PnCounter};
    use crate::workload::client;

    #[test]
    fn errors_and_malformed_replies_are_indeterminate() {
        let ending =
            |workload, f, reply: &str| client::ending(workload, &Request { f, value: None }, reply);
        let number = "info \"value\" should be a whole number of 64 bits and is";
        for (f, reply, expected) in [
            (
                "read",
                r#"{"type":"read_ok","value":-9223372036854775808}"#,
                "ok -9223372036854775808",
            ),
            (
                "read",
                r#"{"type":"read_ok","value":1180591620717411303424}"#,
                &format!("{number} 1180591620717411303424"),
            ),
            ("read", r#"{"type":"read_ok","value":5.0}"#, &format!("{number} 5.0")),
            ("read", r#"{"type":"read_ok","value":"5"}"#, &format!("{number} \"5\"")),
            ("read", r#"{"type":"read_ok","value":null}"#, &format!("{number} null")),
            ("read", r#"{"type":"read_ok"}"#, "info the field \"value\" is missing from read_ok"),
            ("add", r#"{"type":"add_ok"}"#, "ok"),
            ("add", r#"{"type":"add_ok","value":1}"#, "info add_ok has no field \"value\""),
            ("add", r#"{"type":"error","code":11,"text":"later"}"#, "info error 11: later"),
            ("read", r#"{"type":"error","code":14,"text":"no"}"#, "info error 14: no"),
        ] {
            assert_eq!(ending(GCounter, f, reply), expected);
        }
        let list = "info \"value\" should be an array and is 7";
        assert_eq!(ending(GSet, "read", r#"{"type":"read_ok","value":7}"#), list);
        let null = ending(GSet, "read", r#"{"type":"read_ok","value":null}"#);
        assert_eq!(null, "ok []", "null is the empty set");
        for workload in [GCounter, PnCounter, GSet] {
            let rejected = ending(workload, "read", r#"{"type":"error","code":11,"text":"no"}"#);
            assert_eq!(rejected, "info error 11: no");
        }
    }
}
