//! Converts between scenarios (scripted runs) and *experiments*, the form of a scenario that the lab's page edits.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use world::checker::Targets;
use world::error::Error;
use world::names::NodeNames;
use world::plan::scenario::{DEFAULT_SEED, Scenario, ScenarioFile, render};
use world::record::serving::MustServe;
use world::time::Time;

use super::limits;
use super::step::{LabStep, ScenarioEntry, Translator};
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
    /// The scenario's top-level settings, with values written as on a command line.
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
        let mut max_failures = options.targets.max_failures;
        if options.availability.is_none() && options.forbids_failures(options.must_serve()) {
            max_failures.get_or_insert(0);
        }
        options.targets = Targets { max_failures, excuse_outages: true, ..Targets::default() };
        options.remove_cost_limits();
        // The liveness check would add faults, and probes of every node would bury the user's own requests. But a pass
        // needs evidence, so the cluster is still probed if the user's requests haven't shown that it serves.
        options.remove_liveness_check();
        options.checks.must_serve.take_if(|who| *who == MustServe::EveryNode);
        options = options.with_serving_probes();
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
        let mut translator = Translator::new(options);
        let steps = scenario.steps.iter().map(|step| translator.lab_step(step));
        let messages = scenario.message_faults.iter();
        let messages =
            messages.map(|(place, fault)| LabStep::of_message(place, fault, &options.nodes));
        let steps = steps.chain(messages).collect();
        Experiment { settings, final_order: scenario.final_order.clone(), steps }
    }

    /// Renders the experiment as a scenario file.
    ///
    /// Fails if the scenario would be invalid, or too large for the lab.
    pub fn scenario(&self) -> Result<String, Error> {
        Ok(self.prepare(&self.cluster()?)?.text)
    }

    pub(super) fn cluster(&self) -> Result<Options, Error> {
        let is_key = |name: &str| name.chars().all(|c| c.is_ascii_lowercase() || c == '-');
        if let Some((name, _)) = self.settings.iter().find(|(name, _)| !is_key(name)) {
            return Err(Error::Usage(format!("a scenario has no key {name:?}")));
        }
        let text = render(&self.settings, &Scenario::default(), &NodeNames::numbered(1));
        let options = Options::of_scenario(ScenarioFile::new(NAME, text))?;
        limits::check_cluster(&options)?;
        Ok(options)
    }

    /// Renders the scenario and parses it again, so that the lab runs exactly what `make simulate` would.
    pub(super) fn prepare(&self, cluster: &Options) -> Result<Prepared, Error> {
        let mut in_order: Vec<&LabStep> = self.steps.iter().filter(|step| !step.off).collect();
        in_order.sort_by(|one, other| one.at.total_cmp(&other.at));
        let mut translator = Translator::new(cluster);
        let (mut steps, mut faults) = (vec![], vec![]);
        for step in in_order {
            match translator.entry(step)? {
                ScenarioEntry::Step(step) => steps.push(step),
                ScenarioEntry::Message(place, fault) => faults.push((place, fault)),
            }
        }
        let written = Scenario {
            message_faults: faults.into_iter().collect(),
            final_order: self.final_order.clone(),
            ..Scenario::new(steps)
        };
        let text = render(&self.settings_for(&written), &written, &cluster.nodes);
        let file = ScenarioFile::new(NAME, text.as_str());
        let options = Options { scenario: Some(file), ..cluster.clone() };
        let scenario = options.scenario()?.unwrap_or_default();
        limits::check_scenario(&scenario)?;
        Ok(Prepared { text, seed: options.seed_or_random(), options, end: scenario.end() })
    }

    /// The settings, without the time limit if a step comes after it. The experiment keeps that limit, so it applies
    /// again once the step is removed.
    fn settings_for(&self, scenario: &Scenario) -> Vec<(String, String)> {
        let mut settings = self.settings.clone();
        if let Some(last) = scenario.steps.last() {
            let is_exceeded = |limit: f64| last.at.seconds() >= limit;
            settings.retain(|(name, value)| {
                name != "time-limit" || !value.parse().is_ok_and(is_exceeded)
            });
        }
        settings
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
