//! The explanations of broadcasts and sets. `missing_values.rs` tests what they say about messages.

use serde_json::json;
use workbench::output::seed_outcome::{PartitionOutcome, SeedOutcome};
use workbench::output::tally::Tally;
use world::checker::Verdict;
use world::network::partition::PartitionShape;
use world::record::measurements::LivenessDemand;
use world::time::Time;
use world::workload::WorkloadKind::{Broadcast, GSet};

use super::{printed, printed_with, restart};
use crate::checks::run::Run;
use crate::support::{assert_contains, unwrapped};

#[test]
fn a_later_kill_of_the_reader_is_shown_if_a_value_may_have_arrived_encoded() {
    let mut run = Run::new();
    run.broadcast_ok(0..1, 0);
    restart(&mut run, 1_000, "n1");
    run.final_read_ok(9_000..9_001, 1, &[]);
    let journal =
        r#"{"id":0,"src":"n0","dest":"n1","sent":5,"delivered":5,"body":{"data":"WzBd"}}"#;
    assert_contains(&printed_with(&run, Broadcast, journal), "n1 was killed at 1.000 s");
}

#[test]
fn values_read_too_early_are_distinguished_from_values_never_sent() {
    for (workload, f, done) in [(Broadcast, "broadcast", "broadcast"), (GSet, "add", "added")] {
        let mut run = Run::new();
        let read = run.read(0, 0);
        run.returned(1, read, [json!(0), json!(1)]);
        let add = run.invoke_json(2, 0, f, json!(0));
        run.acknowledge(3, add);
        let printed = printed(&run, workload);
        assert_contains(&printed, &format!("n0 returned values before they were {done}: 0 n0"));
        assert_contains(&printed, &format!("n0 returned values that were never {done}: 1 "));
    }
}

#[test]
fn the_summary_says_why_fewer_values_are_lost_than_missing() {
    let mut run = Run::new();
    (0..3).for_each(|ms| run.broadcast_ok(ms..ms, 0));
    run.final_read_ok(10..11, 1, &[]);
    run.final_read_ok(12..13, 2, &[0, 1]);
    let words = "3 values are missing from some node; Maelstrom counts as lost only the 1 missing from the \
                 run's last read";
    assert_contains(&printed(&run, Broadcast), words);
}

#[test]
fn a_liveness_check_does_not_hide_the_broadcast_values() {
    let mut run = Run::new();
    let majority = vec!["n0".to_owned(), "n1".to_owned()];
    run.history.record(Time::ZERO, LivenessDemand { majority, seconds: 5.0, node: None });
    run.broadcast_ok(1..2, 0);
    let results = run.check(Broadcast);
    assert!(results.to_edn().to_string().contains(":liveness "));
    assert!(results.workload.values().is_some());
    assert!(results.workload.operation().is_some());
}

#[test]
fn a_route_around_a_partition_is_credited_only_if_partitions_explain_the_failures() {
    let outcome = |verdict: Verdict, lost, kills, dropped| SeedOutcome {
        outcome: verdict.into(),
        verdict: Some(verdict),
        lost,
        kills,
        partitions: vec![PartitionOutcome {
            shape: PartitionShape::MajoritiesRing,
            sides: String::new(),
            from: Time::ZERO,
            until: None,
            dropped,
            delivered_before_heal: dropped,
        }],
        ..SeedOutcome::default()
    };
    for (lost, kills, dropped, is_credited) in
        [(1, 0, 5, true), (1, 1, 5, false), (0, 0, 5, false), (1, 0, 0, false)]
    {
        let mut tally = Tally::default();
        tally.add(outcome(Verdict::Invalid, lost, kills, dropped));
        tally.add(outcome(Verdict::Valid, 0, kills, 5));
        let summary = unwrapped(&tally.closing_rows(&"-w broadcast".parse().unwrap()));
        assert_eq!(summary.contains("around the partition"), is_credited, "{summary}");
    }
}
