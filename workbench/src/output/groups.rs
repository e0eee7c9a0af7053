//! Groups the runs of a sweep (one run per seed) by how they failed or, if they passed, by their faults.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use world::checker::{Class, Finding, KnownFinding};
use world::record::history::with_reason;
use world::text::{counted, joined};

use super::labels::{RunMark, SeedFailure};
use super::panics::FatalException;
use super::seed_outcome::SeedOutcome;
use super::sweep_numbers::is_rarely_served;
use super::tolerated::consequence;

/// The runs of a sweep, in groups.
#[derive(Debug, Default)]
pub struct RunGroups {
    /// Keyed by the kind of failure and, for a crash, by the signature of its exception.
    failed: BTreeMap<(String, Option<String>), FailedRuns>,
    /// The first run of each group in `failed`.
    first_failures: Vec<SeedOutcome>,
    passed: BTreeMap<String, PassedRuns>,
    /// The runs with each warning, keyed by the finding's name.
    warned: BTreeMap<String, FailedRuns>,
    /// How many valid runs have the mark [`RunMark::FewOperations`].
    few_operations: u64,
    /// How many valid runs have the mark [`RunMark::UnmeasuredKeyShare`].
    unmeasured_key_shares: u64,
    /// Whether partitions could explain all the runs that failed with missing values. `None` if no run failed that way.
    blames_partitions: Option<bool>,
    has_failed_with_partition: bool,
}

/// Runs that failed in the same way.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedRuns {
    /// A description of the failure, such as `lost values`. It completes the phrase "runs with …".
    pub with: String,
    /// The number of runs in the group.
    pub runs: u64,
    /// The seed of the group's first run.
    pub first: u64,
    /// Whether the runs have neither passed nor failed.
    pub is_undecided: bool,
    /// Details of the first run, such as how many values it lost, or the error that ended it. For a warning, this
    /// is what Maelstrom does about it.
    pub details: Option<String>,
}

/// Separates the kinds in [`PassedRuns::with`].
const AND: &str = " and ";

pub(super) const NO_PARTITION: &str = "no partition";

/// Valid runs that had the same kinds of faults. Runs that had only partitions are grouped by partition shape.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PassedRuns {
    /// What the runs have in common, such as `majority and one`, `no partition` or `partitions and kills`.
    pub with: String,
    /// Whether nodes were killed or paused.
    pub has_outages: bool,
    /// The number of runs in the group.
    pub runs: u64,
    /// The seed of the group's first run.
    pub first: u64,
    /// The number of values for which a partition dropped at least one message.
    pub dropped: u64,
    /// How many of the `dropped` values still reached every node before the partition healed.
    pub delivered_before_heal: u64,
    /// The number of runs in which a node's final read was missing a value.
    pub incomplete: u64,
}

impl RunGroups {
    /// Adds a run. Call this in the order of the seeds.
    pub fn add(&mut self, outcome: &SeedOutcome) {
        if outcome.is_valid() {
            self.pass(outcome);
        } else if outcome.counts_against() {
            self.fail(outcome);
        }
        self.warn(outcome);
    }

    /// Counts a run's warnings. Failed operations are not a warning, because they are normal under faults.
    fn warn(&mut self, outcome: &SeedOutcome) {
        let is_warning = |name: &&str| match outcome.is_valid() {
            true => *name != Finding::FAILURES.name(),
            false if outcome.deciding_finding() == Some(name) => false,
            // A mistake in the protocol may be the cause of another failure.
            false => KnownFinding::named(name).is_some_and(|known| known.class == Class::Protocol),
        };
        for name in outcome.finding_names().into_iter().filter(is_warning) {
            let first = || FailedRuns {
                with: describe_by_name(name),
                runs: 0,
                first: outcome.seed,
                is_undecided: false,
                details: consequence(name).map(str::to_owned),
            };
            self.warned.entry(name.to_owned()).or_insert_with(first).runs += 1;
        }
    }

