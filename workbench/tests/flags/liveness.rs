//! `--liveness`: after the faults, a bare majority must answer in time.

use std::collections::BTreeSet;
use std::time::Duration;

use common::{Handler, Mutex, Node};
use known_bad::registers::KeysInMemory;
use known_bad::transactions::one_node::{OneNode, Serial};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::shrink::{Effort, FailureKind, Shrunk, shrink};
use world::checker::{Finding, Verdict};
use world::plan::liveness::LivenessCheck;
use world::record::liveness::probes;
use world::time::Time;

use super::{explanation, findings, rejection, run};
use crate::support::servers::{
    Forgets, NeedsAll, NeedsMajority, ReadsNull, StartsSlowly, WithoutCas,
};
use crate::support::{run_scenario, scenario_options};

const CHURN: &str =
    "-w unique-ids --node-count 5 --nemesis partition,kill --liveness 5 --churn --draw";

fn shrunk<H: Handler>(seed: u64) -> Shrunk {
    shrink(Effort::Full, &Program::of::<H>(), &CHURN.parse().unwrap(), seed, |_| true).unwrap()
}

#[test]
fn a_server_that_needs_a_majority_passes_and_one_that_needs_all_nodes_fails() {
    let mut valid_runs = 0;
    for seed in 1..=10 {
        let results = run::<NeedsMajority>(CHURN, seed).results.clone();
        let tests_no_restart = results.verdict == Verdict::Unknown
            && results.findings().contains(&world::checker::Finding::UNTRIED_RESTARTS);
        assert!(results.verdict == Verdict::Valid || tests_no_restart, "seed {seed}");
        valid_runs += usize::from(results.verdict == Verdict::Valid);
        let run = run::<NeedsAll>(CHURN, seed);
        assert_eq!(
            (run.results.verdict, findings(&run)[0]),
            (Verdict::Invalid, "no-progress"),
            "seed {seed}"
        );
    }
    assert!(valid_runs > 5, "only {valid_runs} runs are valid");
}

#[test]
fn only_a_bare_majority_is_connected_and_probed_and_seeds_choose_it() {
    let flags = "-w unique-ids --node-count 5 --time-limit 1 --liveness 2";
    let mut majorities = BTreeSet::new();
    for seed in 1..=8 {
        let run = run::<NeedsMajority>(flags, seed);
        let (nodes, times): (BTreeSet<usize>, Vec<Time>) = probes(&run.recording.history)
            .map(|(probe, invoked, _)| (probe.node, invoked.time))
            .unzip();
        assert!(times.into_iter().eq((1000..3000).step_by(200).map(Time::from_millis)));
        let sides = run.recording.partitions[0].partition.sides().unwrap();
        assert_eq!(sides.iter().map(Vec::len).collect::<Vec<_>>(), [1, 1, 3]);
        assert_eq!(sides[2], Vec::from_iter(nodes.clone()));
        majorities.insert(nodes);
    }
    assert!(majorities.len() > 2, "{majorities:?}");
}

#[test]
fn nodes_that_are_down_or_paused_return_for_the_check() {
    let scenario = "workload = 'unique-ids'\nnode-count = 2\nliveness = 1\nsteps = [
        { at = 0, kill = 'n0' }, { at = 0, pause = 'n1' }, { at = 0, partition = 'n0 | n1' }]";
    assert_eq!(run_scenario::<NeedsMajority>(scenario).results.verdict, Verdict::Valid);
}

#[test]
fn a_timely_reply_passes_the_check_but_is_no_evidence_for_the_main_phase() {
    let flags = "-w unique-ids --node-count 3 --time-limit 1";
    assert!(findings(&run::<StartsSlowly>(flags, 1)).contains(&"never-ok"));
    for seed in 1..=5 {
        let in_time = run::<StartsSlowly>(&format!("{flags} --liveness 2.5"), seed);
        assert_eq!(in_time.results.verdict, Verdict::Unknown, "seed {seed}");
        assert_eq!(findings(&in_time), ["rarely-served", "failures"], "seed {seed}");
        let too_late = run::<StartsSlowly>(&format!("{flags} --liveness 1.9"), seed);
        assert_eq!(findings(&too_late), ["no-progress", "failures"], "seed {seed}");
    }
}

