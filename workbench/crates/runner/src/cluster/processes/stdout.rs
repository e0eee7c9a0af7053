//! Parses a node's stdout into messages, and reports invalid lines.

use common::{Lines, Message, RawBody, excerpt, excerpt_of};
use serde_json::value::RawValue;
use tokio::io::AsyncRead;
use world::json::fields::{Fields, in_words, is_whole_number, string};
use world::record::activity::without_colours;

use super::channel::Sender;
use super::inspected::Inspected;
use crate::cluster::NodeEvent;
use crate::cluster::recent_lines::RecentLines;

/// Some languages write this UTF-8 byte order mark before their first output.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Reads a node's stdout and sends an event for each line, until stdout or the channel is closed. A line with a minor
/// flaw produces both an `InvalidLine` and a `Message`. The latest output is also kept in `recent_lines`.
pub async fn read_stdout(
    node: usize,
    stdout: impl AsyncRead + Unpin,
    recent_lines: RecentLines,
    events: Sender,
) {
    let inspect = |bytes: &[u8]| recent_lines.watch(bytes);
    let mut lines = Lines::new(Inspected { stream: stdout, inspect });
    while let Ok(Some((line, length))) = lines.next().await {
        let text = excerpt_of(&without_colours(line), length);
        recent_lines.push(text.clone());
        let (message, reason) = if line.len() == length {
            read(line)
        } else {
            (None, Some(format!("it is {length} bytes long, too long for a message")))
        };
        let invalid = reason.map(|reason| NodeEvent::InvalidLine { node, reason, line: text });
        let message = message.map(|message| (NodeEvent::Message { node, message }, length));
        for (event, bytes) in invalid.map(|invalid| (invalid, 0)).into_iter().chain(message) {
            if !events.send(event, bytes).await {
                return;
            }
        }
    }
}

/// Parses the first JSON value on a line, as Maelstrom does. Returns the message, a description of
/// what is wrong with the line, or both.
fn read(line: &[u8]) -> (Option<Message>, Option<String>) {
    let without_mark = line.strip_prefix(BYTE_ORDER_MARK);
    let mark =
        without_mark.map(|_| "it begins with a byte-order mark, which is ignored".to_owned());
    match first_value(without_mark.unwrap_or(line))
        .and_then(|(value, rest)| Ok((message(value)?, rest)))
    {
        Err(reason) => (None, Some(reason)),
        Ok(((message, warning), rest)) => {
            let more = (!rest.trim_ascii().is_empty())
                .then(|| "more follows on the line, and is ignored".to_owned());
            (Some(message), more.or(warning).or(mark))
        }
    }
}

/// The first JSON value on a line, and what comes after it.
fn first_value(line: &[u8]) -> Result<(&RawValue, &[u8]), String> {
    let mut values = serde_json::Deserializer::from_slice(line).into_iter::<&RawValue>();
    match values.next() {
        None => Err("the line is empty".into()),
        Some(Err(_)) if std::str::from_utf8(line).is_err() => Err("it is not in UTF-8".into()),
        Some(Err(_)) if *without_colours(line) != *line => Err("it contains colour codes".into()),
        Some(Err(error)) => Err(format!("it is not JSON: {}", in_words(&error))),
        Some(Ok(value)) => Ok((value, &line[values.byte_offset()..])),
    }
}

/// Parses a message. A repeated field or a wrong `id` is tolerated, and a warning is returned too. An unknown field
/// is an error, as specified under "Messages" in Maelstrom's protocol documentation.
fn message(value: &RawValue) -> Result<(Message, Option<String>), String> {
    let kind = match value.get().as_bytes()[0] {
        b'{' => None,
        b'[' => Some("an array"),
        b'"' => Some("a string"),
        b't' | b'f' => Some("a boolean"),
        b'n' => Some("null"),
        _ => Some("a number"),
    };
    if let Some(kind) = kind {
        return Err(format!("it is {kind}, and a message is a JSON object"));
    }
    let not_json = |why| format!("it is not JSON: {why}");
    let mut fields = Fields::of(value).map_err(not_json)?;
    let repeated = fields.repeated().map(|name| given_twice(name, "the message"));
    let mut name = |name: &str| {
        let value = fields.take_text(name).ok_or_else(|| format!("its \"{name}\" is missing"))?;
        string(value).ok_or_else(|| format!("its \"{name}\" is not a string"))
    };
    let (src, dest) = (name("src")?.into_owned(), name("dest")?.into_owned());
    let body = fields.take("body").ok_or("its \"body\" is missing")?;
    let wrong_id = fields.take_text("id").filter(|id| !is_whole_number(id));
    let wrong_id = wrong_id
        .map(|id| format!("its \"id\" is {}, and is ignored: omit that field", excerpt(id)));
    if let Some((name, _)) = fields.iter().next() {
        return Err(format!("a message has no field \"{}\"", excerpt(name)));
    }
    if !body.get().starts_with('{') {
        return Err("its body is not a JSON object".into());
    }
    let body_fields = Fields::of(body).map_err(not_json)?;
    let (body, repeated) = match body_fields.repeated() {
        None => (body.to_owned().into(), repeated),
        Some(name) => {
            let body = RawBody::of(&body_fields).map_err(|error| error.to_string())?;
            (body, Some(given_twice(name, "its body")))
        }
    };
    Ok((Message { src, dest, body }, repeated.or(wrong_id)))
}

