//! Scenarios: their effects, their errors, and their equivalence to seeds.

mod holds;
mod links;
mod mistakes;
mod written;

use std::collections::BTreeSet;

use common::Handler;
use known_bad::broadcast::{Flaw, Flawless, Server};
use runner::cluster::tasks::Program;
use workbench::Stage;
use workbench::options::Options;
use workbench::simulation::judge_run;
use world::checker::Verdict;
use world::time::Time;

use crate::support::run_scenario;

#[test]
fn the_whole_plan_of_a_seed_is_a_scenario_with_the_same_journal() {
    fn check<H: Handler>(flags: &str) {
        let options: Options = flags.parse().unwrap();
        for seed in 1..=5 {
            let drawn = judge_run(Program::of::<H>(), &options, seed).unwrap();
            let text = options.render_scenario(&options.whole_plan(seed).unwrap(), seed);
            let written = run_scenario::<H>(&text);
            assert_eq!(written.journal, drawn.journal, "{flags}, seed {seed}");
            assert_eq!(written.results.verdict, drawn.results.verdict);
        }
    }
    check::<broadcast_3b::Server>(&Stage::named("broadcast-3c").flags);
    check::<broadcast_3c::Server>(
        "-w broadcast --node-count 7 --time-limit 20 --nemesis partition --nemesis-interval 2 --rate 9 \
         --latency 300 --latency-dist exponential --loss 0.1 --duplicate 0.1 --concurrency 2n",
    );
    check::<echo::Server>("-w echo --nodes a,b --rate 50 --time-limit 5 --concurrency 3");
}

/// The smallest run in which a node that never retries loses a value.
const CUT: &str = r#"
workload = "broadcast"
node-count = 2

steps = [
  { at = 0, partition = "n0 | n1" },
  { at = 0, node = "n0", op = "broadcast", value = 0 },
]
"#;

#[test]
fn a_partition_and_a_broadcast_are_enough_to_lose_a_value() {
    let lost = run_scenario::<broadcast_3b::Server>(CUT);
    insta::assert_snapshot!(lost.printed());
    assert_eq!(run_scenario::<broadcast_3b::Server>(CUT).journal, lost.journal);
    let kept = run_scenario::<broadcast_3c::Server>(CUT);
    assert_eq!(kept.results.findings(), []);
    let healed =
        CUT.replace("\n  { at = 0, node", "\n  { at = 0, heal = true },\n  { at = 0, node");
    assert_eq!(run_scenario::<broadcast_3b::Server>(&healed).results.findings(), []);
}

/// Requests to one node at the same time come from different clients, and so do not wait for each other.
#[test]
fn operations_happen_at_their_node_and_at_their_time() {
    let run = run_scenario::<broadcast_3c::Server>(
        r#"
        workload = "broadcast"
        node-count = 3
        final-read = 20.5
        messages = [
          { from = "n1", to = "n2", nth = 1, latency = 2500 },
          { from = "n1", to = "n0", nth = 1, lost = true },
          { from = "n0", to = "n1", nth = 1, duplicated = true },
        ]
        steps = [
          { at = 0.25, node = "n1", op = "broadcast" },
          { at = 0.25, node = "n1", op = "read" },
          { at = 0.25, node = "n1", op = "read" },
          { at = 0.5, partition = ["n0 -> n2", "n1 <-> n0"] },
          { at = 1.123456789, heal = true },
        ]
        "#,
    );
    let events = run.recording.history.operations().iter().map(|operation| {
        let event = &run.recording.history.events()[operation.invoked];
        (operation.node, event.f, event.time.nanos() as f64 / 1e9)
    });
    let mut events: Vec<_> = events.collect();
    events[3..].sort_by_key(|(node, ..)| *node);
    let (early, last) = (0.25, 20.5);
    let reads = [0, 1, 2].map(|node| (node, "read", last));
    let first = [(1, "broadcast", early), (1, "read", early), (1, "read", early)];
    assert_eq!(events, [first, reads].concat());
    let spans = &run.recording.partitions;
    assert_eq!((spans.len(), spans[0].until.unwrap().nanos()), (1, 1_123_456_789));
    assert_eq!(run.results.findings(), []);
    let between_nodes = run.journal.lines().filter(|line| !line.contains("\"c"));
    insta::assert_snapshot!(between_nodes.collect::<Vec<_>>().join("\n"));
}

