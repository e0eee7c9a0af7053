//! A *case* is a run's flags, seed and scenario (its script of operations and faults). Methods return edited copies.

use std::cmp::Ordering;

use serde_json::Value as Json;
use world::compact::{CollectCompact, IndexSet};
use world::endpoint::Endpoint;
use world::error::Error;
use world::names::NodeNames;
use world::network::faults::{MessageFault, MessageFaults, MessagePlace};
use world::network::partition::Partition;
use world::plan::generator::Assignment;
use world::plan::scenario::{Scenario, ScenarioFile};
use world::plan::step::{Action, Step, StepKind};
use world::record::recording::Recording;
use world::text::{counted, joined};
use world::time::Time;
use world::workload::Request;

use crate::options::{Concurrency, Drawing, Options};

/// Everything that determines a run, apart from the server.
#[derive(Debug, Clone, PartialEq)]
pub struct Case {
    /// The run's flags. Operations and partitions come from `scenario`, whatever the flags say.
    pub options: Options,
    /// The seed for random latencies, message loss and the nodes' own random numbers.
    pub seed: u64,
    /// The operations and faults of the run.
    pub scenario: Scenario,
}

/// Fault steps that shrinking treats as a unit: a partition with its heal, or a single kill, start, pause or resume.
pub type Span = Vec<Step>;

impl Case {
    /// Builds the case for `options` and `seed`. The operations and faults that the seed generates become the scenario.
    pub(super) fn of_seed(options: &Options, seed: u64) -> Result<Case, Error> {
        let mut options = options.for_seed(seed);
        let scenario = options.whole_plan(seed)?;
        options.drawing = Drawing::Off;
        // Shrinking removes operations, so the fraction of reads no longer describes the run.
        options.workload_options.read_fraction = None;
        Ok(Case { options, seed, scenario })
    }

    /// The options that `--scenario` would produce if it were given this case as a file.
    pub(super) fn as_options(&self) -> Result<Options, Error> {
        Options::of_scenario(ScenarioFile::new("scenario.toml", self.render()))
    }

    pub fn render(&self) -> String {
        self.options.render_exactly(&self.scenario, self.seed)
    }

    /// The scenario's operations, in order.
    pub fn operations(&self) -> Vec<Step> {
        self.scenario.steps_of(StepKind::Operation).cloned().collect()
    }

    /// The operations and the steps of the spans, in order. This omits standalone faults, which have their own passes.
    pub(super) fn main_steps(&self) -> impl Iterator<Item = &Step> {
        self.scenario.steps.iter().filter(|step| !step.kind().is_standalone())
    }

    /// The request of the step at this index, or `None` if that step is not an operation.
    pub fn request(&self, index: usize) -> Option<Request> {
        let Action::Operation { f, value, .. } = &self.scenario.steps[index].action else {
            return None;
        };
        Some(Request { f, value: value.clone() })
    }

    /// Replaces the argument of the operation at this index.
    pub fn with_value(&self, index: usize, argument: Json) -> Case {
        let mut case = self.clone();
        if let Action::Operation { value, .. } = &mut case.scenario.steps[index].action {
            *value = Some(argument);
        }
        case
    }

    /// The partitions with their heals, in order, followed by the node faults.
    pub fn spans(&self) -> Vec<Span> {
        let mut spans: Vec<Span> = vec![];
        for step in self.scenario.steps_of(StepKind::Partition) {
            match spans.last_mut() {
                Some(span) if step.action == Action::Heal && span.len() == 1 => {
                    span.push(step.clone())
                }
                // A partition, or a heal that has no partition to end.
                _ => spans.push(vec![step.clone()]),
            }
        }
        let is_other =
            |step: &&Step| !matches!(step.kind(), StepKind::Operation | StepKind::Partition);
        spans.extend(self.main_steps().filter(is_other).map(|step| vec![step.clone()]));
        spans
    }

    /// Replaces the operations and the spans, and keeps the standalone faults.
    pub fn with(&self, operations: &[Step], spans: &[Span]) -> Case {
        let standalone = self.scenario.steps.iter().filter(|step| step.kind().is_standalone());
        // The sort is stable, so a fault stays ahead of an operation at the same moment.
        let steps = standalone.chain(spans.iter().flatten()).chain(operations);
        self.with_steps(steps.cloned()).renumbered()
    }

    /// Replaces all steps. They needn't be in time order.
    pub fn with_steps(&self, steps: impl IntoIterator<Item = Step>) -> Case {
        let scenario = self.scenario.with_steps(steps);
        Case { options: self.options.clone(), seed: self.seed, scenario }
    }

    /// Keeps only the steps for which `is_kept` is true.
    pub(super) fn filtered(&self, is_kept: impl Fn(&Step) -> bool) -> Case {
        self.with_steps(self.scenario.steps.iter().filter(|step| is_kept(step)).cloned())
    }

