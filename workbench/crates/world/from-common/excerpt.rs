//! Excerpts of untrusted text, short and safe enough for a log or an error.

use std::fmt::Write;

/// The length of an excerpt, in characters.
const MAX_CHARS: usize = 200;

/// Truncates `text` to 200 characters. If anything was cut off, appends the original length in bytes.
///
/// Invalid UTF-8 becomes `�`. [Invisible](is_invisible) characters become Rust escapes such as `\n` and `\u{1b}`, so
/// that the text cannot control the terminal that displays it. Tabs, which are common in stack traces, become four
/// spaces.
pub fn excerpt(text: impl AsRef<[u8]>) -> String {
    let text = text.as_ref();
    excerpt_of(text, text.len())
}

/// Like [`excerpt`], but takes only the start of a text. `length` is the length of the whole text, in bytes.
pub fn excerpt_of(beginning: &[u8], length: usize) -> String {
    // Decode just enough to see whether there are more than `MAX_CHARS` characters. Each takes at most four bytes.
    let enough = beginning.len().min(4 * (MAX_CHARS + 1));
    let text = String::from_utf8_lossy(&beginning[..enough]);
    let end = text.char_indices().nth(MAX_CHARS).map(|(end, _)| end);
    let mut shown = String::with_capacity(enough);
    for character in text[..end.unwrap_or(text.len())].chars() {
        if character == '\t' {
            shown.push_str("    ");
        } else if is_invisible(character) {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    if end.is_some() {
        let _ = write!(shown, "… ({length} bytes)");
    }
    shown
}

/// Whether a character is invisible but affects the text around it, such as a control character, a
/// line separator or a change of text direction.
pub fn is_invisible(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(character, '\u{2060}'..='\u{206f}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::excerpt;

    #[test]
    fn a_long_text_is_truncated_between_two_characters() {
        for character in ["x", "é", "…", "🦀"] {
            let shown = character.repeat(200);
            assert_eq!(excerpt(&shown), shown);
            let length = 1000 * character.len();
            assert_eq!(excerpt(character.repeat(1000)), format!("{shown}… ({length} bytes)"));
        }
        assert_eq!(excerpt(b"a\xffb"), "a\u{fffd}b");
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(excerpt("\x1b[2Ja\r\n\tb\u{9b}\0"), r"\u{1b}[2Ja\r\n    b\u{9b}\u{0}");
        assert_eq!(excerpt("abc\u{202e}def"), r"abc\u{202e}def");
        let plain = r#"{"text":"é 🦀 \u001b שלום"}"#;
        assert_eq!(excerpt(plain), plain);
    }
}
