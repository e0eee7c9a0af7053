//! The checks after `--liveness`: `--max-disk-overhead`, `--write-free-reads` and `--max-downtime`.

use std::collections::BTreeSet;

use common::Handler;
use known_bad::registers::KeysInMemory;
use known_bad::steady_state::*;
use known_bad::transactions::at_service::InLinKv;
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::options::Options;
use workbench::report::message_window::{MessageWindow, Window};
use workbench::shrink::{Effort, shrink, story};
use workbench::simulation::{JudgedRun, judge_run};
use world::checker::Verdict;
use world::record::steady_state::{DiskSizes, DowntimeWindow};
use world::time::Time;

use super::{explanation, findings, rejection, run};
use crate::support::run_scenario;
use crate::support::servers::NeedsAll;

const LISTS: &str = "workload = 'txn-list-append'\nnode-count = 3\nliveness = 2\n";
const ALL_CHECKS: &str = "--max-disk-overhead 300 --write-free-reads --max-downtime 400";

fn churn(more: &str) -> String {
    let faults = "--nemesis partition,kill --liveness 5 --churn --consensus";
    format!("-w txn-list-append --node-count 5 {faults} {ALL_CHECKS} --draw {more}")
}

fn lists<H: Habits>(settings: &str) -> JudgedRun {
    run_scenario::<Logged<H>>(&format!("{LISTS}{settings}"))
}

/// The text of a row of the summary.
#[track_caller]
fn row(run: &JudgedRun, label: &str) -> String {
    let mut rows = run.results.rows().into_iter();
    rows.find(|(name, _)| *name == label).expect(label).1
}

/// The scenario of the smallest run, after checking that it fails with `finding` and that a correct server passes it.
#[track_caller]
fn smallest<H: Handler>(flags: &str, seed: u64, finding: &str) -> String {
    let case = shrink(Effort::Full, &Program::of::<H>(), &flags.parse().unwrap(), seed, |_| true)
        .unwrap()
        .case;
    let scenario = case.options.render_scenario(&case.scenario, case.seed);
    assert_eq!(findings(&run_scenario::<H>(&scenario))[0], finding, "{scenario}");
    assert_eq!(
        run_scenario::<Logged<Careful>>(&scenario).results.verdict,
        Verdict::Valid,
        "{scenario}"
    );
    scenario
}

#[test]
fn a_careful_server_passes_all_checks_after_churn_and_races() {
    for seed in 1..=8 {
        let run = run::<Logged<Careful>>(&churn(""), seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "seed {seed}: {}", explanation(&run));
    }
}

#[test]
fn a_disk_may_hold_twice_the_data_and_the_overhead() {
    // The probes append 1 to 10 to key 0, and each of two nodes logs five of them.
    let data = r#"{"0":[1,2,3,4,5,6,7,8,9,10]}"#.len();
    let entry = |element| json!({"type": "txn", "txn": [["r", 0, null], ["append", 0, element]]});
    let overhead = json!([2, 4, 6, 8, 10].map(entry)).to_string().len() - 2 * data;
    let within = lists::<NeverCompacts>(&format!("max-disk-overhead = {overhead}"));
    assert_eq!(within.results.verdict, Verdict::Valid, "{}", explanation(&within));
    let beyond = lists::<NeverCompacts>(&format!("max-disk-overhead = {}", overhead - 1));
    assert_eq!(findings(&beyond), ["disk-overhead"]);
}

#[test]
fn the_data_of_lin_kv_is_one_value_for_each_key() {
    let run = run_scenario::<KeysInMemory>(
        "workload = 'lin-kv'\nnode-count = 1\nliveness = 1\nmax-disk-overhead = 0\nwrite-free-reads = true\nsteps = [
        { at = 0, node = 'n0', op = 'write', value = [7, 1] }, { at = 1, node = 'n0', op = 'write', value = [7, 2] },
        { at = 2, node = 'n0', op = 'write', value = [10, 2] }, { at = 3, node = 'n0', op = 'read', value = [3] }]",
    );
    let sizes = run.recording.history.measured::<DiskSizes>().unwrap();
    assert_eq!(sizes.data, r#"{"7":2,"10":0}"#.len() as u64);
}

