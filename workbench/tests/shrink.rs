//! Tests that shrinking makes a failing run small, and that the result still fails.

use common::{Handler, Node};
use known_bad::counters::{ForwardsOnce, Gossiper};
use known_bad::logs::leaders::{Leaders, SendsAgain};
use known_bad::transactions::one_node::{KeepsWhatFailed, OneNode};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use workbench::Stage;
use workbench::options::{Concurrency, Options};
use workbench::shrink::{Case, Effort, FailureKind, MAX_RUNS, Shrunk, shrink, story};
use workbench::simulation::judge_run;
use world::checker::{Finding, Verdict};
use world::error::Error;
use world::plan::scenario::ScenarioFile;
use world::plan::step::{Action, Step};

fn shrunk(flags: &str, seed: u64) -> Result<Shrunk, Error> {
    shrink(
        Effort::Full,
        &Program::of::<broadcast_3b::Server>(),
        &flags.parse().unwrap(),
        seed,
        |_| true,
    )
}

/// The seeds among the first 30 for which stage 3b is invalid with `flags`.
fn failing(flags: &str) -> Vec<u64> {
    let options: Options = flags.parse().unwrap();
    let is_invalid = |&seed: &u64| {
        let run = judge_run(Program::of::<broadcast_3b::Server>(), &options, seed).unwrap();
        run.results.verdict == Verdict::Invalid
    };
    (1..=30).filter(is_invalid).collect()
}

#[test]
fn a_lost_value_shrinks_to_one_broadcast_and_one_partition_of_few_nodes() {
    let flags = Stage::named("broadcast-3c").flags;
    let seeds = failing(&flags);
    assert!(seeds.len() >= 15, "{seeds:?}");
    for seed in seeds {
        let Shrunk { case, failure, is_cut_short, runs, .. } = shrunk(&flags, seed).unwrap();
        let missing = [Finding::LOST, Finding::INCOMPLETE].map(FailureKind::Found);
        assert!(missing.contains(&failure), "seed {seed}: {failure}");
        assert!(!is_cut_short && runs < MAX_RUNS);
        let partitions =
            case.scenario.steps.iter().filter(|step| matches!(step.action, Action::Partition(_)));
        assert_eq!((case.operations().len(), partitions.count()), (1, 1), "seed {seed}");
        assert!(case.options.nodes.count() <= 3, "seed {seed}: {}", case.size());
    }
}

#[test]
fn a_lossy_network_shrinks_to_the_messages_that_matter() {
    let flags = "-w broadcast --node-count 3 --time-limit 10 --rate 10 --loss 0.2 --duplicate 0.3 \
                 --latency 80 --latency-dist exponential --strict";
    let seed = failing(flags)[0];
    let Shrunk { case, .. } = shrunk(flags, seed).unwrap();
    assert_eq!((case.options.network.loss, case.options.network.duplicate), (0.0, 0.0));
    assert!(case.options.network.latency.is_zero(), "{}", case.size());
    assert_eq!(case.size(), "1 operation, 2 nodes and 1 message fault");
}

#[test]
fn operations_that_matter_are_made_smaller() {
    let program = Program::of::<Gossiper<ForwardsOnce>>();
    let flags = "-w pn-counter --node-count 3 --time-limit 10 --rate 10 --nemesis partition \
                 --nemesis-interval 2";
    let options = flags.parse().unwrap();
    let shrunk =
        (1..=100).filter_map(|seed| shrink(Effort::Full, &program, &options, seed, |_| true).ok());
    let shrunk: Vec<Shrunk> = shrunk.take(5).collect();
    assert_eq!(shrunk.len(), 5);
    for Shrunk { case, .. } in shrunk {
        let operations = case.operations();
        let [Step { action: Action::Operation { value: Some(delta), .. }, .. }] = &*operations
        else {
            panic!("{operations:?}")
        };
        assert!([json!(1), json!(-1)].contains(delta), "{delta}");
    }
}

#[test]
fn a_missed_target_is_shown_with_the_numbers_of_the_whole_run() {
    let flags = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --max-msgs-per-op 9";
    let (program, options) = (Program::of::<broadcast_3b::Server>(), flags.parse().unwrap());
    let shrunk = shrunk(flags, 1).unwrap();
    let small = shrunk.options(&options, 1).unwrap();
    let [whole, shown] =
        [&options, &small].map(|options| judge_run(program.clone(), options, 1).unwrap());
    assert_eq!(whole.results.targets, shown.results.targets);
    assert!(shown.results.net.operations > 150);
    insta::assert_snapshot!(
        shrunk.describe(&shrunk.effort(1.0), Some(&shown.finished())) + &shown.printed()
    );
}

