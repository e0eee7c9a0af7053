//! Well-behaved nodes, similar to the stages' servers. They log to stderr.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::process::ExitCode;
use std::thread;
use std::time::Duration;

use common::{ErrorCode, Handler, Mutex, Node, Result};
use known_bad::broadcast::Parrot;
use known_bad::logs::in_memory::{Faultless, InMemory};
use known_bad::transactions::one_node::{KeepsWhatFailed, OneNode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{bad_nodes, statics};

/// Runs as the node called `name`. Every node first logs its process ID.
pub fn run(name: &str) -> ExitCode {
    eprintln!("pid {}", std::process::id());
    match name {
        "good" => common::run::<Server<Silent>>(),
        "forwards" => common::run::<Server<Forwards>>(),
        "panics" => common::run::<Server<Panics>>(),
        "garbles" => common::run::<Server<Garbles>>(),
        "acknowledges" => common::run::<Server<Acknowledges>>(),
        "broadcast-3c" => common::run::<broadcast_3c::Server>(),
        "claims" => crate::claims::run(),
        "counts-in-lin-kv" => common::run::<Counts>(),
        "holds-a-lock" => crate::restarts::hold_a_lock(),
        "keeps-logs" => common::run::<InMemory<Faultless>>(),
        "keeps-what-it-aborts" => common::run::<OneNode<KeepsWhatFailed>>(),
        _ => known_bad::outages::named(name)
            .map_or_else(|| bad_nodes::run(name), |case| (case.process)()),
    }
}

/// Runs as a simulation of the server called `name`, like a stage's `simulate` example.
pub fn simulate(name: &str) -> ExitCode {
    match name {
        "silent" => workbench::simulate::<Server<Silent>>(),
        "forwards" => workbench::simulate::<Server<Forwards>>(),
        "panics" => workbench::simulate::<Server<Panics>>(),
        "garbles" => workbench::simulate::<Server<Garbles>>(),
        "stalls" => workbench::simulate::<Server<Stalls>>(),
        "prints" => workbench::simulate::<Server<Prints>>(),
        "broadcast-3c" => workbench::simulate::<broadcast_3c::Server>(),
        "storms" => workbench::simulate::<Parrot>(),
        "is-stopped" => workbench::simulate::<crate::delays::StopsTheSimulation>(),
        "sleeps" => workbench::simulate::<Sleeps>(),
        "passes-as-the-example" => workbench::simulate::<PassesAsTheExample>(),
        "claims" => crate::claims::simulate(),
        "lists-in-memory" => workbench::simulate::<crate::outcomes::ListsInMemory>(),
        "counts-in-lin-kv" => workbench::simulate::<Counts>(),
        "static:tickets" => statics::simulate_tickets(),
        _ if name.starts_with("static:") => statics::simulate(),
        _ if name.starts_with("drop:") => crate::destructors::simulate(),
        _ if name.starts_with("uses:") => crate::unsimulated::simulate(),
        _ => {
            eprintln!("there is no simulation of `{name}`");
            ExitCode::FAILURE
        }
    }
}

/// Serves echo, unique-ids and broadcast. `P` decides how values are forwarded.
struct Server<P> {
    node: Node,
    messages: Mutex<BTreeSet<i64>>,
    ids: Mutex<u64>,
    peers: P,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Echo { echo: Value },
    Generate,
    Broadcast { message: i64 },
    Read,
    Topology { topology: BTreeMap<String, Vec<String>> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[expect(clippy::enum_variant_names, reason = "the protocol's names")]
enum Response {
    EchoOk { echo: Value },
    GenerateOk { id: String },
    BroadcastOk,
    ReadOk { messages: BTreeSet<i64> },
    TopologyOk,
}

/// A way to forward a value to a peer.
trait Peers: Default + Send + Sync + 'static {
    fn forward(&self, node: &Node, peer: &str, request: Request);
}

#[derive(Default)]
struct Stalls;

impl Peers for Stalls {
    fn forward(&self, _node: &Node, _peer: &str, _request: Request) {
        loop {
            thread::park();
        }
    }
}

#[derive(Default)]
struct Silent;

impl Peers for Silent {
    fn forward(&self, _node: &Node, _peer: &str, _request: Request) {}
}

/// Sends the value once without waiting for a reply, like broadcast-3b.
#[derive(Default)]
struct Forwards;

impl Peers for Forwards {
    fn forward(&self, node: &Node, peer: &str, request: Request) {
        node.send(peer, &request);
    }
}

/// Forwards the value, and prints a debugging line to stdout.
#[derive(Default)]
struct Prints;

impl Peers for Prints {
    fn forward(&self, node: &Node, peer: &str, request: Request) {
        writeln!(io::stdout(), "{} tells {peer}: {}", node.id(), json!(request)).expect("a reader");
        node.send(peer, &request);
    }
}

/// Sends the value as an RPC, like broadcast-3c when no message is lost.
#[derive(Default)]
struct Acknowledges;

impl Peers for Acknowledges {
    fn forward(&self, node: &Node, peer: &str, request: Request) {
        const TIMEOUT: Duration = Duration::from_secs(60);
        let (cluster, peer) = (node.clone(), peer.to_owned());
        node.spawn(async move {
            if let Err(error) = cluster.rpc::<Response>(&peer, &request, TIMEOUT).await {
                cluster.log(error);
            }
        });
    }
}

/// Panics in the background task that should send the value.
#[derive(Default)]
struct Panics;

impl Peers for Panics {
    fn forward(&self, node: &Node, peer: &str, _request: Request) {
        let peer = peer.to_owned();
        node.spawn(async move { panic!("no way to {peer}") });
    }
}

/// Sends a `broadcast` without its `message` field.
#[derive(Default)]
struct Garbles;

impl Peers for Garbles {
    fn forward(&self, node: &Node, peer: &str, _request: Request) {
        node.send(peer, &json!({"type": "broadcast"}));
    }
}

impl<P: Peers> Handler for Server<P> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, messages: Mutex::default(), ids: Mutex::default(), peers: P::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Echo { echo } => Ok(Response::EchoOk { echo }),
            Request::Generate => {
                let mut ids = self.ids.lock();
                *ids += 1;
                Ok(Response::GenerateOk { id: format!("{}-{ids}", self.node.id()) })
            }
            Request::Broadcast { message } => {
                if self.messages.lock().insert(message) {
                    for peer in self.node.peers() {
                        self.peers.forward(&self.node, peer, Request::Broadcast { message });
                    }
                }
                Ok(Response::BroadcastOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: self.messages.lock().clone() }),
            Request::Topology { .. } => Ok(Response::TopologyOk),
        }
    }
}

