//! Finds the numbers in a message, whether they are written as integers, as floats or inside strings.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::IgnoredAny;
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::compact::IndexMap;
use crate::names::NodeNames;
use crate::record::values_in::values_in;

/// The numbers in a message between nodes. Any of them may be a value that a client added to the set.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct MessageContent {
    /// The integers in ascending order, each with the field that holds it.
    pub numbers: Vec<(usize, FieldId)>,
    /// The integers inside strings and floats.
    pub hidden: BTreeSet<usize>,
    /// Whether the message has a string that looks encoded, and so could hide values.
    pub is_opaque: bool,
}

/// Assigns an ID to each field that occurs in a run's messages. All elements of a list count as one field. So do all
/// entries of an object whose keys are node names or numbers.
#[derive(Debug, Default)]
pub struct FieldIds {
    /// `ids[parent][name]` is the ID of a field.
    ids: IndexMap<FieldId, BTreeMap<String, FieldId>>,
    count: usize,
}

/// Identifies a field of a message type.
pub type FieldId = usize;

impl FieldIds {
    fn id(&mut self, parent: FieldId, name: &str) -> FieldId {
        let siblings = self.ids.entry(parent).or_default();
        if let Some(id) = siblings.get(name) {
            return *id;
        }
        self.count += 1;
        siblings.insert(name.to_owned(), self.count);
        self.count
    }
}

impl MessageContent {
    /// Whether the message has `value` in some form, or could hide it.
    pub fn may_carry(&self, value: usize) -> bool {
        self.is_opaque
            || self.hidden.contains(&value)
            || self.numbers.binary_search_by_key(&value, |(number, _)| *number).is_ok()
    }

    /// Scans the body of a message between `nodes`.
    pub fn read(body: &RawValue, nodes: &NodeNames, fields: &mut FieldIds) -> MessageContent {
        const ELEMENT: &str = "[]";
        const ANY: &str = "{}";
        let mut content = MessageContent::default();
        let Ok(Json::Object(mut whole)) = serde_json::from_str(body.get()) else {
            // The body is nested too deeply to parse, so collect its numbers without tracking their fields.
            content.numbers.extend(values_in(body).into_iter().map(|number| (number, 0)));
            return content.in_order();
        };
        let kind = whole.get("type").and_then(Json::as_str).unwrap_or_default();
        if kind == "error" {
            return content;
        }
        let kind = fields.id(0, kind);
        whole.retain(|name, _| !matches!(name.as_str(), "type" | "msg_id" | "in_reply_to"));
        let whole = Json::Object(whole);
        let mut rest = vec![(kind, &whole)];
        while let Some((id, value)) = rest.pop() {
            match value {
                Json::Array(items) => {
                    let id = fields.id(id, ELEMENT);
                    rest.extend(items.iter().map(|item| (id, item)));
                }
                Json::Object(object) => {
                    for (name, value) in object {
                        let number = name.parse::<usize>().ok();
                        let is_any = number.is_some() || nodes.place(name).is_some();
                        let id = fields.id(id, if is_any { ANY } else { name });
                        content.numbers.extend(number.map(|number| (number, id)));
                        rest.push((id, value));
                    }
                }
                Json::Number(number) => match number.as_u64().map(usize::try_from) {
                    Some(Ok(number)) => content.numbers.push((number, id)),
                    _ => content.note_hidden(&number.to_string()),
                },
                Json::String(text) if nodes.place(text).is_none() => {
                    content.note_hidden(text);
                    content.is_opaque |= is_opaque(text);
                }
                _ => {}
            }
        }
        content.in_order()
    }

    fn in_order(mut self) -> MessageContent {
        self.numbers.sort();
        self.numbers.dedup();
        let plain = &self.numbers;
        self.hidden
            .retain(|number| plain.binary_search_by_key(number, |(plain, _)| *plain).is_err());
        self
    }

    fn note_hidden(&mut self, text: &str) {
        let runs = text.split(|character: char| !character.is_ascii_digit());
        self.hidden.extend(runs.filter_map(|run| run.parse::<usize>().ok()));
    }
}

/// Whether a string looks like encoded data, such as base64. A string counts as encoded if it contains letters, but is
/// neither valid JSON nor plain lower-case words.
fn is_opaque(text: &str) -> bool {
    let is_readable = |character: char| character.is_ascii_lowercase() || " _-".contains(character);
    text.contains(char::is_alphabetic)
        && !text.chars().all(is_readable)
        && serde_json::from_str::<IgnoredAny>(text).is_err()
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use serde_json::value::to_raw_value;

    use super::*;

    fn read(body: Json, fields: &mut FieldIds) -> MessageContent {
        MessageContent::read(&to_raw_value(&body).unwrap(), &NodeNames::numbered(3), fields)
    }

    #[test]
    fn numbers_are_found_in_strings_and_floats_but_not_in_names_of_nodes() {
        let read = |body: Json| {
            let MessageContent { hidden, is_opaque, .. } = read(body, &mut FieldIds::default());
            (hidden.into_iter().collect::<Vec<_>>(), is_opaque)
        };
        assert_eq!(read(json!({"type": "m7", "msg_id": 8, "from": "n2", "v": 9})), (vec![], false));
        assert_eq!(read(json!({"data": "{\"seen\":[17, 4]}"})), (vec![4, 17], false));
        assert_eq!(
            read(json!({"a": {"b": ["3;5"]}, "c": 17.0, "d": "later"})),
            (vec![0, 3, 5, 17], false)
        );
        assert_eq!(read(json!({"data": "WzE3XQ=="})), (vec![3], true));
    }

    #[test]
    fn numbers_are_distinguished_by_the_fields_that_hold_them() {
        let mut fields = FieldIds::default();
        let mut numbers = |body| read(body, &mut fields).numbers;
        let first = numbers(json!({"type": "gossip", "seq": 1, "values": [2, 3]}));
        let [(1, seq), (2, values), (3, same)] = first[..] else { panic!("{first:?}") };
        assert!(seq != values && values == same);
        let second = numbers(json!({"type": "gossip", "values": [1], "seq": 1}));
        assert_eq!(second, [(1, seq), (1, values)]);
        let seen = numbers(json!({"type": "seen", "by": {"n1": {"7": true}, "n2": {"8": true}}}));
        assert_eq!(seen[0].1, seen[1].1, "{seen:?}");
        assert_eq!(numbers(json!({"type": "error", "code": 11, "seen": [1]})), []);
    }
}