    /// Renumbers the partitions from 0. In a workload like `broadcast`, also renumbers the values that clients submit.
    pub fn renumbered(mut self) -> Case {
        let handing_over = self.options.workload.values().map(|values| values.f);
        let (mut partitions, mut values) = (0, 0);
        for step in &mut self.scenario.steps {
            if let Action::Partition(partition) = &mut step.action {
                partition.number = partitions;
                partitions += 1;
            } else if let Action::Operation { f, value, .. } = &mut step.action
                && Some(*f) == handing_over
            {
                *value = Some(values.into());
                values += 1;
            }
        }
        self
    }

    /// Assigns each operation to a fixed node, instead of to a worker (one of the concurrent clients).
    pub fn with_operations_at_nodes(&self) -> Case {
        let count = self.options.nodes.count();
        let mut case = self.clone();
        for step in &mut case.scenario.steps {
            if let Action::Operation { assignment, .. } = &mut step.action
                && let Assignment::Turn(worker) = *assignment
            {
                *assignment = Assignment::Node(worker % count);
            }
        }
        case.options.concurrency = Concurrency::PerNode(1);
        case.fit_final_order();
        case
    }

    /// Updates `final_order` after the number of workers has changed. Each worker must appear in it exactly once.
    fn fit_final_order(&mut self) {
        let workers = self.options.workers();
        if let Some(order) = &mut self.scenario.final_order {
            order.retain(|&worker| worker < workers);
            order.extend(order.len()..workers);
        }
    }

    /// Moves each operation to the time and node at which a run actually invoked it. A run deviates from the plan when
    /// a worker is busy: the operation then waits, or goes to another node.
    pub(super) fn with_operations_as(&self, invocations: &[(Time, usize)]) -> Case {
        let mut operations = self.operations();
        operations.truncate(invocations.len());
        for (step, &(time, node)) in operations.iter_mut().zip(invocations) {
            if let Action::Operation { assignment, .. } = &mut step.action {
                (step.at, *assignment) = (time, Assignment::Node(node));
            }
        }
        self.with(&operations, &self.spans()).with_operations_at_nodes()
    }

    /// Makes all operations between two consecutive faults simultaneous. Each such group moves to the time of its first
    /// operation if `is_early` is set, and to the time of its last operation otherwise.
    pub(super) fn with_bursts(&self, is_early: bool) -> Case {
        self.with_edited_main_steps(|steps| {
            for burst in steps.chunk_by_mut(|one, next| one.is_operation() && next.is_operation()) {
                let time = burst[if is_early { 0 } else { burst.len() - 1 }].at;
                burst.iter_mut().for_each(|step| step.at = time);
            }
        })
    }

    /// Applies `edit` to the [main steps](Case::main_steps).
    pub(super) fn with_edited_main_steps(&self, edit: impl FnOnce(&mut [Step])) -> Case {
        let (standalone, mut steps): (Vec<Step>, Vec<Step>) =
            self.scenario.steps.iter().cloned().partition(|step| step.kind().is_standalone());
        edit(&mut steps);
        self.with_steps(steps.into_iter().chain(standalone))
    }

    /// Removes a node, and gives its operations to the next node. Returns `None` if the cluster would be left without
    /// nodes or without initial members. Also returns `None` unless every operation is assigned to a fixed node.
    pub fn without_node(&self, gone: usize) -> Option<Case> {
        let removal = NodeRemoval { gone, nodes_left: self.options.nodes.count() - 1 };
        let initial_members = self.options.fault_flags.initial_members;
        let initial_members =
            initial_members.map(|count| if gone < count { count - 1 } else { count });
        if removal.nodes_left == 0 || initial_members == Some(0) || self.has_unpinned_operations() {
            return None;
        }
        let nodes = removal.remaining_names(&self.options.nodes)?;

        let steps = self.scenario.steps.iter().cloned();
        let mut case =
            self.with_steps(steps.filter_map(|step| removal.renumber_step(step, &nodes)));
        let faults = self.scenario.message_faults.iter();
        case.scenario.message_faults = faults
            .filter_map(|(place, fault)| Some((removal.renumber_message(place)?, fault)))
            .collect();
        case.rename_nodes(nodes, |node| removal.new_index_or_heir(node));
        case.options.fault_flags.initial_members = initial_members;

        // `final_order` lists workers. Worker i usually belongs to node i, so workers are renumbered like nodes.
        if let Some(order) = &mut case.scenario.final_order {
            *order = order.iter().filter_map(|&worker| removal.new_index(worker)).collect();
        }
        case.fit_final_order();

        let mut spans = case.spans();
        spans.retain(has_effect);
        Some(case.with(&case.operations(), &spans))
    }

