//! Parses a scenario's TOML, with errors that point to a line.

use std::ops::Range;

use toml::de::{DeTable, DeValue};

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

pub fn parse(text: &str) -> Result<DeTable<'_>, Mistake> {
    DeTable::parse(text).map(toml::Spanned::into_inner).map_err(|error| {
        let place = error.span().unwrap_or_default();
        let mut what = format!("this is not valid TOML: {}", error.message());
        // The quoted line wouldn't show the difference between a no-break space and a space.
        let rejected = text.get(place.clone()).unwrap_or_default();
        if let Some(character) = rejected.chars().find(|character| !character.is_ascii()) {
            what += &format!(". `{character}` is not an ASCII character");
        }
        Mistake::new(place, what)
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
