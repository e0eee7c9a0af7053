//! Decides whether a cluster has served its clients. A safety check accepts a cluster that does nothing.
//!
//! 1. A *success* is the reply that the client asked for. It is credited to the node that gave it. A *refusal* is any
//!    other response, or an error about the data. `record::classification` defines both.
//! 2. After the faults, no client may give up on its final requests, and each kind of request must succeed: somewhere,
//!    or at every node, as `--must-serve` says. If the data can run out, a kind that has succeeded may now be refused.
//! 3. An *answer* is a success or a refusal, within a third of the main phase, or within a second if that is longer.
//!    In a custom workload, a refusal counts only if its kind also has successes.
//! 4. A run was *served* if half of each kind was answered, each third of the main phase had an answer, and each node
//!    that must serve had half of its share of the successes. Planned requests count even if a node held them up.
//!    At least ten must have been sent. Unless the data can run out, each kind of final request needs a success too.
//! 5. A run that breaks rule 2 is invalid. But if faults may have kept the data from arriving, and the probes of a kind
//!    were merely refused, the run is unknown.
//! 6. A run that wasn't served has the finding `rarely-served`. With faults, this never changes its verdict. A sweep in
//!    which hardly any run was served is unknown.
//!
//! This module judges rules 2 and 5, from the final requests and the event loop's probes. `sent_requests` applies rule 3, and
//! `answers` rules 4 and 6.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde::Serialize;

use super::faults::had_faults;
use super::frequencies::{MAX_OUTCOME_CHARS, describe_outcomes, outcome_in_words};
use super::refusals::may_keep_refusing;
use super::{Check, Priority};
use crate::checker::stats::WorkloadCounts;
use crate::checker::{Finding, Target, targets};
use crate::edn::Edn;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::{Purpose, is_refusal, is_success, operations_for};
use crate::record::history::{Event, History};
use crate::record::partitions::PartitionRecord;
use crate::record::serving::{MustServe, ServingProbes, ServingRecord};
use crate::record::serving_probes::serving_probes;
use crate::text::{cut, joined, listed};
use crate::time::Time;
use crate::workload::Input;
use crate::workload::custom::in_words;
use crate::workload::explanation::{
    Explanation, Focus, FocusMessages, Paragraph, Reason, not_shown,
};

const MAX_SHOWN: usize = 3;

const EARLIER_FAILURE: &str = "every node served clients, but without faults, --must-serve every-node allows no earlier failure either";

/// The nodes at which a client gave up in the final phase, although `must_serve` doesn't allow that. With `cluster`,
/// one node may be the only one to complete its final requests, as a leader is. Two such nodes leave the others no excuse.
pub(super) fn abandoned_nodes(input: &Input, must_serve: MustServe) -> Vec<usize> {
    let last_outcomes = last_final_outcomes(input.history);

    // If the data can run out, an error about it is a proper end of the final requests.
    let refusals = LazyCell::new(|| input.workload.correct_errors(input.history));
    let mut abandoned = vec![];
    for (&node, last) in &last_outcomes {
        let has_given_up = last.failure.is_some()
            && !(may_keep_refusing(input.history) && refusals.contains(&last.index));
        if has_given_up {
            abandoned.push(node);
        }
    }

    let is_allowed = match must_serve {
        MustServe::EveryNode => false,
        MustServe::Cluster => last_outcomes.len() - abandoned.len() == 1,
        MustServe::None => true,
    };
    if is_allowed { vec![] } else { abandoned }
}

/// For each node, the final request that completed last.
fn last_final_outcomes(history: &History) -> BTreeMap<usize, &Event> {
    let mut outcomes: BTreeMap<usize, &Event> = BTreeMap::new();
    for (operation, _, completed) in operations_for(history, &[Purpose::Final]) {
        let Some(completed) = completed else { continue };
        let last = outcomes.entry(operation.node).or_insert(completed);
        if last.index < completed.index {
            *last = completed;
        }
    }
    outcomes
}

