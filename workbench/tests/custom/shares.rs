//! Each node's share of the successes, in a cluster whose nodes redirect clients to the owner of a key.

use std::time::Duration;

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};
use workbench::custom::{Client, History, Outcome, Random, Violation, Workload};
use workbench::{Finding, Stage};

const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Get { key: u64 },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    GetOk,
    Redirect { to: String },
}

struct Sharded;

impl Workload for Sharded {
    const NAME: &str = "sharded";
    type Request = Request;
    type Response = Response;

    fn generate(number: u64, _random: &mut Random) -> Request {
        Request::Get { key: number }
    }

    async fn invoke(client: &mut Client<Self>, request: &Request) {
        let mut node = client.node().to_owned();
        while let Outcome::Ok(Response::Redirect { to }) = client.rpc(&node, request, TIMEOUT).await
        {
            node = to;
        }
    }

    fn check(_: &History<Self>) -> std::result::Result<(), Violation> {
        Ok(())
    }
}

/// The node n0 owns one of the shards, and n1 owns the others.
struct Server<const SHARDS: u64>(Node);

impl<const SHARDS: u64> Handler for Server<SHARDS> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server(node)
    }

    async fn handle(&self, Request::Get { key }: Request) -> Result<Response> {
        tokio::time::sleep(Duration::from_millis(20)).await;
        let to = if key.is_multiple_of(SHARDS) { "n0" } else { "n1" }.to_owned();
        Ok(if to == self.0.id() { Response::GetOk } else { Response::Redirect { to } })
    }
}

/// At the higher rate, the clients can send only a few of the planned requests.
#[test]
fn a_small_share_is_enough_but_a_tiny_one_is_not_whatever_the_load() {
    let stage = Stage::with_flags("", "").with_workload::<Sharded>();
    for rate in [40, 1000] {
        let flags = format!(
            "-w sharded --node-count 2 --time-limit 10 --rate {rate} --must-serve every-node"
        );
        let small = stage.simulate::<Server<5>>(&flags, 1);
        assert_eq!(small.results.findings(), [], "{small}");

        // Only a sweep can tell a tiny share from chance, so the summary of one run doesn't mention it.
        let tiny = stage.simulate::<Server<20>>(&flags, 1);
        assert_eq!(tiny.results.findings(), [Finding::RARELY_SERVED], "{tiny}");
        assert!(tiny.results.failure().unwrap().contains("n0 answered"), "{tiny}");
        assert!(!tiny.printed().contains("Evidence"), "{tiny}");
    }
}
