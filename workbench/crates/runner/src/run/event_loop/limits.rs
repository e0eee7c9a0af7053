//! Ends a run whose nodes exceed a limit on messages, bytes, processor time or real memory.

use world::error::{Error, Runaway, Storm};
use world::network::Envelope;

use super::EventLoop;
use crate::cluster::Cluster;
use crate::debugger;
use crate::run::limits::message_limits::Excess;
use crate::run::limits::pace::PaceCheck;
use crate::system::cpu_time;

impl EventLoop<'_> {
    /// Ends the run if the nodes have sent too much. A client's request raises the limits.
    pub(super) fn count_against_limits(&mut self, envelope: &Envelope) {
        if !self.cluster.is_in_real_time() {
            self.count_simulated_traffic(envelope);
        }
        if let Some(storm) = self.message_limits.sent(envelope, || self.cluster.queued()) {
            self.fail_for_storm(storm);
        }
        if envelope.src.is_client() {
            self.watchdog.vitals.requests.increment();
            self.message_limits.asked(self.services.keys());
            self.cluster.allow_at_once(self.message_limits.max_at_once() as usize);
        } else {
            self.traffic.add(envelope.src, envelope.body.len() as u64);
        }
    }

    fn count_simulated_traffic(&mut self, envelope: &Envelope) {
        let late_replies = self.watchdog.vitals.late_replies.get();
        if let Some(runaway) = self.traffic_limits.sent(envelope, late_replies) {
            self.fail_for_runaway(runaway);
        }
        self.watchdog.vitals.recent_bytes.set(self.traffic_limits.second.bytes);
    }

    /// Ends a simulation that crawls. This makes a system call, so it must be rare.
    #[cold]
    pub(super) fn check_pace(&mut self) {
        match self.pace.check(self.moment, cpu_time(), self.traffic_limits.second.messages) {
            PaceCheck::NewSecond => self.watchdog.vitals.samples.lock().clear(),
            PaceCheck::InTime => {}
            PaceCheck::TooSlow if debugger::is_attached() => {}
            PaceCheck::TooSlow => self.fail_for_runaway(self.explain_crawl()),
        }
    }

    fn explain_crawl(&self) -> Runaway {
        /// With fewer messages per node, their number is unlikely to be the problem.
        const MANY_MESSAGES: u64 = 1_000;
        let nodes = &self.settings.nodes;
        let samples = self.watchdog.vitals.samples.lock().clone();
        let busiest =
            samples.iter().max_by_key(|(_, count)| **count).map(|(&node, _)| &nodes[node]);
        let seconds = self.pace.limit.as_secs();
        let what = format!("one simulated second took more than {seconds} s of processor time");

        let mut sentences = vec![];
        if let Some(node) = busiest {
            sentences.push(format!("The busiest node was {node}."));
        }
        sentences.push(format!("So far, there were {}.", self.traffic.describe(nodes)));
        sentences.push(
            "Does each message or timer scan or copy a collection that keeps growing?".into(),
        );
        let second = &self.traffic_limits.second;
        if second.messages >= MANY_MESSAGES * nodes.count() as u64 {
            sentences.extend(second.cause());
        }
        let node = busiest.unwrap_or(&nodes[self.watchdog.vitals.last_node()]);
        Runaway::new(Some(node), what, sentences.join(" "))
    }

    /// Ends a run whose processes were too large in their latest sample.
    pub(super) fn check_process_memory(&mut self) {
        if let Cluster::Processes(processes) = &mut self.cluster
            && let Some(runaway) = processes.check_memory(self.watchdog.vitals.requests.get())
        {
            self.fail_for_runaway(runaway);
        }
    }

    #[cold]
    pub(super) fn fail_for_storm(&mut self, Excess { count, sample }: Excess) {
        self.traffic.late_replies = self.watchdog.vitals.late_replies.get();
        // The storm has its own count. That includes queued messages, which `traffic` hasn't seen yet.
        let sizes = self.traffic.describe_sizes(&self.settings.nodes);
        let storm = Storm { count, when: self.when(), sizes, causes: self.traffic.cause(), sample };
        self.failure.get_or_insert(Error::Storm(Box::new(storm)));
    }

    #[cold]
    fn fail_for_runaway(&mut self, runaway: Runaway) {
        if self.failure.is_none() {
            let last_messages = self.watchdog.last_delivered(&self.settings.nodes);
            let runaway = Runaway { when: Some(self.when()), last_messages, ..runaway };
            self.failure = Some(Error::Runaway(Box::new(runaway)));
        }
    }
}
