//! Checks the explanations of lost and incomplete values.

use broadcast_3b::Server as Forwarder;
use known_bad::broadcast::{LosesValuesOnRead, RetriesOnce, Server};
use known_bad::packed::{Packed, decoded};
use known_bad::protocol::{changes, strings_for_numbers};
use runner::cluster::tasks::Program;
use serde_json::Value as Json;

use super::journal::{Answer, Facts, Message, Operation};
use super::{Explained, check, lines_but, names, scan};
use crate::explain::servers::{DeafGossiper, Forgets};

/// Whether a message contains `value` outside its IDs, even in a string or in the test nodes'
/// encoding. For nodes with random bugs, we know which fields hold values.
fn contains_value(message: &Message, value: &str) -> bool {
    let Json::Object(fields) = &message.body else { return false };
    if let Some(words) = fields.get("bits") {
        let value: usize = value.parse().unwrap();
        return words[value / 32].as_u64().unwrap_or(0) >> (value % 32) & 1 == 1;
    }
    let is_content = |name: &String| match fields.get("values") {
        Some(_) => name == "values",
        None => !["type", "msg_id", "in_reply_to"].contains(&&**name),
    };
    let content = fields.iter().filter(|(name, _)| is_content(name));
    let text: String = content.map(|(name, content)| format!("{name} {content} ")).collect();
    let runs = |text: &str| text.split(|c: char| !c.is_ascii_digit()).any(|run| run == value);
    runs(&text) || runs(&decoded(&text))
}

fn has(read: &Operation, value: &str) -> bool {
    matches!(&read.answer, Some((_, Answer::Set(set))) if set.iter().any(|other| other == value))
}

/// The false statements about a missing value.
pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    lines_but(explained, |line| is_true(facts, explained, line))
}

