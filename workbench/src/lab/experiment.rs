//! Converts between scenarios (scripted runs) and *experiments*, the form of a scenario that the lab's page edits.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use world::checker::Targets;
use world::error::Error;
use world::names::NodeNames;
use world::network::faults::{MessageFault, MessagePlace};
use world::network::partition::Partition;
use world::plan::generator::Assignment;
use world::plan::node_faults::NodeFault;
use world::plan::scenario::{
    Action, DEFAULT_SEED, Scenario, ScenarioFile, Step, TimedStep, render,
};
use world::record::outages::Verb;
use world::time::Time;

use super::step::{Intervention, LabStep, Links, no_node, node_index, time};
use super::{extra_steps, limits};
use crate::options::{Concurrency, Options};

/// The default latency of a new experiment. With zero latency, the page would never show a message in flight.
const LATENCY: Duration = Duration::from_millis(100);

/// The maximum number of nodes in a new experiment. With more nodes, messages overlap in the picture.
const NODES: usize = 5;

/// The scenario's name in error messages.
const NAME: &str = "the scenario";

/// A cluster's settings, and the requests and faults that are applied to it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Experiment {
    /// The scenario's top-level settings, with values written as on a command line. `LabStep` can't represent some
    /// steps, such as clock changes, so those are stored here too (see `extra_steps`).
    pub settings: Vec<(String, String)>,
    /// The order in which the clients start their final operations. By default, the seed decides.
    pub final_order: Option<Vec<usize>>,
    /// The requests and faults. Steps with the same time happen in this order.
    pub steps: Vec<LabStep>,
}

impl Experiment {
    /// An experiment without steps, whose cluster settings are based on `challenge`.
    pub fn blank(challenge: &Options) -> Experiment {
        // One client per node is enough, because the run adds a client whenever a node's clients are all busy.
        let mut options = Options { concurrency: Concurrency::PerNode(1), ..challenge.clone() };
        if options.network.latency.is_zero() {
            options.network.latency = LATENCY;
        }
        // With `--initial-members`, allow enough nodes for all the members and one spare node.
        let nodes = NODES.max(options.fault_flags.initial_members.map_or(0, |members| members + 1));
        if options.nodes.count() > nodes {
            options.nodes = NodeNames::numbered(nodes);
        }
        // Drop the performance targets, which only suit long runs. Allow requests to fail while their node is down.
        let max_failures = options.targets.max_failures;
        options.targets = Targets { max_failures, excuse_outages: true, ..Targets::default() };
        options.remove_cost_limits();
        // Remove the liveness and serving checks too, because they add faults and requests that the user didn't ask for.
        options.remove_liveness_check();
        options.checks.must_serve = None;
        // The user chooses every operation, so there is no fraction of reads.
        options.workload_options.read_fraction = None;
        Experiment::of(&options, &Scenario::default())
    }

    /// Converts a scenario file to the experiment that produces the same run.
    ///
    /// Fails if the scenario is invalid, or too large for the lab.
    pub fn read(file: ScenarioFile) -> Result<Experiment, Error> {
        let options = Options::of_scenario(file)?;
        let scenario = options.scenario()?.unwrap_or_default();
        limits::check_cluster(&options)?;
        limits::check_scenario(&scenario)?;
        Ok(Experiment::of(&options, &scenario))
    }

    pub(super) fn of(options: &Options, scenario: &Scenario) -> Experiment {
        let mut settings = options.settings(options.seed.unwrap_or(DEFAULT_SEED));
        for (name, time) in
            [("time-limit", scenario.time_limit), ("final-read", scenario.final_time)]
        {
            settings.extend(time.map(|time| (name.to_owned(), time.seconds().to_string())));
        }
        settings.extend(extra_steps::write(scenario, &options.nodes));
        let mut translator = Translator { options, cut: Links::new() };
        let steps = scenario
            .steps
            .iter()
            .map(|Step { at, action }| LabStep::new(at.seconds(), translator.intervention(action)));
        let messages = scenario.faults.iter().map(|(MessagePlace { src, dest, nth }, fault)| {
            let [from, to] = [src, dest].map(|end| options.nodes.of_endpoint(end).into_owned());
            let MessageFault { is_lost: lost, is_duplicated: duplicated, latency } = fault;
            let latency = latency.map(|latency| latency.as_millis() as u64);
            LabStep::new(0.0, Intervention::Message { from, to, nth, lost, duplicated, latency })
        });
        let steps = steps.chain(messages).collect();
        Experiment { settings, final_order: scenario.final_order.clone(), steps }
    }

