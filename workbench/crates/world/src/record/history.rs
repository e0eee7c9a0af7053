//! The history of a run: every operation, when it was invoked and how it completed, and the faults and measurements.

use std::borrow::Cow;
use std::fmt;

use serde_json::Value as Json;

use crate::error_code::ErrorCode;
use crate::excerpt::excerpt;
use crate::json::value::JsonValue;
use crate::record::activity::Activity;
use crate::record::claims::Conflict;
use crate::record::closed_client::ReplyToClosedClient;
use crate::record::faults::InjectedFault;
use crate::record::judgement::Judgement;
use crate::record::measurements::Measured;
use crate::record::nemesis::{self, Fact};
use crate::record::states::NodeTrack;
use crate::record::value_set::ValueSet;
use crate::time::Time;

/// The source of an event: a client's process, or the nemesis, which injects faults.
///
/// As in Jepsen, a process is a logical thread that runs one operation at a time. An operation with an unknown outcome
/// ([`Kind::Info`]) may still be running, so its process stays busy forever. The client continues as a new process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Process {
    /// A client's process, by number.
    Client(u64),
    /// The part of the workbench that injects faults.
    Nemesis,
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Process::Client(number) => write!(f, "{number}"),
            Process::Nemesis => f.write_str(":nemesis"),
        }
    }
}

/// The kind of an event: the start of an operation, or one of three ways in which it can end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// The operation starts.
    Invoke,
    /// The operation succeeded.
    Ok,
    /// The operation definitely failed.
    Fail,
    /// The outcome is unknown: the operation may have taken effect, or may do so later.
    Info,
}

impl Kind {
    /// The name that Jepsen's histories use: `invoke`, `ok`, `fail`, `info`.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Invoke => "invoke",
            Kind::Ok => "ok",
            Kind::Fail => "fail",
            Kind::Info => "info",
        }
    }
}

/// The argument or the result of an operation.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// Nothing, as when a read is invoked.
    None,
    /// A JSON value, such as a text to echo, a value to broadcast or an ID.
    Json(Json),
    /// A value from a node, kept as raw text because parsing it as [`Json`] would alter it. Examples are `1E2` and
    /// integers of more than 64 bits.
    Text(JsonValue),
    /// The values that a read returned.
    Set(ValueSet),
}

impl From<JsonValue> for Value {
    fn from(value: JsonValue) -> Value {
        value.to_json().map_or(Value::Text(value), Value::Json)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::None => Ok(()),
            Value::Json(value) => value.fmt(f),
            Value::Text(value) => value.fmt(f),
            Value::Set(values) => {
                let values: Vec<String> = values.iter().map(|value| value.to_string()).collect();
                write!(f, "[{}]", values.join(", "))
            }
        }
    }
}

impl Value {
    /// Formats a transaction's micro-operations: `r 1 null, append 2 5`.
    pub fn steps(&self) -> String {
        let Value::Json(Json::Array(steps)) = self else { return self.to_string() };
        let word = |part: &Json| part.as_str().map_or_else(|| part.to_string(), str::to_owned);
        let step = |step: &Json| match step {
            Json::Array(parts) => parts.iter().map(word).collect::<Vec<_>>().join(" "),
            other => word(other),
        };
        steps.iter().map(step).collect::<Vec<_>>().join(", ")
    }

    /// Converts the value to JSON. Returns `None` for `Value::None` and `Value::Set`.
    pub fn json(&self) -> Option<JsonValue> {
        match self {
            Value::Json(json) => Some(JsonValue::of(json)),
            Value::Text(text) => Some(text.clone()),
            Value::None | Value::Set(_) => None,
        }
    }
}

/// Why an operation did not end in [`Kind::Ok`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// No reply came in time.
    Timeout,
    /// The reply is an error.
    Reply {
        /// The error code as the node sent it, or null if it is missing. The Maelstrom protocol requires an integer.
        code: Json,
        /// The error's text.
        text: String,
    },
    /// The reply does not have the type or the fields that the workload expects.
    Malformed {
        /// A message that says what is wrong with the reply.
        text: String,
        /// `text` without the details of this particular reply, so that similar failures can be grouped.
        kind: String,
        /// The reply's body, truncated.
        body: String,
    },
}

