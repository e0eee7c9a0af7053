//! Runs the serving check (`--must-serve`): once the faults have ended, the nodes must serve clients again.
//!
//! If every operation has succeeded and no node was out, the history is evidence enough. Otherwise, the check sends
//! requests of its own, called *probes*. A node gets one probe of each kind, and the nodes take turns until each kind
//! has succeeded. Only one probe is in flight at a time, so probes can't conflict with each other:
//!
//! ```text
//! 10.0 s  the faults end
//! 10.0 s  put at n0: error 11    get at n0: error 11
//! 10.0 s  put at n1: error 11    get at n1: error 11     the round has failed, so back off
//! 10.2 s  put at n0: ok          get at n0: ok           the cluster serves
//! ```
//!
//! With `--must-serve every-node`, each node is tested in this way on its own.
//!
//! The probes follow the final phase, because they could hide a bug from the final reads. For example, a new value may
//! make a node gossip an old value that it had failed to send.

use std::collections::BTreeSet;
use std::time::Duration;

use world::error::Error;
use world::membership::Standing;
use world::record::history::{Event, Failure, Kind};
use world::record::outages::outages;
use world::record::propagation::Propagation;
use world::record::serving::{MustServe, ServingProbes, ServingRecord};
use world::record::steady_state::Measurement;
use world::time::Time;

use super::EventLoop;
use crate::console::Phase;

const INITIAL_BACKOFF: Duration = Duration::from_millis(200);
const MAX_BACKOFF: Duration = Duration::from_secs(2);

/// Each node gets at least this many turns, even if timeouts at other nodes have used up the time.
const MIN_ROUNDS: usize = 2;

impl EventLoop<'_> {
    /// Runs the check, if the plan has one. `healed` is the time at which the faults end.
    pub async fn check_serving(&mut self, healed: Time) -> Result<(), Error> {
        let must_serve = self.plan.must_serve;
        if must_serve == MustServe::None {
            return Ok(());
        }
        let mut probes = None;
        if self.needs_serving_probes() {
            self.final_phase = None;
            if self.status.phase == Phase::Main {
                self.begin_recovery(healed);
            }
            // The statistics on how values spread must not wait for the probes' values, which nobody reads.
            let propagation =
                std::mem::replace(&mut self.propagation, Propagation::new(self.nodes.len()));
            let sent = self.send_serving_probes().await;
            self.propagation = propagation;
            probes = Some(sent?);
        }
        let has_failed_finals =
            self.completions(0).any(|event| event.is_final && event.failure.is_some());
        if probes.is_some() || has_failed_finals {
            let now = self.now();
            ServingRecord::new(must_serve, healed, probes).record(&mut self.history, now);
        }
        Ok(())
    }

    /// Whether the history leaves it open that the nodes have stopped serving.
    fn needs_serving_probes(&self) -> bool {
        if !self.plan.has_serving_probes {
            return false;
        }
        if self.history.operations().is_empty() || !outages(&self.history).is_empty() {
            return true;
        }
        // Nodes that never reply, even without faults, have failed already. Don't keep their author waiting.
        let has_faults = self.plan.has_partitions() || self.settings.conditions.loss > 0.0;
        let is_silent = self.completions(0).all(|event| event.failure == Some(Failure::Timeout));
        (has_faults || !is_silent)
            && !self.completions(0).all(|event| self.session.is_success(event))
    }

    /// Probes the nodes, and stops at the first group of nodes that doesn't serve.
    async fn send_serving_probes(&mut self) -> Result<ServingProbes, Error> {
        self.advance_while(Self::any_restarting).await?;
        let members = match &self.operator {
            Some(operator) => operator.membership.nodes(&[Standing::Member]),
            None => (0..self.nodes.len()).collect(),
        };
        let group = if self.plan.must_serve == MustServe::EveryNode { 1 } else { members.len() };
        let mut probes = ServingProbes::default();
        probes.first = self.history.operations().len();
        for nodes in members.chunks(group) {
            let missing = self.probe_until_served(nodes).await?;
            if !missing.is_empty() {
                probes.missing = missing.into_iter().map(str::to_owned).collect();
                probes.nodes = self.names(nodes);
                break;
            }
        }
        Ok(probes)
    }

    /// Probes `nodes` in turn until each kind of operation has succeeded, or the time is up. Returns the kinds that
    /// count as missing.
    async fn probe_until_served(&mut self, nodes: &[usize]) -> Result<Vec<&'static str>, Error> {
        let first = self.history.operations().len();
        let (deadline, mut backoff) = (self.now() + self.plan.serving_limit(), INITIAL_BACKOFF);
        for round in 1.. {
            for &node in nodes {
                self.probe_node(node).await?;
                if self.unsuccessful_kinds(first).is_empty() {
                    return Ok(vec![]);
                }
            }
            let is_hopeless = self.completions(first).all(|event| {
                self.session.is_success(event)
                    || event.failure.as_ref().is_some_and(Failure::is_permanent)
            });
            if is_hopeless || (round >= MIN_ROUNDS && self.now() >= deadline) {
                break;
            }
            self.advance_until(self.now() + backoff).await?;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
        let mut missing = self.unsuccessful_kinds(first);
        missing.retain(|f| !self.may_be_exhausted(f, first));
        Ok(missing)
    }

    /// Sends `node` one probe of each kind. Stops after a timeout, because the other probes would probably wait too.
    async fn probe_node(&mut self, node: usize) -> Result<(), Error> {
        let number = self.history.operations().len();
        for request in self.session.probe_of_each_kind(&self.history, number) {
            let index = self.history.operations().len();
            let worker = self.workers.of_node(node, self.session.as_ref(), &mut self.clients);
            self.invoke(worker, request, false);
            self.advance_while(Self::any_busy).await?;
            if self.completions(index).any(|event| event.failure == Some(Failure::Timeout)) {
                break;
            }
        }
        Ok(())
    }

    /// The completions of the operations from the index `first` on.
    fn completions(&self, first: usize) -> impl Iterator<Item = &Event> {
        let operations = self.history.operations()[first..].iter();
        operations.filter_map(|operation| Some(&self.history.events()[operation.completed?]))
    }

    /// The kinds of operation that were tried from the index `first` on, but didn't succeed.
    fn unsuccessful_kinds(&self, first: usize) -> Vec<&'static str> {
        let mut kinds = BTreeSet::new();
        kinds.extend(self.completions(first).map(|event| event.f));
        for success in self.completions(first).filter(|event| self.session.is_success(event)) {
            kinds.remove(success.f);
        }
        kinds.into_iter().collect()
    }

    /// Whether the data may make every further `f` impossible, as when all seats are sold. That can happen only in a
    /// custom workload, whose probes are random requests. The operation must have succeeded earlier, the cluster must
    /// still respond, and it must have declined a probe because of its data.
    fn may_be_exhausted(&self, f: &str, first: usize) -> bool {
        let is_declined = |event: &Event| event.failure.as_ref().is_none_or(Failure::is_about_data);
        self.plan.custom_workload.is_some()
            && self.plan.must_serve == MustServe::Cluster
            && self.completions(0).any(|event| event.f == f && self.session.is_success(event))
            && self.completions(first).any(|event| event.kind == Kind::Ok)
            && self.completions(first).any(|event| event.f == f && is_declined(event))
    }
}
