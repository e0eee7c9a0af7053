//! The trait that a user implements.

use std::time::Duration;

use rand::RngExt;
use rand::distr::uniform::{SampleRange, SampleUniform};
use rand::rngs::StdRng;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Client, History, Outcome, Violation};

/// How long a client waits for a reply by default, as in Maelstrom.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A workload: the requests that clients send, and the check that the history must pass.
///
/// These functions must be deterministic, or a seed won't reproduce its run.
pub trait Workload: Sized + 'static {
    /// The value of `--workload`: lower-case letters, digits and hyphens.
    const NAME: &'static str;

    /// Whether a correct server may keep refusing a request because of its data, as when a key is missing or all seats
    /// are sold. Set this to false if retries must eventually succeed, so that a server that stops succeeding fails.
    /// Either way, only [`check`](Self::check) can tell whether a particular refusal was justified.
    const MAY_KEEP_REFUSING: bool = true;

    /// Whether [`check`](Self::check) relies on nothing happening after the final requests, as when they drain a queue.
    /// If so, it doesn't get the probes of `--must-serve`. Without final requests, it always gets them.
    const FINAL_REQUESTS_COME_LAST: bool = true;

    /// How long some node must be unreachable, while no fault starts or ends, before [`check`](Self::check) has
    /// something to judge. If a seed's kills and pauses leave no such time, a run without `--draw` gets other ones.
    const MIN_FAILURE_TIME: Duration = Duration::ZERO;

    /// The bodies of the requests: an enum with `#[serde(tag = "type")]`. Each variant is a kind of operation. A run is
    /// only valid if every kind succeeds once the faults have ended (`--must-serve`).
    type Request: Serialize + DeserializeOwned;

    /// The bodies of the replies, except errors. If a reply can't be parsed, the operation's outcome is unknown.
    ///
    /// Call the successful response to `acquire` `acquire_ok`. Other responses to `acquire` then don't count as progress,
    /// and another request's success, such as `release_ok`, is malformed.
    type Response: DeserializeOwned;

    /// Plans a request. `number` is different for each request of a run, so it can serve as a unique value. The
    /// probes of `--must-serve` and `--liveness` come from here too, with numbers above a billion.
    ///
    /// All requests are planned before any reply arrives, so that a run can be shrunk. If a request depends on an
    /// earlier reply, implement [`prepare`](Self::prepare).
    fn generate(number: u64, random: &mut Random) -> Self::Request;

    /// Changes a planned request just before it is sent. `earlier` holds this client's responses so far, oldest first.
    /// If an operation's outcome is unknown, a new client takes over, and starts with an empty `earlier`.
    fn prepare(request: &mut Self::Request, earlier: &[Self::Response]) {
        let _ = (request, earlier);
    }

    /// Executes one operation, as a client library would: chooses a node, follows redirects and retries. All attempts
    /// are one operation in the history. It ends like its last attempt, except that its outcome is unknown if an
    /// earlier attempt may have taken effect and the last one did not succeed.
    ///
    /// By default, this sends the request to the client's own node, and resends it as often as `--retries` allows.
    /// Implement it as an `async fn` that awaits only the methods of `client`.
    fn invoke(client: &mut Client<Self>, request: &Self::Request) -> impl Future<Output = ()> {
        async move {
            let node = client.node().to_owned();
            for _ in 0..=client.retries() {
                if !matches!(client.rpc(&node, request, TIMEOUT).await, Outcome::Unknown) {
                    return;
                }
            }
        }
    }

    /// A fixed list of final requests, such as a read of each key. Every client sends them all, before the requests
    /// from [`final_request`](Self::final_request), and retries them in the same way. Error 20 (the key does not
    /// exist) is an answer, and isn't retried.
    fn final_requests() -> Vec<Self::Request> {
        vec![]
    }

    /// The next request of the final phase. This phase starts after the faults, once the nodes have had ten seconds to
    /// recover. `last` is the response to the client's previous request in this phase. A client stops when this
    /// function returns `None`, or after 1,000 requests. It retries a request that fails, and gives up after five attempts
    /// during which no client got a response. That makes the run invalid, unless only the leader serves clients, or the
    /// last attempt was [refused](Self::MAY_KEEP_REFUSING).
    fn final_request(last: Option<&Self::Response>) -> Option<Self::Request> {
        let _ = last;
        None
    }

    /// Checks a finished run. If this panics, the verdict is unknown. If it accepts the run, it is called again with
    /// [the probes](Self::FINAL_REQUESTS_COME_LAST) that `--must-serve` has sent afterwards.
    fn check(history: &History<Self>) -> Result<(), Violation>;
}

/// A random number generator that is derived from the run's seed.
#[derive(Debug)]
pub struct Random<'a> {
    pub(super) rng: &'a mut StdRng,
    pub(super) nodes: &'a [String],
}

impl Random<'_> {
    /// A uniformly distributed number, as in `random.range(1..=6)`. Panics if the range is empty.
    pub fn range<T: SampleUniform>(&mut self, range: impl SampleRange<T>) -> T {
        self.rng.random_range(range)
    }

    /// Returns true with this probability, from 0 to 1.
    pub fn chance(&mut self, probability: f64) -> bool {
        self.rng.random::<f64>() < probability
    }

    /// The names of the run's nodes.
    pub fn nodes(&self) -> &[String] {
        self.nodes
    }

    /// The name of a random node. When the shrinker renames or removes nodes, it updates such names in the requests.
    pub fn node(&mut self) -> String {
        self.nodes[self.range(0..self.nodes.len())].clone()
    }
}
