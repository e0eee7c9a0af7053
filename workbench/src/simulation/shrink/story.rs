//! What happens in a small run, a line an event: who was asked what, and what became of the messages.

use std::fmt::Write;

use common::excerpt;
use serde_json::value::RawValue;
use world::compact::SortCompact;
use world::endpoint::Endpoint;
use world::json::fields::Fields;
use world::json::value::JsonValue;
use world::names::NodeNames;
use world::record::history::{Event, Failure, History, Kind};
use world::record::journal::Fate;
use world::record::outages::changes;
use world::record::partitions::PartitionRecord;
use world::text::{counted, truncate};
use world::time::Time;

use crate::output::run_info::RunInfo;
use crate::report::message_window::{Message, MessageWindow};

/// How many messages between servers are told one by one: all of them, or those before the final phase. If even
/// these are more, only those are told that did not arrive once, and the slow ones if they are few.
const MAX_MESSAGES: usize = 12;

/// How many lines there are at most.
const MAX_LINES: usize = 40;

/// How much of a line is shown.
const MAX_CHARS: usize = 66;

/// How much of what a client asked for is shown, so that there is room for the answer.
const MAX_REQUEST_CHARS: usize = 22;

/// The events of a run, in the order of their times.
pub fn story(message_window: &MessageWindow, history: &History) -> String {
    let RunInfo { nodes, partitions, outages, .. } = &message_window.info;
    let mut lines: Vec<(Time, String)> = vec![];
    for PartitionRecord { sides, from, until, .. } in partitions {
        lines.push((*from, format!("a partition begins: {sides}")));
        lines.extend(until.map(|until| (until, "the network heals".to_owned())));
    }
    lines.extend(changes(outages));
    lines.extend(outages.iter().filter_map(|outage| {
        Some((outage.from, format!("{}'s disk {}", outage.node, outage.disk.as_ref()?)))
    }));
    lines.extend(operations(message_window, history));
    let messages: Vec<&Message> =
        message_window.messages.iter().filter(|message| message.is_between_servers()).collect();
    let is_silent = messages.is_empty();
    let final_phase = history.pairs().find(|(_, invoked, _)| invoked.is_final);
    let final_phase = final_phase.map_or(Time::MAX, |(_, invoked, _)| invoked.time);
    let sent_before = |end| messages.iter().filter(|message| message.sent < end).count();
    let told_until =
        [Time::MAX, final_phase].into_iter().find(|end| sent_before(*end) <= MAX_MESSAGES);
    let is_slow =
        |message: &Message| matches!(message.fate, Fate::Delivered { at } if at > message.sent);
    let has_few_slow = messages.iter().filter(|message| is_slow(message)).count() <= MAX_MESSAGES;
    let (mut told, untold): (Vec<_>, Vec<_>) = messages.into_iter().partition(|message| {
        told_until.is_some_and(|end| message.sent < end)
            || message.duplicate
            || has_few_slow && is_slow(message)
            || !matches!(message.fate, Fate::Delivered { .. })
    });
    told.sort_compact_by_key(|message| message.id);
    lines.extend(told.into_iter().map(|message| (message.sent, describe(message, nodes))));
    // What happens at one moment stays in the order in which it is above.
    lines.sort_compact_by_key(|(time, _)| *time);
    let more = lines.len().saturating_sub(MAX_LINES);
    let mut text = String::new();
    for (time, line) in lines.into_iter().take(MAX_LINES) {
        let _ = writeln!(text, "{:>12}  {}", time.to_string(), truncate(&line, MAX_CHARS));
    }
    if more > 0 {
        let _ = writeln!(text, "{:>12}  and {}", "", counted(more as u64, "more event"));
    }
    if !untold.is_empty() {
        let is_service = |end| matches!(end, Endpoint::Service(_));
        let has_service = |message: &&Message| is_service(message.src) || is_service(message.dest);
        let ends = if untold.iter().any(has_service) { "nodes and services" } else { "nodes" };
        let count = counted(untold.len() as u64, "delivered message");
        let _ = writeln!(text, "{:>12}  and {count} between {ends}", "");
    }
    if is_silent && nodes.count() > 1 {
        let _ = writeln!(text, "{:>12}  and no message between nodes", "");
    }
    text
}

