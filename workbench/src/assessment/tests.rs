use world::checker::Verdict;

use self::Seed::{Invalid, MissesTarget, Unknown, Valid};
use super::*;

#[derive(Clone, Copy)]
enum Seed {
    Valid,
    Unknown,
    MissesTarget,
    Invalid,
}

impl Seed {
    fn run(self, seed: u64) -> SeedOutcome {
        let (verdict, finding) = match self {
            Valid => (Verdict::Valid, None),
            Unknown => (Verdict::Unknown, None),
            MissesTarget => (Verdict::Invalid, Some(Finding::MISSED_TARGETS)),
            Invalid => (Verdict::Invalid, Some(Finding::LOST)),
        };
        SeedOutcome {
            seed,
            outcome: verdict.into(),
            verdict: Some(verdict),
            failure: finding.map(|finding| finding.name().to_owned().into()),
            ..SeedOutcome::default()
        }
    }
}

/// A server whose seeds have these verdicts, starting at seed 1.
struct Scripted(&'static [Seed]);

impl Tester for Scripted {
    async fn sweep(
        &self,
        _: &[String],
        first: u64,
        count: u64,
        mut each: impl FnMut(SweepEvent) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error> {
        let outcome = |seed| self.0[seed as usize - 1].run(seed);
        let _ = (first..first + count).try_for_each(|seed| each(SweepEvent::Judged(outcome(seed))));
        Ok(Ok(String::new()))
    }

    async fn test_rules(&self, _: &str, _: &dyn Fn(&str)) -> Result<RuleTests, Error> {
        Ok(RuleTests::Absent)
    }

    fn test_command(&self, flags: &[&str]) -> String {
        flags.join(" ")
    }
}

impl ProgressListener for Scripted {
    fn doing(&self, _: &str) {}
}

async fn report(verdicts: &'static [Seed]) -> String {
    let subject = Assessed::Server("mine".into());
    let assignment =
        Assignment { subject, challenge: Some("echo".into()), flags: vec![], draws: true };
    let (requirements, server) = (&assignment.requirements().unwrap(), &Scripted(verdicts));
    let seeds = verdicts.len() as u64;
    let assessor =
        Assessor { requirements, seeds, jobs: Jobs::default(), tester: server, progress: server };
    assessor.report(&assessor.assess().await.unwrap()).await.unwrap()
}

#[tokio::test]
async fn an_undecided_seed_does_not_end_the_search_for_an_invalid_one() {
    let report = report(&[Unknown, Unknown, Valid, Invalid, Invalid]).await;
    assert!(report.starts_with("mine fails echo. Seed 4 is invalid"), "{report}");
}

#[tokio::test]
async fn an_undecided_seed_is_neither_a_pass_nor_a_failure() {
    let report = report(&[Valid, Unknown, Unknown, Valid]).await;
    assert!(report.starts_with("mine has no verdict for echo. Seed 2 is unknown"), "{report}");
}

#[tokio::test]
async fn a_missed_target_does_not_hide_a_violation() {
    for (seeds, shown) in [
        (&[MissesTarget, Valid, MissesTarget, Invalid, Invalid][..], "Seed 4"),
        (&[Valid, MissesTarget, Unknown, MissesTarget], "Seed 2"),
        (&[Valid, MissesTarget], "Seed 2"),
    ] {
        let report = report(seeds).await;
        assert!(report.starts_with(&format!("mine fails echo. {shown} is invalid")), "{report}");
    }
}