#[test]
fn empty_disks_leave_the_verdict_unknown() {
    let run = run_scenario::<InLinKv<true>>(&format!(
        "{LISTS}max-disk-overhead = 0\nwrite-free-reads = true"
    ));
    assert_eq!(run.results.verdict, Verdict::Unknown);
    for label in ["Disk overhead", "Idle reads"] {
        assert_eq!(row(&run, label), "not checked, because the nodes' disks are empty");
    }
}

#[test]
fn a_cluster_that_stops_for_good_does_not_pass_a_long_downtime_limit() {
    // The measurement lasts from 6 s to 8 s, so the gap stays within the limit.
    let started = std::sync::OnceLock::new();
    let stops = Program::of::<InLinKv<true>>().filtered(move |message, _| {
        let age = started.get_or_init(tokio::time::Instant::now).elapsed();
        (age.as_millis() < 6_300).then_some(message)
    });
    let flags =
        "-w txn-list-append --node-count 3 --time-limit 0.01 --liveness 2 --max-downtime 1900";
    let run = judge_run(stops, &flags.parse().unwrap(), 1).unwrap();
    assert_eq!(run.results.verdict, Verdict::Unknown, "{}", run.printed());
    assert!(row(&run, "Not tested").starts_with("--max-downtime"), "{}", run.printed());
}

#[test]
fn max_service_bytes_limits_what_is_stored_and_not_what_is_written() {
    let judge = |limit: u64| {
        let flags =
            format!("-w txn-list-append --time-limit 2 --rate 50 --max-service-bytes {limit}");
        judge_run(Program::of::<InLinKv<true>>(), &flags.parse().unwrap(), 1)
    };
    let error = judge(100).map(|run| run.results.verdict).unwrap_err().to_string();
    assert!(error.contains("exceeded --max-service-bytes 100 with a write"), "{error}");
    assert_eq!(judge(2000).unwrap().results.verdict, Verdict::Valid);
}

#[test]
fn no_services_stops_a_server_that_keeps_its_data_in_lin_kv() {
    let judge = |more: &str| {
        let options =
            format!("-w txn-list-append --time-limit 1 --no-services {more}").parse().unwrap();
        judge_run(Program::of::<InLinKv<true>>(), &options, 1).map(|run| run.results.verdict)
    };
    let error = judge("").unwrap_err().to_string();
    assert!(error.contains("called lin-kv 0.000 s into the run, which --no-services"), "{error}");
    assert_eq!(judge("--no-services=false").unwrap(), Verdict::Valid);
}

#[test]
fn batching_does_not_hide_the_writes_of_reads() {
    let flag = "write-free-reads = true";
    assert_eq!(
        row(&lists::<Careful>(flag), "Idle reads"),
        "0 of 12 reads came with a disk write, at most 6"
    );
    let batched = lists::<LogsReadsInBatches>(flag);
    assert_eq!(row(&batched, "Idle reads"), "12 of 12 reads came with a disk write, at most 6");
    assert_eq!(findings(&batched), ["writes-on-read"]);
}

#[test]
fn rejecting_every_read_does_not_pass() {
    assert_eq!(findings(&lists::<RejectsReads>("write-free-reads = true"))[0], "no-progress");
    let scenario = smallest::<Logged<RejectsReads>>(&churn(""), 2, "no-progress");
    assert!(scenario.contains("write-free-reads"), "{scenario}");
}