/// The story is short enough to check by hand.
#[test]
fn the_story_of_the_smallest_run() {
    let flags = Stage::named("broadcast-3c").flags;
    let shrunk = shrunk(&flags, failing(&flags)[0]).unwrap();
    let options = shrunk.options(&flags.parse().unwrap(), 1).unwrap();
    let program = Program::of::<broadcast_3b::Server>();
    let run = judge_run(program, &options, shrunk.case.seed).unwrap();
    let file = options.render_scenario(&shrunk.case.scenario, shrunk.case.seed);
    let story = story(&run.whole_window(), &run.recording.history);
    insta::assert_snapshot!(format!("{}\n\n{story}\n{file}", shrunk.case.size()));
}

#[test]
fn a_busy_final_phase_does_not_hide_earlier_messages_in_a_story() {
    let program = Program::of::<Leaders<SendsAgain>>();
    let flags = "-w kafka --node-count 2 --concurrency 4n --rate 300 --time-limit 2 --latency 60 \
                 --latency-dist uniform";
    let options = flags.parse().unwrap();
    let (seed, shrunk) = (1..=100)
        .find_map(|seed| {
            Some((seed, shrink(Effort::Full, &program, &options, seed, |_| true).ok()?))
        })
        .unwrap();
    // Many clients, each of which polls in the final phase.
    let options =
        Options { concurrency: Concurrency::PerNode(8), ..shrunk.options(&options, seed).unwrap() };
    let run = judge_run(program, &options, shrunk.case.seed).unwrap();
    let story = story(&run.whole_window(), &run.recording.history);
    let sends = story.matches("n0 -> n1 send key:").count();
    assert!(sends >= 2, "the message was sent again:\n{story}");
    assert_eq!(story.matches("n0 -> n1 poll ").count(), 1, "{story}");
    assert!(story.contains("delivered messages between nodes"), "{story}");
    assert!(story.contains(", answered at 0.1"), "{story}");
}

#[test]
fn a_story_says_what_an_error_means() {
    let program = Program::of::<OneNode<KeepsWhatFailed>>();
    let flags = "-w txn-rw-register --node-count 1 --concurrency 4n --rate 200 --time-limit 5 \
                 --consistency-models read-committed";
    let options = flags.parse().unwrap();
    let shrunk = shrink(Effort::Full, &program, &options, 1, |_| true).unwrap();
    let options = shrunk.options(&options, 1).unwrap();
    let run = judge_run(program, &options, shrunk.case.seed).unwrap();
    let story = story(&run.whole_window(), &run.recording.history);
    assert!(story.replace("\n               ", "").contains(" (definite)\n"), "{story}");
}

#[test]
fn the_smallest_run_is_reproduced_by_shrinking_the_first_one() {
    let flags = Stage::named("broadcast-3c").flags;
    let seed = failing(&flags)[0];
    let mut options: Options = flags.parse().unwrap();
    options.reproduce_with = Some("make simulate MODULE=mine".into());
    let small = shrunk(&flags, seed).unwrap().options(&options, seed).unwrap();
    assert_eq!(small.reproduce(7), format!("make shrink MODULE=mine SEED={seed}"));
}

#[test]
fn an_edited_case_has_a_final_order_for_all_its_workers() {
    let case = |flags: &str| {
        let options: Options = format!("-w broadcast --node-count 5 {flags}").parse().unwrap();
        Case { scenario: options.whole_plan(1).unwrap(), options, seed: 1 }
    };
    for Case { options, seed, scenario } in [
        case("--concurrency 2").with_operations_at_nodes(),
        case("--concurrency 2 --rate 0").without_node(0).unwrap(),
        case("--concurrency 2n --rate 0").without_node(0).unwrap(),
    ] {
        let file = ScenarioFile::new("test", options.render_scenario(&scenario, seed));
        let parsed = Options::of_scenario(file).unwrap().whole_plan(seed).unwrap();
        assert_eq!(parsed.final_order, scenario.final_order);
    }
}

