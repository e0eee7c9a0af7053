//! Reads a history with one event per line: Jepsen's `history.txt`, or a log that contains such lines.
//!
//! ```text
//! 3   :fail   :read   nil   [:refused {        the columns are process, type, f, value and error
//!   leader: "n2" }]                            Jepsen doesn't escape an error, so it may continue
//! INFO  jepsen.util - 4   :ok   :write   2     a log adds a prefix, and has other lines between the events
//! ```

use world::record::history::Kind;
use world::text::{ID, counted, cut};

use super::json;
use crate::import::edn::{Parser, Value};
use crate::import::event::{Events, Fields, kind, not_an_event};

pub fn read<'a>(text: &'a str, notes: &mut Vec<String>) -> Result<Events<'a>, String> {
    let mut reader = LineReader::default();
    // Jepsen's log repeats events as maps, in its warnings and its analysis. In any other log, a map is an event too.
    let repeats_events = text.contains("jepsen.");
    reader.read(text, repeats_events, |line| match columns(line) {
        Some(event) => ParsedLine { events: vec![event], ..ParsedLine::default() },
        None => match after_prefix(line) {
            Some(event) => {
                ParsedLine { events: vec![event], has_prefix: true, ..ParsedLine::default() }
            }
            None => ParsedLine { unread: vec![line], ..ParsedLine::default() },
        },
    })?;
    if reader.events.all.is_empty() {
        reader = LineReader::default();
        reader.read(text, false, logged_maps)?;
    }
    let LineReader { events, is_log, skipped, first_skipped, stray, misread } = reader;
    if let Some((number, line)) = stray.filter(|_| !is_log) {
        return Err(format!("line {number}: {}", not_an_event(line.trim())));
    }
    if let Some((number, part)) = misread {
        return Err(format!("line {number}: {}", unreadable_event(part)));
    }
    if is_log {
        notes.push("The file is a log, so the text around each event is ignored.".to_owned());
    }
    if let Some(first) = first_skipped {
        let lines = counted(skipped, "line");
        notes.push(format!("Skipped {lines} without an event, starting at line {first}."));
    }
    Ok(events)
}

/// The fields of a text that is meant to be an event, or what is wrong with it.
type ParsedEvent<'a> = Result<Fields<'a>, String>;

/// What one line contains.
#[derive(Default)]
struct ParsedLine<'a> {
    events: Vec<ParsedEvent<'a>>,
    has_prefix: bool,
    /// The parts of the line that belong to none of the events.
    unread: Vec<&'a str>,
}

