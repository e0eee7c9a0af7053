//! Deserialises a request into the handler's type, and says what is wrong if that fails.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{
    Deserialize, DeserializeOwned, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, Visitor,
};
use serde_json::Value;

use super::body::{RequestFields, Text, forward_str};
use crate::{Error, ErrorCode, Message, Result, excerpt};

/// The fields that are removed from a body before the handler sees it.
const IDS: [&str; 2] = ["msg_id", "in_reply_to"];

/// Reads the body of a request whose `type` is `kind`.
///
/// Fails with [`ErrorCode::NotSupported`] if `T` has no variant for `kind`. Any other failure is an
/// [`ErrorCode::MalformedRequest`] with serde's description.
pub fn read<T: DeserializeOwned>(message: &Message, kind: &str) -> Result<T> {
    let request = message.read_body().map(|Request(fields)| fields);
    let probe = |body: &str| serde_json::from_str::<Request<T>>(body).err();
    request.map_err(|why| describe_failure(kind, &why, known_types(kind, probe)))
}

fn describe_failure(kind: &str, why: &str, known: Option<String>) -> Error {
    let kind = excerpt(kind);
    let missing_id = IDS.into_iter().find(|id| why == format!("missing field `{id}`"));
    let why = match missing_id {
        Some(id) => &format!("remove `{id}` from your request type, because `common` handles it"),
        None => why,
    };
    let Some(known) = known else {
        return Error::new(ErrorCode::MalformedRequest, format!("`{kind}`: {why}"));
    };
    Error::new(ErrorCode::NotSupported, format!("unknown type `{kind}`; this node knows {known}"))
}

/// Deserialises a `T` from a body, skipping `msg_id` and `in_reply_to`. Handlers don't need these two fields, and a `T`
/// with `#[serde(deny_unknown_fields)]` would reject them.
struct Request<T>(T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Request<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Request<T>, D::Error> {
        deserializer.deserialize_map(RequestVisitor(PhantomData))
    }
}

struct RequestVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for RequestVisitor<T> {
    type Value = Request<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, body: A) -> Result<Request<T>, A::Error> {
        T::deserialize(RequestFields(WithoutIds(body))).map(Request)
    }
}

struct WithoutIds<A>(A);

impl<'de, A: MapAccess<'de>> MapAccess<'de> for WithoutIds<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        while let Some(Text(name)) = self.0.next_key()? {
            if !IDS.contains(&&*name) {
                return forward_str(&name, seed).map(Some);
            }
            self.0.next_value::<IgnoredAny>()?;
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.0.next_value_seed(seed)
    }
}