impl Failure {
    /// Whether the error code guarantees that the operation had no effect.
    pub fn is_definite(&self) -> bool {
        self.code().is_some_and(ErrorCode::is_definite)
    }

    /// Whether the node executed the request, and declined it because of its data. An error code of the application's
    /// own counts too.
    pub fn is_about_data(&self) -> bool {
        use ErrorCode::{KeyAlreadyExists, KeyDoesNotExist, PreconditionFailed};
        self.code().is_some_and(|code| {
            matches!(code, KeyDoesNotExist | KeyAlreadyExists | PreconditionFailed)
                || code.name().is_none()
        })
    }

    /// Whether a retry would fail too, because the node and its client don't understand each other.
    pub fn is_permanent(&self) -> bool {
        matches!(self, Failure::Malformed { .. })
            || matches!(self.code(), Some(ErrorCode::NotSupported | ErrorCode::MalformedRequest))
    }

    /// The code of an error reply, if it is a whole number.
    pub(crate) fn code(&self) -> Option<ErrorCode> {
        let Failure::Reply { code, .. } = self else { return None };
        Some(ErrorCode::from(u32::try_from(code.as_u64()?).ok()?))
    }

    /// The outcome for an operation with side effects: `Fail` if it definitely had no effect, otherwise `Info`.
    pub fn ending(&self) -> Kind {
        if self.is_definite() { Kind::Fail } else { Kind::Info }
    }

    /// A short name for the kind of failure: `error 11`.
    pub fn name(&self) -> String {
        match self {
            Failure::Timeout => "no answer in time".into(),
            Failure::Reply { code: Json::Null, .. } => "an error without a code".into(),
            Failure::Reply { code, .. } => format!("error {}", excerpt(code.to_string())),
            Failure::Malformed { .. } => "bad reply".into(),
        }
    }

    /// Describes the failure: `error 11: not now`.
    pub fn in_words(&self) -> String {
        match self {
            Failure::Timeout => self.name(),
            Failure::Reply { text, .. } => with_reason(&self.name(), text),
            Failure::Malformed { text, .. } => text.clone(),
        }
    }
}

/// Joins a failure and its reason: `error 11: not now`. Omits the colon if `reason` is empty.
pub fn with_reason(failure: &str, reason: &str) -> String {
    if reason.is_empty() { failure.to_owned() } else { format!("{failure}: {reason}") }
}

/// One line of the history.
#[derive(Debug, Clone, PartialEq)]
pub struct Event {
    /// The event's index in the history.
    pub index: usize,
    /// When it happened.
    pub time: Time,
    /// Whether this event starts or ends the operation, and with which outcome.
    pub kind: Kind,
    /// The client process that executed the operation, or the nemesis.
    pub process: Process,
    /// The operation's name: `echo`, `generate`, `broadcast`, `read`, `start-partition`, …
    pub f: &'static str,
    /// The operation's argument or result. An event of the nemesis has its content in [`History::facts`] instead.
    pub value: Value,
    /// Why the operation did not end in [`Kind::Ok`].
    pub failure: Option<Failure>,
    /// Whether the event belongs to the final phase, after the last partition healed.
    pub is_final: bool,
}

/// An operation of a client: the indices of its two events in [`History::events`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    /// The index of the node that received the request.
    pub node: usize,
    /// The index of the invocation event.
    pub invoked: usize,
    /// The index of the completion event, or `None` if the run ended first.
    pub completed: Option<usize>,
}

/// Identifies an operation of a [`History`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct OperationId(usize);

/// A fault or a measurement, and its position in a [`History`].
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Recorded<T> {
    /// The index of its first event.
    pub index: usize,
    /// When it happened.
    pub time: Time,
    /// The fault or the measurement.
    pub value: T,
}

/// Every operation, fault and measurement of a run, in order of time. It also holds what else checks and reports need to
/// know about the nodes, whether the run is live or stored.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct History {
    events: Vec<Event>,
    facts: Vec<Recorded<Fact>>,
    operations: Vec<Operation>,
    activity: Option<Vec<Activity>>,
    states: Vec<NodeTrack>,
    conflict: Option<Box<Conflict>>,
    judgement: Option<Box<Judgement>>,
    reply_to_closed_client: Option<Box<ReplyToClosedClient>>,
}

