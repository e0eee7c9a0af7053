//! `runs.jsonl`: the outcomes of a sweep, which runs many seeds. Each line describes one seed.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use world::checker::{Basis, Finding, KnownFinding, Verdict};
use world::error::{Incident, WithheldReason};
use world::network::partition::PartitionShape;
use world::text::{counted, escape_control, wrap};
use world::time::Time;

use super::labels::{Label, RunMark, SeedFailure};
use crate::outcome::{Doubt, RunOutcome};

/// How the run of one seed ended: a line of `runs.jsonl`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SeedOutcome {
    /// The seed.
    pub seed: u64,
    /// Whether the run has passed, has failed or is undecided.
    pub outcome: RunOutcome,
    /// The checkers' verdict; none if the run did not finish.
    pub verdict: Option<Verdict>,
    /// Why the run did not finish.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// What the nodes did, if they have caused the `error`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incident: Option<Incident>,
    /// Whether the run was stopped because it would never have finished, due to a message storm, a blocked thread or a
    /// limit on resources.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_endless: bool,
    /// The kind of failure, such as the name of a finding. `None` if the run is valid, or if the failure can't be
    /// classified, for example because the run stalled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<SeedFailure>,
    /// What a custom workload's checker has found, in its own words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub violation: Option<String>,
    /// Each target (such as a limit on messages) that the run missed, with the measured value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missed: Vec<String>,
    /// The run's findings, and its marks.
    pub findings: Vec<Label>,
    /// The places in their source where simulated nodes have panicked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub panicked_at: Vec<String>,
    /// The first line in which a simulated node has logged that serde rejected a reply or a value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_rejection: Option<String>,
    /// How many operations were invoked.
    pub operations: usize,
    /// How many operations succeeded.
    pub ok: usize,
    /// How many values were broadcast.
    pub values: usize,
    /// How many values were lost.
    pub lost: usize,
    /// How many acknowledged values were missing from some node's final read.
    pub incomplete: usize,
    /// Messages per operation, including client messages.
    pub msgs_per_op: f64,
    /// The number of messages, including client messages, divided by the number of Kafka logs. `None` without logs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub msgs_per_log: Option<f64>,
    /// How many compare-and-set requests failed because the value had changed.
    #[serde(default)]
    pub failed_comparisons: usize,
    /// How long the slowest value took to reach every node, in milliseconds. Time before the end of the last partition
    /// or outage doesn't count. `None` if there were no values, or if some value never arrived.
    pub converged_millis: Option<u64>,
    /// The median stable latency (the time until all later reads return a value) in milliseconds, if there is one.
    pub stable_median_millis: Option<u64>,
    /// The longest stable latency in milliseconds. `None` if no value became stable.
    pub stable_max_millis: Option<u64>,
    /// The partitions.
    pub partitions: Vec<PartitionOutcome>,
    /// How many times a node was killed.
    #[serde(default, skip_serializing_if = "world::json::is_zero")]
    pub kills: usize,
    /// How many times a node was paused.
    #[serde(default, skip_serializing_if = "world::json::is_zero")]
    pub pauses: usize,
    /// How long nodes blocked the simulation's thread, in real time. Zero unless they did so for nearly the whole run.
    #[serde(skip)]
    pub slept: Duration,
}

/// A partition, and how many values it affected.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PartitionOutcome {
    /// The partition's shape.
    pub shape: PartitionShape,
    /// Which nodes could not reach each other.
    pub sides: String,
    /// When it started, in nanoseconds since the start of the main phase.
    pub from: Time,
    /// When it was healed.
    pub until: Option<Time>,
    /// The number of values for which the partition dropped at least one message.
    pub dropped: usize,
    /// How many of the `dropped` values still reached every node before the partition healed.
    pub delivered_before_heal: usize,
}

impl SeedOutcome {
    /// The names of the run's findings, without its marks.
    pub fn finding_names(&self) -> Vec<&str> {
        let findings = self.findings.iter().filter(|label| matches!(label, Label::Finding(_)));
        findings.map(Label::name).collect()
    }

    /// Whether the run has this finding.
    pub fn has_finding(&self, finding: Finding) -> bool {
        self.findings.iter().any(|label| label.name() == finding.name())
    }