/// Returns `None` if the handler accepts the message type `kind`. Otherwise, lists the message types that it accepts.
///
/// An "unknown variant" in a whole request could be the value of any field. So `probe` deserialises a body that has only
/// the `type` field. We read its error's text, because another error type would compile every request's parser twice.
fn known_types(kind: &str, probe: fn(&str) -> Option<serde_json::Error>) -> Option<String> {
    let error = probe(&format!(r#"{{"type":{}}}"#, Value::from(kind)))?.to_string();
    let expected = error.strip_prefix(&format!("unknown variant `{kind}`, "))?;
    let known: Vec<&str> = expected.split('`').skip(1).step_by(2).collect();
    Some(if known.is_empty() {
        "no request yet".into()
    } else {
        format!("`{}`", known.join("`, `"))
    })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use serde::Deserialize;
    use serde_json::value::RawValue;
    use serde_json::{Value, json};

    use super::*;
    use crate::MessageId;

    /// Reads a body as a node does: its header, and then the handler's request.
    fn read_body<T: DeserializeOwned>(body: &str) -> Result<(Option<MessageId>, T)> {
        let line = format!(r#" {{"src":"c1","dest":"n1","body":{body},"id":7}}"#);
        let message = Message::parse(line.as_bytes())?;
        let header = message.header()?;
        Ok((header.msg_id, read(&message, &header.kind)?))
    }

    #[test]
    fn a_handler_sees_its_own_fields_and_not_the_ids() {
        let body = r#"{"msg_id":3,"ech\u006f":[1],"type":"ec\u0068o","in_reply_to":null}"#;
        let own = json!({"type": "echo", "echo": [1]});
        assert_eq!(read_body::<Value>(body), Ok((Some(MessageId::Short(3)), own)));

        #[derive(Deserialize, PartialEq, Debug)]
        #[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
        enum Strict {
            Echo { echo: u8 },
        }
        let body = r#"{"type":"echo","msg_id":3,"echo":1}"#;
        assert_eq!(read_body(body), Ok((Some(MessageId::Short(3)), Strict::Echo { echo: 1 })));
        assert!(read_body::<Strict>(r#"{"type":"echo","echo":1,"more":1}"#).is_err());
        assert_eq!(read_body(r#"{"echo":1,"type":"echo"}"#), Ok((None, Strict::Echo { echo: 1 })));
    }

    #[derive(Deserialize, PartialEq, Debug)]
    #[serde(tag = "type", rename_all = "snake_case")]
    enum Numbers {
        Signed { n: i64 },
        Unsigned { n: u64 },
        Float { n: f64 },
        Floats { n: Vec<f64> },
        Mixed { n: (f64, u64, i64) },
        Any { n: Value },
    }

    #[test]
    fn a_server_that_knows_no_request_yet_says_so() {
        #[derive(Deserialize, Debug)]
        #[serde(tag = "type")]
        enum NoRequest {}
        let error = read_body::<NoRequest>(r#"{"type":"echo","msg_id":1}"#).unwrap_err();
        assert_eq!(error.code, ErrorCode::NotSupported);
        assert_eq!(error.text, "unknown type `echo`; this node knows no request yet");
    }

    #[test]
    fn an_unknown_type_differs_from_an_unknown_variant_in_a_field() {
        #[derive(Deserialize, PartialEq, Debug)]
        #[serde(tag = "type", rename_all = "snake_case")]
        enum Nested {
            Read,
            Wrap { inner: Numbers },
        }
        let error = |body| read_body::<Nested>(body).unwrap_err();
        let text = "unknown type `a`, `b`; this node knows `read`, `wrap`";
        assert_eq!(error(r#"{"type":"a`, `b"}"#), Error::new(ErrorCode::NotSupported, text));
        let in_field = error(r#"{"type":"wrap","inner":{"type":"wrap"}}"#);
        assert_eq!(in_field.code, ErrorCode::MalformedRequest);
    }

    #[test]
    fn a_request_type_with_its_own_id_field_is_told_to_remove_it() {
        #[derive(Deserialize, PartialEq, Debug)]
        #[serde(tag = "type", rename_all = "snake_case")]
        enum OwnIds {
            Echo { msg_id: u64 },
            Ack { in_reply_to: u64 },
        }
        for (kind, id) in [("echo", "msg_id"), ("ack", "in_reply_to")] {
            let error = read_body::<OwnIds>(&format!(r#"{{"type":"{kind}","msg_id":1}}"#));
            let text = format!(
                "`{kind}`: remove `{id}` from your request type, because `common` handles it"
            );
            assert_eq!(error, Err(Error::new(ErrorCode::MalformedRequest, text)));
        }
    }

    /// Reads a body twice, with `type` as the first field and as the last, and checks that the results are equal.
    fn read_numbers(kind: &str, n: &str) -> Numbers {
        let read = |body: String| read_body::<Numbers>(&body).expect("a request").1;
        let own = read(format!(r#"{{"type":"{kind}","n":{n},"msg_id":1}}"#));
        assert_eq!(own, read(format!(r#"{{"n":{n},"type":"{kind}"}}"#)));
        own
    }

    #[test]
    fn a_field_of_any_type_of_number_can_be_read() {
        assert_eq!(read_numbers("signed", "-9223372036854775808"), Numbers::Signed { n: i64::MIN });
        assert_eq!(
            read_numbers("unsigned", "18446744073709551615"),
            Numbers::Unsigned { n: u64::MAX }
        );
        for (text, n) in [("3", 3.0), ("3.5", 3.5), ("1.10", 1.1), ("1E2", 100.0), ("1e-7", 1e-7)] {
            assert_eq!(read_numbers("float", text), Numbers::Float { n });
            let list = format!("[{text},-0.25]");
            assert_eq!(read_numbers("floats", &list), Numbers::Floats { n: vec![n, -0.25] });
        }
        let mixed = format!("[0.5,{},{}]", u64::MAX, i64::MIN);
        assert_eq!(read_numbers("mixed", &mixed), Numbers::Mixed { n: (0.5, u64::MAX, i64::MIN) });
        let long = "123456789012345678901234567890";
        assert_eq!(
            read_numbers("float", long),
            Numbers::Float { n: 123456789012345678901234567890.0 }
        );
    }

    #[test]
    fn a_value_keeps_integers_of_64_bits_and_floats() {
        for text in ["-9223372036854775808", "18446744073709551615", "0.1", "[1,[2.5,5e-324]]"] {
            let Numbers::Any { n } = read_numbers("any", text) else { panic!("another type") };
            assert_eq!(n.to_string(), text);
        }
    }

    #[test]
    fn an_enum_without_a_tag_keeps_raw_values_as_they_were_written() {
        #[derive(Deserialize, Debug)]
        #[serde(rename_all = "snake_case")]
        enum Exact {
            Echo { echo: Box<RawValue> },
            Read,
            Add(Delta),
        }
        #[derive(Deserialize, Debug)]
        struct Delta {
            delta: i64,
        }
        let digits = "[123456789012345678901234567890, 1E2]";
        for body in [
            format!(r#"{{"type":"echo","more":1,"msg_id":1,"echo":{digits}}}"#),
            format!(r#"{{"more":1,"echo":{digits},"msg_id":1,"type":"echo"}}"#),
        ] {
            let (id, request) = read_body::<Exact>(&body).expect("a request");
            let Exact::Echo { echo } = request else { panic!("another type") };
            assert_eq!((echo.get(), id), (digits, Some(MessageId::Short(1))));
        }
        let unit = read_body::<Exact>(r#"{"type":"read","more":1,"msg_id":2}"#);
        assert_matches!(unit, Ok((Some(MessageId::Short(2)), Exact::Read)));
        let added = read_body::<Exact>(r#"{"delta":-3,"type":"add"}"#);
        assert_matches!(added, Ok((None, Exact::Add(Delta { delta: -3 }))));

        let rejection = |body: &str| {
            let error = read_body::<Exact>(body).unwrap_err();
            format!("{} {}", u32::from(error.code), error.text)
        };
        assert_eq!(
            rejection(r#"{"type":"write"}"#),
            "10 unknown type `write`; this node knows `echo`, `read`, `add`"
        );
        assert_eq!(rejection(r#"{"type":"echo"}"#), "12 `echo`: missing field `echo`");
    }

    #[test]
    fn an_id_may_be_any_whole_number() {
        for id in ["0", "-1", "-9223372036854775809", "340282366920938463463374607431768211456"] {
            let body = format!(r#"{{"type":"echo","msg_id":{id}}}"#);
            let (msg_id, _) = read_body::<Value>(&body).expect("a request");
            assert_eq!(serde_json::to_string(&msg_id).unwrap(), id);
        }
    }

    #[test]
    fn a_body_with_an_invalid_header_is_not_a_request() {
        for body in [
            r#"{"echo":1}"#,
            r#"{"type":1}"#,
            r#"{"type":"echo","type":"echo"}"#,
            r#"{"type":"echo","msg_id":1,"msg_id":1}"#,
            r#"{"type":"echo","msg_id":1.0}"#,
            r#"{"type":"echo","msg_id":"1"}"#,
            r#"["echo"]"#,
            r#""echo""#,
        ] {
            assert!(read_body::<Value>(body).is_err(), "{body}");
        }
        assert!(Message::parse(br#"["c1","n1",{"type":"echo"}]"#).is_err());
    }
}
