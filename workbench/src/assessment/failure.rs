//! Why a server doesn't meet its challenge, and the words for that.

use workbench_make::latest_failure::debugging_advice;
use world::checker::Finding;
use world::text::counted;

use super::diagnosis::Diagnosis;
use crate::checkpoint::Checkpoint;
use crate::output::seed_outcome::SeedOutcome;

pub enum Failure {
    /// The program that executes the runs exited early. `part` is a sentence's subject, such as `The sweep`.
    Unfinished {
        part: String,
        output: String,
        /// The command that reproduces the run, if a node ended the program.
        command: Option<String>,
    },
    Run(Box<FirstFailure>),
    /// The machine was too busy to judge some runs of real processes.
    Overloaded {
        spoiled: u64,
        seeds: u64,
    },
    /// All runs are valid, but they have shown too little. The text says what is missing.
    NoEvidence(String),
    RuleTestsDoNotCompile(String),
    /// The output of the rule test that fails.
    BrokenRule(String),
}

/// The first run of a checkpoint, or of the sweep, that isn't valid.
pub struct FirstFailure {
    pub outcome: SeedOutcome,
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
            None => format!("seed {}", self.outcome.seed),
        }
    }

    pub fn is_shrinkable(&self) -> bool {
        match self.missed {
            Some(_) => self.outcome.is_shrinkable_checkpoint(),
            None => self.outcome.is_shrinkable(),
        }
    }

    pub fn headline(&self) -> String {
        let verdict = self.outcome.headline();
        match &self.missed {
            Some(missed) => format!("Checkpoint {} is not reached. {verdict}", missed.label),
            None => verdict,
        }
    }

    /// Whether a failing rule test would be a clue. After a run that would never have finished, the tests would
    /// probably hang too. And a server that misses a checkpoint is unfinished, so it breaks unrelated rules. But if
    /// nodes contradict each other, a broken rule is the likely cause.
    pub(super) fn suggests_broken_rule(&self) -> bool {
        let has_conflict = self.outcome.is_decided_by(Finding::CONFLICTING_CLAIMS);
        !self.outcome.is_endless && (self.missed.is_none() || has_conflict)
    }

    /// The lines that follow the headline, which has only the first line of an error.
    fn details(&self) -> String {
        let outcome = &self.outcome;
        if let Some((_, rest)) = Diagnosis::of_outcome(outcome).why.split_once('\n') {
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
        panic + &finding.unwrap_or_default()
    }
}

impl Failure {
    /// Whether a run has stalled, has exceeded a limit, or has ended its program.
    pub fn is_unfinished_run(&self) -> bool {
        match self {
            Failure::Unfinished { .. } => true,
            Failure::Run(run) => run.outcome.is_endless,
            _ => false,
        }
    }

    /// What went wrong, in a sentence or two.
    pub fn headline(&self) -> String {
        match self {
            Failure::Unfinished { part, .. } => format!("{part} did not finish."),
            Failure::Run(run) => run.headline(),
            Failure::Overloaded { spoiled, seeds } => format!(
                "No run failed, but the machine was too busy to judge {spoiled} of {}.",
                counted(*seeds, "seed")
            ),
            Failure::NoEvidence(why) => format!("{why}."),
            Failure::RuleTestsDoNotCompile(_) => {
                "All runs are valid, but the rule tests do not compile.".to_owned()
            }
            Failure::BrokenRule(_) => "All runs are valid, but a rule test fails.".to_owned(),
        }
    }

    /// The lines that follow the headline.
    pub fn details(&self) -> String {
        match self {
            Failure::Unfinished { output, command, .. } => {
                let advice = command.as_deref().map(debugging_advice).unwrap_or_default();
                format!("{}\n{advice}", output.trim())
            }
            Failure::RuleTestsDoNotCompile(output)
            | Failure::BrokenRule(output) => format!("{}\n", output.trim_end()),
            Failure::Run(run) => run.details(),
            Failure::Overloaded { .. } => "Close other programs, and test the node again.\n".to_owned(),
            Failure::NoEvidence(_) => {
                "A pass needs evidence: the nodes must answer requests whenever the faults allow it.\n"
                    .to_owned()
            }
        }
    }
}
