//! Checks the explanations of missed message targets.

use std::collections::BTreeMap;

use known_bad::broadcast::{Flaw, Server};
use known_bad::totals::KeyPerNode;
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use world::time::Time;
use world::workload::WorkloadKind::{Broadcast, GSet};

use super::journal::{Facts, Message};
use super::{Explained, check, lines_but, scan};

/// The integers in a message, except message IDs and error codes.
fn carried(body: &Json) -> Vec<u64> {
    match body {
        Json::Number(number) => number.as_u64().into_iter().collect(),
        Json::Array(items) => items.iter().flat_map(carried).collect(),
        Json::Object(fields) => {
            let content = fields
                .iter()
                .filter(|(name, _)| !["msg_id", "in_reply_to", "code"].contains(&&***name));
            content.flat_map(|(_, field)| carried(field)).collect()
        }
        _ => vec![],
    }
}

/// Whether a client had sent `value` by the time `until`.
fn is_value(facts: &Facts, value: u64, until: Option<Time>) -> bool {
    facts
        .of(facts.adds())
        .any(|add| add.argument == Some(value.into()) && Some(add.started) <= until)
}

/// Counts the messages between servers by purpose, using the explanation's labels.
fn uses(facts: &Facts) -> BTreeMap<&'static str, usize> {
    // The first message that delivered each value to each node. The journal is in arrival order.
    let mut first: BTreeMap<(&str, u64), &Message> = BTreeMap::new();
    let originals = facts.messages.iter().filter(|message| !message.duplicate);
    for message in originals.filter(|message| message.delivered.is_some()) {
        let until = message.delivered;
        for value in
            carried(&message.body).into_iter().filter(|value| is_value(facts, *value, until))
        {
            first.entry((&message.dest, value)).or_insert(message);
        }
    }
    let mut uses = BTreeMap::new();
    for message in between_servers(facts) {
        let mut values = carried(&message.body);
        values.retain(|value| is_value(facts, *value, message.delivered));
        let is_first = |value: &u64| std::ptr::eq(first[&(&*message.dest, *value)], message);
        let use_of = match message.delivered {
            None => "do not arrive",
            Some(_) if values.is_empty() => "carry no value",
            Some(_) if !message.dest.starts_with('n') => "go to a service",
            Some(_) if values.iter().any(is_first) => "bring a node a new value",
            Some(_) => "repeat known values",
        };
        *uses.entry(use_of).or_default() += 1;
    }
    uses
}

/// The messages between servers, without the network's duplicates.
fn between_servers(facts: &Facts) -> impl Iterator<Item = &Message> {
    let is_client = |name: &str| name.starts_with('c');
    let sent = facts.messages.iter().filter(|message| !message.duplicate);
    sent.filter(move |message| !is_client(&message.src) && !is_client(&message.dest))
}

/// Whether `text`, such as `4.2` or `under 0.1`, describes the ratio `count / of`.
fn is_share(text: &str, count: usize, of: usize) -> bool {
    let share = count as f64 / of as f64;
    match text {
        "under 0.1" => 0.0 < share && share < 0.1,
        _ => text.parse().is_ok_and(|stated: f64| stated > 0.0 && (share - stated).abs() < 0.051),
    }
}

/// The false statements about a missed target.
pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    lines_but(explained, |line| is_true(facts, explained, line))
}

/// Whether a sentence about a missed target is true, or `None` if it isn't recognised.
fn is_true(facts: &Facts, explained: &Explained, line: &str) -> Option<bool> {
    let heading = "Why servers exchanged {} messages per operation (the target is {})";
    let [per_operation, _] = scan(heading, &explained.heading)?;
    let (all, operations) = (between_servers(facts).count(), facts.operations.len());
    // For workloads with values, the cost is reported per value.
    let values = facts.of(facts.adds()).filter(|_| matches!(facts.workload, Broadcast | GSet));
    let (what, of) = match values.count() {
        0 => ("operations", operations),
        values => ("values", values),
    };
    let is_share = |text: &str, count: usize| is_share(text, count, of);

    if let Some([count, stated_total, stated_unit, each, _, types]) =
        scan("{} messages for {} {}, or {} per {}: {}", line)
    {
        let is_type = |part: &str| {
            let (each, kind) = part.rsplit_once(' ')?;
            let of_type = between_servers(facts).filter(|message| message.body["type"] == kind);
            Some(is_share(each, of_type.count()))
        };
        let per_operation: f64 = per_operation.parse().ok()?;
        let is_whole = (all as f64 / operations as f64 - per_operation).abs() < 0.0051;
        let is_count = [count, stated_total] == [all, of].map(|count| count.to_string());
        let are_types = parts(types).into_iter().all(|part| is_type(part) == Some(true));
        return Some(
            is_whole
                && is_count
                && what.starts_with(stated_unit)
                && is_share(each, all)
                && are_types,
        );
    }
    let (each, stated) = line.strip_prefix("of these ")?.split_once(", ")?;
    let uses = uses(facts);
    let is_use = |part: &str| {
        let mut uses = uses.iter();
        uses.any(|(what, count)| {
            part.strip_suffix(what).is_some_and(|each| is_share(each.trim_end(), *count))
        })
    };
    let stated = parts(stated);
    let are_all = stated.len() == uses.len() && stated.into_iter().all(is_use);
    Some(is_share(each, all) && are_all)
}

/// Splits a list such as `a, b and c` into its items.
fn parts(list: &str) -> Vec<&str> {
    list.split(", ").flat_map(|part| part.split(" and ")).collect()
}

/// Also sends each value to a service.
struct CallsAService;

impl Flaw for CallsAService {
    const MAX_ATTEMPTS: usize = 2;

    fn recipients(peers: &[String]) -> Vec<String> {
        peers.iter().cloned().chain(["lin-kv".to_owned()]).collect()
    }
}

#[test]
fn explanations_of_message_counts_are_true() {
    const BROADCAST: &str = "-w broadcast --node-count 5";
    let faults = "--nemesis partition --nemesis-interval 1 --latency 20 --loss 0.1 --duplicate 0.1";
    let faulty = &format!("{BROADCAST} {faults}");
    let stages = [
        (Program::of::<broadcast_3b::Server>(), BROADCAST, "repeat known values"),
        (Program::of::<broadcast_3b::Server>(), faulty, "do not arrive"),
        (Program::of::<broadcast_3c::Server>(), BROADCAST, "carry no value"),
        (Program::of::<broadcast_3c::Server>(), faulty, "do not arrive"),
        (Program::of::<Server<CallsAService>>(), BROADCAST, "go to a service"),
        (Program::of::<KeyPerNode<0>>(), "-w g-counter --node-count 3", "per operation"),
    ];
    for (stage, flags, words) in stages {
        let flags = format!("{flags} --rate 20 --time-limit 3 --max-msgs-per-op 1");
        let told = check(&stage, &flags, 1..=10);
        assert!(told.iter().any(|line| line.contains(words)), "{flags}: {told:#?}");
    }
}

#[test]
fn a_message_brings_a_new_value_even_if_its_duplicate_arrives_first() {
    let flags = "-w broadcast --node-count 5 --rate 20 --time-limit 1 --max-msgs-per-op 1 \
                 --duplicate 0.9 --latency 20 --latency-dist uniform";
    let told = check(&Program::of::<broadcast_3b::Server>(), flags, 1..=1);
    assert!(told.iter().any(|line| line.contains("4 bring a node a new value")), "{told:#?}");
}
