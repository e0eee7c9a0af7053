//! The encoding of a text file that somebody may have edited: UTF-8, with a byte-order mark or without.

/// What UTF-8 files of Windows begin with.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// If a file that begins with those bytes is in UTF-16: that it is, and how to convert it.
pub fn utf_16(start: &[u8]) -> Option<String> {
    // Without a byte-order mark, the first character tells: it is in ASCII.
    let encoding = match start {
        [0, 0, ..] => return None,
        [0xff, 0xfe, ..] | [_, 0, ..] => "UTF-16LE",
        [0xfe, 0xff, ..] | [0, _, ..] => "UTF-16BE",
        _ => return None,
    };
    Some(format!("is in UTF-16: {}", convert_from(encoding)))
}

/// What to do with a file in that encoding.
pub fn convert_from(encoding: &str) -> String {
    format!("save it in UTF-8, or convert it with `iconv -f {encoding} -t UTF-8`")
}
