//! Parses a history in EDN, Clojure's data notation, into one JSON value per event.
//!
//! Keywords and symbols become strings, lists and sets become arrays, and tags are dropped. Existing EDN libraries
//! don't suit us: they either report no line numbers or reject Jepsen's records, such as `#jepsen.history.Op{…}`.

use serde_json::{Map, Value as Json, json};
use world::text::{ID, cut};

use super::event::EXAMPLE;

const MAX_DEPTH: usize = 100;

/// Calls `take` with each event of `text`. Adds the line number to any error.
pub fn for_each_event(
    text: &str,
    take: &mut dyn FnMut(Json) -> Result<(), String>,
) -> Result<(), String> {
    let mut parser = EdnParser { rest: text, mark: text };
    parser.events(take).map_err(|why| {
        let line = 1 + text[..text.len() - parser.mark.len()].matches('\n').count();
        format!("line {line}: {why}")
    })
}

struct EdnParser<'a> {
    rest: &'a str,
    /// The position to report in an error. Like `rest`, it is a suffix of the input.
    mark: &'a str,
}

impl<'a> EdnParser<'a> {
    fn events(&mut self, take: &mut dyn FnMut(Json) -> Result<(), String>) -> Result<(), String> {
        let close = [('[', ']'), ('(', ')')].into_iter().find(|(open, _)| self.eat(*open));
        while let Some(next) = self.peek_past_discarded(0)? {
            if close.is_some_and(|(_, close)| self.eat(close)) {
                return self
                    .peek()
                    .map_or(Ok(()), |_| Err("there is more text after the history".into()));
            }
            let start = self.rest;
            let event = if matches!(next, '{' | '#') { self.value(0)? } else { self.line()? };
            self.mark = start;
            take(event)?;
        }
        close.map_or(Ok(()), |(_, close)| {
            Err(format!("the history has no closing `{close}`: is the file truncated?"))
        })
    }

    /// Parses a line of Jepsen's `history.txt`, such as `0 :ok :read 3`. Any further text becomes the event's `error`.
    fn line(&mut self) -> Result<Json, String> {
        let (line, rest) = self.rest.split_once('\n').unwrap_or((self.rest, ""));
        let mut columns = EdnParser { rest: line, mark: line };
        let mut column = || columns.value(0);
        let event = match [column(), column(), column()] {
            [Ok(process), Ok(kind), Ok(f)] if process.is_number() => {
                json!({"process": process, "type": kind, "f": f, "value": column()?, "error": columns.rest.trim()})
            }
            [Ok(process), ..] if process == "nemesis" => json!({"process": process}),
            _ => {
                return Err(format!(
                    "expected an event such as {EXAMPLE}, but found `{}`",
                    cut(line.trim(), ID)
                ));
            }
        };
        self.rest = rest;
        Ok(event)
    }

    fn value(&mut self, depth: usize) -> Result<Json, String> {
        if depth > MAX_DEPTH {
            return Err(format!("a value is nested more than {MAX_DEPTH} levels deep"));
        }
        match self
            .peek_past_discarded(depth)?
            .ok_or("a value is missing: is the file truncated?")?
        {
            '[' => self.items(']', depth).map(Json::Array),
            '(' => self.items(')', depth).map(Json::Array),
            '{' => self.map(depth),
            '"' => self.string().map(Json::String),
            '#' if self.rest.starts_with("#{") => {
                self.eat('#');
                self.items('}', depth).map(Json::Array)
            }
            '#' if !self.rest.starts_with("##") => {
                self.word();
                self.value(depth + 1)
            }
            close @ (']' | ')' | '}') => Err(format!("unexpected `{close}`")),
            _ => Ok(atom(self.word())),
        }
    }

    /// The items of a collection. The next character must be its opening bracket.
    fn items(&mut self, close: char, depth: usize) -> Result<Vec<Json>, String> {
        let (start, mut items) = (self.rest, vec![]);
        self.rest = &self.rest[1..];
        while self.peek_past_discarded(depth)?.is_some_and(|next| next != close) {
            items.push(self.value(depth + 1)?);
        }
        let is_closed = self.eat(close);
        self.mark = start;
        if is_closed {
            Ok(items)
        } else {
            Err(format!("`{}` has no closing `{close}`", &start[..1]))
        }
    }

    fn map(&mut self, depth: usize) -> Result<Json, String> {
        let (mut items, mut map) = (self.items('}', depth)?.into_iter(), Map::new());
        while let Some(key) = items.next() {
            let key = key.as_str().map_or_else(|| key.to_string(), str::to_owned);
            let value = items.next().ok_or("a map has a key without a value")?;
            map.insert(key, value);
        }
        Ok(Json::Object(map))
    }

    fn string(&mut self) -> Result<String, String> {
        let (mut characters, mut text) = (self.rest[1..].chars(), String::new());
        loop {
            match characters.next().ok_or("a string has no closing quote")? {
                '"' => break,
                '\\' => text.extend(characters.next().map(|escaped| match escaped {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    other => other,
                })),
                other => text.push(other),
            }
        }
        self.rest = characters.as_str();
        Ok(text)
    }

    fn word(&mut self) -> &'a str {
        let is_end =
            |character: char| character.is_whitespace() || ",;\"[](){}".contains(character);
        let word;
        (word, self.rest) = self.rest.split_at(self.rest.find(is_end).unwrap_or(self.rest.len()));
        word
    }

    /// Skips whitespace, commas and comments, and returns the next character.
    fn peek(&mut self) -> Option<char> {
        loop {
            self.rest = self.rest.trim_start_matches(|character: char| {
                character.is_whitespace() || character == ','
            });
            match self.rest.strip_prefix(';') {
                Some(comment) => self.rest = comment.split_once('\n').map_or("", |(_, rest)| rest),
                None => break,
            }
        }
        let next = self.rest.chars().next()?;
        self.mark = self.rest;
        Some(next)
    }

    /// Like `peek`, but also skips values that are commented out with `#_`.
    fn peek_past_discarded(&mut self, depth: usize) -> Result<Option<char>, String> {
        while self.peek().is_some() && self.rest.starts_with("#_") {
            self.rest = &self.rest[2..];
            self.value(depth + 1)?;
        }
        Ok(self.peek())
    }

    fn eat(&mut self, expected: char) -> bool {
        let is_next = self.peek() == Some(expected);
        self.rest = &self.rest[usize::from(is_next)..];
        is_next
    }
}

fn atom(word: &str) -> Json {
    let number = || word.trim_start_matches('+').trim_end_matches(['N', 'M']).parse().ok();
    match word {
        "nil" => Json::Null,
        "true" | "false" => Json::Bool(word == "true"),
        _ => number().map_or_else(|| word.trim_start_matches(':').into(), Json::Number),
    }
}
