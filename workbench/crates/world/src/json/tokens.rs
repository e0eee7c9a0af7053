//! Tokenises text that is known to be valid JSON, such as a `RawValue`. Serde would validate the text again, and that
//! is too slow to do for every simulated message.

use memchr::memchr3;

/// The length of the first token: a string, a number, or else a single byte.
#[inline]
pub fn token_length(text: &[u8]) -> usize {
    match text[0] {
        b'"' => {
            let mut end = 1;
            while text[end] != b'"' {
                end += if text[end] == b'\\' { 2 } else { 1 };
            }
            end + 1
        }
        b'-' | b'0'..=b'9' => word_length(text),
        _ => 1,
    }
}

/// The length of the first value.
pub fn value_length(text: &[u8]) -> usize {
    match text[0] {
        b'"' => token_length(text),
        b'[' => nested_length(text, b'[', b']'),
        b'{' => nested_length(text, b'{', b'}'),
        _ => word_length(text),
    }
}

/// Parses a leading integer and comma, and returns the integer and the text after the comma. Returns `None` if there is
/// no comma, or if the number has a sign or more than nine digits.
#[inline]
pub fn number_and_comma(text: &[u8]) -> Option<(usize, &[u8])> {
    let mut number: usize = 0;
    for (index, &byte) in text.iter().take(10).enumerate() {
        match byte {
            b'0'..=b'9' => number = number.wrapping_mul(10).wrapping_add(usize::from(byte - b'0')),
            b',' if index > 0 => return Some((number, &text[index + 1..])),
            _ => break,
        }
    }
    None
}

/// The length of a number, `true`, `false` or `null`.
fn word_length(text: &[u8]) -> usize {
    let ends_it = |byte: &u8| matches!(byte, b',' | b']' | b'}' | ..=b' ');
    text.iter().position(ends_it).unwrap_or(text.len())
}

/// The length of the array or object that `text` starts with. It is enough to track one kind of bracket (`opening` and
/// `closing`), because brackets in valid JSON are always properly nested.
fn nested_length(text: &[u8], opening: u8, closing: u8) -> usize {
    let (mut depth, mut end) = (1_usize, 1);
    while depth > 0 {
        end += memchr3(opening, closing, b'"', &text[end..]).expect("JSON closes what it opens");
        depth = depth + usize::from(text[end] == opening) - usize::from(text[end] == closing);
        end += token_length(&text[end..]);
    }
    end
}
