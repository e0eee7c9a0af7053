//! The broadcast values that a message carries, as far as the workbench can tell.

use serde_json::value::RawValue;

use crate::json::tokens::{number_and_comma, token_length};

/// The non-negative whole numbers in `body`, including duplicates.
///
/// The workbench doesn't understand the nodes' protocol, so it guesses: a message carries the value V if the number V
/// appears anywhere in its body. JSON writes numeric keys as strings, so the field name `"7"` is read as the number 7.
/// The fields `msg_id` and `in_reply_to` are ignored, and so are messages of type `error`. The guess misses values that
/// are packed into strings, and can mistake sequence numbers or timestamps for values.
///
/// A `RawValue` is known to be valid JSON, so a simple scan is enough. A string followed by a colon is a field name,
/// and a token that starts with a digit is a number. Escapes in field names are not decoded.
pub fn values_in(body: &RawValue) -> Vec<usize> {
    let mut found = vec![];
    find_values(body.get(), &mut found);
    found
}

/// Like [`values_in`], but reuses the buffer `found`. `body` must be valid JSON. Returns the message's `msg_id`, unless
/// it is an error.
pub(super) fn find_values(body: &str, found: &mut Vec<usize>) -> Option<usize> {
    found.clear();
    let mut msg_id = None;
    let mut depth = 0;
    // The name of the top-level field that is being read.
    let mut field: &[u8] = b"";
    let mut rest = body.as_bytes();
    while let Some(&first) = rest.first() {
        // A fast path, because most of what nodes send is lists of numbers.
        if depth > 1
            && let Some((number, after)) = number_and_comma(rest)
        {
            found.push(number);
            rest = after;
            continue;
        }
        let (token, after) = rest.split_at(token_length(rest));
        rest = after;
        match first {
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth -= 1,
            b'"' => {
                let text = &token[1..token.len() - 1];
                if let Some(value) = after.trim_ascii_start().strip_prefix(b":") {
                    rest = value;
                    found.extend(number(text));
                    if depth == 1 {
                        field = text;
                    }
                } else if depth == 1 && field == b"type" && text == b"error" {
                    found.clear();
                    return None;
                }
            }
            b'0'..=b'9' if depth > 1 || !matches!(field, b"msg_id" | b"in_reply_to") => {
                found.extend(number(token));
            }
            b'0'..=b'9' if field == b"msg_id" => msg_id = number(token),
            _ => {}
        }
    }
    msg_id
}

fn number(text: &[u8]) -> Option<usize> {
    let digit = |byte: &u8| byte.is_ascii_digit().then(|| usize::from(byte - b'0'));
    let (first, rest) = text.split_first()?;
    rest.iter()
        .try_fold(digit(first)?, |number, byte| number.checked_mul(10)?.checked_add(digit(byte)?))
}

#[cfg(test)]
mod tests {
    use serde_json::value::to_raw_value;
    use serde_json::{Value as Json, json};

    use super::*;

    fn found(body: Json) -> Vec<usize> {
        let mut found = values_in(&to_raw_value(&body).unwrap());
        found.sort_unstable();
        found
    }

    #[test]
    fn nested_numbers_count_but_protocol_fields_do_not() {
        let fields = json!({"type": "broadcast", "message": 17, "msg_id": 4, "in_reply_to": 5});
        assert_eq!(found(fields), [17]);
        assert_eq!(found(json!({"type": "gossip", "messages": [3, [1, {"deep": 2}]]})), [1, 2, 3]);
        assert_eq!(found(json!({"seen": {"7": true, "n1": {"msg_id": 8}}, "é\n": 9})), [7, 8, 9]);
        assert!(found(json!({"a": "17", "b": -1, "c": 17.0, "d": null, "e": true})).is_empty());
        assert!(found(json!({"a": ["\"1", "\\", {"b\"2": "3:4"}, "é5é"], "b": 6.5})).is_empty());
        assert_eq!(
            found(json!({"a": [-4, 1.5, 2e30, 12_345_678_901_u64, 7, 0]})),
            [0, 7, 12_345_678_901]
        );
        assert!(found(json!({"code": 11, "type": "error", "text": "no", "seen": [1]})).is_empty());
    }

    #[test]
    fn huge_numbers_and_deep_lists_do_not_hide_values() {
        let body = |text: &str| RawValue::from_string(text.to_owned()).unwrap();
        let long =
            format!(r#"{{"message" : 1 , "number":1e999,"{0}":{0},"5" : []}}"#, "9".repeat(400));
        assert_eq!(values_in(&body(&long)), [1, 5]);
        let deep = format!(r#"{{"message":1,"deep":{}2{}}}"#, "[".repeat(200), "]".repeat(200));
        assert_eq!(values_in(&body(&deep)), [1, 2]);
    }
}
