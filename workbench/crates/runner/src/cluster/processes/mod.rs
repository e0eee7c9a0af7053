//! Nodes as child processes. They exchange JSON over stdin and stdout, and log to stderr.

mod busy_waiting;
pub mod channel;
mod inspected;
mod marks;
mod memory_limit;
pub(super) mod open_files;
mod proc_stat;
pub(super) mod process;
pub mod program;
pub mod reaper;
mod recent_input;
mod starvation;
mod stderr;
pub mod stdout;
pub mod usage;
mod working_directory;

use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use common::{Host, Mutex};
use rustix::process::{Signal, WaitId, WaitIdOptions, waitid};
use tokio::process::Command;
use world::error::{Error, Runaway};
use world::names::NodeNames;
use world::network::Envelope;
use world::record::activity::{ActivityKind, ActivityLog};
use world::record::claims::ClaimLog;

use self::busy_waiting::NodeLoad;
use self::channel::{Receiver, Sender, channel};
use self::marks::{Marks, limits_of_run, with_limit};
use self::memory_limit::MemoryLimit;
use self::process::{LAST_OUTPUT_LIMIT, NodeProcess, within};
use self::program::NodeCommand;
use self::reaper::Reaper;
use self::starvation::StarvationMeter;
use self::stderr::StderrLog;
use self::usage::{Usage, available_memory};
use super::recent_lines::Pending;
use super::{Backlogged, NodeEvent, RESTARTED};
use crate::console::Console;

/// The maximum number of unread bytes that may be queued for one node's stdin.
const MAX_BACKLOG_BYTES: usize = 64 * 1024 * 1024;

/// How long to wait for the nodes to exit after their stdin is closed.
const EXIT_LIMIT: Duration = Duration::from_millis(500);

/// How many times to wait that long, if a node spent most of each wait without a processor.
const MAX_EXIT_WAITS: usize = 8;

/// Nodes as child processes. They never outlive the workbench, even if it is killed.
#[derive(Debug)]
pub struct Processes {
    program: NodeCommand,
    names: NodeNames,
    folders: Folders,
    /// The nodes' `TMPDIR`. It is set if other runs may be in progress, so that runs don't share temporary files.
    temporary_folder: Option<PathBuf>,
    console: Option<Arc<Console>>,
    nodes: Vec<NodeProcess>,
    restarts: Vec<u32>,
    pub(super) claims: Arc<Mutex<ClaimLog>>,
    pub(super) activity: Arc<Mutex<ActivityLog>>,
    is_run_over: Arc<AtomicBool>,
    sender: Sender,
    events: Receiver,
    reaper: Option<Reaper>,
    first_limit: u64,
    own_starvation: StarvationMeter,
    loads: Vec<NodeLoad>,
    memory_limit: MemoryLimit,
}

/// The folders for the nodes' files.
#[derive(Debug)]
pub struct Folders {
    /// Each node's stderr goes to `<name>.log` in this folder.
    pub logs: PathBuf,
    /// Each node gets a subfolder of this folder, as its disk and its working directory. Subfolders that stay empty are
    /// removed.
    pub disks: PathBuf,
}

impl Processes {
    /// Starts a node for each name. The nodes' stderr is copied to `console`, if there is one.
    ///
    /// If a node cannot be started, this kills the other nodes and fails.
    pub fn start(
        program: &NodeCommand,
        names: &NodeNames,
        folders: Folders,
        console: Option<Arc<Console>>,
    ) -> Result<Processes, Error> {
        Processes::start_with(start_reaper()?, program, names, folders, None, console)
    }

    /// Like [`Processes::start`], but all files go in a temporary folder, which is removed when the nodes exit.
    ///
    /// Also returns each node's log, already open, so that it stays readable after the removal.
    pub fn start_in_temporary_folder(
        program: &NodeCommand,
        names: &NodeNames,
    ) -> Result<(Processes, Vec<File>), Error> {
        let reaper = start_reaper()?;
        let logs = reaper.create_temporary_folder()?;
        let temporary = logs.join("tmp");
        fs::create_dir(&temporary).map_err(Error::path("create", &temporary))?;
        let folders = Folders { disks: logs.join("disks"), logs };
        let processes =
            Processes::start_with(reaper, program, names, folders, Some(temporary), None)?;
        let open = |node| {
            let path = processes.log(node);
            File::open(&path).map_err(Error::path("read", &path))
        };
        let logs = (0..names.count()).map(open).collect::<Result<_, _>>()?;
        Ok((processes, logs))
    }

    /// The maximum number of files that the workbench keeps open for a run with `nodes` nodes.
    pub fn max_open_files(nodes: usize) -> u64 {
        // Each node has three pipes, a log and a process handle. Starting a node opens a few more files.
        8 * nodes as u64 + 16
    }

