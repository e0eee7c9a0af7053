//! The summary that is printed at the end of a run.

use std::io;

use insta::assert_snapshot;
use serde_json::json;
use workbench::output::summary::summary;
use world::checker::Verdict;
use world::record::history::{Failure, Value};
use world::workload::WorkloadKind::{Broadcast, Echo, GCounter, LinKv, UniqueIds};
use world::workload::{Tile, WorkloadKind};

use crate::checks::examples;
use crate::checks::run::{Run, nodes};

#[test]
fn valid_summaries_match_the_snapshot() {
    let echo = summary(&examples::valid_echo().check(Echo), &[]);
    let unique_ids = summary(&examples::valid_unique_ids().check(UniqueIds), &[]);
    let broadcast = summary(&examples::valid_broadcast().check(Broadcast), &[]);
    let counter = summary(&examples::valid_counter().check(GCounter), &[]);
    assert_snapshot!(format!("{echo}\n{unique_ids}\n{broadcast}\n{counter}"));
}

#[test]
fn invalid_summaries_match_the_snapshot() {
    let echo = summary(&examples::invalid_echo().check(Echo), &[]);
    let unique_ids = summary(&examples::invalid_unique_ids().check(UniqueIds), &[]);
    let broadcast = summary(&examples::invalid_broadcast().check(Broadcast), &[]);
    let counter = summary(&examples::invalid_counter().check(GCounter), &[]);
    assert_snapshot!(format!("{echo}\n{unique_ids}\n{broadcast}\n{counter}"));
}

#[test]
fn a_large_cluster_does_not_get_a_row_for_every_node() {
    let mut run = Run::new();
    run.broadcast_ok(100..101, 0);
    for node in 0..14 {
        let read = run.final_read_of(200, node as u64, node);
        run.returned(200, read, [json!(99)]);
    }
    let summary = summary(&run.check(Broadcast), &[]);
    for (row, rest) in [("is missing 1 value", "4 more nodes"), ("never broadcast", "4 more lines")]
    {
        assert_eq!(summary.matches(row).count(), 10, "{summary}");
        assert!(summary.contains(rest), "{summary}");
    }
}

#[test]
fn odd_reads_are_reported_and_do_not_change_the_verdict() {
    let mut run = Run::new();
    for _ in 0..4 {
        run.broadcast_ok(100..101, 0);
    }
    let read = run.final_read(200, 1);
    run.returned(201, read, (0..4).chain([3, 1, 1, 99]).map(|value| json!(value)));
    let read = run.final_read(300, 0);
    let odd = [json!("2"), json!(3.0), json!("4"), json!("x"), json!(-7), json!(null)];
    run.returned(301, read, (0..4).map(|value| json!(value)).chain(odd));
    let results = run.check(Broadcast);
    assert_eq!(results.verdict, Verdict::Valid);
    let words = [
        "Odd reads       n0 returned values that are not integers: 3.0, \"2\"\n",
        "                n0 returned values that were never broadcast: null, -7, \"4\", \"x\"\n",
        "                n1 returned values that were never broadcast: 99\n",
        "                n1 returned duplicates in one read: 1, 3\n",
    ];
    let summary = summary(&results, &[]);
    assert!(summary.contains(&words.concat()), "{summary}");
    let json = results.to_edn().to_json()["odd-reads"].clone();
    let expected = json!({
        "n0": {"mistyped": [3.0, "2"], "never-broadcast": [null, -7, "4", "x"]},
        "n1": {"repeated": [1, 3], "never-broadcast": [99]},
    });
    assert_eq!(json, expected);
}