#[test]
fn an_answer_after_the_limit_is_too_late() {
    let flags = "-w unique-ids --node-count 3 --time-limit 1 --liveness 1 --latency 200";
    assert_eq!(run::<NeedsMajority>(flags, 1).results.verdict, Verdict::Valid);
    let lossy = "workload = 'unique-ids'\nnode-count = 2\nliveness = 1\nlatency = 200
        messages = [{ from = 'n0', to = 'n1', nth = 1, lost = true }, { from = 'n1', to = 'n0', nth = 1, lost = true },
        { from = 'n0', to = 'n1', nth = 2, lost = true }, { from = 'n1', to = 'n0', nth = 2, lost = true }]";
    let run = run_scenario::<NeedsMajority>(lossy);
    let unwrapped = explanation(&run).replace("\n    ", " ");
    assert!(unwrapped.contains("ok, but too late (1 time)"), "{unwrapped}");
}

#[test]
fn every_kind_of_operation_must_succeed() {
    for rate in [0, 20] {
        let flags = format!("-w lin-kv --node-count 1 --time-limit 1 --rate {rate} --liveness 1");
        assert_eq!(run::<KeysInMemory>(&flags, 1).results.verdict, Verdict::Valid);
        let run = run::<WithoutCas>(&flags, 1);
        let failure = "After the faults, the majority n0 completed no cas within 1 s";
        assert_eq!(run.results.failure().as_deref(), Some(failure));
    }
}

#[test]
fn probes_of_lists_read_the_latest_keys_and_append_new_elements() {
    let scenario = "workload = 'txn-list-append'\nnode-count = 1\nliveness = 1\nsteps = [
        { at = 0, node = 'n0', op = 'txn', value = [['append', 7, 1], ['append', 7, 3], ['append', 9, 1]] }]";
    let run = run_scenario::<ReadsNull>(scenario);
    let probes: Vec<String> =
        probes(&run.recording.history).map(|(_, invoked, _)| invoked.value.steps()).collect();
    let appends = ["9 2", "7 2", "9 3", "7 4", "9 4"];
    assert_eq!(probes, appends.map(|append| format!("r 9 null, r 7 null, append {append}")));
}

#[test]
fn a_final_read_that_is_due_during_the_check_waits_for_the_recovery_time() {
    // The check lasts from 1 s to 3 s.
    for (planned, millis) in [(2, 13_000), (3, 13_000), (4, 4_000)] {
        let run = run_scenario::<OneNode<Serial>>(&format!(
            "workload = 'txn-list-append'\nnode-count = 1\nfinal-reads = true
            time-limit = 1\nliveness = 2\nfinal-read = {planned}"
        ));
        let read = run.recording.history.events().iter().find(|event| event.is_final).unwrap();
        assert_eq!(read.time, Time::from_millis(millis), "final-read = {planned}");
    }
}

#[test]
fn the_explanation_says_what_the_majority_answered_and_sent() {
    let run = run_scenario::<NeedsAll>("workload = 'unique-ids'\nnode-count = 3\nliveness = 5");
    insta::assert_snapshot!(explanation(&run));
}

#[test]
fn a_liveness_failure_shrinks_to_no_fewer_than_three_nodes() {
    let seed = (1..).find(|seed| run::<NeedsAll>(CHURN, *seed).info.nodes.count() == 5).unwrap();
    let Shrunk { case, failure, .. } = shrunk::<NeedsAll>(seed);
    assert_eq!(failure, FailureKind::Found(Finding::NO_PROGRESS));
    assert_eq!(case.size(), "3 nodes and a liveness check");
    let scenario = case.options.render_scenario(&case.scenario, case.seed);
    assert_eq!(findings(&run_scenario::<NeedsAll>(&scenario))[0], "no-progress");

    // This server fails with any number of nodes.
    assert_eq!(shrunk::<ReadsNull>(seed).case.size(), "3 nodes and a liveness check");
}

