//! Workloads that users define. The contract suite tests them with every command.

mod attempts;
mod compound;
mod evidence;
mod faults;
mod generated_clients;
mod lease;
mod model;
mod outages;
mod probes;
mod sessions;
mod shares;

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use known_bad::tickets::{Request, Response, Tickets};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use workbench::custom::{History, Outcome, Random, Violation, Workload};
use workbench::options::Options;
use workbench::sweep::{Next, Sweep};
use workbench::{Finding, Simulated, Stage, Verdict};
use world::plan::scenario::ScenarioFile;

/// Each node counts its own tickets. The node's name selects a mistake.
struct Counter(Node, AtomicU64);

impl Handler for Counter {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Counter {
        Counter(node, AtomicU64::new(1))
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let ticket = self.1.fetch_add(1, Ordering::Relaxed);
        match self.0.id() {
            _ if request["type"] == "show" => Ok(json!({"type": "show_ok", "is_issued": true})),
            "malformed" => Ok(json!({"type": "take_ok", "number": ticket})),
            "unavailable" if ticket < 3 => {
                Err(Error::new(ErrorCode::TemporarilyUnavailable, "not yet"))
            }
            _ => Ok(json!({"type": "take_ok", "ticket": ticket})),
        }
    }
}

fn run<W: Workload>(nodes: &str, steps: &str) -> Simulated {
    let scenario = format!("workload = '{}'\nnodes = [{nodes}]\nsteps = [{steps}]", W::NAME);
    Stage::with_flags("", "").with_workload::<W>().scenario::<Counter>(&scenario)
}

#[test]
fn a_violation_of_the_model_is_explained_with_its_operations() {
    let run = run::<Tickets>(
        "'a', 'b'",
        "{ at = 1, node = 'a', op = 'take' }, { at = 2, node = 'b', op = 'take' }",
    );
    assert_eq!(run.results.findings(), [Finding("model-violation")]);
    insta::assert_snapshot!(run.printed());
}