    fn start_with(
        reaper: Reaper,
        program: &NodeCommand,
        names: &NodeNames,
        folders: Folders,
        temporary_folder: Option<PathBuf>,
        console: Option<Arc<Console>>,
    ) -> Result<Processes, Error> {
        let disks =
            std::path::absolute(&folders.disks).map_err(Error::path("find", &folders.disks))?;
        open_files::raise_limit(Processes::max_open_files(names.count()) + 48);
        let mut own_starvation = StarvationMeter::default();
        // Take a baseline sample, so that time spent waiting for a CPU before this run isn't counted.
        own_starvation.of_this_thread();
        let (sender, events) = channel();
        let mut activity = ActivityLog::new(names.count());
        activity.add(0, || ActivityKind::DiskUnobserved);
        let mut processes = Processes {
            program: program.clone(),
            names: names.clone(),
            folders: Folders { disks, ..folders },
            temporary_folder,
            console,
            nodes: vec![],
            restarts: vec![0; names.count()],
            claims: Arc::default(),
            activity: Arc::new(Mutex::new(activity)),
            is_run_over: Arc::default(),
            sender,
            events,
            first_limit: *limits_of_run(reaper.mark()).start(),
            reaper: Some(reaper),
            own_starvation,
            loads: vec![NodeLoad::default(); names.count()],
            memory_limit: MemoryLimit::default(),
        };
        for node in 0..names.count() {
            let process = processes.spawn(node)?;
            processes.nodes.push(process);
        }
        Ok(processes)
    }

    fn spawn(&mut self, node: usize) -> Result<NodeProcess, Error> {
        let (program, name, disk) = (self.program.find()?, &self.names[node], self.disk(node));
        fs::create_dir_all(&disk).map_err(Error::path("create", &disk))?;
        let log = self.open_log(node)?;
        let failed = |source| Error::System {
            doing: format!("start {name}: run {}", program.in_words(&source)),
            source,
        };
        let start = |command: &mut Command| {
            command
                .current_dir(&disk)
                .envs(self.temporary_folder.iter().map(|folder| ("TMPDIR", folder)))
                .envs(self.reaper.iter().map(|reaper| (reaper::VARIABLE, reaper.mark())))
                .env(Host::DISK_VARIABLE, &disk)
                .env(Host::RESTARTS_VARIABLE, self.restarts[node].to_string())
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .process_group(0)
                .kill_on_drop(true)
                .spawn()
        };
        let child = with_limit(self.limit(node), || program.start(start)).map_err(failed)?;
        let process = NodeProcess::watch(node, child, log, self.sender.clone());
        let process = process.map_err(failed)?;
        if let Some(reaper) = &mut self.reaper {
            reaper.watch(process.group.as_raw_pid()).map_err(failed)?;
        }
        Ok(process)
    }

    fn open_log(&self, node: usize) -> Result<StderrLog, Error> {
        let (name, path) = (&self.names[node], self.log(node));
        let file = File::options().create(true).append(true).open(&path);
        let mut file = file.map_err(Error::path("create", &path))?;
        if self.restarts[node] > 0 {
            // Ignore the error, so that a full disk doesn't prevent the restart.
            let _ = writeln!(file, "{RESTARTED}");
        }
        Ok(StderrLog {
            node: name.to_owned(),
            incarnation: self.restarts[node] as usize,
            file,
            console: self.console.clone(),
            claims: self.claims.clone(),
            activity: self.activity.clone(),
            is_run_over: self.is_run_over.clone(),
        })
    }

    fn log(&self, node: usize) -> PathBuf {
        self.folders.logs.join(format!("{}.log", &self.names[node]))
    }

    pub(super) fn disk(&self, node: usize) -> PathBuf {
        self.folders.disks.join(&self.names[node])
    }

    /// The node's file lock limit (`RLIMIT_LOCKS`). Each node has a different limit, which its child processes inherit.
    /// So the limit tells us which node a process belongs to.
    fn limit(&self, node: usize) -> u64 {
        self.first_limit + node as u64
    }

    /// Kills nodes and waits for all their processes to exit, which releases their file locks.
    pub(super) fn kill(&mut self, nodes: &[usize]) {
        nodes.iter().for_each(|&node| self.nodes[node].expect_kill());
        let marks = self.marks(nodes);
        marks.kill();
        for group in marks.groups {
            // Without `/proc`, `marks.kill()` may return before the node exits, so wait here. `NOWAIT` leaves the exit
            // status for the node's supervisor task. An error means that the task has already collected the status.
            let _ = waitid(WaitId::Pid(group), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT);
            if let Some(reaper) = &mut self.reaper {
                reaper.forget(group.as_raw_pid());
            }
        }
    }

