//! Writes EDN, the data format of Maelstrom's results, with the same layout as Maelstrom.
//!
//! We don't use an EDN library, because `results.edn` needs Maelstrom's line breaks and
//! indentation, so that the results of both tools can be compared with `diff`.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use serde::ser::Error as _;
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;
use serde_json::{Number, Value as Json};

use crate::compact::CollectCompact;
use crate::json::value::{JsonKey, JsonValue};

/// The line width for pretty-printing. A collection that would exceed it is split over several lines.
const WIDTH: usize = 70;

/// An EDN value. `Display` writes it on one line, and [`Edn::pretty`] on several.
#[derive(Debug, Clone, PartialEq)]
pub enum Edn {
    /// `nil`
    Nil,
    /// `true`, `false`
    Bool(bool),
    /// `42`
    Int(i64),
    /// `1.0`: always with a point or an exponent
    Float(f64),
    /// A non-negative integer.
    Number(Number),
    /// A number exactly as a node wrote it.
    Digits(String),
    /// `"n1"`
    String(String),
    /// `:valid?`
    Keyword(String),
    /// `(1 2)`
    List(Vec<Edn>),
    /// `[1 2]`
    Vector(Vec<Edn>),
    /// A set, such as `#{"n1" "n2"}`. Its items are printed in the order of the `Vec`.
    Set(Vec<Edn>),
    /// A map, such as `{:a 1, :b 2}`. Its entries are printed in the order of the `Vec`.
    Map(Vec<(Edn, Edn)>),
    /// `#tag{:a 1}`
    Tagged(&'static str, Box<Edn>),
}

impl Edn {
    /// Creates a keyword. `name` has no leading colon.
    pub fn keyword(name: &str) -> Edn {
        Edn::Keyword(name.to_owned())
    }

    /// Creates a map whose keys are keywords. The names have no leading colon.
    pub fn map<'a>(entries: impl IntoIterator<Item = (&'a str, Edn)>) -> Edn {
        Edn::Map(entries.into_iter().map(|(key, value)| (Edn::keyword(key), value)).collect())
    }

    /// Appends entries to a map. Any other value is returned unchanged.
    pub fn with<'a>(self, more: impl IntoIterator<Item = (&'a str, Edn)>) -> Edn {
        let Edn::Map(mut entries) = self else { return self };
        entries.extend(more.into_iter().map(|(key, value)| (Edn::keyword(key), value)));
        Edn::Map(entries)
    }

    /// Creates a list, converting each item to EDN.
    pub fn list<T: Into<Edn>>(items: impl IntoIterator<Item = T>) -> Edn {
        Edn::List(items.into_iter().map(Into::into).collect())
    }

    /// Pretty-prints the value. A collection that doesn't fit on a line gets one line per element.
    pub fn pretty(&self) -> String {
        let mut text = String::new();
        self.lay_out(&mut text, 0);
        text
    }

    /// Appends the value to `text`, whose last line already has `column` characters.
    fn lay_out(&self, text: &mut String, column: usize) {
        let mut line = ShortLine { text: String::new(), remaining: WIDTH.saturating_sub(column) };
        if write!(line, "{self}").is_ok() {
            text.push_str(&line.text);
            return;
        }
        match self {
            Edn::Tagged(tag, value) => {
                let tag = format!("#{tag}");
                text.push_str(&tag);
                value.lay_out(text, column + tag.chars().count());
            }
            Edn::List(items) => lay_out_items(text, column, items, "(", ')'),
            Edn::Vector(items) => lay_out_items(text, column, items, "[", ']'),
            Edn::Set(items) => lay_out_items(text, column, items, "#{", '}'),
            Edn::Map(entries) => {
                text.push('{');
                for (index, (key, value)) in entries.iter().enumerate() {
                    if index > 0 {
                        text.push(',');
                        break_line(text, column + 1);
                    }
                    let key = format!("{key} ");
                    text.push_str(&key);
                    value.lay_out(text, column + 1 + key.chars().count());
                }
                text.push('}');
            }
            // A word or a number is never broken up, and writing to a String cannot fail.
            _ => drop(write!(text, "{self}")),
        }
    }

    /// Converts to JSON. Keywords become strings without the colon, and tags are dropped. A map key such as `[1 2]`
    /// becomes the string `"[1 2]"`. If the value contains a number that [`Json`] can't hold, such as 1e999, the result
    /// is a single string with the value's EDN text.
    pub fn to_json(&self) -> Json {
        serde_json::to_value(self).unwrap_or_else(|_| self.to_string().into())
    }
}

/// A writer that fails once the line is full, so that formatting stops early if a value doesn't fit.
struct ShortLine {
    text: String,
    remaining: usize,
}

impl Write for ShortLine {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.remaining = self.remaining.checked_sub(text.chars().count()).ok_or(fmt::Error)?;
        self.text.push_str(text);
        Ok(())
    }
}

fn json_key(key: &Edn) -> String {
    match key {
        Edn::String(text) | Edn::Keyword(text) => text.clone(),
        other => other.to_string(),
    }
}

fn lay_out_items(text: &mut String, column: usize, items: &[Edn], open: &str, close: char) {
    text.push_str(open);
    for (index, item) in items.iter().enumerate() {
        if index > 0 {
            break_line(text, column + open.len());
        }
        item.lay_out(text, column + open.len());
    }
    text.push(close);
}

