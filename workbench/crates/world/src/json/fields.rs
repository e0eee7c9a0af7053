//! Splits a JSON object into its fields, and keeps each value's text exactly as it was written.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;

use serde::de::{Deserializer, MapAccess, Visitor};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::tokens::{token_length, value_length};
use crate::excerpt::excerpt;
use crate::json::value::{Text, plain_string};

/// The fields of a JSON object, in order. If a name appears twice, the last value wins, as in Maelstrom.
#[derive(Debug, Clone, Default)]
pub struct Fields<'a> {
    /// Names, and the JSON texts of their values.
    fields: Vec<(Cow<'a, str>, &'a str)>,
    repeated: Option<String>,
    /// The names after the first [`FEW_FIELDS`], so that a huge object isn't parsed in quadratic time.
    later_names: BTreeSet<String>,
}

const FEW_FIELDS: usize = 32;

impl<'a> Fields<'a> {
    /// Parses a JSON object. The error is a message for the user.
    pub fn read(text: &'a str) -> Result<Fields<'a>, String> {
        serde_json::from_str(text).map_err(|error| in_words(&error))
    }

    /// Like [`Fields::read`], but faster, because the text is known to be valid JSON.
    pub fn of(object: &'a RawValue) -> Result<Fields<'a>, String> {
        Fields::of_valid(object.get())
    }

    /// Like [`Fields::of`], for text that must be valid JSON, such as the body of a message in flight.
    pub fn of_valid(object: &'a str) -> Result<Fields<'a>, String> {
        Fields::of_plain(object).map_or_else(|| Fields::read(object), Ok)
    }

    /// The fast path of `Fields::of`. Returns `None` if there are spaces between fields, or escapes in their names.
    fn of_plain(object: &'a str) -> Option<Fields<'a>> {
        let mut found = Fields::preallocated();
        let mut rest = object.strip_prefix('{').filter(|rest| rest.starts_with('"'))?;
        loop {
            let (name, after) = rest.split_at(token_length(rest.as_bytes()));
            let after = after.strip_prefix(':').filter(|after| after.as_bytes()[0] > b' ')?;
            let (value, after) = after.split_at(value_length(after.as_bytes()));
            found.add(plain_string(name)?.into(), value);
            match after.strip_prefix(',') {
                Some(more) => rest = more,
                None => return (after == "}").then_some(found),
            }
        }
    }

    fn preallocated() -> Fields<'a> {
        Fields { fields: Vec::with_capacity(6), ..Fields::default() }
    }

    fn add(&mut self, name: Cow<'a, str>, value: &'a str) {
        let is_many = self.fields.len() >= FEW_FIELDS;
        let is_new_name = is_many && self.later_names.insert(name.to_string());
        let searched = if is_new_name { FEW_FIELDS } else { self.fields.len() };
        match self.fields[..searched].iter_mut().find(|(other, _)| *other == name) {
            Some((_, earlier)) => {
                *earlier = value;
                self.repeated.get_or_insert(name.into_owned());
            }
            None => self.fields.push((name, value)),
        }
    }

    /// The value of a field, if there is one.
    pub fn get(&self, name: &str) -> Option<&'a RawValue> {
        self.text(name).map(raw)
    }

    /// Like [`Fields::get`], but returns the JSON text without parsing it.
    pub fn text(&self, name: &str) -> Option<&'a str> {
        self.fields.iter().find(|(other, _)| other == name).map(|(_, value)| *value)
    }

    /// Removes a field, and returns its value.
    pub fn take(&mut self, name: &str) -> Option<&'a RawValue> {
        self.take_text(name).map(raw)
    }

    /// Like [`Fields::take`], but returns the JSON text.
    pub fn take_text(&mut self, name: &str) -> Option<&'a str> {
        let index = self.fields.iter().position(|(other, _)| other == name)?;
        Some(self.fields.remove(index).1)
    }

    /// Every field, in order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &'a RawValue)> {
        self.fields.iter().map(|(name, value)| (&**name, raw(value)))
    }

    /// A name that is given more than once, if there is one.
    pub fn repeated(&self) -> Option<&str> {
        self.repeated.as_deref()
    }

    /// Whether the field `name` is a string that equals `text`.
    pub fn is(&self, name: &str, text: &str) -> bool {
        self.text(name).and_then(string).is_some_and(|value| value == text)
    }
}

