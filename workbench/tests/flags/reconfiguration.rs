//! `--initial-members`: the workbench asks for new members, and destroys the nodes that are removed.

use std::collections::BTreeSet;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Output, Result};
use known_bad::transactions::one_node::{OneNode, Serial};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Value as Json, json};
use workbench::lab::{Experiment, LabRun};
use workbench::options::Options;
use workbench::shrink::{Effort, shrink, story};
use workbench::simulation::{JudgedRun, judge_run};
use workbench::sweep::judge_seed;
use world::checker::Verdict;
use world::plan::scenario::ScenarioFile;
use world::record::liveness::probes;
use world::record::membership::{MembershipHistory, changes};

use super::{explanation, findings, rejection, run};
use crate::support::run_scenario;

/// A grow-only set whose nodes send each value to all other nodes, or else only to the initial members. It also
/// generates IDs, as long as an initial member answers or `REACHES_SPARES` is set.
pub struct Reconfigured<const REACHES_SPARES: bool> {
    node: Node,
    values: Mutex<BTreeSet<u64>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Add { element: u64 },
    Copy { element: u64 },
    Read,
    Generate,
    Reconfigure,
}

impl<const REACHES_SPARES: bool> Handler for Reconfigured<REACHES_SPARES> {
    type Request = Request;
    type Response = Json;

