//! The figures that a simulation's thread publishes about itself, and the limits at which it halts.
//!
//! A *step* is one poll of a node's task. The event loop runs only between steps, so it can't stop this code:
//!
//! ```text
//! loop {
//!     node.spawn(retry());
//!     sleep(INTERVAL);        the .await is missing, so the step never ends
//! }
//! ```
//!
//! No thread can be killed safely, and an allocator must not panic. So the thread checks itself whenever a node spawns
//! a task or its memory grows. Beyond a limit, it *halts*: it records why, and sleeps forever. The thread that started
//! the simulation notices that, and explains it with these figures. A halted thread keeps its memory.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

use common::{MonitorEvent, Mutex, set_monitor};
use intercept::memory;
use tokio::runtime::Handle;
use world::error::Moment;
use world::time::Time;

use super::processes::usage::resident_memory;
use crate::debugger::{self, NodeStep};

thread_local! {
    /// The allocator's growth check takes no argument, so it finds the vitals here.
    static OF_THIS_THREAD: OnceCell<Arc<Vitals>> = const { OnceCell::new() };
}

/// A number that one thread writes, and any thread may read.
#[derive(Debug, Default)]
pub(crate) struct Gauge(AtomicU64);

impl Gauge {
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    pub fn set(&self, value: u64) {
        self.0.store(value, Ordering::Relaxed);
    }

    pub fn increment(&self) {
        self.set(self.get() + 1);
    }
}

/// Why a simulation's thread has halted.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Halt {
    /// One step has spawned too many tasks, the last of them at this line.
    Spawns(&'static Location<'static>),
    Memory(MemoryUse),
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct MemoryUse {
    pub bytes: u64,
    /// How many of these bytes the current step has added.
    pub in_this_step: u64,
    pub alive_tasks: u64,
}

#[derive(Debug, Clone, Copy, Default)]
enum Timing {
    /// There is no event loop, as in a rule test.
    #[default]
    Untimed,
    SetUp,
    /// The main phase started at this reading of the virtual clock.
    Started(u64),
}

#[derive(Debug, Default)]
pub(crate) struct Vitals {
    nodes: Gauge,
    /// How many requests clients have sent.
    pub requests: Gauge,
    pub steps: Gauge,
    /// The virtual clock, in milliseconds.
    pub clock: Gauge,
    phase: Mutex<Timing>,
    /// The index of the node that took the latest step.
    last_node: Gauge,
    is_in_step: AtomicBool,
    spawns_in_step: Gauge,
    memory_before_step: Gauge,
    /// Unlike `phase`, this can be read inside the allocator.
    pub is_in_set_up: AtomicBool,
    /// The size of this process when set-up first exceeded the limit on memory.
    resident_at_limit: OnceLock<u64>,
    /// What the nodes held at the end of set-up. It doesn't count towards the limit.
    memory_of_set_up: Gauge,
    /// How many replies have arrived after their RPC had ended.
    pub late_replies: Gauge,
    /// The size of the messages of the latest simulated second.
    pub recent_bytes: Gauge,
    /// The file and line at which the thread is waiting for a mutex.
    pub awaited_lock: Mutex<Option<String>>,
    /// How often the watching thread has found each node running.
    pub samples: Mutex<BTreeMap<usize, u32>>,
    has_new_sample: AtomicBool,
    is_run_over: AtomicBool,
    is_abandoned: AtomicBool,
    pub halt: OnceLock<Halt>,
}

// The limits.
impl Vitals {
    /// Makes the calling thread, which simulates so many `nodes`, halt at the limits.
    pub fn guard_this_thread(self: Arc<Vitals>, nodes: usize) {
        self.nodes.set(nodes as u64);
        OF_THIS_THREAD.with(|own| drop(own.set(self.clone())));
        set_monitor(move |event| self.observe(event));
        memory::on_growth(|| {
            let _ = OF_THIS_THREAD.try_with(|own| own.get().map(|own| own.check_memory()));
        });
    }

    /// The limit in bytes. During a partition, a correct server may keep a task for each request on each link.
    pub fn max_memory(&self) -> u64 {
        let links = self.nodes.get().pow(2);
        let per_request = 8_000 + 1_000 * links.min(1_000);
        250_000_000 + 8_000 * links + per_request * self.requests.get()
    }

    /// The limit on the tasks that one step spawns. A correct server may resend every request to every peer.
    pub fn max_spawns(&self) -> u64 {
        100_000 + 5 * self.nodes.get() * self.requests.get()
    }

    fn observe(&self, event: MonitorEvent) {
        match event {
            MonitorEvent::Spawn(line) => {
                self.spawns_in_step.increment();
                if self.spawns_in_step.get() > self.max_spawns() {
                    self.halt_for(Halt::Spawns(line));
                }
            }
            MonitorEvent::WaitForLock(line) => *self.awaited_lock.lock() = Some(line.to_string()),
            MonitorEvent::Locked => *self.awaited_lock.lock() = None,
            MonitorEvent::LateReply => self.late_replies.increment(),
        }
    }