#[test]
fn each_kind_of_faulty_link_leaves_the_majority_connected() {
    for (links, can_send, can_receive) in
        [("send-only", 3, 0), ("partial", 1, 1), ("rejoining", 0, 0)]
    {
        let flags =
            "-w txn-list-append --node-count 5 --time-limit 1 --liveness 1 --max-downtime 400";
        let run = run::<Logged<Careful>>(&format!("{flags} --minority-links {links}"), 1);
        let window = run.recording.history.measured::<DowntimeWindow>().unwrap();
        let span = run.recording.partitions.last().unwrap();
        assert_eq!((span.from, span.until), (window.failed, window.rejoins));
        assert_eq!(window.rejoins.is_some(), links == "rejoining");

        let index = |name: &String| run.info.nodes.iter().position(|node| node == name).unwrap();
        let reaches =
            |sender, receiver| span.partition.reachable_from(index(receiver), index(sender));
        let majority = || window.majority.iter();
        assert!(majority().all(|one| majority().all(|other| reaches(one, other))), "{links}");
        assert_eq!(window.minority.len(), 2);
        for node in &window.minority {
            assert_eq!(
                majority().filter(|other| reaches(node, other)).count(),
                can_send,
                "{links}"
            );
            assert_eq!(
                majority().filter(|other| reaches(other, node)).count(),
                can_receive,
                "{links}"
            );
        }
    }
}

#[test]
fn slow_replies_are_not_downtime() {
    let run = lists::<LogsReadsInBatches>("max-downtime = 400");
    assert_eq!(run.results.verdict, Verdict::Valid, "{}", explanation(&run));
}

#[test]
fn a_leader_may_stay_in_the_minority_while_it_has_a_quorum_and_need_not_forward() {
    let runs = (1..).map(|seed| {
        lists::<FixedLeader>(&format!(
            "max-downtime = 250\nminority-links = 'partial'\nseed = {seed}"
        ))
    });
    let is_cut_off = |run: &JudgedRun| {
        run.recording
            .history
            .measured::<DowntimeWindow>()
            .is_some_and(|window| window.minority == ["n0"])
    };
    let run = runs.take(30).find(is_cut_off).unwrap();
    assert_eq!(run.results.verdict, Verdict::Valid, "{}", explanation(&run));
}

#[test]
fn a_leader_that_does_not_forward_meets_the_smallest_downtime_limit() {
    // With partial links, all three nodes are probed. The check runs only if n0 passes the liveness check.
    let settings = "max-downtime = 200\nminority-links = 'partial'";
    let mut runs = (1..30).map(|seed| lists::<FixedLeader>(&format!("{settings}\nseed = {seed}")));
    let run =
        runs.find(|run| run.recording.history.measured::<DowntimeWindow>().is_some()).unwrap();
    assert_eq!(run.results.verdict, Verdict::Valid, "{}", explanation(&run));
}

#[test]
fn one_churn_seed_in_three_checks_downtime_unless_the_flag_is_fixed() {
    let checks = |more: &str| {
        let options: Options = churn(more).parse().unwrap();
        let check = |seed| options.for_seed(seed).downtime_check(seed);
        (1..=60).filter_map(|seed| Some(check(seed)?.links())).collect::<Vec<_>>()
    };
    // Half of these twenty seeds are races.
    assert_eq!(checks("").len(), 10);
    assert_eq!(
        checks("").iter().map(|links| format!("{links:?}")).collect::<BTreeSet<_>>().len(),
        3
    );
    assert_eq!(checks("--max-downtime 400").len(), 60);
    assert_eq!(checks("--faults partition").len(), 60);
    assert_eq!(checks("--faults loss").len(), 0);
}

#[test]
fn no_further_check_runs_after_a_failed_liveness_check() {
    let run = run_scenario::<NeedsAll>(
        "workload = 'unique-ids'\nnode-count = 3\nliveness = 1\nmax-downtime = 400",
    );
    assert_eq!(findings(&run), ["no-progress", "failures"]);
}

