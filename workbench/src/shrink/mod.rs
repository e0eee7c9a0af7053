//! Shrinking: reduces a failing run to the smallest one it can find that fails in the same way.
//!
//! The run's operations and faults are first written out as an editable scenario. A scenario with its flags and seed is
//! a *case*. Each attempt removes or simplifies something in the case, and simulates the result in virtual time. The
//! change is kept only if the run still has the same [`FailureKind`], so the result is always a run that was seen to
//! fail. The kind of failure can change in just two situations: see [`Shrunk::failure`]. The `symptoms` module
//! rejects runs that have the same kind of failure for another reason.
//!
//! The first attempts are the coarsest: they keep only the operations involved in a violation, or remove a whole kind
//! of fault, a period of the run, or a node. Then single operations, faults and slow messages are removed by delta
//! debugging: try a part of the list, then the list without a part, and use smaller parts when neither fails. Suppose
//! that a bug needs operations 2 and 4 out of eight. These runs still fail, so each is kept in turn:
//!
//! ```text
//! 1 2 3 4 5 6 7 8   the original run
//! 1 2 3 4           its first half
//!   2 3 4           each smaller part passes, so remove one operation at a time
//!   2   4           both are needed: done
//! ```
//!
//! Other *passes* (kinds of simplification) remove nodes, and simplify arguments, partitions, latencies and times. The
//! `passes` module defines their order. Where possible, random losses, duplicates and latencies are first replaced by
//! explicit faults of single messages, so that those faults can be removed one by one too.
//!
//! The result is a local minimum at best. [`MAX_RUNS`] and [`MAX_MESSAGES`] limit work, not time, so the result doesn't
//! depend on the machine's speed, unless the caller stops the search. A run that only missed a performance target is
//! not shrunk, because targets apply to a whole run.
//!
//! Real processes are too slow to try one candidate at a time. For them, `parallel` runs the candidates of many passes
//! at once.
//!
//! The algorithm in `minimize` is `ddmin`, from Zeller and Hildebrandt, "Simplifying and Isolating
//! Failure-Inducing Input" (IEEE Transactions on Software Engineering, 2002).

mod case;
mod evidence;
mod failure;
mod judge;
mod liveness;
mod minimize;
#[cfg(unix)]
pub(crate) mod parallel;
mod passes;
mod search;
mod simulator;
mod symptoms;
mod violation;

pub use case::Case;
pub use failure::FailureKind;
use runner::cluster::tasks::Program;
use world::checker::{Finding, Verdict};
use world::error::Error;
use world::text::counted;
use world::time::Time;
use world::workload::{Paragraph, WorkloadResults};

use self::judge::Attempt;
use self::search::Search;
use self::simulator::{Simulator, attempt};
use crate::options::Options;
use crate::output::tally::SmallestRun;
use crate::report::story::abridge::{Part, abridge};
pub use crate::report::story::story;
use crate::report::story::story_of;
use crate::run::rejections::Rejections;
use crate::run::{FinishedRun, check_scenario};
use crate::simulation::judge_run;
use crate::simulation::outcome::{Isolation, outcome};

/// The maximum number of runs that a search tries.
pub const MAX_RUNS: usize = 2_000;

const MISSED_TARGETS: FailureKind = FailureKind::Found(Finding::MISSED_TARGETS);

/// The work budget of a search, in messages. It limits work instead of time, so that a busy machine finds the same run.
/// If a node runs in its own process, each switch to that process counts as several messages.
pub const MAX_MESSAGES: u64 = 10_000_000;

/// The longest scenario that is printed in full, in lines.
const MAX_SCENARIO_LINES: usize = 40;

/// The smallest run that was found.
#[derive(Debug, Clone)]
pub struct Shrunk {
    /// The flags, seed and scenario of the run.
    pub case: Case,
    /// How the run fails. The original run failed in the same way, with two exceptions. If a reconfiguration stalled,
    /// the shrinker tries to remove it. If the cluster still gets stuck, the failure becomes a failed liveness check.
    /// And a violation in the race `late-request` may be replaced by another violation that a short run can show.
    pub failure: FailureKind,
    /// A description of the original run's size.
    pub from: String,
    /// How many runs were tried.
    pub runs: usize,
    /// Whether the search reached a limit or was stopped by its caller, so that a smaller run may exist.
    pub is_cut_short: bool,
}

