//! The solution to the chapter's second task: a workload for a ticket service, and the servers that test it.

mod workload;

use std::time::Duration;

use common::{Handler, Kv, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use workbench::custom::{History, Random, Violation, Workload};
use workbench::{Stage, Verdict};

use workload::Tickets;

/// The flags that the chapter gives.
const FLAGS: &str = "-w tickets --node-count 3 --time-limit 10 --rate 10 --latency 10 --nemesis kill --nemesis-interval 2";

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Take,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    TakeOk { number: u64 },
}

/// Wrong on purpose: each node counts for itself.
struct CountsAlone {
    latest: Mutex<u64>,
}

impl Handler for CountsAlone {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        CountsAlone { latest: Mutex::new(0) }
    }

    async fn handle(&self, Request::Take: Request) -> Result<Response> {
        let mut latest = self.latest.lock();
        *latest += 1;
        Ok(Response::TakeOk { number: *latest })
    }
}

/// Wrong on purpose: its numbers are unique and increasing, but have gaps.
struct SkipsNumbers(Server);

impl Handler for SkipsNumbers {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        SkipsNumbers(Server::init(node))
    }

    async fn handle(&self, Request::Take: Request) -> Result<Response> {
        let Response::TakeOk { number } = self.0.take().await?;
        Ok(Response::TakeOk { number: 2 * number })
    }
}

struct Server {
    kv: Kv,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { kv: Kv::new(node, "lin-kv", Duration::from_secs(1)) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Take => self.take().await,
        }
    }
}

impl Server {
    /// Takes the next number. Fails with a definite error if another client was faster.
    async fn take(&self) -> Result<Response> {
        let latest: u64 = self.kv.read("latest").await?.unwrap_or(0);
        self.kv.cas_or_create("latest", latest, latest + 1).await?;
        Ok(Response::TakeOk { number: latest + 1 })
    }
}

/// Wrong on purpose: this model assumes that a request without a response had no effect.
struct IgnoresUnknown;

impl Workload for IgnoresUnknown {
    const NAME: &str = "tickets-ignoring-unknown";
    type Request = workload::Request;
    type Response = workload::Response;

    fn generate(number: u64, random: &mut Random) -> Self::Request {
        Tickets::generate(number, random)
    }

    fn check(history: &History<Self>) -> std::result::Result<(), Violation> {
        history.check_model(0, |latest, _request, response| {
            let Some(workload::Response::TakeOk { number }) = response else { return true };
            *latest += 1;
            number == latest
        })
    }
}

/// Whether any of a sweep's first twenty runs is invalid.
fn is_rejected<S: Handler, W: Workload>() -> bool {
    let stage = Stage::named(env!("CARGO_PKG_NAME")).with_workload::<W>();
    let flags = format!("{} --draw", FLAGS.replace(Tickets::NAME, W::NAME));
    (1..=20).any(|seed| stage.simulate::<S>(&flags, seed).results.verdict == Verdict::Invalid)
}

#[test]
fn the_model_rejects_nodes_that_count_alone() {
    assert!(is_rejected::<CountsAlone, Tickets>());
}

#[test]
fn the_model_rejects_gaps() {
    assert!(is_rejected::<SkipsNumbers, Tickets>());
}

#[test]
fn a_server_with_compare_and_set_meets_the_challenge() {
    let stage = Stage::with_flags("tickets", FLAGS).with_workload::<Tickets>();
    stage.assert_meets_challenge::<Server>();
}

#[test]
fn a_model_that_ignores_unknown_outcomes_rejects_the_correct_server() {
    assert!(is_rejected::<Server, IgnoresUnknown>());
}
