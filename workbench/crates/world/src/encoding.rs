//! Detects the encoding of text files that a user may have edited. Only UTF-8 is supported.

/// The byte-order mark, which some Windows programs write at the start of a UTF-8 file.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Returns an error message with advice if a file looks like UTF-16. `start` holds the file's first bytes.
pub fn utf_16(start: &[u8]) -> Option<String> {
    // If there is no byte-order mark, assume that the first character is ASCII. In UTF-16, one of its bytes is then 0.
    let encoding = match start {
        [0, 0, ..] => return None,
        [0xff, 0xfe, ..] | [_, 0, ..] => "UTF-16LE",
        [0xfe, 0xff, ..] | [0, _, ..] => "UTF-16BE",
        _ => return None,
    };
    Some(format!("is in UTF-16: {}", convert_from(encoding)))
}

/// Advice on converting a file from `encoding` to UTF-8.
pub fn convert_from(encoding: &str) -> String {
    format!("save it in UTF-8, or convert it with `iconv -f {encoding} -t UTF-8`")
}