    fn init(node: Node) -> Self {
        Reconfigured { node, values: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Json> {
        let node = &self.node;
        Ok(match request {
            Request::Add { element } => {
                self.values.lock().insert(element);
                let peers = if REACHES_SPARES { node.peers() } else { node.initial_members() };
                peers.iter().for_each(|peer| node.send(peer, &Request::Copy { element }));
                json!({"type": "add_ok"})
            }
            Request::Copy { element } => {
                json!({"type": "copy_ok", "is_new": self.values.lock().insert(element)})
            }
            Request::Read => json!({"type": "read_ok", "value": *self.values.lock()}),
            Request::Generate => {
                if !REACHES_SPARES {
                    self.reach_an_initial_member().await?;
                }
                json!({"type": "generate_ok", "id": node.random_range(0..1_u64 << 53)})
            }
            Request::Reconfigure => {
                node.log("commits the change");
                json!({"type": "reconfigure_ok"})
            }
        })
    }
}

impl<const REACHES_SPARES: bool> Reconfigured<REACHES_SPARES> {
    async fn reach_an_initial_member(&self) -> Result<()> {
        for member in self.node.initial_members() {
            if self
                .node
                .rpc::<Json>(member, &Request::Read, Duration::from_millis(100))
                .await
                .is_ok()
            {
                return Ok(());
            }
        }
        Err(Error::new(ErrorCode::TemporarilyUnavailable, "no initial member answers"))
    }
}

type Raft = stage_raft_membership::Server;

const RAFT: &str =
    "workload = 'txn-list-append'\nnode-count = 5\ninitial-members = 3\nlatency = 10\n";

fn members(run: &JudgedRun) -> MembershipHistory {
    MembershipHistory::of(&run.recording.history).expect("a run with members")
}

#[test]
fn a_workload_with_final_reads_needs_its_values_at_the_last_members() {
    let flags = "-w g-set --node-count 7 --initial-members 2 --time-limit 5 --rate 20 --strict";
    for seed in 1..=10 {
        let correct = run::<Reconfigured<true>>(flags, seed);
        assert_eq!(correct.results.verdict, Verdict::Valid, "seed {seed}");
        let finals = correct.recording.history.pairs().filter(|(_, invoked, _)| invoked.is_final);
        let readers: BTreeSet<&str> =
            finals.map(|(read, ..)| &correct.info.nodes[read.node]).collect();
        assert!(readers.iter().eq(members(&correct).last_members()), "seed {seed}");
        assert_eq!(run::<Reconfigured<false>>(flags, seed).results.verdict, Verdict::Invalid);
    }
}

#[test]
fn final_reads_find_a_lost_write_although_spares_are_not_read() {
    // This server never acknowledges a change, so the joining node n2 is read too.
    for change in ["", "{ at = 2, reconfigure = 'n2' }"] {
        let run = run_scenario::<OneNode<Serial>>(&format!(
            "workload = 'txn-list-append'\nnode-count = 4\ninitial-members = 2\nfinal-reads = true
            steps = [
              {{ at = 0, node = 'n0', op = 'txn', value = [['append', 1, 1]] }},
              {{ at = 1, kill = 'n0' }},
              {change}
            ]"
        ));
        assert!(findings(&run).contains(&"lost-write"), "{change}: {:?}", findings(&run));
    }
}

#[test]
fn the_liveness_check_probes_a_majority_of_the_acknowledged_members() {
    for seed in 1..=10 {
        let run = run::<Reconfigured<true>>(
            "-w unique-ids --node-count 9 --initial-members 3 --liveness 2",
            seed,
        );
        let probed =
            probes(&run.recording.history).map(|(probe, ..)| run.info.nodes[probe.node].to_owned());
        let (probed, members): (BTreeSet<String>, _) = (probed.collect(), members(&run));
        assert!(probed.iter().all(|node| members.last_members().contains(node)), "seed {seed}");
        assert_eq!(probed.len(), members.last_members().len() / 2 + 1, "seed {seed}");
    }
}

#[test]
fn an_acknowledgement_without_a_change_shrinks_to_one_reconfiguration() {
    let options =
        "-w unique-ids --node-count 9 --initial-members 3 --liveness 2 --nemesis partition,kill"
            .parse()
            .unwrap();
    let shrunk =
        shrink(Effort::Full, &Program::of::<Reconfigured<false>>(), &options, 2, |_| true).unwrap();
    assert_eq!(shrunk.case.size(), "3 nodes, 1 reconfiguration and a liveness check");
}

#[test]
fn destroying_a_removed_node_does_not_count_as_a_kill() {
    let options = "-w unique-ids --node-count 7 --initial-members 3".parse().unwrap();
    let outcome = judge_seed(&Program::of::<Reconfigured<true>>(), &options, 1);
    assert_eq!((outcome.kills, outcome.findings), (0, vec![]));
}

#[test]
fn a_removed_node_runs_during_its_grace_period_and_never_restarts() {
    let run = run_scenario::<Reconfigured<true>>(
        r#"workload = "unique-ids"
        node-count = 3
        steps = [
          { at = 1, reconfigure = "n1 n2", grace-period = 2 },
          { at = 2, node = "n0", op = "generate" },
          { at = 4, start = "all" },
          { at = 5, node = "n0", op = "generate" },
          { at = 6, reconfigure = "n0 n1" },
        ]"#,
    );
    let nodes: Vec<usize> =
        run.recording.history.operations().iter().map(|operation| operation.node).collect();
    assert_eq!(nodes, [0, 1]);
    let outages: Vec<String> = run.info.outages.iter().map(|outage| outage.in_words()).collect();
    assert_eq!(
        outages,
        ["n0 and its disk were destroyed at 3.000 s", "n2 and its disk were destroyed at 6.000 s"]
    );
    assert_eq!(members(&run).last_members(), ["n1"]);
}

#[test]
fn destroying_a_node_that_is_down_is_recorded_and_is_not_a_restart() {
    let run = run_scenario::<Reconfigured<true>>(
        r#"workload = "unique-ids"
        node-count = 3
        steps = [
          { at = 1, kill = "n0" },
          { at = 2, reconfigure = "n1 n2", node = "n1" },
          { at = 5, start = "n0" },
        ]"#,
    );
    let outages: Vec<String> = run.info.outages.iter().map(|outage| outage.in_words()).collect();
    assert_eq!(outages, ["n0 was killed at 1.000 s", "n0 and its disk were destroyed at 2.000 s"]);
}

#[test]
fn a_later_request_replaces_an_unacknowledged_one_and_the_last_may_finish_after_the_faults() {
    let steps = r#"liveness = 5
        steps = [
          { at = 1, partition = "n3 n4 | others" },
          { at = 1, reconfigure = "n3" },
          { at = 2, reconfigure = "n4" },
        ]"#;
    let run = run_scenario::<Raft>(&format!("{RAFT}{steps}"));
    assert_eq!(run.results.verdict, Verdict::Valid);
    let (time, last) = changes(&run.recording.history).pop().unwrap();
    assert!(
        time.seconds() > 3.0 && last.ends_with("change 2, which removes n0, n1, n2 and n3"),
        "{time}: {last}"
    );
}

#[test]
fn a_change_that_is_never_acknowledged_is_a_finding_with_the_replies() {
    let run = run_scenario::<stage_raft_snapshots::Server>(&format!(
        "{RAFT}steps = [{{ at = 1, reconfigure = 'n0 n3' }}]"
    ));
    assert_eq!(findings(&run), ["stalled-reconfiguration"]);
    assert!(run.info.outages.is_empty());
    insta::assert_snapshot!(explanation(&run));
}

#[test]
fn a_malformed_reply_to_a_change_fails_the_run_although_another_node_acknowledges() {
    let server = Program::of::<Reconfigured<true>>().altered(|output| match output {
        Output::Message(mut reply)
            if reply.src == "n0" && reply.body.get().contains("reconfigure") =>
        {
            let body = reply.body.get().replace("reconfigure_ok", "add_ok");
            reply.body = RawValue::from_string(body).unwrap().into();
            Output::Message(reply)
        }
        other => other,
    });
    let scenario = "workload = 'g-set'\nnode-count = 2\nsteps = [
        { at = 0, node = 'n0', op = 'add' }, { at = 1, reconfigure = 'n1', node = 'n0' }]";
    let options = Options::of_scenario(ScenarioFile::new("file", scenario)).unwrap();
    let run = judge_run(server, &options, 1).unwrap();
    assert_eq!(run.results.verdict, Verdict::Invalid);
    assert_eq!(findings(&run), ["malformed-replies"]);
    let events: Vec<String> =
        changes(&run.recording.history).into_iter().map(|(_, words)| words).collect();
    assert!(events[2].starts_with("the reply of n0 to reconfigure is malformed"), "{events:?}");
    assert!(events[3].starts_with("n1 acknowledges change 1"), "{events:?}");
}

#[test]
fn the_lab_names_the_guarantee_of_a_stalled_change_without_initial_members() {
    let scenario =
        "workload = 'txn-list-append'\nnode-count = 3\nsteps = [{ at = 1, reconfigure = 'n0' }]";
    let experiment = Experiment::read(ScenarioFile::new("file", scenario)).unwrap();
    let run = LabRun::of(&Program::of::<stage_raft_snapshots::Server>(), &experiment).unwrap();
    assert_eq!(json!(run)["promise"], "After the faults, a change of the members is acknowledged.");
}

#[test]
fn a_random_plan_gives_the_same_run_as_its_scenario_and_its_experiment() {
    let flags = "-w txn-list-append --node-count 7 --initial-members 3 --time-limit 5 --latency 10";
    let options: Options = flags.parse().unwrap();
    let scenario = options.render_scenario(&options.whole_plan(3).unwrap(), 3);
    let experiment = Experiment::read(ScenarioFile::new("file", scenario.as_str())).unwrap();
    assert!(scenario.contains("grace-period"), "{scenario}");
    for text in [experiment.scenario().unwrap(), scenario] {
        assert_eq!(run_scenario::<Raft>(&text).journal, run::<Raft>(flags, 3).journal);
    }
}

#[test]
fn flags_that_rule_out_a_change_are_rejected() {
    for (flags, why) in [
        ("--initial-members 0", "--initial-members"),
        ("--initial-members 3", "leaves no spare node"),
        ("--initial-members 4", "has only 3 nodes"),
        ("--initial-members 2 --liveness 5 --max-downtime 400", "members don't change"),
    ] {
        let error = rejection(&format!("-w unique-ids --node-count 3 {flags}"));
        assert!(error.contains(why), "{flags}: {error}");
    }
}

#[test]
fn a_story_shows_an_acknowledgement_after_the_commit_that_caused_it() {
    let run = run_scenario::<Reconfigured<true>>(
        "workload = 'g-set'\nnode-count = 3\ninitial-members = 2
        steps = [{ at = 1, reconfigure = 'n2', node = 'n1', grace-period = 0 }]",
    );
    let story = story(&run.whole_window(), &run.recording.history);
    let events = ["n1 is asked", "n1 logs: commits", "n1 acknowledges change 1", "destroyed"];
    let positions =
        events.map(|event| story.find(event).unwrap_or_else(|| panic!("{event}: {story}")));
    assert!(positions.is_sorted(), "{story}");
}
