//! Says where the workbench is stricter than Maelstrom, for someone whose node passed there and fails here.
//!
//! Every command gets its *notes* on a failure from this module. A note is about the run's race, or about its finding.
//! Maelstrom has no races, and the table of findings says which ones it shares with us. So a new race or finding gets
//! its note without any change here.

use std::collections::BTreeMap;

use world::checker::{CheckedBy, Class, Finding, KnownFinding};
use world::workload::{Results, WorkloadKind, WorkloadOptions};

use super::run_info::RunInfo;
use super::seed_outcome::SeedOutcome;
use crate::options::{NamedRace, Options};
use crate::outcome::RunOutcome;

pub(crate) type NotesBySeed = BTreeMap<u64, Vec<String>>;

/// What the notes need to know about a run that isn't valid.
struct FailedRun<'a> {
    race: Option<NamedRace>,
    is_strict: bool,
    /// `None` for a custom workload, which Maelstrom can't run at all.
    workload: Option<WorkloadKind>,
    workload_options: &'a WorkloadOptions,
    /// The finding that makes the run invalid, if it is.
    failure: Option<&'a str>,
    findings: Vec<&'a str>,
}

impl FailedRun<'_> {
    fn notes(&self) -> Vec<String> {
        self.race.map(race_note).into_iter().chain(self.finding_note()).collect()
    }

    /// Returns `None` if Maelstrom would reject this history too.
    fn finding_note(&self) -> Option<String> {
        let workload = self.workload?;
        // In a register, it usually takes our final reads to reveal the order of two writes.
        let needs_final_reads =
            workload == WorkloadKind::TxnRwRegister && self.workload_options.final_reads;
        if needs_final_reads && self.failure == Some("G0") {
            return Some(
                "Maelstrom makes no final reads, so it may miss this write cycle.".to_owned(),
            );
        }
        if self.findings.contains(&Finding::MISSING_KEYS.name()) {
            return Some(self.not_checked(Finding::MISSING_KEYS.name()));
        }
        // The explanation of invalid output already says what Maelstrom does with it.
        if self.failure == Some(Finding::INVALID_OUTPUT.name()) {
            return None;
        }
        if self.findings.iter().any(|finding| is_checked_by_maelstrom(finding, workload)) {
            return None;
        }

        let finding = self.failure.or_else(|| self.missing_evidence())?;
        if finding == Finding::FAILURES.name() {
            // The official commands for these workloads have `--availability total`.
            if matches!(workload, WorkloadKind::UniqueIds | WorkloadKind::TxnRwRegister) {
                return None;
            }
            return Some(
                "Maelstrom lets requests fail, unless it is run with --availability.".to_owned(),
            );
        }
        Some(self.not_checked(finding))
    }

    /// The finding that makes the verdict unknown. The checks for evidence stop at the first that objects.
    fn missing_evidence(&self) -> Option<&str> {
        let is_missing = |name: &&str| {
            KnownFinding::named(name).is_some_and(|known| known.class == Class::MissingEvidence)
        };
        let findings = || self.findings.iter().copied();
        let unmeasured_target = || findings().find(|name| *name == Finding::MISSED_TARGETS.name());
        findings().rfind(is_missing).or_else(unmeasured_target)
    }

    fn not_checked(&self, finding: &str) -> String {
        let mut note = format!("The finding `{finding}` is not checked by Maelstrom.");
        if self.is_strict && checked_by(finding) == CheckedBy::Strict {
            note += " For Maelstrom's verdict, pass only its flags and --strict=false.";
        }
        note
    }
}

/// The notes on a single run. `results` is `None` if it has no verdict.
pub(crate) fn notes_on_run(info: &RunInfo, results: Option<&Results>) -> Vec<String> {
    if info.outcome == RunOutcome::Passed {
        return vec![];
    }
    let findings = results.map(Results::findings).unwrap_or_default();
    let run = FailedRun {
        race: info.race,
        is_strict: info.strict,
        workload: info.workload.built_in(),
        workload_options: &info.workload_options,
        failure: results.and_then(Results::deciding_finding).map(|finding| finding.0),
        findings: findings.iter().map(|finding| finding.0).collect(),
    };
    run.notes()
}