    /// See [`Cluster::restart`](super::Cluster::restart).
    pub fn restart(&mut self, node: usize) -> Result<(), Error> {
        self.restarts[node] += 1;
        self.activity.lock().restarted(node);
        self.nodes[node] = self.spawn(node)?;
        Ok(())
    }

    pub(super) fn set_paused(&self, nodes: &[usize], is_paused: bool) {
        self.marks(nodes).signal(if is_paused { Signal::STOP } else { Signal::CONT });
    }

    /// Identifies these nodes and every process that they have started.
    fn marks(&self, nodes: &[usize]) -> Marks {
        Marks {
            groups: nodes.iter().map(|&node| self.nodes[node].group).collect(),
            variable: Host::DISK_VARIABLE,
            values: nodes.iter().map(|&node| self.disk(node).into()).collect(),
            limits: nodes.iter().map(|&node| self.limit(node)..=self.limit(node)).collect(),
        }
    }

    /// The longest time that any thread has waited for a CPU or a disk since the last call. This covers the calling
    /// thread, and the threads of each node for which `should_run` returns true.
    pub(crate) fn starved(&mut self, should_run: impl Fn(usize) -> bool) -> Duration {
        let nodes = self.nodes.iter_mut().map(|node| node.starvation.of_process(node.group));
        let running = nodes.enumerate().filter_map(|(node, time)| should_run(node).then_some(time));
        running.fold(self.own_starvation.of_this_thread(), Duration::max)
    }

    /// The resources used in the last `window`, or `None` if the system doesn't report them.
    /// `starved` is the latest result of [`Processes::starved`].
    pub(crate) fn usage(&self, window: Duration, starved: Duration) -> Option<Usage> {
        let nodes = self.nodes.iter().map(|node| &node.starvation);
        let ran = self.own_starvation.ran + nodes.clone().map(|node| node.ran).sum::<Duration>();
        (self.own_starvation.threads() > 0).then(|| Usage {
            processors: ran.div_duration_f64(window),
            memory: nodes.clone().map(|node| node.memory).sum(),
            threads: nodes.map(|node| node.threads()).sum(),
            starved: starved.min(window).div_duration_f64(window),
        })
    }

    /// Whether nodes are starting and the machine's memory is nearly used up, so that a sample can't wait.
    pub(crate) fn is_short_of_memory(&mut self, are_starting: impl Fn() -> bool) -> bool {
        self.memory_limit.is_time_to_look(tokio::time::Instant::now(), are_starting)
            && available_memory().is_some_and(|bytes| bytes < memory_limit::RESERVE)
    }

    /// Checks the memory that the latest call of [`Processes::starved`] has measured, after so many client `requests`.
    pub(crate) fn check_memory(&mut self, requests: u64) -> Option<Runaway> {
        let sizes: Vec<u64> = self.nodes.iter().map(|node| node.starvation.memory).collect();
        self.memory_limit.check(&sizes, available_memory()?, requests, &self.names)
    }

    /// Call this after each call of [`Processes::starved`]. Describes the nodes that seem to busy-wait, among those for
    /// which `should_run` has returned true.
    pub(crate) fn find_busy_waiting(
        &mut self,
        should_run: impl Fn(usize) -> bool,
    ) -> Option<String> {
        for (node, NodeProcess { starvation, .. }) in self.nodes.iter().enumerate() {
            if should_run(node) {
                self.loads[node].add_sample(starvation.is_runnable(), starvation.ran);
            }
        }
        busy_waiting::describe(&self.loads, &self.names)
    }

    /// The longest time that a node's output has waited for the event loop.
    pub(crate) fn longest_backlog(&self) -> Duration {
        self.events.longest_wait()
    }

    /// Waits for the next event from any node.
    pub async fn next(&mut self) -> NodeEvent {
        match self.events.recv().await {
            Some(event) => {
                if let NodeEvent::Message { node, .. } | NodeEvent::InvalidLine { node, .. } = event
                {
                    self.loads[node].messages += 1;
                }
                if let NodeEvent::Message { node, message } = &event {
                    self.nodes[*node].input.answer(&message.dest);
                }
                event
            }
            // The channel is closed, so the run is over and no event will come.
            None => std::future::pending().await,
        }
    }

