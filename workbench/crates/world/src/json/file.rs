//! Reads JSON files, even if an editor has reformatted them or added a byte-order mark or CRLF line
//! endings. A damaged or truncated file is rejected with a line number.

use std::borrow::Cow;
use std::fmt;
use std::io::{self, BufRead, Read};

use serde::de::{DeserializeOwned, Deserializer, Error as _, SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::encoding::{BYTE_ORDER_MARK, convert_from, utf_16};
use crate::json::fields::without_place;
use crate::text::counted;

/// Reads a small file that contains one JSON value.
pub fn read_value<T: DeserializeOwned>(file: impl BufRead) -> io::Result<T> {
    parse(&read_text(file)?)
}

/// Reads a small file as text, for [`parse`].
pub fn read_text(file: impl BufRead) -> io::Result<String> {
    let mut bytes = vec![];
    non_empty(skip_byte_order_mark(file)?)?.read_to_end(&mut bytes)?;
    Ok(utf_8(&bytes, 0)?.to_owned())
}

/// Parses the text of a file.
pub fn parse<T: DeserializeOwned>(text: &str) -> io::Result<T> {
    serde_json::from_str(text).map_err(|error| parse_error(&error, text, 0))
}

/// Calls `take` with the text of each item of a JSON array. `take` rejects an item by returning the reason.
pub fn read_list(
    file: impl BufRead,
    mut take: impl FnMut(&str) -> Result<(), String>,
) -> io::Result<()> {
    let mut file = non_empty(skip_byte_order_mark(file)?)?;
    let (mut text, mut lines) = (vec![], 0);
    // The fast path: the workbench writes one item per line, so a large file can be streamed.
    while file.read_until(b'\n', &mut text)? > 0
        && let Some(item) = utf_8(&text, lines)?.strip_prefix('[')
        && let Some(item) = item.strip_suffix(",\n")
        && take(&compact(item)).is_ok()
    {
        lines += 1;
        text.truncate(1);
    }
    file.read_to_end(&mut text)?;
    let text = utf_8(&text, lines)?;
    let mut rejection = None;
    let mut json = serde_json::Deserializer::from_str(text);
    let list = json.deserialize_seq(Items(|item: &str| {
        take(&compact(item)).map_err(|what| rejection = Some(error_at(item, &what, text, lines)))
    }));
    match rejection {
        Some(error) => Err(error),
        None => list.and_then(|()| json.end()).map_err(|error| parse_error(&error, text, lines)),
    }
}

/// Calls `take` with each object of a JSON Lines file. Empty lines are allowed, and so are objects
/// that span several lines, as `jq` writes them.
pub fn read_lines(
    file: impl BufRead,
    mut take: impl FnMut(&str) -> serde_json::Result<()>,
) -> io::Result<()> {
    let mut file = skip_byte_order_mark(file)?;
    let (mut text, mut lines) = (vec![], 0);
    let mut take_line = |line: &str| match line.as_bytes().trim_ascii_start() {
        [] => true,
        [b'{', ..] => take(&compact(line)).is_ok(),
        _ => false,
    };
    while file.read_until(b'\n', &mut text)? > 0 && take_line(utf_8(&text, lines)?) {
        lines += 1;
        text.clear();
    }
    // The slow path: anything that remains spans several lines, or is invalid.
    file.read_to_end(&mut text)?;
    let text = utf_8(&text, lines)?;
    for value in serde_json::Deserializer::from_str(text).into_iter::<&RawValue>() {
        let value = value.map_err(|error| parse_error(&error, text, lines))?.get();
        let taken = match value.starts_with('{') {
            true => take(&compact(value)).map_err(|error| without_place(&error)),
            false => Err("expected an object in braces".to_owned()),
        };
        taken.map_err(|what| error_at(value, &what, text, lines))?;
    }
    Ok(())
}

/// An error about `part`, which must be a slice of `text`. `text` starts after the first `lines` lines of a file.
fn error_at(part: &str, what: &str, text: &str, lines: usize) -> io::Error {
    let start = part.as_ptr() as usize - text.as_ptr() as usize;
    let line = lines + text[..start].matches('\n').count() + 1;
    invalid(format!("line {line}: {what}"))
}

/// Removes the whitespace from an object that an editor has reformatted. Other objects are left alone, because they
/// may contain a message body, which must stay exactly as the node sent it.
fn compact(object: &str) -> Cow<'_, str> {
    let is_space = |character: char| character.is_ascii_whitespace();
    // The workbench never writes whitespace around the first field's name or colon. Only an editor does.
    let spaced =
        |(name, value): (&str, &str)| name.contains(is_space) || value.starts_with(is_space);
    if !object.split_once(':').is_some_and(spaced) {
        return Cow::Borrowed(object);
    }
    let (mut in_string, mut is_escaped) = (false, false);
    let is_kept = |character: &char| {
        if *character == '"' && !is_escaped {
            in_string = !in_string;
        }
        is_escaped = *character == '\\' && !is_escaped;
        in_string || !is_space(*character)
    };
    Cow::Owned(object.chars().filter(is_kept).collect())
}

