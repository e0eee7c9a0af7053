//! Reads a history with one event per line: Jepsen's `history.txt`, or a log that contains such lines.
//!
//! ```text
//! 3   :fail   :read   nil   [:refused {        the columns are process, type, f, value and error
//!   leader: "n2" }]                            Jepsen doesn't escape an error, so it may continue
//! INFO  jepsen.util - 4   :ok   :write   2     a log adds a prefix, and has other lines between the events
//! ```

use world::record::history::Kind;
use world::text::counted;

use super::json;
use crate::import::edn::{Parser, Value};
use crate::import::event::{Events, Fields, kind, not_an_event};

pub fn read<'a>(text: &'a str, notes: &mut Vec<String>) -> Result<Events<'a>, String> {
    let mut reader = LineReader::default();
    reader.read(text, |line| {
        columns(line).map(|event| (event, false)).or_else(|| Some((after_prefix(line)?, true)))
    })?;
    // Jepsen's log ends with an analysis that repeats events as maps. So maps count only in a log without columns.
    if reader.events.all.is_empty() {
        reader = LineReader::default();
        reader.read(text, |line| Some((Ok(logged_map(line)?), true)))?;
    }
    let LineReader { events, is_log, skipped, first_skipped, stray } = reader;
    if let Some((number, line)) = stray.filter(|_| !is_log) {
        return Err(format!("line {number}: {}", not_an_event(line.trim())));
    }
    if is_log {
        notes.push("The file is a log, so the text before each event is ignored.".to_owned());
    }
    if let Some(first) = first_skipped {
        let lines = counted(skipped, "line");
        notes.push(format!("Skipped {lines} without an event, starting at line {first}."));
    }
    Ok(events)
}

/// The fields of a line that is meant to be an event, or what is wrong with it.
type ParsedLine<'a> = Result<Fields<'a>, String>;

#[derive(Default)]
struct LineReader<'a> {
    events: Events<'a>,
    /// Whether any event has a prefix.
    is_log: bool,
    skipped: usize,
    first_skipped: Option<u32>,
    /// The first skipped line that can't be the rest of an error.
    stray: Option<(u32, &'a str)>,
}

impl<'a> LineReader<'a> {
    /// `parse` returns a line's event, if it has one, and whether the event has a prefix.
    fn read(
        &mut self,
        text: &'a str,
        parse: fn(&'a str) -> Option<(ParsedLine<'a>, bool)>,
    ) -> Result<(), String> {
        let mut may_continue = false;
        for (number, line) in (1..).zip(text.lines()) {
            if let Some((fields, has_prefix)) = parse(line) {
                may_continue = fields.as_ref().is_ok_and(|fields| !fields.error.is_nil());
                self.is_log |= has_prefix;
                self.events.add(number, fields)?;
            } else if !matches!(Parser::new(line).peek(), Ok(None)) {
                self.skipped += 1;
                self.first_skipped.get_or_insert(number);
                if !may_continue {
                    self.stray.get_or_insert((number, line));
                }
            }
        }
        Ok(())
    }
}

/// Parses a line that starts with a process and a type. Returns `None` for any other line.
fn columns(line: &str) -> Option<ParsedLine<'_>> {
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
) -> ParsedLine<'a> {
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
    let others = (has_error && needs_value).then_some(Value::Symbol("the fifth column"));
    let error = if has_error { Value::String(rest.into()) } else { Value::Nil };
    Ok(Fields {
        process,
        kind: type_,
        f,
        value,
        error,
        others: others.into_iter().collect(),
        ..Fields::default()
    })
}

/// Parses the columns at the end of a line of a log.
fn after_prefix(line: &str) -> Option<ParsedLine<'_>> {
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

/// Parses an EDN map or a JSON object at the end of a line of a log, if it has the type of an event.
fn logged_map(line: &str) -> Option<Fields<'_>> {
    let map = &line[line.find('{')?..];
    let value = json::only_value(map).or_else(|| Parser::only_value(map).ok())?;
    Fields::of(value).ok().filter(|fields| kind(&fields.kind).is_some())
}
