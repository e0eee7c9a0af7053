//! One round of watching.
//!
//! For a stage, a round builds, judges one seed and shows its run, then sweeps all seeds. A program's runs take real
//! time, so its round starts with the sweep, and stops at the first failure.

use std::fs;
use std::ops::ControlFlow;
use std::time::Duration;

use serde::Serialize;
use tokio::time::Instant;
use world::checker::Verdict;
use world::error::Error;
use world::text::{counted, wrap};

use super::curriculum::{Lesson, NextChallenge};
use super::program::WatchedProgram;
use super::subject::WatchSubject;
use crate::command::child::{self, Finished};
use crate::command::stage_program::{StageProgram, read_outcomes};
use crate::output::run_info::RunInfo;
use crate::output::seed_outcome::{OVERLOAD, SeedOutcome};
use crate::output::tally::Tally;
use crate::report::REPORT;
use crate::store::Store;

/// What a round does.
#[derive(Debug, Clone, Copy)]
pub struct Round<'a> {
    /// The stage or program.
    pub subject: &'a WatchSubject,
    /// The challenge that it faces.
    pub lesson: &'a Lesson,
    /// How many seeds are swept.
    pub seeds: u64,
    /// The first of them.
    pub first: u64,
}

/// What a round has found out so far, for people.
#[derive(Debug)]
pub struct RoundOutcome {
    /// What has been found out.
    pub kind: RoundKind,
    /// A line that says it.
    pub headline: String,
    /// What the compiler said, then the story of the smallest run or what valid ones cost. May have colours.
    pub text: String,
    /// The page of the run, if there is one.
    pub report: Option<Vec<u8>>,
    /// The scenario of that run, if it is the smallest one that fails.
    pub smallest: Option<String>,
    /// The challenge that the stage can go on to.
    pub next: Option<String>,
}

/// What a round can find out. In JSON: `valid`, `invalid` or `broken`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum RoundKind {
    /// All runs are valid.
    Valid,
    /// At least one is not.
    Invalid,
    /// The nodes cannot run.
    Broken,
}

/// Follows a round.
pub trait Observer {
    /// The round does that now.
    fn doing(&self, what: &str);

    /// The stage has been built, and will run with these flags.
    async fn built(&self, flags: &[String]);

    /// A seed is judged, in a line: the first one, and the first that fails. Its report follows.
    fn judged(&self, kind: RoundKind, headline: &str);

    /// A real node has crashed. The error has the end of its log, which must not wait for the smallest run.
    fn crashed(&self, headline: &str, error: &str);

    /// There is a run to look at, while the round goes on.
    fn found(&self, outcome: &RoundOutcome);
}

impl RoundKind {
    /// That of a run, which ended like that if it is not valid.
    fn of(failing: Option<&SeedOutcome>) -> RoundKind {
        if failing.is_none() { RoundKind::Valid } else { RoundKind::Invalid }
    }
}