/// Reports a truncated file if `found` is less than the expected `count`.
pub fn expect(count: u64, found: u64, noun: &str) -> io::Result<()> {
    if found >= count {
        return Ok(());
    }
    let all = counted(count, noun);
    Err(invalid(format!("it has only {found} of {all}, and the rest is missing{LOST}")))
}

fn skip_byte_order_mark(mut file: impl BufRead) -> io::Result<impl BufRead> {
    let start = file.fill_buf()?;
    if start.starts_with(&[0, 0]) {
        return Err(invalid("it is filled with zeros, as after a power failure".into()));
    }
    if let Some(what) = utf_16(start) {
        return Err(invalid(format!("it {what}")));
    }
    if start.starts_with(BYTE_ORDER_MARK.as_bytes()) {
        file.consume(BYTE_ORDER_MARK.len());
    }
    Ok(file)
}

fn non_empty(mut file: impl BufRead) -> io::Result<impl BufRead> {
    match file.fill_buf()? {
        [] => Err(invalid(format!("it is empty{LOST}"))),
        _ => Ok(file),
    }
}

/// The likely causes of a truncated file.
const LOST: &str = ", as after an interrupted copy or on a full disk";

/// Decodes `bytes`, which start after the first `lines` lines of a file.
fn utf_8(bytes: &[u8], lines: usize) -> io::Result<&str> {
    str::from_utf8(bytes).map_err(|error| {
        let valid = &bytes[..error.valid_up_to()];
        let line = lines + valid.iter().filter(|&&byte| byte == b'\n').count() + 1;
        invalid(format!("line {line} is not in UTF-8: {}", convert_from("CP1252")))
    })
}

/// Converts a parse error in `text`, which starts after the first `lines` lines of a file.
fn parse_error(error: &serde_json::Error, text: &str, lines: usize) -> io::Error {
    let mut what = without_place(error);
    if error.is_eof() {
        return invalid(format!("{what}, and the rest is missing{LOST}"));
    }
    // If the error is at the end of a line, Serde gives its position as column 0 of the next line.
    let line = error.line().saturating_sub(usize::from(error.column() == 0)).max(1);
    let rest = text.lines().nth(line - 1).and_then(|text| text.get(error.column().max(1) - 1..));
    if rest.is_some_and(|rest| rest.starts_with(['/', '#'])) {
        what = "there are no comments in JSON".to_owned();
    }
    invalid(format!("line {}: {what}", lines + line))
}

