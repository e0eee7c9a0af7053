//! Reads a history in JSON, in a single pass. Its values become EDN values.
//!
//! With serde_json, keeping numbers of any size exact would mean parsing each level of a value again. So serde_json
//! only handles the rare cases: escapes, numbers other than plain integers, and the wording of syntax errors.

use std::borrow::Cow;

use serde::de::IgnoredAny;
use world::json::file;

use crate::import::edn::{self, MAX_DEPTH, Value};
use crate::import::event::{Events, Fields};

/// Reads an array of events.
pub fn read_list(text: &str) -> Result<Events<'static>, String> {
    let mut reader = JsonReader::new(text);
    let mut events = Events::default();
    let result = reader.items(*b"[]", |reader| reader.event(&mut events));
    match result.and_then(|()| reader.end()) {
        Ok(()) => Ok(events),
        Err(why) => {
            Err(file::parse::<IgnoredAny>(text).map_or_else(|syntax| syntax.to_string(), |_| why))
        }
    }
}

/// Reads events that follow each other without commas, as in JSON Lines.
pub fn read_sequence(text: &str) -> Result<Events<'static>, String> {
    let mut reader = JsonReader::new(text);
    let mut events = Events::default();
    while reader.peek().is_some() {
        reader.event(&mut events).map_err(|why| syntax_error_in_sequence(text).unwrap_or(why))?;
    }
    Ok(events)
}

fn syntax_error_in_sequence(text: &str) -> Option<String> {
    let error =
        serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>().find_map(Result::err)?;
    // This parser describes the error in plainer words.
    let plain =
        file::read_lines(text.as_bytes(), |item| item.parse::<serde_json::Value>().map(drop));
    Some(plain.map_or_else(|plain| plain.to_string(), |()| error.to_string()))
}

/// Parses the JSON value at the start of `text`. Also returns its length in bytes.
pub fn first_value(text: &str) -> Option<(Value<'static>, usize)> {
    let mut reader = JsonReader::new(text);
    let value = reader.value(0).ok()?;
    Some((value, text.len() - reader.rest.len()))
}

const INVALID: &str = "this is not valid JSON";

struct JsonReader<'a> {
    rest: &'a str,
    line: u32,
}

impl<'a> JsonReader<'a> {
    fn new(text: &'a str) -> JsonReader<'a> {
        JsonReader { rest: text, line: 1 }
    }

    fn event(&mut self, events: &mut Events<'static>) -> Result<(), String> {
        if self.peek() != Some(b'{') {
            return events.add(self.line, self.value(0).and_then(Fields::of));
        }
        let line = self.line;
        let mut fields = Fields::default();
        let result = self.items(*b"{}", |reader| {
            let name = reader.name()?;
            match fields.named(&name) {
                Some(field @ Value::Nil) => *field = reader.value(1)?,
                _ => fields.set(Value::String(name.into()), reader.value(1)?)?,
            }
            Ok(())
        });
        events.add(line, result.map(|()| fields))
    }

    fn value(&mut self, depth: usize) -> Result<Value<'static>, String> {
        match self.peek() {
            _ if depth > MAX_DEPTH => {
                Err(format!("a value is nested more than {MAX_DEPTH} levels deep"))
            }
            Some(b'"') => Ok(Value::String(self.string()?.into())),
            Some(b'[') => {
                let mut items = Vec::with_capacity(2);
                self.items(*b"[]", |reader| reader.value(depth + 1).map(|item| items.push(item)))?;
                Ok(Value::Sequence(items.into()))
            }
            Some(b'{') => {
                let mut entries = vec![];
                self.items(*b"{}", |reader| {
                    entries.push((Value::String(reader.name()?.into()), reader.value(depth + 1)?));
                    Ok(())
                })?;
                Value::map(entries)
            }
            _ => self.word().ok_or_else(|| INVALID.to_owned()),
        }
    }

    /// Parses `null`, a boolean or a number.
    fn word(&mut self) -> Option<Value<'static>> {
        let end = self.rest.bytes().position(|byte| matches!(byte, b',' | b']' | b'}' | ..=b' '));
        let word = self.take(end.unwrap_or(self.rest.len()));
        match word.as_bytes() {
            b"null" => Some(Value::Nil),
            b"true" | b"false" => Some(Value::Boolean(word == "true")),
            digits @ ([_] | [b'1'..=b'9', ..]) if digits.iter().all(u8::is_ascii_digit) => {
                edn::number(word)
            }
            _ => serde_json::from_str::<IgnoredAny>(word).ok().and_then(|_| edn::number(word)),
        }
    }

    /// Parses the name of an object's entry, and the colon after it.
    fn name(&mut self) -> Result<Cow<'a, str>, String> {
        let name = self.string()?;
        self.require(b':').map(|()| name)
    }

    fn string(&mut self) -> Result<Cow<'a, str>, String> {
        let start = self.rest;
        self.require(b'"')?;
        let end = self
            .rest
            .bytes()
            .position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))
            .ok_or(INVALID)?;
        if let Some(plain) = self.take(end + 1).strip_suffix('"') {
            return Ok(plain.into());
        }
        let mut strings = serde_json::Deserializer::from_str(start).into_iter::<String>();
        let string = strings.next().and_then(Result::ok).ok_or("a string has an invalid escape")?;
        self.rest = &start[strings.byte_offset()..];
        Ok(string.into())
    }

    /// Calls `item` for each item between two brackets.
    fn items(
        &mut self,
        [open, close]: [u8; 2],
        mut item: impl FnMut(&mut Self) -> Result<(), String>,
    ) -> Result<(), String> {
        self.require(open)?;
        let mut is_first = true;
        while self.peek() != Some(close) {
            if !std::mem::take(&mut is_first) {
                self.require(b',')?;
            }
            item(self)?;
        }
        self.require(close)
    }

    #[inline]
    fn require(&mut self, byte: u8) -> Result<(), String> {
        self.peek().filter(|next| *next == byte).ok_or(INVALID)?;
        self.take(1);
        Ok(())
    }

    fn end(&mut self) -> Result<(), String> {
        self.peek().map_or(Ok(()), |_| Err(INVALID.to_owned()))
    }

    /// Skips whitespace, and returns the next byte.
    #[inline]
    fn peek(&mut self) -> Option<u8> {
        loop {
            match *self.rest.as_bytes().first()? {
                b'\n' => self.line += 1,
                b' ' | b'\t' | b'\r' => {}
                byte => return Some(byte),
            }
            self.take(1);
        }
    }

    fn take(&mut self, length: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }
}