    /// Whether any operation is assigned to a worker, instead of to a fixed node.
    fn has_unpinned_operations(&self) -> bool {
        self.scenario.steps.iter().any(|step| {
            matches!(step.action, Action::Operation { assignment: Assignment::Turn(_), .. })
        })
    }

    /// Maps the times of all steps. `time` must preserve their order.
    pub(super) fn retimed(&self, time: impl Fn(Time) -> Time) -> Case {
        self.with_steps(self.scenario.steps.iter().filter_map(|step| step.clone().retimed(&time)))
    }

    /// Splits the steps in two: the steps of this `kind`, and all others.
    pub(super) fn split_off(&self, kind: StepKind) -> (Vec<Step>, Vec<Step>) {
        self.scenario.steps.iter().cloned().partition(|step| step.kind() == kind)
    }

    pub(super) fn without(&self, kind: StepKind) -> Case {
        self.filtered(|step| step.kind() != kind).renumbered()
    }

    /// Like [`Case::without_node`], but also removes the node's operations.
    pub(super) fn without_node_and_its_operations(&self, gone: usize) -> Option<Case> {
        self.with_operations_of(|node| node != gone).without_node(gone)
    }

    /// Keeps only one node and its operations. Returns `None` if [`Case::without_node`] can't remove the other nodes.
    pub(super) fn with_only_node(&self, kept: usize) -> Option<Case> {
        let mut others = (0..self.options.nodes.count()).rev().filter(|node| *node != kept);
        let case = self.with_operations_of(|node| node == kept);
        others.try_fold(case, |case, node| case.without_node(node))
    }

    fn with_operations_of(&self, is_kept: impl Fn(usize) -> bool) -> Case {
        let case = self.filtered(|step| match step.action {
            Action::Operation { assignment: Assignment::Node(node), .. } => is_kept(node),
            _ => true,
        });
        case.renumbered()
    }

    /// Renames the nodes to `n0`, `n1`, …
    pub fn with_numbered_nodes(&self) -> Case {
        let mut case = self.clone();
        let nodes = NodeNames::numbered(self.options.nodes.count());
        for step in &mut case.scenario.steps {
            if let Action::Partition(partition) = &mut step.action {
                *partition = Partition::blocking(partition.number, &nodes, partition.pairs());
            }
        }
        case.rename_nodes(nodes, |node| node);
        case
    }

    /// Sets the nodes' names. A custom workload's requests may mention nodes, so they get the new names too.
    /// `renumbered` maps a node's old index to its new one.
    fn rename_nodes(&mut self, nodes: NodeNames, renumbered: impl Fn(usize) -> usize) {
        let old = std::mem::replace(&mut self.options.nodes, nodes);
        let is_custom = self.options.workload.is_custom();
        let values = self.scenario.steps.iter_mut().filter_map(|step| match &mut step.action {
            Action::Operation { value, .. } if is_custom => value.as_mut(),
            _ => None,
        });
        let mut values: Vec<&mut Json> = values.collect();
        while let Some(value) = values.pop() {
            match value {
                Json::Array(items) => values.extend(items),
                Json::Object(fields) => values.extend(fields.values_mut()),
                Json::String(name) => {
                    if let Some(node) = old.place(name) {
                        *name = self.options.nodes[renumbered(node)].to_owned();
                    }
                }
                _ => {}
            }
        }
    }

    /// Turns random loss and duplication off, and adds these message faults instead.
    pub fn with_faults_by_name(&self, faults: MessageFaults) -> Case {
        let mut case = self.with_faults(self.scenario.message_faults.iter().chain(faults.iter()));
        (case.options.network.loss, case.options.network.duplicate) = (0.0, 0.0);
        case
    }

    /// Removes each message fault whose message was never sent in `recording`. The recording must come from this case.
    pub(super) fn without_unused_faults(
        &self,
        Recording { faults, delays, .. }: &Recording,
    ) -> Case {
        let used: IndexSet<_> =
            faults.places().chain(delays.iter().map(|delay| delay.place)).collect_compact();
        self.with_faults(
            self.scenario.message_faults.iter().filter(|(place, _)| used.contains(place)),
        )
    }

    /// Replaces the message faults.
    pub fn with_faults(&self, faults: impl Iterator<Item = (MessagePlace, MessageFault)>) -> Case {
        let mut case = self.clone();
        case.scenario.message_faults = faults.collect();
        case
    }

    /// Lets the seed choose the order of the final operations.
    pub fn with_final_order_of_seed(&self) -> Case {
        let scenario = Scenario { final_order: None, ..self.scenario.clone() };
        Case { scenario, ..self.clone() }
    }

    /// Replaces the partition at this index with a partition that isolates `node`. Returns `None` for any other step.
    pub fn with_one_cut_off(&self, index: usize, node: usize) -> Option<Case> {
        let mut case = self.clone();
        let Action::Partition(partition) = &mut case.scenario.steps[index].action else {
            return None;
        };
        *partition = self.cutting_off(node, partition.number);
        Some(case)
    }

