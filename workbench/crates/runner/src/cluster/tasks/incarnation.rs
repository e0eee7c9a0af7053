//! One incarnation of a simulated node, from start to kill: its task and its I/O.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, MutexGuard};
use std::thread::{self, ThreadId};

use common::{Host, Message, Mutex, Output, Storage, excerpt};
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};
use world::record::activity::{ActivityKind, ActivityLog, Detail, TORN_LOAD, without_colours};
use world::record::claims::{Claim, ClaimLog};
use world::record::states::{StateKind, StateLog};

use super::disk::SimulatedDisk;
use super::event_queue::NodeEventQueue;
use super::inbox::Deliver;
use super::inspector::Subject;
use super::node_log::NodeLog;
use super::recorder::Recorder;
use crate::cluster::watchdog::Watchdog;
use crate::cluster::{Backlogged, NodeEvent};
use crate::system::{self, Use, Uses};

/// The warning that is logged if a paused node sends a message.
const STRAY_TASK: &str =
    "--- a simulated pause can't stop a task started with tokio::spawn: use node.spawn ---";

/// How many of a node's claims (log lines that the workbench checks) may be held back during a pause or a disk sync.
/// Further claims are dropped.
const MAX_HELD_CLAIMS: usize = 100_000;

/// Where a node sends its output.
pub type Outbox = Box<dyn Fn(Output) + Send + Sync>;

/// A running node. The future completes when the node exits.
pub type NodeFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Creates a node from an outbox and a seed. Returns the node's `Deliver` function and its future.
pub type StartNode = dyn Fn(Outbox, u64) -> (Deliver, NodeFuture) + Send + Sync;

/// The environment of one incarnation of a node.
pub struct NodeEnv {
    pub outbox: Outbox,
    pub disk: Arc<DiskPort>,
    pub states: Recorder<StateLog>,
    pub restarts: u32,
}

/// The queue, logs, disk and other handles that all incarnations of a node share.
#[derive(Clone)]
pub struct Wiring {
    /// The node's index.
    pub node: usize,
    pub unread: Arc<Mutex<NodeEventQueue<NodeEvent>>>,
    pub log: Arc<NodeLog>,
    pub disk: Arc<Mutex<SimulatedDisk>>,
    pub recorder: Recorder<ActivityLog>,
    pub states: Recorder<StateLog>,
    pub claims: Arc<Mutex<ClaimLog>>,
    pub watchdog: Watchdog,
    pub uses: Uses,
    /// The thread of the simulation.
    pub thread: ThreadId,
}

impl Wiring {
    /// Records what is on the disk after a change.
    pub fn record_disk(&self) {
        self.states.with(|log| {
            for (time, json) in self.disk.lock().states(Instant::now(), log.is_detailed()) {
                log.set(self.node, StateKind::Disk, time, &json);
            }
        });
    }
}

pub struct Incarnation {
    deliver: Deliver,
    host: Host,
    ports: Arc<Ports>,
    task: JoinHandle<()>,
}

/// All of an incarnation's I/O goes through here. We can't kill or pause a task that the node
/// started with `tokio::spawn`, but we can block the task's I/O.
struct Ports {
    wiring: Wiring,
    runtime: Handle,
    is_killed: AtomicBool,
    /// Whether the node has run since the inspector, which records servers' states, last visited it.
    has_run: Arc<AtomicBool>,
    /// Set when the node is first paused or first saves to disk. Until then, nothing can be held back, so `send`
    /// doesn't need to lock `held`.
    may_hold: AtomicBool,
    held: Mutex<Held>,
}

/// Messages and claims that are held back until a pause ends or a disk sync completes.
#[derive(Default)]
struct Held {
    /// Each message is paired with the end time of the disk sync that it waits for.
    messages: VecDeque<(Option<Instant>, Message)>,
    /// Each claim is also paired with the end time of its sync. Claims have a separate queue, so that they don't count
    /// towards the limit on held messages.
    claims: VecDeque<(Option<Instant>, Claim)>,
    /// When the sync in progress completes, if there is one. A real node would block until then.
    sync_end: Option<Instant>,
    is_paused: bool,
    /// Whether the [`STRAY_TASK`] warning has been logged.
    has_warned: bool,
}

impl Held {
    /// Whether new output has to wait.
    fn is_blocked(&self) -> bool {
        self.is_paused || self.sync_end.is_some()
    }
}

