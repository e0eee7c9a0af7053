//! The requests that all key-value services accept, and their effect on a key.

use std::collections::BTreeMap;

use super::Reply;
use super::error_text::{self, ExpectedStyle};
use crate::error_code::ErrorCode;
use crate::json::fields::{Fields, in_words, string};
use crate::json::value::JsonValue;

/// A request to a key-value service.
#[derive(Debug, Clone)]
pub struct KeyRequest {
    /// The key to read or change.
    pub key: JsonValue,
    operation: StoreOperation,
    expected_style: ExpectedStyle,
}

#[derive(Debug, Clone)]
enum StoreOperation {
    Read,
    Write { value: JsonValue },
    Cas { from: JsonValue, to: JsonValue, create_if_not_exists: bool },
}

impl KeyRequest {
    /// Parses a request, or returns `None` if its `type` is unknown. Keys and values may be any JSON, and default to
    /// null. Fails with error 12 (malformed request) if a key or value can't be parsed.
    pub fn read(fields: &Fields) -> Option<Result<KeyRequest, Reply>> {
        let kind = string(fields.text("type")?)
            .filter(|kind| matches!(&**kind, "read" | "write" | "cas"))?;
        let request = KeyRequest::read_known(&kind, fields);
        Some(request.map_err(|text| error(ErrorCode::MalformedRequest, text)))
    }

    fn read_known(kind: &str, fields: &Fields) -> Result<KeyRequest, String> {
        let value = |name| match fields.get(name) {
            None => Ok(JsonValue::of(&())),
            Some(text) => JsonValue::read(text)
                .map_err(|error| format!("`{name}` cannot be read: {}", in_words(&error))),
        };
        let operation = if kind == "read" {
            StoreOperation::Read
        } else if kind == "write" {
            StoreOperation::Write { value: value("value")? }
        } else {
            // As in Clojure, only null and false count as false.
            let create = fields.text("create_if_not_exists");
            StoreOperation::Cas {
                from: value("from")?,
                to: value("to")?,
                create_if_not_exists: !matches!(create, None | Some("false" | "null")),
            }
        };
        Ok(KeyRequest { key: value("key")?, operation, expected_style: ExpectedStyle::Edn })
    }

    /// Maelstrom's `lww-kv` ignores `create_if_not_exists`, and words a failed `cas` a little differently.
    pub fn for_lww_kv(mut self) -> KeyRequest {
        self.expected_style = ExpectedStyle::Unquoted;
        if let StoreOperation::Cas { create_if_not_exists, .. } = &mut self.operation {
            *create_if_not_exists = false;
        }
        self
    }

    /// Applies the request to a key whose value is `held`. Returns the reply, and the new value if the value changes.
    pub fn apply(&self, held: Option<&JsonValue>) -> (Reply, Option<&JsonValue>) {
        let change = |value| Some(value).filter(|&value| held != Some(value));
        match (&self.operation, held) {
            (StoreOperation::Read, Some(value)) => (Reply::ReadOk { value: value.clone() }, None),
            (StoreOperation::Write { value }, _) => (Reply::WriteOk, change(value)),
            (StoreOperation::Cas { to, create_if_not_exists: true, .. }, None) => {
                (Reply::CasOk, change(to))
            }
            (StoreOperation::Cas { from, to, .. }, Some(value)) if value == from => {
                (Reply::CasOk, change(to))
            }
            (StoreOperation::Cas { from, .. }, Some(value)) => {
                let text = error_text::failed_cas(value, from, self.expected_style);
                (error(ErrorCode::PreconditionFailed, text), None)
            }
            (StoreOperation::Read | StoreOperation::Cas { .. }, None) => {
                (error(ErrorCode::KeyDoesNotExist, error_text::MISSING_KEY.to_owned()), None)
            }
        }
    }
}

/// The current value of each key.
#[derive(Debug, Default)]
pub struct KeyStore(BTreeMap<JsonValue, JsonValue>);

impl KeyStore {
    pub fn carry_out(&mut self, request: KeyRequest) -> Reply {
        let (reply, change) = request.apply(self.0.get(&request.key));
        if let Some(value) = change.cloned() {
            self.0.insert(request.key, value);
        }
        reply
    }

    pub fn get(&self, key: &JsonValue) -> Option<&JsonValue> {
        self.0.get(key)
    }

    pub fn keys(&self) -> usize {
        self.0.len()
    }
}