/// Blocks its thread with a real sleep, which a simulated node must not do.
struct Sleeps;

impl Handler for Sleeps {
    type Request = Value;
    type Response = Value;

    fn init(_node: Node) -> Self {
        Sleeps
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        thread::sleep(Duration::from_millis(50));
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

/// A flaky server. Its echoes are wrong, except while a sweep in the folder `$SWEEPS` stores its example.
struct PassesAsTheExample;

impl Handler for PassesAsTheExample {
    type Request = Value;
    type Response = Value;

    fn init(_node: Node) -> Self {
        PassesAsTheExample
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let sweeps = std::fs::read_dir(std::env::var_os("SWEEPS").expect("a folder"));
        let mut sweeps = sweeps.into_iter().flatten().flatten();
        let is_example = sweeps.any(|sweep| sweep.path().join("example").exists());
        let echo = if is_example { request["echo"].clone() } else { json!("wrong") };
        Ok(json!({"type": "echo_ok", "echo": echo}))
    }
}

/// Generates IDs from a shared counter in `lin-kv`.
struct Counts {
    node: Node,
}

impl Counts {
    async fn call_service(&self, request: &Value) -> Result<Value> {
        self.node.rpc("lin-kv", request, Duration::from_secs(1)).await
    }
}

impl Handler for Counts {
    type Request = Value;
    type Response = Response;

    fn init(node: Node) -> Self {
        Counts { node }
    }

    async fn handle(&self, _request: Value) -> Result<Response> {
        loop {
            let last = match self.call_service(&json!({"type": "read", "key": "ids"})).await {
                Err(error) if error.code == ErrorCode::KeyDoesNotExist => json!(0),
                read => read?["value"].take(),
            };
            let next = last.as_u64().map(|last| last + 1);
            let cas = json!({"type": "cas", "key": "ids", "from": last, "to": next,
                             "create_if_not_exists": true});
            match self.call_service(&cas).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                done => return done.map(|_| Response::GenerateOk { id: format!("{next:?}") }),
            }
        }
    }
}
