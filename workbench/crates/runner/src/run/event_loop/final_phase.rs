//! The final phase of a run. Each worker (a client of one node) executes the workload's final operations, such as a
//! last read, in order. When all workers have finished, the workload may ask for another round.

use rand::rngs::StdRng;
use world::record::measurements::FinalReader;
use world::workload::{FinalOperations, Request};

use super::{EventLoop, Scheduled};
use crate::console::Phase;

pub(super) struct FinalPhase {
    operations: Box<dyn FinalOperations>,
    rng: StdRng,
    /// The workers, in the order in which they start their final operations.
    order: Vec<usize>,
    /// How many workers have yet to finish this round.
    unfinished: usize,
}

impl EventLoop<'_> {
    pub fn has_final_phase(&self) -> bool {
        self.session.final_operations().is_some()
    }

    /// Starts every worker's final operations at once, in random order.
    pub fn begin_final_phase(&mut self) {
        self.begin_phase(Phase::Final);
        let Some(mut operations) = self.session.final_operations() else { return };
        self.watchdog.without_rounds(|| operations.begin(&self.history));
        let (rng, mut order) = (self.plan.final_randomness(), self.plan.final_order());
        if self.settings.session.flags.has_one_final_reader(&*self.settings.workload) {
            let (nodes, now) = (&self.settings.nodes, self.now());
            // Keep only the workers of node 0. Worker i talks to node i modulo the number of nodes.
            order.retain(|worker| worker.is_multiple_of(nodes.count()));
            let reader = &nodes[self.contact_for(0)];
            self.history.record(now, FinalReader(reader.to_owned()));
        }
        order.iter().for_each(|worker| self.follow_members(*worker));
        self.final_phase = Some(FinalPhase { operations, rng, order, unfinished: 0 });
        self.begin_final_round();
    }

    pub(super) fn begin_final_round(&mut self) {
        let Some(phase) = &mut self.final_phase else { return };
        phase.unfinished = phase.order.len();
        for worker in phase.order.clone() {
            self.next_final_operations(worker, false);
        }
    }

    pub fn is_final_phase_over(&self) -> bool {
        self.final_phase.as_ref().is_none_or(|phase| phase.unfinished == 0)
    }

    /// Executes an idle worker's final operations until one of them has to wait. `follows_previous` is true if the
    /// worker has just completed an operation. That completion must be the last event in the history.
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
