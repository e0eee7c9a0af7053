//! Nodes as child processes: JSON on stdin and stdout, stderr into their logs.

use std::fmt::Write as _;
use std::fs::File;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::{env, fs};

use common::Host;
use rustix::process::{
    Resource, Rlimit, Signal, WaitId, WaitIdOptions, getrlimit, kill_process_group, setrlimit,
    waitid,
};
use tokio::process::Command;
use tokio::time::timeout;
use world::error::Error;
use world::names::NodeNames;
use world::network::Envelope;

use super::channel::{Receiver, Sender, channel};
use super::marks::{Marks, limits_of_run, with_limit};
use super::process::{LAST_OUTPUT_LIMIT, NodeProcess, StderrLog};
use super::program::NodeCommand;
use super::reaper::{self, Reaper};
use super::recent_lines::Pending;
use super::{Backlogged, NodeEvent, RESTARTED};
use crate::console::Console;

/// How many bytes may wait to be read by one node.
const MAX_BACKLOG_BYTES: usize = 64 * 1024 * 1024;

/// Nodes as child processes. They end with the workbench, however it ends.
#[derive(Debug)]
pub struct Processes {
    program: NodeCommand,
    names: NodeNames,
    folders: Folders,
    console: Option<Arc<Console>>,
    nodes: Vec<NodeProcess>,
    /// How often each node has been restarted.
    restarts: Vec<u32>,
    sender: Sender,
    events: Receiver,
    reaper: Option<Reaper>,
    first_limit: u64,
}

/// Where the files of nodes are.
#[derive(Debug)]
pub struct Folders {
    /// What a node writes to stderr goes to `<name>.log` in this one.
    pub logs: PathBuf,
    /// Each node gets a folder of its own in this one. Those that stay empty are removed.
    pub disks: PathBuf,
    /// Whether nodes run in their own folders. If not, they run in the system's temporary one, as under Maelstrom.
    pub run_in_own: bool,
}

