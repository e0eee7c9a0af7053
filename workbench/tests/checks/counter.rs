//! The rules of the counters and of the grow-only set.

use serde_json::{Value as Json, json};
use workbench::output::summary::summary;
use world::checker::Verdict::{self, Invalid, Unknown, Valid};
use world::record::history::{Failure, Value};
use world::record::value_set::ValueSet;
use world::time::Time;
use world::workload::WorkloadKind::{GCounter, GSet, PnCounter};
use world::workload::counter::CounterResults;
use world::workload::{Results, WorkloadKind};

use crate::checks::run::Run;

/// A process adds `delta` successfully.
pub fn add(run: &mut Run, ms: i64, process: u64, delta: i64) {
    let add = run.invoke_json(ms, process, "add", json!(delta));
    run.ok(ms + 1, add, json!(delta));
}

/// A process adds `delta`, with an unknown outcome.
pub fn add_in_doubt(run: &mut Run, ms: i64, process: u64, delta: i64) {
    let add = run.invoke_json(ms, process, "add", json!(delta));
    run.info(ms + 1, add, Failure::Timeout);
}

/// A final read at `node` returns `value`.
pub fn final_read(run: &mut Run, node: u64, value: i64) {
    let read = run.final_read(30_000, node);
    run.ok(30_001, read, json!(value));
}

fn verdict(run: &Run, workload: WorkloadKind) -> Verdict {
    run.check(workload).guarantee_verdict()
}

fn workload(results: &Results) -> String {
    results.workload.to_edn().to_string()
}

#[test]
fn every_final_read_must_be_the_sum_of_the_acknowledged_adds() {
    let mut run = Run::new();
    add(&mut run, 0, 0, 4);
    add(&mut run, 10, 1, 0);
    add(&mut run, 20, 2, 3);
    for node in 0..3 {
        final_read(&mut run, node, 7);
    }
    let results = run.check(GCounter);
    assert_eq!(results.verdict, Valid);
    let expected = "{:valid? true, :errors nil, :final-reads (7 7 7), :acceptable ([7 7])}";
    assert_eq!(workload(&results), expected);

    final_read(&mut run, 1, 4);
    let results = run.check(GCounter);
    assert_eq!(results.verdict, Invalid, "one wrong node suffices");
    let expected = "{:valid? false, :errors (#jepsen.history.Op{:index 13, :time 30001000000, \
                    :type :ok, :process 1, :f :read, :value 4, :final? true}), \
                    :final-reads (7 7 7 4), :acceptable ([7 7])}";
    assert_eq!(workload(&results), expected);
}

#[test]
fn each_read_may_include_or_omit_an_indeterminate_add() {
    let run = |reads: [i64; 2]| {
        let mut run = Run::new();
        add(&mut run, 0, 0, 5);
        add_in_doubt(&mut run, 10, 1, 1);
        add_in_doubt(&mut run, 20, 2, -3);
        (0..).zip(reads).for_each(|(node, value)| final_read(&mut run, node, value));
        run
    };
    assert_eq!(verdict(&run([2, 6]), PnCounter), Valid, "they need not agree");
    assert_eq!(verdict(&run([3, 5]), PnCounter), Valid);
    assert_eq!(verdict(&run([5, 4]), PnCounter), Invalid);
    assert_eq!(verdict(&run([5, 7]), PnCounter), Invalid);
    let results = run([2, 6]).check(PnCounter);
    let expected = "{:valid? true, :errors nil, :final-reads (2 6), :acceptable ([2 3] [5 6])}";
    assert_eq!(workload(&results), expected);
}

#[test]
fn final_reads_are_listed_in_the_order_of_their_completion() {
    let mut run = Run::new();
    add_in_doubt(&mut run, 0, 0, 4);
    let reads = [0, 1].map(|process| run.final_read(30_000, process));
    run.ok(30_001, reads[1], json!(4));
    run.ok(30_002, reads[0], json!(0));
    let results = run.check(GCounter);
    let results = results.workload.downcast::<CounterResults>().unwrap();
    assert_eq!(results.final_reads, [4, 0]);
}

#[test]
fn only_successful_final_reads_are_checked() {
    let mut run = Run::new();
    add(&mut run, 0, 0, 4);
    let read = run.invoke_json(10, 1, "read", Json::Null);
    run.ok(11, read, json!(-100));
    assert_eq!(verdict(&run, GCounter), Valid);
    let read = run.final_read(30_000, 0);
    run.info(30_001, read, Failure::Timeout);
    let results = run.check(GCounter);
    assert_eq!(results.verdict, Valid);
    let results = results.workload.downcast::<CounterResults>().unwrap();
    assert!(results.final_reads.is_empty());
    assert_eq!(verdict(&Run::new(), GCounter), Valid, "nothing is the sum of nothing");
}

#[test]
fn a_set_is_checked_like_a_broadcast() {
    let mut run = Run::new();
    for element in 0..2 {
        let add = run.invoke_json(0, element, "add", json!(element));
        run.ok(1, add, json!(element));
    }
    assert_eq!(verdict(&run, GSet), Unknown, "no read");
    let read = run.final_read(30_000, 0);
    let set = ValueSet::new([json!(0)], 2);
    run.history.complete(read, Time::from_millis(30_001), Ok(Value::Set(set)));
    let results = run.check(GSet);
    assert_eq!(results.verdict, Invalid);
    let words = summary(&results, &[]);
    assert!(words.contains("Values          2: 1 stable (0 of them stale), 1 lost"), "{words}");
    assert!(words.contains("Incomplete      n0's final read is missing 1 value: 1"), "{words}");
}