impl Shrunk {
    /// Whether the run was left unshrunk because it only missed a target. Targets apply to a whole run.
    pub(crate) fn is_whole(&self) -> bool {
        self.failure == MISSED_TARGETS
    }

    /// Returns the options of the smallest run, given the `options` and `seed` of the original run. In the result,
    /// `reproduced_by` is a command that shrinks the original run again.
    ///
    /// Fails if the shrunk scenario cannot be parsed, which would be a bug.
    pub fn options(&self, options: &Options, seed: u64) -> Result<Options, Error> {
        if self.is_whole() {
            return Ok(Options { seed: Some(seed), ..options.clone() });
        }
        let mut small = self.case.as_options()?;
        small.reproduced_by = Some(options.shrink_command(seed));
        small.shrunk_from = Some(seed);
        small.store = options.store.clone();
        Ok(small)
    }

    /// Summarises the smallest run, even if a smaller one may exist.
    pub fn summarize(&self, run: &FinishedRun) -> SmallestRun {
        let explanation = run.explain().unwrap_or_default();
        let mut why = explanation.paragraphs(&run.info.partitions).next();
        if let Some(Paragraph { lines, .. }) = &mut why {
            lines.extend(Rejections::of(run).sentences());
        }
        // Always mention a panic, because it is the likeliest cause, even if the failure has no explanation.
        if let Some(panic) = run.info.panics.first() {
            why.get_or_insert_with(|| Paragraph::new("In the log".into(), Time::ZERO))
                .line(panic.to_string());
        }
        SmallestRun { size: self.case.size(), why }
    }

    pub(crate) fn cut_short_note(&self) -> Option<&'static str> {
        self.is_cut_short.then_some("The search was cut short, so a smaller run may exist.")
    }

    /// Formats the cost of the search: `232 runs, 4.0 s`.
    pub fn effort(&self, seconds: f64) -> String {
        format!("{}, {seconds:.1} s", counted(self.runs, "run"))
    }

    /// The first lines of the description: the failure, the sizes before and after shrinking, and the `effort`.
    pub(crate) fn headline(&self, effort: &str, run: Option<&FinishedRun>) -> String {
        let Shrunk { case, failure, from, .. } = self;
        let statement = run.and_then(|run| self.custom_statement(run));
        let failure = statement.unwrap_or_else(|| failure.to_string());
        if self.is_whole() {
            return format!(
                "{failure}: {from}\n  Targets apply to a whole run, so this run is not shrunk.\n\n"
            );
        }
        let note = self.cut_short_note().map(|note| format!("  {note}\n")).unwrap_or_default();
        format!("{failure}: {from}\n  -> {}; {effort}\n{note}", case.size())
    }

    /// What a custom workload's checker says about the smallest `run`, if that checker found the failure. Its findings
    /// have general names, such as `violation`.
    fn custom_statement(&self, run: &FinishedRun) -> Option<String> {
        let FailureKind::Found(finding) = self.failure else { return None };
        let judgement = run.history.judgement()?;
        judgement.statement().filter(|_| judgement.findings().contains(&finding))
    }

    /// The output of `make shrink`: the smallest `run`'s size, timeline and scenario, and the `effort` of the search.
    pub fn describe(&self, effort: &str, run: Option<&FinishedRun>) -> String {
        let mut text = self.headline(effort, run);
        if self.is_whole() {
            return text;
        }
        if let Some(run) = run
            && let Ok(story) = story_of(run)
        {
            text += &format!("\nWhat happens\n{story}");
        }
        // Only a run with a verdict stores its scenario.
        let is_stored = run.is_some_and(|run| run.results.is_some());
        text + &self.scenario_in_words(is_stored)
    }

    /// Formats the scenario under a heading. A long scenario is abridged if the full text is stored with the run.
    fn scenario_in_words(&self, is_stored: bool) -> String {
        let file = self.case.render();
        let lines: Vec<&str> = file.lines().collect();
        let is_abridged = is_stored && lines.len() > MAX_SCENARIO_LINES;
        let max = if is_abridged { MAX_SCENARIO_LINES / 2 } else { lines.len() };
        let mut text = "\nThe scenario".to_owned();
        if is_abridged {
            let path = self.case.options.store.join("latest/scenario.toml");
            text += &format!(", abridged from {}", path.display());
        }
        for part in abridge(&lines, max, |line| !line.contains(" op = ")) {
            text += &match part {
                Part::Line(&"") => "\n".to_owned(),
                Part::Line(line) => format!("\n  {line}"),
                Part::Gap(count) => format!("\n    … {}", counted(count, "more line")),
            };
        }
        text + "\n\n"
    }
}

