//! Everything that `watch` says about a round that has failed. The terminal and the page both show this one value.
//!
//! A terminal keeps the end of its output in view, so the parts get more useful towards the end:
//!
//! ```text
//! evidence  What happens
//!                0.000 s  broadcast 0 at n0: ok …
//!           Why value 0 was lost …
//! clues     warning: mine/src/lib.rs:52:25: unused implementer of `Future` that must be used
//! footer    10:24:31  100 of 100 runs are not valid; the first is seed 1.
//!           Seed 1 shrinks to 1 operation and 2 nodes.
//!           The smallest run is invalid: 1 of 1 value was lost.
//!           To run it: make simulate MODULE=mine SCENARIO=target/watch/mine.toml
//! ```
//!
//! The parts become known in the same order, so each is printed without waiting for the next. Apart from the headline's
//! count, every figure is about the one run that is shown.

use world::checker::Verdict;

use super::compiler_warnings;
use crate::assessment::Diagnosis;
use crate::command::subprocess::updates::ShrinkResult;

/// About this many lines above the footer stay in view on a small terminal. A cause that they quote isn't repeated.
const VISIBLE_LINES: usize = 12;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailurePart {
    Evidence,
    Clues,
    Footer,
}

#[derive(Debug, Clone, Default)]
pub struct FailedRound {
    /// Lines that introduce the run, such as the description of its race.
    pub notes: String,
    /// `None` if no single run has failed.
    pub run: Option<ShownRun>,
    /// The scenario of that run, if it has been shrunk.
    pub scenario: Option<String>,
    /// The output of a rule test that fails. Its first paragraph states the rule.
    pub broken_rule: Option<String>,
    /// The description of the checkpoint that was missed.
    pub checkpoint: Option<String>,
    /// What the compiler printed.
    pub compiler_output: String,
    /// Lines that say what else the user should do. They may contain commands.
    pub advice: String,
    /// The result of the whole round.
    pub headline: String,
    /// How long the build and the sweep took. Scripts read this from the headline, but a terminal has no room for it.
    pub took: Option<String>,
    /// The command that reproduces the failure.
    pub command: Option<String>,
}

#[derive(Debug, Clone)]
pub struct ShownRun {
    pub seed: u64,
    /// `None` unless the run is the result of shrinking the seed's run.
    pub search: Option<ShrinkResult>,
    pub diagnosis: Diagnosis,
}

impl FailedRound {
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
        let checkpoint = self.checkpoint.as_deref().unwrap_or_default();

        let mut mistakes = diagnosis.clues.clone();
        let in_view = last_lines(&(self.evidence() + &rule + &mistakes + &warnings));
        for cause in &diagnosis.causes {
            if !in_view.contains(&without_spaces(&cause.quote)) {
                mistakes += &cause.row();
            }
        }
        mistakes += &warnings;

        // The story has log lines too, but they may have scrolled away.
        let in_view = last_lines(&(self.evidence() + &paragraphs(&[checkpoint, &rule, &mistakes])));
        let mut log_lines = diagnosis.logs.lines().skip(1);
        let are_in_view = log_lines.all(|line| in_view.contains(&without_spaces(line)));
        let logs = if are_in_view { "" } else { &diagnosis.logs };
        paragraphs(&[logs, checkpoint, &rule, &mistakes])
    }

    /// What the page shows above the run's report. A page is read from the top, and has room for whole warnings.
    pub fn clues_for_page(&self) -> String {
        let (rule, steps) = self.rule_and_steps();
        let mut mistakes = String::new();
        if let Some(ShownRun { diagnosis, .. }) = &self.run {
            mistakes.extend(diagnosis.causes.iter().map(|cause| cause.row()));
            mistakes += &diagnosis.clues;
        }
        let checkpoint = self.checkpoint.as_deref().unwrap_or_default();
        paragraphs(&[&mistakes, rule, &steps, checkpoint, &self.compiler_output, &self.advice])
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
    /// A sentence such as `The smallest run is invalid: 1 of 1 value was lost.`
    pub fn verdict(&self) -> String {
        let run = match self.search {
            Some(_) => "The smallest run".to_owned(),
            None => format!("Seed {}", self.seed),
        };
        let problem = as_clause(&self.diagnosis.problem);
        match self.diagnosis.verdict {
            None => format!("{run} has no verdict, because it did not finish."),
            Some(Verdict::Unknown) => format!("{run} is neither valid nor invalid: {problem}."),
            Some(verdict) => format!("{run} is {}: {problem}.", verdict.name()),
        }
    }

    /// The size of the smallest run. It says which faults the failure needs, even if they have scrolled away.
    pub fn describe_search(&self) -> Option<String> {
        let ShrinkResult { size, is_cut_short, reliability } = self.search.as_ref()?;
        let mut text = format!("Seed {} shrinks to {size}.", self.seed);
        if *is_cut_short {
            text += " The search was cut short, so a smaller run may exist.";
        }
        if let Some(reliability) = reliability {
            text += &format!(" {reliability}");
        }
        Some(text)
    }
}

/// Ends each text with an empty line, and omits the empty texts.
fn paragraphs(texts: &[&str]) -> String {
    let texts = texts.iter().map(|text| text.trim_end()).filter(|text| !text.is_empty());
    texts.flat_map(|text| [text, "\n\n"]).collect()
}

/// The end of a text, in a form that doesn't depend on how it was wrapped.
fn last_lines(text: &str) -> String {
    let hidden = text.lines().count().saturating_sub(VISIBLE_LINES);
    text.lines().skip(hidden).map(without_spaces).collect()
}

fn without_spaces(text: &str) -> String {
    text.split_whitespace().collect()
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