    pub(crate) fn has_mark(&self, mark: RunMark) -> bool {
        self.findings.contains(&Label::Mark(mark))
    }

    /// The name of the finding that makes the run invalid, if it is.
    pub fn deciding_finding(&self) -> Option<&str> {
        match &self.failure {
            Some(SeedFailure::Found(name)) => Some(name),
            _ => None,
        }
    }

    /// Whether this finding makes the run invalid.
    pub fn is_decided_by(&self, finding: Finding) -> bool {
        self.deciding_finding() == Some(finding.name())
    }

    /// The messages per operation, for a sweep's statistics. Minutes of retries for a few operations would distort them.
    pub(crate) fn typical_msgs_per_op(&self) -> Option<f64> {
        (self.is_measured() && !self.has_mark(RunMark::DirectedRace)).then_some(self.msgs_per_op)
    }

    /// Whether the run is valid.
    pub fn is_valid(&self) -> bool {
        self.outcome == RunOutcome::Passed
    }

    /// Whether the run was checked. The statistics of an unchecked run are meaningless.
    pub(crate) fn is_measured(&self) -> bool {
        self.verdict.is_some() && self.error.is_none()
    }

    /// Whether the run has statistics about broadcast values. That needs a verdict and at least one value.
    pub fn has_values(&self) -> bool {
        self.verdict.is_some() && self.values > 0
    }

    /// Why the run's verdict is withheld, if it is.
    pub fn withheld_reason(&self) -> Option<WithheldReason> {
        match self.failure {
            Some(SeedFailure::Withheld(reason)) => Some(reason),
            _ => None,
        }
    }

    /// Whether a sweep may show this run as its example. An overloaded machine says nothing about the nodes.
    pub(crate) fn may_be_example(&self) -> bool {
        self.counts_against() && self.withheld_reason() != Some(WithheldReason::Overload)
    }

    /// Whether the run keeps its sweep from passing.
    pub fn counts_against(&self) -> bool {
        !self.is_valid() && !self.had_nothing_to_judge()
    }

    pub(crate) fn had_nothing_to_judge(&self) -> bool {
        self.has_mark(RunMark::NothingToJudge)
    }

    /// Whether the run stalled or exceeded a limit on resources. Unlike a storm, such a run is too expensive to repeat.
    pub(crate) fn is_runaway(&self) -> bool {
        self.is_endless && self.failure.is_none()
    }

    pub(crate) fn is_shrinkable(&self) -> bool {
        self.outcome.is_failed() && self.why_not_shrinkable().is_none()
    }

    /// Whether this run is shrunk if it is a checkpoint's. How many requests must succeed in a checkpoint depends on
    /// exactly when they are sent, and to which nodes. A correct server could fail the few that shrinking would leave,
    /// for example before it has elected a leader.
    pub fn is_shrinkable_checkpoint(&self) -> bool {
        self.is_shrinkable() && self.has_violation()
    }

    /// Whether this run should replace `earlier` as the sweep's example of a failure.
    pub(crate) fn is_better_example_than(&self, earlier: Option<&SeedOutcome>) -> bool {
        self.may_be_example() && earlier.is_none_or(|earlier| self.severity() > earlier.severity())
    }

    /// Ranks runs by how much they say about the nodes. An undecided run ranks lowest, and then a failure that can't be
    /// shrunk, failed operations, and any other failure, such as a crash or a lost value.
    pub(crate) fn severity(&self) -> u8 {
        if self.is_shrinkable() {
            2 + u8::from(self.has_violation())
        } else {
            self.outcome.is_failed().into()
        }
    }

