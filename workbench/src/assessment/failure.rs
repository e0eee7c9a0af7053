//! Why a server doesn't meet its challenge, and the words for that.

use workbench_make::latest_failure::debugging_advice;
use world::text::{counted, wrap};

use super::diagnosis::Diagnosis;
use crate::checkpoint::Checkpoint;
use crate::output::seed_outcome::{PANICS, SeedOutcome};
use crate::simulation::warnings::runaway_advice;

/// In a checkpoint's description, these words start the guess at the server's mistake.
const LIKELY_CAUSES: &str = "Likely causes of a miss:";

pub enum Failure {
    /// The program that executes the runs exited early. `part` is a sentence's subject, such as `The sweep`.
    Unfinished {
        part: String,
        output: String,
        /// The command that reproduces the run, if a node ended the program.
        command: Option<String>,
    },
    Checkpoint(Box<MissedCheckpoint>),
    /// A run of the sweep isn't valid.
    Seed(Box<SeedOutcome>),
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

pub struct MissedCheckpoint {
    /// Such as `Checkpoint 2 of 3 (a restart)`.
    pub title: String,
    pub checkpoint: Checkpoint,
    /// The first of its runs that isn't valid.
    pub outcome: SeedOutcome,
}

impl MissedCheckpoint {
    /// What the checkpoint requires. Its likely causes follow, unless the run's record has the cause.
    pub fn description(&self, diagnosis: &Diagnosis) -> &str {
        let has_panic = self.outcome.findings.iter().any(|finding| finding == PANICS);
        if has_panic || diagnosis.has_cause() {
            return self.requirement();
        }
        &self.checkpoint.description
    }

    /// The checkpoint's description without its likely causes.
    fn requirement(&self) -> &str {
        self.checkpoint.description.split(LIKELY_CAUSES).next().unwrap_or_default().trim_end()
    }

    /// The lines that follow the headline.
    pub fn details(&self, diagnosis: &Diagnosis) -> String {
        let description = wrap("", "", self.description(diagnosis));
        description + &finding(&self.outcome) + &diagnosis.cause_lines()
    }
}

impl Failure {
    /// After a stall or a runaway, a line with the `make debug` that stops there. `command` reproduces the run.
    pub fn runaway_advice(&self, command: &str) -> String {
        match self {
            Failure::Checkpoint(missed) => runaway_advice(&missed.outcome, command),
            Failure::Seed(outcome) => runaway_advice(outcome, command),
            _ => String::new(),
        }
    }

    /// What went wrong, in a sentence or two.
    pub fn headline(&self) -> String {
        match self {
            Failure::Unfinished { part, .. } => format!("{part} did not finish."),
            // The details have the whole error.
            Failure::Checkpoint(missed) if missed.outcome.verdict.is_none() => {
                format!(
                    "{} is not reached. Seed {} has no verdict.",
                    missed.title, missed.outcome.seed
                )
            }
            Failure::Checkpoint(missed) => {
                format!("{} is not reached. {}", missed.title, missed.outcome.headline())
            }
            Failure::Seed(outcome) => outcome.headline(),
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
            Failure::Checkpoint(missed) => missed.details(&Diagnosis::of_outcome(&missed.outcome)),
            // The headline has the error's first line, and the run is too expensive to repeat for the rest.
            Failure::Seed(outcome) if outcome.is_endless => {
                let error = Diagnosis::of_outcome(outcome).why;
                error.split_once('\n').unwrap_or_default().1.to_owned()
            }
            Failure::Seed(outcome) => finding(outcome),
            Failure::Overloaded { .. } => {
                "Close other programs, then save or rebuild the node to sweep again.\n".to_owned()
            }
            Failure::NoEvidence(_) => {
                "A pass needs evidence: the nodes must answer requests whenever the faults allow it.\n"
                    .to_owned()
            }
        }
    }
}

/// A line with the name under which the book lists a run's failure, unless the run's headline has that name.
fn finding(outcome: &SeedOutcome) -> String {
    match &outcome.failure {
        Some(name) if outcome.verdict.is_some() && outcome.details().is_some() => {
            format!("Finding: {name}\n")
        }
        _ => String::new(),
    }
}
