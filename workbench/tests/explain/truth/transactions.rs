//! Checks the explanations of transactions against the requests and replies in the journal.

use serde_json::Value as Json;
use world::workload::WorkloadKind::TxnRwRegister;

use super::journal::{Call, Facts};
use super::{Explained, check, lines_but, names, scan};
use crate::explain::chance;

/// All transactions of a run, and the ones that an explanation calls `T1`, `T2`, …
struct Story<'a> {
    all: &'a [Call<'a>],
    named: Vec<&'a Call<'a>>,
}

pub fn untrue(facts: &Facts, explained: &Explained) -> Vec<String> {
    let all = facts.calls("txn");
    let named = explained.facts["transactions"].as_array().unwrap().iter().map(|named| {
        let is_it = |call: &&Call| {
            let is_there =
                named["node"] == *call.request.dest && named["asked"] == call.request.sent.nanos();
            is_there
                && named["did"] == Json::from(did(call))
                && (named["outcome"] == "ok") == call.result().is_some()
        };
        all.iter().find(is_it).ok_or_else(|| format!("there is no {named}"))
    });
    let story = match named.collect() {
        Ok(named) => Story { all: &all, named },
        Err(missing) => return vec![missing],
    };
    lines_but(explained, |line| was_dropped(facts, explained, line).or_else(|| story.holds(line)))
}

/// Checks a sentence about a write whose message didn't arrive.
fn was_dropped(facts: &Facts, explained: &Explained, line: &str) -> Option<bool> {
    let [sent, src, quote, dest, why, key, value, _] = scan(
        "At {}, {} sent {} to {}, but {}. No message with key {} and value {} reached {} in time",
        line,
    )?;
    let write = format!(",{key},{value}]");
    let mut copies = facts.messages.iter().filter(|message| {
        message.src.starts_with('n')
            && message.dest == dest
            && message.body.to_string().contains(&write)
    });
    let is_dropped = copies.clone().any(|copy| {
        let fate = match why {
            "a partition dropped it" => copy.dropped,
            "the network lost it" => copy.lost,
            _ => copy.missed,
        };
        let is_quoted = copy.body.to_string().starts_with(quote.split('…').next().unwrap_or(quote));
        copy.src == src && copy.sent.to_string() == sent && is_quoted && fate.is_some()
    });

    let read = match explained.facts["anomaly"].as_str()? {
        "diverged" => facts.operations.iter().find(|operation| operation.is_final)?.started.nanos(),
        _ => explained.facts["transactions"][0]["asked"].as_i64()?,
    };
    Some(is_dropped && copies.all(|copy| copy.delivered.is_none_or(|at| at.nanos() > read)))
}

/// The steps of the reply if the transaction succeeded, and otherwise the steps of the request.
fn steps<'a>(call: &Call<'a>) -> &'a [Json] {
    call.result().unwrap_or(&call.request.body)["txn"].as_array().unwrap()
}

fn requested_steps<'a>(call: &Call<'a>) -> &'a [Json] {
    call.request.body["txn"].as_array().unwrap()
}

fn did(call: &Call) -> Vec<String> {
    steps(call).iter().map(|step| describe(step, call.result().is_some())).collect()
}

/// The steps, without the results of reads.
fn shape(steps: &[Json]) -> Vec<String> {
    steps.iter().map(|step| describe(step, false)).collect()
}

fn describe(step: &Json, is_answered: bool) -> String {
    let (key, value) = (&step[1], step[2].to_string().replace(',', ", "));
    match step[0].as_str() {
        Some("w") => format!("wrote key {key} = {value}"),
        Some("append") => format!("appended {value} to key {key}"),
        _ if is_answered => format!("read key {key} = {value}"),
        _ => format!("asked for key {key}"),
    }
}

/// The values that a transaction's request writes to a key, in order.
fn writes(call: &Call, key: &str) -> Vec<String> {
    let writes = requested_steps(call)
        .iter()
        .filter(|step| step[0] != "r" && step[1].as_u64() == key.parse().ok());
    writes.map(|step| step[2].to_string()).collect()
}

fn has_read(call: &Call, key: &str, value: &str) -> bool {
    did(call).contains(&format!("read key {key} = {value}"))
}

/// The elements of a list, or a single value.
fn elements(value: &str) -> Vec<&str> {
    value.trim_matches(['[', ']']).split(", ").filter(|element| *element != "null").collect()
}