impl Round<'_> {
    /// Goes through the round, and gives how it ended.
    ///
    /// Fails if a program cannot be started, or a file not be read or removed.
    pub async fn run(&self, observer: &impl Observer) -> Result<RoundOutcome, Error> {
        match self.subject {
            WatchSubject::Stage(stage) => self.run_stage(stage, observer).await,
            WatchSubject::Program(program) => self.run_program(program, observer).await,
        }
    }

    async fn run_stage(
        &self,
        stage: &StageProgram,
        observer: &impl Observer,
    ) -> Result<RoundOutcome, Error> {
        observer.doing(&format!("building {}", stage.stage));
        let start = Instant::now();
        let Finished { status, stderr: warnings, .. } = stage.build().await?;
        let building = start.elapsed();
        if !status.success() {
            return Ok(RoundOutcome::broken("It does not compile.", warnings));
        }
        observer.built(&self.lesson.flags).await;
        let store = self.subject.store();
        if store.exists() {
            fs::remove_dir_all(&store).map_err(Error::path("remove", &store))?;
        }

        observer.doing(&format!("simulating seed {}", self.first));
        let mut swept = Swept::default();
        let first = match self.sweep(&mut swept, 1, Until::Failure, |_| {}).await? {
            Ok(()) => swept.first_failing.clone(),
            Err(why) => return Ok(RoundOutcome::broken("The simulation did not finish.", why)),
        };
        let built = format!("Built in {:.1} s.", building.as_secs_f64());
        let headline = format!("{} {built}", judged(self.first, first.as_ref()));
        observer.judged(RoundKind::of(first.as_ref()), &headline);
        let mut outcome = self.look_at(self.first, first.as_ref(), &warnings).await?;
        outcome.headline = headline;
        if first.as_ref().is_some_and(|first| first.is_endless) {
            // The others would be like it, and take as long.
            return Ok(outcome);
        }
        observer.found(&outcome);

        observer.doing(&format!("sweeping {}", counted(self.seeds, "seed")));
        if let Err(why) = self.sweep(&mut swept, self.seeds, Until::Failure, |_| {}).await? {
            return Ok(RoundOutcome::broken("The sweep did not finish.", why));
        }
        let Some(failing) = swept.first_failing.clone() else {
            let took = Took { building, sweeping: swept.took };
            return Ok(self.succeed(outcome, &swept, &took.to_string()));
        };
        if first.is_none() {
            observer.doing(&format!("shrinking the run of seed {}", failing.seed));
            outcome = self.look_at(failing.seed, Some(&failing), &warnings).await?;
            outcome.headline = format!("{} {built}", judged(failing.seed, Some(&failing)));
            observer.judged(outcome.kind, &outcome.headline);
            observer.found(&outcome);
            observer.doing("sweeping the other seeds");
        }
        if let Err(why) = self.sweep(&mut swept, self.seeds, Until::End, |_| {}).await? {
            return Ok(RoundOutcome::broken("The sweep did not finish.", why));
        }
        let took = Took { building, sweeping: swept.took };
        let (valid, failed) = swept.tally.counts();
        outcome.headline = not_valid(failed as usize, valid + failed, failing.seed, took);
        Ok(outcome)
    }

    async fn run_program(
        &self,
        program: &WatchedProgram,
        observer: &impl Observer,
    ) -> Result<RoundOutcome, Error> {
        if let Some(why) = program.missing() {
            return Ok(RoundOutcome::broken("The program is missing.", why));
        }
        program.clean()?;

        let seeds = counted(self.seeds, "seed");
        observer.doing(&format!("sweeping {seeds}"));
        let progress = |valid| observer.doing(&format!("sweeping {seeds}, {valid} valid so far"));
        let mut swept = Swept::default();
        if let Err(why) = self.sweep(&mut swept, self.seeds, Until::Failure, progress).await? {
            let why = why + &program.hint().unwrap_or_default();
            return Ok(RoundOutcome::broken("The program does not run.", why));
        }
        let Some(failing) = &swept.first_failing else {
            return match swept.tally.counts() {
                (_, 0) => self.show_valid_run(&swept, observer).await,
                (_, spoiled) => Ok(RoundOutcome::broken(
                    &format!(
                        "No run failed, but the machine was too busy to judge {spoiled} of {seeds}."
                    ),
                    "Close other programs, then save or rebuild the node to sweep again.\n".into(),
                )),
            };
        };
        let headline = judged(failing.seed, Some(failing));
        let crash = |error| RoundOutcome::broken(&headline, format!("{error}\n"));
        match &failing.error {
            Some(error) if failing.is_endless => return Ok(crash(error)),
            Some(error) => observer.crashed(&headline, error),
            None => {
                observer.judged(RoundKind::Invalid, &headline);
                let placeholder = "The run will appear here.".to_owned();
                observer.found(&RoundOutcome::of(RoundKind::Invalid, &headline, placeholder));
            }
        }
        observer.doing(&format!("shrinking the run of seed {}", failing.seed));
        let start = Instant::now();
        let outcome = self.look_at(failing.seed, Some(failing), "").await?;
        if let Some(error) = failing.error.as_ref().filter(|_| outcome.smallest.is_none()) {
            // A real run may not crash again.
            return Ok(crash(error));
        }
        let took = match outcome.smallest {
            Some(_) => format!(" Shrunk in {:.0} s.", start.elapsed().as_secs_f64()),
            None => String::new(),
        };
        Ok(RoundOutcome { headline: headline + &took, ..outcome })
    }

    /// Ends a program's round after a valid sweep, which has stored no run.
    async fn show_valid_run(
        &self,
        swept: &Swept,
        observer: &impl Observer,
    ) -> Result<RoundOutcome, Error> {
        let (seed, took) = (self.first, format!("Swept in {:.0} s.", swept.took.as_secs_f64()));
        observer.found(&self.succeed(
            RoundOutcome::of(RoundKind::Valid, "", String::new()),
            swept,
            &took,
        ));
        observer.doing(&format!("all valid; running seed {seed} again for its report"));
        let outcome = self.look_at(seed, None, "").await?;
        if outcome.kind == RoundKind::Valid {
            return Ok(self.succeed(outcome, swept, &took));
        }
        let headline = format!("Seed {seed} was valid in the sweep, but not when it ran again.");
        Ok(RoundOutcome { headline, ..outcome })
    }

    /// Continues a sweep, up to as many seeds in all, and tells `progress` how many are valid. Gives what the sweep
    /// printed if it did not end well.
    async fn sweep(
        &self,
        swept: &mut Swept,
        seeds: u64,
        until: Until,
        progress: impl Fn(u64),
    ) -> Result<Result<(), String>, Error> {
        let is_enough = |swept: &Swept| {
            swept.tally.says_enough() || until == Until::Failure && swept.first_failing.is_some()
        };
        let (valid, failed) = swept.tally.counts();
        let (done, start) = (valid + failed, Instant::now());
        if done == seeds || is_enough(swept) {
            return Ok(Ok(()));
        }
        let next = ["--seed".to_owned(), self.first.saturating_add(done).to_string()];
        let flags = [&self.lesson.flags[..], &next].concat();
        let command = |flags: &[String]| self.subject.command("outcomes", flags);
        let ended = read_outcomes(command, &flags, seeds - done, |outcome| {
            let is_spoiled = outcome.failure.as_deref() == Some(OVERLOAD);
            if !outcome.is_valid() && !is_spoiled && swept.first_failing.is_none() {
                swept.first_failing = Some(outcome.clone());
            }
            swept.tally.add(outcome);
            progress(swept.tally.counts().0);
            if is_enough(swept) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        let ended = ended.await;
        swept.took += start.elapsed();
        ended
    }

    /// Stores the run of a seed to look at or, if it fails in a way that a smaller one can, the smallest one
    /// that fails like it. `failing` is how it ended if it is not valid.
    async fn look_at(
        &self,
        seed: u64,
        failing: Option<&SeedOutcome>,
        warnings: &str,
    ) -> Result<RoundOutcome, Error> {
        let is_whole = |failing: &SeedOutcome| {
            let is_unknown = failing.verdict == Some(Verdict::Unknown);
            is_unknown || failing.is_endless || !failing.missed.is_empty()
        };
        let command = if failing.is_none_or(is_whole) { "test" } else { "shrink" };
        let mut arguments = self.lesson.flags.clone();
        let store = self.subject.store();
        arguments.extend(
            ["--seed", &seed.to_string(), "--store", &store.to_string_lossy()].map(str::to_owned),
        );
        let finished = child::run(&mut self.subject.command(command, &arguments)).await?;
        let run = Store::folder(&store.join("latest"));
        // Real processes may fail on a seed that was valid before. An unknown verdict is probably due to load.
        let fails_now = matches!(self.subject, WatchSubject::Program(_))
            && !matches!(verdict(&finished), Some(Verdict::Valid | Verdict::Unknown));
        let is_valid = failing.is_none() && !fails_now;
        let story = match is_valid {
            true => RunInfo::read(&run).map(|run| in_lines(&run.caveats)).unwrap_or_default(),
            false => story(&finished),
        };
        let report = run.has(REPORT).then(|| fs::read(run.path().join(REPORT)));
        let scenario = fs::read_to_string(run.path().join("scenario.toml")).ok();
        Ok(RoundOutcome {
            kind: if is_valid { RoundKind::Valid } else { RoundKind::Invalid },
            headline: String::new(),
            text: format!("{warnings}{story}"),
            report: report.transpose().map_err(Error::path("read", run.path().join(REPORT)))?,
            smallest: scenario.filter(|_| command == "shrink"),
            next: None,
        })
    }

    /// Completes the outcome of a round whose runs are all valid. `took` says how long it took.
    fn succeed(&self, outcome: RoundOutcome, swept: &Swept, took: &str) -> RoundOutcome {
        let next = self.lesson.next.as_ref().filter(|next| next.command.is_none());
        RoundOutcome {
            headline: format!("{} {took}", self.success()),
            text: outcome.text + &swept.tally.costs(),
            next: next.map(|next| next.name.clone()),
            ..outcome
        }
    }

    /// What it means that all runs are valid.
    fn success(&self) -> String {
        let Some(challenge) = &self.lesson.challenge else {
            let runs = if self.seeds == 1 { "The run is valid" } else { "All runs are valid" };
            return format!("{runs}: {}.", counted(self.seeds, "seed"));
        };
        let (stage, seeds) = (&self.subject.name(), counted(self.seeds, "seed"));
        let challenge = if challenge == stage { "its challenge" } else { challenge };
        let next = match &self.lesson.next {
            None => String::new(),
            Some(NextChallenge { name, command: None }) => format!(" Next: {name}."),
            Some(NextChallenge { name, command: Some(command) }) => {
                let other = if matches!(self.subject, WatchSubject::Stage(_)) {
                    "stage"
                } else {
                    "workload"
                };
                format!(" Next: {name}, with another {other} ({command}).")
            }
        };
        format!("{stage} meets {challenge} with {seeds}.{next}")
    }
}

/// How far a sweep goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Until {
    /// To the first run that is not valid, which is shown before the others are counted.
    Failure,
    End,
}