    /// The runs with each warning, largest group first. Omits a lack of evidence if other runs make up for it.
    pub(crate) fn warned(&self) -> Vec<&FailedRuns> {
        let valid: u64 = self.passed.values().map(|group| group.runs).sum();
        let large = valid.saturating_sub(self.few_operations);
        let warned = self.warned.iter().filter(|(name, group)| match name.as_str() {
            // Faults can leave a correct server too few successes in some runs, while the others measure its hottest key.
            name if name == Finding::UNTESTED.name() => {
                group.runs > self.unmeasured_key_shares || 2 * group.runs > valid
            }
            name if name == Finding::VACUOUS.name() || name == Finding::UNTRIED_RESTARTS.name() => {
                group.runs == valid && self.failed.is_empty()
            }
            name if name == Finding::RARELY_SERVED.name() => is_rarely_served(group.runs, large),
            _ => true,
        });
        let mut groups: Vec<_> = warned.map(|(_, group)| group).collect();
        groups.sort_by_key(|group| Reverse(group.runs));
        groups
    }

    fn fail(&mut self, outcome: &SeedOutcome) {
        let with = describe_failure(outcome).to_owned();
        // Crashes with different exceptions are different bugs, so each exception gets its own group.
        let exception = outcome.error.as_deref().and_then(FatalException::in_error);
        let key = (with.clone(), exception.as_ref().map(FatalException::signature));
        let details = || {
            let statement = || outcome.violation.is_some().then(|| outcome.reason());
            let details = outcome.details().or_else(statement)?;
            let unquoted = exception.filter(|exception| !details.contains(&exception.message));
            Some(with_reason(&details, &unquoted.map(|found| found.message).unwrap_or_default()))
        };
        let first = || FailedRuns {
            with,
            runs: 0,
            first: outcome.seed,
            is_undecided: !outcome.outcome.is_failed(),
            details: details(),
        };
        let group = self.failed.entry(key).or_insert_with(first);
        group.runs += 1;
        if group.runs == 1 {
            self.first_failures.push(outcome.clone());
        }
        self.has_failed_with_partition |= !outcome.partitions.is_empty();
        if outcome.lost + outcome.incomplete > 0 {
            let has_dropped = outcome.partitions.iter().any(|partition| partition.dropped > 0);
            *self.blames_partitions.get_or_insert(true) &=
                has_dropped && outcome.kills + outcome.pauses == 0;
        }
    }

    fn pass(&mut self, outcome: &SeedOutcome) {
        self.few_operations += u64::from(outcome.has_mark(RunMark::FewOperations));
        self.unmeasured_key_shares += u64::from(outcome.has_mark(RunMark::UnmeasuredKeyShare));

        let mut shapes: Vec<&str> =
            outcome.partitions.iter().map(|partition| partition.shape.name()).collect();
        shapes.sort();
        shapes.dedup();
        let has_outages = outcome.kills + outcome.pauses > 0;
        let faults =
            [("partitions", shapes.len()), ("kills", outcome.kills), ("pauses", outcome.pauses)];
        let faults = faults.into_iter().filter(|(_, count)| *count > 0).map(|(name, _)| name);
        let with = match shapes[..] {
            _ if has_outages => joined(faults, "and"),
            [] => NO_PARTITION.into(),
            _ => shapes.join(AND),
        };
        let group = self.passed.entry(with.clone()).or_insert_with(|| PassedRuns {
            with,
            has_outages,
            first: outcome.seed,
            ..PassedRuns::default()
        });
        group.runs += 1;
        group.incomplete += u64::from(outcome.incomplete > 0);
        for partition in &outcome.partitions {
            group.dropped += partition.dropped as u64;
            group.delivered_before_heal += partition.delivered_before_heal as u64;
        }
    }

    /// Suggests why the runs in `group` passed. Returns an empty string if the explanation would be irrelevant.
    /// For example, if the other runs failed because of kills, it doesn't matter how values got around a partition.
    pub(crate) fn why_passed(&self, group: &PassedRuns) -> String {
        let is_relevant = group.incomplete > 0 || self.blames_partitions == Some(true);
        if is_relevant { group.luck() } else { String::new() }
    }

    /// The groups of valid runs that are worth comparing with the failures. That runs passed without a partition means
    /// nothing, unless a run has failed with one.
    pub(crate) fn passed_in_contrast(&self) -> Vec<&PassedRuns> {
        let mut groups = self.passed();
        if !self.has_failed_with_partition {
            groups.retain(|group| group.with != NO_PARTITION || group.incomplete > 0);
        }
        groups
    }

    pub(crate) fn first_failures(&self) -> &[SeedOutcome] {
        &self.first_failures
    }

