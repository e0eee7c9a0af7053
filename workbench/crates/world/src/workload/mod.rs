//! The workloads, each with its clients, checks and explanations.

pub mod broadcast;
mod causes;
mod checks;
pub mod client;
pub mod contents;
pub mod counter;
pub mod custom;
mod echo;
pub mod explanation;
mod g_set;
pub mod grid;
pub mod imported;
pub mod kafka;
pub mod lin_kv;
mod options;
pub mod results;
mod results_edn;
pub mod session;
pub mod set;
pub mod shown_offset;
mod txn;
mod unique_ids;

use std::collections::BTreeSet;
use std::ops::Deref;
use std::time::Duration;

pub use checks::conflict_words::ConflictWords;
pub use checks::liveness::has_passed_liveness_check;
use clap::ValueEnum;
pub use client::{Client, ClientStep, Exchange, MalformedReply};
pub use custom::CustomWorkload;
pub use echo::{EchoError, EchoResults, WrongEcho};
pub use explanation::{Explanation, Paragraph};
pub use options::{ModelName, SessionOptions, WorkloadOptions};
pub use results::{CheckedWorkload, Input, Results, WorkloadResults, check, check_scenario};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
pub use session::{FinalOperations, Request, Session};
pub use set::ValueOperation;
pub use shown_offset::{OffsetContent, ReadOffsets, ShownOffset};
pub use txn::check_imported as check_imported_transactions;
pub use unique_ids::{DuplicatedId, Issued, UniqueIdsResults};

use crate::edn::Edn;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::record::history::{Event, History, Value};
use crate::record::jepsen;

