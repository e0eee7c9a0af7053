//! A session guarantee: a client that moves between nodes reads its own writes.

use std::collections::BTreeSet;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use workbench::custom::{Client, History, Random, Violation, Workload};
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::{Stage, Verdict};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Add {
        via: String,
        value: u64,
    },
    /// `seen` is the session's token: the values that the client has added.
    Read {
        via: String,
        seen: BTreeSet<u64>,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
enum Response {
    AddOk { value: u64 },
    ReadOk { values: BTreeSet<u64> },
}

struct Sessions;

impl Workload for Sessions {
    const NAME: &str = "sessions";
    type Request = Request;
    type Response = Response;

    fn generate(value: u64, random: &mut Random) -> Request {
        let (via, seen) = (random.node(), BTreeSet::new());
        if random.chance(0.5) { Request::Add { via, value } } else { Request::Read { via, seen } }
    }

    fn prepare(request: &mut Request, earlier: &[Response]) {
        for response in earlier {
            if let (Request::Read { seen, .. }, Response::AddOk { value }) =
                (&mut *request, response)
            {
                seen.insert(*value);
            }
        }
    }

    async fn invoke(client: &mut Client<Self>, request: &Request) {
        let (Request::Add { via, .. } | Request::Read { via, .. }) = request;
        client.rpc(via, request, Duration::from_secs(5)).await;
    }

    fn check(history: &History<Self>) -> std::result::Result<(), Violation> {
        for (read, response) in history.responses() {
            if let (Request::Read { seen, .. }, Response::ReadOk { values }) =
                (&read.request, response)
                && !seen.is_subset(values)
            {
                return Err(Violation::new("a client doesn't read its own write").with(read));
            }
        }
        Ok(())
    }
}

/// Sends each value to its peers. It ignores `via`, so the client must have chosen its node.
struct Server<const WAITS: bool>(Node, Mutex<BTreeSet<u64>>);

impl<const WAITS: bool> Handler for Server<WAITS> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server(node, Mutex::default())
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match &request {
            &Request::Add { value, .. } => {
                if self.1.lock().insert(value) {
                    self.0.peers().iter().for_each(|peer| self.0.send(peer, &request));
                }
                Ok(Response::AddOk { value })
            }
            Request::Read { seen, .. } => {
                while WAITS && !seen.is_subset(&self.1.lock()) {
                    sleep(Duration::from_millis(10)).await;
                }
                Ok(Response::ReadOk { values: self.1.lock().clone() })
            }
        }
    }
}

const FLAGS: &str =
    "-w sessions --nodes a,b,c,d --concurrency 1 --rate 20 --time-limit 2 --latency 200";

#[test]
fn a_server_that_waits_for_the_sessions_writes_is_valid() {
    let stage = Stage::with_flags("", "").with_workload::<Sessions>();
    let run = stage.simulate::<Server<true>>(FLAGS, 1);
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    let nodes: BTreeSet<usize> =
        run.recording.history.operations().iter().map(|it| it.node).collect();
    assert_eq!(nodes.len(), 4, "the only client has visited every node");
}

#[test]
fn a_stale_read_shrinks_to_two_nodes_that_the_requests_still_name() {
    drop(Stage::with_flags("", "").with_workload::<Sessions>());
    let options: Options = FLAGS.parse().unwrap();
    let shrunk =
        shrink(Effort::Full, &Program::of::<Server<false>>(), &options, 1, |_| true).unwrap();
    let scenario = shrunk.case.options.render_scenario(&shrunk.case.scenario, 1);
    assert_eq!(shrunk.case.size(), "2 operations and 2 nodes", "{scenario}");
    assert!(
        scenario.contains(r#""via" = "n0""#) && scenario.contains(r#""via" = "n1""#),
        "{scenario}"
    );
}