    /// Queues a message for a node's stdin. Fails if its backlog is too large.
    pub fn deliver(&mut self, node: usize, envelope: Envelope) -> Result<(), Backlogged> {
        let Envelope { id, src, dest, body, .. } = envelope;
        let is_from_client = src.is_client();
        let [src, dest] = [src, dest].map(|end| self.names.of_endpoint(end));
        let mut line = String::with_capacity(body.len() + 64);
        // Names need no JSON escaping, and writing to a String cannot fail.
        let _ = writeln!(line, r#"{{"id":{id},"src":"{src}","dest":"{dest}","body":{body}}}"#);
        self.activity.lock().delivered(node, id);
        self.loads[node].messages += 1;
        let NodeProcess { stdin, backlogged, input, .. } = &mut self.nodes[node];
        input.push(line.trim_end(), is_from_client.then_some(&src));
        let waiting = backlogged.fetch_add(line.len(), Ordering::Relaxed) + line.len();
        // If stdin is closed, the node is exiting, and a separate event reports that.
        if stdin.send(line).is_ok() && waiting > MAX_BACKLOG_BYTES {
            return Err(Backlogged(format!(
                "{} MiB are waiting on its stdin",
                MAX_BACKLOG_BYTES >> 20
            )));
        }
        Ok(())
    }

    /// The last lines that a node wrote, by stream.
    pub fn recent_output(&self, node: usize) -> Vec<(&'static str, Vec<String>)> {
        let NodeProcess { stdout, stderr, .. } = &self.nodes[node];
        vec![("stdout", stdout.lines()), ("stderr", stderr.lines())]
    }

    /// Whether a node has written a whole line to stdout since its last start.
    pub(crate) fn has_written(&self, node: usize) -> bool {
        !self.nodes[node].stdout.lines().is_empty()
    }

    /// Says where the program was found, if that was on the PATH. Otherwise the text is empty.
    pub(crate) fn program_note(&self) -> String {
        self.program.find().map(|found| found.note()).unwrap_or_default()
    }

    /// Advice for a node that has exited at once, if it seems to need a file from the user's folder.
    pub(crate) fn missing_file_hint(&self, node: usize) -> Option<String> {
        if self.has_written(node) || self.restarts[node] > 0 {
            return None;
        }
        working_directory::hint(&self.program, &self.disk(node), &self.nodes[node].stderr.lines())
    }

    /// A node's last input, for the report of its exit.
    pub(crate) fn describe_input(&self, node: usize) -> String {
        self.nodes[node].input.describe()
    }

    /// A node's unfinished line on stdout, if the line has waited too long for its newline.
    pub fn pending(&self, node: usize) -> Option<Pending> {
        self.nodes[node].stdout.overdue()
    }

    /// Closes every node's stdin, and gives running nodes a moment to run their exit handlers.
    /// Anything that the nodes do from now on is not part of the run.
    pub(crate) async fn close_stdin(&mut self, is_running: impl Fn(usize) -> bool) {
        self.is_run_over.store(true, Ordering::Relaxed);
        self.nodes.iter_mut().for_each(NodeProcess::close_stdin);
        // Start a new measurement.
        self.starved(&is_running);
        for _ in 0..MAX_EXIT_WAITS {
            // On a busy machine, a node may not have had the time to log why one of its tasks died.
            if self.wait_for_exits(&is_running).await || self.starved(&is_running) < EXIT_LIMIT / 2
            {
                return;
            }
        }
    }

    /// Waits for at most [`EXIT_LIMIT`]. Returns whether all running nodes have exited.
    async fn wait_for_exits(&mut self, is_running: impl Fn(usize) -> bool) -> bool {
        let ended = async {
            for (_, process) in
                self.nodes.iter_mut().enumerate().filter(|(node, _)| is_running(*node))
            {
                process.ended().await;
            }
        };
        let discard = async { while self.events.recv().await.is_some() {} };
        tokio::select! {
            biased;
            ended = within(EXIT_LIMIT, ended) => ended.is_some(),
            () = discard => true,
        }
    }

    /// Kills the nodes and all their descendants, and waits for them to exit.
    pub async fn stop(mut self) {
        self.kill_all();
        // Close the channel, so that the tasks that read the nodes' output can't block on it. That output is dropped.
        self.events.close();
        for node in &mut self.nodes {
            let _ = within(2 * LAST_OUTPUT_LIMIT, node.ended()).await;
        }
    }

    fn kill_all(&mut self) {
        // Kill only once, because the system may reuse the process IDs.
        if let Some(reaper) = self.reaper.take() {
            reaper.reap();
            // `remove_dir` removes only empty folders, so the nodes' files are kept.
            (0..self.names.count()).for_each(|node| drop(fs::remove_dir(self.disk(node))));
            let _ = fs::remove_dir(&self.folders.disks);
        }
    }
}

fn start_reaper() -> Result<Reaper, Error> {
    Reaper::start()
        .map_err(Error::system("start the process that kills nodes if the workbench is killed"))
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.kill_all();
    }
}
