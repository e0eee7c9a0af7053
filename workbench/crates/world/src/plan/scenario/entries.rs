//! Reads individual values of a scenario: tables, lists, numbers and times.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use serde_json::{Number, Value as Json};
use toml::Spanned;
use toml::de::{DeArray, DeTable, DeValue};

use super::text::{Item, Mistake, kind};
use crate::compact::CollectCompact;
use crate::time::Time;

/// The latest time that a scenario may contain. `--time-limit` has the same maximum.
const MAX_SECONDS: i64 = 1_000_000;

/// The entries of a TOML table. The parser removes each entry that it recognises, so only unknown keys remain.
pub struct Entries<'a> {
    item: &'a Item<'a>,
    what: &'static str,
    left: BTreeMap<&'a str, &'a Item<'a>>,
}

impl<'a> Entries<'a> {
    /// Reads `item` as a table. `what` is the table's name in error messages, such as "a step".
    pub fn of(item: &'a Item<'a>, what: &'static str) -> Result<Entries<'a>, Mistake> {
        let DeValue::Table(table) = item.get_ref() else {
            let what = format!("{what} must be a table in braces, not {}", kind(item.get_ref()));
            return Err(Mistake::new(item.span(), what));
        };
        let left = table.iter().map(|(key, value)| (&**key.get_ref(), value)).collect_compact();
        Ok(Entries { item, what, left })
    }

    pub fn span(&self) -> Range<usize> {
        self.item.span()
    }

    pub fn take(&mut self, key: &str) -> Option<&'a Item<'a>> {
        self.left.remove(key)
    }

    /// Takes a required entry. If the entry is missing, the error message describes it with `meaning`.
    pub fn need(&mut self, key: &str, meaning: &str) -> Result<&'a Item<'a>, Mistake> {
        self.take(key).ok_or_else(|| self.missing(key, meaning))
    }

    /// Takes an optional boolean entry, and returns whether it was present. Any value other than `true` is an error.
    pub fn truth(&mut self, key: &str) -> Result<bool, Mistake> {
        let Some(item) = self.take(key) else { return Ok(false) };
        match item.get_ref() {
            DeValue::Boolean(true) => Ok(true),
            _ => Err(Mistake::new(item.span(), format!("write `{key} = true`, or omit it"))),
        }
    }

    pub fn missing(&self, key: &str, meaning: &str) -> Mistake {
        let what = self.what;
        Mistake::new(self.span(), format!("{what} needs `{key}`, {meaning}"))
    }

    /// Fails if any entries are left. `all` lists the valid keys, for the error.
    pub fn end(&self, all: &str) -> Result<(), Mistake> {
        let Some((key, item)) = self.left.first_key_value() else { return Ok(()) };
        let what = format!("`{key}` is not allowed here: {} takes {all}", self.what);
        Err(Mistake::new(item.span(), what))
    }
}

pub fn array<'a>(key: &str, item: &'a Item<'a>) -> Result<&'a DeArray<'a>, Mistake> {
    item.get_ref().as_array().ok_or_else(|| {
        let what = format!("`{key}` must be a list in brackets, not {}", kind(item.get_ref()));
        Mistake::new(item.span(), what)
    })
}

pub fn string<'a>(key: &str, item: &'a Item<'a>) -> Result<&'a str, Mistake> {
    item.get_ref().as_str().ok_or_else(|| {
        let what = format!("`{key}` takes a string in quotes, not {}", kind(item.get_ref()));
        Mistake::new(item.span(), what)
    })
}

pub fn whole(key: &str, item: &Item) -> Result<u64, Mistake> {
    let number = item.get_ref().as_integer();
    let number =
        number.and_then(|number| u64::from_str_radix(number.as_str(), number.radix()).ok());
    number.ok_or_else(|| Mistake::new(item.span(), format!("`{key}` takes a non-negative integer")))
}

pub fn millis(item: &Item) -> Result<Duration, Mistake> {
    match whole("latency", item) {
        Ok(millis @ 0..=1_000_000) => Ok(Duration::from_millis(millis)),
        _ => Err(Mistake::new(item.span(), "`latency` takes whole milliseconds, up to 1000000")),
    }
}

pub fn time(item: &Item) -> Result<Time, Mistake> {
    let text = match item.get_ref() {
        DeValue::Integer(number) if number.radix() == 10 => Some(number.as_str()),
        DeValue::Float(number) => Some(number.as_str()),
        _ => None,
    };
    let time = text.and_then(|text| text.parse::<Time>().ok());
    time.filter(|time| (0..=MAX_SECONDS * 1_000_000_000).contains(&time.nanos())).ok_or_else(|| {
        let what = format!(
            "a time must be a number of seconds from 0 to {MAX_SECONDS}, such as 4 or 0.25"
        );
        Mistake::new(item.span(), what)
    })
}

/// Parses the value of `key` as a number from `-max` to `max`. `meaning` describes the number in the error message.
pub fn signed(key: &str, item: &Item, max: f64, meaning: &str) -> Result<f64, Mistake> {
    let number = json(item).ok().and_then(|number| number.as_f64());
    number.filter(|number| number.abs() <= max).ok_or_else(|| {
        Mistake::new(item.span(), format!("`{key}` takes {meaning}, from -{max} to {max}"))
    })
}

/// Converts the argument of an operation from TOML to JSON.
pub fn json(item: &Item) -> Result<Json, Mistake> {
    let unfit = |what: &str| Mistake::new(item.span(), format!("a value cannot be {what}"));
    Ok(match item.get_ref() {
        DeValue::String(text) => Json::String(text.to_string()),
        DeValue::Boolean(truth) => Json::Bool(*truth),
        DeValue::Integer(number) => {
            let number = i128::from_str_radix(number.as_str(), number.radix());
            let number = number.ok().and_then(Number::from_i128);
            Json::Number(number.ok_or_else(|| unfit("a number of more than 64 bits"))?)
        }
        DeValue::Float(number) => {
            let number = number.as_str().parse().ok().and_then(Number::from_f64);
            Json::Number(number.ok_or_else(|| unfit("infinite or NaN"))?)
        }
        DeValue::Datetime(_) => return Err(unfit("a date")),
        DeValue::Array(list) => list.iter().map(json).collect::<Result<_, _>>()?,
        DeValue::Table(table) if is_null(table) => Json::Null,
        DeValue::Table(table) => {
            let entry = |(key, value): (&Spanned<_>, &Item)| {
                json(value).map(|value| (String::from(Cow::clone(key.get_ref())), value))
            };
            Json::Object(table.iter().map(entry).collect::<Result<_, _>>()?)
        }
    })
}

/// Whether `table` is `{ null = true }`, which stands for null. If the key is quoted, it is an ordinary table.
fn is_null(table: &DeTable) -> bool {
    let Some((key, value)) = table.iter().next().filter(|_| table.len() == 1) else { return false };
    let is_unquoted = key.span().len() == key.get_ref().len();
    key.get_ref() == "null" && is_unquoted && matches!(value.get_ref(), DeValue::Boolean(true))
}
