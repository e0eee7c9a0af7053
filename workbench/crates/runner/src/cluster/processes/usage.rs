//! Measures the machine's limits, and the resource usage of a run whose nodes are real processes.
//!
//! The figures come from Linux's `/proc` and `/sys`. On other systems, usage isn't measured, and the limits are
//! estimates.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, thread};

use rustix::process::{Resource, getrlimit};

use super::open_files;

/// A run's resource usage during one short time window. Usage is measured only after the nodes are set up.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Usage {
    /// How many processors the nodes and the event loop kept busy, on average.
    pub processors: f64,
    /// The resident memory of the nodes, in bytes.
    pub memory: u64,
    /// How many threads the nodes have.
    pub threads: u64,
    /// The longest time that any thread was stopped or waiting for a CPU, as a fraction of the window.
    pub starved: f64,
}

/// The resources that are still available to this process and its children.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The number of processors, taking a container's CPU quota into account.
    pub processors: u64,
    /// Available memory, in bytes.
    pub memory: u64,
    /// How many more processes and threads can be started.
    pub threads: u64,
    /// How many files this process may have open.
    pub files: u64,
}

impl Limits {
    /// Reads the limits, after raising the limit on open files.
    pub fn of_machine() -> Limits {
        const GUESSED_MEMORY: u64 = 4 << 30;
        // Don't go higher: nodes inherit this limit, and a huge limit makes some programs start slowly.
        open_files::raise_limit(10_240);
        let limit = |resource| getrlimit(resource).current.unwrap_or(u64::MAX);
        let memory = available_memory().or_else(macos_memory).unwrap_or(GUESSED_MEMORY);
        // This may be an underestimate: the limit is per user, but we subtract the threads of all users.
        let threads = limit(Resource::Nproc).saturating_sub(existing_threads().unwrap_or(0));
        Limits {
            processors: thread::available_parallelism().map_or(1, |count| count.get() as u64),
            memory,
            threads: threads
                .min(left_in_cgroups("pids", "pids.max", "pids.current"))
                .min(left_in_cgroups("", "pids.max", "pids.current")),
            files: limit(Resource::Nofile),
        }
    }
}

pub(crate) fn resident_memory(process: &str) -> u64 {
    number_after("VmRSS:", Path::new(&format!("/proc/{process}/status"))).unwrap_or(0) * 1024
}

/// How many more bytes the machine and the container allow.
pub(super) fn available_memory() -> Option<u64> {
    let machine = number_after("MemAvailable:", Path::new("/proc/meminfo"))? * 1024;
    let cgroups_v1 = left_in_cgroups("memory", "memory.limit_in_bytes", "memory.usage_in_bytes");
    let cgroups_v2 = left_in_cgroups("", "memory.max", "memory.current");
    Some(machine.min(cgroups_v1).min(cgroups_v2))
}

/// Half of a Mac's physical memory, as an estimate of what is available.
fn macos_memory() -> Option<u64> {
    let sysctl = || Command::new("/usr/sbin/sysctl").args(["-n", "hw.memsize"]).output().ok();
    let output = cfg!(target_os = "macos").then(sysctl)??;
    Some(String::from_utf8(output.stdout).ok()?.trim().parse::<u64>().ok()? / 2)
}

/// The number of threads on the system. The fourth field of `loadavg` is `running/existing`.
fn existing_threads() -> Option<u64> {
    let load = fs::read_to_string("/proc/loadavg").ok()?;
    load.split_once('/')?.1.split(' ').next()?.parse().ok()
}

/// How much more of a resource this process can use before its cgroup, or an ancestor cgroup, reaches a limit.
///
/// `limit` and `used` are file names. Pass an empty `controller` for cgroups v2, which has a single hierarchy.
fn left_in_cgroups(controller: &str, limit: &str, used: &str) -> u64 {
    let is_memory = limit.starts_with("memory");
    let left = |group: &Path| {
        let [limit, used] = [limit, used].map(|file| number_after("", &group.join(file)));
        // Don't count cached files as used, because they are freed on demand. In cgroups v1, only the key
        // `total_inactive_file` includes the cache of child cgroups.
        let stat = |key| number_after(key, &group.join("memory.stat"));
        let inactive = stat("total_inactive_file").or_else(|| stat("inactive_file"));
        let active = stat("total_active_file").or_else(|| stat("active_file"));
        let cache = if is_memory { inactive.unwrap_or(0) + active.unwrap_or(0) } else { 0 };
        Some(limit?.saturating_sub(used?.saturating_sub(cache)))
    };
    let own = own_cgroup(controller).unwrap_or_default();
    own.ancestors().filter_map(left).min().unwrap_or(u64::MAX)
}

fn own_cgroup(controller: &str) -> Option<PathBuf> {
    let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
    let (_, path) = groups.lines().find_map(|line| line.split_once(&format!(":{controller}:/")))?;
    Some(Path::new("/sys/fs/cgroup").join(controller).join(path))
}

fn number_after(key: &str, file: &Path) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    text.lines().find_map(|line| line.strip_prefix(key))?.split_whitespace().next()?.parse().ok()
}
