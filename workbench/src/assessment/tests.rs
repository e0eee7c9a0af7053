use world::checker::Verdict::{self, Invalid, Unknown, Valid};

use super::*;

/// A server whose seeds have these verdicts, starting at seed 1.
struct Scripted(&'static [Verdict]);

impl Tester for Scripted {
    async fn sweep(
        &self,
        _: &[String],
        first: u64,
        count: u64,
        mut each: impl FnMut(SweepEvent) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error> {
        let outcome = |seed| SeedOutcome {
            seed,
            outcome: self.0[seed as usize - 1].into(),
            verdict: Some(self.0[seed as usize - 1]),
            ..SeedOutcome::default()
        };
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

async fn report(verdicts: &'static [Verdict]) -> String {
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
