//! Checks the explanations of wrong sums.

use std::collections::{BTreeMap, BTreeSet};

use known_bad::counters::{
    AtService, Forgets, ForwardsOnce, ForwardsTwice, Gossiper, OneTooMany, ReadsThePast,
    ReadsThenWrites,
};
use known_bad::totals::KeyPerNode;
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use world::time::Time;

use super::journal::{Answer, Facts, Message};
use super::{Explained, check};

/// An operation that a service executed for a node.
struct Done {
    id: u64,
    node: String,
    service: String,
    key: String,
    kind: &'static str,
    value: i64,
    started: i64,
    at: i64,
    replied: Option<i64>,
}

/// Every request that arrived at a service, in order.
fn done(facts: &Facts) -> Vec<Done> {
    let requests = facts.messages.iter().filter(|message| message.dest.ends_with("-kv"));
    let done = requests.filter_map(|request| {
        let is_reply = |reply: &&Message| {
            (&reply.dest, &reply.src) == (&request.src, &request.dest)
                && reply.body["in_reply_to"] == request.body["msg_id"]
                && Some(reply.sent) == request.delivered
        };
        let reply = facts.messages.iter().find(is_reply)?;
        let (kind, value) = match (reply.body["type"].as_str()?, &request.body["type"]) {
            ("read_ok", _) => ("read", &reply.body["value"]),
            ("write_ok", _) => ("write", &request.body["value"]),
            // seq-kv may evaluate a cas that changes nothing against a stale state.
            ("cas_ok", _) if request.body["from"] == request.body["to"] => ("nothing", &Json::Null),
            ("cas_ok", _) => ("cas", &request.body["to"]),
            (_, asked) if asked == "read" => ("read", &Json::Null),
            _ => ("refused", &Json::Null),
        };
        Some(Done {
            id: request.id,
            node: request.src.clone(),
            service: request.dest.clone(),
            key: request.body["key"].to_string(),
            kind,
            value: value.as_i64().unwrap_or(0),
            started: request.sent.nanos(),
            at: request.delivered?.nanos(),
            replied: reply.delivered.map(Time::nanos),
        })
    });
    let mut done: Vec<Done> = done.collect();
    // A node ignores the later reply to a duplicated request.
    for index in 0..done.len() {
        let copies = done.iter().filter(|copy| copy.id == done[index].id);
        if copies.filter_map(|copy| copy.replied).min() != done[index].replied {
            done[index].replied = None;
        }
    }
    done
}

impl Done {
    fn is_change(&self) -> bool {
        ["write", "cas"].contains(&self.kind)
    }
}

/// The false statements about a wrong sum.
pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    let done = done(facts);
    let sum = &explained.facts;
    let value = sum["value"].as_i64().unwrap();
    let readers = sum["nodes"].as_array().unwrap();
    let readers: Vec<(&str, i64)> = readers
        .iter()
        .map(|reader| (reader[0].as_str().unwrap(), reader[1].as_i64().unwrap()))
        .collect();
    let mut wrong = vec![];
    for &(reader, answered) in &readers {
        let is_read = facts.of("read").any(|read| {
            let Some((at, Answer::One(Some(answer)))) = &read.answer else { return false };
            read.is_final && read.node == reader && at.nanos() == answered && *answer == value
        });
        if !is_read {
            wrong.push(format!("{reader} returned {value} at {answered}"));
        }
        for clue in sum["clues"].as_array().unwrap() {
            if !is_true(facts, &done, (reader, answered, value), clue) {
                wrong.push(clue.to_string());
            }
        }
    }
    let acknowledged: i64 = facts.of("add").filter(|add| add.answer.is_some()).map(delta).sum();
    let in_doubt = facts.of("add").any(|add| add.answer.is_none());
    let off = sum["off-by"].as_i64().unwrap();
    if !in_doubt && value - off != acknowledged {
        wrong.push(format!("it is {off} off"));
    }
    wrong
}

fn delta(add: &super::journal::Operation) -> i64 {
    add.argument.as_ref().and_then(Json::as_i64).unwrap_or(0)
}