pub(crate) fn raw(text: &str) -> &RawValue {
    serde_json::from_str(text).expect("a body, or the value of a field, is JSON")
}

/// The contents of a JSON string, or `None` if `text` is another kind of value.
pub fn string(text: &str) -> Option<Cow<'_, str>> {
    let unescaped = || serde_json::from_str(text).ok().map(|Text(text)| text);
    plain_string(text).map(Cow::Borrowed).or_else(unescaped)
}

/// Whether a JSON text is a whole number, of any size and sign. `1.0` is not.
pub fn is_whole_number(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    digits.bytes().all(|byte| byte.is_ascii_digit())
}

/// Describes a parse error in terms of JSON rather than Rust types. Includes the error's column.
pub fn in_words(error: &serde_json::Error) -> String {
    let words = value_in_words(error);
    // An error about the whole value has no position.
    if error.line() == 0 { words } else { format!("{words}, at column {}", error.column()) }
}

/// Describes a parse error in a value that was taken from a larger text. Omits the column, which would be misleading
/// because it is relative to the start of the value.
pub fn value_in_words(error: &serde_json::Error) -> String {
    match without_place(error) {
        // Serde reports "trailing characters" if an array has more elements than the expected tuple.
        words if words == "trailing characters" => "an array has too many values".to_owned(),
        words => words,
    }
}

/// Describes a parse error without its position.
pub fn without_place(error: &serde_json::Error) -> String {
    let position = format!(" at line {} column {}", error.line(), error.column());
    let text = error.to_string();
    let text = text.strip_suffix(&position).unwrap_or(&text);
    if let Some(what) = text.strip_prefix("EOF while parsing ") {
        return format!("it ends in the middle of {}", json_type(what));
    }
    match text {
        "expected ident" | "expected value" => "expected a value".to_owned(),
        "recursion limit exceeded" => "it is nested too deep".to_owned(),
        _ => describe_malformed(text).unwrap_or_else(|| excerpt(text)),
    }
}

/// Rewrites serde's `invalid type: map, expected a tuple of size 3` as `expected an array of 3, found an object`.
fn describe_malformed(text: &str) -> Option<String> {
    let (problem, expected) = text.rsplit_once(", expected ")?;
    let (kind, found) = problem.split_once(": ").or_else(|| problem.rsplit_once(' '))?;
    let found = match (kind, found.split_once(' ')) {
        ("invalid type" | "invalid value", Some(("string", quoted))) => {
            format!("the string {quoted}")
        }
        ("invalid type" | "invalid value", _) => match found.split_once('`') {
            // Serde puts the value in backticks: boolean `true`, floating point `1.5`.
            Some((_, value)) => value.trim_end_matches('`').to_owned(),
            None => json_type(found).into_owned(),
        },
        ("invalid length", _) => format!("one of {found}"),
        _ => return None,
    };
    Some(format!("expected {}, found {}", json_type(expected), excerpt(found)))
}

/// Translates serde's name for a Rust type into JSON terms.
fn json_type(name: &str) -> Cow<'_, str> {
    if let Some(length) = name.strip_prefix("a tuple of size ") {
        return format!("an array of {length}").into();
    }
    Cow::Borrowed(match name {
        "map" | "a map" => "an object",
        "sequence" | "a sequence" | "a list" => "an array",
        "a borrowed string" => "a string",
        "unit value" => "null",
        "i64" | "u64" => "a whole number",
        "f64" => "a number",
        _ => name,
    })
}

impl<'de> Deserialize<'de> for Fields<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Fields<'de>, D::Error> {
        deserializer.deserialize_map(FieldsVisitor)
    }
}

struct FieldsVisitor;

