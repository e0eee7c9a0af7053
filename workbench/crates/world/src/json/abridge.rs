//! Shortens JSON values, so that they fit into diagrams and don't make a run's replay too large.
//!
//! A long array keeps its first elements, followed by a string such as `… 7 more`. A long object
//! gets the same string in an extra field named `…`.

use std::collections::VecDeque;

use serde_json::Value as Json;
use serde_json::value::RawValue;

use super::fields::string;
use crate::compact::IndexMap;
use crate::text::cut;

const MAX_CHARS: usize = 32;

const MAX_ELEMENTS: usize = 8;

const MAX_KEYS: usize = 8;

/// JavaScript represents every integer with up to this many digits exactly.
const MAX_DIGITS: usize = 15;

/// Shortens a JSON value if it is long. A flat array keeps its first few elements. Any other value becomes a truncated
/// string.
///
/// Large integers also become strings, because JavaScript would round them.
pub(crate) fn abridge(json: &str) -> String {
    if json.len() <= MAX_CHARS && is_exact(json) {
        return json.to_owned();
    }
    match serde_json::from_str::<Vec<&RawValue>>(json) {
        Ok(elements) if !elements.iter().any(|element| element.get().starts_with('[')) => {
            array(elements.iter().map(|element| abridge(element.get())), MAX_ELEMENTS)
        }
        _ => quoted(&cut(string(json).as_deref().unwrap_or(json), MAX_CHARS)),
    }
}

/// Whether JavaScript reads a JSON value without rounding it.
pub(crate) fn is_exact(json: &str) -> bool {
    json.split(|c: char| !c.is_ascii_digit()).all(|run| run.len() <= MAX_DIGITS)
}

/// Formats a JSON array of the first `max` elements. Appends `"… 7 more"` if seven elements were omitted.
pub(crate) fn array(elements: impl ExactSizeIterator<Item = String>, max: usize) -> String {
    let omitted = more(elements.len().saturating_sub(max));
    format!("[{}]", elements.take(max).chain(omitted).collect::<Vec<_>>().join(","))
}

/// Formats a JSON object with these fields. If `omitted` is not zero, adds a field `…` with that count.
pub(crate) fn object<'a>(fields: impl Iterator<Item = &'a str>, omitted: usize) -> String {
    let more = more(omitted).map(|more| format!("\"…\":{more}"));
    let mut fields: Vec<&str> = fields.collect();
    fields.extend(more.as_deref());
    format!("{{{}}}", fields.join(","))
}

/// Formats a name and a JSON value as a field of an [`object`].
pub(crate) fn field(name: &str, json: &str) -> String {
    format!("{}:{json}", quoted(&cut(name, MAX_CHARS)))
}

pub(crate) fn quoted(text: &str) -> String {
    Json::from(text).to_string()
}

fn more(omitted: usize) -> Option<String> {
    (omitted > 0).then(|| format!("\"… {omitted} more\""))
}

/// A map from keys to JSON values. Its JSON form shows only the most recently changed keys.
#[derive(Debug, Default)]
pub struct KeyTable {
    values: IndexMap<String, String>,
    /// The keys to show, least recently changed first, each with its formatted field.
    recent: VecDeque<(String, String)>,
}

impl KeyTable {
    /// Sets `key` to a JSON value, or removes the key if `value` is `None`.
    pub fn set(&mut self, key: &str, value: Option<&str>) {
        if self.values.get(key).map(String::as_str) == value {
            return;
        }
        self.recent.retain(|(other, _)| other != key);
        let Some(value) = value else { return drop(self.values.swap_remove(key)) };
        self.values.insert(key.to_owned(), value.to_owned());
        self.recent.push_back((key.to_owned(), field(key, &abridge(value))));
        if self.recent.len() > MAX_KEYS {
            self.recent.pop_front();
        }
    }

    /// The table as an abridged JSON object.
    pub fn to_json(&self) -> String {
        let mut fields: Vec<&str> = self.recent.iter().map(|(_, field)| field.as_str()).collect();
        fields.sort();
        object(fields.into_iter(), self.values.len() - self.recent.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_and_large_integers_are_abridged() {
        assert_eq!(abridge(r#"{"a":[1,2]}"#), r#"{"a":[1,2]}"#);
        assert_eq!(abridge("12345678901234567890"), r#""12345678901234567890""#);
        let list = Json::from_iter(0..20).to_string();
        assert_eq!(abridge(&list), r#"[0,1,2,3,4,5,6,7,"… 12 more"]"#);
        assert_eq!(abridge(&quoted(&"é".repeat(99))), quoted(&("é".repeat(31) + "…")));
    }

    #[test]
    fn a_large_table_shows_the_keys_that_changed_last() {
        let mut table = KeyTable::default();
        (0..10).for_each(|key| table.set(&key.to_string(), Some("1")));
        table.set("0", Some("2"));
        table.set("1", Some("1"));
        table.set("9", None);
        assert_eq!(
            table.to_json(),
            r#"{"0":2,"3":1,"4":1,"5":1,"6":1,"7":1,"8":1,"…":"… 2 more"}"#
        );
    }
}