fn given_twice(name: &str, of: &str) -> String {
    format!("{of} has \"{}\" twice: the last one counts", excerpt(name))
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn a_line_that_is_not_a_message_has_a_reason() {
        let message = r#"{"id":7,"src":"n0","dest":"n1","body":{"type":"x"}}"#;
        for line in [message, &format!("  {message}\r")] {
            let (message, reason) = read(line.as_bytes());
            assert!(message.is_some() && reason.is_none(), "{line}: {reason:?}");
        }
        for (line, expected) in [
            ("hello", "it is not JSON: expected a value, at column 1"),
            ("", "the line is empty"),
            ("  ", "the line is empty"),
            ("{", "it is not JSON: it ends in the middle of an object, at column 1"),
            ("42", "it is a number, and a message is a JSON object"),
            ("-1.5", "it is a number, and a message is a JSON object"),
            ("null", "it is null, and a message is a JSON object"),
            ("true", "it is a boolean, and a message is a JSON object"),
            ("\"text\"", "it is a string, and a message is a JSON object"),
            (r#"[0,"n0","n1",{"type":"x"}]"#, "it is an array, and a message is a JSON object"),
            (r#"{"src":"n0","body":{}}"#, "its \"dest\" is missing"),
            (r#"{"src":"n0","dest":null,"body":{}}"#, "its \"dest\" is not a string"),
            (r#"{"src":"n0","dest":"n1","body":7}"#, "its body is not a JSON object"),
            (r#"{"src":"n0","dest":"n1","body":{},"to":"n2"}"#, "a message has no field \"to\""),
        ] {
            let (message, reason) = read(line.as_bytes());
            assert!(message.is_none(), "{line}");
            assert_eq!(reason.as_deref(), Some(expected), "{line}");
        }
    }

    #[test]
    fn a_line_in_another_encoding_is_reported_as_not_utf_8() {
        let latin_1 = b"{\"src\":\"n0\",\"dest\":\"n1\",\"body\":{\"type\":\"gr\xf6\xdfe\"}}";
        let utf_16 = b"\xff\xfe{\0\"\0";
        for line in [&latin_1[..], utf_16] {
            assert_eq!(read(line).1.as_deref(), Some("it is not in UTF-8"));
        }
    }

    #[test]
    fn the_first_message_of_a_line_and_the_last_value_of_a_field_count() {
        let message = r#"{"src":"n0","dest":"n1","body":{"type":"x"}}"#;
        let more = "more follows on the line, and is ignored";
        let mark = "it begins with a byte-order mark, which is ignored";
        let in_message = "the message has \"src\" twice: the last one counts";
        let in_body = "its body has \"type\" twice: the last one counts";
        for (line, expected) in [
            (format!("{message} and so on"), more),
            (message.repeat(2), more),
            (
                message.replace("{\"src", "{\"id\":null,\"src"),
                "its \"id\" is null, and is ignored: omit that field",
            ),
            (format!("\u{feff}{message}"), mark),
            (message.replace("{\"src", "{\"src\":\"n7\",\"src"), in_message),
            (message.replace("{\"type", "{\"type\":1,\"type"), in_body),
        ] {
            let (read, reason) = read(line.as_bytes());
            assert_eq!(reason.as_deref(), Some(expected), "{line}");
            let read = read.map(|read| serde_json::to_string(&read).unwrap());
            assert_eq!(read.as_deref(), Some(message), "{line}");
        }
    }
}