#[derive(Default)]
struct LineReader<'a> {
    events: Events<'a>,
    /// Whether any event has a prefix.
    is_log: bool,
    skipped: usize,
    first_skipped: Option<u32>,
    /// The first skipped line that can't be the rest of an error.
    stray: Option<(u32, &'a str)>,
    /// The first text that looks like an event, but was not read as one.
    misread: Option<(u32, &'a str)>,
}

impl<'a> LineReader<'a> {
    /// With `repeats_events`, a map that `parse` leaves unread is known to be a copy of another event.
    fn read(
        &mut self,
        text: &'a str,
        repeats_events: bool,
        parse: fn(&'a str) -> ParsedLine<'a>,
    ) -> Result<(), String> {
        let mut may_continue = false;
        for (number, line) in (1..).zip(text.lines()) {
            if matches!(Parser::new(line).peek(), Ok(None)) {
                continue;
            }
            let ParsedLine { events, has_prefix, unread } = parse(line);
            let may_quote_map = repeats_events || may_continue && !self.is_log;
            let is_event =
                |part: &&str| resembles_columns(part) || !may_quote_map && resembles_map(part);
            if self.misread.is_none() {
                self.misread = unread.into_iter().find(is_event).map(|part| (number, part));
            }

            if events.is_empty() {
                self.skipped += 1;
                self.first_skipped.get_or_insert(number);
                if !may_continue {
                    self.stray.get_or_insert((number, line));
                }
            }
            for fields in events {
                may_continue = fields.as_ref().is_ok_and(|fields| !fields.error.is_nil());
                self.is_log |= has_prefix;
                self.events.add(number, fields)?;
            }
        }
        Ok(())
    }
}

fn unreadable_event(text: &str) -> String {
    format!(
        "`{}` looks like an event, but can't be read as one: write it on one line, in the same form as the other \
         events, or delete it",
        cut(text.trim(), 2 * ID)
    )
}

/// Whether `text` has the type and the function of an operation side by side, as in `:ok :read`. After a process
/// number, the type may be misspelt or lack its colon.
fn resembles_columns(text: &str) -> bool {
    let words: Vec<&str> = [""].into_iter().chain(text.split_whitespace()).collect();
    words.array_windows().any(|&[process, type_, f]| {
        let is_function =
            ["read", "write", "cas", "get", "put", "txn"].contains(&f.trim_start_matches(':'));
        let is_type = is_decisive_type(type_.trim_start_matches(':'));
        let is_keyword = type_.starts_with(':');
        let is_process = process.parse::<u64>().is_ok();
        is_function && (is_type && is_keyword || is_process && (is_type || is_keyword))
    })
}

/// Whether `text` has fields of an event, in any syntax: `:type :ok`, `type=ok`, or `process`, `type` and `f` together.
fn resembles_map(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let words = text.split(|character: char| !character.is_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    words.array_windows().any(|&[name, value]| name == "type" && is_decisive_type(value))
        || ["process", "type", "f"].iter().all(|field| words.contains(field))
}

/// `info` is omitted, because it is also a log level, and an operation without a completion counts as `info` anyway.
fn is_decisive_type(word: &str) -> bool {
    ["invoke", "ok", "fail"].contains(&word)
}

/// Parses a line that starts with a process and a type. Returns `None` for any other line.
fn columns(line: &str) -> Option<ParsedEvent<'_>> {
    let mut parser = Parser::new(line);
    let (process, type_) = (parser.value().ok()?, parser.value().ok()?);
    let is_event = match (&process, &type_) {
        // A misspelt type must be reported, and not be taken for part of an error.
        (Value::Integer(_), Value::Keyword(_)) => true,
        (Value::Keyword("type"), _) => false,
        (Value::Integer(_), _) | (_, Value::Keyword(_)) => kind(&type_).is_some(),
        _ => process.name() == Some("nemesis"),
    };
    is_event.then(|| other_columns(process, type_, parser, line))
}

fn other_columns<'a>(
    process: Value<'a>,
    type_: Value<'a>,
    mut parser: Parser<'a>,
    line: &'a str,
) -> ParsedEvent<'a> {
    let f = parser.value().unwrap_or_default();
    let needs_value =
        process.name() != Some("nemesis") && matches!(kind(&type_), Some(Kind::Invoke | Kind::Ok));
    let mut error_start = parser.offset();
    let value = match parser.value() {
        Ok(value) => {
            error_start = parser.offset();
            value
        }
        Err(error) if needs_value => return Err(error.message),
        Err(_) => Value::Nil,
    };
    let rest = line[error_start..].trim();
    let has_error = !matches!(Parser::new(rest).peek(), Ok(None));
    if has_error && kind(&type_) == Some(Kind::Invoke) && needs_value {
        return Err(
            "there is more text after the value: write a key and a value as [key value]".into()
        );
    }
    if process.name() != Some("nemesis") && resembles_columns(rest) {
        return Err(unreadable_event(rest));
    }
    let others = (has_error && needs_value)
        .then(|| (Value::Symbol("the fifth column"), Value::String(rest.into())));
    let error = if has_error { Value::String(rest.into()) } else { Value::Nil };
    Ok(Fields {
        process,
        kind: type_,
        f,
        value,
        has_value: true,
        error,
        others: others.into_iter().collect(),
        ..Fields::default()
    })
}

/// Parses the columns at the end of a line of a log.
fn after_prefix(line: &str) -> Option<ParsedEvent<'_>> {
    line.match_indices(':').find_map(|(offset, _)| {
        let mut words = line[offset..].split_whitespace();
        kind(&Value::Keyword(
            &words.next().filter(|_| line[..offset].ends_with([' ', '\t']))?[1..],
        ))?;
        words.next().filter(|f| f.starts_with(':'))?;
        let before = line[..offset].trim_end();
        let process = before.rsplit(char::is_whitespace).next()?;
        let is_process = process == ":nemesis" || process.parse::<u64>().is_ok();
        columns(&line[before.len() - process.len()..]).filter(|_| is_process)
    })
}

/// Finds the EDN maps and JSON objects that have the type of an event, anywhere in a line of a log.
fn logged_maps(line: &str) -> ParsedLine<'_> {
    let mut found = ParsedLine { has_prefix: true, ..ParsedLine::default() };
    let mut end = 0;
    for (start, _) in line.match_indices('{') {
        if start >= end
            && let Some((fields, length)) = first_event(&line[start..])
        {
            found.events.push(Ok(fields));
            found.unread.push(&line[end..start]);
            end = start + length;
        }
    }
    found.unread.push(&line[end..]);
    found
}

/// Parses the event at the start of `text`. Also returns its length in bytes.
fn first_event(text: &str) -> Option<(Fields<'_>, usize)> {
    let mut parser = Parser::new(text);
    let (value, length) =
        json::first_value(text).or_else(|| Some((parser.value().ok()?, parser.offset())))?;
    let fields = Fields::of(value).ok().filter(|fields| kind(&fields.kind).is_some())?;
    Some((fields, length))
}