#[test]
fn the_explanations_name_the_node_and_the_faulty_links() {
    let runs = [
        lists::<NeverCompacts>("max-disk-overhead = 100"),
        lists::<LogsReads>("write-free-reads = true"),
        lists::<Disrupts>("max-downtime = 400\nminority-links = 'send-only'"),
        lists::<Disrupts>("max-downtime = 400\nminority-links = 'rejoining'"),
    ];
    insta::assert_snapshot!(runs.map(|run| explanation(&run)).join("\n"));
}

#[test]
fn each_failure_shrinks_to_a_scenario_with_only_its_own_check() {
    let scenarios = [
        smallest::<Logged<NeverCompacts>>(&churn(""), 1, "disk-overhead"),
        smallest::<Logged<LogsReads>>(&churn(""), 1, "writes-on-read"),
        smallest::<Logged<Disrupts>>(&churn("--minority-links send-only"), 1, "downtime"),
    ];
    insta::assert_snapshot!(scenarios.join("\n"));
}

#[test]
fn the_story_shows_the_faults_and_the_violation_without_the_other_probes() {
    let runs = [
        lists::<LogsReads>("write-free-reads = true"),
        lists::<Disrupts>("max-downtime = 400\nminority-links = 'rejoining'"),
    ];
    let story = |run: JudgedRun| {
        let messages = MessageWindow::of(
            &run.finished(),
            Window { from: Time::ZERO, to: Time::MAX },
            usize::MAX,
        );
        story(&messages.unwrap(), &run.recording.history)
    };
    insta::assert_snapshot!(runs.map(story).join("\n"));
}

/// Starts returning wrong lists 10 s after it starts.
struct FailsLate(InLinKv<true>, tokio::time::Instant);

impl Handler for FailsLate {
    type Request = <InLinKv<true> as Handler>::Request;
    type Response = Json;

    fn init(node: common::Node) -> Self {
        FailsLate(InLinKv::init(node), tokio::time::Instant::now())
    }

    async fn handle(&self, request: Self::Request) -> common::Result<Json> {
        let mut reply = json!(self.0.handle(request).await?);
        if self.1.elapsed().as_secs() >= 10 && reply["txn"][0][0] == "r" {
            reply["txn"][0][2] = json!([424_242]);
        }
        Ok(reply)
    }
}

#[test]
fn a_violation_during_the_downtime_check_shrinks_to_ordinary_steps() {
    let flags =
        "-w txn-list-append --node-count 3 --time-limit 1 --liveness 3 --max-downtime 400 --strict";
    let finding = findings(&run::<FailsLate>(flags, 1))[0];
    let case =
        shrink(Effort::Full, &Program::of::<FailsLate>(), &flags.parse().unwrap(), 1, |_| true)
            .unwrap()
            .case;
    let scenario = case.options.render_scenario(&case.scenario, case.seed);
    assert_eq!(findings(&run_scenario::<FailsLate>(&scenario))[0], finding);
    assert!(!scenario.contains("liveness") && case.operations().len() <= 4, "{scenario}");
}

#[test]
fn flags_without_effect_are_rejected() {
    for (flags, why) in [
        (
            "-w lin-kv --max-disk-overhead 9",
            "--max-disk-overhead is checked after the liveness check",
        ),
        ("-w lin-kv --write-free-reads", "--write-free-reads is checked after the liveness check"),
        ("-w lin-kv --max-downtime 400", "--max-downtime is checked after the liveness check"),
        ("-w unique-ids --liveness 5 --max-disk-overhead 9", "is for lin-kv and txn-list-append"),
        ("-w unique-ids --liveness 5 --write-free-reads", "is for lin-kv and txn-list-append"),
        ("-w lin-kv --liveness 5 --max-downtime 400 --node-count 2", "at least 3 nodes"),
        ("-w lin-kv --liveness 3 --max-downtime 3000", "measured for only 3000 ms"),
        ("-w lin-kv --liveness 5 --max-downtime 199", "200"),
        ("-w lin-kv --liveness 5 --minority-links partial", "no effect without --max-downtime"),
    ] {
        assert!(rejection(flags).contains(why), "{flags}: {}", rejection(flags));
    }
}