/// What a sweep has come to.
#[derive(Debug, Default)]
struct Swept {
    tally: Tally,
    first_failing: Option<SeedOutcome>,
    took: Duration,
}

/// How the run of a seed ended: `Seed 1 is invalid: 16 of 110 values lost.`
fn judged(seed: u64, failing: Option<&SeedOutcome>) -> String {
    let ended = match failing.map(|failing| (failing.verdict, failing.reason())) {
        None => "is valid".to_owned(),
        Some((Some(verdict), reason)) => format!("is {}: {reason}", verdict.name()),
        Some((None, reason)) => format!("has no verdict: {reason}"),
    };
    format!("Seed {seed} {ended}.")
}

/// The verdict of a `test` or `shrink` command, from its exit status.
fn verdict(command: &Finished) -> Option<Verdict> {
    Verdict::of_exit_status(command.status.code()?.try_into().ok()?)
}

/// What the run that is shown says. One without a verdict has no summary: it says on stderr what went wrong.
fn story(shown: &Finished) -> String {
    let Finished { stdout, stderr, .. } = shown;
    let stdout = stdout.trim_start_matches('\n');
    if verdict(shown).is_some() {
        return stdout.to_owned();
    }
    // Before the first empty line is what the run was.
    let why = stderr.split_once("\n\n").map_or(stderr.as_str(), |(_, why)| why);
    format!("{stdout}{why}")
}