impl History {
    /// An empty history.
    pub fn new() -> History {
        History::default()
    }

    /// An empty history, preallocated for about this many operations. The preallocation is capped.
    pub fn with_capacity(operations: usize) -> History {
        let operations = operations.min(400_000) * 5 / 4;
        History {
            events: Vec::with_capacity(2 * operations),
            operations: Vec::with_capacity(operations),
            ..History::default()
        }
    }

    /// Adds the nodes' activity.
    pub fn with_activity(self, activity: Option<Vec<Activity>>) -> History {
        History { activity, ..self }
    }

    /// The nodes' log lines and disk accesses, in order. Only runs that write a message journal record this activity.
    /// `None` for other runs, and for a history that was loaded from a stored run.
    pub fn activity(&self) -> Option<&[Activity]> {
        self.activity.as_deref()
    }

    /// Adds the state of simulated nodes over time.
    pub fn with_states(self, states: Vec<NodeTrack>) -> History {
        History { states, ..self }
    }

    /// The state of simulated nodes over time. Empty for real processes, and for runs that wrote no message journal.
    pub fn states(&self) -> &[NodeTrack] {
        &self.states
    }

    /// Adds the first conflict between the nodes' claims. A *claim* is a node's statement that a key has some value.
    pub fn with_conflict(self, conflict: Option<Conflict>) -> History {
        History { conflict: conflict.map(Box::new), ..self }
    }

    /// The first conflict between the nodes' claims, if any. Two claims conflict if they give one key different values.
    pub fn conflict(&self) -> Option<&Conflict> {
        self.conflict.as_deref()
    }

    /// Marks this as the history of a custom workload, and adds the result of that workload's checker.
    pub fn with_judgement(self, judgement: Option<Judgement>) -> History {
        History { judgement: judgement.map(Box::new), ..self }
    }

    /// The result of a custom workload's checker. `None` if the workload is built in.
    pub fn judgement(&self) -> Option<&Judgement> {
        self.judgement.as_deref()
    }

    /// Records `reply`, unless there was an earlier one.
    pub fn add_reply_to_closed_client(&mut self, reply: ReplyToClosedClient) {
        self.reply_to_closed_client.get_or_insert_with(|| Box::new(reply));
    }

    /// The run's first reply to a closed client. It isn't stored with the history.
    pub fn reply_to_closed_client(&self) -> Option<&ReplyToClosedClient> {
        self.reply_to_closed_client.as_deref()
    }