impl<'de> Visitor<'de> for FieldsVisitor {
    type Value = Fields<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Fields<'de>, A::Error> {
        let mut found = Fields::preallocated();
        while let Some((Text(name), value)) = map.next_entry::<_, &RawValue>()? {
            found.add(name, value.get());
        }
        Ok(found)
    }
}

impl Serialize for Fields<'_> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_value_of_a_name_counts() {
        let fields = Fields::read(r#"{"a":1.10,"b":2,"\u0061":[3]}"#).unwrap();
        assert_eq!(fields.repeated(), Some("a"));
        assert_eq!(serde_json::to_string(&fields).unwrap(), r#"{"a":[3],"b":2}"#);
    }

    #[test]
    fn the_fast_path_agrees_with_serde() {
        let values = [
            "-1.5e+3",
            "true",
            "null",
            r#""""#,
            r#""é\"]}\\""#,
            "[]",
            "{}",
            "[1, [2,[]] ,3]",
            r#"[{"a":"]"},["\""]]"#,
            r#"{"a":{"}":[{}]},"b":"{"}"#,
        ];
        let objects = [
            r#"{"a":V}"#,
            r#"{"a":V,"é":V,"a":0}"#,
            r#"{ "a":V}"#,
            r#"{"a" :V}"#,
            "{\"a\":\nV}",
            r#"{"a":V ,"b":1}"#,
            r#"{"a":V, "b":1}"#,
            "{\"a\":V\t}",
            r#"{"\u0061":V}"#,
            r#"{"a":1,"\ud83d":V}"#,
            "[V]",
            "V",
        ];
        let seen = |found: Result<Fields, String>| format!("{found:?}");
        for (index, object) in objects.iter().enumerate() {
            for text in values.map(|value| object.replace('V', value)) {
                assert_eq!(seen(Fields::of(raw(&text))), seen(Fields::read(&text)), "{text}");
                assert!(index > 1 || Fields::of_plain(&text).is_some(), "{text}");
            }
        }
    }

    #[test]
    fn parse_errors_are_readable() {
        for (text, words) in [
            ("", "it ends in the middle of a value, at column 0"),
            (r#"{"a":"#, "it ends in the middle of a value, at column 5"),
            (r#"{"a":tru}"#, "expected a value, at column 9"),
            (r#"{"a" 1}"#, "expected `:`, at column 6"),
            ("[1]", "expected a JSON object, found an array, at column 0"),
        ] {
            assert_eq!(Fields::read(text).unwrap_err(), words, "{text}");
        }
    }

    #[test]
    fn a_value_that_does_not_fit_is_described_in_terms_of_json() {
        fn error_of<'a, T: Deserialize<'a>>(text: &'a str) -> String {
            let error = serde_json::from_str::<T>(text).err();
            value_in_words(&error.unwrap_or_else(|| panic!("{text} fits")))
        }
        type Step<'a> = (Text<'a>, i64, &'a RawValue);
        for (text, words) in [
            (r#"{"r":1}"#, "expected an array, found an object"),
            ("null", "expected an array, found null"),
            ("true", "expected an array, found true"),
            ("1.50", "expected an array, found 1.5"),
            (r#"[{"f":"r"}]"#, "expected an array of 3, found an object"),
            (r#"[["r",1]]"#, "expected an array of 3, found one of 2"),
            (r#"[["r",1,2,3]]"#, "an array has too many values"),
            (r#"[[7,1,null]]"#, "expected a string, found 7"),
            (r#"[["r","a, b",null]]"#, "expected a whole number, found the string \"a, b\""),
            (r#"[["r",[1],null]]"#, "expected a whole number, found an array"),
            (r#"[["r",-1.5,null]]"#, "expected a whole number, found -1.5"),
        ] {
            assert_eq!(error_of::<Vec<Step>>(text), words, "{text}");
        }
        assert_eq!(
            error_of::<std::collections::BTreeMap<String, f64>>("[]"),
            "expected an object, found an array"
        );
        assert_eq!(error_of::<f64>("[]"), "expected a number, found an array");
    }
}
