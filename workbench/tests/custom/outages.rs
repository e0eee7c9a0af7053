//! Faults that keep a correct server from serving never count against it.

use std::collections::BTreeSet;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use workbench::custom::{History, Random, Violation, Workload};
use workbench::options::Options;
use workbench::{Finding, Simulated, Stage, Verdict};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Put { key: u64 },
    Get { key: u64 },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    PutOk,
    GetOk,
    NotFound,
}

/// With a million keys, a random get practically never finds its key.
struct Map<const KEYS: u64>;

impl<const KEYS: u64> Workload for Map<KEYS> {
    const NAME: &str = if KEYS == 1 { "small-map" } else { "large-map" };
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, random: &mut Random) -> Request {
        let key = random.range(0..KEYS);
        if random.chance(0.5) { Request::Put { key } } else { Request::Get { key } }
    }

    fn final_requests() -> Vec<Request> {
        vec![Request::Get { key: 0 }]
    }

    fn check(_: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

/// Correct, unless the node's name is `refuses`.
struct Server {
    node: Node,
    keys: Mutex<BTreeSet<u64>>,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Server {
        Server { node, keys: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        Ok(match request {
            _ if self.node.id() == "refuses" => Response::NotFound,
            Request::Put { key } => {
                self.keys.lock().insert(key);
                Response::PutOk
            }
            Request::Get { key } if self.keys.lock().contains(&key) => Response::GetOk,
            Request::Get { .. } => Response::NotFound,
        })
    }
}

fn stage() -> Stage {
    Stage::with_flags("", "").with_workload::<Map<1>>().with_workload::<Map<1_000_000>>()
}

/// Judges a run like a seed's run. Its only node is down while it gets 20 puts. `more` has further keys of the scenario.
fn run_with_outage(workload: &str, node: &str, more: &str) -> Simulated {
    let put = format!("{{ at = 1, node = '{node}', op = 'put', value = {{ key = 0 }} }},");
    stage().scenario::<Server>(&format!(
        "workload = '{workload}'\nnodes = ['{node}']\nmust-serve = 'cluster'\n{more}\n\
         steps = [{{ at = 0, kill = 'all' }}, {}]",
        put.repeat(20)
    ))
}

#[test]
fn a_final_read_may_find_nothing_after_an_outage() {
    let run = run_with_outage("small-map", "n0", "");
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
}

#[test]
fn an_outage_until_the_liveness_check_leaves_the_run_valid() {
    let run = run_with_outage("small-map", "n0", "liveness = 5");
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
}

#[test]
fn message_loss_until_the_liveness_check_is_judged_like_churn() {
    let _stage = stage();
    let is_judged_like_churn = |loss| {
        let options: Options = format!("-w small-map --liveness 5 --loss {loss}").parse().unwrap();
        options.saved_scenario(1).unwrap().contains("judged-as = \"churn\"")
    };
    assert!(is_judged_like_churn(0.5));
    assert!(!is_judged_like_churn(0.0));
}

#[test]
fn little_service_under_faults_is_counted_but_not_printed() {
    for more in ["", "liveness = 5"] {
        let run = run_with_outage("small-map", "n0", more);
        assert!(run.results.findings().contains(&Finding::RARELY_SERVED), "{run}");
        assert!(!run.printed().contains("Evidence"), "{run}");
    }
}

#[test]
fn probes_that_miss_in_a_large_map_leave_the_verdict_unknown() {
    let run = run_with_outage("large-map", "n0", "");
    assert_eq!(run.results.verdict, Verdict::Unknown, "{run}");
    assert!(run.printed().contains("get, whose probes were refused"), "{run}");
}

#[test]
fn an_outage_does_not_excuse_a_server_that_refuses_everything() {
    let run = run_with_outage("small-map", "refuses", "");
    assert_eq!(run.results.verdict, Verdict::Invalid, "{run}");
    assert_eq!(run.results.findings()[0], Finding::NOT_SERVING, "{run}");
}
