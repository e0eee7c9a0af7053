//! Scenarios: runs that are spelled out step by step. You can write one by hand, or get one by shrinking a failing run.
//!
//! A scenario is a TOML file. It starts with the run's flags, followed by the steps:
//!
//! ```toml
//! workload = "broadcast"
//! node-count = 2
//!
//! steps = [
//!   { at = 0, partition = "n0 | n1" },
//!   { at = 0.1, node = "n0", op = "broadcast", value = 0 },
//!   { at = 3, heal = true },
//! ]
//! ```

mod entries;
mod file;
mod nodes;
mod read;
mod text;
mod timeline;
mod write;

pub use file::JUDGED_AS;
pub use file::{DEFAULT_SEED, ScenarioFile};
pub use read::Setting;
use serde_json::Value as Json;
pub use timeline::{FaultKind, TimedStep};
pub use write::render;

use super::generator::{Assignment, ScheduledOperation};
use super::node_faults::NodeFault;
use crate::network::faults::MessageFaults;
use crate::network::partition::Partition;
use crate::time::Time;
use crate::workload::Request;

/// The operations and faults of a run, in time order.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Scenario {
    /// The operations, partitions and node faults. [`Scenario::timeline`] also includes the other kinds of step.
    pub steps: Vec<Step>,
    /// The faults of individual messages. To replace them, use [`Scenario::with_message_faults`].
    ///
    /// This field also stores the steps that change clocks, hold back messages or change the membership.
    /// Assigning to the field would delete those steps.
    pub faults: MessageFaults,
    /// When the main phase ends. The default is the next whole second after the last step.
    pub time_limit: Option<Time>,
    /// When the final operations start. The default is after the main phase and the recovery time.
    pub final_time: Option<Time>,
    /// The order in which the workers start their final operations. By default, the seed decides.
    pub final_order: Option<Vec<usize>>,
}

/// An action and its time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// When the action happens.
    pub at: Time,
    /// What happens.
    pub action: Action,
}

/// What happens in a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// A client sends a request to a node.
    Operation {
        /// Which client sends it.
        assignment: Assignment,
        /// The name of the operation in the history: `broadcast`, `read`, …
        f: &'static str,
        /// Its argument, if it takes one.
        value: Option<Json>,
    },
    /// A partition starts, and replaces any other.
    Partition(Partition),
    /// The network heals.
    Heal,
    /// Nodes are killed, started, paused or resumed.
    Nodes(NodeFault),
}

impl From<ScheduledOperation> for Action {
    fn from(planned: ScheduledOperation) -> Action {
        let ScheduledOperation { assignment, request: Request { f, value }, .. } = planned;
        Action::Operation { assignment, f, value }
    }
}
