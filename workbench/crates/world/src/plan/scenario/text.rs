//! Decodes and parses a scenario's TOML, with errors that point to a line.

use std::ops::Range;

use toml::de::{DeTable, DeValue};

use crate::encoding::{convert_from, utf_16};
use crate::text::{escape_control, truncate};

const MAX_LINE_CHARS: usize = 100;

/// A TOML value, with its position in the text.
pub type Item<'a> = toml::Spanned<DeValue<'a>>;

/// An error in a scenario: its position in the text, and a message.
#[derive(Debug)]
pub struct Mistake {
    pub place: Range<usize>,
    pub what: String,
}

impl Mistake {
    pub fn new(place: Range<usize>, what: impl Into<String>) -> Mistake {
        Mistake { place, what: what.into() }
    }

    pub fn in_words(&self, file: &str, text: &str) -> String {
        let start = self.place.start.min(text.len());
        let number = text[..start].matches('\n').count() + 1;
        let line = text.lines().nth(number - 1).unwrap_or_default().trim();
        let (what, line) = (escape_control(&self.what), truncate(line, MAX_LINE_CHARS));
        format!("{file}, line {number}: {what}\n\n  {line}")
    }
}

/// Decodes UTF-8. If the bytes seem to be in another encoding, the error names it and says how to convert the file.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    if let Some(what) = utf_16(&bytes) {
        return Err(what);
    }
    String::from_utf8(bytes).map_err(|error| {
        let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
        if error.as_bytes().iter().any(is_binary) {
            return "is not a text file: is it a scenario?".into();
        }
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = valid.iter().filter(|&&byte| byte == b'\n').count() + 1;
        let convert = convert_from("CP1252");
        format!("is not UTF-8 (line {line} looks like Latin-1 or Windows-1252): {convert}")
    })
}

pub fn parse(text: &str) -> Result<DeTable<'_>, Mistake> {
    DeTable::parse(text).map(toml::Spanned::into_inner).map_err(|error| {
        let place = error.span().unwrap_or_default();
        let why = typographic(text, &place).unwrap_or_else(|| error.message().to_owned());
        Mistake::new(place, format!("this is not valid TOML: {why}"))
    })
}

/// Web pages and word processors replace some ASCII characters with lookalikes. Each entry has a group of lookalikes,
/// their name, and what to type instead.
const TYPOGRAPHIC: [(&[char], &str, &str); 4] = [
    (&['\u{a0}', '\u{2007}', '\u{202f}', '\u{3000}'], "a no-break space", "a space"),
    (&['“', '”', '„', '″'], "a typographic quote", "\""),
    (&['‘', '’', '′'], "a typographic quote", "'"),
    (&['‐', '‑', '–', '—', '−'], "a typographic dash", "-"),
];

/// Explains a syntax error that comes from pasted text: a Markdown code fence, or a typographic character such as a
/// curly quote. Returns `None` for other errors.
fn typographic(text: &str, place: &Range<usize>) -> Option<String> {
    let start = text.get(..place.start)?.rfind('\n').map_or(0, |end| end + 1);
    if text[start..].trim_start().starts_with("```") {
        return Some("this line is a Markdown code fence. Remove it".into());
    }
    let is_up_to_end = |(index, _): &(usize, char)| start + index < place.end.max(place.start + 1);
    text[start..].char_indices().take_while(is_up_to_end).find_map(|(_, character)| {
        let (_, what, typed) = TYPOGRAPHIC.iter().find(|(all, ..)| all.contains(&character))?;
        Some(format!(
            "there is {what} here, as in text copied from a web page. Type {typed} instead"
        ))
    })
}

pub fn kind(value: &DeValue) -> &'static str {
    match value {
        DeValue::String(_) => "a string",
        DeValue::Integer(_) | DeValue::Float(_) => "a number",
        DeValue::Boolean(_) => "true or false",
        DeValue::Datetime(_) => "a date",
        DeValue::Array(_) => "a list",
        DeValue::Table(_) => "a table",
    }
}