/// Whether a sentence about a missing value is true, or `None` if it isn't recognised.
fn is_true(facts: &Facts, explained: &Explained, line: &str) -> Option<bool> {
    let value = match scan("Why value {} was lost", &explained.heading) {
        Some([value]) => value,
        None => scan::<2>("Why value {} is missing from {}", &explained.heading)?[0],
    };
    let invocation =
        facts.of(facts.adds()).find(|invocation| invocation.argument == value.parse().ok())?;
    let copies = |to: &str| {
        let sent = facts.messages.iter().filter(move |sent| sent.dest == to);
        let sent =
            sent.filter(|sent| !sent.src.starts_with('c') && sent.sent >= invocation.started);
        sent.filter(|sent| contains_value(sent, value)).collect::<Vec<_>>()
    };
    let last_read = |node: &str| {
        facts.of("read").filter(|read| read.node == node && read.answer.is_some()).last()
    };

    if let Some((first, never)) =
        line.split_once("; ").filter(|(_, rest)| rest.ends_with(" never got it"))
    {
        let never_got = |node: String| {
            let read = last_read(&node).map(|read| read.started);
            let is_handed = invocation.node == node;
            read.is_some()
                && !is_handed
                && !copies(&node).iter().any(|copy| copy.delivered.is_some())
        };
        let nodes = never.trim_end_matches(" never got it");
        return Some(names(nodes).into_iter().all(never_got) && is_true(facts, explained, first)?);
    }
    if let Some([first, time]) = scan("{} and was killed at {}", line) {
        let killed = facts.kill(&invocation.node, time)?.at;
        let is_after = invocation.answer.as_ref()?.0 <= killed;
        return Some(is_true(facts, explained, first)? && is_after);
    }
    let read_without = |node, time| {
        last_read(node).filter(|read| read.started.to_string() == time && !has(read, value))
    };
    if let Some([node, then, killed, now]) =
        scan("{} returned it in a read at {}, was killed at {}, and no longer had it at {}", line)
    {
        let mut reads = facts.of("read").filter(|read| read.node == node && has(read, value));
        let returned = reads.find(|read| read.started.to_string() == then)?.answer.as_ref()?.0;
        return Some(
            (returned..=read_without(node, now)?.started).contains(&facts.kill(node, killed)?.at),
        );
    }
    if let Some([node, now]) = scan("{} was restarted, and no longer had it at {}", line) {
        let between = invocation.answer.as_ref()?.0..=read_without(node, now)?.started;
        let mut starts = facts.hits.iter().filter(|hit| hit.f == "start" && hit.node == node);
        return Some(node == invocation.node && starts.any(|start| between.contains(&start.at)));
    }
    if let Some([node, time]) = scan("{} acknowledged it at {}", line) {
        let acknowledged = invocation.answer.as_ref().map(|(time, _)| time.to_string());
        return Some(invocation.node == node && acknowledged.as_deref() == Some(time));
    }
    if let Some([node, time, got]) = scan("a client sent it to {} at {}, and got {}", line) {
        let failure = invocation.failure.as_ref().map_or("", |(_, words)| words);
        let is_so = match got {
            "an answer that does not fit" => {
                !failure.starts_with("error") && failure != "no answer in time"
            }
            got => failure.starts_with(got),
        };
        return Some(invocation.node == node && invocation.started.to_string() == time && is_so);
    }
    if let Some([src, dest, other, added, crossed]) = scan(
        "{} may have had a backlog for {}: value {}, from {}, first crossed that link at {}. Try a longer --recovery-time",
        line,
    ) {
        let add = facts.of(facts.adds()).find(|add| add.argument == other.parse().ok())?;
        let link = facts.messages.iter().filter(|sent| sent.src == src && sent.dest == dest);
        let first = link
            .filter(|sent| contains_value(sent, other))
            .filter_map(|sent| sent.delivered)
            .min()?;
        return Some(add.started.to_string() == added && first.to_string() == crossed);
    }
    if let Some([src, count, dest, gaps, silence]) =
        scan("{}'s last {} attempts to reach {} were {} apart, and the read came {} later", line)
    {
        let read = last_read(dest)?.started;
        let attempts = copies(dest).into_iter().filter(|copy| copy.src == src && copy.sent < read);
        let mut times: Vec<_> = attempts.map(|copy| copy.sent).chain([read]).collect();
        times.sort();
        times.dedup();
        let shown = &times[times.len().checked_sub(count.parse::<usize>().ok()? + 1)?..];
        let actual: Vec<_> = shown
            .array_windows()
            .map(|&[earlier, later]| (world::time::Time::ZERO + later.since(earlier)).to_string())
            .collect();
        return Some(actual.join(", ") == format!("{}, {silence}", gaps.replace(" and ", ", ")));
    }
    if let Some([nodes]) = scan("it was never sent to {}", line) {
        return Some(names(nodes).iter().all(|node| copies(node).is_empty()));
    }
    if let Some([nodes]) = scan("it is not in the last read of {}", line) {
        let is_missing = |node: &String| last_read(node).is_some_and(|read| !has(read, value));
        return Some(names(nodes).iter().all(is_missing));
    }
    if let Some([node, then, now]) = scan("{} returned it in a read at {}, but not at {}", line) {
        let returned = |time: &str, is_there: bool| {
            let mut reads = facts.of("read").filter(|read| read.node == node);
            reads.any(|read| read.started.to_string() == time && has(read, value) == is_there)
        };
        return Some(returned(then, true) && returned(now, false));
    }
    let missing = scan("but it is missing from {}'s read at {}", line);
    if let Some([node, time]) = missing.or_else(|| scan("it is missing from {}'s read at {}", line))
    {
        let read = last_read(node)?;
        let is_last = read.started.to_string() == time && !has(read, value);
        return Some(
            is_last && node == invocation.node && invocation.answer.is_some() == missing.is_some(),
        );
    }
    if let Some([node, time, other, was]) =
        scan("{}'s read at {} returned it as {}, but the client sent the integer {}", line)
    {
        let read = last_read(node)?;
        return Some(read.started.to_string() == time && has(read, other) && was == value);
    }
    if let Some([count, nodes]) = scan("{} more copies to {} in between", line) {
        let count: usize = count.parse().ok()?;
        return Some(names(nodes).iter().all(|node| copies(node).len() == count + 2));
    }
    let [from, rest] = scan("{} -> {}", line)?;
    let [nodes, rest] = scan("{} at {}", rest)?;
    let is_copy = |node: String| {
        let copies = copies(&node);
        let read = last_read(&node).map(|read| read.started.to_string());
        copies.iter().any(|copy| {
            copy.src == from && describes_copy(copy, rest, &copies, facts, nodes, read.as_deref())
        })
    };
    Some(names(nodes).into_iter().all(is_copy))
}