#[test]
fn a_request_can_use_its_clients_earlier_response() {
    let steps = "{ at = 1, node = 'a', op = 'take' }, { at = 2, node = 'a', op = 'show', value = { ticket = 0 } }";
    let run = run::<Tickets>("'a'", steps);
    assert_eq!(run.results.verdict, Verdict::Valid);
    assert!(run.journal.contains(r#""ticket":1,"type":"show""#), "{}", run.journal);
}

#[test]
fn a_final_request_is_retried() {
    let run = run::<Tickets>("'unavailable'", "");
    assert_eq!((run.results.stats.total.fail, run.results.stats.total.ok), (2, 1));
}

#[test]
fn a_reply_of_the_wrong_shape_names_the_missing_field() {
    let run = run::<Tickets>("'malformed'", "{ at = 1, node = 'malformed', op = 'take' }");
    assert_eq!(run.results.findings()[0], Finding::MALFORMED_REPLIES);
    assert!(run.printed().contains("field `ticket`"), "{}", run.printed());
}

/// Reports what the checker sees, and panics if the history has only one operation.
struct Reporting;

impl Workload for Reporting {
    const NAME: &str = "reporting";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Take
    }

    fn check(history: &History<Self>) -> std::result::Result<(), Violation> {
        let [first, second] = [&history.operations()[0], &history.operations()[1]];
        let seen = history.operations().iter().map(|operation| match &operation.outcome {
            Outcome::Ok(_) => "ok".to_owned(),
            Outcome::Failed(code) => format!("{code:?}"),
            _ => "unknown".to_owned(),
        });
        let order = [first.precedes(second), second.precedes(first)];
        Err(Violation::new(format!("{} {order:?}", seen.collect::<Vec<_>>().join(" "))))
    }
}

#[test]
fn a_checker_sees_every_outcome_and_the_order_of_operations() {
    let steps = "{ at = 1, node = 'unavailable', op = 'take' }, { at = 2, kill = 'b' },
        { at = 2, node = 'a', op = 'take' }, { at = 3, node = 'b', op = 'take' }";
    let printed = run::<Reporting>("'a', 'b', 'unavailable'", steps).printed();
    assert!(printed.contains("TemporarilyUnavailable ok unknown [true, false]"), "{printed}");
}

#[test]
fn a_panic_in_the_checker_is_not_held_against_the_nodes() {
    let run = run::<Reporting>("'a'", "{ at = 1, node = 'a', op = 'take' }");
    assert_eq!(
        (run.results.verdict, run.results.findings()),
        (Verdict::Unknown, vec![Finding("checker-panic")])
    );
    let printed = run.printed();
    assert!(
        printed.contains("reporting checker panicked") && printed.contains("custom/mod.rs"),
        "{printed}"
    );
}

#[test]
fn a_scenario_is_checked_against_the_workloads_types() {
    let _ = Stage::with_flags("", "").with_workload::<Tickets>();
    for (step, expected) in [
        ("op = 'give'", "tickets has no operation give. Choose from: take, show"),
        ("op = 'show'", "missing field `ticket`"),
        ("op = 'show', value = 3", "must be a table of its fields"),
        ("op = 'take', value = { ticket = 3 }", "take has no field `ticket`"),
    ] {
        let text = format!("workload = 'tickets'\nsteps = [{{ at = 0, node = 'n1', {step} }}]");
        let error = Options::of_scenario(ScenarioFile::new("file", text)).unwrap_err().to_string();
        assert!(error.contains(expected) && error.contains("line 2"), "{error}");
    }
}

#[test]
fn the_plan_of_a_seed_is_a_scenario_with_the_same_journal() {
    let flags = "-w tickets --node-count 2 --time-limit 5 --nemesis partition,kill --nemesis-interval 1 --liveness 2";
    let stage = Stage::with_flags("", flags).with_workload::<Tickets>();
    let options: Options = flags.parse().unwrap();
    let scenario = options.render_scenario(&options.whole_plan(3).unwrap(), 3);
    assert_eq!(
        stage.scenario::<Counter>(&scenario).journal,
        stage.simulate::<Counter>(flags, 3).journal
    );
}

#[test]
fn a_scenario_can_contain_the_largest_u64() {
    let step =
        format!("{{ at = 1, node = 'a', op = 'show', value = {{ ticket = {} }} }}", u64::MAX);
    let run = run::<Tickets>("'a'", &step);
    assert!(run.journal.contains(&format!(r#""ticket":{}"#, u64::MAX)), "{}", run.journal);
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum NullsRequest {
    Write { list: Value, value: Value },
}

/// Sends nulls in every position, and a table that resembles a scenario's null.
struct Nulls;

impl Workload for Nulls {
    const NAME: &str = "nulls";
    type Request = NullsRequest;
    type Response = Value;

    fn generate(_number: u64, _random: &mut Random) -> NullsRequest {
        let list = json!([null, 1, {"a": null}, {"null": true}, null]);
        NullsRequest::Write { list, value: Value::Null }
    }

    fn check(_history: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

#[test]
fn nulls_in_a_request_reach_the_node_and_survive_in_a_scenario() {
    let flags = "-w nulls --node-count 1 --time-limit 1 --rate 10";
    let stage = Stage::with_flags("", flags).with_workload::<Nulls>();
    let run = stage.simulate::<Counter>(flags, 1);
    for field in [r#""list":[null,1,{"a":null},{"null":true},null]"#, r#""value":null"#] {
        assert!(run.journal.contains(field), "{}", run.journal);
    }
    let options: Options = flags.parse().unwrap();
    let scenario = options.render_scenario(&options.whole_plan(1).unwrap(), 1);
    assert_eq!(stage.scenario::<Counter>(&scenario).journal, run.journal);
}

/// Panics instead of generating a request.
struct Panicking;

impl Workload for Panicking {
    const NAME: &str = "panicking";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        panic!("out of requests")
    }

    fn check(_history: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

#[test]
fn a_sweep_reports_the_seed_for_which_a_workload_panics() {
    let _ = Stage::with_flags("", "").with_workload::<Panicking>();
    let options: Options = "-w panicking --node-count 1".parse().unwrap();
    let sweep = Sweep::start(&Program::of::<Counter>(), &options, 7..8).unwrap();
    let Next::Outcome(outcome) = sweep.next(Duration::from_secs(60)) else {
        panic!("the seed has no outcome")
    };
    assert_eq!((outcome.seed, outcome.verdict), (7, None));
    assert!(outcome.reason().contains("out of requests"), "{}", outcome.reason());
}