/// Each caveat as lines, with an empty one after it.
fn in_lines(caveats: &[String]) -> String {
    caveats.iter().map(|caveat| wrap("", "", caveat) + "\n").collect()
}

/// The headline of a sweep of `seeds` in which `failed` runs are not valid, the first of them with seed `first`.
pub fn not_valid(failed: usize, seeds: u64, first: u64, took: Took) -> String {
    let are = if failed == 1 { "is" } else { "are" };
    let runs = counted(seeds, "run");
    format!("{failed} of {runs} {are} not valid; the first is seed {first}. {took}")
}

impl RoundOutcome {
    /// That of nodes that cannot run.
    pub fn broken(headline: &str, text: String) -> RoundOutcome {
        RoundOutcome::of(RoundKind::Broken, headline, text)
    }

    /// An outcome without a run.
    fn of(kind: RoundKind, headline: &str, text: String) -> RoundOutcome {
        let headline = headline.to_owned();
        RoundOutcome { kind, headline, text, report: None, smallest: None, next: None }
    }
}

/// How long the parts of a round took.
#[derive(Debug, Clone, Copy)]
pub struct Took {
    /// The build.
    pub building: Duration,
    /// The sweep.
    pub sweeping: Duration,
}

/// `Built in 1.2 s, swept in 0.9 s.`
impl std::fmt::Display for Took {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [building, sweeping] =
            [self.building, self.sweeping].map(|duration| duration.as_secs_f64());
        write!(f, "Built in {building:.1} s, swept in {sweeping:.1} s.")
    }
}
