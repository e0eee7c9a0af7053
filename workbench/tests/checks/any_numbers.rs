//! Checks and explanations never panic, whatever numbers the nodes send to clients, peers or
//! services.

use std::fmt::Write;
use std::io::Cursor;

use clap::ValueEnum;
use proptest::prelude::*;
use serde_json::{Value as Json, json};
use workbench::output::summary::summary;
use world::record::history::Value;
use world::workload::WorkloadKind::{
    self, Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnRwRegister,
    UniqueIds,
};

use crate::checks::run::{Run, nodes};

/// A 64-bit number: near zero, the minimum, the maximum, or arbitrary.
fn number() -> impl Strategy<Value = i64> {
    prop_oneof![4 => -3..12_i64, 1 => Just(i64::MIN), 1 => Just(i64::MAX), 1 => any::<i64>()]
}

/// A number as a node might write it, which may not fit in 64 bits.
fn text() -> impl Strategy<Value = String> {
    let wide = any::<i128>().prop_map(|number| number.to_string());
    let other = prop::sample::select(vec!["1e999", "-0.5", "1E2", "18446744073709551615"]);
    prop_oneof![8 => number().prop_map(|number| number.to_string()), 1 => wide, 1 => other.prop_map(str::to_owned)]
}

/// An operation's process, whether it is a read, its argument and its result.
type Operation = (u64, bool, i64, i64);

/// A message's source, destination and type, and two numbers for its body.
type Sent = (usize, usize, usize, String, String);

const ENDS: [&str; 5] = ["n0", "n1", "n2", "seq-kv", "lin-kv"];

fn journal(sent: &[Sent]) -> String {
    const TYPES: [&str; 7] = ["read", "read_ok", "write", "write_ok", "cas", "cas_ok", "count"];
    let mut journal = String::new();
    for (id, (src, dest, kind, one, two)) in sent.iter().enumerate() {
        let (src, dest, kind, time) = (ENDS[*src], ENDS[*dest], TYPES[*kind], id * 1_000_000);
        // A reply answers the request before it.
        let number = id / 2;
        writeln!(
            journal,
            r#"{{"id":{id},"src":"{src}","dest":"{dest}","sent":{time},"delivered":{time},"body":{{"type":"{kind}","key":"sum","value":{one},"from":{one},"to":{two},"delta":{two},"msg_id":{number},"in_reply_to":{number}}}}}"#
        )
        .unwrap();
    }
    journal
}

/// A run of `workload` in which the nodes return the numbers in `operations`.
fn run(workload: WorkloadKind, operations: &[Operation]) -> Run {
    let mut run = Run::new();
    let end = operations.len() as i64;
    for (ms, &(process, reads, argument, answered)) in (0..).zip(operations) {
        let answered = json!(answered);
        match workload {
            Echo => {
                let echo = run.invoke_json(ms, process, "echo", json!(argument));
                run.ok(ms, echo, answered);
            }
            UniqueIds => {
                let generate = run.invoke(ms, process, "generate", Value::None);
                run.ok(ms, generate, answered);
            }
            GCounter | PnCounter if reads => {
                let read = run.final_read(end, process);
                run.ok(end, read, answered);
            }
            GCounter | PnCounter => {
                let least = if workload == PnCounter { -5 } else { 0 };
                let delta = json!(argument.clamp(least, 4));
                let add = run.invoke_json(ms, process, "add", delta.clone());
                run.ok(ms, add, delta);
            }
            LinKv if reads => {
                let read = run.invoke_json(ms, process, "read", json!([0, null]));
                run.ok(ms, read, json!([0, answered]));
            }
            LinKv => {
                let write = run.invoke_json(ms, process, "write", json!([0, argument]));
                run.ok(ms, write, json!([0, argument]));
            }
            Broadcast | GSet if reads => {
                let read = run.final_read(end, process);
                run.returned(end, read, [answered, json!(0), Json::Null]);
            }
            Broadcast => run.broadcast_ok(ms..ms, process),
            GSet => {
                let add = run.invoke_json(ms, process, "add", json!(ms));
                run.ok(ms, add, json!(ms));
            }
            Kafka if reads => {
                let poll = run.invoke_json(ms, process, "poll", json!([["poll"]]));
                run.ok(ms, poll, json!([["poll", {"1": [[answered, argument]]}]]));
            }
            Kafka => {
                let send = run.invoke_json(ms, process, "send", json!([["send", "1", ms]]));
                run.ok(ms, send, json!([["send", "1", [answered, ms]]]));
            }
            TxnRwRegister => {
                let txn = run.invoke_json(
                    ms,
                    process,
                    "txn",
                    json!([["r", 1, null], ["w", 1, argument]]),
                );
                run.ok(ms, txn, json!([["r", 1, answered], ["w", 1, argument]]));
            }
            TxnListAppend => {
                let txn =
                    run.invoke_json(ms, process, "txn", json!([["append", 1, ms], ["r", 1, null]]));
                run.ok(ms, txn, json!([["append", 1, ms], ["r", 1, [answered, ms]]]));
            }
        }
    }
    run
}

proptest! {
    #[test]
    fn no_number_makes_a_check_or_an_explanation_panic(
        operations in prop::collection::vec((0..3_u64, any::<bool>(), number(), number()), 0..12),
        sent in prop::collection::vec((0..5_usize, 0..5_usize, 0..7_usize, text(), text()), 0..24),
    ) {
        let journal = journal(&sent);
        for &workload in WorkloadKind::value_variants() {
            let run = run(workload, &operations);
            let results = run.check(workload);
            let explanation = results.explain(&nodes(), &run.history, Cursor::new(&journal)).unwrap();
            // Formatting does arithmetic too.
            let words = summary(&results, &[]) + &explanation.in_words(&[]);
            let files = results.to_edn().to_string() + &explanation.to_json().to_string();
            prop_assert!(!words.is_empty() && !files.is_empty());
        }
    }
}
