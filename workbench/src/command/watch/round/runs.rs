//! Runs a single seed again, to store its report. A sweep keeps only each run's outcome.

use std::fs;

use world::checker::Verdict;
use world::error::Error;
use world::text::wrap;

use super::Round;
use crate::command::shrinking::RUN_AGAIN;
use crate::command::status_line::status_message;
use crate::command::subprocess::child::{self, Finished};
use crate::command::subprocess::stage_program::from_seed;
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};
use crate::command::watch::subject::WatchSubject;
use crate::output::run_info::RunInfo;
use crate::report::REPORT;
use crate::run::rejections::Rejections;
use crate::simulation::warnings::unnoticed_mistakes;
use crate::store::Store;

impl<O: Observer> Round<'_, O> {
    /// Reruns a seed that failed with these flags.
    pub(super) async fn rerun_failing(
        &self,
        flags: &[String],
        seed: u64,
    ) -> Result<RoundOutcome, Error> {
        let finished = self.rerun(flags, seed).await?;
        self.read_run(RoundKind::Invalid, story(&finished))
    }

    /// Reruns a seed that was valid in the sweep.
    pub(super) async fn rerun_valid(&self, seed: u64) -> Result<RoundOutcome, Error> {
        let finished = self.rerun(self.flags(), seed).await?;
        // Real processes may fail on a seed that was valid before. An unknown verdict doesn't count as a failure,
        // because a busy machine is the likely cause.
        let is_real = matches!(self.subject, WatchSubject::Program(_));
        if is_real && !matches!(verdict(&finished), Some(Verdict::Valid | Verdict::Unknown)) {
            return self.read_run(RoundKind::Invalid, story(&finished));
        }
        let store = Store::folder(&self.subject.store().join("latest"));
        self.read_run(RoundKind::Valid, remarks(&store))
    }

    async fn rerun(&self, flags: &[String], seed: u64) -> Result<Finished, Error> {
        self.observer.doing(&format!("running seed {seed} again for its report"));
        child::run(&mut self.subject.command("test", &self.flags_of_run(flags, seed))).await
    }

    /// An outcome with the latest run's report. The caller adds the headline.
    pub(super) fn read_run(&self, kind: RoundKind, text: String) -> Result<RoundOutcome, Error> {
        let path = self.subject.store().join("latest").join(REPORT);
        let report = path.exists().then(|| fs::read(&path).map_err(Error::path("read", &path)));
        Ok(RoundOutcome { report: report.transpose()?, ..RoundOutcome::of(kind, "", text) })
    }

    /// The flags for running `seed` with `test` or `shrink`. They also set the folder in which the run is stored.
    pub(super) fn flags_of_run(&self, flags: &[String], seed: u64) -> Vec<String> {
        let mut flags = from_seed(flags, seed);
        flags.extend(["--store".to_owned(), self.subject.store().to_string_lossy().into_owned()]);
        flags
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

fn verdict(command: &Finished) -> Option<Verdict> {
    Verdict::of_exit_status(command.status.code()?.try_into().ok()?)
}

/// The text to show for a run. This is the run's summary, plus the error from stderr if the run has no verdict.
pub(super) fn story(shown: &Finished) -> String {
    let Finished { stdout, stderr, .. } = shown;
    let stdout = stdout.trim_start_matches('\n');
    if verdict(shown).is_some() {
        return stdout.to_owned();
    }
    // Skip the first paragraph, which only introduces the run.
    let why = stderr.split_once("\n\n").map_or(stderr.as_str(), |(_, why)| why);
    // Omit the command that reproduces the run, because it needs a file that the next round or Ctrl-C will remove.
    let why = why.rsplit_once(RUN_AGAIN).map_or(why, |(why, _)| why);
    let why = why.split_inclusive('\n').filter(|line| status_message(line).is_none());
    format!("{stdout}{}", why.collect::<String>())
}