#[test]
fn another_failure_shrinks_to_a_run_without_the_check() {
    let seed = (1..)
        .find(|seed| run::<Forgets>(CHURN, *seed).results.verdict == Verdict::Invalid)
        .unwrap();
    let Shrunk { case, .. } = shrunk::<Forgets>(seed);
    assert_eq!(case.size(), "2 operations, 1 node and 1 kill");
    assert!(!case.options.render_scenario(&case.scenario, case.seed).contains("liveness"));
}

/// Each node counts from 1. But if n1 can't reach n0 for its first request, it repeats the first ID of n0.
struct TakesOver {
    node: Node,
    count: Mutex<u64>,
}

impl Handler for TakesOver {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        TakesOver { node, count: Mutex::default() }
    }

    async fn handle(&self, request: Json) -> common::Result<Json> {
        let ping = json!({"type": "ping"});
        if request["type"] == "ping" {
            return Ok(ping);
        }
        let is_cut_off = self.node.id() == "n1"
            && self.node.rpc::<Json>("n0", &ping, Duration::from_millis(50)).await.is_err();
        let mut count = self.count.lock();
        *count += 1;
        let prefix = if is_cut_off && *count == 1 { "n0" } else { self.node.id() };
        Ok(json!({"type": "generate_ok", "id": [prefix, *count]}))
    }
}

#[test]
fn the_node_that_the_check_isolates_gets_no_later_request_in_the_smallest_run() {
    let scenario = "workload = 'unique-ids'\nnode-count = 3\ntime-limit = 7\nliveness = 1
        steps = [{ at = 5, node = 'n0', op = 'generate' }]";
    let options = scenario_options(scenario);
    let program = Program::of::<TakesOver>();
    let isolates_n0 =
        |seed: &u64| LivenessCheck::new(3, Duration::ZERO, *seed).majority() == [1, 2];
    let seed = (1..).find(isolates_n0).unwrap();
    let case = shrink(Effort::Full, &program, &options, seed, |_| true).unwrap().case;
    assert_eq!(case.size(), "2 operations, 3 nodes and 1 partition");
    assert!(case.operations()[0].at < case.spans()[0][0].at, "{:?}", case.scenario);
}

#[test]
fn shrinking_failed_operations_keeps_the_restart_of_a_killed_node() {
    let flags = "-w unique-ids --node-count 2 --concurrency 20n --rate 20 --time-limit 4 --nemesis kill \
                 --nemesis-interval 1 --availability total --excuse-outages --liveness 2";
    let seed = (1..20)
        .find(|seed| run::<NeedsAll>(flags, *seed).results.verdict == Verdict::Invalid)
        .unwrap();
    let case =
        shrink(Effort::Full, &Program::of::<NeedsAll>(), &flags.parse().unwrap(), seed, |_| true)
            .unwrap()
            .case;
    let scenario = case.options.render_scenario(&case.scenario, case.seed);
    assert!(scenario.contains("kill = ") && scenario.contains("start = "), "{scenario}");
}

#[test]
fn the_flag_is_rejected_for_other_workloads_and_out_of_range() {
    for workload in ["echo", "broadcast", "txn-rw-register"] {
        let why = rejection(&format!("-w {workload} --liveness 5"));
        assert!(
            why.starts_with("--liveness is for lin-kv, txn-list-append and unique-ids"),
            "{why}"
        );
    }
    for seconds in ["0.5", "601", "NaN", "5s"] {
        let why = rejection(&format!("-w lin-kv --liveness {seconds}"));
        assert!(why.contains("expected a number of seconds from 1 to 600"), "{why}");
    }
}
