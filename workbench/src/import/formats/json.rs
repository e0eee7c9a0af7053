//! Reads a history in JSON. Its values become EDN values, so that numbers of any size stay exact.

use std::fmt;

use serde::de::{Deserializer as _, IgnoredAny, MapAccess, Visitor};
use serde_json::Deserializer;
use serde_json::value::RawValue;
use world::json::file;

use super::line_counter::LineCounter;
use crate::import::edn::{self, MAX_DEPTH, Value};
use crate::import::event::{Events, Fields};

/// Reads an array of events.
pub fn read_list(text: &str) -> Result<Events<'_>, String> {
    let items: Vec<&RawValue> = serde_json::from_str(text).map_err(|error| {
        // This parser describes the error in plainer words.
        file::parse::<IgnoredAny>(text)
            .map_or_else(|plain| plain.to_string(), |_| error.to_string())
    })?;
    read(text, items)
}

/// Reads events that follow each other without commas, as in JSON Lines.
pub fn read_sequence(text: &str) -> Result<Events<'_>, String> {
    let items: Result<Vec<&RawValue>, _> = Deserializer::from_str(text).into_iter().collect();
    let items = items.map_err(|error| {
        let plain =
            file::read_lines(text.as_bytes(), |item| item.parse::<serde_json::Value>().map(drop));
        plain.map_or_else(|plain| plain.to_string(), |()| error.to_string())
    })?;
    read(text, items)
}

/// Parses a text that consists of exactly one JSON value.
pub fn only_value(text: &str) -> Option<Value<'static>> {
    convert(serde_json::from_str(text).ok()?, 0).ok()
}

fn read<'a>(text: &str, items: Vec<&RawValue>) -> Result<Events<'a>, String> {
    let (mut events, mut lines) = (Events::default(), LineCounter::new(text));
    for item in items {
        events.add(lines.line_of(item.get()), convert(item, 0).and_then(Fields::of))?;
    }
    Ok(events)
}

fn convert(json: &RawValue, depth: usize) -> Result<Value<'static>, String> {
    if depth > MAX_DEPTH {
        return Err(format!("a value is nested more than {MAX_DEPTH} levels deep"));
    }
    let text = json.get();
    // The syntax has been checked already, except for the meaning of escapes.
    let invalid = |_| "a string has an invalid escape".to_owned();
    Ok(match text.as_bytes().first() {
        Some(b'n') => Value::Nil,
        Some(b't' | b'f') => Value::Boolean(text == "true"),
        Some(b'"') => Value::String(serde_json::from_str(text).map_err(invalid)?),
        Some(b'[') => {
            let items: Vec<&RawValue> = serde_json::from_str(text).map_err(invalid)?;
            let items = items.into_iter().map(|item| convert(item, depth + 1));
            Value::Sequence(items.collect::<Result<_, _>>()?)
        }
        Some(b'{') => {
            let entries = Deserializer::from_str(text).deserialize_map(Entries).map_err(invalid)?;
            let entry = |(name, value)| Ok((Value::String(name), convert(value, depth + 1)?));
            Value::map(entries.into_iter().map(entry).collect::<Result<_, String>>()?)?
        }
        _ => edn::number(text).ok_or_else(|| format!("{text} is not a number"))?,
    })
}

/// Collects the entries of an object. Unlike a map, it keeps both entries if a name occurs twice.
struct Entries;

impl<'de> Visitor<'de> for Entries {
    type Value = Vec<(Box<str>, &'de RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| object.next_entry().transpose()).collect()
    }
}
