//! What an explanation keeps when there is too much to show, in any workload.

use serde_json::{Value as Json, json};
use world::workload::WorkloadKind::{Broadcast, Echo, TxnListAppend, TxnRwRegister, UniqueIds};

use super::{nouns, printed, then, transaction};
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