impl Story<'_> {
    fn holds(&self, line: &str) -> Option<bool> {
        // `untrue` has already checked the transaction listings, and "another" transaction has no name to look up.
        if scan::<3>("T{}, n{}: {}", line).is_some_and(|[number, ..]| number.len() == 1)
            || line.contains("another ") && !line.contains("circle")
            || line.ends_with("another")
        {
            return Some(true);
        }
        self.of_final_reads(line)
            .or_else(|| self.of_an_order(line))
            .or_else(|| self.of_a_read(line))
            .or_else(|| self.of_several(line))
    }

    fn get(&self, name: &str) -> Option<&Call<'_>> {
        self.named.get(name.strip_prefix('T')?.parse::<usize>().ok()? - 1).copied()
    }

    fn wrote(&self, name: &str, key: &str, value: &str) -> Option<bool> {
        Some(writes(self.get(name)?, key).iter().any(|written| written == value))
    }

    /// Checks a sentence that starts like `T1 read key 5 = 2` and says what is wrong with that read.
    fn of_a_read(&self, line: &str) -> Option<bool> {
        let [name, key, rest] = scan("{} read key {} = {}", line)?;
        let reader = self.get(name)?;
        let end =
            if rest.starts_with('[') { rest.find(']')? + 1 } else { rest.find([',', ';', ' '])? };
        let (value, rest) = rest.split_at(end);
        let shown = elements(value);
        let is_so = if rest == ", which nobody had written" {
            let written: Vec<String> = self.all.iter().flat_map(|call| writes(call, key)).collect();
            shown.iter().any(|shown| written.iter().all(|written| written != shown))
        } else if let Some([writer, later]) =
            scan(", which {} overwrote with {}", rest).or_else(|| {
                scan(", without the {} that {} appended", rest)
                    .map(|[later, writer]| [writer, later])
            })
        {
            self.wrote(writer, key, later)? && !shown.contains(&later)
        } else if let Some([writer]) =
            scan(", and so did {}, which only then wrote that value", rest)
        {
            self.wrote(writer, key, value)? && has_read(self.get(writer)?, key, value)
        } else if let Some([writer]) = scan(", which {} wrote", rest) {
            self.wrote(writer, key, value)?
        } else if let Some([writer, element]) = scan(", where {} appended {}", rest) {
            self.wrote(writer, key, element)? && shown.contains(&element)
        } else if let Some([_, element, but]) = scan("; T2 {} {}, but {}", rest) {
            let is_last = writes(self.get("T2")?, key).last()? == element;
            let is_so = if but.ends_with(", a definite error") { self.get("T2")?.is_rejected() } else { !is_last };
            is_so && self.wrote("T2", key, element)? && shown.contains(&element)
        } else if let Some([expected]) =
            scan(", but its own earlier reads and writes imply {}", rest)
        {
            let own = steps(reader).iter().filter(|step| step[1].as_u64() == key.parse().ok());
            let own: Vec<String> = own.map(|step| step[2].to_string().replace(',', ", ")).collect();
            let expected = expected.trim_start_matches("a list that ends with ");
            let is_own = |element: &&str| own.iter().any(|value| elements(value).contains(element));
            expected != value && elements(expected).iter().all(is_own)
        } else if let Some([element]) = scan(", and appended {} only after that", rest) {
            let position_of = |words: String| did(reader).iter().position(|step| *step == words);
            shown.contains(&element)
                && position_of(format!("read key {key} = {value}"))?
                    < position_of(format!("appended {element} to key {key}"))?
        } else if let Some([repeated]) = scan(", which has {} more than once", rest) {
            names(repeated).iter().all(|one| shown.iter().filter(|other| *other == one).count() > 1)
        } else if let Some([who, other]) =
            scan(" and {} read {}: neither is a prefix of the other", rest)
        {
            let other_reader = if who == "also" { reader } else { self.get(who)? };
            has_read(other_reader, key, other)
                && shown.iter().zip(elements(other)).any(|(one, other)| *one != other)
        } else if rest
            .starts_with(", though T2 had written it, and this node could have known since")
        {
            shown.is_empty()
                && !writes(self.get("T2")?, key).is_empty()
                && self.is_before("T2", "T1")?
        } else {
            rest == "; its request overwrites that value, but its reply omits the write"
                && writes(reader, key).last()? != shown.last()?
                && steps(reader).len() != requested_steps(reader).len()
        };
        Some(is_so && has_read(reader, key, value))
    }

    fn is_before(&self, first: &str, next: &str) -> Option<bool> {
        Some(self.get(first)?.reply?.id < self.get(next)?.request.id)
    }

    /// Checks a sentence about why one transaction precedes another.
    fn of_an_order(&self, line: &str) -> Option<bool> {
        if let Some([first, next]) = scan("{} had ended before {} began", line) {
            return self.is_before(first, next);
        }
        if let Some([first, next]) =
            scan("The same client asked for {} first, and for {} once that had ended", line)
        {
            return Some(
                self.is_before(first, next)?
                    && self.get(first)?.request.src == self.get(next)?.request.src,
            );
        }
        let lists = |key: &str| -> Vec<String> {
            let read = format!("read key {key} = ");
            self.all
                .iter()
                .flat_map(did)
                .filter_map(|step| Some(step.strip_prefix(&read)?.to_owned()))
                .collect()
        };
        if let Some([lost, key]) = scan(
            "A lost write: the append of {} to key {} was acknowledged, but the list continued without it",
            line,
        ) {
            let writer = |value: &str| {
                self.all.iter().find(|call| writes(call, key).iter().any(|one| one == value))
            };
            let acknowledged = writer(lost).filter(|call| call.result().is_some())?.reply?.id;
            let is_later = |value| writer(value).is_some_and(|call| call.request.id > acknowledged);
            let lists = lists(key);
            let mut lists = lists.iter().map(|list| elements(list));
            return Some(lists.any(|list| !list.contains(&lost) && list.into_iter().any(is_later)));
        }
        if let Some([new, next, key, old, first]) = scan(
            "No read shows the {} that {} appended to key {}, so it counts as later than the {} of {}",
            line,
        ) {
            let is_shown = lists(key).iter().any(|list| elements(list).contains(&new));
            return Some(!is_shown && self.wrote(next, key, new)? && self.wrote(first, key, old)?);
        }
        if let Some([next, new, key, old, first]) =
            scan("{} appended {} to key {}, after the {} of {}", line)
        {
            let is_shown = lists(key).iter().any(|list| {
                elements(list).iter().skip_while(|one| **one != old).any(|one| *one == new)
            });
            return Some(is_shown && self.wrote(next, key, new)? && self.wrote(first, key, old)?);
        }
        // Whether a longest list omits `new` or, if the sentence doesn't say so, has it after `old`.
        let is_later = |key, old: &str, new: &str| {
            let lists = lists(key);
            let longest = lists.iter().map(|list| elements(list).len()).max();
            let mut lists =
                lists.iter().map(|list| elements(list)).filter(|list| Some(list.len()) == longest);
            lists.any(|list| match line.contains(" omits ") {
                true => !list.contains(&new),
                false => list.iter().skip_while(|one| **one != old).any(|one| *one == new),
            })
        };
        let appends = [
            "{} appended {} to key {}; according to the longest list that was read, that comes after the {} of {}",
            "{} appended {} to key {}; the longest list that was read omits it, so it counts as later than the {} of {}",
        ];
        if let Some([next, new, key, old, first]) = appends.iter().find_map(|form| scan(form, line))
        {
            return Some(
                is_later(key, old, new)
                    && self.wrote(next, key, new)?
                    && self.wrote(first, key, old)?,
            );
        }
        let reads = [
            "{} read key {} = {}; according to the longest list that was read, the {} of {} comes after this list's last element",
            "{} read key {} = {}; the longest list that was read omits the {} of {}, so it counts as later than this list's last element",
        ];
        if let Some([first, key, list, new, next]) = reads.iter().find_map(|form| scan(form, line))
        {
            let is_done = has_read(self.get(first)?, key, list) && self.wrote(next, key, new)?;
            return Some(is_done && is_later(key, elements(list).last()?, new));
        }
        let form = "{} wrote key {} = {}; that is the final value, so it counts as later than the {} of {}";
        if let Some([next, key, new, old, first]) = scan(form, line) {
            let stays =
                self.all.iter().any(|call| call.operation.is_final && has_read(call, key, new));
            return Some(stays && self.wrote(next, key, new)? && self.wrote(first, key, old)?);
        }
        let [next, key, new, old, first] = scan("{} wrote key {} = {}, over the {} of {}", line)?;
        Some(self.wrote(next, key, new)? && self.wrote(first, key, old)?)
    }

    /// Checks a sentence about what the final reads returned, or should have returned.
    fn of_final_reads(&self, line: &str) -> Option<bool> {
        let has_done = |name, step: &str| {
            let call = self.get(name)?;
            Some(
                did(call)
                    .into_iter()
                    .chain(requested_steps(call).iter().map(|step| describe(step, false)))
                    .any(|done| done == step),
            )
        };
        if let Some([writer, wrote, node, earlier, step]) =
            scan("{} {} at {}, after {} {} there", line)
        {
            let is_there =
                self.get(writer)?.request.dest == node && self.get(earlier)?.request.dest == node;
            return Some(
                is_there
                    && has_done(writer, wrote)?
                    && has_done(earlier, step)?
                    && self.is_before(earlier, writer)?,
            );
        }
        let (before, end) =
            line.split_once("; yet in the end, ").or_else(|| line.split_once("In the end, "))?;
        let mut is_so = before.is_empty() || self.get(&before[..2])?.result().is_some();
        if let Some([writer, step, then]) = scan("{} {}, and {}", before) {
            is_so &= has_done(writer, step)?
                && (then == "was acknowledged"
                    || has_done(writer, then.strip_prefix("after that ")?)?);
        }
        for part in end.replace(" returns ", " return ").split(", and ") {
            let (part, writer) = split(part, ", written by ");
            let [nodes, key, value] = scan("{} return key {} = {}", part)?;
            let returns = |node: &String| {
                self.all.iter().any(|call| {
                    call.operation.is_final
                        && call.request.dest == *node
                        && has_read(call, key, value)
                })
            };
            is_so &= names(nodes).iter().all(returns)
                && writer.map_or(Some(true), |writer| self.wrote(writer, key, value))?;
        }
        Some(is_so)
    }

    fn of_several(&self, line: &str) -> Option<bool> {
        if let Some([all, key, value, _]) = scan("{} each read key {} = {} and then {}", line) {
            let collides =
                |call: &Call| has_read(call, key, value) && !writes(call, key).is_empty();
            return Some(names(all).iter().all(|name| self.get(name).is_some_and(collides)));
        }
        let quoted = |steps: &[Json]| Json::from(steps).to_string().replace("],[", "], [");
        if let Some([request]) = scan("T1's request was {}", line) {
            // After a pause, several requests in one instant may get the same reply, and T1 is one of them.
            let identity = |call: &Call| (call.request.dest.clone(), call.request.sent, did(call));
            let mut alike =
                self.all.iter().filter(|call| identity(call) == identity(self.named[0]));
            return Some(alike.any(|call| request == quoted(requested_steps(call))));
        }
        if let Some([reply]) = scan("but its reply was {}", line) {
            let altered = self.named[0];
            return Some(
                reply == quoted(steps(altered))
                    && shape(requested_steps(altered)) != shape(steps(altered)),
            );
        }
        if let Some([node, _]) = scan("that reply matches another request, sent to {} at {}", line)
        {
            let mut others = self.all.iter().filter(|call| *call.request.dest == *node);
            return Some(
                others.any(|call| shape(requested_steps(call)) == shape(steps(self.named[0]))),
            );
        }
        if let Some([key, list]) =
            scan("key {} holds {}: T1, which had failed, appended the first, and T2 the last", line)
        {
            let list = elements(list);
            return Some(
                self.named[0].is_rejected()
                    && self.wrote("T1", key, list[0])?
                    && self.wrote("T2", key, list.last()?)?,
            );
        }
        if let Some([reader, writer]) =
            scan("{} returned many values, but none that {} had written", line)
        {
            let at = |node: &str| -> Vec<String> {
                self.all.iter().filter(|call| call.request.dest == node).flat_map(did).collect()
            };
            let read = at(reader);
            return Some(
                at(writer)
                    .iter()
                    .filter_map(|step| step.strip_prefix("wrote"))
                    .all(|value| !read.contains(&format!("read{value}"))),
            );
        }
        let [values, key] = scan(
            "The values {} of key {} follow each other in a circle: each was written by a transaction that had read another of them",
            line,
        )?;
        let values = names(values);
        Some(values.iter().all(|value| {
            let mut writers = self.all.iter().filter(|call| writes(call, key).contains(value));
            writers.any(|writer| {
                values.iter().any(|other| other != value && has_read(writer, key, other))
            })
        }))
    }
}

/// Splits `line` at `separator`, which may be absent.
fn split<'a>(line: &'a str, separator: &str) -> (&'a str, Option<&'a str>) {
    line.split_once(separator).map_or((line, None), |(before, after)| (before, Some(after)))
}

#[test]
fn a_write_that_a_partition_dropped_is_quoted() {
    let flags = "-w txn-rw-register --node-count 2 --rate 30 --time-limit 2 --final-reads \
                 --nemesis partition --nemesis-interval 1";
    let told = check(&chance::nodes(TxnRwRegister, 169), flags, 1..=3);
    assert!(told.iter().any(|line| line.contains("but a partition dropped it")), "{told:#?}");
}
