//! A bound in real time: a lease must last as long as its holder was told.

use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use workbench::custom::{History, Random, Violation, Workload};
use workbench::{Stage, Verdict};

const LEASE: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Acquire,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    AcquireOk,
    Held,
}

struct Lease;

impl Workload for Lease {
    const NAME: &str = "lease";
    type Request = Request;
    type Response = Response;

    fn generate(_number: u64, _random: &mut Random) -> Request {
        Request::Acquire
    }

    fn check(history: &History<Self>) -> std::result::Result<(), Violation> {
        let grants = history.responses().filter(|(_, it)| matches!(it, Response::AcquireOk));
        let grants: Vec<_> = grants.map(|(operation, _)| operation).collect();
        let overlap =
            grants.array_windows().find(|[grant, next]| next.end < Some(grant.start + LEASE));
        overlap.map_or(Ok(()), |&[grant, next]| {
            Err(Violation::new("two leases overlap").with(grant).with(next))
        })
    }
}

/// Grants leases that last this many milliseconds.
struct Server<const MILLIS: u64>(Mutex<Instant>);

impl<const MILLIS: u64> Handler for Server<MILLIS> {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Server(Mutex::new(Instant::now()))
    }

    async fn handle(&self, _request: Request) -> Result<Response> {
        let mut expiry = self.0.lock();
        if Instant::now() < *expiry {
            return Ok(Response::Held);
        }
        *expiry = Instant::now() + Duration::from_millis(MILLIS);
        Ok(Response::AcquireOk)
    }
}

#[test]
fn a_lease_that_is_50_ms_too_short_is_found() {
    let stage = Stage::with_flags("", "").with_workload::<Lease>();
    let flags = "-w lease --node-count 1 --rate 20 --time-limit 10";
    for seed in 1..=3 {
        let correct = stage.simulate::<Server<1000>>(flags, seed);
        assert_eq!(correct.results.verdict, Verdict::Valid, "{correct}");
        let printed = stage.simulate::<Server<950>>(flags, seed).printed();
        assert!(printed.contains("two leases overlap"), "{printed}");
    }
}