fn is_true(
    facts: &Facts,
    done: &[Done],
    (reader, answered, returned): (&str, i64, i64),
    clue: &Json,
) -> bool {
    let text = |name: &str| clue[name].as_str().unwrap_or_else(|| panic!("{name} in {clue}"));
    let number = |name: &str| clue[name].as_i64().unwrap_or_else(|| panic!("{name} in {clue}"));
    // A key's value at a given time, the node that wrote it, and the time of that write.
    let held = |service: &str, key: &str, at: i64, before: Option<&Done>| {
        let mut held = (0, "", i64::MIN);
        let until = before.map_or(done.len(), |before| {
            done.iter().position(|done| std::ptr::eq(done, before)).unwrap()
        });
        for change in done[..until].iter().filter(|done| done.is_change() && done.at <= at) {
            if (&*change.service, &*change.key) == (service, key)
                && (change.value != held.0 || held.1.is_empty())
            {
                held = (change.value, &change.node, change.at);
            }
        }
        held
    };
    let has_add = |node: &str, delta_added: i64, at: i64| {
        facts.of("add").find(|add| {
            let acknowledged = add.answer.as_ref().is_some_and(|(time, _)| time.nanos() == at);
            let is_asked = clue["asked"].as_i64().is_none_or(|asked| asked == add.started.nanos());
            add.node == node && delta(add) == delta_added && acknowledged && is_asked
        })
    };
    let deltas = |from: &str, to: &str| {
        let sent = facts.messages.iter().filter(move |sent| sent.src == from && sent.dest == to);
        sent.filter(|sent| sent.body["delta"].is_i64()).collect::<Vec<_>>()
    };
    let arrived = |sent: &Message| sent.delivered.filter(|at| at.nanos() <= answered);
    match text("clue") {
        "altered" => {
            let final_reads = facts.of("read").filter(|read| read.node == reader && read.is_final);
            let asked = final_reads.map(|read| read.started.nanos()).min().unwrap();
            let reads = done.iter().filter(|done| done.node == reader && done.kind == "read");
            let reads = reads.filter(|read| read.replied.is_some_and(|at| at <= answered));
            // Each key's reads for a final read or, if the node made none, each key's last read.
            let any_fresh = reads.clone().any(|read| read.started >= asked);
            let mut used: BTreeMap<&str, Vec<&Done>> = BTreeMap::new();
            for read in reads.clone() {
                let mut of_key = reads.clone().filter(|other| other.key == read.key);
                if read.started >= asked
                    || !any_fresh && of_key.all(|other| other.started <= read.started)
                {
                    used.entry(&read.key).or_default().push(read);
                }
            }
            let mut sums = BTreeSet::from([0]);
            for reads in used.values() {
                let with_each_read = |sum: i64| reads.iter().map(move |read| sum + read.value);
                sums = sums.into_iter().flat_map(with_each_read).collect();
            }
            sums.contains(&number("read"))
                && used.values().flatten().any(|read| read.replied == Some(number("at")))
                && returned == number("returned")
        }
        "disregarded" => {
            let forwarded = |is_by_name: bool| -> i64 {
                let mut names = BTreeSet::new();
                let all = facts.messages.iter().filter(|sent| {
                    sent.dest == reader && sent.src.starts_with('n') && arrived(sent).is_some()
                });
                let all = all.filter(|sent| sent.body["delta"].is_i64());
                let new = all.filter(|sent| {
                    let name = (&sent.src, sent.body["name"].to_string());
                    names.insert(name) || !is_by_name || sent.body["name"].is_null()
                });
                new.map(|sent| sent.body["delta"].as_i64().unwrap()).sum()
            };
            let own = || facts.of("add").filter(|add| add.node == reader);
            let is_certain = own().all(|add| add.answer.is_some());
            let asked = own().map(delta).sum::<i64>().to_string();
            [forwarded(false), forwarded(true)].contains(&number("told"))
                && returned == number("returned")
                && (!is_certain || asked == text("asked"))
        }
        "overwritten" => {
            // After a pause, a node may write the same value several times in one instant.
            let mut writes = done.iter().filter(|done| {
                done.node == text("node")
                    && done.service == text("service")
                    && (done.at, done.value) == (number("at"), number("wrote"))
                    && done.kind == "write"
            });
            writes.any(|write| {
                let (value, by, since) = held(text("service"), &write.key, write.at, Some(write));
                let had_read = done.iter().any(|done| {
                    (&done.node, &done.key, done.kind) == (&write.node, &write.key, "read")
                        && (done.started, done.value) == (number("read-at"), number("read"))
                        && done.replied.is_some_and(|replied| replied <= write.started)
                });
                // The written value must be the value that the node read, plus one of the node's adds.
                let mut own = facts.of("add").filter(|add| add.node == write.node);
                let is_add = own.any(|add| number("read") + delta(add) == write.value);
                (value, by, since) == (number("value"), text("by"), number("by-at"))
                    && had_read
                    && is_add
            })
        }
        "unstored" => {
            let Some(add) = has_add(text("node"), number("delta"), number("at")) else {
                return false;
            };
            let meanwhile = |done: &&Done| {
                done.node == text("node")
                    && done.service == text("service")
                    && (number("asked")..=number("at")).contains(&done.at)
            };
            let mut meanwhile = done.iter().filter(meanwhile);
            let is_rejected = clue["refused"].as_i64().is_none_or(|at| {
                let mut rejected = done.iter().filter(|done| done.kind == "refused");
                rejected.any(|done| done.node == text("node") && done.at == at)
            });
            add.started.nanos() == number("asked")
                && !meanwhile.any(|done| done.is_change())
                && is_rejected
        }
        "miscounted" => {
            let (node, to) = (text("node"), text("to"));
            let added: i64 = if to.ends_with("-kv") {
                let own = done.iter().filter(|done| done.node == node && done.service == to);
                // A server that has the key "sum" writes other keys only to make its reads fresh.
                let is_sum = |done: &Done| done.key == r#""sum""#;
                let has_sum = done.iter().any(is_sum);
                let own = own.filter(|done| done.is_change() && is_sum(done) == has_sum);
                own.map(|done| done.value - held(to, &done.key, done.at, Some(done)).0).sum()
            } else {
                let all: Vec<_> =
                    deltas(node, to).into_iter().filter(|sent| arrived(sent).is_some()).collect();
                let sum = all.iter().map(|sent| sent.body["delta"].as_i64().unwrap()).sum();
                let mut names = BTreeSet::new();
                let named = all.iter().filter(|sent| names.insert(sent.body["name"].to_string()));
                let named = named.map(|sent| sent.body["delta"].as_i64().unwrap()).sum();
                if sum == number("added") { sum } else { named }
            };
            let own = || facts.of("add").filter(|add| add.node == node);
            let is_certain = own().all(|add| add.answer.is_some());
            let asked: i64 = own().map(delta).sum();
            added == number("added") && (!is_certain || asked.to_string() == text("asked"))
        }
        "dropped" => deltas(text("node"), reader).into_iter().any(|sent| {
            let ended = sent.dropped.or(sent.lost).or(sent.missed).map(Time::nanos);
            sent.sent.nanos() == number("sent")
                && sent.body["delta"] == clue["delta"]
                && sent.delivered.is_none_or(|at| at.nanos() > answered)
                && ended == clue["at"].as_i64()
        }),
        "untold" => {
            let add = has_add(text("node"), number("delta"), number("at"));
            let Some(add) = add else { return false };
            let mut forwarded = facts.messages.iter().filter(|sent| sent.dest == reader);
            let was_forwarded = forwarded.any(|sent| {
                sent.src.starts_with('n')
                    && !sent.body["delta"].is_null()
                    && sent.sent >= add.started
                    && arrived(sent).is_some()
            });
            !was_forwarded && text("to") == reader
        }
        "told-twice" => {
            let forwarded = deltas(text("node"), reader);
            let was_forwarded = |at: i64| {
                forwarded.iter().find(|sent| {
                    sent.body["delta"] == clue["delta"]
                        && sent.delivered.is_some_and(|delivered| delivered.nanos() == at)
                })
            };
            let (Some(_), Some(again)) =
                (was_forwarded(number("first")), was_forwarded(number("at")))
            else {
                return false;
            };
            let until =
                forwarded.iter().filter(|sent| sent.sent <= again.sent && sent.delivered.is_some());
            let forwarded: i64 = until.map(|sent| sent.body["delta"].as_i64().unwrap()).sum();
            let own = facts.of("add").filter(|add| add.node == text("node"));
            forwarded > own.filter(|add| add.started <= again.sent).map(delta).sum()
        }
        "stale" => {
            let own = done.iter().filter(|done| {
                done.node == reader && done.service == text("service") && done.key == text("key")
            });
            let own = own.filter(|done| {
                !["refused", "nothing"].contains(&done.kind)
                    && done.replied.is_some_and(|replied| replied <= answered)
            });
            let (value, at, wrote) = (number("value"), number("at"), clue["wrote"] == true);
            let is_quoted =
                |done: &Done| (done.value, done.at, done.is_change()) == (value, at, wrote);
            let Some(quoted) = own.clone().find(|done| is_quoted(done)) else { return false };
            let is_last = own.clone().all(|done| done.started <= quoted.started);
            let mut final_reads =
                facts.of("read").filter(|read| read.node == reader && read.is_final);
            let is_for_a_final_read =
                final_reads.any(|read| read.started.nanos() <= quoted.started);
            let (newest, _, since) = held(text("service"), text("key"), answered, None);
            (is_last || !wrote && is_for_a_final_read)
                && newest != value
                && (newest, since) == (number("newest"), number("since"))
        }
        "went-back" => {
            let is_it = facts.of("read").any(|read| {
                let Some((at, Answer::One(Some(answer)))) = &read.answer else { return false };
                read.node == reader && *answer == number("value") && at.nanos() == number("at")
            });
            is_it && number("value") > returned && facts.of("add").all(|add| delta(add) >= 0)
        }
        "cut-off" => {
            let sent = facts.messages.iter().filter(|sent| sent.src == text("node"));
            let sent = sent.filter(|sent| sent.dest == reader && sent.delivered.is_some());
            let last = sent.map(|sent| sent.sent.nanos()).max();
            let since = facts.of("add").filter(|add| add.node == text("node"));
            let since =
                since.filter(|add| add.answer.is_some() && Some(add.started.nanos()) > last);
            last == clue["last"].as_i64() && since.map(delta).sum::<i64>() == number("sum")
        }
        _ => false,
    }
}