/// How much work a search may do. The limits don't depend on the machine's speed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effort {
    /// For a search that the user has asked for.
    Full,
    /// For `watch`, whose user is waiting. A tenth of the message budget takes a few seconds, and shrinks most failures fully.
    Interactive,
    /// Allows a third of the message budget, and limits the total number of operations. Used for searches that start
    /// automatically.
    Brief,
}

/// Shrinks a failing run. A run that only missed a performance target is left as it is.
///
/// Before each attempt, `should_continue` is called with the result so far. It can return false to end the search.
///
/// Returns an error if the run has no failure to shrink, or cannot be started.
pub fn shrink(
    effort: Effort,
    program: &Program,
    options: &Options,
    seed: u64,
    mut should_continue: impl FnMut(&Shrunk) -> bool,
) -> Result<Shrunk, Error> {
    let (max_work, max_operations) = match effort {
        Effort::Full => (MAX_MESSAGES, usize::MAX),
        Effort::Interactive => (MAX_MESSAGES / 10, 1_000_000),
        Effort::Brief => (MAX_MESSAGES / 3, 100_000),
    };
    let case = Case::of_seed(options, seed)?;
    let (failure, symptoms, first) = match attempt(program, &case, &[], &mut 0) {
        Attempt::Failed(failure, symptoms, recording) => (failure, symptoms, recording),
        Attempt::Passed(verdict) => {
            let seeded = judge_run(program.clone(), options, seed)?;
            let is_statistical =
                FailureKind::of(&seeded.results).is_some_and(FailureKind::is_statistical);
            if is_statistical {
                return Err(Error::TooFewSuccesses);
            }
            let verdict = Verdict::merge([verdict, seeded.results.verdict]);
            return Err(Error::Usage(not_failing(verdict)));
        }
        Attempt::NoVerdict(error) => return Err(error),
    };
    if let FailureKind::Found(_) = failure {
        let checked = Ok(check_scenario(&first, &case.options));
        outcome(program, options, seed, checked, Isolation::Sample)?;
    }
    let from = case.size();
    if failure == MISSED_TARGETS {
        return Ok(Shrunk { case, failure, from, runs: 1, is_cut_short: false });
    }
    let case = case.demanding_only(failure);
    let origin =
        |now| if now == failure { from.clone() } else { format!("{from} (originally {failure})") };
    let mut so_far =
        Shrunk { case: case.clone(), failure, from: from.clone(), runs: 1, is_cut_short: true };
    let mut should_continue = |best: &Case, failure, runs| {
        // Copying a long case can take longer than running a short candidate.
        if so_far.case != *best {
            (so_far.case, so_far.failure, so_far.from) = (best.clone(), failure, origin(failure));
        }
        so_far.runs = runs;
        should_continue(&so_far)
    };
    let judge = Simulator::new(program, symptoms, max_work, max_operations, &mut should_continue);
    let mut search = Search::new(judge, case, failure);
    let is_cut_short = search.run(&first).is_err();
    let Search { best: case, failure, runs, .. } = search;
    Ok(Shrunk { case, failure, from: origin(failure), runs, is_cut_short })
}

fn not_failing(verdict: Verdict) -> String {
    let is = if verdict == Verdict::Unknown { "neither valid nor invalid" } else { "valid" };
    format!("this run is {is}, so there is nothing to shrink: use a sweep to find a failing seed")
}