fn break_line(text: &mut String, column: usize) {
    text.push('\n');
    text.extend(std::iter::repeat_n(' ', column));
}

impl fmt::Display for Edn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Edn::Nil => f.write_str("nil"),
            Edn::Bool(value) => write!(f, "{value}"),
            Edn::Int(value) => write!(f, "{value}"),
            Edn::Float(value) => write!(f, "{value:?}"),
            Edn::Number(number) => write!(f, "{number}"),
            Edn::Digits(text) => f.write_str(text),
            Edn::String(text) => write_string(f, text),
            Edn::Keyword(name) => write!(f, ":{name}"),
            Edn::List(items) => write_items(f, items, "(", ')'),
            Edn::Vector(items) => write_items(f, items, "[", ']'),
            Edn::Set(items) => write_items(f, items, "#{", '}'),
            Edn::Map(entries) => {
                f.write_char('{')?;
                for (index, (key, value)) in entries.iter().enumerate() {
                    let comma = if index > 0 { ", " } else { "" };
                    write!(f, "{comma}{key} {value}")?;
                }
                f.write_char('}')
            }
            Edn::Tagged(tag, value) => write!(f, "#{tag}{value}"),
        }
    }
}

fn write_items(f: &mut fmt::Formatter<'_>, items: &[Edn], open: &str, close: char) -> fmt::Result {
    f.write_str(open)?;
    for (index, item) in items.iter().enumerate() {
        let space = if index > 0 { " " } else { "" };
        write!(f, "{space}{item}")?;
    }
    f.write_char(close)
}

fn write_string(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    f.write_char('"')?;
    for character in text.chars() {
        match character {
            '"' => f.write_str("\\\"")?,
            '\\' => f.write_str("\\\\")?,
            '\n' => f.write_str("\\n")?,
            '\r' => f.write_str("\\r")?,
            '\t' => f.write_str("\\t")?,
            control if control.is_control() => write!(f, "\\u{:04x}", u32::from(control))?,
            plain => f.write_char(plain)?,
        }
    }
    f.write_char('"')
}

impl From<bool> for Edn {
    fn from(value: bool) -> Edn {
        Edn::Bool(value)
    }
}

impl From<u64> for Edn {
    fn from(value: u64) -> Edn {
        Edn::Number(value.into())
    }
}

impl From<i64> for Edn {
    fn from(value: i64) -> Edn {
        Edn::Int(value)
    }
}

impl From<usize> for Edn {
    fn from(value: usize) -> Edn {
        Edn::Number(value.into())
    }
}

/// Keeps only the precision of an `f32`, as Maelstrom does: `32.782383` rather than `32.78238296508789`.
impl From<f32> for Edn {
    fn from(value: f32) -> Edn {
        Edn::Float(value.to_string().parse().unwrap_or_else(|_| value.into()))
    }
}

impl From<&str> for Edn {
    fn from(text: &str) -> Edn {
        Edn::String(text.to_owned())
    }
}

/// Object keys stay strings, because not every string is a valid keyword.
impl From<JsonKey<'_>> for Edn {
    fn from(value: JsonKey) -> Edn {
        match value {
            JsonKey::Null => Edn::Nil,
            JsonKey::Bool(value) => Edn::Bool(value),
            JsonKey::Number(number) => Edn::Digits(number.text.to_owned()),
            JsonKey::String(text) => Edn::String(text.into_owned()),
            JsonKey::Array(items) => Edn::Vector(items.into_iter().map(Edn::from).collect()),
            JsonKey::Object(entries) => {
                let entries = entries.into_iter();
                Edn::Map(entries.map(|(key, value)| (Edn::from(&*key), Edn::from(value))).collect())
            }
        }
    }
}

impl From<&JsonValue> for Edn {
    fn from(value: &JsonValue) -> Edn {
        Edn::from(JsonKey::from(value))
    }
}

impl From<&Json> for Edn {
    fn from(value: &Json) -> Edn {
        match value {
            Json::Null => Edn::Nil,
            Json::Bool(value) => Edn::Bool(*value),
            Json::Number(number) => Edn::Digits(number.to_string()),
            Json::String(text) => Edn::String(text.clone()),
            Json::Array(items) => Edn::Vector(items.iter().map(Edn::from).collect()),
            Json::Object(entries) => {
                let entries: BTreeMap<&String, &Json> = entries.iter().collect_compact();
                let entries = entries.into_iter();
                Edn::Map(
                    entries.map(|(key, value)| (Edn::from(&**key), Edn::from(value))).collect(),
                )
            }
        }
    }
}

/// Serialises the value like [`Edn::to_json`], but keeps every digit of a number.
impl Serialize for Edn {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Edn::Nil => serializer.serialize_unit(),
            Edn::Bool(value) => value.serialize(serializer),
            Edn::Int(value) => value.serialize(serializer),
            Edn::Float(value) => value.serialize(serializer),
            Edn::Number(number) => number.serialize(serializer),
            Edn::Digits(text) => {
                RawValue::from_string(text.clone()).map_err(S::Error::custom)?.serialize(serializer)
            }
            Edn::String(text) | Edn::Keyword(text) => text.serialize(serializer),
            Edn::List(items) | Edn::Vector(items) | Edn::Set(items) => items.serialize(serializer),
            Edn::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| (json_key(key), value));
                entries.collect_compact::<BTreeMap<_, _>>().serialize(serializer)
            }
            Edn::Tagged(_, value) => value.serialize(serializer),
        }
    }
}