/// The kinds of operation whose probes were refused, perhaps correctly. For example, faults have prevented most puts to
/// a large map, so the probes' gets find nothing. Empty if the probes show that the nodes have stopped serving.
pub(super) fn plausibly_refused(input: &Input) -> Vec<String> {
    let history = input.history;
    let Some(probes) = serving_probes(history) else {
        return vec![];
    };
    if !input.workload.is_custom() || !may_keep_refusing(history) || !had_faults(history) {
        return vec![];
    }

    let mut last_outcomes: BTreeMap<&str, &Event> = BTreeMap::new();
    let mut has_success = false;
    for (operation, invoked, completed) in operations_for(history, &[Purpose::ServingProbe]) {
        let Some(completed) = completed else { continue };
        if probes.nodes.iter().any(|name| *name == input.nodes[operation.node]) {
            last_outcomes.insert(invoked.f, completed);
            has_success |= is_success(completed);
        }
    }

    let is_refused =
        |kind: &String| last_outcomes.get(kind.as_str()).is_some_and(|last| is_refusal(last));
    if has_success && probes.missing.iter().all(is_refused) {
        probes.missing.clone()
    } else {
        vec![]
    }
}

#[derive(Debug)]
pub struct Serving {
    summary: String,
    failure: Option<NotServing>,
}

impl Serving {
    /// Evaluates the probes and the final requests. Returns `None` if the run had nothing to prove.
    pub fn check(input: &Input) -> Option<Serving> {
        let record = input.history.measured::<ServingRecord>()?;
        if let Some(failure) = NotServing::of_final_requests(input, record) {
            return Some(Serving::failed(failure));
        }
        let probes = record.probes.as_ref()?;

        // `untested` makes the verdict of such a run unknown.
        let refused = plausibly_refused(input);
        if !refused.is_empty() {
            let kinds = joined(refused.iter(), "or");
            let summary = format!("the cluster answered clients, but refused every {kinds}");
            return Some(Serving { summary, failure: None });
        }

        if let Some(failure) = NotServing::of_probes(input, record.from, probes) {
            return Some(Serving::failed(failure));
        }
        let summary = match missed_target(input) {
            Some(_) => EARLIER_FAILURE.to_owned(),
            None => success_in_words(record.must_serve, probes),
        };
        Some(Serving { summary, failure: None })
    }

    fn failed(failure: NotServing) -> Serving {
        Serving { summary: failure.summary(), failure: Some(failure) }
    }
}

fn success_in_words(must_serve: MustServe, probes: &ServingProbes) -> String {
    let who = match must_serve {
        MustServe::EveryNode if probes.unasked.is_empty() => "every node",
        _ => "the cluster",
    };
    if probes.exhausted.is_empty() {
        return format!("{who} served clients");
    }
    let kinds = joined(probes.exhausted.iter(), "or");
    format!("{who} answered clients, but some node refused every {kinds}")
}

/// The target that `--must-serve every-node` implies in a run without faults: no operation may fail. It doesn't apply to
/// workloads in which an election or a conflict can make a correct node reject a request.
pub fn missed_target(input: &Input) -> Option<Target> {
    let record = input.history.measured::<ServingRecord>()?;
    let applies = record.must_serve == MustServe::EveryNode
        && record.is_fault_free
        && !input.workload.may_elect_leader();
    let failures = WorkloadCounts::of(input.history).failures;
    if !applies || failures == 0 {
        return None;
    }
    Some(Target { name: targets::FAILURES, unit: "", limit: 0.0, measured: Some(failures as f64) })
}

impl Check for Serving {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        let summary = self.failure.as_ref()?.summary();
        Some((Finding::NOT_SERVING, format!("At the end of the run, {summary}")))
    }

    fn row(&self) -> (&'static str, String) {
        ("At the end", self.summary.clone())
    }

    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        Some(("serving", Edn::map([("valid?", Edn::Bool(self.failure.is_none()))])))
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new(self.failure.clone(), []))
    }
}

/// Nodes that didn't serve clients in a healthy cluster.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
struct NotServing {
    /// When the faults ended.
    from: Time,
    /// The kinds of operation whose probes didn't succeed. Empty if final requests failed instead.
    missing: Vec<String>,
    nodes: Vec<Attempts>,
}

/// The unsuccessful requests to one node.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
struct Attempts {
    node: String,
    /// How often each outcome occurred.
    outcomes: BTreeMap<String, u64>,
    first: Time,
    last: Time,
    last_request: String,
}