/// The notes on one run of a sweep with these `options`.
pub(crate) fn notes_on_seed(options: &Options, outcome: &SeedOutcome) -> Vec<String> {
    if !outcome.counts_against() || outcome.withheld_reason().is_some() {
        return vec![];
    }
    let options = options.for_seed(outcome.seed);
    options.race().map(race_note).into_iter().chain(finding_note(&options, outcome)).collect()
}

/// Says if Maelstrom doesn't check the finding that has failed a run, and how to get its verdict.
pub(crate) fn finding_note(options: &Options, outcome: &SeedOutcome) -> Option<String> {
    let run = FailedRun {
        race: None,
        is_strict: options.strict,
        workload: options.workload.built_in(),
        workload_options: &options.workload_options,
        failure: outcome.deciding_finding(),
        findings: outcome.finding_names(),
    };
    run.finding_note()
}

/// Whether the run has failed only because of `--strict`.
pub(crate) fn fails_strict_check(outcome: &SeedOutcome) -> bool {
    outcome.deciding_finding().is_some_and(|finding| checked_by(finding) == CheckedBy::Strict)
}

/// Says that a run was a race, and what that race does.
pub(crate) fn race_note(race: NamedRace) -> String {
    format!(
        "This seed tests \"{}\", a case that Maelstrom doesn't have. {}",
        race.name(),
        race.plan()
    )
}

/// Whether Maelstrom 0.2.4 has a check that objects to a run with this finding.
fn is_checked_by_maelstrom(finding: &str, workload: WorkloadKind) -> bool {
    match checked_by(finding) {
        CheckedBy::Maelstrom => true,
        CheckedBy::MaelstromInLogs => workload == WorkloadKind::Kafka,
        CheckedBy::Strict | CheckedBy::Workbench => false,
    }
}

fn checked_by(finding: &str) -> CheckedBy {
    KnownFinding::named(finding).map_or(CheckedBy::Workbench, |known| known.checked_by)
}

#[cfg(test)]
mod tests {
    use world::checker::Verdict;

    use super::*;
    use crate::output::labels::{Label, SeedFailure};

    fn notes(flags: &str, seed: u64, findings: &[&str]) -> String {
        let outcome = SeedOutcome {
            seed,
            outcome: Verdict::Invalid.into(),
            verdict: Some(Verdict::Invalid),
            failure: Some(SeedFailure::from(findings[0].to_owned())),
            findings: findings.iter().map(|name| Label::from((*name).to_owned())).collect(),
            ..SeedOutcome::default()
        };
        notes_on_seed(&flags.parse().unwrap(), &outcome).join(" ")
    }

    #[test]
    fn only_the_seed_of_a_race_gets_its_description() {
        let flags = "-w broadcast --nemesis partition --races quiet-partition --draw";
        assert_eq!(
            notes(flags, 4, &["lost"]),
            "This seed tests \"quiet partition\", a case that Maelstrom doesn't have. \
             A partition outlasts the last request by ten seconds."
        );
        assert_eq!(notes(flags, 3, &["lost"]), "");
    }

    #[test]
    fn a_finding_gets_a_note_unless_maelstrom_would_reject_the_run_too() {
        for (flags, findings, has_note) in [
            ("-w broadcast", &["incomplete"][..], true),
            ("-w broadcast", &["odd-reads", "lost"], false),
            ("-w broadcast", &["a-future-finding"], true),
            ("-w kafka", &["failures", "missed-targets"], true),
            ("-w unique-ids", &["failures"], false),
            ("-w kafka", &["lost-write"], false),
            ("-w txn-rw-register", &["lost-write"], true),
            ("-w txn-rw-register --final-reads", &["G0"], true),
            ("-w txn-list-append --final-reads", &["G0"], false),
        ] {
            assert_eq!(
                notes(flags, 1, findings).contains("Maelstrom"),
                has_note,
                "{flags}: {findings:?}"
            );
        }
    }
}
