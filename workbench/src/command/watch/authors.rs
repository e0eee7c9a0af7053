//! Decides whether the user or a run has changed a watched file. Restarting for a run's own output would never end.
//!
//! The operating system doesn't say who wrote a file, so we judge by the times of its changes:
//!
//! ```text
//! while no round is running                          the user
//! many times in quick succession                     a run, such as a line for each request
//! at the same point of several rounds in a row       a run, such as one write at start-up
//! otherwise, once the file has been quiet a while    the user
//! ```
//!
//! A change while no round is running also corrects a wrong guess.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::Instant;

use super::script::is_script;

/// A change during a round is blamed on the user once the file has been quiet for this long.
const QUIET: Duration = Duration::from_secs(2);

/// Like [`QUIET`], for source code. It is shorter, because the user is waiting, and runs rarely write such a file.
const QUIET_SOURCE: Duration = Duration::from_millis(500);

/// More changes in quick succession than an editor and a formatter make.
const MANY_CHANGES: usize = 5;

/// How much the time of a run's first write may vary between rounds.
const TOLERANCE: Duration = Duration::from_secs(1);

/// A file that has changed, and who changed it.
#[derive(Debug, PartialEq, Eq)]
pub enum Change {
    /// The user edited the file, so a new round must start.
    Edit(PathBuf),
    /// Runs write to the file. This is reported once.
    Output(PathBuf),
}

/// What is known about the authors of the watched files.
pub struct Authors {
    /// The files that runs are assumed never to write.
    program: Vec<PathBuf>,
    /// The files that existed while no round was running.
    known: BTreeSet<PathBuf>,
    /// The groups of files that runs write. See [`Authors::group`].
    outputs: BTreeSet<PathBuf>,
    /// The groups that have changed during this round, and aren't quiet yet.
    undecided: BTreeMap<PathBuf, Burst>,
    /// For each group that changed in the previous round: how far into the round, and in how many rounds in a row.
    repeats: BTreeMap<PathBuf, (Duration, usize)>,
    round_start: Instant,
}

/// Changes in quick succession.
struct Burst {
    file: PathBuf,
    first: Instant,
    last: Instant,
    count: usize,
    is_during_round: bool,
}

impl Authors {
    pub fn new(program: Vec<PathBuf>, known: BTreeSet<PathBuf>) -> Authors {
        let (outputs, undecided, repeats) = Default::default();
        Authors { program, known, outputs, undecided, repeats, round_start: Instant::now() }
    }

    /// A run may choose a new name for each file, so new files are grouped by their folder and extension.
    fn group(&self, file: &Path) -> PathBuf {
        match self.known.contains(file) {
            true => file.to_owned(),
            false => file.with_file_name("*").with_extension(file.extension().unwrap_or_default()),
        }
    }

    /// Takes the files that have changed since the last poll, and returns a change whose author is now known.
    /// `is_running` says whether a round was running at any time since the last poll.
    pub fn judge(&mut self, changed: Vec<PathBuf>, is_running: bool) -> Option<Change> {
        let now = Instant::now();
        for file in changed {
            let is_during_round = is_running && !self.program.contains(&file);
            if !is_during_round {
                self.known.insert(file.clone());
                self.outputs.remove(&file);
            }
            let group = self.group(&file);
            if !self.outputs.contains(&group) {
                let new = Burst { file, first: now, last: now, count: 1, is_during_round };
                let burst = self.undecided.entry(group).or_insert(new);
                burst.count += usize::from(burst.last != now);
                burst.last = now;
            }
        }
        let output = self.undecided.iter().find(|(group, burst)| self.is_output(group, burst));
        if let Some(group) = output.map(|(group, _)| group.clone()) {
            self.outputs.insert(group.clone());
            return self.undecided.remove(&group).map(|burst| Change::Output(burst.file));
        }
        let is_over = |burst: &&Burst| match burst.is_during_round {
            true if is_script(&burst.file) => now - burst.last >= QUIET_SOURCE,
            true => now - burst.last >= QUIET,
            false => burst.last != now,
        };
        let edited = self.undecided.values().find(is_over)?.file.clone();
        // The new round sees all changes so far, so none of them may restart it again.
        let bursts = std::mem::take(&mut self.undecided).into_iter();
        let repeats = bursts.filter(|(_, burst)| burst.is_during_round).map(|(group, burst)| {
            let repeat = (burst.first - self.round_start, self.rounds_in_a_row(&group, &burst));
            (group, repeat)
        });
        (self.repeats, self.round_start) = (repeats.collect(), now);
        Some(Change::Edit(edited))
    }

    fn is_output(&self, group: &Path, burst: &Burst) -> bool {
        // The user saves a script often, so it takes more evidence to ignore it.
        let enough_rounds = if is_script(&burst.file) { 4 } else { 2 };
        burst.is_during_round
            && (burst.count >= MANY_CHANGES || self.rounds_in_a_row(group, burst) >= enough_rounds)
    }

    /// In how many rounds, including this one, the group has changed at about the same point.
    fn rounds_in_a_row(&self, group: &Path, burst: &Burst) -> usize {
        match self.repeats.get(group) {
            Some((offset, rounds))
                if offset.abs_diff(burst.first - self.round_start) <= TOLERANCE =>
            {
                rounds + 1
            }
            _ => 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Polls every 100 ms for 30 s. `script` takes the number of polls since the last restart, and the number of
    /// restarts. It returns the file that changes, if any. Returns the changes.
    async fn watch(
        is_running: bool,
        script: impl Fn(usize, usize) -> Option<String>,
    ) -> Vec<Change> {
        let known = ["node", "trace.txt", "lib.py"].map(PathBuf::from).into();
        let mut authors = Authors::new(vec!["node".into()], known);
        let (mut changes, mut polls, mut restarts) = (vec![], 0, 0);
        for _ in 0..300 {
            tokio::time::advance(Duration::from_millis(100)).await;
            let changed = script(polls, restarts).into_iter().map(PathBuf::from).collect();
            let change = authors.judge(changed, is_running);
            polls += 1;
            if let Some(Change::Edit(_)) = change {
                (polls, restarts) = (0, restarts + 1);
            }
            changes.extend(change);
        }
        changes
    }

    #[tokio::test(start_paused = true)]
    async fn a_file_that_is_written_throughout_a_round_never_restarts_it() {
        for file in ["trace.txt", "lib.py"] {
            let changes = watch(true, |poll, _| (poll % 3 == 0).then(|| file.to_owned())).await;
            assert_eq!(changes, [Change::Output(file.into())]);
        }
        let changes = watch(true, |poll, _| Some(format!("data/{poll}.tmp"))).await;
        assert_eq!(changes, [Change::Output("data/0.tmp".into())]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_file_that_is_written_once_per_round_restarts_only_the_first_round() {
        let changes = watch(true, |poll, _| (poll == 4).then(|| "trace.txt".to_owned())).await;
        assert_eq!(changes, [Change::Edit("trace.txt".into()), Change::Output("trace.txt".into())]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_users_edits_restart_every_round() {
        let are_edits = |changes: Vec<Change>| {
            changes.len() > 4 && changes.iter().all(|change| matches!(change, Change::Edit(_)))
        };
        let at_varying_times =
            |poll, restarts| (poll == 15 * (restarts % 3)).then(|| "trace.txt".to_owned());
        assert!(are_edits(watch(true, at_varying_times).await));
        for (is_running, file) in [(true, "node"), (false, "trace.txt")] {
            assert!(are_edits(
                watch(is_running, |poll, _| (poll < 9).then(|| file.to_owned())).await
            ));
        }
    }
}