impl NotServing {
    /// Describes the failed final requests at the nodes whose clients gave up, if there are such nodes.
    fn of_final_requests(input: &Input, record: &ServingRecord) -> Option<NotServing> {
        let mut nodes = vec![];
        for node in abandoned_nodes(input, record.must_serve) {
            let name = &input.nodes[node];
            let mut requests = requests_to(name, &[Purpose::Final], input);
            requests.retain(|(_, completed)| completed.is_none_or(|end| end.failure.is_some()));
            nodes.extend(Attempts::new(name, &requests));
        }
        if nodes.is_empty() {
            return None;
        }
        Some(NotServing { from: record.from, missing: vec![], nodes })
    }

    /// Describes the probes of the kinds that never succeeded, if there are such kinds.
    fn of_probes(input: &Input, from: Time, probes: &ServingProbes) -> Option<NotServing> {
        let mut nodes = vec![];
        for name in &probes.nodes {
            let mut requests = requests_to(name, &[Purpose::ServingProbe], input);
            requests.retain(|(invoked, _)| probes.missing.iter().any(|kind| kind == invoked.f));
            nodes.extend(Attempts::new(name, &requests));
        }
        if nodes.is_empty() {
            return None;
        }
        Some(NotServing { from, missing: probes.missing.clone(), nodes })
    }

    /// Summarises the failure: `n0, n1 completed no broadcast or read`.
    fn summary(&self) -> String {
        let nodes = listed(self.nodes.iter().map(|attempts| &attempts.node));
        if self.missing.is_empty() {
            format!("the final requests to {nodes} failed")
        } else {
            format!("{nodes} completed no {}", joined(self.missing.iter(), "or"))
        }
    }
}

/// An invocation, with its completion if it has one.
type RequestEvents<'a> = (&'a Event, Option<&'a Event>);

fn requests_to<'a>(
    node: &str,
    purposes: &'a [Purpose],
    input: &Input<'a>,
) -> Vec<RequestEvents<'a>> {
    operations_for(input.history, purposes)
        .filter(|(operation, ..)| input.nodes[operation.node] == *node)
        .map(|(_, invoked, completed)| (invoked, completed))
        .collect()
}

impl Attempts {
    /// Summarises `requests`. Returns `None` if there are none.
    fn new(node: &str, requests: &[RequestEvents]) -> Option<Attempts> {
        let (first, _) = requests.first()?;
        let (last, _) = requests.last()?;

        let mut outcomes = BTreeMap::new();
        for (_, completed) in requests {
            let outcome = outcome_in_words(*completed, "ok, but at another node");
            *outcomes.entry(outcome).or_default() += 1;
        }

        let last_request = format!("{} {}", last.f, in_words(&last.value));
        Some(Attempts {
            node: node.to_owned(),
            outcomes,
            first: first.time,
            last: last.time,
            last_request: cut(last_request.trim_end(), MAX_OUTCOME_CHARS),
        })
    }
}

impl Reason for NotServing {
    fn noun(&self) -> &'static str {
        "liveness violation"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let NotServing { from, missing, nodes } = self;
        let start = nodes.iter().map(|attempts| attempts.first).min().unwrap_or(*from);
        let mut paragraph = Paragraph::why(self.summary(), start);
        paragraph.line(format!("from {from} on, the cluster's nodes were running and connected"));
        for Attempts { node, outcomes, last, last_request, .. } in nodes.iter().take(MAX_SHOWN) {
            let noun = if missing.is_empty() { "failed final request" } else { "request" };
            paragraph.lines.extend(describe_outcomes(outcomes, noun, &format!("to {node}")));
            paragraph.line(format!("the client gave up after {last_request}, sent at {last}"));
        }
        paragraph.lines.extend(not_shown(nodes.len().saturating_sub(MAX_SHOWN), "more node"));
        paragraph
    }

    fn focus(&self) -> Focus {
        let ends = self.nodes.iter().take(MAX_SHOWN).flat_map(|attempts| {
            [attempts.first, attempts.last].map(|time| (attempts.node.clone(), time))
        });
        let words = "the first and last requests that failed at the end".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(ends.collect()) }
    }
}
