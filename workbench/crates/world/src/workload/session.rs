//! Generates the clients' operations, for the main phase and for the final phase.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::Value as Json;

use super::Client;
use crate::record::classification::is_success;
use crate::record::history::{Event, History, Kind, Value};
use crate::time::Time;

/// An operation for a client to invoke.
#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    /// The operation's name in the history, such as `broadcast`.
    pub f: &'static str,
    /// The operation's argument, if it takes one, in the form that the history shows.
    pub value: Option<Json>,
}

impl Request {
    pub(super) const READ: Request = Request { f: "read", value: None };
}

pub(super) fn without_value(f: &str, value: Option<&Json>) -> Result<(), String> {
    match value {
        None => Ok(()),
        Some(_) => Err(format!("{f} takes no value")),
    }
}

/// Decides whether to make the next operation read-only, with probability `fraction`. If `fraction` is `None`, returns
/// false without advancing `rng`, so that later random choices are unaffected.
pub(super) fn is_made_read_only(fraction: Option<f64>, rng: &mut StdRng) -> bool {
    fraction.is_some_and(|fraction| rng.random::<f64>() < fraction)
}

/// The name and the argument of each operation that may have taken effect.
pub(super) fn possible_effects(history: &History) -> impl Iterator<Item = (&'static str, &Json)> {
    history.pairs().filter_map(|(_, invoked, completed)| match &invoked.value {
        Value::Json(value) if completed.is_none_or(|event| event.kind != Kind::Fail) => {
            Some((invoked.f, value))
        }
        _ => None,
    })
}

/// Generates the operations of one run.
pub trait Session {
    /// The next operation, which is due at time `at`. The choice may depend on `rng`, but never on a reply. A session
    /// may postpone the operation that it chose, and return a preparatory operation first, such as a Kafka `assign`.
    fn next(&mut self, at: Time, rng: &mut StdRng) -> Request;

    /// Builds the request for one step of a scenario file. `f` is the operation's name, and `value` is its argument.
    /// Scenario files are TOML, which has no null, so `[0]` may stand for `[0, null]`.
    ///
    /// Fails with a message if the argument is invalid.
    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String>;

    /// Simpler arguments for `request`, smallest first. The shrinker tries them when it minimises a failing scenario.
    /// Each argument must be valid for [`Session::request`].
    fn smaller(&self, _request: &Request) -> Vec<Json> {
        vec![]
    }

    /// Returns a request that must succeed whenever the cluster works, or `None` if the workload has no such request.
    ///
    /// The liveness and downtime checks send a series of these probes. `number` is this probe's position in the series.
    /// If a workload has several kinds of probe, such as reads and writes, the `turn` argument selects the kind.
    fn probe(&self, _main_phase: &History, _number: usize, _turn: usize) -> Option<Request> {
        None
    }

    /// One request of each kind, for the serving check. They are sent to one node, one after another. `number` grows
    /// by at least one for each request that is sent. A kind may be omitted if the final phase has already tested it.
    fn probe_of_each_kind(&self, history: &History, number: usize) -> Vec<Request> {
        let mut probes: Vec<Request> = vec![];
        while let Some(probe) = self.probe(history, number, probes.len())
            && probes.iter().all(|earlier| earlier.f != probe.f)
        {
            probes.push(probe);
        }
        probes
    }

    /// Requests that test the kinds which `probe_of_each_kind` omits, for a node that has had no final operation.
    fn probes_of_final_kinds(&self) -> Vec<Request> {
        vec![]
    }

    /// Whether the checker can judge the serving check's probes. Most checkers need the final operations to come last.
    fn can_judge_probes(&self) -> bool {
        self.final_operations().is_none()
    }

    /// Whether a correct server may keep refusing a probe or a final request because of its data.
    fn may_keep_refusing(&self) -> bool {
        false
    }

    /// Whether an operation that ended with `completion` did what its client asked for.
    fn is_success(&self, completion: &Event) -> bool {
        is_success(completion)
    }

    /// A read-only request for data that was written in `history`. `None` if the workload has no such request.
    fn read_probe(&self, _history: &History) -> Option<Request> {
        None
    }

    /// An upper bound on the size of the data written in `history`, in bytes of JSON. Only workloads that implement
    /// `read_probe` implement this method.
    fn data_bytes(&self, _history: &History) -> u64 {
        0
    }

    /// Creates a client for a new process. As in Jepsen, a *process* is a client's identity in the history.
    fn client(&self) -> Box<dyn Client>;

    /// The operations of the final phase, which starts after the faults end. `None` if the workload has no final phase.
    fn final_operations(&self) -> Option<Box<dyn FinalOperations>> {
        None
    }
}

/// The operations of the final phase. They may depend on earlier replies, so they can't be planned before the run.
pub trait FinalOperations {
    /// Inspects the main phase before the final phase starts.
    fn begin(&mut self, _main_phase: &History) {}

    /// The next operation of `worker` and the delay before it, or `None` if the worker is done.
    /// `last` is the outcome of the worker's previous final operation, if any.
    fn next(
        &mut self,
        worker: usize,
        last: Option<&Event>,
        rng: &mut StdRng,
    ) -> Option<(Duration, Request)>;

    /// Called when every worker is done. Returns the delay before the next round, or `None` to finish.
    fn next_round(&mut self) -> Option<Duration> {
        None
    }
}

/// A final phase in which every worker reads once.
pub(super) struct FinalRead;

impl FinalOperations for FinalRead {
    fn next(
        &mut self,
        _worker: usize,
        last: Option<&Event>,
        _rng: &mut StdRng,
    ) -> Option<(Duration, Request)> {
        last.is_none().then_some((Duration::ZERO, Request::READ))
    }
}