impl Incarnation {
    pub fn begin(
        wiring: &Wiring,
        restarts: u32,
        node: impl FnOnce(NodeEnv) -> (Deliver, NodeFuture),
    ) -> Incarnation {
        let (is_killed, has_run, may_hold, held) = Default::default();
        let (wiring, runtime) = (wiring.clone(), Handle::current());
        let (index, states) = (wiring.node, wiring.states.clone());
        let ports = Arc::new(Ports { wiring, runtime, is_killed, has_run, may_hold, held });
        let disk = Arc::new(DiskPort(ports.clone()));
        let host = Host::new(disk.clone(), restarts);
        let has_run = ports.has_run.clone();
        host.observe(move |is_running| {
            has_run.store(true, Ordering::Relaxed);
            system::set_current_node(is_running.then_some(index));
        });
        let (outbox, guard) = (ports.clone(), ExitGuard(ports.clone()));
        let outbox = Box::new(move |output| outbox.put(output));
        let (deliver, mut future) = node(NodeEnv { outbox, disk, states, restarts });
        let task = tokio::spawn(host.clone().run(poll_fn(move |context| {
            let Wiring { node, watchdog, .. } = &guard.0.wiring;
            watchdog.working(*node, || future.as_mut().poll(context))
        })));
        Incarnation { deliver, host, ports, task }
    }

    /// The handles that the inspector needs to record this node's state. `name` is the node's name.
    pub fn subject(&self, name: &str) -> Subject {
        let (host, has_run) = (self.host.clone(), self.ports.has_run.clone());
        Subject { name: name.into(), host, has_run, unread: VecDeque::new() }
    }

    pub fn deliver(&self, message: Message) -> Result<(), Backlogged> {
        (self.deliver)(message)
    }

    pub fn set_paused(&self, is_paused: bool) {
        self.ports.hold().is_paused = is_paused;
        if is_paused {
            self.host.pause();
        } else {
            self.ports.release();
            self.host.resume();
        }
    }

    /// Ends the node at once. From then on, it can't send or save anything, even from a destructor.
    pub fn kill(&self) {
        self.ports.is_killed.store(true, Ordering::Relaxed);
        self.ports.held.lock().messages.clear();
        self.ports.held.lock().claims.clear();
        // Pause first, or tasks that are ready would run once more before they are dropped.
        self.host.pause();
        self.stop();
    }

    /// Ends the node, because the run is over.
    pub fn stop(&self) {
        self.task.abort();
    }
}

impl Ports {
    fn is_killed(&self) -> bool {
        self.is_killed.load(Ordering::Relaxed)
    }

    fn note_disk_write(&self) {
        if thread::current().id() != self.wiring.thread {
            self.wiring.uses.add(Use::DiskInThread);
        }
    }

