//! What the record of one failing run says about the server's mistake, without the run's statistics.

use common::ErrorCode;
use serde::{Deserialize, Serialize};
use world::checker::{Finding, Verdict};
use world::record::history::{Failure, History};
use world::text::{cut, escape_control, wrap};
use world::workload::{Explanation, Paragraph, Results};

use crate::output::rows::Rows;
use crate::output::run_info::RunOutcome;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::summary::mistake_entries;
use crate::report::page::verdict::{VerdictWords, points};
use crate::report::story::{is_small, story_of};
use crate::report::violation::crash;
use crate::run::FinishedRun;
use crate::run::rejections::Rejections;
use crate::simulation::warnings::unnoticed_mistakes;

/// A run with more messages than this gets no story.
const MAX_MESSAGES: u64 = 100_000;

const MAX_ERROR_CHARS: usize = 200;

/// Each text but `problem` consists of whole lines, and may be empty.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Diagnosis {
    /// `None` if the run did not finish.
    pub verdict: Option<Verdict>,
    /// The reason for the verdict, such as `1 of 1 value was lost`.
    pub problem: String,
    /// The run's events.
    pub story: String,
    /// Why the events break a guarantee, or the error that ended the run.
    pub why: String,
    /// What else went wrong, such as missed targets and bad replies.
    pub clues: String,
    /// Mistakes that make any guess at the cause needless, such as a panic.
    pub causes: Vec<Cause>,
    /// A heading, and some of the lines that the nodes have printed.
    pub logs: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Cause {
    label: String,
    /// What the node has logged or replied.
    pub quote: String,
}

impl Cause {
    fn new(label: &str, quote: String) -> Cause {
        Cause { label: label.to_owned(), quote }
    }

    /// The cause as a row of a summary.
    pub fn row(&self) -> String {
        let mut rows = Rows::default();
        rows.add(&self.label, &self.quote);
        rows.to_string()
    }
}

impl Diagnosis {
    /// Diagnoses a run that has just ended. A stored run won't do, because the story needs the nodes' activity.
    pub fn of(run: &FinishedRun, explanation: &Explanation) -> Diagnosis {
        let info = &run.info;
        let results = run.results.as_ref();
        let rejections = Rejections::of(run);

        let [invalid_output, _, rejected] = unnoticed_mistakes(info, &[], &rejections);
        let mut clues: String = info.caveats.iter().map(|caveat| wrap("", "", caveat)).collect();
        clues.extend([results.map(mistake_entries).unwrap_or_default(), invalid_output, rejected]);

        let why = match (&info.outcome, explanation.paragraphs(&info.partitions).next()) {
            (RunOutcome::NoVerdict(error), _) => format!("{}\n", escape_control(error)),
            (_, Some(paragraph)) => paragraph_lines(&paragraph),
            (_, None) => results.map(failed_check).unwrap_or_default(),
        };
        Diagnosis {
            verdict: results.map(|results| results.verdict),
            problem: problem(run),
            story: useful_story(run).unwrap_or_default(),
            why,
            clues,
            logs: String::new(),
            causes: unsupported_request(&run.history).into_iter().chain(first_panic(run)).collect(),
        }
    }

    /// What a sweep knows about a run that isn't executed again.
    pub fn of_outcome(outcome: &SeedOutcome) -> Diagnosis {
        let error = outcome.error.as_ref().map(|error| format!("{}\n", escape_control(error)));
        Diagnosis {
            verdict: outcome.verdict,
            problem: outcome.reason(),
            why: error.unwrap_or_default(),
            ..Diagnosis::default()
        }
    }

    /// Whether the record shows why the run failed. The error that ended a run always does.
    pub fn has_cause(&self) -> bool {
        self.verdict.is_none() || !self.causes.is_empty()
    }

    /// The lines that show the cause, if the record has it.
    pub fn cause_lines(&self) -> String {
        match self.verdict {
            None => self.why.clone(),
            Some(_) => self.causes.iter().map(Cause::row).collect(),
        }
    }
}

fn has_only_missed_targets(run: &FinishedRun) -> bool {
    run.results.as_ref().and_then(Results::deciding_finding) == Some(Finding::MISSED_TARGETS)
}

fn problem(run: &FinishedRun) -> String {
    if has_only_missed_targets(run) {
        // The clues have the figures.
        return "A target was missed".to_owned();
    }
    let first = run.results.as_ref().and_then(|results| points(results).into_iter().next());
    first.unwrap_or_else(|| VerdictWords::new(&run.info, run.results.as_ref()).headline)
}

/// The run's story, unless single events can't explain the failure.
fn useful_story(run: &FinishedRun) -> Option<String> {
    let is_about_events = match &run.results {
        Some(_) => is_small(run) || !has_only_missed_targets(run),
        None => crash(&run.info).is_some(),
    };
    if !is_about_events || run.info.traffic.all.messages > MAX_MESSAGES {
        return None;
    }
    Some(story_of(run).ok()?.with_omissions_first())
}

fn paragraph_lines(paragraph: &Paragraph) -> String {
    let mut text = wrap("", "  ", &paragraph.heading);
    text.extend(paragraph.lines.iter().map(|line| wrap("  ", "    ", line)));
    if let Some(grid) = &paragraph.grid {
        text.extend(grid.to_string().lines().map(|line| format!("    {line}\n")));
    }
    text
}

/// The workload's rows of the summary, for a check that has failed without an explanation.
fn failed_check(results: &Results) -> String {
    let mut rows = Rows::default();
    if results.workload.verdict() != Verdict::Valid {
        for (label, words) in results.workload.rows(&results.stats) {
            rows.add(label, words);
        }
    }
    rows.to_string()
}

/// The first client request that a node didn't know, or couldn't parse.
fn unsupported_request(history: &History) -> Option<Cause> {
    history.events().iter().find_map(|event| {
        let failure = event.failure.as_ref()?;
        let Failure::Reply { code, .. } = failure else { return None };
        let label = match ErrorCode::deserialize(code).ok()? {
            ErrorCode::NotSupported => "Unsupported",
            ErrorCode::MalformedRequest => "Not parsed",
            _ => return None,
        };
        Some(Cause::new(label, cut(failure.in_words(), MAX_ERROR_CHARS)))
    })
}

/// The first panic or exception that a node has survived. A fatal one is part of the run's error.
fn first_panic(run: &FinishedRun) -> Option<Cause> {
    let panic = run.info.panics.first().filter(|_| crash(&run.info).is_none())?;
    Some(Cause::new("In the log", panic.clone()))
}
