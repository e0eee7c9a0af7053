//! `--probe-one-node`: in a healthy cluster, no node may fail every request.

use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::output::summary::summary;
use workbench::shrink::{Effort, shrink};
use world::checker::Verdict;
use world::record::liveness::probes;

use super::reconfiguration::Reconfigured;
use super::{explanation, findings, rejection, run};
use crate::support::run_scenario;

const FLAGS: &str = "-w unique-ids --node-count 3 --time-limit 1 --liveness 5 --probe-one-node";

/// Only the first `COUNT` nodes generate IDs.
struct FirstNodes<const COUNT: usize>(Node);

impl<const COUNT: usize> Handler for FirstNodes<COUNT> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        FirstNodes(node)
    }

    async fn handle(&self, _request: Json) -> Result<Json> {
        if self.0.id() >= format!("n{COUNT}").as_str() {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "not here"));
        }
        Ok(json!({"type": "generate_ok", "id": self.0.random_range(0..u64::MAX)}))
    }
}

/// Takes 3 s to generate an ID.
struct AnswersSlowly(Node);

impl Handler for AnswersSlowly {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        AnswersSlowly(node)
    }

    async fn handle(&self, _request: Json) -> Result<Json> {
        tokio::time::sleep(Duration::from_secs(3)).await;
        Ok(json!({"type": "generate_ok", "id": self.0.random_range(0..u64::MAX)}))
    }
}

/// A seed that probes n2.
fn seed() -> u64 {
    let probed =
        |seed| probes(&run::<FirstNodes<3>>(FLAGS, seed).recording.history).next().unwrap().0.node;
    (1..).find(|seed| probed(*seed) == 2).unwrap()
}

#[test]
fn a_node_that_fails_every_request_is_found_only_with_the_flag() {
    let without = run::<FirstNodes<2>>(&format!("{FLAGS}=false"), seed());
    assert_eq!(without.results.verdict, Verdict::Valid);
    let run = run::<FirstNodes<2>>(FLAGS, seed());
    assert_eq!(findings(&run)[0], "no-progress");
    insta::assert_snapshot!(explanation(&run));
}

#[test]
fn a_cluster_passes_if_all_nodes_or_only_its_leader_accept_requests() {
    assert_eq!(run::<FirstNodes<3>>(FLAGS, seed()).results.verdict, Verdict::Valid);
    assert_eq!(run::<FirstNodes<1>>(FLAGS, seed()).results.verdict, Verdict::Valid);
    assert_eq!(run::<FirstNodes<0>>(FLAGS, seed()).results.verdict, Verdict::Invalid);
}

#[test]
fn an_answer_after_twice_the_limit_is_too_late() {
    let scenario = "workload = 'unique-ids'\nnode-count = 3\nprobe-one-node = true\nliveness = ";
    let in_time = run_scenario::<AnswersSlowly>(&format!("{scenario}2"));
    assert_eq!(in_time.results.verdict, Verdict::Valid);
    let too_late = run_scenario::<AnswersSlowly>(&format!("{scenario}1"));
    assert!(findings(&too_late).contains(&"no-progress"));
    assert!(explanation(&too_late).contains("ok, but too late"), "{}", explanation(&too_late));
}

#[test]
fn the_check_probes_one_node_after_a_membership_change() {
    for seed in 1..=10 {
        let flags = format!("{FLAGS} --node-count 6 --initial-members 3");
        let run = run::<Reconfigured<true>>(&flags, seed);
        let summary = summary(&run.results, &[]);
        assert!(summary.contains("answered after"), "seed {seed}: {summary}");
        assert!(!summary.contains("the majority"), "seed {seed}: {summary}");
    }
}

#[test]
fn after_a_membership_change_the_explanation_says_that_only_the_members_were_running() {
    let run = run_scenario::<Reconfigured<false>>(
        "workload = 'unique-ids'\nnode-count = 3\ninitial-members = 1\nliveness = 1\nprobe-one-node = true
        steps = [{ at = 1, reconfigure = 'n1 n2' }]",
    );
    assert!(explanation(&run).contains("all members were running"), "{}", explanation(&run));
}

#[test]
fn the_smallest_scenario_keeps_the_check() {
    let program = Program::of::<FirstNodes<2>>();
    let case =
        shrink(Effort::Full, &program, &FLAGS.parse().unwrap(), seed(), |_| true).unwrap().case;
    let scenario = case.options.render_scenario(&case.scenario, case.seed);
    assert_eq!(findings(&run_scenario::<FirstNodes<2>>(&scenario))[0], "no-progress");
    assert_eq!(run_scenario::<FirstNodes<3>>(&scenario).results.verdict, Verdict::Valid);
}

#[test]
fn the_flag_needs_a_liveness_check() {
    let why = rejection("-w unique-ids --probe-one-node");
    assert!(why.starts_with("--probe-one-node has no effect without --liveness"), "{why}");
}
