//! Everything that `watch` says about a round that has failed. The terminal and the page both show this one value.
//!
//! A terminal keeps the end of its output in view, so the parts get more useful towards the end:
//!
//! ```text
//! evidence  What happens
//!                0.000 s  broadcast 0 at n0: ok …
//!           Why value 0 was lost …
//! clues     warning: mine/src/lib.rs:52:25: unused implementer of `Future` that must be used
//! footer    10:24:31  Invalid: value 0 was lost.
//!           Smallest run of seed 1: 1 operation and 2 nodes.
//!           To run it: make simulate MODULE=mine SCENARIO=target/watch/mine.toml
//!           Hint: h ⏎  Page: http://127.0.0.1:3001/?token=…
//! ```
//!
//! The parts become known in the same order, so each is printed without waiting for the next. Every figure is about the
//! one run that is shown, so the same server always gets the same screen.

use super::compiler_warnings;
use crate::assessment::Diagnosis;
use crate::command::subprocess::updates::ShrinkResult;
use crate::outcome::{Doubt, RunOutcome};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailurePart {
    Evidence,
    Clues,
    Footer,
}

#[derive(Debug, Clone, Default)]
pub struct FailedRound {
    /// Lines that precede the run, such as why it isn't shrunk.
    pub notes: String,
    /// `None` if no single run has failed.
    pub run: Option<ShownRun>,
    /// The name of the checkpoint that the server has missed.
    pub missed_checkpoint: Option<String>,
    /// The scenario of that run, if it has been shrunk.
    pub scenario: Option<String>,
    /// The output of a rule test that fails. Its first paragraph states the rule.
    pub broken_rule: Option<String>,
    /// Lines about the run before it was shrunk, such as its checkpoint's description. They may not fit the smallest
    /// run's events, so only the page has them.
    pub background: String,
    /// What the compiler printed.
    pub compiler_output: String,
    /// Lines that say what else the user should do. They may contain commands.
    pub advice: String,
    /// Whether the server has failed, or has no verdict.
    pub outcome: RunOutcome,
    /// What went wrong, in one sentence.
    pub problem: String,
    /// How long the build and the sweep took. Scripts read this from the headline, but a terminal has no room for it.
    pub took: Option<String>,
    /// The command that reproduces the failure.
    pub command: Option<String>,
}

#[derive(Debug, Clone)]
pub struct ShownRun {
    /// Such as `seed 3`.
    pub origin: String,
    pub is_checkpoint: bool,
    /// `None` unless the run is the result of shrinking.
    pub search: Option<ShrinkResult>,
    pub diagnosis: Diagnosis,
}

impl FailedRound {
    /// Adds the run, whose outcome becomes the round's.
    pub fn with_run(self, run: ShownRun) -> FailedRound {
        let Diagnosis { outcome, problem, .. } = &run.diagnosis;
        FailedRound { outcome: *outcome, problem: problem.clone(), run: Some(run), ..self }
    }

    /// A sentence such as `Invalid: value 0 was lost.`
    pub fn headline(&self) -> String {
        failing_headline(self.outcome, &self.problem)
    }

    /// What happened, and why that breaks a guarantee.
    pub fn evidence(&self) -> String {
        let Some(run) = &self.run else { return paragraphs(&[&self.notes]) };
        let Diagnosis { story, why, .. } = &run.diagnosis;
        let story = if story.is_empty() { "" } else { &format!("What happens\n{story}") };
        paragraphs(&[&self.notes, story, why])
    }

    /// What may lead to the fix, for a terminal.
    pub fn clues(&self) -> String {
        let (rule, steps) = self.rule_and_steps();
        let warnings = compiler_warnings::in_brief(&self.compiler_output);
        let Some(ShownRun { diagnosis, .. }) = &self.run else {
            return paragraphs(&[&steps, rule, &warnings]);
        };

        // The steps are another run, which would push this one off the screen.
        let rule = match rule {
            "" => String::new(),
            _ => format!(
                "A rule test fails too, which may be the cause. Its steps are on the page.\n{rule}"
            ),
        };
        paragraphs(&[&diagnosis.logs, &rule, &(diagnosis.clues.clone() + &warnings)])
    }

    /// What the page shows above the run's report. The compiler's warnings have a fold of their own.
    pub fn clues_for_page(&self) -> String {
        let (rule, steps) = self.rule_and_steps();
        let mistakes = self.run.as_ref().map_or("", |run| &run.diagnosis.clues);
        paragraphs(&[mistakes, rule, &steps, &self.background, &self.advice])
    }

    fn rule_and_steps(&self) -> (&str, String) {
        let output = self.broken_rule.as_deref().unwrap_or_default();
        match output.split_once("\n\n") {
            Some((rule, steps)) => (rule, format!("What happens in a rule test\n{steps}")),
            None => (output, String::new()),
        }
    }
}

impl ShownRun {
    /// Where the run came from, as in `Smallest run of seed 1`.
    pub fn title(&self) -> String {
        let kind = match &self.search {
            None => "Whole",
            Some(search) if search.is_cut_short => "Partly shrunk",
            Some(_) => "Smallest",
        };
        format!("{kind} run of {}", self.origin)
    }

    /// The more useful half of [`ShownRun::describe`]. A checkpoint's name says what it tests.
    pub fn size_or_title(&self) -> String {
        match &self.search {
            Some(search) if !self.is_checkpoint => format!("The run has {}.", search.size),
            _ => format!("{}.", self.title()),
        }
    }

    /// The title and the size. The size says which faults the failure needs, even if they have scrolled away.
    pub fn describe(&self) -> String {
        match &self.search {
            Some(search) => format!("{}: {}.", self.title(), search.size),
            None => format!("{}.", self.title()),
        }
    }
}

/// The result of a round that hasn't passed. Scripts recognise it by its first words, so every such round uses this.
pub fn failing_headline(outcome: RunOutcome, problem: &str) -> String {
    let verdict = match outcome {
        RunOutcome::Passed => "Valid",
        RunOutcome::Undecided(Doubt::Unknown) => "Unknown",
        RunOutcome::Undecided(Doubt::NoVerdict) => "No verdict",
        RunOutcome::Failed(_) => "Invalid",
    };
    format!("{verdict}: {}.", as_clause(problem))
}

/// Ends each text with an empty line, and omits the empty texts.
fn paragraphs(texts: &[&str]) -> String {
    let texts = texts.iter().map(|text| text.trim_end()).filter(|text| !text.is_empty());
    texts.flat_map(|text| [text, "\n\n"]).collect()
}

/// Makes a sentence fit after a colon. A name such as `G1c` keeps its capital letter.
fn as_clause(sentence: &str) -> String {
    let sentence = sentence.trim_end_matches('.');
    match sentence.split_once(' ') {
        Some((word, rest)) if word.chars().skip(1).all(char::is_lowercase) => {
            format!("{} {rest}", word.to_lowercase())
        }
        _ => sentence.to_owned(),
    }
}
