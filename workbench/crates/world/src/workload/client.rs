//! A client turns operations into requests, and replies into results. It may keep state from one operation to the next.

use std::fmt;
use std::time::Duration;

use serde::Deserialize;
use serde_json::Value as Json;

use super::Request;
use crate::excerpt::excerpt;
use crate::json::fields::{Fields, is_whole_number, raw, string, value_in_words};
use crate::json::value::{JsonValue, plain_string};
use crate::record::history::{Failure, Kind, Value};

/// Executes operations, one at a time. If an operation's outcome is unknown, a new client replaces this one.
pub trait Client {
    /// Called just before a planned request is invoked, so that the client can adapt it based on earlier replies.
    fn prepare(&mut self, _request: &mut Request) {}

    /// Starts an operation.
    fn ask(&mut self, request: &Request) -> ClientStep;

    /// Continues after a reply that is not an error. Fails if the reply is malformed.
    fn reply(&mut self, request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply>;

    /// Converts an error to a result if the error is a valid answer, such as `key-does-not-exist` in reply to a read.
    fn result_of_error(&self, _request: &Request, _error: &Failure) -> Option<Value> {
        None
    }

    /// The outcome of an operation that got an error or timed out.
    fn after_failure(&mut self, _request: &Request, failure: &Failure) -> Kind {
        failure.ending()
    }

    /// Starts an operation that the plan has assigned to `node`. Only a client that chooses its nodes overrides this.
    fn start(&mut self, request: &Request, _node: usize) -> NextStep {
        Ok(self.ask(request))
    }

    /// Called with the step that a reply or a timeout has led to. A client that retries returns another step instead.
    fn reconsider(&mut self, step: NextStep) -> NextStep {
        step
    }

    /// How to send the request of the latest step. By default, it goes to the client's node at once.
    fn route(&self) -> Option<Route> {
        None
    }
}

/// A client's next step, or the outcome of an operation that did not succeed.
pub type NextStep = Result<ClientStep, (Kind, Failure)>;

/// Where and when a client sends a request, and how long it waits for the reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Route {
    /// The index of the receiving node.
    pub node: usize,
    /// The time to wait before sending.
    pub backoff: Duration,
    /// The time to wait for the reply.
    pub timeout: Duration,
}

impl Route {
    /// Creates a route.
    pub fn new(node: usize, backoff: Duration, timeout: Duration) -> Route {
        Route { node, backoff, timeout }
    }
}

/// What a client does next in an operation.
#[derive(Debug, PartialEq)]
pub enum ClientStep {
    /// Send this body to the node, with a `msg_id` added, and wait for the reply.
    Send(Json),
    /// The operation succeeded with this result. If the operation has no result, use [`Value::None`]. The history then
    /// repeats the value from the request.
    Done(Value),
    /// The client crashes: the outcome is unknown.
    Crash,
}

/// A stateless client. Each of its operations consists of one request and one reply.
pub trait Exchange {
    /// The body of the request.
    fn body(&self, request: &Request) -> Json;

    /// Extracts the result from the reply to operation `f`. Fails if the reply is malformed.
    fn accept(&self, f: &str, reply: Fields) -> Result<Value, MalformedReply>;

    /// Like [`Client::after_failure`], for the operation named `f`.
    fn after_failure(&self, _f: &str, failure: &Failure) -> Kind {
        failure.ending()
    }
}

impl<T: Exchange> Client for T {
    fn ask(&mut self, request: &Request) -> ClientStep {
        ClientStep::Send(self.body(request))
    }

    fn reply(&mut self, request: &Request, reply: Fields) -> Result<ClientStep, MalformedReply> {
        self.accept(request.f, reply).map(ClientStep::Done)
    }

    fn after_failure(&mut self, request: &Request, failure: &Failure) -> Kind {
        Exchange::after_failure(self, request.f, failure)
    }
}

/// What is wrong with a malformed reply.
#[derive(Debug, PartialEq, Eq)]
pub struct MalformedReply {
    kind: String,
    found: String,
}

impl MalformedReply {
    fn into_failure(self, written: &str) -> Failure {
        Failure::Malformed { text: self.to_string(), kind: self.kind, body: excerpt(written) }
    }

