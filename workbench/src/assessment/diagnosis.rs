//! What the record of one failing run says about the server's mistake, without the run's statistics.

use runner::cluster::failure::panicked;
use serde::{Deserialize, Serialize};
use world::checker::{Finding, Verdict};
use world::record::judgement::{Judgement, ObjectionKind};
use world::text::{escape_control, wrap};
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

/// Each text but `problem` consists of whole lines, and may be empty.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Diagnosis {
    /// `None` if the run did not finish.
    pub verdict: Option<Verdict>,
    /// The reason for the verdict, such as `value 0 was lost`.
    pub problem: String,
    /// The run's events.
    pub story: String,
    /// Why the events break a guarantee, or the error that ended the run.
    pub why: String,
    /// What else went wrong, such as missed targets, bad replies and panics.
    pub clues: String,
    /// A heading, and some of the lines that the nodes have printed. Empty if the story has them.
    pub logs: String,
}

impl Diagnosis {
    /// Diagnoses a run that has just ended. A stored run won't do, because the story needs the nodes' activity.
    pub fn of(run: &FinishedRun, explanation: &Explanation) -> Diagnosis {
        let info = &run.info;
        let results = run.results.as_ref();
        let rejections = Rejections::of(run);

        let paragraph = explanation.paragraphs(&info.partitions).next();
        let why = match (&info.outcome, &paragraph) {
            (RunOutcome::NoVerdict(error), _) => format!("{}\n", escape_control(error)),
            (_, Some(paragraph)) => paragraph.wrapped().trim_start().to_owned(),
            (_, None) => results.map(failed_check).unwrap_or_default(),
        };

        // A panic that has ended the run is part of the run's error.
        let is_quoted = crash(info).is_some() || results.is_none() && panicked(&why).is_some();
        let panics = if is_quoted { &[][..] } else { &info.panics };
        let mut clues: String = info.caveats.iter().map(|caveat| wrap("", "", caveat)).collect();
        clues.extend(results.map(mistake_entries));
        clues.extend(unnoticed_mistakes(info, panics, &rejections));

        Diagnosis {
            verdict: results.map(|results| results.verdict),
            problem: paragraph.map_or_else(|| first_problem(run), |first| statement(run, &first)),
            story: useful_story(run).unwrap_or_default(),
            why,
            clues,
            logs: String::new(),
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
}

fn has_only_missed_targets(run: &FinishedRun) -> bool {
    run.results.as_ref().and_then(Results::deciding_finding) == Some(Finding::MISSED_TARGETS)
}

/// What the `paragraph` that explains a violation says has gone wrong.
fn statement(run: &FinishedRun, paragraph: &Paragraph) -> String {
    let Some(rejection) = run.history.judgement().and_then(Judgement::rejection) else {
        return paragraph.problem().to_owned();
    };
    // The heading of a custom workload's paragraph doesn't say what its checker has found.
    match rejection.message.lines().next() {
        Some(line) if rejection.kind == ObjectionKind::Violation => line.to_owned(),
        _ => first_problem(run),
    }
}

fn first_problem(run: &FinishedRun) -> String {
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
    story_of(run).ok()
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