    fn check_memory(&self) {
        self.halt_if_abandoned();
        let bytes = memory::held().saturating_sub(self.memory_of_set_up.get());
        if bytes <= self.max_memory() || self.is_run_over.load(Ordering::Relaxed) {
            return;
        }
        let in_this_step = memory::held().saturating_sub(self.memory_before_step.get());
        if self.is_in_set_up.load(Ordering::Relaxed) && self.is_only_reserved(bytes, in_this_step) {
            return;
        }
        let runtime = Handle::try_current();
        let alive_tasks = runtime.map_or(0, |runtime| runtime.metrics().num_alive_tasks()) as u64;
        self.halt_for(Halt::Memory(MemoryUse { bytes, in_this_step, alive_tasks }));
    }

    /// Whether the `bytes` beyond the limit are capacity that nothing has written to, and so cost no real memory.
    fn is_only_reserved(&self, bytes: u64, in_this_step: u64) -> bool {
        const MAX_PER_NODE: u64 = 1_000_000_000;
        if in_this_step > MAX_PER_NODE || bytes > MAX_PER_NODE * self.nodes.get() {
            return false;
        }
        let resident = resident_memory("self");
        let is_known = resident > 0;
        is_known && resident <= self.resident_at_limit.get_or_init(|| resident) + self.max_memory()
    }

    fn halt_for(&self, reason: Halt) -> ! {
        self.halt.get_or_init(|| reason);
        sleep_forever()
    }

    /// Asks the simulation's thread to halt at its next step, output or growth check.
    pub fn abandon(&self) {
        self.is_abandoned.store(true, Ordering::Relaxed);
    }

    pub fn halt_if_abandoned(&self) {
        if self.is_abandoned.load(Ordering::Relaxed) {
            sleep_forever();
        }
    }

    /// Lifts the limit on memory, because the checkers run on the same thread.
    pub fn end_run(&self) {
        self.is_run_over.store(true, Ordering::Relaxed);
    }
}

// Which node is running, and when.
impl Vitals {
    pub fn start_step(&self, node: usize) {
        self.halt_if_abandoned();
        self.steps.increment();
        self.last_node.set(node as u64);
        self.is_in_step.store(true, Ordering::Relaxed);
        self.reset_step();
    }

    pub fn end_step(&self) {
        self.is_in_step.store(false, Ordering::Relaxed);
    }

    /// Tells `make debug` which node runs next, if any.
    pub fn announce(&self, node: Option<usize>) {
        if let Some(listener) = debugger::LISTENER.get() {
            intercept::suspended(|| {
                listener(NodeStep { node, clock: self.clock.get(), time: self.now() })
            });
        }
    }

    fn reset_step(&self) {
        self.spawns_in_step.set(0);
        self.memory_before_step.set(memory::held());
    }

    pub fn last_node(&self) -> usize {
        self.last_node.get() as usize
    }

    pub fn node_in_step(&self) -> Option<usize> {
        self.is_in_step.load(Ordering::Relaxed).then(|| self.last_node())
    }

    /// Call this when the runtime wakes up.
    pub fn set_clock(&self, elapsed: Duration) {
        self.halt_if_abandoned();
        self.clock.set(elapsed.as_millis() as u64);
        // We don't see the steps of a task from `tokio::spawn`, but none of them lasts beyond this point.
        self.reset_step();
        self.announce(None);
    }

    pub fn start_set_up(&self) {
        *self.phase.lock() = Timing::SetUp;
        self.allow_reservations();
    }

    pub fn start_main_phase(&self) {
        *self.phase.lock() = Timing::Started(self.clock.get());
        self.keep_reservations();
    }

    /// Lets the nodes reserve capacity beyond the limit on memory.
    pub fn allow_reservations(&self) {
        self.is_in_set_up.store(true, Ordering::Relaxed);
    }

    /// Applies the limit on memory again, but only to what the nodes allocate from now on.
    pub fn keep_reservations(&self) {
        self.is_in_set_up.store(false, Ordering::Relaxed);
        self.memory_of_set_up.set(memory::held());
    }

    /// The virtual time, once the main phase has started.
    pub fn now(&self) -> Option<Time> {
        let Timing::Started(origin) = *self.phase.lock() else { return None };
        Some(Time::ZERO + Duration::from_millis(self.clock.get() - origin))
    }

    /// The moment that the run has reached. `None` before its set-up.
    pub fn when(&self) -> Option<Moment> {
        match *self.phase.lock() {
            Timing::Untimed => None,
            Timing::SetUp => Some(Moment::SetUp),
            Timing::Started(origin) => {
                Some(Moment::At(Time::ZERO + Duration::from_millis(self.clock.get() - origin)))
            }
        }
    }

    /// Records which node the watching thread has found running.
    pub fn add_sample(&self, node: Option<usize>) {
        if let Some(node) = node {
            *self.samples.lock().entry(node).or_default() += 1;
        }
        self.has_new_sample.store(true, Ordering::Relaxed);
    }

    /// Whether there has been a sample since the last call. This is a cheap way to notice that real time has passed.
    pub fn take_new_sample(&self) -> bool {
        self.has_new_sample.load(Ordering::Relaxed)
            && self.has_new_sample.swap(false, Ordering::Relaxed)
    }
}

#[cold]
fn sleep_forever() -> ! {
    loop {
        thread::park();
    }
}