/// The first broadcast waits for a free worker, so the second is sent before it. Only the first is acknowledged.
#[test]
fn a_broadcast_that_overtakes_a_queued_broadcast_does_not_cause_a_lost_value() {
    let run = run_scenario::<Server<Flawless>>(
        r#"
        workload = "broadcast"
        node-count = 3
        concurrency = 1
        steps = [
          { at = 0, pause = "n0" },
          { at = 0, kill = "n1" },
          { at = 0.1, worker = 0, op = "read" },
          { at = 0.2, worker = 0, op = "broadcast" },
          { at = 0.3, node = "n1", op = "broadcast" },
          { at = 0.4, node = "n2", op = "read" },
        ]
        "#,
    );
    assert_eq!(run.results.verdict, Verdict::Valid, "{}", run.printed());
}

/// Forwards nothing, but every read returns the value 0.
struct AlwaysReturnsZero;

impl Flaw for AlwaysReturnsZero {
    fn recipients(_peers: &[String]) -> Vec<String> {
        vec![]
    }

    fn read(_values: &mut BTreeSet<u64>) -> common::Result<Vec<u64>> {
        Ok(vec![0])
    }
}

#[test]
fn strict_rejects_a_read_of_the_value_that_is_broadcast_next() {
    let run = run_scenario::<Server<AlwaysReturnsZero>>(
        r#"
        workload = "broadcast"
        node-count = 1
        strict = true
        steps = [
          { at = 0.1, node = "n0", op = "read" },
          { at = 1, node = "n0", op = "broadcast" },
        ]
        "#,
    );
    assert_eq!(run.results.verdict, Verdict::Invalid, "{}", run.printed());
}

/// With one client, the final read goes only to n0.
#[test]
fn the_warning_about_shared_state_needs_a_value_from_another_node() {
    let scenario = |node: &str| {
        format!(
            "workload = 'broadcast'\nnode-count = 2\nconcurrency = 1\n\
             steps = [{{ at = 0, node = '{node}', op = 'broadcast' }}]"
        )
    };
    let warning = "data reached other nodes";
    assert!(
        !run_scenario::<Server<AlwaysReturnsZero>>(&scenario("n0")).printed().contains(warning)
    );
    assert!(run_scenario::<Server<AlwaysReturnsZero>>(&scenario("n1")).printed().contains(warning));
}

#[test]
fn a_partition_lasts_until_the_next_one_or_the_heal() {
    let run = run_scenario::<broadcast_3c::Server>(
        r#"
        workload = "broadcast"
        node-count = 3
        steps = [
          { at = 1, partition = "n0 | n1 n2" },
          { at = 2, partition = "n1 | n0 n2" },
          { at = 4, heal = true },
          { at = 5, heal = true },
        ]
        "#,
    );
    let spans = run.recording.partitions.iter().map(|span| (span.from, span.until));
    let at = |seconds: i64| Time::from_millis(seconds * 1000);
    assert!(spans.eq([(at(1), Some(at(2))), (at(2), Some(at(4)))]), "{}", run.printed());
}

/// Runs have stored their plans as scenarios since the second release.
#[test]
fn the_scenarios_of_released_runs_still_run() {
    let run_again = run_scenario::<broadcast_3c::Server>(include_str!(
        "../released/stores/21b685c/broadcast/20261217T213856.507/scenario.toml"
    ));
    assert_eq!((run_again.results.stats.total.ok, run_again.results.findings()), (43, vec![]));
    let run_again = run_scenario::<echo::Server>(include_str!(
        "../released/stores/21b685c/echo/20261217T213856.812/scenario.toml"
    ));
    assert_eq!((run_again.results.stats.total.ok, run_again.results.findings()), (13, vec![]));
}
