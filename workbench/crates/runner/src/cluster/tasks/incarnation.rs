//! One incarnation of a simulated node, from start to kill.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;

use common::{Host, Message, Output};
use tokio::task::JoinHandle;
use world::error::Exit;

use super::inbox::Deliver;
use super::inspector::Subject;
use super::ports::{Ports, Wiring};
use crate::cluster::{Backlogged, NodeEvent};

/// Where a node sends its output.
pub type Outbox = Box<dyn Fn(Output) + Send + Sync>;

/// A running node. The future completes when the node exits.
pub type NodeFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Creates a node from an outbox and a seed. Returns the node's `Deliver` function and its future.
pub type StartNode = dyn Fn(Outbox, u64) -> (Deliver, NodeFuture) + Send + Sync;

pub struct Incarnation {
    deliver: Deliver,
    host: Host,
    ports: Arc<Ports>,
    task: JoinHandle<()>,
}

impl Incarnation {
    pub fn begin(
        wiring: &Wiring,
        restarts: u32,
        node: impl FnOnce(Arc<Ports>, Host) -> (Deliver, NodeFuture),
    ) -> Incarnation {
        let (ports, host) = Ports::with_host(wiring.clone(), restarts);
        let guard = ExitGuard(ports.clone());
        let (deliver, mut future) = node(ports.clone(), host.clone());
        let task = tokio::spawn(host.clone().run(poll_fn(move |context| {
            let Wiring { node, watchdog, .. } = &guard.0.wiring;
            watchdog.working(*node, || future.as_mut().poll(context))
        })));
        Incarnation { deliver, host, ports, task }
    }

    /// The handles that an `Inspector` uses to record this node's state. `name` is the node's name.
    pub fn subject(&self, name: &str) -> Subject {
        let (host, has_run) = (self.host.clone(), self.ports.has_run.clone());
        Subject { name: name.into(), host, has_run, unread: VecDeque::new() }
    }

    pub fn deliver(&self, message: Message) -> Result<(), Backlogged> {
        (self.deliver)(message)
    }

    pub fn set_paused(&self, is_paused: bool) {
        self.ports.set_paused(is_paused);
        if is_paused { self.host.pause() } else { self.host.resume() }
    }

    /// Ends the node at once. From then on, it can't send or save anything, even from a destructor.
    pub fn kill(&self) {
        self.ports.kill();
        // Pause first. Otherwise, ready tasks would run once more before they are dropped.
        self.host.pause();
        self.stop();
    }

    /// Ends the node, because the run is over.
    pub fn stop(&self) {
        self.task.abort();
    }
}

/// Dropping this guard reports the node's exit, even during a panic. The exit of a killed node isn't reported.
struct ExitGuard(Arc<Ports>);

impl Drop for ExitGuard {
    fn drop(&mut self) {
        let Wiring { node, unread, .. } = &self.0.wiring;
        if !self.0.is_killed() {
            self.0.log_streams();
            unread.lock().push(NodeEvent::Ended { node: *node, exit: Exit::Simulated });
        }
    }
}
