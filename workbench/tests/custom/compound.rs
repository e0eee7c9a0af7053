//! Operations that consist of several kinds of request. One request's success must not be credited to another.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};
use workbench::custom::{Client, History, Outcome, Random, Violation, Workload};
use workbench::{Simulated, Stage, Verdict};

const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Get,
    Put {
        is_needed: bool,
    },
    /// Exists only in the client, which sends a put, and retries it once.
    Update,
    Dump,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    GetOk,
    PutOk,
    DumpOk,
    Busy,
}

struct Compound<const CAN_RUN_OUT: bool>;

impl<const CAN_RUN_OUT: bool> Workload for Compound<CAN_RUN_OUT> {
    const NAME: &str = if CAN_RUN_OUT { "finite-compound" } else { "compound" };
    const MAY_KEEP_REFUSING: bool = CAN_RUN_OUT;
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, random: &mut Random) -> Request {
        if random.chance(0.5) {
            Request::Get
        } else {
            Request::Put { is_needed: random.chance(0.8) }
        }
    }

    async fn invoke(client: &mut Client<Self>, request: &Request) {
        let (first, own) = (client.nodes()[0].clone(), client.node().to_owned());
        match request {
            Request::Put { is_needed } => {
                client.rpc(&first, &Request::Get, TIMEOUT).await;
                if *is_needed {
                    client.rpc(&own, request, TIMEOUT).await;
                }
            }
            Request::Update => {
                let put = Request::Put { is_needed: true };
                if let Outcome::Unknown = client.rpc(&own, &put, TIMEOUT).await {
                    client.rpc(&own, &put, TIMEOUT).await;
                }
            }
            Request::Get | Request::Dump => _ = client.rpc(&own, request, TIMEOUT).await,
        }
    }

    fn final_requests() -> Vec<Request> {
        vec![Request::Dump]
    }

    fn check(_: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

/// The node's name selects its behaviour.
struct Server {
    node: Node,
    puts: AtomicU64,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Server {
        Server { node, puts: AtomicU64::new(0) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let is_put = matches!(request, Request::Put { .. });
        let puts = self.puts.fetch_add(is_put.into(), Ordering::Relaxed);
        Ok(match (self.node.id(), request) {
            ("slow", Request::Put { .. }) | ("blocking", Request::Get) if puts == 0 => {
                std::future::pending().await
            }
            ("slow" | "no-puts", Request::Put { .. }) | ("no-dumps", Request::Dump) => {
                Response::Busy
            }
            (_, Request::Get) => Response::GetOk,
            (_, Request::Dump) => Response::DumpOk,
            (_, Request::Put { .. } | Request::Update) => Response::PutOk,
        })
    }
}

fn stage() -> Stage {
    Stage::with_flags("", "").with_workload::<Compound<false>>()
}

fn scenario(text: &str) -> Simulated {
    stage().scenario::<Server>(&format!("workload = 'compound'\n{text}"))
}

#[test]
fn each_kind_of_request_needs_successes_of_its_own() {
    for (nodes, verdict, words) in [
        ("n0,n1,n2,n3,n4,n5,n6", Verdict::Valid, "every node served clients"),
        ("no-puts", Verdict::Invalid, "no-puts completed no put"),
        ("n0,no-puts", Verdict::Unknown, "If that is intended, use --must-serve cluster"),
        ("no-dumps", Verdict::Valid, "no-dumps completed no final dump"),
        ("n0,no-dumps", Verdict::Valid, "no-dumps completed no final dump"),
    ] {
        let flags = format!(
            "-w compound --time-limit 3 --rate 100 --must-serve every-node --nodes {nodes}"
        );
        let run = stage().simulate::<Server>(&flags, 1);
        let printed = run.printed().split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(run.results.verdict == verdict && printed.contains(words), "{nodes}: {printed}");
        assert_eq!(printed.contains("shows little"), nodes.contains("no-dumps"), "{printed}");
    }
}

#[test]
fn final_requests_may_find_nothing_if_the_data_can_run_out() {
    let stage = Stage::with_flags("", "").with_workload::<Compound<true>>();
    let run = stage
        .simulate::<Server>("-w finite-compound --time-limit 3 --rate 100 --nodes no-dumps", 1);
    assert_eq!(run.results.verdict, Verdict::Valid);
    assert!(!run.printed().contains("Evidence"), "{}", run.printed());
}

#[test]
fn a_refused_retry_leaves_the_outcome_unknown() {
    let run = scenario("nodes = ['slow']\nsteps = [{ at = 0, node = 'slow', op = 'update' }]");
    assert_eq!(run.results.stats.by_f["update"].info, 1);
}

#[test]
fn a_probe_that_times_out_does_not_hold_back_the_probe_that_it_waits_for() {
    let run = scenario(
        "nodes = ['n0', 'blocking']\nmust-serve = 'every-node'\nsteps = [{ at = 0, node = 'n0', op = 'get' }]",
    );
    assert_eq!(run.results.verdict, Verdict::Valid, "{}", run.printed());
}
