//! Reads JSON files. A damaged or truncated file is rejected with a line number.

use std::io::{self, BufRead, BufReader, Read};
use std::{fmt, iter};

use serde::de::{DeserializeOwned, Deserializer, SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::encoding::{decoded, not_utf_8, read_text};
use crate::json::fields::without_place;
use crate::text::counted;

/// The likely causes of a truncated file.
const LOST: &str = ", as after an interrupted copy or on a full disk";

/// Reads a small file that contains one JSON value.
pub fn read_value<T: DeserializeOwned>(file: impl Read) -> io::Result<T> {
    parse(&read_text(file)?)
}

/// Parses the text of a file.
pub fn parse<T: DeserializeOwned>(text: &str) -> io::Result<T> {
    serde_json::from_str(text).map_err(|error| parse_error(error, 0))
}

/// Calls `take` with the text of each item of a JSON array. `take` rejects an item by returning the reason.
pub fn read_list(
    file: &mut dyn Read,
    take: &mut dyn FnMut(&str) -> Result<(), String>,
) -> io::Result<()> {
    let mut json = serde_json::Deserializer::from_reader(BufReader::new(decoded(file)));
    let mut count = 0;
    let mut rejection = None;
    let list = json.deserialize_seq(Items(|item: &str| {
        count += 1;
        rejection = take(item).err();
        rejection.is_none()
    }));
    if let Some(why) = rejection {
        return Err(invalid(format!("item {count}: {why}")));
    }
    list.and_then(|()| json.end()).map_err(|error| parse_error(error, 0))
}

/// Calls `take` with each object of a JSON Lines file: see [`parse_lines`].
pub fn read_lines(
    file: impl Read,
    take: impl FnMut(&str) -> serde_json::Result<()>,
) -> io::Result<()> {
    parse_lines(file, take).collect()
}

/// Calls `parse` with each object of a JSON Lines file, and yields the results. Empty lines are allowed.
///
/// If `parse` reaches the end of its text too early, it is called again with more lines. So an object may span several
/// lines, as it does after `jq`.
pub fn parse_lines<T>(
    file: impl Read,
    mut parse: impl FnMut(&str) -> serde_json::Result<T>,
) -> impl Iterator<Item = io::Result<T>> {
    let mut file = BufReader::new(decoded(file));
    let mut text = String::new();
    let mut lines = 0;
    iter::from_fn(move || {
        let lines_before = lines;
        text.clear();
        loop {
            lines += 1;
            let is_at_end = match file.read_line(&mut text) {
                Ok(length) => length == 0,
                Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                    return Some(Err(not_utf_8(lines)));
                }
                Err(error) => return Some(Err(error)),
            };
            let object = text.trim_ascii_end();
            if is_at_end && object.is_empty() {
                return None;
            }
            if is_at_end || object.ends_with('}') {
                match parse(object) {
                    Err(error) if error.is_eof() && !is_at_end => {}
                    parsed => {
                        return Some(parsed.map_err(|error| parse_error(error, lines_before)));
                    }
                }
            }
        }
    })
}

/// Reports a truncated file if `found` is less than the expected `count`.
pub fn expect(count: u64, found: u64, noun: &str) -> io::Result<()> {
    if found >= count {
        return Ok(());
    }
    let all = counted(count, noun);
    Err(invalid(format!("it has only {found} of {all}, and the rest is missing{LOST}")))
}

/// Converts a parse error in a text that starts after the first `lines` lines of a file.
fn parse_error(error: serde_json::Error, lines: usize) -> io::Error {
    if error.is_io() {
        return error.into();
    }
    let what = without_place(&error);
    if error.is_eof() {
        return invalid(format!("{what}, and the rest is missing{LOST}"));
    }
    // If the error is at the end of a line, Serde gives its position as column 0 of the next line.
    let line = error.line().saturating_sub(usize::from(error.column() == 0)).max(1);
    invalid(format!("line {}: {what}", lines + line))
}

fn invalid(what: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// A visitor that calls `F` with the text of each item of an array, until it returns false.
struct Items<F>(F);

impl<'de, F: FnMut(&str) -> bool> Visitor<'de> for Items<F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<(), A::Error> {
        while let Some(item) = items.next_element::<Box<RawValue>>()? {
            if !(self.0)(item.get()) {
                break;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(text: &str) -> Result<Vec<u32>, String> {
        let mut items = vec![];
        let mut take = |item: &str| {
            let Item { a } = serde_json::from_str(item).map_err(|_| "not an item")?;
            items.push(a);
            Ok(())
        };
        read_list(&mut text.as_bytes(), &mut take).map_err(|error| error.to_string())?;
        Ok(items)
    }

    fn lines(bytes: impl AsRef<[u8]>) -> Result<Vec<u32>, String> {
        let parse = |line: &str| serde_json::from_str(line).map(|Item { a }| a);
        let items: io::Result<_> = parse_lines(bytes.as_ref(), parse).collect();
        items.map_err(|error| error.to_string())
    }

    #[derive(serde::Deserialize)]
    struct Item {
        a: u32,
    }

    #[test]
    fn items_are_the_same_however_a_list_is_written() {
        for text in [
            "[{\"a\":1},\n{\"a\":2}]\n",
            "[{\"a\":1},{\"a\":2}]",
            "\u{feff}\r\n[\r\n{\"a\":1}\r\n,{\r\n  \"a\" : 2\r\n}\r\n]\r\n\r\n",
        ] {
            assert_eq!(list(text).unwrap(), [1, 2], "{text}");
        }
        assert_eq!(list("[]\n").unwrap(), [0; 0]);
    }

    #[test]
    fn errors_in_a_list_say_where_they_are() {
        for (text, what) in [
            (
                "[{\"a\":1},\n{\"a\":2}",
                "it ends in the middle of an array, and the rest is missing",
            ),
            ("[{\"a\":1},\n{\"a\":2},\n{\"c\":3}]", "item 3: not an item"),
            ("[\n{\"a\":1},\n\n{\"c\":3},\n{\"a\":1}]", "item 2: not an item"),
            ("[{\"a\":1},\n{\"a\":2},]", "line 2: trailing comma"),
            ("[{\"a\":1},\n{\"a\":2}\n{\"a\":3}]", "line 3: expected `,` or `]`"),
            ("[{\"a\":1}]\n]", "line 2: trailing characters"),
        ] {
            let said = list(text).unwrap_err();
            assert!(said.starts_with(what), "{text}: {said}");
        }
    }

    #[test]
    fn objects_may_span_lines_and_lines_may_be_empty() {
        for text in [
            "{\"a\":1}\n{\"a\":2}\n",
            "\u{feff}{\"a\":1}\r\n\r\n{\"a\":2}",
            "\n{\"a\":1}\n{\n  \"b\": {\n  }\n  ,\"a\": 2\n}\n \n",
        ] {
            assert_eq!(lines(text).unwrap(), [1, 2], "{text}");
        }
        assert_eq!(lines("").unwrap(), [0; 0]);
    }

    #[test]
    fn errors_in_json_lines_name_their_line() {
        for (text, what) in [
            (
                &b"{\"a\":1}\n{\"a\""[..],
                "it ends in the middle of an object, and the rest is missing",
            ),
            (b"{\"a\":1}\n\n{\"a\":one}\n{}", "line 3: expected a value"),
            (b"{\"a\":1}\n{\"a\n{}\n", "line 2: control character"),
            (b"{\"a\":1}\n{\"b\":\"\xf6\"}", "line 2 is not valid UTF-8"),
        ] {
            let said = lines(text).unwrap_err();
            assert!(said.starts_with(what), "{what}: {said}");
        }
    }
}
