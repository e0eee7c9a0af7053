//! The final phase: each worker executes the workload's final operations in order. The workload may
//! request another round, for all workers.

use rand::rngs::StdRng;
use world::record::final_reader;
use world::workload::{FinalOperations, Request};

use super::{EventLoop, Scheduled};
use crate::console::Phase;

pub(super) struct FinalPhase {
    operations: Box<dyn FinalOperations>,
    rng: StdRng,
    /// The workers, in starting order.
    order: Vec<usize>,
    /// How many workers are not done.
    unfinished: usize,
}

impl EventLoop<'_> {
    /// Whether the workload has a final phase.
    pub fn has_final_phase(&self) -> bool {
        self.session.final_operations().is_some()
    }

    /// Starts every worker's final operations at once, in random order.
    pub fn begin_final_phase(&mut self) {
        self.begin_phase(Phase::Final);
        let Some(mut operations) = self.session.final_operations() else { return };
        self.watchdog.without_rounds(|| operations.begin(&self.history));
        let (rng, mut order) = (self.plan.final_randomness(), self.plan.final_order());
        if self.plan.has_one_final_reader {
            let (nodes, now) = (&self.settings.nodes, self.now());
            // Workers are assigned to the nodes in turn.
            order.retain(|worker| worker.is_multiple_of(nodes.count()));
            final_reader::record(&mut self.history, now, &nodes[0]);
        }
        self.final_phase = Some(FinalPhase { operations, rng, order, unfinished: 0 });
        self.begin_final_round();
    }

    /// Starts a round of final operations on every worker.
    pub(super) fn begin_final_round(&mut self) {
        let Some(phase) = &mut self.final_phase else { return };
        phase.unfinished = phase.order.len();
        for worker in phase.order.clone() {
            self.next_final_operations(worker, false);
        }
    }

    /// Whether every worker has finished its final operations.
    pub fn is_final_phase_over(&self) -> bool {
        self.final_phase.as_ref().is_none_or(|phase| phase.unfinished == 0)
    }

    /// Executes a free worker's next final operations, up to one that takes time. `follows_previous` is true if the
    /// history's last event completed this worker's previous final operation.
    pub(super) fn next_final_operations(&mut self, worker: usize, mut follows_previous: bool) {
        while let Some(phase) = &mut self.final_phase {
            let last = self.history.events().last().filter(|_| follows_previous);
            let Some((wait, request)) = phase.operations.next(worker, last, &mut phase.rng) else {
                phase.unfinished -= 1;
                if phase.unfinished == 0
                    && let Some(wait) = phase.operations.next_round()
                {
                    phase.unfinished = phase.order.len();
                    self.queue.add(self.moment + wait, Scheduled::FinalRound);
                }
                return;
            };
            if !wait.is_zero() {
                let due = self.moment + wait;
                return self.queue.add(due, Scheduled::FinalOperation(worker, request));
            }
            self.invoke(worker, request, true);
            if self.workers.is_busy(worker) {
                return;
            }
            follows_previous = true;
        }
    }

    /// Invokes a final operation whose delay has elapsed.
    pub(super) fn begin_final_operation(&mut self, worker: usize, request: Request) {
        self.invoke(worker, request, true);
        if !self.workers.is_busy(worker) {
            self.next_final_operations(worker, true);
        }
    }
}