    /// The runs that failed, the largest group first.
    pub fn failed(&self) -> Vec<&FailedRuns> {
        let mut groups: Vec<_> = self.failed.values().collect();
        groups.sort_by_key(|group| (group.is_undecided, Reverse(group.runs)));
        groups
    }

    /// The runs that passed, the largest group first.
    pub fn passed(&self) -> Vec<&PassedRuns> {
        let mut groups: Vec<_> = self.passed.values().collect();
        groups.sort_by_key(|group| Reverse(group.runs));
        groups
    }
}

impl PassedRuns {
    /// The faults or partition shapes that `with` lists.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = &str> {
        self.with.split(AND)
    }

    /// Describes the group's faults, as in `the partition shape majority`. This completes the phrase "runs with …".
    pub fn partitions(&self) -> String {
        let shapes = if self.kinds().count() > 1 { "shapes" } else { "shape" };
        match self.with.as_str() {
            with if self.has_outages || with == NO_PARTITION => with.to_owned(),
            with => format!("the partition {shapes} {with}"),
        }
    }

    /// A sentence on why these runs may have passed, or an empty string.
    pub fn luck(&self) -> String {
        let PassedRuns { runs, dropped, delivered_before_heal, incomplete, .. } = self;
        if *incomplete > 0 {
            let some = if incomplete == runs { "each".to_owned() } else { incomplete.to_string() };
            return format!(
                "in {some} of them a node's final read was missing a value, but Maelstrom judges only by the last read"
            );
        }
        match (dropped, delivered_before_heal) {
            (0, _) | (_, 0) => String::new(),
            _ if self.has_outages => String::new(),
            (dropped, delivered) => format!(
                "{delivered} of {} took another route around the partition",
                counted(*dropped, "value")
            ),
        }
    }
}

/// Describes why a run is not valid, to complete the phrase "runs with …".
fn describe_failure(outcome: &SeedOutcome) -> &str {
    match (&outcome.failure, outcome.finding_names().first()) {
        (Some(SeedFailure::Found(finding)), _) => describe(finding),
        (Some(SeedFailure::NodeFailed), _) => "a failed node",
        (Some(SeedFailure::Storm), _) => "a storm of messages",
        (Some(SeedFailure::Withheld(reason)), _) => reason.description(),
        (None, Some(finding)) if outcome.is_measured() => describe(finding),
        (None, _) => "no verdict",
    }
}

/// Like [`describe`], but appends the finding's name if the description doesn't contain it.
fn describe_by_name(finding: &str) -> String {
    let description = describe(finding);
    if description.contains(&finding.replace('-', " ")) || description.contains(finding) {
        description.to_owned()
    } else {
        format!("{description} ({finding})")
    }
}

/// Describes a finding, to complete the phrase "runs with …". An unknown finding is described by its name.
fn describe(finding: &str) -> &str {
    KnownFinding::named(finding).map_or(finding, |known| known.description)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unmeasured_key_share_is_a_warning_only_if_most_runs_have_it() {
        let mut groups = RunGroups::default();
        let mut warnings_after = |findings: &[&str]| {
            let findings = findings.iter().map(|name| (*name).to_owned().into()).collect();
            let outcome = crate::outcome::RunOutcome::Passed;
            groups.add(&SeedOutcome { outcome, findings, ..SeedOutcome::default() });
            groups.warned().len()
        };
        assert_eq!(warnings_after(&["untested", "unmeasured-key-share"]), 1);
        for _ in 0..5 {
            assert_eq!(warnings_after(&[]), 0);
        }
        assert_eq!(warnings_after(&["untested"]), 1);
    }

    #[test]
    fn crashes_are_grouped_by_their_exception() {
        let mut groups = RunGroups::default();
        for exception in ["KeyError: 'a'", "OSError: 5", "KeyError: 'b'"] {
            let error = format!("n0 exited\n\n    File \"a.py\", line 1, in f\n  {exception}");
            groups.add(&SeedOutcome { error: Some(error), ..SeedOutcome::default() });
        }
        let failed = groups.failed().into_iter();
        let failed: Vec<_> = failed.map(|group| (group.runs, group.details.as_deref())).collect();
        let expected = [(2, Some("n0 exited: KeyError: 'a'")), (1, Some("n0 exited: OSError: 5"))];
        assert_eq!(failed, expected);
    }
}
