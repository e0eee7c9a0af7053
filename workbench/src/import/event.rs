//! The events of a history, whatever its format, and where each is in its file.

use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use chrono::DateTime;
use world::record::history::Kind;
use world::text::{ID, cut, joined};

use super::edn::Value;
use super::recent::RecentValues;

/// The most events in a history. Each takes up to a few hundred bytes of memory.
const MAX_EVENTS: u32 = 5_000_000;

/// Where an event is in its file. Both numbers count from 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Location {
    pub line: u32,
    /// The event's number among all events, including those of the nemesis.
    pub number: u32,
    /// Whether the previous event starts on the same line.
    pub shares_line: bool,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.shares_line {
            true => write!(f, "line {}, event {}", self.line, self.number),
            false => write!(f, "line {}", self.line),
        }
    }
}

/// A timestamp in any unit, in billionths, so that whole and fractional timestamps can be compared.
pub type Timestamp = i128;

const BILLION: i128 = 1_000_000_000;

/// An invocation or a completion. A missing field is `Nil`.
pub struct Event<'a> {
    pub location: Location,
    pub process: Rc<Value<'a>>,
    pub kind: Kind,
    pub f: Rc<Value<'a>>,
    pub value: Rc<Value<'a>>,
    /// Whether the event has the field `value`, even if it is nil.
    pub has_value: bool,
    /// How many of the fields that no checker uses are not nil.
    pub other_values: u8,
    key: Rc<Value<'a>>,
    /// The optional fields.
    details: Option<Box<Details<'a>>>,
}

struct Details<'a> {
    time: Option<Timestamp>,
    index: Option<i64>,
    node: Rc<Value<'a>>,
    error: Rc<Value<'a>>,
}

impl<'a> Event<'a> {
    pub fn key(&self) -> Option<&Value<'a>> {
        Some(&*self.key).filter(|key| !key.is_nil())
    }

    pub fn time(&self) -> Option<Timestamp> {
        self.details.as_ref()?.time
    }

    pub fn index(&self) -> Option<Timestamp> {
        self.details.as_ref()?.index.map(Timestamp::from)
    }

    pub fn node(&self) -> Option<&str> {
        self.details.as_ref()?.node.name()
    }

    /// The event's error or, if it has none, its type.
    pub fn error(&self) -> String {
        match self.details.as_ref().map(|details| &*details.error) {
            None | Some(Value::Nil) => format!(":{}", self.kind.name()),
            Some(Value::String(text)) => text.to_string(),
            Some(other) => other.to_string(),
        }
    }

    /// An error message about this event.
    pub fn rejection(&self, why: impl fmt::Display) -> String {
        format!("{}: {why}", self.location)
    }
}

/// The fields of an event, as its file has them.
#[derive(Default)]
pub struct Fields<'a> {
    pub process: Value<'a>,
    pub kind: Value<'a>,
    pub f: Value<'a>,
    pub value: Value<'a>,
    /// Whether the file has the field `value`, even if it is nil.
    pub has_value: bool,
    pub error: Value<'a>,
    pub key: Value<'a>,
    pub node: Value<'a>,
    pub time: Value<'a>,
    pub index: Value<'a>,
    /// The names and values of all other fields.
    pub others: Vec<(Value<'a>, Value<'a>)>,
}

impl<'a> Fields<'a> {
    /// Takes the fields from a map or a record.
    pub fn of(event: Value<'a>) -> Result<Fields<'a>, String> {
        let entries = match event {
            Value::Map(entries) => entries,
            Value::Tagged(record) => return Fields::of(record.1),
            other => return Err(not_an_event(other)),
        };
        let mut fields = Fields::default();
        for (name, value) in entries {
            fields.set(name, value)?;
        }
        Ok(fields)
    }

    /// Sets a field. Its name may be in any case, as Go writes it in JSON.
    pub fn set(&mut self, name: Value<'a>, value: Value<'a>) -> Result<(), String> {
        match self.named(&name.name().unwrap_or_default().trim().to_ascii_lowercase()) {
            Some(field @ Value::Nil) => *field = value,
            Some(_) => return Err(format!("the event has the field {} twice", cut(name, ID))),
            None => self.others.push((name, value)),
        }
        Ok(())
    }

    /// The field with exactly this name, which the caller is about to set.
    pub fn named(&mut self, name: &str) -> Option<&mut Value<'a>> {
        self.has_value |= name == "value";
        Some(match name {
            "process" => &mut self.process,
            "type" => &mut self.kind,
            "f" => &mut self.f,
            "value" => &mut self.value,
            "error" => &mut self.error,
            "key" => &mut self.key,
            "node" => &mut self.node,
            "time" => &mut self.time,
            "index" => &mut self.index,
            _ => return None,
        })
    }
}