/// Defines [`WorkloadKind`] from the list of workloads.
macro_rules! workloads {
    ($($(#[$meta:meta])* $kind:ident => $workload:expr,)*) => {
        /// The built-in workloads.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum WorkloadKind {
            $($(#[$meta])* $kind,)*
        }

        impl Deref for WorkloadKind {
            type Target = dyn Workload;

            fn deref(&self) -> &(dyn Workload + 'static) {
                match self {
                    $(WorkloadKind::$kind => &$workload,)*
                }
            }
        }
    };
}

workloads! {
    /// Every echo returns what was sent.
    Echo => echo::Echo,
    /// No two generated IDs are equal.
    UniqueIds => unique_ids::UniqueIds,
    /// Every broadcast value eventually reaches every node.
    Broadcast => broadcast::BROADCAST,
    /// The counter only grows, and every final read returns the sum of the additions.
    GCounter => counter::Counter::GROW_ONLY,
    /// The counter goes up and down, and every final read returns the sum of the additions.
    PnCounter => counter::Counter::POSITIVE_NEGATIVE,
    /// Every element that was added stays in the set, and eventually reaches every node.
    GSet => g_set::G_SET,
    /// Polls return every message in a log, in order, without skipping any.
    Kafka => kafka::Kafka,
    /// The reads, writes and compare-and-sets on each key are linearizable.
    LinKv => lin_kv::LinKvWorkload,
    /// Transactions on registers satisfy a consistency model.
    TxnRwRegister => txn::REGISTERS,
    /// Transactions on lists satisfy a consistency model.
    TxnListAppend => txn::LISTS,
}

/// The workload of a run.
#[derive(Debug, Clone, Copy)]
pub enum AnyWorkload {
    /// One of Maelstrom's workloads.
    BuiltIn(WorkloadKind),
    /// A workload that a user has defined.
    Custom(&'static dyn CustomWorkload),
}

impl AnyWorkload {
    /// The workload, unless it is custom.
    pub fn built_in(self) -> Option<WorkloadKind> {
        match self {
            AnyWorkload::BuiltIn(kind) => Some(kind),
            AnyWorkload::Custom(_) => None,
        }
    }

    /// Whether a user has defined the workload.
    pub fn is_custom(self) -> bool {
        matches!(self, AnyWorkload::Custom(_))
    }
}

impl Deref for AnyWorkload {
    type Target = dyn Workload;

    fn deref(&self) -> &(dyn Workload + 'static) {
        match self {
            AnyWorkload::BuiltIn(kind) => &**kind,
            AnyWorkload::Custom(custom) => *custom,
        }
    }
}

/// No two workloads have the same name.
impl PartialEq for AnyWorkload {
    fn eq(&self, other: &AnyWorkload) -> bool {
        self.name() == other.name()
    }
}

impl PartialEq<WorkloadKind> for AnyWorkload {
    fn eq(&self, kind: &WorkloadKind) -> bool {
        self.built_in() == Some(*kind)
    }
}

impl From<WorkloadKind> for AnyWorkload {
    fn from(kind: WorkloadKind) -> AnyWorkload {
        AnyWorkload::BuiltIn(kind)
    }
}

/// Defines a workload: its operations, its clients and its checker.
pub trait Workload: Sync {
    /// Maelstrom's name for the workload, which is the value of `--workload`.
    fn name(&self) -> &'static str;

    /// The names of the workload's operations, as they appear in the history.
    fn operations(&self) -> &'static [&'static str];

    /// The operation called `name`, if there is one.
    fn operation(&self, name: &str) -> Option<&'static str> {
        self.operations().iter().copied().find(|f| *f == name)
    }

    /// The operation that adds a value to the workload's set, such as `broadcast`. `None` if there is no set.
    fn values(&self) -> Option<ValueOperation> {
        None
    }

    /// Whether nodes receive a topology before the workload starts.
    fn has_topology(&self) -> bool {
        false
    }

    /// Which flags of [`WorkloadOptions`] this workload accepts, such as `key-count`.
    fn flags(&self) -> &'static [&'static str] {
        &[]
    }

    /// Whether at least one operation named `f` must succeed. The rule applies only if a client invoked `f`.
    fn must_succeed(&self, _f: &str) -> bool {
        true
    }

    /// The error replies that a correct server could also have returned, as indices of events in the history.
    fn correct_errors(&self, _history: &History) -> BTreeSet<usize> {
        BTreeSet::new()
    }

    /// Whether a node has returned data that clients had sent only to other nodes.
    fn has_spread(&self, _history: &History) -> bool {
        false
    }

    /// Whether a correct cluster may be unavailable at first, while it elects a leader.
    fn may_elect_leader(&self) -> bool {
        false
    }

    /// The value of an event as Jepsen writes it.
    fn value_to_edn(&self, event: &Event) -> Edn {
        jepsen::value(event)
    }

    /// Formats an argument or a result for people. The text may start with the operation's name.
    fn value_in_words(&self, value: &Value) -> String {
        value.to_string()
    }

    /// Parses a result of operation `f` from `history.json`. Returns `None` if the result is invalid.
    ///
    /// If the result is a set, it may end with values that no client sent. `never_broadcast` is how many there are.
    fn reread(&self, _f: &str, value: &RawValue, _never_broadcast: usize) -> Option<Value> {
        JsonValue::read(value).ok().map(Value::from)
    }

    /// The part of a request or a reply to show in a diagram of the run. With `None`, the diagram shows only the
    /// message's type and any broadcast values.
    fn content(&self, _body: &Fields) -> Option<JsonValue> {
        None
    }

    /// A function that extracts log offsets from replies, if the workload has logs.
    fn logs(&self) -> Option<ReadOffsets> {
        None
    }

    /// How many workers (concurrent clients) share a key, given the number of nodes. Maelstrom requires the total
    /// number of workers to be a multiple of this group size.
    fn worker_group(&self, _nodes: usize) -> usize {
        1
    }

    /// How long a client waits for each reply. `latency` is the mean latency between nodes.
    fn timeout(&self, _latency: Duration) -> Duration {
        Duration::from_secs(5)
    }

    /// Creates the session, which generates the operations of one run and creates the clients that invoke them.
    fn session(&self, options: &SessionOptions) -> Box<dyn Session>;

    /// Checks the history against the workload's guarantees. The checks that all workloads share run separately.
    fn check(&self, input: &Input) -> CheckedWorkload;

    /// Like `check`, but for a scenario (a scripted run). Having too few operations doesn't make a scenario invalid.
    fn check_scenario(&self, input: &Input) -> CheckedWorkload {
        self.check(input)
    }
}

/// A headline number in a run's report.
#[derive(Debug, PartialEq, Eq)]
pub struct Tile {
    /// What is counted.
    pub label: &'static str,
    /// The number, with its unit.
    pub number: String,
    /// A caption with further details.
    pub words: String,
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::WorkloadKind::{
        Broadcast, Echo, GCounter, GSet, PnCounter, TxnListAppend, TxnRwRegister, UniqueIds,
    };
    use super::*;
    use crate::random;
    use crate::time::Time;

    #[test]
    fn every_workload_mixes_its_operations_as_maelstrom_does() {
        for (workload, name, shares) in [
            (Echo, "echo", &[("echo", 1.0)][..]),
            (UniqueIds, "unique-ids", &[("generate", 1.0)]),
            (Broadcast, "broadcast", &[("broadcast", 0.5), ("read", 0.5)]),
            (GCounter, "g-counter", &[("add", 1.0 / 3.0), ("read", 2.0 / 3.0)]),
            (PnCounter, "pn-counter", &[("add", 0.5), ("read", 0.5)]),
            (GSet, "g-set", &[("add", 0.5), ("read", 0.5)]),
            (TxnRwRegister, "txn-rw-register", &[("txn", 1.0)]),
            (TxnListAppend, "txn-list-append", &[("txn", 1.0)]),
        ] {
            assert_eq!(workload.name(), name);
            let operations: Vec<&str> = shares.iter().map(|(f, _)| *f).collect();
            assert_eq!(workload.operations(), operations, "{name}");
            let mut rng = random::generator(1, "test");
            let mut session = workload.session(&SessionOptions::default());
            let names: Vec<&str> =
                (0..10_000).map(|_| session.next(Time::ZERO, &mut rng).f).collect();
            for (f, share) in shares {
                let count = names.iter().filter(|name| *name == f).count();
                let is_near = (count as f64 / 10_000.0 - share).abs() < 0.02;
                assert!(is_near, "{name}: {count} of 10000 are {f}");
            }
            let last = session.final_operations().and_then(|mut last| last.next(0, None, &mut rng));
            let last = last.map(|(_, request)| request.f);
            assert_eq!(last, operations.contains(&"read").then_some("read"), "{name}");
        }
    }

    #[test]
    fn a_scenario_accepts_only_arguments_that_are_valid_for_the_workload() {
        let first_step = |workload: WorkloadKind, f: &str, value| -> Result<ClientStep, String> {
            let mut session = workload.session(&SessionOptions::default());
            let request = session.request(f, Some(&value))?;
            Ok(session.client().ask(&request))
        };
        let billion = 1_000_000_000;
        let body = json!({"type": "add", "delta": 0});
        assert_eq!(first_step(GCounter, "add", json!(0)), Ok(ClientStep::Send(body)));
        assert!(first_step(GCounter, "add", json!(billion)).is_ok());
        let error = "add takes a value: an integer from 0 to 1000000000";
        assert_eq!(first_step(GCounter, "add", json!(billion + 1)).unwrap_err(), error);
        assert_eq!(first_step(GCounter, "add", json!(-1)).unwrap_err(), error);
        let error = "add takes a value: an integer from -1000000000 to 1000000000";
        assert!(first_step(PnCounter, "add", json!(-billion)).is_ok());
        assert_eq!(first_step(PnCounter, "add", json!(-billion - 1)).unwrap_err(), error);
        for workload in [Broadcast, GCounter, PnCounter, GSet] {
            assert_eq!(first_step(workload, "read", json!(1)).unwrap_err(), "read takes no value");
            assert_eq!(
                workload.session(&SessionOptions::default()).request("read", None).unwrap().f,
                "read"
            );
        }
    }

    #[test]
    fn a_scenario_must_add_consecutive_values() {
        for (workload, f) in [(Broadcast, "broadcast"), (GSet, "add")] {
            let mut session = workload.session(&SessionOptions::default());
            let mut given = |value: Option<Json>| session.request(f, value.as_ref()).ok()?.value;
            assert_eq!(given(None), Some(json!(0)));
            assert_eq!(given(Some(json!(1))), Some(json!(1)));
            for other in [json!(1), json!(3), json!("2"), json!(2.0)] {
                assert_eq!(given(Some(other)), None, "the next one is 2");
            }
            assert_eq!(given(None), Some(json!(2)));
        }
    }
}