impl Processes {
    /// Starts a node for each name. What they write to stderr also goes to the console, if one is given.
    ///
    /// If one cannot be started, this fails and kills the others.
    pub fn start(
        program: &NodeCommand,
        names: &NodeNames,
        folders: Folders,
        console: Option<Arc<Console>>,
    ) -> Result<Processes, Error> {
        let disks =
            std::path::absolute(&folders.disks).map_err(Error::path("find", &folders.disks))?;
        let reaper = Reaper::start().map_err(|source| Error::System {
            doing: "start the process that kills nodes if the workbench is killed".into(),
            source,
        })?;
        raise_open_file_limit(names.count());
        let (sender, events) = channel();
        let mut processes = Processes {
            program: program.clone(),
            names: names.clone(),
            folders: Folders { disks, ..folders },
            console,
            nodes: vec![],
            restarts: vec![0; names.count()],
            sender,
            events,
            first_limit: *limits_of_run(reaper.mark()).start(),
            reaper: Some(reaper),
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
                .current_dir(if self.folders.run_in_own { disk.clone() } else { env::temp_dir() })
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
        let process = NodeProcess::watch(node, child, program.note(), log, self.sender.clone());
        let process = process.map_err(failed)?;
        if let Some(reaper) = &mut self.reaper {
            reaper.watch(process.group.as_raw_pid()).map_err(failed)?;
        }
        Ok(process)
    }

    fn open_log(&self, node: usize) -> Result<StderrLog, Error> {
        let name = &self.names[node];
        let path = self.folders.logs.join(format!("{name}.log"));
        let file = File::options().create(true).append(true).open(&path);
        let mut file = file.map_err(Error::path("create", &path))?;
        if self.restarts[node] > 0 {
            // A full disk must not stop the node.
            let _ = writeln!(file, "{RESTARTED}");
        }
        Ok(StderrLog { node: name.to_owned(), file, console: self.console.clone() })
    }

    fn disk(&self, node: usize) -> PathBuf {
        self.folders.disks.join(&self.names[node])
    }

    /// The limit that marks the processes of a node.
    fn limit(&self, node: usize) -> u64 {
        self.first_limit + node as u64
    }

    /// The same as [`Cluster::kill`](super::Cluster::kill).
    pub fn kill(&mut self, node: usize) {
        let process = &self.nodes[node];
        process.expect_kill();
        self.signal(node, Signal::KILL);
        // Its next incarnation must find its locks free. This leaves the exit status to the supervisor, and fails if that
        // has it already.
        let _ = waitid(WaitId::Pid(process.group), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT);
        if let Some(reaper) = &mut self.reaper {
            reaper.forget(process.group.as_raw_pid());
        }
    }

    /// The same as [`Cluster::restart`](super::Cluster::restart).
    pub fn restart(&mut self, node: usize) -> Result<(), Error> {
        self.restarts[node] += 1;
        self.nodes[node] = self.spawn(node)?;
        Ok(())
    }

    /// The same as [`Cluster::set_paused`](super::Cluster::set_paused).
    pub fn set_paused(&self, node: usize, is_paused: bool) {
        self.signal(node, if is_paused { Signal::STOP } else { Signal::CONT });
    }

    /// Sends a signal to a node and to every process that it has started, also outside its process group.
    fn signal(&self, node: usize, signal: Signal) {
        // It may just have ended by itself, which is an event of its own.
        let _ = kill_process_group(self.nodes[node].group, signal);
        let (disk, limit) = (self.disk(node), self.limit(node));
        Marks { variable: Host::DISK_VARIABLE, value: disk.as_os_str(), limits: limit..=limit }
            .signal(signal);
    }

    /// Waits for the next thing that a node does.
    pub async fn next(&mut self) -> NodeEvent {
        match self.events.recv().await {
            Some(event) => event,
            // The run is over.
            None => std::future::pending().await,
        }
    }

    /// Queues a message for a node's stdin. Fails if too many bytes wait there.
    pub fn deliver(&mut self, node: usize, envelope: Envelope) -> Result<(), Backlogged> {
        let Envelope { id, src, dest, body, .. } = envelope;
        let [src, dest] = [src, dest].map(|end| self.names.of_endpoint(end));
        let mut line = String::with_capacity(body.get().len() + 64);
        // Names hold nothing that JSON would have to escape; writing to a String cannot fail.
        let _ = writeln!(line, r#"{{"id":{id},"src":"{src}","dest":"{dest}","body":{body}}}"#);
        let NodeProcess { stdin, backlogged, .. } = &self.nodes[node];
        let waiting = backlogged.fetch_add(line.len(), Ordering::Relaxed) + line.len();
        // A node whose stdin is gone has ended or is about to: its end is an event of its own.
        if stdin.send(line).is_ok() && waiting > MAX_BACKLOG_BYTES {
            return Err(Backlogged(format!(
                "{} MiB wait for it on its stdin",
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

    /// What a node has written to stdout, and left without a newline.
    pub fn pending(&self, node: usize) -> Option<Pending> {
        self.nodes[node].stdout.overdue()
    }

    /// Kills every node and every process that they have started, and waits until they have ended.
    pub async fn stop(mut self) {
        self.kill_all();
        // Output that still waits to be sent is dropped.
        self.events.close();
        for node in &mut self.nodes {
            let _ = timeout(2 * LAST_OUTPUT_LIMIT, &mut node.supervisor).await;
        }
    }

    fn kill_all(&mut self) {
        // Only once: the system may give the process id to another program.
        if let Some(reaper) = self.reaper.take() {
            reaper.reap();
            // This fails for a folder that has files.
            (0..self.names.count()).for_each(|node| drop(fs::remove_dir(self.disk(node))));
            let _ = fs::remove_dir(&self.folders.disks);
        }
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.kill_all();
    }
}

/// Raises the limit of open files to what that many nodes need, as far as the hard limit allows.
fn raise_open_file_limit(nodes: usize) {
    // Each node has three pipes, a log and a process handle, and needs more while it starts.
    let needed = 8 * nodes as u64 + 64;
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_some_and(|current| current < needed) {
        let current = Some(maximum.map_or(needed, |maximum| needed.min(maximum)));
        // If this fails, the start of some node fails and says why.
        let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum });
    }
}