    /// Renders the experiment as a scenario file.
    ///
    /// Fails if the scenario would be invalid, or too large for the lab.
    pub fn scenario(&self) -> Result<String, Error> {
        Ok(self.prepare(&self.cluster()?)?.text)
    }

    /// The settings to write at the top of the scenario file.
    fn keys(&self) -> Vec<(String, String)> {
        let is_key = |name: &str| !extra_steps::SETTINGS.contains(&name);
        self.settings.iter().filter(|(name, _)| is_key(name)).cloned().collect()
    }

    pub(super) fn cluster(&self) -> Result<Options, Error> {
        let is_key = |name: &str| name.chars().all(|c| c.is_ascii_lowercase() || c == '-');
        if let Some((name, _)) = self.settings.iter().find(|(name, _)| !is_key(name)) {
            return Err(Error::Asked(format!("a scenario has no key {name:?}")));
        }
        let text = render(&self.keys(), &Scenario::default(), &NodeNames::numbered(1));
        let options = Options::of_scenario(ScenarioFile::new(NAME, text))?;
        limits::check_cluster(&options)?;
        Ok(options)
    }

    /// Renders the scenario and parses it again, so that the lab runs exactly what `make simulate` would.
    pub(super) fn prepare(&self, cluster: &Options) -> Result<Prepared, Error> {
        let mut in_order: Vec<&LabStep> = self.steps.iter().filter(|step| !step.off).collect();
        in_order.sort_by(|one, other| one.at.total_cmp(&other.at));
        let mut translator = Translator { options: cluster, cut: Links::new() };
        let (mut steps, mut faults) = (vec![], vec![]);
        for LabStep { at, what, .. } in in_order {
            let at = time(*at)?;
            match translator.entry(what)? {
                ScenarioEntry::Step(action) => steps.push(TimedStep::Action(Step { at, action })),
                ScenarioEntry::Message(place, fault) => faults.push((place, fault)),
            }
        }
        steps.extend(extra_steps::read(&self.settings, &cluster.nodes)?);
        let final_order = self.final_order.clone();
        let mut written =
            Scenario { final_order, ..Scenario::from_timeline(steps) }.with_message_faults(faults);
        extra_steps::delay_duplicates(&mut written, &self.settings, &cluster.nodes)?;
        let text = render(&self.keys(), &written, &cluster.nodes);
        let file = ScenarioFile::new(NAME, text.as_str());
        let options = Options { scenario: Some(file), ..cluster.clone() };
        let scenario = options.scenario()?.unwrap_or_default();
        limits::check_scenario(&scenario)?;
        Ok(Prepared { text, seed: options.seed_or_random(), options, end: scenario.end() })
    }
}

/// An experiment that is ready to run.
pub(super) struct Prepared {
    pub text: String,
    pub options: Options,
    pub seed: u64,
    /// The planned end of the main phase, in which the steps happen.
    pub end: Time,
}

enum ScenarioEntry {
    Step(Action),
    Message(MessagePlace, MessageFault),
}

/// Translates between scenario actions and lab interventions. Steps must be passed to it in time order.
struct Translator<'a> {
    options: &'a Options,
    /// The links that are currently cut.
    cut: Links,
}

