//! Sends signals to a node's child processes, even if they have left the node's process group. Finding them requires
//! `/proc`. Without `/proc`, as on macOS, only the process groups are signalled.
//!
//! Children are recognised by two inherited *marks*: an environment variable, and a unique value of the file lock limit
//! (`RLIMIT_LOCKS`). A program may clear its environment, which removes the first mark. But it has no reason to change
//! the limit, because Linux hasn't enforced that limit since version 2.4.

use std::ffi::OsString;
use std::ops::RangeInclusive;
use std::time::Duration;
use std::{fs, thread};

use common::Mutex;
use rustix::process::{Pid, Signal, kill_process, kill_process_group, test_kill_process_group};

use super::proc_stat::Stat;

/// The marks of a set of nodes. A process that has any of these marks belongs to one of the nodes.
pub struct Marks {
    pub groups: Vec<Pid>,
    pub variable: &'static str,
    pub values: Vec<OsString>,
    pub limits: Vec<RangeInclusive<u64>>,
}

/// Derives a range of `RLIMIT_LOCKS` values from `mark`, the run's unique ID. Each node gets one value from the range.
pub fn limits_of_run(mark: &str) -> RangeInclusive<u64> {
    const NODES: u64 = (1 << 16) - 1;
    let digits = mark.rsplit('-').next().unwrap_or(mark);
    // Set bit 62 and clear bit 63: the limit is then too high for a person to have set, but below "unlimited".
    let number = u64::from_str_radix(digits, 16).unwrap_or(0) >> 2 | 1 << 62;
    number & !NODES..=number | NODES
}

/// This mutex is held while a process is started. All threads share `RLIMIT_LOCKS`, so without the mutex, one run's
/// process could inherit another run's mark and be killed by mistake.
static STARTING: Mutex<()> = Mutex::new(());

/// Calls `start` with the workbench's original file lock limit, so that new processes don't inherit a node's limit.
pub fn without_limit<T>(start: impl FnOnce() -> T) -> T {
    let _alone = STARTING.lock();
    start()
}

/// Calls `start` with the file lock limit set to `limit`, if possible, so that new processes inherit that limit.
#[cfg(target_os = "linux")]
pub fn with_limit<T>(limit: u64, start: impl FnOnce() -> T) -> T {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let _alone = STARTING.lock();
    let own = getrlimit(Resource::Locks);
    let _ = setrlimit(Resource::Locks, Rlimit { current: Some(limit), ..own });
    let started = start();
    let _ = setrlimit(Resource::Locks, own);
    started
}

#[cfg(not(target_os = "linux"))]
pub fn with_limit<T>(_limit: u64, start: impl FnOnce() -> T) -> T {
    without_limit(start)
}

impl Marks {
    /// Signals all marked processes. Process groups go first, because scanning `/proc` is slow.
    pub fn signal(&self, signal: Signal) {
        self.signal_groups(signal);
        self.signal_each(signal);
    }

    /// Kills all marked processes, and waits until they have exited and released their locks and
    /// ports. The wait has a timeout, because a process that is stuck in the kernel may never exit.
    pub fn kill(&self) {
        // Count polls rather than time, so that a stopped workbench doesn't use up the timeout.
        const MAX_POLLS: usize = 5000;
        self.signal_groups(Signal::KILL);
        let mut dying = vec![];
        for _ in 0..MAX_POLLS {
            dying.retain(|&process| living(process).is_some());
            if dying.is_empty() {
                // Scan again, because a process may have forked just before it was killed.
                dying = self.signal_each(Signal::KILL);
            }
            if dying.is_empty() && !self.has_living_group() {
                return;
            }
            thread::sleep(Duration::from_millis(2));
        }
    }

    fn signal_groups(&self, signal: Signal) {
        for group in &self.groups {
            // The group may have exited by itself.
            let _ = kill_process_group(*group, signal);
        }
    }

    /// Scans all processes and signals the marked ones. Returns the processes that were signalled.
    fn signal_each(&self, signal: Signal) -> Vec<Pid> {
        // Check the start time first, because that is cheap: a process older than the workbench can't have a mark.
        let own_start = Stat::read("/proc/self").map_or(0, |own| own.started);
        let is_marked = |&process: &Pid| {
            living(process).is_some_and(|stat| {
                stat.started >= own_start
                    && (self.groups.iter().any(|group| group.as_raw_pid() == stat.group)
                        || self.has_limit(process)
                        || self.has_variable(process))
            })
        };
        processes()
            .filter(is_marked)
            .filter(|&process| kill_process(process, signal).is_ok())
            .collect()
    }

    /// Whether any of the groups still has a running process. This check is for macOS only. On Linux, it would mistake
    /// zombie processes for running ones.
    fn has_living_group(&self) -> bool {
        cfg!(target_vendor = "apple")
            && self.groups.iter().any(|&group| test_kill_process_group(group).is_ok())
    }

    fn has_limit(&self, process: Pid) -> bool {
        let limits = fs::read_to_string(format!("/proc/{process}/limits")).unwrap_or_default();
        let line = limits.lines().find_map(|line| line.strip_prefix("Max file locks"));
        let limit = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
        limit.is_some_and(|limit| self.limits.iter().any(|limits| limits.contains(&limit)))
    }

    fn has_variable(&self, process: Pid) -> bool {
        let environment = fs::read(format!("/proc/{process}/environ")).unwrap_or_default();
        let entries = environment.split(|&byte| byte == 0);
        entries
            .filter_map(|entry| entry.strip_prefix(self.variable.as_bytes())?.strip_prefix(b"="))
            .any(|found| self.values.iter().any(|value| value.as_encoded_bytes() == found))
    }
}

fn processes() -> impl Iterator<Item = Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| Pid::from_raw(entry.file_name().to_str()?.parse().ok()?))
}

fn living(process: Pid) -> Option<Stat> {
    Stat::read(format!("/proc/{process}")).filter(|stat| !stat.has_exited())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use rustix::process::{Resource, getrlimit};

    use super::*;

    #[test]
    fn a_process_never_inherits_the_mark_of_a_run_on_another_thread() {
        let inherited = || {
            thread::yield_now();
            getrlimit(Resource::Locks).current
        };
        let unmarked = without_limit(inherited);
        thread::scope(|scope| {
            for limit in 1..=4 {
                scope.spawn(move || {
                    for _ in 0..200 {
                        assert_eq!(with_limit(limit, inherited), Some(limit));
                        assert_eq!(without_limit(inherited), unmarked);
                    }
                });
            }
        });
    }
}
