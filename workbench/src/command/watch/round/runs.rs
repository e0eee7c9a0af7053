//! Runs or shrinks a single seed, to diagnose it and to store its report. A sweep keeps only each run's outcome.

use std::fs;
use std::future::ready;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::pin::{Pin, pin};

use tokio::sync::mpsc::unbounded_channel;
use world::error::Error;
use world::text::wrap;

use super::Round;
use crate::assessment::Diagnosis;
use crate::command::shared::status_line::status_message;
use crate::command::subprocess::child::{self, Finished};
use crate::command::subprocess::stage_program::from_seed;
use crate::command::subprocess::updates::{self, ShrinkResult, Update};
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};
use crate::output::run_info::RunInfo;
use crate::report::REPORT;
use crate::run::rejections::Rejections;
use crate::simulation::warnings::unnoticed_mistakes;
use crate::store::Store;

/// A `test` or `shrink` command that has judged its run, but may still be drawing the report. Dropping this kills it.
pub(super) struct SeedRerun<'a> {
    pub warnings: Vec<String>,
    pub search: Option<ShrinkResult>,
    /// `None` if the run is valid, or if the command has failed.
    pub diagnosis: Option<Diagnosis>,
    backtrace: String,
    pub exit: Pin<Box<dyn Future<Output = Result<Finished, Error>> + 'a>>,
}

impl SeedRerun<'_> {
    fn add(&mut self, update: Update) {
        match update {
            Update::Warned(warning) => self.warnings.push(warning),
            Update::Running(_) => {}
            Update::Shrunk(search) => self.search = Some(search),
            Update::Panicked(frames) => self.backtrace = frames,
            Update::Diagnosed(mut diagnosis) => {
                diagnosis.clues += &self.backtrace;
                self.diagnosis = Some(diagnosis);
            }
        }
    }

    /// Why the command has not diagnosed a run that failed in the sweep.
    pub async fn why_undiagnosed(self) -> Result<String, Error> {
        let Finished { status, stderr, .. } = self.exit.await?;
        if status.success() {
            return Ok("it was valid when it ran again".to_owned());
        }
        Ok(stderr.lines().last().map_or(status.to_string(), str::to_owned))
    }
}

impl<O: Observer> Round<'_, O> {
    pub(super) async fn rerun(&self, flags: &[String], seed: u64) -> Result<SeedRerun<'_>, Error> {
        self.observer.doing(&format!("running seed {seed} again for its report"));
        self.start("test", from_seed(flags, seed)).await
    }

    /// After Ctrl-C, the result is the smallest run so far.
    pub(super) async fn shrink(&self, flags: &[String], seed: u64) -> Result<SeedRerun<'_>, Error> {
        self.observer.doing(&format!("shrinking seed {seed}"));
        let flags = [from_seed(flags, seed), self.jobs.words()].concat();
        self.interruption.set_shrinking(true);
        let shrunk = self.start("shrink", flags).await;
        self.interruption.set_shrinking(false);
        shrunk
    }

    /// Starts a command, and shows its progress until it has diagnosed its run or has exited.
    async fn start(&self, name: &str, mut flags: Vec<String>) -> Result<SeedRerun<'_>, Error> {
        // If the command stores no run, an earlier run must not be mistaken for its result.
        let _ = fs::remove_file(self.latest());
        flags.extend(["--store".to_owned(), self.subject.store().to_string_lossy().into_owned()]);
        let mut command = self.subject.command(name, &flags);
        updates::request(&mut command);

        let (sender, mut received) = unbounded_channel();
        let mut forward = move |line: &str| {
            if let Some(update) = Update::read(line) {
                let _ = sender.send(update);
            }
            ControlFlow::Continue(())
        };
        let mut show = |line: &str| {
            if let Some(doing) = status_message(line) {
                self.observer.doing(doing);
            }
        };
        let exit = Box::pin(async move {
            let interrupt = pin!(self.interruption.requested());
            child::run_observed(&mut command, &[], &mut forward, &mut show, interrupt).await
        });

        let mut rerun = SeedRerun {
            warnings: vec![],
            search: None,
            diagnosis: None,
            backtrace: String::new(),
            exit,
        };
        while rerun.diagnosis.is_none() {
            tokio::select! {
                biased;
                update = received.recv() => match update {
                    Some(update) => rerun.add(update),
                    None => break,
                },
                finished = &mut rerun.exit => rerun.exit = Box::pin(ready(finished)),
            }
        }
        Ok(rerun)
    }

    /// The folder of the run that was stored last.
    pub(super) fn latest(&self) -> PathBuf {
        self.subject.store().join("latest")
    }

    /// Waits until the command has exited, and returns its run's report, if it has one.
    pub(super) async fn report(&self, rerun: SeedRerun<'_>) -> Result<Option<Vec<u8>>, Error> {
        self.observer.doing("drawing the report");
        rerun.exit.await?;
        let path = self.latest().join(REPORT);
        path.exists().then(|| fs::read(&path).map_err(Error::path("read", &path))).transpose()
    }

    /// An outcome with the report of a seed that was valid in the sweep. The caller adds the headline.
    pub(super) async fn valid_run(&self, rerun: SeedRerun<'_>) -> Result<RoundOutcome, Error> {
        let backtrace = rerun.backtrace.clone();
        let report = self.report(rerun).await?;
        let text = remarks(&Store::folder(&self.latest())) + &backtrace;
        Ok(RoundOutcome { report, ..RoundOutcome::of(RoundKind::PASSED, "", text) })
    }
}

/// What the author should know about a valid run, such as a panic that no check noticed.
fn remarks(store: &Store) -> String {
    let Ok(info) = RunInfo::read(store) else { return String::new() };
    let rejections = Rejections::serde_errors(store, &info.nodes);
    let mut text = unnoticed_mistakes(&info, &info.panics, &rejections).concat();
    text.extend(info.caveats.iter().map(|caveat| wrap("", "", caveat) + "\n"));
    if info.nodes.iter().any(|node| store.bytes(&format!("node-logs/{node}.log")) > 0) {
        text +=
            &format!("The nodes' logs are on the page, and in {}\n", store.node_logs().display());
    }
    text
}
