//! Counts operations by outcome (Jepsen's `stats`).

use std::collections::BTreeMap;

use super::{Unreachable, Verdict};
use crate::record::classification::{Purpose, is_success, operations_for};
use crate::record::history::{Failure, History, Kind};

/// Operations by outcome. Operations still running at the end of the run are not counted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// Operations that succeeded.
    pub ok: usize,
    /// Operations that definitely had no effect.
    pub fail: usize,
    /// Operations whose outcome is unknown.
    pub info: usize,
}

impl Counts {
    /// The number of completed operations.
    pub fn count(&self) -> usize {
        self.ok + self.fail + self.info
    }

    /// Invalid if no operation succeeded.
    pub fn verdict(&self) -> Verdict {
        Verdict::from_bool(self.ok > 0)
    }

    fn add(&mut self, kind: Kind) {
        match kind {
            Kind::Ok => self.ok += 1,
            Kind::Fail => self.fail += 1,
            Kind::Info => self.info += 1,
            Kind::Invoke => {}
        }
    }
}

/// The numbers of planned and final operations. Targets apply to these, and ignore the probes of other checks.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct WorkloadCounts {
    pub invoked: usize,
    pub ok: usize,
    /// Errors and timeouts. A client's planned crash is neither.
    pub failures: usize,
}

impl WorkloadCounts {
    pub fn of(history: &History) -> WorkloadCounts {
        let mut counts = WorkloadCounts::default();
        for (_, _, completed) in operations_for(history, Purpose::WORKLOAD) {
            counts.invoked += 1;
            counts.ok += usize::from(completed.is_some_and(|event| event.kind == Kind::Ok));
            counts.failures += usize::from(completed.is_some_and(|event| event.failure.is_some()));
        }
        counts
    }
}

/// Operations by outcome, in total and by name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatsResults {
    /// Invalid if some kind of operation must succeed at least once, but never did. Unknown if outages explain that.
    pub verdict: Verdict,
    /// The names of the operations that must succeed but never did.
    pub never_ok: Vec<&'static str>,
    /// All operations.
    pub total: Counts,
    /// Operations by name: `read` and so on.
    pub by_f: BTreeMap<&'static str, Counts>,
    /// The failures, grouped by a short name for their cause.
    pub failures: BTreeMap<String, Failures>,
    /// The operations that failed while their node was down or paused.
    pub unreachable: Unreachable,
}

impl StatsResults {
    /// The number of failures, excluding any that `--excuse-outages` tells the checks to ignore.
    pub fn unexcused_failures(&self) -> usize {
        let failures: usize = self.failures.values().map(|failures| failures.count).sum();
        failures - self.unreachable.excused()
    }
}

/// Operations that failed for the same reason.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Failures {
    /// The number of operations.
    pub count: usize,
    /// The text of the error replies. Words that differ between the replies are replaced by `…`.
    pub text: String,
}

/// Counts completed operations by outcome. `must_succeed` says whether operations with a given name
/// must succeed at least once. Probes are counted, but that rule ignores them.
pub fn check(history: &History, must_succeed: impl Fn(&str) -> bool) -> StatsResults {
    let mut total = Counts::default();
    let mut by_f: BTreeMap<&'static str, Counts> = BTreeMap::new();
    let mut failures = BTreeMap::new();
    for completion in history.pairs().filter_map(|(_, _, completion)| completion) {
        total.add(completion.kind);
        by_f.entry(completion.f).or_default().add(completion.kind);
        if let Some(failure) = &completion.failure {
            let text = if let Failure::Reply { text, .. } = failure { text } else { "" };
            let first = || Failures { count: 0, text: text.to_owned() };
            let failures = failures.entry(failure.name()).or_insert_with(first);
            failures.count += 1;
            if failures.text != text {
                failures.text = common_words(&failures.text, text);
            }
        }
    }
    let mut has_succeeded: BTreeMap<&'static str, bool> = BTreeMap::new();
    for completion in
        operations_for(history, Purpose::WORKLOAD).filter_map(|(_, _, completion)| completion)
    {
        *has_succeeded.entry(completion.f).or_default() |=
            completion.kind == Kind::Ok && is_success(completion);
    }
    let never_ok =
        has_succeeded.iter().filter(|(f, has_succeeded)| !**has_succeeded && must_succeed(f));
    let never_ok: Vec<_> = never_ok.map(|(f, _)| *f).collect();
    let verdict = Verdict::from_bool(never_ok.is_empty());
    StatsResults { verdict, never_ok, total, by_f, failures, unreachable: Unreachable::default() }
}

/// Merges two texts: `key 1 is gone` and `key 2 is gone` give `key … is gone`. Unrelated texts give an empty string.
fn common_words(one: &str, other: &str) -> String {
    let [one, other] = [one, other].map(|text| text.split(' ').collect::<Vec<_>>());
    let is_same = |(one, other): &(&&str, &&str)| one == other;
    let start = one.iter().zip(&other).take_while(is_same).count();
    let rests = one[start..].iter().rev().zip(other[start..].iter().rev());
    let end = one.len() - rests.take_while(is_same).count();
    // `one` may already contain a `…` from an earlier call. Include it in the replaced range, to avoid a second `…`.
    let gap = one.iter().position(|word| *word == "…");
    let (start, end) = gap.map_or((start, end), |gap| (start.min(gap), end.max(gap + 1)));
    let text = [&one[..start], &["…"], &one[end..]].concat().join(" ");
    // A single common word, such as "the", is a coincidence.
    let common = text.split(' ').filter(|word| *word != "…").count();
    if common < 2 { String::new() } else { text }
}