/// The error message for something that should have been an event.
pub fn not_an_event(found: impl fmt::Display) -> String {
    let example = "{:process 0, :type :invoke, :f :read, :value nil}";
    format!("expected an event such as {example}, but found `{}`", cut(found, ID))
}

/// The kind of event that a `type` field names.
pub fn kind(value: &Value) -> Option<Kind> {
    let name = value.name()?;
    [Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info].into_iter().find(|kind| kind.name() == name)
}

/// The events of a file in their order, without those of the nemesis.
#[derive(Default)]
pub struct Events<'a> {
    pub all: Vec<Event<'a>>,
    last: Location,
    recent: RecentValues<'a>,
    /// The fields that no checker uses, each with its first occurrence.
    unused: BTreeMap<Value<'a>, Location>,
}

impl<'a> Events<'a> {
    /// Adds the event that starts on `line`. An error includes the line.
    pub fn add(&mut self, line: u32, fields: Result<Fields<'a>, String>) -> Result<(), String> {
        let (number, shares_line) = (self.last.number + 1, line == self.last.line);
        self.last = Location { line, number, shares_line };
        fields.and_then(|fields| self.push(fields)).map_err(|why| format!("{}: {why}", self.last))
    }

    fn push(&mut self, fields: Fields<'a>) -> Result<(), String> {
        let Fields {
            process,
            kind: type_,
            f,
            value,
            has_value,
            error,
            key,
            node,
            time,
            index,
            others,
        } = fields;
        if self.last.number > MAX_EVENTS {
            return Err(format!(
                "the history exceeds the limit of {MAX_EVENTS} events: split it by key, or check its beginning"
            ));
        }
        if process.name() == Some("nemesis") {
            return Ok(());
        }
        let kind = kind(&type_).ok_or_else(|| match type_ {
            Value::Nil => "the event has no `type`: it must be invoke, ok, fail or info".to_owned(),
            _ => format!("`type` must be invoke, ok, fail or info, but is {}", cut(&type_, ID)),
        })?;
        let time = match timestamp(&time) {
            None if !time.is_nil() => {
                let time = cut(time, 2 * ID);
                return Err(format!(
                    "`time` must be a number or a date with a time zone, such as \"2025-01-31T12:00:00.5Z\", \
                     but is {time}"
                ));
            }
            time => time,
        };
        let other_values = others.iter().filter(|(_, value)| !value.is_nil()).count();
        let other_values = other_values.try_into().unwrap_or(u8::MAX);
        for (name, _) in others {
            self.unused.entry(name).or_insert(self.last);
        }
        let index = if let Value::Integer(index) = index { Some(index) } else { None };
        let mut share = |value| self.recent.share(value);
        let has_details = time.is_some() || index.is_some() || !node.is_nil() || !error.is_nil();
        let details = has_details
            .then(|| Box::new(Details { time, index, node: share(node), error: share(error) }));
        let [process, f, value, key] = [process, f, value, key].map(share);
        self.all.push(Event {
            location: self.last,
            process,
            kind,
            f,
            value,
            has_value,
            other_values,
            key,
            details,
        });
        Ok(())
    }

    /// A note that lists the fields that no checker uses, if there are any.
    pub fn unused_fields(&self) -> Option<String> {
        const MAX_LISTED: usize = 20;
        let fields = self.unused.iter().take(MAX_LISTED);
        let fields = fields.map(|(name, location)| format!("{} ({location})", cut(name, ID)));
        let more = self.unused.len().checked_sub(MAX_LISTED).filter(|more| *more > 0);
        let list = joined(fields.chain(more.map(|more| format!("{more} more"))), "and");
        (!list.is_empty()).then(|| format!("The check doesn't use these fields: {list}."))
    }
}

fn timestamp(value: &Value) -> Option<Timestamp> {
    match value {
        Value::Integer(integer) => Some(i128::from(*integer) * BILLION),
        Value::Number(text) => {
            let float: f64 = text.trim_end_matches('M').parse().ok()?;
            let whole = (float.trunc() as i128).checked_mul(BILLION)?;
            whole.checked_add((float.fract() * 1e9) as i128)
        }
        Value::String(text) => match text.parse::<i64>() {
            Ok(integer) => timestamp(&Value::Integer(integer)),
            Err(_) => {
                // PostgreSQL writes an offset as `+01`, and `strftime` as `+0100`.
                let date = DateTime::parse_from_rfc3339(text).or_else(|_| {
                    DateTime::parse_from_str(&text.replacen('T', " ", 1), "%F %T%.f%#z")
                });
                date.ok()?.timestamp_nanos_opt().map(i128::from)
            }
        },
        Value::Tagged(instant) => timestamp(&instant.1),
        _ => None,
    }
}
