//! Pairs each invocation with its completion.

use std::collections::{BTreeMap, BTreeSet};

use world::record::history::Kind;
use world::text::{ID, cut, listed};

use super::edn::Value;
use super::event::Event;

/// An operation of a client.
pub struct ClientOperation<'a> {
    /// The operation's process. Processes are numbered in the order of their first events.
    pub process: u64,
    /// In a history without invocations, this is the completion too.
    pub invocation: &'a Event<'a>,
    pub completion: Option<&'a Event<'a>>,
}

/// What an operation does to a register.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Function {
    Read,
    Write,
    Cas,
}

impl Function {
    pub fn of(event: &Event) -> Option<Function> {
        match event.f.name()? {
            "read" | "get" => Some(Function::Read),
            "write" | "put" => Some(Function::Write),
            "cas" => Some(Function::Cas),
            _ => None,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Function::Read => "read",
            Function::Write => "write",
            Function::Cas => "cas",
        }
    }
}

impl<'a> ClientOperation<'a> {
    /// The completion, if the operation succeeded. Other completions may have an error in place of their value.
    pub fn ok(&self) -> Option<&'a Event<'a>> {
        self.completion.filter(|completion| completion.kind == Kind::Ok)
    }

    /// The events whose values describe the operation.
    pub fn descriptions(&self) -> impl Iterator<Item = &'a Event<'a>> + use<'a> {
        [self.invocation].into_iter().chain(self.ok())
    }

    /// Whether the operation is a transaction. Elle ignores `f`, so a transaction may have any name, or none.
    pub fn is_transaction(&self) -> bool {
        self.descriptions().any(is_transaction)
    }
}

fn is_transaction(event: &Event) -> bool {
    let is_step = |step: &Value| matches!(step.items(), Some([f, _] | [f, _, _]) if matches!(f.name(), Some("r" | "w" | "append")));
    event.f.is_nil() && event.value.items().is_some()
        || event.f.name() == Some("txn")
        || event.value.items().is_some_and(|steps| !steps.is_empty() && steps.iter().all(is_step))
}

/// Pairs the events of each process, in the order of the file.
pub fn pair<'a>(
    events: &'a [Event<'a>],
    notes: &mut Vec<String>,
) -> Result<Vec<ClientOperation<'a>>, String> {
    let events = of_clients(events, notes);
    if events.is_empty() {
        return Err("it has no operations of clients".into());
    }
    if events.iter().all(|event| event.kind != Kind::Invoke) {
        notes.push(
            "The history has no invocations, so all operations count as concurrent \
             unless they are from one process."
                .into(),
        );
        return Ok(from_completions(&events));
    }

    let mut operations: Vec<ClientOperation> = vec![];
    let mut processes: BTreeMap<&Value, ProcessState> = BTreeMap::new();
    for event in events {
        let number = processes.len() as u64;
        let process =
            processes.entry(&event.process).or_insert(ProcessState { number, open: None });
        let open = process.open.take().map(|index| &mut operations[index]);

        if event.kind == Kind::Invoke {
            if let Some(open) = open {
                return Err(invoked_too_early(event, open.invocation));
            }
            process.open = Some(operations.len());
            operations.push(ClientOperation {
                process: process.number,
                invocation: event,
                completion: None,
            });
        } else {
            let Some(open) = open else {
                return Err(blame_process(event, "completes an operation that it hasn't invoked"));
            };
            check_same_function(open.invocation, event)?;
            open.completion = Some(event);
        }
    }
    Ok(operations)
}

struct ProcessState {
    number: u64,
    /// The index of the operation that the process has invoked but not completed.
    open: Option<usize>,
}

/// Makes an operation of each event, for a history without invocations. A process is numbered by its first event, and
/// an event without a process gets a new one.
fn from_completions<'a>(events: &[&'a Event<'a>]) -> Vec<ClientOperation<'a>> {
    let mut operations = vec![];
    let mut processes = BTreeMap::new();
    for (position, &event) in (0..).zip(events) {
        let process = match &*event.process {
            Value::Nil => position,
            name => *processes.entry(name).or_insert(position),
        };
        operations.push(ClientOperation { process, invocation: event, completion: Some(event) });
    }
    operations
}

/// The error for an invocation by a process whose `previous` invocation is still open.
fn invoked_too_early(invocation: &Event, previous: &Event) -> String {
    let what = format!(
        "invokes an operation before its previous one ({}) has completed: give each concurrent client \
         a different `process`",
        previous.location
    );
    blame_process(invocation, &what)
}

/// Fails if the two events name different functions, such as a read and a write.
fn check_same_function(invocation: &Event, completion: &Event) -> Result<(), String> {
    if let Some(invoked) = invocation.f.name()
        && let Some(completed) = completion.f.name()
        && completed != invoked
    {
        let [completed, invoked] = [completed, invoked].map(|name| cut(name, ID));
        let what = format!(
            "completes a {completed}, but has invoked a {invoked} ({})",
            invocation.location
        );
        return Err(blame_process(completion, &what));
    }
    Ok(())
}

/// An error message that says `what` the process of `event` does wrong.
fn blame_process(event: &Event, what: &str) -> String {
    event.rejection(format!("{} {what}", process_name(event)))
}

/// The subject of a sentence about an event's process: `process 3`.
pub fn process_name(event: &Event) -> String {
    match &*event.process {
        Value::Nil => "the client without a `process`".to_owned(),
        process => format!("process {}", cut(process, ID)),
    }
}

/// Omits the events of processes such as `:monitor`. In Jepsen, only clients have numbers, but other tools give their
/// clients names. So a named process counts as a client if it ever reads, writes or succeeds.
fn of_clients<'a>(events: &'a [Event<'a>], notes: &mut Vec<String>) -> Vec<&'a Event<'a>> {
    let is_named = |event: &Event| !matches!(*event.process, Value::Integer(0..) | Value::Nil);
    let is_of_client = |event: &Event| {
        event.kind == Kind::Ok || Function::of(event).is_some() || is_transaction(event)
    };
    let named_clients = events.iter().filter(|event| is_named(event) && is_of_client(event));
    let named_clients: BTreeSet<&Value> = named_clients.map(|event| &*event.process).collect();
    let (clients, others): (Vec<&Event>, Vec<&Event>) = events
        .iter()
        .partition(|event| !is_named(event) || named_clients.contains(&*event.process));
    if !others.is_empty() {
        let mut seen = BTreeSet::new();
        let firsts = others.iter().filter(|event| seen.insert(&event.process));
        let names =
            listed(firsts.map(|event| format!("{} ({})", cut(&event.process, ID), event.location)));
        notes
            .push(format!("These processes neither read nor write, so they are ignored: {names}."));
    }
    clients
}