fn invalid(what: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// A visitor that calls `F` with the text of each item of an array, and stops at the first error.
struct Items<F>(F);

impl<'de, F: FnMut(&str) -> Result<(), ()>> Visitor<'de> for Items<F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<(), A::Error> {
        while let Some(item) = items.next_element::<&RawValue>()? {
            (self.0)(item.get()).map_err(|()| A::Error::custom("refused"))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(text: &str) -> Result<Vec<String>, String> {
        let mut items = vec![];
        let take = |item: &str| {
            let is_right = item.starts_with(r#"{"a":"#);
            is_right.then(|| items.push(item.to_owned())).ok_or_else(|| "not an a".to_owned())
        };
        read_list(text.as_bytes(), take).map_err(|error| error.to_string()).map(|()| items)
    }

    fn lines(text: &str) -> Result<Vec<String>, String> {
        let mut values = vec![];
        let take = |value: &str| {
            let parsed: std::collections::BTreeMap<String, Box<RawValue>> =
                serde_json::from_str(value)?;
            values.push((parsed.len(), value.trim_end().to_owned()));
            Ok(())
        };
        let read = read_lines(text.as_bytes(), take).map_err(|error| error.to_string());
        read.map(|()| values.into_iter().map(|(_, text)| text).collect())
    }

    #[test]
    fn items_are_the_same_however_a_list_is_written() {
        let first = r#"{"a":[1.0, 2],"b":"x: \" y"}"#;
        let (second, third) = (r#"{"a":2}"#, r#"{"a":3}"#);
        for text in [
            format!("[{first},\n{second},\n{third}]\n"),
            format!("[{first},{second},{third}]"),
            // This trailing comma is tolerated, because the fast path strips the comma at the end of each line.
            format!("[{first},\n{second},\n{third},\n]\n"),
            format!("\u{feff}\r\n[\r\n{first},\r\n{second}\r\n,{third}\r\n]\r\n\r\n"),
            format!("[{first},\n{{\n  \"a\": 2\n}},\n{{ \"a\" : 3 }}]"),
        ] {
            assert_eq!(list(&text).unwrap(), [first, second, third], "{text}");
        }
        assert_eq!(list("[]\n").unwrap(), [""; 0]);
        let compacted = list("[{\n\"a\": [1.0, 2], \"b\": \"x: \\\" y\" }]").unwrap();
        assert_eq!(compacted, [r#"{"a":[1.0,2],"b":"x: \" y"}"#]);
    }

    #[test]
    fn errors_in_a_list_name_their_line() {
        for (text, what) in [
            ("", "it is empty, as after"),
            (
                "[{\"a\":1},\n{\"a\":2}",
                "it ends in the middle of an array, and the rest is missing",
            ),
            ("[{\"a\":1},\n{\"a\":2},\n", "it ends in the middle of a"),
            ("[{\"a\":1},\n{\"a\":2},\n{\"c\":3}]", "line 3: not an a"),
            ("[\n{\"a\":1},\n\n{\n\"c\":3},\n{\"a\":1}]", "line 4: not an a"),
            ("[{\"a\":1},\n{\"a\":2},]", "line 2: trailing comma"),
            ("[{\"a\":1},\n{\"a\":2}\n{\"a\":3}]", "line 3: expected `,` or `]`"),
            ("[{\"a\":1}]\n]", "line 2: trailing characters"),
            ("\0\0\0", "it is filled with zeros"),
        ] {
            let said = list(text).unwrap_err();
            assert!(said.starts_with(what), "{text}: {said}");
        }
    }

    #[test]
    fn values_may_span_lines_and_lines_may_be_empty() {
        let expected = [r#"{"a":1}"#, r#"{"b":[2]}"#];
        for text in [
            "{\"a\":1}\n{\"b\":[2]}\n",
            "\u{feff}{\"a\":1}\r\n\r\n{\"b\":[2]}",
            "\n{\"a\":1}\n{\n  \"b\": [\n    2\n  ]\n}\n\n",
            "{ \"a\": 1 }\n \n{\"b\":[2]}\n \n",
        ] {
            assert_eq!(lines(text).unwrap(), expected, "{text}");
        }
        assert_eq!(lines("").unwrap(), [""; 0]);
    }

    #[test]
    fn errors_in_json_lines_name_their_line() {
        for (text, what) in [
            ("{\"a\":1}\n{\"a\"", "it ends in the middle of an object, and the rest is missing"),
            ("{\"a\":1}\n\n{\"a\":one}\n{}", "line 3: expected a value"),
            ("{\"a\":1}\n{\"a\":\n{}\n", "it ends in the middle of an object"),
            ("{\"a\":1}\n{\"a\n{}\n", "line 2: control character"),
            ("{\"a\":1}\n7\n", "line 2: expected an object in braces"),
        ] {
            let said = lines(text).unwrap_err();
            assert!(said.starts_with(what), "{text}: {said}");
        }
        let latin_1 = read_lines(&b"{}\n{\"a\":\"\xf6\"}"[..], |_| Ok(())).unwrap_err().to_string();
        assert!(latin_1.starts_with("line 2 is not in UTF-8: "), "{latin_1}");
    }
}
