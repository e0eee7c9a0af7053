//! Records the state of simulated servers, each time that virtual time is about to advance.
//!
//! At that moment all tasks are waiting, so no lock is held and the inspector can't affect scheduling. The inspector
//! visits only the nodes that have run since its last visit, and has two ways to learn a server's state:
//!
//! - It asks the server to *show* its state. That has no effect on the run.
//! - It *probes* the server, by passing a client's read request straight to the handler. That works for any server, but
//!   a read may have side effects. To protect the original run, the workbench probes only in a second simulation of the
//!   same seed. It uses the replies only if both simulations sent the same messages.
//!
//! A server also shows its state just before it reads each message. If several messages arrive at the same instant, the
//! record then shows the effect of each message separately.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use common::{Host, Message};
use serde_json::value::RawValue;
use tokio::time::Instant;
use world::record::states::{MessageCopy, StateKind, StateLog, UNKNOWN};

use super::recorder::Recorder;

/// Recording stops once the servers have shown this many bytes of state in one run, including repeats of a state.
const MAX_SHOWN_BYTES: usize = 512 * 1024 * 1024;

/// The cost of probing is measured in bytes. Each probe costs this much, plus the size of its request and reply.
const PROBE_OVERHEAD: usize = 50;

/// We repeat some probes to detect side effects, but only until probing has cost this many bytes in total.
const CONFIRMED_BYTES: usize = 16 * 1024;

/// The sender of probes. No other client has this name.
const PROBING_CLIENT: &str = "c1000000";

/// How a simulation records the nodes' state. If it doesn't record messages, it doesn't record state either.
#[derive(Debug, Clone, Default)]
pub enum Inspection {
    /// No state.
    Off,
    /// Disks, and the state that servers show.
    #[default]
    Show,
    /// Disks, and the servers' replies to probes. The probes may change the run.
    Probe {
        /// The bodies of the requests, each with a `msg_id`.
        requests: Vec<Box<RawValue>>,
        /// Probing stops after about this many bytes of requests and replies.
        budget: usize,
    },
}

/// An incarnation of a node, as the inspector sees it.
pub struct Subject {
    pub name: String,
    pub host: Host,
    /// Set whenever the node runs.
    pub has_run: Arc<AtomicBool>,
    /// The messages in the node's inbox.
    pub unread: VecDeque<MessageCopy>,
}

/// Visits the nodes of one run.
pub struct Inspector {
    inspection: Inspection,
    /// Indexed by node. `None` while the node is down.
    subjects: Vec<Option<Subject>>,
    log: Recorder<StateLog>,
    /// The cost of all inspections so far, in bytes.
    spent: usize,
}

impl Inspector {
    pub fn new(
        inspection: Inspection,
        subjects: impl Iterator<Item = Subject>,
        log: Recorder<StateLog>,
    ) -> Inspector {
        Inspector { inspection, subjects: subjects.map(Some).collect(), log, spent: 0 }
    }

    /// Notes that a node has been killed or restarted, and so has lost its state.
    pub fn replace(&mut self, node: usize, subject: Option<Subject>) {
        self.subjects[node] = subject;
        for kind in [StateKind::Shown, StateKind::Replies] {
            self.record(node, kind, UNKNOWN);
        }
    }

    /// Notes that a message has been added to a node's inbox.
    pub fn delivered(&mut self, node: usize, message: MessageCopy) {
        // Only `Show` inspects a node between messages. A probe at that point could change the order of tasks.
        if let (Inspection::Show, Some(subject)) = (&self.inspection, &mut self.subjects[node]) {
            subject.unread.push_back(message);
        }
    }

    /// Records the state of a node that is about to read its next message.
    pub fn before_read(&mut self, node: usize) {
        let next = self.subjects[node].as_mut().and_then(|subject| subject.unread.pop_front());
        if let Some(message) = next {
            self.inspect(node);
            self.log.with(|log| log.note_read(node, message));
        }
    }

    /// Records the state of each node that has run since the last visit.
    pub fn visit(&mut self) {
        for node in 0..self.subjects.len() {
            let subject = self.subjects[node].as_ref();
            if subject.is_some_and(|subject| subject.has_run.load(Ordering::Relaxed)) {
                self.inspect(node);
                // Clear the flag after inspecting, because a probe sets it again.
                if let Some(subject) = &self.subjects[node] {
                    subject.has_run.store(false, Ordering::Relaxed);
                }
            }
        }
    }

    fn inspect(&mut self, node: usize) {
        let Some(subject) = &self.subjects[node] else { return };
        if self.log.with(|log| log.is_closed()) != Some(false) {
            return;
        }
        let (cost, budget) = match &self.inspection {
            Inspection::Off => return,
            Inspection::Show => (self.show(node, subject), MAX_SHOWN_BYTES),
            Inspection::Probe { requests, budget } => {
                (self.probe(node, subject, requests), *budget)
            }
        };
        self.spent += cost;
        if self.spent > budget {
            self.log.with(StateLog::close);
        }
    }

    /// Records the state that a server shows. Returns the cost in bytes.
    fn show(&self, node: usize, subject: &Subject) -> usize {
        // Let `show` see the real clock. Reading a simulated clock advances that clock, which would change the run.
        let Some(json) = intercept::suspended(|| subject.host.show()) else { return 0 };
        self.record(node, StateKind::Shown, &json);
        json.len()
    }

    /// Records a server's replies to the probes. Returns the cost in bytes.
    fn probe(&self, node: usize, subject: &Subject, requests: &[Box<RawValue>]) -> usize {
        let probe_all = || {
            let reply = |body: &RawValue| {
                let (src, dest) = (PROBING_CLIENT.to_owned(), subject.name.clone());
                let body = body.to_owned().into();
                let reply = subject.host.probe(&Message { src, dest, body })?;
                Some(Box::<str>::from(reply.body))
            };
            let replies: Option<Vec<_>> = requests.iter().map(|body| reply(body)).collect();
            replies.map_or(UNKNOWN.to_owned(), |replies| format!("[{}]", replies.join(",")))
        };
        let replies = probe_all();
        // Probe again to confirm new replies. A different answer means that reads have side effects, so the recorded
        // states can't be trusted.
        let is_new = self.record(node, StateKind::Replies, &replies);
        if is_new && self.spent < CONFIRMED_BYTES && probe_all() != replies {
            self.log.with(StateLog::discard);
        }
        replies.len() + requests.iter().map(|body| body.get().len() + PROBE_OVERHEAD).sum::<usize>()
    }

    /// Records a state, and returns whether it differs from the previous one.
    fn record(&self, node: usize, kind: StateKind, json: &str) -> bool {
        self.log.with(|log| log.set(node, kind, Instant::now(), json)) == Some(true)
    }
}