/// The report shows this line under the verdict.
#[test]
fn each_workload_describes_success_or_failure_in_one_line() {
    let lines = |run: &Run, workload: WorkloadKind| {
        let results = run.check(workload);
        let success = results.workload.success(&results.stats);
        let findings = results.guarantee_findings().into_iter().map(|finding| finding.0);
        (success, results.failure(), findings.collect::<Vec<_>>())
    };
    for (run, workload, success) in [
        (examples::valid_echo(), Echo, "All 3 echoes returned what was sent"),
        (examples::valid_unique_ids(), UniqueIds, "3 IDs, all unique"),
        (examples::valid_broadcast(), Broadcast, "All 2 values were eventually read"),
        (examples::valid_counter(), GCounter, "All 3 final reads returned the correct sum"),
        (Run::new(), GCounter, "No final read succeeded"),
    ] {
        assert_eq!(lines(&run, workload), (success.to_owned(), None, vec![]));
    }
    for (f, value, workload, success) in [
        ("generate", json!(7), UniqueIds, "1 ID"),
        ("write", json!([0, 3]), LinKv, "The 1 operation on 1 key is linearizable"),
    ] {
        let mut run = Run::new();
        let operation = run.invoke_json(0, 0, f, value.clone());
        run.ok(1, operation, value);
        assert_eq!(lines(&run, workload).0, success);
    }

    let wrong = |run: &Run, workload: WorkloadKind| {
        let (_, failure, findings) = lines(run, workload);
        (failure.expect("a failure"), findings)
    };
    for (run, workload, failure, findings) in [
        (examples::invalid_echo(), Echo, "2 echoes did not return what was sent", "wrong-echoes"),
        (
            examples::invalid_unique_ids(),
            UniqueIds,
            "2 IDs were returned more than once",
            "duplicated-ids",
        ),
        (examples::invalid_broadcast(), Broadcast, "9 of 20 values were lost", "lost incomplete"),
        (
            examples::invalid_counter(),
            GCounter,
            "1 of 4 final reads returned a wrong sum",
            "wrong-sums",
        ),
    ] {
        let (words, found) = wrong(&run, workload);
        assert_eq!((words.as_str(), found.join(" ").as_str()), (failure, findings));
    }

    let mut one = examples::valid_unique_ids();
    let generate = one.invoke(2, 0, "generate", Value::None);
    one.ok(3, generate, json!("n0-0"));
    assert_eq!(wrong(&one, UniqueIds).0, "1 ID was returned more than once");
}

/// Tiles are the headline numbers of the report.
#[test]
fn tiles_show_the_workloads_main_numbers() {
    let tiles = |run: Run, workload: WorkloadKind| -> Vec<String> {
        let tiles = run.check(workload).workload.tiles();
        let words = tiles
            .iter()
            .map(|Tile { label, number, words }| format!("{label}: {number} ({words})"));
        words.collect()
    };
    assert_eq!(tiles(examples::valid_echo(), Echo), [""; 0]);
    assert_eq!(tiles(examples::invalid_unique_ids(), UniqueIds), ["IDs: 9 (2 duplicated)"]);
    assert_eq!(
        tiles(examples::valid_broadcast(), Broadcast),
        [
            "Values: 2 (2 stable (1 of them stale), 0 lost)",
            "Stable latency, p50: 1002 ms (max 1002\u{a0}ms)"
        ]
    );
    assert_eq!(
        tiles(examples::invalid_counter(), GCounter),
        ["Sum: 7 or 9 (final reads: 7, 9, 7, 4)"]
    );
}

#[test]
fn the_summary_says_when_no_final_read_succeeded() {
    let mut run = Run::new();
    let read = run.final_read(30_000, 0);
    run.info(35_000, read, Failure::Timeout);
    let summary = summary(&run.check(GCounter), &[]);
    assert!(summary.contains("\nFinal reads     none succeeded\n"), "{summary}");
}

#[test]
fn the_summary_says_when_no_echo_succeeded() {
    let mut run = Run::new();
    let echo = run.invoke_json(0, 0, "echo", json!("a"));
    run.info(5_000, echo, Failure::Timeout);
    let summary = summary(&run.check(Echo), &[]);
    assert!(summary.starts_with("Echoes          1: none succeeded\n"), "{summary}");
}

/// Whatever a node prints, the summary has no control characters and no line over 80 columns.
#[test]
fn text_from_nodes_cannot_break_the_lines_of_a_summary() {
    let mut run = Run::new();
    let echo = run.invoke_json(0, 0, "echo", json!("a"));
    run.ok(1, echo, json!("\u{9b}31m".repeat(99)));
    let mut faulty = examples::invalid_broadcast();
    let invalid_output = &mut faulty.invalid_output[0].first;
    invalid_output[0].line = "\u{1b}[2J\n".repeat(99);
    invalid_output[0].reason = "so ".repeat(99);
    for (run, workload) in [(run, Echo), (faulty, Broadcast)] {
        let results = run.check(workload);
        let explanation = results.explain(&nodes(), &run.history, io::empty()).unwrap();
        let text = summary(&results, &[]) + &explanation.in_words(&[]);
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert!(!text.chars().any(|c| c.is_control() && c != '\n'), "{text:?}");
    }
}