/// Each operation with its result, at the time when it began.
fn operations(message_window: &MessageWindow, history: &History) -> Vec<(Time, String)> {
    let RunInfo { nodes, workload, .. } = &message_window.info;
    let mut lines: Vec<(Time, String, u64)> = vec![];
    let mut requests: Vec<&Message> = message_window.messages.iter().collect();
    requests.retain(|message| matches!(message.src, Endpoint::Client(_)));
    for (operation, invoked, completed) in history.pairs() {
        let node = &nodes[operation.node];
        let mut asked = workload.value_in_words(&invoked.value);
        if !asked.starts_with(invoked.f) {
            asked = format!("{} {asked}", invoked.f);
        }
        if asked.trim() == invoked.f {
            let content = take_request(&mut requests, operation.node, invoked)
                .and_then(|body| workload.content(&Fields::read(body).ok()?));
            let in_short = |content: JsonValue| truncate(&content.to_string(), MAX_REQUEST_CHARS);
            asked.extend(content.map(|content| format!(" {}", in_short(content))));
        }
        let answer = match completed {
            None => "no answer before the end".into(),
            Some(event) => match (&event.failure, event.kind) {
                // A read changes nothing, whatever comes of it.
                (Some(failure), _) if failure.is_definite() && invoked.f != "read" => {
                    format!("{}, so not done", failure.in_words())
                }
                (Some(failure @ Failure::Reply { .. }), Kind::Info) => {
                    format!("{}, perhaps done", failure.in_words())
                }
                (Some(failure), _) => failure.in_words(),
                (None, Kind::Info) => "the client's, which begins anew".into(),
                (None, _) => {
                    let result = workload.value_in_words(&event.value);
                    // A client that asked for null and got it has read that nothing is there.
                    let is_new = event.value != invoked.value || result.contains("null");
                    if is_new && workload.results_repeat_requests() {
                        asked = invoked.f.to_owned();
                    }
                    if is_new { result } else { "ok".into() }
                }
            },
        };
        let is_final = if invoked.is_final { "final " } else { "" };
        // In the end, nothing that is asked depends on when the answers came.
        let later = completed.filter(|event| {
            let is_answer = event.failure != Some(Failure::Timeout);
            is_answer && event.time > invoked.time && !invoked.is_final
        });
        let later = later.map_or_else(String::new, |event| format!(", answered at {}", event.time));
        let line = format!("{is_final}{} at {node}: {answer}{later}", asked.trim());
        // In the end, some clients ask again and again.
        let same = lines.iter_mut().find(|(_, other, _)| invoked.is_final && *other == line);
        match same {
            Some((_, _, times)) => *times += 1,
            None => lines.push((invoked.time, line, 1)),
        }
    }
    let with_times = |(time, line, times)| match times {
        1 => (time, line),
        _ => (time, format!("{line}, {times} times")),
    };
    lines.into_iter().map(with_times).collect()
}

/// The body of the message by which a client asked for that operation, which it takes out of `requests`. What a client
/// remembers is there alone, such as the offsets from which it polls.
fn take_request<'a>(
    requests: &mut Vec<&'a Message>,
    node: usize,
    invoked: &Event,
) -> Option<&'a str> {
    let is_it = |body: &str| {
        let fields = Fields::read(body);
        let is_named = |kind: &RawValue| kind.get().trim_matches('"') == invoked.f;
        fields.is_ok_and(|fields| fields.get("type").is_some_and(is_named))
    };
    let index = requests.iter().position(|message| {
        let is_then = message.sent == invoked.time && message.dest == Endpoint::Node(node);
        is_then && is_it(message.body.get())
    });
    index.map(|index| requests.remove(index).body.get())
}

/// `n0 -> n1 {"type":"broadcast","message":0}, dropped by partition`
fn describe(message: &Message, nodes: &NodeNames) -> String {
    const MAX_BODY: usize = 40;
    let [src, dest] = [message.src, message.dest].map(|end| nodes.of_endpoint(end));
    let fate = match message.fate {
        Fate::Delivered { at: time } if time == message.sent => String::new(),
        Fate::Delivered { at: time } => format!(", arrives at {time}"),
        Fate::Dropped { .. } => ", dropped by partition".into(),
        Fate::Lost { .. } => ", lost by network".into(),
        Fate::Missed { .. } => format!(", {dest} is down"),
        Fate::UnderWay => ", under way at the end".into(),
    };
    let copy = if message.duplicate { ", the second copy" } else { "" };
    // What became of it matters more than the end of its body.
    let room = MAX_CHARS.saturating_sub(format!("{src} -> {dest} …{copy}{fate}").chars().count());
    let body = truncate(&excerpt(&*without_ids(message.body.get())), room.min(MAX_BODY));
    format!("{src} -> {dest} {body}{copy}{fate}")
}

/// A body without `msg_id` and `in_reply_to`: which reply belongs to which request can be seen.
fn without_ids(body: &str) -> String {
    let Ok(fields) = Fields::read(body) else { return body.to_owned() };
    let told = fields.iter().filter(|(name, _)| !["msg_id", "in_reply_to"].contains(name));
    let told: Vec<String> = told.map(|(name, value)| format!("{name:?}:{value}")).collect();
    format!("{{{}}}", told.join(","))
}