    /// A partition that isolates `node`. `number` is the partition's position in the run.
    pub(super) fn cutting_off(&self, node: usize, number: usize) -> Partition {
        let nodes = &self.options.nodes;
        let others = (0..nodes.count()).filter(|&other| other != node);
        Partition::blocking(number, nodes, others.flat_map(|other| [(node, other), (other, node)]))
    }

    /// Removes `node` from the node fault at this index. Returns `None` if the step is not a node fault, or if no node
    /// would be left.
    pub fn sparing(&self, index: usize, node: usize) -> Option<Case> {
        let Action::Nodes(mut fault) = self.scenario.steps[index].action.clone() else {
            return None;
        };
        fault.nodes.retain(|other| *other != node);
        let mut case = (!fault.nodes.is_empty()).then(|| self.clone())?;
        case.scenario.steps[index].action = Action::Nodes(fault);
        Some(case)
    }

    /// Removes the heal at this index. Returns `None` for any other step.
    pub fn without_heal(&self, index: usize) -> Option<Case> {
        let mut steps = self.scenario.steps.clone();
        (steps.remove(index).action == Action::Heal).then(|| self.with_steps(steps).renumbered())
    }

    /// Describes the size: `1 operation, 2 nodes and 1 partition`. A liveness check adds its own requests, and may add a
    /// partition. So this names the check, and never says `0 operations`.
    pub fn size(&self) -> String {
        let timed = StepKind::FAULTS.iter().map(|&kind| {
            (self.scenario.steps_of(kind).filter(|step| step.starts_fault()).count(), kind.noun())
        });
        let all = || self.scenario.message_faults.iter().map(|(_, fault)| fault);
        let faulty = all().filter(|fault| fault.is_lost || fault.is_duplicated).count();
        let faults =
            timed.chain([(faulty, "message fault"), (all().count() - faulty, "slow message")]);
        let basics = [(self.operations().len(), "operation"), (self.options.nodes.count(), "node")];
        let counts = basics.into_iter().chain(faults).filter(|(count, _)| *count > 0);
        let check = self.options.liveness_check(self.seed).map(|_| "a liveness check".to_owned());
        joined(counts.map(|(count, noun)| counted(count, noun)).chain(check), "and")
    }
}

/// How the indexes of nodes change when one node is removed.
#[derive(Clone, Copy)]
struct NodeRemoval {
    gone: usize,
    nodes_left: usize,
}

impl NodeRemoval {
    /// A node's index after the removal. `None` for the removed node.
    fn new_index(self, node: usize) -> Option<usize> {
        match node.cmp(&self.gone) {
            Ordering::Less => Some(node),
            Ordering::Equal => None,
            Ordering::Greater => Some(node - 1),
        }
    }

    /// Like [`Self::new_index`], but the next node takes the place of the removed one. The first node follows the last.
    fn new_index_or_heir(self, node: usize) -> usize {
        self.new_index(node).unwrap_or(self.gone % self.nodes_left)
    }

    /// The names of the other nodes. Numbered nodes are renumbered, so that no number is skipped.
    fn remaining_names(self, nodes: &NodeNames) -> Option<NodeNames> {
        if *nodes == NodeNames::numbered(nodes.count()) {
            return Some(NodeNames::numbered(self.nodes_left));
        }
        let others = nodes.iter().enumerate().filter(|(node, _)| *node != self.gone);
        let names: Vec<String> = others.map(|(_, name)| name.to_owned()).collect();
        NodeNames::try_from(names).ok()
    }

    /// The removed node's faults disappear, but its operations go to the next node. `nodes` are the remaining names.
    fn renumber_step(self, step: Step, nodes: &NodeNames) -> Option<Step> {
        if step.is_operation() {
            step.renumbered(nodes, |node| Some(self.new_index_or_heir(node)))
        } else {
            step.renumbered(nodes, |node| self.new_index(node))
        }
    }

    /// `None` for a message from or to the removed node.
    fn renumber_message(self, place: MessagePlace) -> Option<MessagePlace> {
        let src = self.renumber_endpoint(place.src)?;
        let dest = self.renumber_endpoint(place.dest)?;
        Some(MessagePlace { src, dest, ..place })
    }

    fn renumber_endpoint(self, endpoint: Endpoint) -> Option<Endpoint> {
        match endpoint {
            Endpoint::Node(node) => self.new_index(node).map(Endpoint::Node),
            other => Some(other),
        }
    }
}

/// Whether a span is a node fault, or a partition that cuts a link.
fn has_effect(span: &Span) -> bool {
    match &span[0].action {
        Action::Partition(partition) => partition.pairs().next().is_some(),
        action => *action != Action::Heal,
    }
}
