//! Kills, restarts, pauses and resumes nodes, and buffers the messages that are sent to paused nodes.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;
use world::compact::CollectCompact;
use world::error::FailureCause;
use world::network::Envelope;
use world::plan::step::NodeFault;
use world::record::faults::InjectedFault;
use world::record::journal::Fate;
use world::record::outages::{OutageKind, Verb};
use world::time::Time;

use super::phases::SET_UP_LIMIT;
use super::{EventLoop, Scheduled};
use crate::cluster::Backlogged;

/// How many buffered messages a resumed node gets per millisecond. If a long pause's messages were all delivered at
/// once, the workbench might wrongly report a message storm, or a node that has stopped reading.
const CATCH_UP: usize = 100;

/// The event loop's record of a node's faults and restarts.
#[derive(Debug, Clone, Default)]
pub(super) struct NodeState {
    /// Whether the node is down, paused or destroyed.
    pub outage: Option<OutageKind>,
    /// When `init` is due, if the node has been restarted and is still waiting for it.
    pub init_due: Option<Instant>,
    /// The client that sent `init` after the latest restart.
    pub init_client: Option<u64>,
    /// Whether the node has answered `init` since it last started.
    pub has_answered_init: bool,
    /// The node's first unexpected reply. It may explain why `init` or `topology` times out. Cleared when the node
    /// answers either request, or is killed.
    pub unexpected_reply: Option<String>,
    /// The node's first invalid line of output. Cleared together with `unexpected_reply`.
    pub invalid_line: Option<String>,
    /// When the node was last resumed.
    pub resumed: Option<Instant>,
    /// When the node was last restarted. Tracked only for real processes.
    pub restarted: Option<Time>,
    /// Whether the node has sent a message to a peer since it last started.
    pub has_contacted_peer: bool,
    /// Messages that arrived during a pause, and have not been delivered yet.
    waiting: VecDeque<Envelope>,
}