/// Whether `words` correctly describe a copy of a value that `read` misses.
fn describes_copy(
    copy: &Message,
    words: &str,
    copies: &[&Message],
    facts: &Facts,
    nodes: &str,
    read: Option<&str>,
) -> bool {
    let is_again = copies.iter().any(|other| other.src == copy.src && other.id > copy.id);
    let (words, gave_up) = match words
        .strip_suffix("; never sent again")
        .or(words.strip_suffix("; its last attempt in this run"))
    {
        Some(words) => (words, true),
        None => (words, false),
    };
    let words = words.replacen(", which may have contained it", "", 1);
    let doubled = if copy.duplicate { ", duplicated by the network" } else { "" };
    let Some(fate) = words.strip_prefix(&format!("{}{doubled}, ", copy.sent)) else { return false };
    let read = read.unwrap_or_default();
    let is_so = match (copy.delivered, copy.dropped, copy.lost) {
        (Some(at), ..) if fate.contains("killed") => {
            let killed =
                fate.strip_prefix(&format!("delivered at {at}, before {nodes} was killed at "));
            killed.and_then(|time| facts.kill(&copy.dest, time)).is_some_and(|kill| at <= kill.at)
        }
        (Some(at), ..) => [
            format!("delivered at {at}, but missing from {nodes}'s read at {read}"),
            format!("delivered at {at}, just as {nodes} was read"),
            format!("delivered at {at}, too late for {nodes}'s read at {read}"),
        ]
        .contains(&fate.to_owned()),
        (_, Some(at), _) => {
            let sides = &facts.sides[copy.partition.expect("a partition")];
            let is_ring =
                fate.starts_with(&format!("dropped at {at} by a majorities-ring, in which "));
            fate == format!("dropped at {at} by the partition {sides}") || is_ring
        }
        (.., Some(at)) => fate == format!("lost by the network at {at}"),
        _ => match copy.missed {
            Some(at) => fate == format!("undeliverable at {at}, with {nodes} down"),
            None => fate == "still in flight when the run ended",
        },
    };
    is_so && !(gave_up && is_again)
}

const BROADCAST: &str = "-w broadcast --node-count 3 --rate 10 --time-limit 4";

fn sentences(program: Program, flags: &str) -> Vec<String> {
    check(&program, &format!("{BROADCAST} {flags}"), 1..=20)
}

#[test]
fn values_in_strings_are_not_called_unsent() {
    let partitioned = "--nemesis partition --nemesis-interval 2";
    let packed = sentences(Program::of::<Packed<false>>(), partitioned);
    let is_about = |words: &str| packed.iter().any(|line| line.contains(words));
    assert!(
        is_about("which may have contained it, dropped at") && !is_about("never sent to"),
        "{packed:#?}"
    );
    let coded = sentences(Program::of::<Packed<true>>(), partitioned);
    assert!(coded.iter().any(|line| line.contains("not in the last read")), "{coded:#?}");
    let is_denied = |line: &String| line.contains("never got") || line.contains("never sent to");
    assert!(!coded.iter().any(is_denied), "{coded:#?}");
}

#[test]
fn explanations_of_missing_values_are_true() {
    let faults = "--nemesis partition --nemesis-interval 2 --latency 50 --loss 0.1 --duplicate 0.1";
    let lost = sentences(Program::of::<Forwarder>(), faults);
    assert!(lost.iter().any(|line| line.contains("lost by the network")), "{lost:#?}");
    sentences(Program::of::<Server<RetriesOnce>>(), faults);
    sentences(Program::of::<Server<LosesValuesOnRead>>(), "");
    sentences(Program::of::<Server<Forgets>>(), "--node-count 5 --rate 20");
    sentences(Program::of::<DeafGossiper>(), "--loss 0.2");
    sentences(changes::<Forwarder>("read_ok", strings_for_numbers), "");
}