fn error(code: ErrorCode, text: String) -> Reply {
    Reply::Error { code, text }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::service::lin_kv::LinKv;
    use crate::service::{Reply, StateMachine};

    /// Sends the requests to a new store, and returns the last reply. Errors are shortened to `error 20`.
    fn last(requests: &[&str]) -> String {
        let mut store = LinKv::default();
        let mut last = String::new();
        for request in requests {
            let fields = Fields::read(request).unwrap();
            last = match store.answer("n0", &fields).unwrap() {
                Reply::Error { code, .. } => format!("error {}", u32::from(code)),
                reply => serde_json::to_string(&reply).unwrap(),
            };
        }
        last
    }

    fn write(key: &str, value: &str) -> String {
        format!(r#"{{"type":"write","key":{key},"value":{value}}}"#)
    }

    fn read(key: &str) -> String {
        format!(r#"{{"type":"read","key":{key}}}"#)
    }

    fn cas(from: &str, to: &str) -> String {
        format!(r#"{{"type":"cas","key":"k","from":{from},"to":{to}}}"#)
    }

    const READ: &str = r#"{"type":"read","key":"k"}"#;

    #[test]
    fn a_missing_key_is_error_20_and_a_compare_and_swap_of_another_value_error_22() {
        assert_eq!(last(&[READ]), "error 20");
        assert_eq!(last(&[&write("\"k\"", "5")]), r#"{"type":"write_ok"}"#);
        assert_eq!(last(&[&write("\"k\"", "5"), READ]), r#"{"type":"read_ok","value":5}"#);
        assert_eq!(last(&[&cas("5", "6")]), "error 20");
        assert_eq!(last(&[&write("\"k\"", "5"), &cas("5", "6")]), r#"{"type":"cas_ok"}"#);
        let read = last(&[&write("\"k\"", "5"), &cas("5", "6"), READ]);
        assert_eq!(read, r#"{"type":"read_ok","value":6}"#);
        assert_eq!(last(&[&write("\"k\"", "5"), &cas("4", "6")]), "error 22");
        let read = last(&[&write("\"k\"", "5"), &cas("4", "6"), READ]);
        assert_eq!(read, r#"{"type":"read_ok","value":5}"#, "a cas that fails changes nothing");
    }

    /// With `create_if_not_exists`, a `cas` of a missing key always succeeds. If the key exists, the flag is ignored.
    #[test]
    fn create_if_not_exists_is_on_unless_false_or_null() {
        let cas = |flag: &str| {
            let start = r#"{"type":"cas","key":"k","from":1,"to":2,"create_if_not_exists""#;
            format!("{start}:{flag}}}")
        };
        for flag in ["true", "0", "\"\"", "[]", "{}", "\"false\""] {
            assert_eq!(last(&[&cas(flag)]), r#"{"type":"cas_ok"}"#, "{flag}");
            assert_eq!(last(&[&cas(flag), READ]), r#"{"type":"read_ok","value":2}"#, "{flag}");
            assert_eq!(last(&[&write("\"k\"", "7"), &cas(flag)]), "error 22", "{flag}");
        }
        for flag in ["false", "null"] {
            assert_eq!(last(&[&cas(flag)]), "error 20", "{flag}");
        }
    }

    #[test]
    fn missing_fields_are_null_and_null_is_a_value() {
        let nothing = r#"{"type":"write"}"#;
        let null = r#"{"type":"read_ok","value":null}"#;
        assert_eq!(last(&[nothing, r#"{"type":"read","key":null}"#]), null);
        assert_eq!(last(&[&write("null", "null"), r#"{"type":"read"}"#]), null);
        assert_eq!(last(&[nothing, r#"{"type":"cas","to":3}"#]), r#"{"type":"cas_ok"}"#);
        let without_to = r#"{"type":"cas","key":"k","from":5}"#;
        assert_eq!(last(&[&write("\"k\"", "5"), without_to, READ]), null);
        assert_eq!(last(&[r#"{"type":"read"}"#]), "error 20");
    }

    /// Integers never equal floats, large integers are exact, and the order of fields is ignored.
    #[test]
    fn keys_and_values_are_equal_by_json_value() {
        let big = "340282366920938463463374607431768211456";
        let equal = [
            ("1.0", "1.00"),
            ("0.0", "-0.0"),
            ("\"a\"", "\"\\u0061\""),
            (r#"{"a":1,"b":[2]}"#, r#"{ "b": [2], "a": 1 }"#),
            (big, big),
        ];
        for (one, other) in equal {
            assert_eq!(last(&[&write(one, "7"), &read(other)]), r#"{"type":"read_ok","value":7}"#);
            assert_eq!(last(&[&write("\"k\"", one), &cas(other, "0")]), r#"{"type":"cas_ok"}"#);
        }
        let different = [
            ("2", "2.0"),
            ("[2]", "[2.0]"),
            (r#"{"a":2}"#, r#"{"a":2.0}"#),
            ("1", "\"1\""),
            ("1.0", "\"1.0\""),
            ("[1,2]", "[2,1]"),
            ("false", "0"),
            ("null", "false"),
            (big, "340282366920938463463374607431768211457"),
        ];
        for (one, other) in different {
            assert_eq!(last(&[&write(one, "7"), &read(other)]), "error 20", "{one} and {other}");
            assert_eq!(
                last(&[&write("\"k\"", one), &cas(other, "0")]),
                "error 22",
                "{one} and {other}"
            );
        }
    }

    #[test]
    fn a_value_is_read_as_it_was_written() {
        for value in [
            "12345678901234567890123",
            "1.10",
            "1E2",
            "1e400",
            "[1,{\"a\":null}]",
            "\"ü\"",
            "false",
        ] {
            let expected = format!(r#"{{"type":"read_ok","value":{value}}}"#);
            assert_eq!(last(&[&write("\"k\"", value), READ]), expected);
        }
    }

    #[test]
    fn errors_have_maelstroms_texts() {
        let text = |request: &str, held: Option<serde_json::Value>| {
            let fields = Fields::read(request).unwrap();
            let request = KeyRequest::read(&fields).unwrap().unwrap();
            match request.apply(held.map(|held| JsonValue::of(&held)).as_ref()).0 {
                Reply::Error { text, .. } => text,
                reply => panic!("{reply:?}"),
            }
        };
        assert_eq!(text(READ, None), "key does not exist");
        assert_eq!(text(&cas("4", "6"), Some(json!([5]))), "current value [5] is not 4");
    }

    /// `seq-kv` relies on this property: it answers from a stale state only if `apply` reports no change.
    #[test]
    fn a_write_or_cas_to_an_equal_value_changes_nothing() {
        let held = JsonValue::of(&json!({"a": 1.0, "b": 2}));
        for request in
            [write("\"k\"", r#"{"b":2,"a":1.00}"#), cas(r#"{"b":2,"a":1.0}"#, r#"{"b":2,"a":1e0}"#)]
        {
            let fields = Fields::read(&request).unwrap();
            let request = KeyRequest::read(&fields).unwrap().unwrap();
            assert_eq!(request.apply(Some(&held)).1, None, "{request:?}");
        }
    }
}
