//! Messages: what nodes and clients send each other, one line of JSON each.
//!
//! The shape is the Maelstrom protocol's: `{"src":…, "dest":…, "body":{"type":…, …}}`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::{Error, ErrorCode, MessageId, Result, excerpt};

/// One message. Its body stays JSON text until code that knows its type parses it.
///
/// Other top-level keys, such as the `id` that Maelstrom's network gives a message, are ignored.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message<B = Box<RawValue>> {
    /// Who sent it: `n0`, `n1`, … for nodes, `c0`, `c1`, … for clients.
    pub src: String,
    /// Who receives it.
    pub dest: String,
    /// Its content: the text of a JSON object, unless it has been parsed as another type.
    pub body: B,
}

/// The fields that any body may have (Maelstrom protocol, Message bodies).
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Header<'a, Id = MessageId> {
    /// The body's `type`: what kind of message this is.
    #[serde(rename = "type", borrow)]
    pub kind: Cow<'a, str>,
    /// Set by a sender who wants a reply; the reply repeats it as `in_reply_to`.
    pub msg_id: Option<Id>,
    /// Set on a reply only: the `msg_id` of the request that it answers.
    pub in_reply_to: Option<Id>,
}

impl Message {
    /// A message with this body.
    ///
    /// Fails with [`ErrorCode::MalformedRequest`] if the body does not serialise to a JSON object.
    pub fn new(src: &str, dest: &str, body: &impl Serialize) -> Result<Message> {
        Body { fields: body, msg_id: None, in_reply_to: None }.to_message(src, dest)
    }

    /// Reads one line, with or without its line end.
    ///
    /// Fails with [`ErrorCode::MalformedRequest`] if the line is not a JSON object with the
    /// strings `src` and `dest` and the object `body`. The text says why, and quotes the line's
    /// beginning.
    pub fn parse(line: &[u8]) -> Result<Message> {
        let message = text(line).map_err(String::from).and_then(|text| {
            let message: Message = serde_json::from_str(text).map_err(|error| describe(&error))?;
            let is_object = message.body.get().starts_with('{');
            if is_object { Ok(message) } else { Err("`body` is not a JSON object".to_string()) }
        });
        message.map_err(|why| {
            let line = excerpt(line.trim_ascii());
            let text = format!("this line is not a message ({why}): {line}");
            Error::new(ErrorCode::MalformedRequest, text)
        })
    }

    /// Reads the fields that any body may have. Its ids are of the type that you use them as: a
    /// [`MessageId`], which takes any, or a `u64`.
    ///
    /// Fails with [`ErrorCode::MalformedRequest`] if `type` is missing or not a string, or an id
    /// is there and not a whole number.
    pub fn header<'a, Id: Deserialize<'a>>(&'a self) -> Result<Header<'a, Id>> {
        self.read_body().map_err(|why| {
            let text = format!("`type`, `msg_id` or `in_reply_to` cannot be read: {why}");
            Error::new(ErrorCode::MalformedRequest, text)
        })
    }

    /// The `msg_id` of a body whose header cannot be read, if that field alone is valid.
    pub(crate) fn usable_msg_id(&self) -> Option<MessageId> {
        let mut body: BTreeMap<String, &RawValue> = self.read_body().ok()?;
        serde_json::from_str(body.remove("msg_id")?.get()).ok()
    }

    /// Reads the whole body as a `T`. Fails with serde's message, which names a missing field.
    pub(crate) fn read_body<'a, T: Deserialize<'a>>(&'a self) -> Result<T, String> {
        serde_json::from_str(self.body.get()).map_err(|error| describe(&error))
    }
}

/// An outgoing body: the server's fields, then the ids.
#[derive(Serialize)]
pub struct Body<'a, B> {
    #[serde(flatten)]
    pub fields: &'a B,
    /// Asks for a reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub msg_id: Option<i64>,
    /// Says which request this answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_reply_to: Option<&'a MessageId>,
}

impl<B: Serialize> Body<'_, B> {
    /// A message with this body. Fails as [`Message::new`] does.
    pub fn to_message(&self, src: &str, dest: &str) -> Result<Message> {
        let body = serde_json::value::to_raw_value(self).map_err(not_an_object)?;
        Ok(Message { src: src.to_owned(), dest: dest.to_owned(), body })
    }
}

fn not_an_object(error: serde_json::Error) -> Error {
    let why = format!("{}, and a body is a JSON object", describe(&error));
    Error::new(ErrorCode::MalformedRequest, why)
}

/// The text of a line that may be a message. Fails, saying why, if it cannot be one.
///
/// A file that was saved with a byte-order mark has it before its first line.
fn text(line: &[u8]) -> Result<&str, &'static str> {
    const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
    let line = line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line).trim_ascii();
    // Serde would also take `["n1","n2",{}]` for a message.
    match (line.first(), std::str::from_utf8(line)) {
        (None, _) => Err("empty"),
        (_, Err(_)) => Err("not UTF-8"),
        (Some(b'{'), Ok(text)) => Ok(text),
        (Some(_), Ok(_)) => Err("not a JSON object"),
    }
}

/// What serde says is wrong, without the line and column: every message is one line, and columns in a
/// body are not columns in the line. It may quote the message, so it is truncated like a quote.
fn describe(error: &serde_json::Error) -> String {
    let location = format!(" at line {} column {}", error.line(), error.column());
    let description = error.to_string();
    excerpt(description.strip_suffix(&location).unwrap_or(&description))
}
