//! Why a server doesn't meet its challenge, and the words for that. Either the server has failed, or there is no verdict.

use workbench_make::latest_failure::debugging_advice;
use world::checker::Finding;

use super::diagnosis::Diagnosis;
use crate::checkpoint::{Checkpoint, CheckpointKind};
use crate::outcome::{Doubt, Proof, RunOutcome};
use crate::output::seed_outcome::SeedOutcome;

pub enum Unmet {
    /// The program that executes the runs exited early. `part` is a sentence's subject, such as `The sweep`.
    Unfinished {
        part: String,
        output: String,
        /// The command that reproduces the run, if a node ended the program.
        command: Option<String>,
        outcome: RunOutcome,
    },
    Run(Box<FirstFailure>),
    /// All runs are valid, but they have shown too little. The text says what is missing.
    NoEvidence(String),
    RuleTestsDoNotCompile(String),
    /// The output of the rule tests, which names the untested rules and says what to change.
    UntestedRules(String),
    /// The output of the rule test that fails.
    BrokenRule(String),
}

/// The first run of a checkpoint, or of the sweep, that proves a fault. If there is none, the first undecided run.
pub struct FirstFailure {
    pub run: SeedOutcome,
    /// `None` for a run of the sweep.
    pub missed: Option<MissedCheckpoint>,
}

pub struct MissedCheckpoint {
    /// Such as `2 of 3 (a restart)`.
    pub label: String,
    pub checkpoint: Checkpoint,
}

impl FirstFailure {
    /// Such as `seed 3` or `checkpoint 2 of 3 (a restart)`.
    pub fn origin(&self) -> String {
        match &self.missed {
            Some(missed) => format!("checkpoint {}", missed.label),
            None => format!("seed {}", self.run.seed),
        }
    }

    pub fn is_shrinkable(&self) -> bool {
        match &self.missed {
            Some(missed) => {
                missed.checkpoint.is_shrinkable() && self.run.is_shrinkable_checkpoint()
            }
            None => self.run.is_shrinkable(),
        }
    }

    pub fn headline(&self) -> String {
        let verdict = self.run.headline();
        match &self.missed {
            Some(missed) if !self.run.outcome.is_failed() => {
                format!("Checkpoint {} could not be judged. {verdict}", missed.label)
            }
            Some(missed) => format!("Checkpoint {} is not reached. {verdict}", missed.label),
            None => verdict,
        }
    }

    /// Whether a failing rule test would be a clue. After a run that would never have finished, the tests would
    /// probably hang too. And a server that misses a step is unfinished, so it breaks unrelated rules. But if
    /// nodes contradict each other, a broken rule is the likely cause.
    pub(super) fn suggests_broken_rule(&self) -> bool {
        let has_conflict = self.run.is_decided_by(Finding::CONFLICTING_CLAIMS);
        let is_step = self
            .missed
            .as_ref()
            .is_some_and(|missed| missed.checkpoint.kind == CheckpointKind::Step);
        self.run.outcome.is_failed() && !self.run.is_endless && (!is_step || has_conflict)
    }

    /// The lines that follow the headline, which has only the first line of an error.
    fn details(&self) -> String {
        let outcome = &self.run;
        if let Some((_, rest)) = Diagnosis::of_seed(outcome).why.split_once('\n') {
            return rest.to_owned();
        }
        // The book lists failures under these names. A headline without details already has the name.
        let failure = outcome.failure.as_ref().filter(|_| outcome.details().is_some());
        let finding = failure.map(|failure| format!("Finding: {}\n", failure.name()));

        // A panic is often the cause of the finding.
        let mut panic: String = outcome
            .panicked_at
            .iter()
            .map(|location| format!("A node panicked at {location}\n"))
            .collect();
        if panic.is_empty() && outcome.has_finding(Finding::PANICS) {
            panic += "A node panicked, or raised an exception.\n";
        }
        panic + &outcome.rejection_line() + &finding.unwrap_or_default()
    }
}

impl Unmet {
    /// Whether the server *fails* its challenge, or has no verdict. The result is never `Passed`.
    pub fn outcome(&self) -> RunOutcome {
        match self {
            Unmet::Unfinished { outcome, .. } => *outcome,
            Unmet::Run(first) => first.run.outcome,
            Unmet::BrokenRule(_) => RunOutcome::Failed(Proof::Violation),
            Unmet::NoEvidence(_) | Unmet::UntestedRules(_) => RunOutcome::Undecided(Doubt::Unknown),
            Unmet::RuleTestsDoNotCompile(_) => RunOutcome::Undecided(Doubt::NoVerdict),
        }
    }

    /// Whether a run has stalled, has exceeded a limit, or has ended its program.
    pub fn is_unfinished_run(&self) -> bool {
        match self {
            Unmet::Unfinished { .. } => true,
            Unmet::Run(first) => first.run.is_endless,
            _ => false,
        }
    }

    /// What went wrong, in a sentence or two.
    pub fn headline(&self) -> String {
        match self {
            Unmet::Unfinished { part, .. } => format!("{part} did not finish."),
            Unmet::Run(run) => run.headline(),
            Unmet::NoEvidence(why) => format!("{why}."),
            Unmet::RuleTestsDoNotCompile(_) => {
                "No run failed, but the rule tests do not compile.".to_owned()
            }
            Unmet::UntestedRules(_) => {
                "No run failed, but some rules could not be tested.".to_owned()
            }
            Unmet::BrokenRule(_) => "No run failed, but a rule test fails.".to_owned(),
        }
    }

    /// The lines that follow the headline.
    pub fn details(&self) -> String {
        match self {
            Unmet::Unfinished { output, command, .. } => {
                let advice = command.as_deref().map(debugging_advice).unwrap_or_default();
                format!("{}\n{advice}", output.trim())
            }
            Unmet::RuleTestsDoNotCompile(output)
            | Unmet::UntestedRules(output)
            | Unmet::BrokenRule(output) => format!("{}\n", output.trim_end()),
            Unmet::Run(run) => run.details(),
            Unmet::NoEvidence(_) => {
                "A pass needs evidence, and these runs have shown too little.\n".to_owned()
            }
        }
    }
}
