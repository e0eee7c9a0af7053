//! The texts of the services' errors, exactly as Maelstrom writes them.
//!
//! They are part of the protocol: only the text of a failed `cas` reveals the key's value, so programs parse it.
//! Maelstrom prints values as EDN, the notation of Clojure:
//!
//! ```text
//! JSON   [1,"a",null,{"k":2,"j":3}]
//! EDN    [1 "a" nil {"k" 2, "j" 3}]
//! ```

use crate::json::tokens::{token_length, value_length};
use crate::json::value::JsonValue;

pub const MISSING_KEY: &str = "key does not exist";

/// How a failed `cas` prints the value that it expected.
#[derive(Debug, Clone, Copy)]
pub enum ExpectedStyle {
    Edn,
    /// Like EDN, but a string has no quotes, and null is empty.
    Unquoted,
}

pub fn failed_cas(current: &JsonValue, expected: &JsonValue, style: ExpectedStyle) -> String {
    let expected = match style {
        ExpectedStyle::Edn => to_edn(expected),
        ExpectedStyle::Unquoted if expected.text() == "null" => String::new(),
        ExpectedStyle::Unquoted => expected.parse().unwrap_or_else(|| to_edn(expected)),
    };
    format!("current value {} is not {expected}", to_edn(current))
}

/// Translates token by token, because parsing the value would lose the order of its fields.
fn to_edn(value: &JsonValue) -> String {
    let mut rest = value.text();
    let mut edn = String::with_capacity(rest.len());
    let mut open_brackets = vec![];
    while let Some(first) = rest.bytes().next() {
        let length = match first {
            b'a'..=b'z' => value_length(rest.as_bytes()),
            _ => token_length(rest.as_bytes()),
        };
        let (token, after) = rest.split_at(length);
        rest = after.trim_ascii_start();

        match first {
            b'[' | b'{' => {
                open_brackets.push(first);
                edn += token;
            }
            b']' | b'}' => {
                open_brackets.pop();
                edn += token;
            }
            b',' if open_brackets.last() == Some(&b'{') => edn += ", ",
            b',' | b':' => edn += " ",
            b'n' => edn += "nil",
            b'"' if token.contains('\\') => edn += &without_needless_escapes(token),
            _ => edn += token,
        }
    }
    edn
}

/// Turns `"\u00fc"` into `"ü"`.
fn without_needless_escapes(string: &str) -> String {
    match serde_json::from_str::<serde_json::Value>(string) {
        Ok(parsed) => parsed.to_string(),
        Err(_) => string.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(json: &str) -> JsonValue {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn values_are_printed_as_edn_in_their_own_order() {
        for (json, edn) in [
            (
                r#"[1, "a", null, {"k": 2, "j": [true,false]}]"#,
                r#"[1 "a" nil {"k" 2, "j" [true false]}]"#,
            ),
            (r#"{"a":[1,-2.5],"b":{}}"#, r#"{"a" [1 -2.5], "b" {}}"#),
            (r#""null, [ü]: \"\u00fc\n""#, r#""null, [ü]: \"ü\n""#),
        ] {
            assert_eq!(to_edn(&value(json)), edn);
        }
    }

    #[test]
    fn a_long_value_is_not_truncated() {
        let list = JsonValue::of(&Vec::from_iter(0..300));
        assert!(failed_cas(&list, &value("0"), ExpectedStyle::Edn).ends_with(" 298 299] is not 0"));
    }

    #[test]
    fn only_an_expected_string_or_null_is_unquoted() {
        for (expected, text) in [(r#""b""#, "b"), ("null", ""), (r#"["b",null]"#, r#"["b" nil]"#)] {
            assert_eq!(
                failed_cas(&value(r#""a""#), &value(expected), ExpectedStyle::Unquoted),
                format!(r#"current value "a" is not {text}"#)
            );
        }
    }
}