    /// Creates an error whose text is `kind` (what was expected) followed by `found` (what was received).
    pub fn new(kind: impl Into<String>, found: impl Into<String>) -> MalformedReply {
        MalformedReply { kind: kind.into(), found: found.into() }
    }
}

impl fmt::Display for MalformedReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.kind, self.found)
    }
}

/// Passes `reply` to `client` and returns the client's next step. The client decides what an error reply means. As in
/// Maelstrom, a malformed reply ends the operation as `info` (outcome unknown). `written` is the reply's original text.
pub fn after_reply(
    client: &mut dyn Client,
    request: &Request,
    reply: Fields,
    written: &str,
) -> Result<ClientStep, (Kind, Failure)> {
    if let Some(failure) = error_in(&reply) {
        let result = client.result_of_error(request, &failure).map(ClientStep::Done);
        return result.ok_or_else(|| (client.after_failure(request, &failure), failure));
    }
    client.reply(request, reply).map_err(|malformed| (Kind::Info, malformed.into_failure(written)))
}

/// Checks that `reply` is a plain acknowledgement whose `type` is `kind`. `written` is the reply's original text.
pub fn acknowledgement(kind: &str, reply: Fields, written: &str) -> Result<(), Failure> {
    error_in(&reply).map_or(Ok(()), Err)?;
    fields(reply, kind, []).map(|[]| ()).map_err(|malformed| malformed.into_failure(written))
}

fn error_in(reply: &Fields) -> Option<Failure> {
    reply.is("type", "error").then(|| {
        let code = reply.text("code").and_then(|code| serde_json::from_str(code).ok());
        let text = reply.text("text").and_then(string).unwrap_or_default().into_owned();
        Failure::Reply { code: code.unwrap_or_default(), text }
    })
}

/// Returns the JSON text of the fields in `names`. Fails unless the reply has the type `kind` and exactly those fields,
/// apart from `msg_id` and `in_reply_to`.
pub(super) fn fields<'a, const N: usize>(
    mut reply: Fields<'a>,
    kind: &str,
    names: [&str; N],
) -> Result<[&'a str; N], MalformedReply> {
    let found = reply.take_text("type");
    if found.and_then(string).is_none_or(|found| found != kind) {
        let found = found.map_or("none".into(), excerpt);
        let should = format!("its type should be \"{kind}\"");
        return Err(MalformedReply::new(should, format!(" and is {found}")));
    }
    // Like Maelstrom, reject `"msg_id":null`. A node may send it by accident, as serde writes `None` as null.
    if let Some(msg_id) = reply.take_text("msg_id").filter(|msg_id| !is_whole_number(msg_id)) {
        let should = "its \"msg_id\" should be a whole number or left out";
        return Err(MalformedReply::new(should, format!(" and is {}", excerpt(msg_id))));
    }
    reply.take_text("in_reply_to");
    let mut values = [""; N];
    for (value, name) in values.iter_mut().zip(names) {
        let missing =
            || MalformedReply::new(format!("the field \"{name}\" is missing from {kind}"), "");
        *value = reply.take_text(name).ok_or_else(missing)?;
    }
    match reply.iter().next() {
        Some((name, _)) => {
            let name = excerpt(name);
            Err(MalformedReply::new(format!("{kind} has no field"), format!(" \"{name}\"")))
        }
        None => Ok(values),
    }
}

/// Parses the field `name` of a reply, which may hold any JSON value.
pub(super) fn read(name: &str, value: &str) -> Result<Value, MalformedReply> {
    if let Some(text) = plain_string(value) {
        return Ok(Value::Json(text.into()));
    }
    let read = JsonValue::read(raw(value)).map(Value::from);
    read.map_err(|error| unreadable(name, &error))
}

pub(super) fn unreadable(name: &str, error: &serde_json::Error) -> MalformedReply {
    MalformedReply::new(
        format!("\"{name}\" cannot be read"),
        format!(": {}", value_in_words(error)),
    )
}