const COUNTER: &str = "-w g-counter --node-count 3 --rate 30 --time-limit 3";

fn sentences(program: Program, flags: &str) -> Vec<String> {
    check(&program, &format!("{COUNTER} {flags}"), 1..=20)
}

#[test]
fn no_lost_update_is_reported_if_each_node_has_its_own_key() {
    let left_out = sentences(Program::of::<KeyPerNode<1>>(), "");
    let is_about = |words: &str| left_out.iter().any(|line| line.contains(words));
    assert!(is_about("final read"), "{left_out:#?}");
    assert!(!is_about("was lost") && !is_about("had written nothing"), "{left_out:#?}");

    let stale = sentences(Program::of::<KeyPerNode<0>>(), "");
    let stale: Vec<_> = stale.iter().filter(|line| !line.contains("final read")).collect();
    assert!(
        !stale.is_empty() && stale.iter().all(|line| line.contains("'s read of")),
        "{stale:#?}"
    );
}

#[test]
fn explanations_of_a_counter_in_a_service_are_true() {
    let lost = sentences(Program::of::<AtService<ReadsThenWrites>>(), "");
    assert!(lost.iter().any(|line| line.ends_with("was lost")), "{lost:#?}");
    let stale = sentences(Program::of::<AtService<ReadsThePast>>(), "");
    assert!(stale.iter().any(|line| line.contains("the key has held")), "{stale:#?}");
}

