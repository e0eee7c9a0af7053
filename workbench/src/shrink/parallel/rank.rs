//! Ranks test cases by simplicity, so that shrinking can choose among several cases that fail.

use std::time::Duration;

use world::plan::scenario::{DEFAULT_SEED, render};
use world::plan::step::{Action, Step, StepKind};
use world::time::Time;

use crate::options::Concurrency;
use crate::shrink::case::Case;

/// How long a real node may need to handle a request. A fault within this time races with the node's messages, so the
/// outcome may differ between runs.
pub const MARGIN: Duration = Duration::from_millis(100);

/// The size of a case. Sizes are compared field by field, in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size {
    has_liveness_check: bool,
    pub operations: usize,
    faults: usize,
    nodes: usize,
    /// How many of these three network conditions are random: message loss, duplication and latency.
    random_conditions: usize,
    message_faults: usize,
}

/// Details that make a case harder to reproduce or to read. They break ties between cases of equal size.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Clutter {
    has_tight_timing: bool,
    /// How many operations are assigned to a client worker instead of a specific node.
    unpinned: usize,
    settings: usize,
    end: Time,
    /// The length of the scenario's text, and the text itself. Shorter text tends to have simpler numbers.
    text: (usize, String),
}

/// Whether `case` is smaller than `other`, or has the same size and less clutter.
pub fn is_simpler(case: &Case, other: &Case) -> bool {
    let by_size = Size::of(case).cmp(&Size::of(other));
    by_size.then_with(|| Clutter::of(case).cmp(&Clutter::of(other))).is_lt()
}

impl Size {
    pub fn of(case: &Case) -> Size {
        let Case { options, seed, scenario } = case;
        let operations = scenario.steps_of(StepKind::Operation).count();
        let heals = scenario.steps.iter().filter(|step| step.action == Action::Heal).count();
        let is_random = [
            options.network.loss > 0.0,
            options.network.duplicate > 0.0,
            options.network.conditions().draws_latencies(),
        ];
        Size {
            has_liveness_check: options.liveness_check(*seed).is_some(),
            operations,
            faults: scenario.steps.len() - operations - heals,
            nodes: options.nodes.count(),
            random_conditions: count_true(is_random),
            message_faults: scenario.message_faults.iter().count(),
        }
    }
}

impl Clutter {
    pub fn of(case: &Case) -> Clutter {
        let Case { options, seed, scenario } = case;
        let pinned = case.with_operations_at_nodes().scenario.steps;
        let settings = [
            *seed != DEFAULT_SEED,
            options.concurrency != Concurrency::PerNode(1),
            options.topology.is_some(),
            !options.network.latency.is_zero(),
            options.network.latency_dist.is_some(),
            options.network.latency_until.is_some(),
            scenario.time_limit.is_some(),
            scenario.final_time.is_some(),
            scenario.final_order.is_some(),
            *case != case.with_numbered_nodes(),
        ];
        let text = render(&[], scenario, &options.nodes);
        Clutter {
            has_tight_timing: has_tight_timing(case),
            unpinned: scenario.steps.iter().zip(&pinned).filter(|(step, at)| step != at).count(),
            settings: count_true(settings),
            end: scenario.end(),
            text: (text.len(), text),
        }
    }
}

fn count_true(flags: impl IntoIterator<Item = bool>) -> usize {
    flags.into_iter().filter(|flag| *flag).count()
}

/// Whether two operations start within [`MARGIN`] of each other.
pub fn has_concurrent_operations(case: &Case) -> bool {
    case.operations().array_windows().any(|[step, next]| next.at.since(step.at) < MARGIN)
}

/// Whether a fault starts or ends within [`MARGIN`] after an operation.
fn has_tight_timing(case: &Case) -> bool {
    let steps: Vec<&Step> = case.main_steps().collect();
    steps.array_windows().any(|[step, next]| {
        step.is_operation() && !next.is_operation() && next.at.since(step.at) < MARGIN
    })
}