/// Panics if it has peers, and calls a service otherwise.
struct PanicsWithPeers;

impl Handler for PanicsWithPeers {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        assert!(node.peers().is_empty(), "too many peers");
        node.send("lin-kv", &json!({"type": "read", "key": 0}));
        PanicsWithPeers
    }
}

#[test]
fn a_panic_does_not_shrink_to_a_failure_without_a_panic() {
    let options = "-w echo --node-count 3 --time-limit 1 --no-services".parse().unwrap();
    let shrunk =
        shrink(Effort::Full, &Program::of::<PanicsWithPeers>(), &options, 1, |_| true).unwrap();
    assert_eq!(shrunk.case.size(), "2 nodes");
}

/// Returns duplicate IDs. In a cluster of fewer than three nodes, it also has the problem with this number.
struct NeedsThreeNodes<const PROBLEM: u8>(Node);

const UNKNOWN_NODE: u8 = 0;
const SECOND_PANIC: u8 = 1;
const HIDDEN_BY_OTHER_OUTPUT: u8 = 2;

impl<const PROBLEM: u8> Handler for NeedsThreeNodes<PROBLEM> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        NeedsThreeNodes(node)
    }

    async fn handle(&self, request: Value) -> common::Result<Value> {
        let note = json!({"type": "note"});
        let peers = self.0.peers().len();
        if PROBLEM == HIDDEN_BY_OTHER_OUTPUT {
            (0..10).for_each(|_| self.0.send("nobody", &note));
        }
        if PROBLEM == SECOND_PANIC {
            self.0.spawn(async { panic!("in any cluster") });
            self.0.spawn(async move { assert!(peers >= 2) });
        } else if request != note {
            self.0.send("n2", &note);
        }
        Ok(json!({"type": "generate_ok", "id": 0}))
    }
}

#[test]
fn a_node_is_kept_if_removing_it_may_cause_another_problem() {
    let options = "-w unique-ids --node-count 4 --time-limit 1 --rate 10".parse().unwrap();
    for (program, nodes) in [
        (Program::of::<NeedsThreeNodes<UNKNOWN_NODE>>(), 3),
        (Program::of::<NeedsThreeNodes<SECOND_PANIC>>(), 3),
        (Program::of::<NeedsThreeNodes<HIDDEN_BY_OTHER_OUTPUT>>(), 4),
    ] {
        let shrunk = shrink(Effort::Full, &program, &options, 1, |_| true).unwrap();
        assert_eq!(shrunk.case.size(), format!("2 operations and {nodes} nodes"));
    }
}

#[test]
fn all_nodes_are_kept_if_a_node_exits_without_an_exception() {
    let exits = Program::new(|_inbox, _outbox, _seed| async {});
    let options = "-w echo --node-count 3 --time-limit 1".parse().unwrap();
    let shrunk = shrink(Effort::Full, &exits, &options, 1, |_| true).unwrap();
    assert_eq!(shrunk.case.size(), "3 nodes");
}

#[test]
fn a_valid_run_is_not_shrunk() {
    let error = shrunk("-w broadcast --node-count 3 --time-limit 5", 1).unwrap_err();
    assert!(error.to_string().starts_with("this run is valid"), "{error}");
}

#[test]
fn a_search_that_is_stopped_gives_the_smallest_run_so_far() {
    let flags = Stage::named("broadcast-3c").flags;
    let seed = failing(&flags)[0];
    let options: Options = flags.parse().unwrap();
    let program = Program::of::<broadcast_3b::Server>();
    for limit in [1, 2, 5, 20] {
        let stopped =
            shrink(Effort::Full, &program, &options, seed, |so_far| so_far.runs < limit).unwrap();
        assert_eq!((stopped.runs, stopped.is_cut_short), (limit, true));
        let small = stopped.options(&options, seed).unwrap();
        let judged = judge_run(program.clone(), &small, stopped.case.seed).unwrap();
        assert_eq!(FailureKind::of(&judged.results), Some(stopped.failure), "after {limit} runs");
    }
}

#[test]
fn shrinking_is_deterministic() {
    let flags = Stage::named("broadcast-3c").flags;
    let seed = failing(&flags)[1];
    let [first, second] = [(); 2].map(|()| shrunk(&flags, seed).unwrap());
    assert_eq!((first.case.scenario, first.runs), (second.case.scenario, second.runs));
}