/// Parses a field of a reply. The argument `should` is the start of the error message, for example
/// `"offset" should be a whole number`.
pub(super) fn read_as<'a, T: Deserialize<'a>>(
    value: &'a str,
    should: impl Into<String>,
) -> Result<T, MalformedReply> {
    serde_json::from_str(value).map_err(|error| {
        let found = match value.as_bytes().first() {
            // The mistake is somewhere inside a value that may be large, so don't print the value.
            Some(b'[' | b'{') if error.column() > 0 => format!(": {}", value_in_words(&error)),
            Some(b'[') => " and is an array".to_owned(),
            Some(b'{') => " and is an object".to_owned(),
            _ => format!(" and is {}", excerpt(value)),
        };
        MalformedReply::new(should, found)
    })
}

/// Checks that a node's reply to `init` or `topology` has the type `kind`. As in Maelstrom, an `init_ok` may have extra
/// fields, but a `topology_ok` may not.
pub fn is_ready(kind: &str, reply: Fields) -> Result<(), MalformedReply> {
    if kind == "init_ok" && reply.is("type", kind) {
        return Ok(());
    }
    if reply.is("type", "error") {
        let code = reply.get("code").map_or_else(String::new, |code| format!(" {code}"));
        let text = reply.text("text").and_then(string).unwrap_or_else(|| "no text".into());
        return Err(MalformedReply::new(
            format!("it sent error{code}"),
            format!(": {}", excerpt(&*text)),
        ));
    }
    fields(reply, kind, []).map(|[]| ())
}