    /// All events, ordered by their `index`.
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// The events as files and reports show them, with the content of each fault and measurement as JSON.
    pub fn stored_events(&self) -> impl Iterator<Item = Cow<'_, Event>> {
        let mut values = self.facts.iter().flat_map(|fact| fact.value.stored_values());
        self.events.iter().map(move |event| match event.process {
            Process::Client(_) => Cow::Borrowed(event),
            Process::Nemesis => {
                let json = values.next().filter(|json| !json.is_null());
                Cow::Owned(Event { value: json.map_or(Value::None, Value::Json), ..event.clone() })
            }
        })
    }

    /// The time of the last event.
    pub fn last_time(&self) -> Time {
        self.events.last().map_or(Time::ZERO, |event| event.time)
    }

    /// The faults and measurements, in order.
    pub fn facts(&self) -> &[Recorded<Fact>] {
        &self.facts
    }

    /// The faults and their times, in order.
    pub fn faults(&self) -> impl Iterator<Item = (Time, &InjectedFault)> {
        self.facts.iter().filter_map(|fact| match &fact.value {
            Fact::Fault(fault) => Some((fact.time, fault)),
            Fact::Measurement(_) => None,
        })
    }

    /// The last measurement of type `M`.
    pub fn measured<M: Measured>(&self) -> Option<&M> {
        Some(self.recorded()?.value)
    }

    /// The last measurement of type `M`, with its time and position.
    pub fn recorded<M: Measured>(&self) -> Option<Recorded<&M>> {
        self.facts.iter().rev().find_map(|Recorded { index, time, value }| {
            let Fact::Measurement(measurement) = value else { return None };
            Some(Recorded { index: *index, time: *time, value: M::of(measurement)? })
        })
    }

    /// All client operations, in order of invocation.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Every operation with its invocation and, if it has ended, its completion.
    pub fn pairs(&self) -> impl Iterator<Item = (&Operation, &Event, Option<&Event>)> {
        self.operations.iter().map(|operation| {
            let completed = operation.completed.map(|index| &self.events[index]);
            (operation, &self.events[operation.invoked], completed)
        })
    }

    /// The history as it was just before the operation with this index was invoked. No other operation may have been
    /// running at that moment.
    pub(crate) fn before(&self, operation: usize) -> History {
        let mut earlier = self.clone();
        if let Some(first) = self.operations.get(operation) {
            earlier.events.truncate(first.invoked);
            earlier.facts.retain(|fact| fact.index < first.invoked);
            earlier.operations.truncate(operation);
        }
        earlier
    }

    /// A copy in which the final operations are ordinary ones, so that a checker accepts later operations.
    pub(crate) fn without_final_phase(&self) -> History {
        let mut copy = self.clone();
        copy.events.iter_mut().for_each(|event| event.is_final = false);
        copy
    }

    /// Records that `process` sent a request to `node`.
    pub fn invoke(
        &mut self,
        time: Time,
        process: u64,
        node: usize,
        f: &'static str,
        value: Value,
        is_final: bool,
    ) -> OperationId {
        let invoked = self.events.len();
        let (kind, process) = (Kind::Invoke, Process::Client(process));
        self.push(Event { index: invoked, time, kind, process, f, value, failure: None, is_final });
        self.operations.push(Operation { node, invoked, completed: None });
        OperationId(self.operations.len() - 1)
    }

    /// Records how an operation ended. If the operation has no result, the completion event repeats its argument.
    pub fn complete(
        &mut self,
        operation: OperationId,
        time: Time,
        outcome: Result<Value, (Kind, Failure)>,
    ) {
        let (kind, value, failure) = match outcome {
            Ok(value) => (Kind::Ok, value, None),
            Err((kind, failure)) => (kind, Value::None, Some(failure)),
        };
        self.end(operation, time, kind, value, failure);
    }

    /// Records that the operation ended because its client was made to crash. The outcome is `Info`, with no `Failure`.
    pub fn crash(&mut self, operation: OperationId, time: Time) {
        self.end(operation, time, Kind::Info, Value::None, None);
    }

    /// Records a fault or a measurement.
    pub fn record(&mut self, time: Time, fact: impl Into<Fact>) {
        let fact = fact.into();
        let first = self.events.len();
        for index in first..first + nemesis::event_count(fact.name()) {
            self.push(Event {
                index,
                time,
                kind: Kind::Info,
                process: Process::Nemesis,
                f: fact.name(),
                value: Value::None,
                failure: None,
                is_final: false,
            });
        }
        self.facts.push(Recorded { index: first, time: self.last_time(), value: fact });
    }

    /// The invocation of an operation.
    pub fn invocation(&self, operation: OperationId) -> &Event {
        &self.events[self.operations[operation.0].invoked]
    }

    fn end(
        &mut self,
        operation: OperationId,
        time: Time,
        kind: Kind,
        value: Value,
        failure: Option<Failure>,
    ) {
        let index = self.events.len();
        self.operations[operation.0].completed = Some(index);
        let invocation = self.invocation(operation);
        let (process, f, is_final) = (invocation.process, invocation.f, invocation.is_final);
        let value = if let Value::None = value { invocation.value.clone() } else { value };
        self.push(Event { index, time, kind, process, f, value, failure, is_final });
    }

    fn push(&mut self, event: Event) {
        // In a real-time run, a timer can fire late, so its event may predate the last event. Keep times monotonic.
        let time = self.events.last().map_or(event.time, |last| event.time.max(last.time));
        self.events.push(Event { time, ..event });
    }
}
