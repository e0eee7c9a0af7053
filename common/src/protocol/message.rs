//! The messages that nodes and clients send each other, as one line of JSON each.
//!
//! The shape is the Maelstrom protocol's: `{"src":…, "dest":…, "body":{"type":…, …}}`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::{Error, ErrorCode, MessageId, RawBody, Result, excerpt};

/// A message. By default, the body is kept as JSON text, and is parsed later by code that knows the body's type.
///
/// Other top-level keys, such as the `id` that Maelstrom's network gives a message, are ignored.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message<B = RawBody> {
    /// The sender: `n0`, `n1`, … for nodes, `c0`, `c1`, … for clients.
    pub src: String,
    /// The recipient.
    pub dest: String,
    /// The content. By default, this is the unparsed text of a JSON object.
    pub body: B,
}

/// The fields that any body may have. See "Message bodies" in the Maelstrom protocol.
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
    /// Fails with [`ErrorCode::MalformedRequest`] unless the line is a JSON object in which `src` and `dest` are
    /// strings and `body` is an object. The error says why, and quotes the start of the line.
    pub fn parse(line: &[u8]) -> Result<Message> {
        let message = text(line).map_err(String::from).and_then(|text| {
            let message: Message = serde_json::from_str(text).map_err(|error| describe(&error))?;
            let is_object = message.body.get().starts_with('{');
            if is_object { Ok(message) } else { Err("`body` is not a JSON object".to_string()) }
        });
        message.map_err(|why| {
            let line = excerpt(line.trim_ascii());
            // The workbench parses this line.
            let text = format!("this line is not a message ({why}): {line}");
            Error::new(ErrorCode::MalformedRequest, text)
        })
    }

    /// Appends the message to `lines`, as one line. Unlike serialising the whole message, this doesn't parse the body.
    #[cfg(unix)]
    pub(crate) fn write_line(&self, lines: &mut Vec<u8>) -> serde_json::Result<()> {
        lines.extend(br#"{"src":"#);
        serde_json::to_writer(&mut *lines, &self.src)?;
        lines.extend(br#","dest":"#);
        serde_json::to_writer(&mut *lines, &self.dest)?;
        lines.extend(br#","body":"#);
        lines.extend(self.body.get().as_bytes());
        lines.extend(b"}\n");
        Ok(())
    }

    /// Parses the body's `type`, `msg_id` and `in_reply_to`. The two IDs are parsed as the type `Id`, which can be
    /// `u64` or [`MessageId`]. Use `MessageId` to accept any integer.
    ///
    /// Fails with [`ErrorCode::MalformedRequest`] if `type` isn't a string, or an ID isn't an integer.
    pub fn header<'a, Id: Deserialize<'a>>(&'a self) -> Result<Header<'a, Id>> {
        self.read_body().map_err(|why| {
            let text = format!("`type`, `msg_id` or `in_reply_to` cannot be read: {why}");
            Error::new(ErrorCode::MalformedRequest, text)
        })
    }

    /// Reads only the `msg_id`, so that a request with an otherwise invalid header can still get an error reply.
    pub(crate) fn usable_msg_id(&self) -> Option<MessageId> {
        let body: BTreeMap<String, &RawValue> = self.read_body().ok()?;
        serde_json::from_str(body.get("msg_id")?.get()).ok()
    }

    /// Reads the whole body as a `T`. The error is serde's description of the problem, such as a missing field.
    pub(crate) fn read_body<'a, T: Deserialize<'a>>(&'a self) -> Result<T, String> {
        serde_json::from_str(self.body.get()).map_err(|error| describe(&error))
    }
}

/// An outgoing body: the server's fields, followed by `msg_id` or `in_reply_to`.
#[derive(Serialize)]
pub struct Body<'a, B> {
    #[serde(flatten)]
    pub fields: &'a B,
    /// Set on a request that expects a reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub msg_id: Option<i64>,
    /// In a reply, the `msg_id` of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_reply_to: Option<&'a MessageId>,
}

impl<B: Serialize> Body<'_, B> {
    /// A message with this body. Fails as [`Message::new`] does.
    pub fn to_message(&self, src: &str, dest: &str) -> Result<Message> {
        address(src, dest, RawBody::of(self), self.in_reply_to.is_some())
    }
}

/// The part of [`Body::to_message`] that needn't be compiled again for each type of body.
fn address(
    src: &str,
    dest: &str,
    body: serde_json::Result<RawBody>,
    is_reply: bool,
) -> Result<Message> {
    let mut body = body.map_err(not_an_object)?;
    if is_reply {
        body = without_old_reply_id(&body).unwrap_or(body);
    }
    Ok(Message { src: src.to_owned(), dest: dest.to_owned(), body })
}

/// A handler may return another node's reply as its own. The body then has two `in_reply_to` fields, and the last is
/// the correct one. Returns the body without the first, or `None` if there is no such duplicate.
fn without_old_reply_id(body: &RawBody) -> Option<RawBody> {
    // Parsing is slow, so first search the text before the last field.
    body.get().rsplit_once(',').filter(|(before, _)| before.contains("\"in_reply_to\""))?;
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(body.get()).ok()?;
    RawBody::of(&fields).ok().filter(|unique| unique.get().len() < body.get().len())
}

fn not_an_object(error: serde_json::Error) -> Error {
    let why = format!("{}, and a body is a JSON object", describe(&error));
    Error::new(ErrorCode::MalformedRequest, why)
}

/// Checks that a line is UTF-8 and starts like a JSON object, and returns it as a string.
///
/// Skips a byte-order mark, which some editors put at the start of a file.
fn text(line: &[u8]) -> Result<&str, &'static str> {
    const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
    let line = line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line).trim_ascii();
    // Check for `{`, because serde would also accept the array `["n1","n2",{}]` as a message.
    match (line.first(), std::str::from_utf8(line)) {
        (None, _) => Err("empty"),
        (_, Err(_)) => Err("not UTF-8"),
        (Some(b'{'), Ok(text)) => Ok(text),
        (Some(_), Ok(_)) => Err("not a JSON object"),
    }
}

/// Serde's error message, escaped and truncated because it may quote untrusted input. The line and column are omitted,
/// because they may be relative to the body instead of the whole message.
fn describe(error: &serde_json::Error) -> String {
    let location = format!(" at line {} column {}", error.line(), error.column());
    let description = error.to_string();
    excerpt(description.strip_suffix(&location).unwrap_or(&description))
}