    /// Locks `held` and sets `may_hold`. Use this for any change that may hold messages back.
    fn hold(&self) -> MutexGuard<'_, Held> {
        self.may_hold.store(true, Ordering::Relaxed);
        self.held.lock()
    }

    fn put(&self, output: Output) {
        // `Host` can't observe tasks started with `tokio::spawn`, so treat any output as a sign that the node has run.
        self.has_run.store(true, Ordering::Relaxed);
        match output {
            _ if self.is_killed() => {}
            Output::Log(line) => self.log(&line),
            Output::Message(message) => self.send(message),
        }
    }

    fn log(&self, line: &str) {
        self.wiring.log.keep(line);
        self.wiring.states.with(|log| {
            let plain = without_colours(line.as_bytes());
            log.add_line(self.wiring.node, &String::from_utf8_lossy(&plain));
        });
        if line.contains(" panicked at ") {
            system::note_panic();
        }
        match Claim::parse(line.as_bytes()) {
            Ok(None) => self.record(|detail| detail.logged(line.as_bytes())),
            Ok(Some(claim)) => self.claim(claim),
            Err(reason) => {
                let (node, mut unread) = (self.wiring.node, self.wiring.unread.lock());
                if unread.room() > 0 {
                    unread.push(NodeEvent::InvalidLine { node, reason, line: excerpt(line) });
                }
            }
        }
    }

    /// Publishes a claim, or holds it back during a pause or a disk sync.
    fn claim(&self, claim: Claim) {
        let held = &mut *self.held.lock();
        if !held.is_blocked() {
            self.publish(claim);
        } else if held.claims.len() < MAX_HELD_CLAIMS {
            held.claims.push_back((held.sync_end, claim));
        }
    }

    fn publish(&self, claim: Claim) {
        self.record(|_| ActivityKind::from(&claim));
        self.wiring.claims.lock().add(self.wiring.node, claim);
    }

    fn record(&self, kind: impl FnOnce(Detail) -> ActivityKind) {
        self.wiring.recorder.with(|log| {
            let detail = log.detail();
            log.add(self.wiring.node, || kind(detail));
        });
    }

    /// Sends a message, or holds it back during a pause or a disk sync. Drops the message if the event queue is full.
    fn send(&self, message: Message) {
        let Wiring { node, unread, .. } = &self.wiring;
        let held = self.may_hold.load(Ordering::Relaxed).then(|| self.held.lock());
        let mut unread = unread.lock();
        match held.filter(|held| held.is_blocked()).as_deref_mut() {
            None if unread.room() == 0 => {}
            None => unread.push(NodeEvent::Message { node: *node, message }),
            Some(held) => {
                if held.is_paused && !std::mem::replace(&mut held.has_warned, true) {
                    self.wiring.log.keep(STRAY_TASK);
                }
                if held.messages.len() < unread.room() {
                    held.messages.push_back((held.sync_end, message));
                }
            }
        }
    }

    /// Sends the held messages and claims whose sync has completed, unless the node is paused.
    fn release(&self) {
        let (mut held, now) = (self.held.lock(), Instant::now());
        if !held.is_paused {
            held.sync_end.take_if(|end| *end <= now);
            let free = held.claims.partition_point(|(sync_end, _)| *sync_end <= Some(now));
            held.claims.drain(..free).for_each(|(_, claim)| self.publish(claim));
            let free = held.messages.partition_point(|(sync_end, _)| *sync_end <= Some(now));
            for (_, message) in held.messages.drain(..free) {
                self.wiring
                    .unread
                    .lock()
                    .push(NodeEvent::Message { node: self.wiring.node, message });
            }
        }
    }
}

/// An incarnation's handle on its disk.
pub struct DiskPort(Arc<Ports>);

impl DiskPort {
    /// The bytes on the disk. Unlike `read`, this does not count as a load by the node.
    pub fn contents(&self) -> Option<Vec<u8>> {
        self.0.wiring.disk.lock().read()
    }
}

impl Storage for DiskPort {
    fn read(&self) -> io::Result<Option<Vec<u8>>> {
        if self.0.is_killed() {
            return Ok(self.contents());
        }
        let (bytes, is_torn) = self.0.wiring.disk.lock().load();
        self.0.record(|detail| match &bytes {
            None => ActivityKind::LoadedNothing,
            Some(bytes) if is_torn => ActivityKind::LoadedTorn(detail.value(bytes)),
            Some(bytes) => ActivityKind::Loaded(detail.value(bytes)),
        });
        if is_torn {
            self.0.log(TORN_LOAD);
        }
        Ok(bytes)
    }

    fn save(&self, bytes: Vec<u8>) -> io::Result<()> {
        if self.0.is_killed() {
            return Ok(());
        }
        self.0.record(|detail| ActivityKind::Saved(detail.value(&bytes)));
        let ports = self.0.clone();
        ports.note_disk_write();
        let end = ports.wiring.disk.lock().save(bytes, Instant::now());
        ports.wiring.record_disk();
        if ports.hold().sync_end.replace(end) != Some(end) {
            self.0.runtime.spawn(async move {
                sleep_until(end).await;
                ports.release();
            });
        }
        Ok(())
    }

    fn write(&self, bytes: Vec<u8>) -> io::Result<()> {
        if !self.0.is_killed() {
            self.0.note_disk_write();
            self.0.record(|detail| ActivityKind::Wrote(detail.value(&bytes)));
            self.0.wiring.disk.lock().write(bytes, Instant::now());
            self.0.wiring.record_disk();
        }
        Ok(())
    }
}

/// A guard that reports the node's exit when it is dropped, even by a panic, unless the node was killed.
struct ExitGuard(Arc<Ports>);

impl Drop for ExitGuard {
    fn drop(&mut self) {
        let Wiring { node, unread, .. } = &self.0.wiring;
        if !self.0.is_killed() {
            unread.lock().push(NodeEvent::Ended { node: *node, how: "ended by itself".into() });
        }
    }
}
