//! JSON values that keep their original text and have a total order. Two values are equal if
//! Maelstrom considers them equal.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::Error as _;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use serde_json::value::{RawValue, to_raw_value};

/// How deep arrays and objects may be nested: as deep as serde_json allows.
const MAX_DEPTH: usize = 127;

/// A JSON value that is stored as text, because [`Json`] would round an integer of more than 64
/// bits to a float. Values are compared through `JsonKey`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(transparent)]
pub struct JsonValue(Box<RawValue>);

impl JsonValue {
    /// Copies a value without changing its text. Fails if the value is nested too deeply or
    /// contains a malformed string.
    pub fn read(text: &RawValue) -> serde_json::Result<JsonValue> {
        let bytes = text.get().as_bytes();
        let brackets = bytes.iter().filter(|byte| matches!(byte, b'[' | b'{')).count();
        // Skip the slow check if it can't fail. A value can be nested too deeply only if it has many brackets, and a
        // string can be malformed only if it contains an escape.
        if brackets > MAX_DEPTH || bytes.contains(&b'\\') {
            JsonKey::read(text, MAX_DEPTH)?;
        }
        Ok(JsonValue(text.to_owned()))
    }

    /// Serialises `value`, or returns null if that fails.
    pub fn of(value: &(impl Serialize + ?Sized)) -> JsonValue {
        JsonValue(to_raw_value(value).unwrap_or_else(|_| RawValue::NULL.to_owned()))
    }

    /// Its JSON text.
    pub fn text(&self) -> &str {
        self.0.get()
    }

    /// Deserialises the value as a `T`, or returns `None` if it is not a valid `T`.
    pub fn parse<'a, T: Deserialize<'a>>(&'a self) -> Option<T> {
        serde_json::from_str(self.0.get()).ok()
    }

    /// Converts to [`Json`]. Returns `None` if the result would serialise to a different text.
    pub fn to_json(&self) -> Option<Json> {
        json_written_as(self.0.get())
    }

    /// Whether the text has only digits, commas and brackets. Two such values can be compared by their text alone.
    fn is_only_digits(&self) -> bool {
        self.0.get().bytes().all(|byte| matches!(byte, b'0'..=b'9' | b',' | b'[' | b']'))
    }
}

/// Parses `text`, but returns `None` unless the result serialises to exactly the same text.
pub(crate) fn json_written_as(text: &str) -> Option<Json> {
    let json: Json = serde_json::from_str(text).ok()?;
    if !text.bytes().any(|byte| matches!(byte, b'\\' | ..=b' ')) && has_one_spelling(&json) {
        return Some(json);
    }
    let mut written = Vec::with_capacity(text.len());
    serde_json::to_writer(&mut written, &json).ok()?;
    (written == text.as_bytes()).then_some(json)
}

/// Whether the value can be written in only one way, apart from spaces and escapes. A float can be written in several
/// ways (`1.0`, `1e0`), and so can an object, whose fields may be in any order.
fn has_one_spelling(json: &Json) -> bool {
    match json {
        Json::Null | Json::Bool(_) | Json::String(_) => true,
        Json::Number(number) => !number.is_f64(),
        Json::Array(values) => values.iter().all(has_one_spelling),
        Json::Object(_) => false,
    }
}

/// The contents of a JSON string. Returns `None` if `text` isn't a string, or contains an escape.
pub(crate) fn plain_string(text: &str) -> Option<&str> {
    let inside = text.strip_prefix('"')?.strip_suffix('"')?;
    inside.bytes().all(|byte| byte != b'\\').then_some(inside)
}

impl fmt::Display for JsonValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.get())
    }
}

impl Ord for JsonValue {
    fn cmp(&self, other: &Self) -> Ordering {
        if let Some(order) = order_of_strings(self.0.get(), other.0.get()) {
            return order;
        }
        if self.0.get() == other.0.get() {
            return Ordering::Equal;
        }
        JsonKey::from(self).cmp(&JsonKey::from(other))
    }
}

/// Compares two JSON strings without unescaping them. Returns `None` if either is not a string, or
/// if an escape comes before their first difference.
fn order_of_strings(one: &str, other: &str) -> Option<Ordering> {
    let mut pairs = one.strip_prefix('"')?.bytes().zip(other.strip_prefix('"')?.bytes());
    match pairs.find(|(one, other)| one != other || *one == b'\\') {
        None => Some(Ordering::Equal),
        Some((b'\\', _) | (_, b'\\')) => None,
        Some((b'"', _)) => Some(Ordering::Less),
        Some((_, b'"')) => Some(Ordering::Greater),
        Some((one, other)) => Some(one.cmp(&other)),
    }
}