impl Translator<'_> {
    fn intervention(&mut self, action: &Action) -> Intervention {
        let (nodes, workload) = (&self.options.nodes, self.options.workload);
        let name = |node: usize| nodes[node].to_owned();
        match action {
            Action::Operation { assignment, f, value } => {
                let (node, worker) = match *assignment {
                    Assignment::Node(node) => (node, None),
                    Assignment::Turn(worker) => (worker % nodes.count(), Some(worker)),
                };
                // In workloads such as broadcast, the value is simply the request's sequence number. Omit it, because
                // it would change if the user reordered the steps.
                let value = value.clone().filter(|_| workload.values().is_none());
                Intervention::Ask { node: name(node), worker, op: (*f).to_owned(), value }
            }
            Action::Partition(partition) => {
                let now: Links =
                    partition.pairs().map(|(from, to)| (name(from), name(to))).collect();
                let (more, fewer) = (&now - &self.cut, &self.cut - &now);
                self.cut = now;
                match (more.is_empty(), fewer.is_empty()) {
                    (false, true) => Intervention::Cut { links: more },
                    (true, false) => Intervention::Heal { links: Some(fewer) },
                    _ => Intervention::Partition { links: self.cut.clone() },
                }
            }
            Action::Heal => {
                self.cut.clear();
                Intervention::Heal { links: None }
            }
            Action::Nodes(NodeFault { verb, nodes }) => {
                let nodes = nodes.iter().copied().map(name).collect();
                match verb {
                    Verb::Kill => Intervention::Kill { nodes },
                    Verb::Start => Intervention::Start { nodes },
                    Verb::Pause => Intervention::Pause { nodes },
                    Verb::Resume => Intervention::Resume { nodes },
                }
            }
        }
    }

    fn entry(&mut self, what: &Intervention) -> Result<ScenarioEntry, Error> {
        let (nodes, workload) = (&self.options.nodes, self.options.workload);
        Ok(ScenarioEntry::Step(match what {
            Intervention::Ask { node, worker, op, value } => {
                let assignment =
                    worker.map_or(Assignment::Node(self.node(node)?), Assignment::Turn);
                let unknown = || Error::Asked(format!("{} has no operation {op}", workload.name()));
                let f = workload.operation(op).ok_or_else(unknown)?;
                Action::Operation { assignment, f, value: value.clone() }
            }
            Intervention::Cut { links } => self.cut_exactly(&self.cut | links)?,
            Intervention::Heal { links: Some(links) } => self.cut_exactly(&self.cut - links)?,
            Intervention::Heal { links: None } => self.cut_exactly(Links::new())?,
            Intervention::Partition { links } => self.cut_exactly(links.clone())?,
            Intervention::Kill { nodes } => self.node_fault(Verb::Kill, nodes)?,
            Intervention::Start { nodes } => self.node_fault(Verb::Start, nodes)?,
            Intervention::Pause { nodes } => self.node_fault(Verb::Pause, nodes)?,
            Intervention::Resume { nodes } => self.node_fault(Verb::Resume, nodes)?,
            Intervention::Message { from, to, nth, lost, duplicated, latency } => {
                let end = |name| nodes.endpoint(name).ok_or_else(|| no_node(name));
                let place = MessagePlace { src: end(from)?, dest: end(to)?, nth: *nth };
                let latency = latency.map(Duration::from_millis);
                let fault = MessageFault { is_lost: *lost, is_duplicated: *duplicated, latency };
                return Ok(ScenarioEntry::Message(place, fault));
            }
        }))
    }

    fn cut_exactly(&mut self, links: Links) -> Result<Action, Error> {
        let pairs = links.iter().map(|(from, to)| Ok((self.node(from)?, self.node(to)?)));
        let pairs: Vec<_> = pairs.collect::<Result<_, Error>>()?;
        self.cut = links;
        if pairs.is_empty() {
            return Ok(Action::Heal);
        }
        // The partition's number, 0, is a placeholder. Partitions are numbered when the scenario is read.
        Ok(Action::Partition(Partition::blocking(0, &self.options.nodes, pairs)))
    }

    fn node_fault(&self, verb: Verb, names: &[String]) -> Result<Action, Error> {
        let nodes = names.iter().map(|name| self.node(name)).collect::<Result<_, _>>()?;
        Ok(Action::Nodes(NodeFault { verb, nodes }))
    }

    fn node(&self, name: &str) -> Result<usize, Error> {
        node_index(&self.options.nodes, name)
    }
}
