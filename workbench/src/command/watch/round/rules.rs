//! The part of a stage's round that runs its rule tests. They come last, because a basic bug would fail them under the
//! name of an unrelated rule, and because their build must not delay the first verdict.

use world::error::Error;

use super::Round;
use crate::command::subprocess::stage_program::{RuleTests, StageProgram};
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};

impl<O: Observer> Round<'_, O> {
    /// Completes the outcome of a sweep. If the sweep is valid but a rule test fails, returns that failure instead.
    pub(super) async fn with_rule_tests(
        &self,
        stage: &StageProgram,
        mut outcome: RoundOutcome,
    ) -> Result<RoundOutcome, Error> {
        let (RoundKind::Valid, Some(challenge)) = (outcome.kind, &self.setup.listed) else {
            return Ok(outcome);
        };
        self.observer.doing("all runs are valid; running any rule tests");
        Ok(match stage.test_rules(challenge).await? {
            RuleTests::Absent => outcome,
            RuleTests::DoNotCompile(errors) => RoundOutcome::broken(
                "All runs are valid, but the rule tests do not compile.",
                errors,
            ),
            RuleTests::Failed(text) => RoundOutcome::of(
                RoundKind::Invalid,
                "All runs are valid, but a rule test fails.",
                text,
            ),
            RuleTests::Succeeded(text) => {
                let mut lines = text.lines();
                // The summary goes into the headline, because the page shows no other text above the report.
                outcome.headline.extend(lines.next_back().map(|summary| format!(" {summary}")));
                outcome.text.extend(lines.flat_map(|line| [line, "\n"]));
                outcome
            }
        })
    }
}
