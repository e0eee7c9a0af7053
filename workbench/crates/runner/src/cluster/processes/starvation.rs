//! Measures starvation: how long threads were stopped, or waiting for a processor or a disk. The
//! same samples also give the threads' CPU time and memory use.
//!
//! This needs Linux's `/proc`. On other systems, the result is always zero.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::process::Pid;

use super::proc_stat::Stat;
use super::usage::resident_memory;

/// Samples a set of threads, and compares each sample with the previous one.
#[derive(Debug, Default)]
pub struct StarvationMeter {
    /// The latest sample of each thread, keyed by the thread's folder in `/proc`.
    threads: BTreeMap<PathBuf, Sample>,
    /// The threads' total CPU time between the last two samples.
    pub ran: Duration,
    /// The resident memory of their processes, in bytes.
    pub memory: u64,
}

/// A thread's state, its total CPU time, and the total time that it has spent waiting for a processor.
#[derive(Debug, Clone, Copy, Default)]
struct Sample {
    state: char,
    ran: Duration,
    waited: Duration,
}

impl StarvationMeter {
    /// Samples the calling thread. Returns how long it has been starved since the previous sample.
    pub fn of_this_thread(&mut self) -> Duration {
        self.of_threads(vec!["/proc/thread-self".into()])
    }

    /// Samples all threads of a process and its descendants. Returns the longest time that any thread was starved since
    /// the previous sample. A thread that is stopped, or was starved throughout, counts as [`Duration::MAX`].
    pub fn of_process(&mut self, process: Pid) -> Duration {
        let (mut processes, mut threads) = (vec![process.to_string()], vec![]);
        self.memory = 0;
        while let Some(process) = processes.pop() {
            self.memory += resident_memory(&process);
            for thread in
                fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten()
            {
                let children =
                    fs::read_to_string(thread.path().join("children")).unwrap_or_default();
                processes.extend(children.split_whitespace().map(str::to_owned));
                threads.push(thread.path());
            }
        }
        self.of_threads(threads)
    }

    /// How many threads the latest sample found.
    pub fn threads(&self) -> usize {
        self.threads.len()
    }

    /// Whether the latest sample found a thread that was running or waiting for a processor.
    pub fn is_runnable(&self) -> bool {
        self.threads.values().any(|sample| sample.state == 'R')
    }

    fn of_threads(&mut self, folders: Vec<PathBuf>) -> Duration {
        let previous = std::mem::take(&mut self.threads);
        self.threads = folders
            .into_iter()
            .filter_map(|folder| Sample::read(&folder).map(|sample| (folder, sample)))
            .collect();
        let pairs = self
            .threads
            .iter()
            .map(|(folder, &sample)| (sample, previous.get(folder).copied().unwrap_or_default()));
        self.ran = pairs.clone().map(|(now, before)| now.ran.saturating_sub(before.ran)).sum();
        if waits_for_disk(previous.values(), self.threads.values()) {
            return Duration::MAX;
        }
        pairs.map(|(now, before)| now.starved_since(before)).max().unwrap_or_default()
    }
}

/// Whether two consecutive samples have each found a thread in state `D`. Linux keeps no total of such waits, and one
/// sample may just have met a quick `fsync`. A runtime may use another thread for each write.
fn waits_for_disk<'a>(
    mut before: impl Iterator<Item = &'a Sample>,
    mut now: impl Iterator<Item = &'a Sample>,
) -> bool {
    before.any(|sample| sample.state == 'D') && now.any(|sample| sample.state == 'D')
}

impl Sample {
    fn read(folder: &Path) -> Option<Sample> {
        let schedstat = fs::read_to_string(folder.join("schedstat")).ok()?;
        let mut times =
            schedstat.split(' ').map(|nanos| nanos.parse().ok().map(Duration::from_nanos));
        Some(Sample {
            state: Stat::read(folder)?.state,
            ran: times.next()??,
            waited: times.next()??,
        })
    }

    fn starved_since(self, previous: Sample) -> Duration {
        match self.state {
            'T' => Duration::MAX,
            // The thread was runnable in both samples but hasn't run, so it has waited the whole time. `waited` doesn't
            // show this yet, because Linux adds a wait to the total only when the wait ends.
            'R' if previous.state == 'R' && self.ran == previous.ran => Duration::MAX,
            _ => self.waited.saturating_sub(previous.waited),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(state: char, ran: u64, waited: u64) -> Sample {
        Sample { state, ran: Duration::from_millis(ran), waited: Duration::from_millis(waited) }
    }

    #[test]
    fn waiting_for_a_processor_is_starvation_but_sleeping_and_looping_are_not() {
        let before = sample('R', 10, 20);
        assert_eq!(sample('R', 60, 470).starved_since(before), Duration::from_millis(450));
        assert_eq!(sample('R', 10, 20).starved_since(before), Duration::MAX, "still waiting");
        assert_eq!(sample('T', 11, 20).starved_since(before), Duration::MAX, "stopped");
        assert_eq!(sample('S', 11, 20).starved_since(before), Duration::ZERO);
        assert_eq!(sample('R', 510, 20).starved_since(before), Duration::ZERO);
        assert_eq!(before.starved_since(sample('S', 10, 20)), Duration::ZERO, "just woken");
    }

    #[test]
    fn a_lasting_wait_for_a_disk_is_starvation_but_a_single_one_is_not() {
        let thread = tempfile::tempdir().unwrap();
        fs::write(thread.path().join("schedstat"), "10 20 1").unwrap();
        let mut meter = StarvationMeter::default();
        let starved = ['S', 'D', 'S', 'D', 'D', 'S'].map(|state| {
            let stat = format!("7 (node) {state} 1 5 5 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 99 0");
            fs::write(thread.path().join("stat"), stat).unwrap();
            meter.of_threads(vec![thread.path().into()]) == Duration::MAX
        });
        assert_eq!(starved, [false, false, false, false, true, false]);
    }
}