    /// The reason why this failing run can't be shrunk, or `None` if it can.
    pub(crate) fn why_not_shrinkable(&self) -> Option<&'static str> {
        match self.outcome {
            _ if self.is_runaway() => {
                Some("each attempt to shrink this run would take too much time or memory")
            }
            RunOutcome::Undecided(Doubt::Unknown) => {
                Some("a run whose verdict is unknown can't be shrunk")
            }
            RunOutcome::Undecided(Doubt::NoVerdict) => {
                Some("a run without a verdict can't be shrunk")
            }
            _ if self.is_decided_by(Finding::MISSED_TARGETS) => {
                Some("targets apply to a whole run, so a run that misses one is not shrunk")
            }
            _ => None,
        }
    }

    /// A one-line summary, such as `Seed 1 is invalid: 16 of 110 values lost.`
    pub(crate) fn headline(&self) -> String {
        let mut ended = self.outcome.predicate().to_owned();
        if !self.is_valid() {
            ended += &format!(": {}", self.reason());
        }
        format!("Seed {} {}.", self.seed, ended.trim_end_matches('.'))
    }

    /// A line that quotes the first rejection, if there was one. It often names the mistake, and is known long before a
    /// large run has been repeated for its explanation.
    pub(crate) fn rejection_line(&self) -> String {
        let quote =
            |line: &String| wrap("", "  ", &format!("A node logged: {}", escape_control(line)));
        self.first_rejection.as_ref().map(quote).unwrap_or_default()
    }

    /// Why the run is not valid, in a few words. Empty for a valid run.
    pub fn reason(&self) -> String {
        if let Some(details) = self.details() {
            return details;
        }
        if let Some(violation) = &self.violation {
            return escape_control(violation).into_owned();
        }
        if self.outcome == RunOutcome::Undecided(Doubt::Unknown) && self.finding_names().is_empty()
        {
            return "the checks were inconclusive".to_owned();
        }

        // Failed operations are normal under faults, so don't mention them if the run has a violation.
        let is_reason = |name: &&str| *name != Finding::FAILURES.name() || !self.has_violation();
        let findings = self.finding_names().into_iter().filter(is_reason);
        findings.collect::<Vec<_>>().join(", ")
    }

    /// Details of the failure: the error, the number of lost values, or the missed targets. Returns `None` if the run
    /// failed because of a violation other than lost values. The numbers would only distract from that violation.
    pub fn details(&self) -> Option<String> {
        if let Some(error) = &self.error {
            return error.lines().next().map(|line| escape_control(line).into_owned());
        }
        match (self.lost, &self.missed[..]) {
            _ if self.has_violation() && !self.is_decided_by(Finding::LOST) => None,
            (0, []) => None,
            (0, missed) => Some(missed.join(", ")),
            (lost, _) => Some(format!("{lost} of {} lost", counted(self.values, "value"))),
        }
    }

    /// Whether the run failed for a reason other than missed targets or failed operations.
    pub(crate) fn has_violation(&self) -> bool {
        match &self.failure {
            Some(SeedFailure::Found(name)) => {
                KnownFinding::named(name).is_none_or(|known| known.basis != Basis::Totals)
            }
            Some(SeedFailure::NodeFailed | SeedFailure::Storm) => true,
            Some(SeedFailure::Withheld(_)) | None => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(verdict: Verdict, findings: &[&str]) -> SeedOutcome {
        SeedOutcome {
            outcome: verdict.into(),
            verdict: Some(verdict),
            failure: (verdict == Verdict::Invalid).then(|| findings[0].to_owned().into()),
            findings: findings.iter().map(|name| (*name).to_owned().into()).collect(),
            missed: vec!["server-msgs-per-op 9, at most 3".into()],
            ..SeedOutcome::default()
        }
    }

    #[test]
    fn a_violation_is_named_instead_of_its_consequences() {
        let outcome = failed(Verdict::Invalid, &["altered-reply", "missed-targets", "failures"]);
        assert_eq!(outcome.reason(), "altered-reply, missed-targets");
    }

    #[test]
    fn an_unknown_run_without_findings_has_a_reason() {
        let outcome = SeedOutcome { outcome: Verdict::Unknown.into(), ..SeedOutcome::default() };
        assert_eq!(outcome.headline(), "Seed 0 is unknown: the checks were inconclusive.");
    }

    #[test]
    fn a_violation_replaces_a_less_severe_example() {
        let violation = failed(Verdict::Invalid, &["G1c"]);
        for whole in [
            failed(Verdict::Unknown, &["undecided"]),
            failed(Verdict::Invalid, &["missed-targets"]),
        ] {
            assert!(
                whole.is_better_example_than(None)
                    && !whole.is_better_example_than(Some(&violation))
            );
            assert!(violation.is_better_example_than(Some(&whole)));
        }
        assert!(!violation.is_better_example_than(Some(&violation)));
        assert!(violation.is_better_example_than(Some(&failed(Verdict::Invalid, &["never-ok"]))));
    }
}
