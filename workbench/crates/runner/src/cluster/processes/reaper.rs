//! The reaper: a process that kills the nodes and their children when the run is over, or when the
//! workbench itself was killed. It then removes the run's temporary folder.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder};
use std::io::{self, BufRead, Write};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, Stdio};

use rustix::process::Pid;
use world::error::Error;

use super::marks::{Marks, limits_of_run, without_limit};

/// The command-line argument that makes this executable run as a reaper. The next argument is the run's *mark*: a
/// unique ID by which the reaper recognises the run's processes.
pub const ARGUMENT: &str = "reap";

/// Each node gets the run's mark in this environment variable. A node's children inherit the variable, so the reaper
/// can find them even if they leave the node's process group.
pub const VARIABLE: &str = "WORKBENCH_RUN";

/// The workbench's handle on a reaper.
#[derive(Debug)]
pub struct Reaper {
    process: Child,
    groups: ChildStdin,
    mark: String,
}

impl Reaper {
    /// Starts this program as a reaper, in its own process group, so that Ctrl-C does not end it.
    #[expect(clippy::disallowed_methods, reason = "a mark must be unique")]
    pub fn start() -> io::Result<Reaper> {
        let mark = format!("{}-{:016x}", std::process::id(), rand::random::<u64>());
        let mut command = Command::new(this_program()?);
        command.args([ARGUMENT, &mark]).stdin(Stdio::piped()).process_group(0);
        let mut process = without_limit(|| command.spawn())?;
        let groups = process.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
        Ok(Reaper { process, groups, mark })
    }

    /// The run's mark, which each node has in the environment variable [`VARIABLE`].
    pub fn mark(&self) -> &str {
        &self.mark
    }

    /// Creates a folder that the reaper removes after it has killed the nodes.
    pub(super) fn create_temporary_folder(&self) -> Result<PathBuf, Error> {
        let folder = temporary_folder(&self.mark);
        DirBuilder::new().mode(0o700).create(&folder).map_err(Error::path("create", &folder))?;
        Ok(folder)
    }

    /// Adds a node's process group to the groups that the reaper will kill.
    pub fn watch(&mut self, group: i32) -> io::Result<()> {
        writeln!(self.groups, "{group}")
    }

    /// Tells the reaper to forget a process group that has been killed, because the system may reuse the group's ID.
    pub(super) fn forget(&mut self, group: i32) {
        // Ignore the error: writing fails only if the reaper has already exited, and then it kills nothing.
        let _ = writeln!(self.groups, "-{group}");
    }

    /// Kills all nodes, and waits until that is done.
    pub fn reap(mut self) {
        drop(self.groups);
        // Ignore the error: `wait` fails only if the reaper's exit status has already been collected.
        let _ = self.process.wait();
    }
}

fn temporary_folder(mark: &str) -> PathBuf {
    std::env::temp_dir().join(format!("workbench-run-{mark}"))
}

/// The path of this executable. `/proc/self/exe` is preferred, because it keeps working if a rebuild replaces the file
/// during a sweep (a series of runs with different seeds).
pub(crate) fn this_program() -> io::Result<PathBuf> {
    let running = PathBuf::from("/proc/self/exe");
    if running.exists() { Ok(running) } else { std::env::current_exe() }
}

/// The reaper's main function. Reads one process group ID per line from stdin; a negative ID means that the group
/// should be forgotten. Stdin closes when the workbench finishes or dies, and the reaper then kills the groups and
/// every process that has the run's mark.
pub fn main(mark: &str) {
    let lines = io::stdin().lock().lines().map_while(Result::ok);
    let mut groups = BTreeSet::new();
    for group in lines.filter_map(|line| line.parse::<i32>().ok()) {
        match group {
            1.. => groups.insert(group),
            _ => groups.remove(&group.saturating_neg()),
        };
    }
    let groups = groups.into_iter().filter_map(Pid::from_raw).collect();
    let (values, limits) = (vec![mark.into()], vec![limits_of_run(mark)]);
    Marks { groups, variable: VARIABLE, values, limits }.kill();
    // Ignore errors, because a run that keeps its files in `store/` has no temporary folder.
    let _ = fs::remove_dir_all(temporary_folder(mark));
}