/// The outcome of `request` after `reply`, as text: `ok [1, 2]`, `info error 13: no disk`.
#[cfg(test)]
pub(super) fn ending(workload: super::WorkloadKind, request: &Request, reply: &str) -> String {
    let mut client = workload.session(&super::SessionOptions::default()).client();
    match after_reply(&mut *client, request, Fields::read(reply).unwrap(), reply) {
        Ok(ClientStep::Done(Value::None)) => "ok".to_owned(),
        Ok(ClientStep::Done(value)) => format!("ok {value}"),
        Ok(next) => format!("{next:?}"),
        Err((kind, failure)) => format!("{} {}", kind.name(), failure.in_words()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::workload::{SessionOptions, WorkloadKind};

    fn ending(f: &'static str, reply: Json) -> String {
        let kind = if f == "generate" { WorkloadKind::UniqueIds } else { WorkloadKind::Broadcast };
        super::ending(kind, &Request { f, value: None }, &reply.to_string())
    }

    #[test]
    fn errors_complete_operations_as_in_maelstrom() {
        let definite = json!({"type": "error", "code": 11, "text": "later", "in_reply_to": 1});
        let indefinite = json!({"type": "error", "code": 13});
        let custom = json!({"type": "error", "code": 1000});
        assert_eq!(ending("broadcast", definite), "fail error 11: later");
        assert_eq!(ending("broadcast", indefinite.clone()), "info error 13");
        assert_eq!(ending("broadcast", custom.clone()), "info error 1000");
        assert_eq!(ending("read", indefinite), "fail error 13", "a read changes nothing");
        assert_eq!(ending("read", custom), "fail error 1000");
        let mut client = WorkloadKind::Broadcast.session(&SessionOptions::default()).client();
        let mut after_silence = |f| {
            let request = Request { f, value: None };
            client.after_failure(&request, &Failure::Timeout)
        };
        assert_eq!(after_silence("read"), Kind::Fail);
        assert_eq!(after_silence("broadcast"), Kind::Info);
    }

    #[test]
    fn init_ok_may_have_extra_fields_but_topology_ok_may_not() {
        let is_ready = |kind: &str, fields: &str| {
            let reply = format!(r#"{{"type":"{kind}"{fields}}}"#);
            is_ready(kind, Fields::read(&reply).unwrap()).map_err(|malformed| malformed.to_string())
        };
        let extra = r#","msg_id":1,"in_reply_to":1,"extra":1"#;
        assert_eq!(is_ready("init_ok", extra), Ok(()));
        let error = is_ready("topology_ok", extra).unwrap_err();
        assert_eq!(error, "topology_ok has no field \"extra\"");
        assert_eq!(is_ready("topology_ok", ""), Ok(()));
        let reply = r#"{"type":"error","code":13,"text":"no disk"}"#;
        let error = super::is_ready("init_ok", Fields::read(reply).unwrap()).unwrap_err();
        assert_eq!(error.to_string(), "it sent error 13: no disk");
    }

    #[test]
    fn the_error_for_a_malformed_reply_says_what_is_wrong() {
        for (f, reply, expected) in [
            (
                "read",
                json!({"type": "read_ok"}),
                "info the field \"messages\" is missing from read_ok",
            ),
            (
                "read",
                json!({"type": "read_ok", "messages": 1}),
                "info \"messages\" should be an array and is 1",
            ),
            (
                "broadcast",
                json!({"type": "broadcast_ok", "extra": 1}),
                "info broadcast_ok has no field \"extra\"",
            ),
            (
                "broadcast",
                json!({"type": "read_ok"}),
                "info its type should be \"broadcast_ok\" and is \"read_ok\"",
            ),
            (
                "broadcast",
                json!({"type": "broadcast_ok", "msg_id": null}),
                "info its \"msg_id\" should be a whole number or left out and is null",
            ),
            ("broadcast", json!({"type": "broadcast_ok", "msg_id": -7}), "ok"),
            ("generate", json!({"id": 1}), "info its type should be \"generate_ok\" and is none"),
            ("generate", json!({"type": "error"}), "info an error without a code"),
            (
                "generate",
                json!({"type": "error", "code": "11", "text": "no"}),
                "info error \"11\": no",
            ),
            ("read", json!({"type": "error"}), "fail an error without a code"),
        ] {
            assert_eq!(ending(f, reply), expected);
        }
    }

    /// Errors avoid Rust's type names, because the node's author may not know Rust.
    #[test]
    fn type_errors_are_described_in_json_terms() {
        let txn = "\"txn\" should be an array like [[\"r\", 1, null], [\"w\", 2, 5]]";
        let msgs = "\"msgs\" should be an object like {\"7\": [[0, 5], [1, 6]]}";
        for (workload, f, value, expected) in [
            (WorkloadKind::TxnRwRegister, "txn", r#"{"r":1}"#, format!("{txn} and is an object")),
            (WorkloadKind::TxnRwRegister, "txn", "null", format!("{txn} and is null")),
            (
                WorkloadKind::TxnRwRegister,
                "txn",
                r#"[{"f":"r"}]"#,
                format!("{txn}: expected an array of 3, found an object"),
            ),
            (
                WorkloadKind::TxnListAppend,
                "txn",
                r#"[["r",1]]"#,
                format!("{txn}: expected an array of 3, found one of 2")
                    .replace("\"w\"", "\"append\""),
            ),
            (WorkloadKind::Kafka, "poll", "[]", format!("{msgs} and is an array")),
            (
                WorkloadKind::Kafka,
                "poll",
                r#"{"7":[["0",5]]}"#,
                format!("{msgs}: expected a whole number, found the string \"0\""),
            ),
            (
                WorkloadKind::Broadcast,
                "read",
                r#"{"0":true}"#,
                "\"messages\" should be an array and is an object".to_owned(),
            ),
        ] {
            let name = if f == "read" { "messages" } else { expected.split('"').nth(1).unwrap() };
            let reply = format!(r#"{{"type":"{f}_ok","{name}":{value}}}"#);
            let ending = super::ending(workload, &Request { f, value: None }, &reply);
            assert_eq!(ending.split_once(' ').unwrap().1, expected, "{reply}");
        }
    }

    #[test]
    fn replies_with_the_same_mistake_are_grouped_despite_different_values() {
        let mut client = WorkloadKind::Echo.session(&SessionOptions::default()).client();
        let request = Request { f: "echo", value: None };
        for (reply, expected) in [
            (r#"{"type":"ok COUNT"}"#, "its type should be \"echo_ok\""),
            (
                r#"{"type":"echo_ok","msg_id":"COUNT"}"#,
                "its \"msg_id\" should be a whole number or left out",
            ),
            (r#"{"type":"echo_ok","echo":1,"COUNT":1}"#, "echo_ok has no field"),
        ] {
            for reply in ["1", "2"].map(|count| reply.replace("COUNT", count)) {
                let fields = Fields::read(&reply).unwrap();
                match after_reply(&mut *client, &request, fields, &reply) {
                    Err((Kind::Info, Failure::Malformed { kind, .. })) => {
                        assert_eq!(kind, expected)
                    }
                    other => panic!("{other:?}"),
                }
            }
        }
    }
}