impl PartialOrd for JsonValue {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for JsonValue {
    fn eq(&self, other: &Self) -> bool {
        let may_be_equal = || !self.is_only_digits() || !other.is_only_digits();
        self.0.get() == other.0.get() || (may_be_equal() && self.cmp(other).is_eq())
    }
}

impl Eq for JsonValue {}

/// A parsed JSON value, for comparisons. `null` sorts first, then booleans, numbers, strings, arrays and objects.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum JsonKey<'a> {
    Null,
    Bool(bool),
    Number(NumberKey<'a>),
    String(Cow<'a, str>),
    Array(Vec<JsonKey<'a>>),
    Object(BTreeMap<Cow<'a, str>, JsonKey<'a>>),
}

/// A number, for comparisons. Integers compare exactly, at any size. Other numbers compare as floats, so `1.0`, `1.00`
/// and `1e0` are equal. If an integer and a float have the same `f64` value, the integer sorts first.
#[derive(Debug, Clone)]
pub(crate) struct NumberKey<'a> {
    /// The number as it was written.
    pub text: &'a str,
    float: f64,
}

impl<'a> From<&'a JsonValue> for JsonKey<'a> {
    fn from(value: &'a JsonValue) -> JsonKey<'a> {
        JsonKey::read(&value.0, MAX_DEPTH).unwrap_or(JsonKey::Null)
    }
}

impl<'a> JsonKey<'a> {
    fn read(value: &'a RawValue, depth: usize) -> serde_json::Result<JsonKey<'a>> {
        let text = value.get();
        let first = text.as_bytes().first();
        if depth == 0 && matches!(first, Some(b'[' | b'{')) {
            return Err(serde_json::Error::custom("recursion limit exceeded"));
        }
        Ok(match first {
            Some(b'n') | None => JsonKey::Null,
            Some(b't' | b'f') => JsonKey::Bool(text == "true"),
            Some(b'"') => JsonKey::String(match plain_string(value.get()) {
                Some(plain) => plain.into(),
                None => serde_json::from_str::<Text>(text)?.0,
            }),
            Some(b'[') => {
                let items: Vec<&RawValue> = serde_json::from_str(text)?;
                let items = items.into_iter().map(|item| JsonKey::read(item, depth - 1));
                JsonKey::Array(items.collect::<Result<_, _>>()?)
            }
            Some(b'{') => {
                let fields: BTreeMap<Text, &RawValue> = serde_json::from_str(text)?;
                let field = |(Text(name), value)| Ok((name, JsonKey::read(value, depth - 1)?));
                JsonKey::Object(fields.into_iter().map(field).collect::<serde_json::Result<_>>()?)
            }
            // A number that is too large becomes positive or negative infinity.
            Some(_) => JsonKey::Number(NumberKey { text, float: text.parse().unwrap_or_default() }),
        })
    }
}

/// A string that borrows from the JSON text, unless it contains escapes.
#[derive(Deserialize, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Text<'a>(#[serde(borrow)] pub Cow<'a, str>);

impl NumberKey<'_> {
    /// The number's digits without its sign, or `None` if it isn't written as an integer.
    fn digits(&self) -> Option<&str> {
        let digits = self.text.strip_prefix('-').unwrap_or(self.text);
        digits.bytes().all(|byte| byte.is_ascii_digit()).then_some(digits)
    }
}

impl Ord for NumberKey<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        // JSON has no NaN, so `partial_cmp` succeeds. It also treats `-0.0` as equal to `0.0`.
        let by_float = self.float.partial_cmp(&other.float).unwrap_or(Ordering::Equal);
        by_float.then_with(|| match (self.digits(), other.digits()) {
            (Some(a), Some(b)) => {
                let by_size = (a.len(), a).cmp(&(b.len(), b));
                if self.float < 0.0 { by_size.reverse() } else { by_size }
            }
            (a, b) => b.is_some().cmp(&a.is_some()),
        })
    }
}

impl PartialOrd for NumberKey<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for NumberKey<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for NumberKey<'_> {}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses a number that `json!` can't represent.
    fn number(text: &str) -> JsonValue {
        JsonValue::read(serde_json::from_str(text).unwrap()).unwrap()
    }

    macro_rules! json {
        ($($json:tt)*) => { JsonValue::of(&serde_json::json!($($json)*)) };
    }

    #[test]
    fn only_text_that_round_trips_becomes_json() {
        for text in [r#"[["r",-1,null],true]"#, "1.5", r#""a b\n""#, r#"{"a":1,"b":2}"#] {
            assert_eq!(json_written_as(text).unwrap().to_string(), text);
        }
        let long = "[18446744073709551616]";
        for text in ["[1, 2]", "[1E2]", "-0", long, r#""\u0061""#, r#"[{"b":2,"a":1}]"#] {
            assert_eq!(json_written_as(text), None, "{text}");
        }
    }

    #[test]
    fn values_are_totally_ordered() {
        let digits = "9".repeat(400);
        let rising = [
            json!(null),
            json!(false),
            json!(true),
            number(&format!("-{digits}")),
            json!(-1e300),
            number("-18446744073709551617"),
            number("-18446744073709551616"),
            number("-18446744073709551616.0"),
            json!(-7),
            json!(0),
            json!(0.0),
            json!(0.5),
            json!(9_007_199_254_740_992_u64),
            json!(9_007_199_254_740_993_u64),
            json!(9_007_199_254_740_992.0),
            json!(u64::MAX),
            number("340282366920938463463374607431768211455"),
            number("340282366920938463463374607431768211456"),
            json!(1e300),
            number(&digits),
            number(&format!("1{digits}")),
            json!(""),
            json!("10"),
            json!("9"),
            json!("9\n"),
            json!("9 "),
            json!("9\""),
            number(r#""9\u007a""#),
            json!("9ü"),
            json!([]),
            json!([1, 2]),
            json!([2]),
            json!({}),
            json!({"a": 1}),
            json!({"a": 1, "b": 0}),
            json!({"a": 2}),
        ];
        for (i, a) in rising.iter().enumerate() {
            for (j, b) in rising.iter().enumerate() {
                assert_eq!(JsonKey::from(a).cmp(&JsonKey::from(b)), i.cmp(&j), "{a} and {b}");
                assert_eq!(a.cmp(b), i.cmp(&j), "{a} and {b}");
            }
        }
    }

    #[test]
    fn a_float_is_the_same_however_it_is_written() {
        for (a, b) in
            [("1.0", "1.00"), ("1.0", "1e0"), ("1E2", "100.0"), ("0.0", "-0.0"), ("-0", "0")]
        {
            assert_eq!(JsonKey::from(&number(a)), JsonKey::from(&number(b)), "{a} and {b}");
        }
    }
}
