//! What an explanation keeps when there is too much to show, in any workload.

use serde_json::{Value as Json, json};
use world::workload::WorkloadKind::{Broadcast, Echo, TxnListAppend, TxnRwRegister, UniqueIds};
use world::workload::set::MissingValue;

use super::{explain, nouns, printed, then, transaction};
use crate::checks::run::Run;
use crate::support::assert_contains;

#[test]
fn a_thousand_violations_of_one_kind_do_not_crowd_out_another() {
    let mut run = Run::new();
    (0..1_001).for_each(|key| transaction(&mut run, 0, json!([["r", key, 7]])));
    transaction(&mut run, 0, json!([["w", 2_000, 1], ["r", 2_000, 2]]));
    assert_eq!(nouns(&run, TxnRwRegister)[..2], ["unwritten value", "inconsistent read"]);
    let mut run = Run::new();
    (0..5).for_each(|value| run.broadcast_ok(value..value, 0));
    run.final_read_ok(10..11, 1, &[]);
    run.final_read_ok(12..13, 0, &[4]);
    assert_eq!(nouns(&run, Broadcast)[..3], ["lost value", "incomplete value", "lost value"]);
}

#[test]
fn long_lists_and_values_show_where_they_differ() {
    let mut run = Run::new();
    (1..=30).for_each(|element| transaction(&mut run, 0, json!([["append", 0, element]])));
    for missing in [15, 16] {
        let list: Vec<i64> = (1..=30).filter(|element| *element != missing).collect();
        transaction(&mut run, 0, json!([["r", 0, list]]));
    }
    let text = printed(&run, TxnListAppend);
    assert_contains(&text, "[1, 2, 3, … 11 more …, 15, … 11 more …, 28, 29, 30]");
    assert_contains(&text, "[1, 2, 3, … 11 more …, 16, … 11 more …, 28, 29, 30]");
    let long = |end: &str| json!("x".repeat(60) + end);
    let mut run = Run::new();
    then(&mut run, 0, "echo", long("ping"), long("pong"));
    ["xping", "xpong"].iter().for_each(|end| assert_contains(&printed(&run, Echo), end));
    let mut run = Run::new();
    for id in ["-1", "-1", "-2", "-2"] {
        then(&mut run, 0, "generate", Json::Null, long(id));
    }
    ["x-1", "x-2"].iter().for_each(|end| assert_contains(&printed(&run, UniqueIds), end));
}

#[test]
fn an_explanation_is_bounded() {
    let mut run = Run::new();
    for value in 0..1_100 {
        run.broadcast_ok(value..value, 0);
    }
    for node in 0..14 {
        let read = run.final_read_of(30_000, node, node as usize);
        // The last read returns some values, so that those don't count as lost.
        let found: Vec<usize> = if node == 13 { (0..20).collect() } else { vec![] };
        run.found(30_000, read, &found);
    }
    let explanation = explain(&run, Broadcast);
    assert_eq!(explanation.of::<MissingValue>().len(), 1_000);
    let value = &explanation.of::<MissingValue>()[0];
    assert_eq!((value.lacking.len(), value.more_lacking), (10, 4));
    let words = explanation.in_words(&[]);
    assert!(words.contains("it is also missing from 4 more nodes\n"), "{words}");
    let not_shown = "Not shown: 1078 lost values and 19 incomplete values; results.json explains the\n  \
                     first 1000\n";
    assert!(words.ends_with(not_shown), "{words}");
}

#[test]
fn omitted_explanations_are_counted_by_kind() {
    let mut run = Run::new();
    for value in 0..4 {
        run.broadcast_ok(value..value, 0);
    }
    let reads = [0, 1].map(|process| run.final_read(30_000, process));
    run.found(30_000, reads[0], &[]);
    run.found(30_000, reads[1], &[3]);
    let explanation = explain(&run, Broadcast);
    let words = explanation.in_words(&[]);
    assert!(words.ends_with("\nNot shown: 1 lost value; see results.json\n"), "{words}");
    assert_eq!(explanation.counts(0..2), "1 lost value and 1 incomplete value");
    assert_eq!(explanation.not_shown(4), None);
}