/// Both servers return exactly what they read.
#[test]
fn a_stale_read_is_found_if_a_node_reads_for_several_clients_at_once() {
    for program in [Program::of::<AtService<ReadsThePast>>(), Program::of::<KeyPerNode<0>>()] {
        let lines = sentences(program, "--concurrency 4n");
        let mut clues = lines.iter().filter(|line| !line.contains("final read"));
        assert!(!lines.is_empty() && clues.all(|line| line.contains("has held")), "{lines:#?}");
    }
}

#[test]
fn explanations_of_a_gossiped_counter_are_true() {
    let once = sentences(
        Program::of::<Gossiper<ForwardsOnce>>(),
        "--nemesis partition --nemesis-interval 1",
    );
    assert!(once.iter().any(|line| line.contains("a partition dropped it at")), "{once:#?}");
    let twice = sentences(Program::of::<Gossiper<ForwardsTwice>>(), "--latency 300");
    assert!(twice.iter().any(|line| line.contains("and again at")), "{twice:#?}");
    sentences(Program::of::<Gossiper<Forgets>>(), "--nemesis partition --nemesis-interval 1");
    let too_many = sentences(Program::of::<Gossiper<OneTooMany>>(), "");
    assert!(
        !too_many.is_empty() && too_many.iter().all(|line| line.contains("final read")),
        "{too_many:#?}"
    );
}
