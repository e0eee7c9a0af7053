//! Finds the processes that nodes have started, also those that have left their process group. It takes `/proc`: without
//! that, as on macOS, it finds none.
//!
//! A child inherits two marks: a variable in its environment, and a number as its limit of file locks. A program may
//! clear its environment, but none looks at that limit, which Linux has not enforced since 2.4.

use std::ffi::OsStr;
use std::fs;
use std::ops::RangeInclusive;

use rustix::process::{Pid, Signal, kill_process};

/// What tells some processes from all others.
pub struct Marks<'a> {
    pub variable: &'a str,
    pub value: &'a OsStr,
    pub limits: RangeInclusive<u64>,
}

/// The limits of the nodes of the run with that mark, which ends in random hexadecimal digits. The first node has the
/// first.
pub fn limits_of_run(mark: &str) -> RangeInclusive<u64> {
    const NODES: u64 = (1 << 16) - 1;
    let digits = mark.rsplit('-').next().unwrap_or(mark);
    // Far above any limit that a person would set, and below "unlimited".
    let number = u64::from_str_radix(digits, 16).unwrap_or(0) >> 2 | 1 << 62;
    number & !NODES..=number | NODES
}

/// Calls `start`. The processes that it starts have that limit, if the system allows.
#[cfg(target_os = "linux")]
pub fn with_limit<T>(limit: u64, start: impl FnOnce() -> T) -> T {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let own = getrlimit(Resource::Locks);
    let _ = setrlimit(Resource::Locks, Rlimit { current: Some(limit), ..own });
    let started = start();
    let _ = setrlimit(Resource::Locks, own);
    started
}

#[cfg(not(target_os = "linux"))]
pub fn with_limit<T>(_limit: u64, start: impl FnOnce() -> T) -> T {
    start()
}

impl Marks<'_> {
    /// Sends a signal to every living process that has one of the marks. Gives whether there was one.
    pub fn signal(&self, signal: Signal) -> bool {
        let entry = [self.variable.as_bytes(), b"=", self.value.as_encoded_bytes()].concat();
        let is_marked = |&process: &Pid| has_entry(process, &entry) || self.has_limit(process);
        let found: Vec<Pid> = processes().filter(is_marked).collect();
        for process in &found {
            let _ = kill_process(*process, signal);
        }
        !found.is_empty()
    }

    fn has_limit(&self, process: Pid) -> bool {
        let limits = fs::read_to_string(format!("/proc/{process}/limits")).unwrap_or_default();
        let line = limits.lines().find_map(|line| line.strip_prefix("Max file locks"));
        let limit = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
        // A dead process keeps its limits until it is waited for, but not its program.
        limit.is_some_and(|limit| self.limits.contains(&limit))
            && fs::read_link(format!("/proc/{process}/exe")).is_ok()
    }
}

fn processes() -> impl Iterator<Item = Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| Pid::from_raw(entry.file_name().to_str()?.parse().ok()?))
}

/// Whether a process has that entry in its environment. A dead one has none.
fn has_entry(process: Pid, entry: &[u8]) -> bool {
    let environment = fs::read(format!("/proc/{process}/environ")).unwrap_or_default();
    environment.split(|&byte| byte == 0).any(|found| found == entry)
}