impl EventLoop<'_> {
    /// Resumes all paused nodes, and restarts all killed ones.
    pub fn end_outages(&mut self, time: Time) {
        for (kind, verb) in [(OutageKind::Paused, Verb::Resume), (OutageKind::Killed, Verb::Start)]
        {
            if self.nodes.iter().any(|node| node.outage == Some(kind)) {
                self.inject_node_fault(
                    time,
                    NodeFault { verb, nodes: (0..self.nodes.len()).collect() },
                );
            }
        }
    }

    /// Whether a restarted node has yet to answer `init`.
    pub fn any_restarting(&self) -> bool {
        !self.all_set_up() || self.nodes.iter().any(|node| node.init_due.is_some())
    }

    /// Kills nodes, deletes their disks, and keeps them from being restarted.
    pub(super) fn kill_for_good(&mut self, nodes: &[usize]) {
        if nodes.is_empty() {
            return;
        }
        let is_running =
            |node: &usize| !self.nodes[*node].outage.is_some_and(OutageKind::loses_memory);
        let running: Vec<usize> = nodes.iter().copied().filter(is_running).collect();
        running.iter().for_each(|&node| self.forget(node));
        if !running.is_empty() {
            self.apply(Verb::Kill, &running);
        }
        self.history.record(self.now(), InjectedFault::Destruction { nodes: self.names(nodes) });
        for &node in nodes {
            self.cluster.delete_disk(node);
            self.nodes[node].outage = Some(OutageKind::Destroyed);
        }
        self.show_outages();
    }

    pub(super) fn inject_node_fault(&mut self, time: Time, NodeFault { verb, nodes }: NodeFault) {
        let mut hit = vec![];
        for &node in &nodes {
            match (verb, self.nodes[node].outage) {
                (Verb::Kill, None | Some(OutageKind::Paused)) => self.forget(node),
                (Verb::Start, Some(OutageKind::Killed)) | (Verb::Pause, None) => {}
                (Verb::Resume, Some(OutageKind::Paused)) => {
                    self.nodes[node].resumed = Some(self.moment);
                    self.queue.add(self.moment, Scheduled::CatchUp(node));
                }
                _ => continue,
            }
            self.nodes[node].outage = verb.begins();
            hit.push(node);
        }
        let damage = self.apply(verb, &hit);
        let damage = damage.into_iter().map(|damage| damage.map(str::to_owned));
        let damage = self.names(&hit).into_iter().zip(damage).collect_compact();
        let targets = (nodes.len() != self.nodes.len()).then(|| self.names(&nodes));
        self.history.record(time, InjectedFault::Nodes { verb, targets, hit: damage });
        if verb == Verb::Start {
            hit.into_iter().for_each(|node| self.schedule_init(node, time));
        }
        self.show_outages();
    }

    fn show_outages(&mut self) {
        let states = self
            .settings
            .nodes
            .iter()
            .zip(&self.nodes)
            .filter(|(_, node)| node.outage != Some(OutageKind::Destroyed));
        let out =
            states.filter_map(|(name, node)| Some(format!("{name} {}", node.outage?.state())));
        self.status.outages = out.collect();
        self.show_status();
    }

    /// Applies a fault. The run's clock stands still meanwhile. Returns the damage to each node's disk.
    fn apply(&mut self, verb: Verb, nodes: &[usize]) -> Vec<Option<&'static str>> {
        let mut damage = vec![None; nodes.len()];
        match verb {
            Verb::Kill => damage = self.cluster.kill(nodes),
            Verb::Pause => self.cluster.set_paused(nodes, true),
            Verb::Resume => self.cluster.set_paused(nodes, false),
            Verb::Start => {
                if let Err(error) = nodes.iter().try_for_each(|&node| self.cluster.restart(node)) {
                    self.failure.get_or_insert(error);
                }
            }
        }
        if let Some(clock) = &mut self.clock {
            clock.skip(Instant::now());
        }
        damage
    }

    /// Drops the buffered messages and the pending `init` of a node that is being killed.
    fn forget(&mut self, node: usize) {
        self.note_missing_init_ok(node);
        self.drop_queue(node, Fate::Missed { at: self.moment });
        let NodeState { init_client, waiting, .. } = std::mem::take(&mut self.nodes[node]);
        waiting.iter().for_each(|envelope| self.message_limits.arrived(envelope));
        // The client that sent `init` sends nothing else, so the request's `msg_id` is 1.
        if init_client.is_some_and(|client| self.clients.give_up(client, 1).is_some()) {
            self.unready -= 1;
        }
    }

    fn schedule_init(&mut self, node: usize, time: Time) {
        self.nodes[node].restarted = self.cluster.is_in_real_time().then_some(time);
        let due = self.moment + self.cluster.start_up_time();
        self.nodes[node].init_due = Some(due);
        if due > self.moment {
            self.queue.add(due, Scheduled::Init(node));
        } else {
            // In the queue, it would follow the messages that are already due.
            self.init_again(node);
        }
    }

    /// Sends `init` to a restarted node, unless it has been killed again.
    pub(super) fn init_again(&mut self, node: usize) {
        if self.nodes[node].init_due.take_if(|due| *due <= self.moment).is_some() {
            let client = self.set_up(node, self.init_request(node), "init_ok");
            self.nodes[node].init_client = Some(client);
        }
    }

    /// Whether a node has been restarted, and has yet to answer `init`.
    pub(super) fn is_restarting(&self, node: usize) -> bool {
        let NodeState { init_due, init_client, has_answered_init, .. } = self.nodes[node];
        (init_due.is_some() || init_client.is_some()) && !has_answered_init
    }

    /// Whether the timeout of an `init` request should be extended, because the node is paused or was paused recently.
    pub(super) fn is_init_held_up(&self, client: u64) -> bool {
        self.unready > 0
            && self.nodes.iter().any(|node| {
                let was_paused =
                    node.resumed.is_some_and(|resumed| self.moment < resumed + SET_UP_LIMIT);
                node.init_client == Some(client) && (node.outage.is_some() || was_paused)
            })
    }

    /// Delivers a message to a node, or buffers it until the node has resumed and caught up.
    pub(super) fn deliver(&mut self, node: usize, envelope: Envelope) {
        let NodeState { outage, waiting, .. } = &self.nodes[node];
        if outage.is_none() && waiting.is_empty() {
            return self.hand_over(node, envelope);
        }
        if let Some(storm) = self.message_limits.under_way(&envelope) {
            self.fail_for_storm(storm);
        }
        self.nodes[node].waiting.push_back(envelope);
    }

    /// Delivers the next batch of buffered messages to a resumed node.
    pub(super) fn catch_up(&mut self, node: usize) {
        if self.nodes[node].outage.is_some() {
            return;
        }
        for _ in 0..CATCH_UP {
            let Some(envelope) = self.nodes[node].waiting.pop_front() else {
                return self.resume_queue(node);
            };
            self.message_limits.arrived(&envelope);
            self.hand_over(node, envelope);
        }
        self.queue.add(self.moment + Duration::from_millis(1), Scheduled::CatchUp(node));
    }

    fn hand_over(&mut self, node: usize, envelope: Envelope) {
        if let Err(Backlogged(backlog)) = self.cluster.deliver(node, envelope) {
            self.fail(node, FailureCause::NotReading(backlog), self.when(), String::new());
        }
    }
}
