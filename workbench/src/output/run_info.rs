//! `run.json`: a run's settings and outcome. This file and `history.json` are enough to check the run again.

use serde::{Deserialize, Serialize};
use workbench_make::Invocation;
use world::checker::{Availability, Targets, Verdict};
use world::error::{Error, Incident};
use world::names::NodeNames;
use world::record::history::History;
use world::record::invalid_output::InvalidOutput;
use world::record::journal::TrafficByKind;
use world::record::outages::{Outage, outages};
use world::record::partitions::PartitionRecord;
use world::record::recording::Recording;
use world::time::Time;
use world::workload::{AnyWorkload, Input, Results, WorkloadOptions};

use super::format::WithFormat;
use super::logged_error::LoggedError;
use super::panics::panics_in_activity;
use super::{stored_workload, upgrade};
use crate::options::{JudgedAs, NamedRace, Options};
use crate::outcome::RunOutcome;
use crate::store::{RUN, Store};

/// The contents of `run.json`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct RunInfo {
    /// The workload.
    #[serde(flatten, with = "stored_workload")]
    pub workload: AnyWorkload,
    /// A one-line description of the run.
    pub introduction: String,
    /// The command that reproduces the run.
    pub reproduce: String,
    /// The seed.
    pub seed: u64,
    /// The seed of the run from which this one was shrunk. Shrinking may give the smaller run another `seed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shrunk_from: Option<u64>,
    /// The names of the nodes.
    pub nodes: NodeNames,
    /// The share of operations that had to succeed, if any was required.
    pub availability: Option<Availability>,
    /// Whether the run had `--strict`.
    pub strict: bool,
    /// See [`Input::must_test_restart`].
    pub must_test_restart: bool,
    /// The run's targets, such as limits on messages and latency.
    #[serde(default)]
    pub targets: Targets,
    /// The flags that only some workloads take.
    #[serde(default)]
    pub workload_options: WorkloadOptions,
    /// How the run ended.
    pub outcome: RunOutcome,
    /// The error that has kept the run from being checked, if there was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// What the nodes did, if they have caused the `error`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incident: Option<Incident>,
    /// Warnings that the verdict may be misleading. Each is a sentence or two.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<String>,
    /// See [`Explanation::kill_notes`](world::workload::Explanation::kill_notes).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kill_notes: Vec<String>,
    /// The first panic or exception in each node's log, for the nodes that had one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub panics: Vec<LoggedError>,
    /// The partitions, indexed by their number.
    pub partitions: Vec<PartitionRecord>,
    /// When nodes were down or paused.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outages: Vec<Outage>,
    /// The time of the last event of the history; zero if there is none.
    pub end: Time,
    /// How many messages there were.
    pub traffic: TrafficByKind,
    /// Lines of the nodes' stdout that are not valid messages.
    pub invalid_output: InvalidOutput,
    /// Replies that matched no client's request. A late reply to a request that timed out is not included.
    pub unexpected_replies: InvalidOutput,
    /// The rules by which the run is judged.
    #[serde(rename = "plan-source")]
    pub judged_as: JudgedAs,
    /// The race that `--draw` has chosen for this seed, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub race: Option<NamedRace>,
}

impl RunInfo {
    /// Describes the run with these `options` and this `seed`.
    pub fn new(
        options: &Options,
        seed: u64,
        recording: &Recording,
        ending: Result<Verdict, &Error>,
    ) -> RunInfo {
        RunInfo {
            workload: options.workload,
            introduction: options.introduction(),
            reproduce: options.reproduce(seed),
            seed,
            shrunk_from: options.shrunk_from,
            nodes: options.nodes.clone(),
            availability: options.availability,
            strict: options.strict,
            must_test_restart: options.must_test_restart(),
            targets: options.targets,
            workload_options: options.workload_options.clone(),
            outcome: ending.map_or_else(RunOutcome::from, RunOutcome::from),
            error: ending.err().map(Error::to_string),
            incident: ending.err().and_then(Error::incident),
            caveats: vec![],
            kill_notes: vec![],
            panics: panics_in_activity(
                recording.history.activity().unwrap_or_default(),
                &options.nodes,
            ),
            partitions: recording.partition_records(),
            outages: outages(&recording.history),
            end: recording.history.last_time(),
            traffic: recording.traffic,
            invalid_output: recording.invalid_output.clone(),
            unexpected_replies: recording.unexpected_replies.clone(),
            judged_as: JudgedAs::of(options),
            race: options.race(),
        }
    }

    /// Reads a stored run's `run.json`. Fails if it is unreadable or malformed.
    pub fn read(store: &Store) -> Result<RunInfo, Error> {
        serde_json::from_value(upgrade::run(store)?).map_err(|error| store.unreadable(RUN, error))
    }

    /// Writes `run.json`.
    pub(crate) fn write(&self, store: &Store) -> Result<(), Error> {
        store.write_pretty(RUN, &WithFormat::new(self))
    }

    /// Checks the run's history by the rules that apply to this run.
    pub fn check(&self, history: &History) -> Results {
        self.judged_as.check(&self.input(history))
    }

    /// Says that today's checks disagree with the stored verdict, if their `verdict` does.
    pub(crate) fn change_of_verdict(&self, verdict: Verdict) -> Option<String> {
        let stored = self.outcome.verdict()?;
        (stored != verdict).then(|| {
            let (stored, now) = (stored.name(), verdict.name());
            format!("The verdict has changed: the run was stored as {stored}, but today's checks say {now}.")
        })
    }

    /// The run's title, which names its stage and challenge. `None` unless `make` started the run.
    pub fn title(&self) -> Option<String> {
        Invocation::read(&self.reproduce)?.title()
    }

    /// Names the seed that the user knows the run by: `seed 3`, or `shrunk from seed 1`.
    pub(crate) fn seed_in_words(&self) -> String {
        match self.shrunk_from {
            Some(original) => format!("shrunk from seed {original}"),
            None => format!("seed {}", self.seed),
        }
    }

    /// The partitions that cut a link. In a small cluster, a random partition may put all nodes on the same side.
    pub(crate) fn cutting_partitions(&self) -> impl Iterator<Item = &PartitionRecord> {
        self.partitions.iter().filter(|partition| !partition.blocked.is_empty())
    }

    /// The kills of a node, in order. The first kill ends the node's incarnation 0, the second ends incarnation 1, etc.
    pub(crate) fn kills(&self, node: usize) -> impl DoubleEndedIterator<Item = &Outage> {
        let kills = self.outages.iter().filter(|outage| outage.kind.loses_memory());
        kills.filter(move |kill| kill.node == self.nodes[node])
    }

    /// The input for the checkers.
    pub(crate) fn input<'a>(&'a self, history: &'a History) -> Input<'a> {
        Input {
            workload: self.workload,
            nodes: &self.nodes,
            history,
            traffic: &self.traffic,
            invalid_output: &self.invalid_output,
            unexpected_replies: &self.unexpected_replies,
            availability: self.availability,
            strict: self.strict,
            must_test_restart: self.must_test_restart,
            targets: self.targets,
            options: &self.workload_options,
        }
    }
}
