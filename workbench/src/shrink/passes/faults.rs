//! The shrinking passes that remove and simplify partitions, kills, pauses, and faults of individual messages.

use world::network::faults::{MessageFault, MessagePlace};
use world::plan::step::StepKind;

use crate::options::Options;
use crate::shrink::judge::Judge;
use crate::shrink::minimize::minimize;
use crate::shrink::search::{Over, Search};

impl<J: Judge> Search<J> {
    /// For each kind of fault, tries to remove all faults of that kind. A single attempt can remove dozens of faults.
    pub fn drop_kinds_of_faults(&mut self) -> Result<(), Over> {
        self.keep_if_fails(self.best.with_faults(std::iter::empty()))?;
        // Try to remove the simplest kinds last. If several kinds can each cause the failure, the simplest one remains.
        for &kind in StepKind::FAULTS.iter().rev() {
            self.keep_if_fails(self.best.without(kind))?;
        }
        Ok(())
    }

    /// Removes standalone faults of one kind, such as clock faults. `drop_spans` removes the other faults.
    pub fn drop_steps_of(&mut self, kind: StepKind) -> Result<(), Over> {
        let (case, (steps, others)) = (self.best.clone(), self.best.split_off(kind));
        minimize(steps, |left| self.keep_if_fails(case.with_steps([left, &others].concat())))
            .map(drop)
    }

    /// Removes partitions, kills and pauses.
    pub fn drop_spans(&mut self) -> Result<(), Over> {
        let (case, operations) = (self.best.clone(), self.best.operations());
        minimize(case.spans(), |left| self.keep_if_fails(case.with(&operations, left)))?;
        Ok(())
    }

    /// If few faults remain, tries to remove each of them, with several seeds. Removing a fault can change random
    /// choices, such as whose timer expires first or what a kill does to a disk. That alone may hide the bug.
    pub fn drop_faults_with_some_seed(&mut self) -> Result<(), Over> {
        const FEW: usize = 12;
        let (spans, places) =
            (self.best.spans().len(), Vec::from_iter(self.best.scenario.message_faults.places()));
        if !(2..=FEW).contains(&(spans + places.len())) {
            return Ok(());
        }
        for index in (0..spans).rev() {
            let mut spans = self.best.spans();
            spans.remove(index);
            self.keep_if_fails_with_some_seed(self.best.with(&self.best.operations(), &spans))?;
        }
        for place in places {
            let others =
                self.best.scenario.message_faults.iter().filter(|(other, _)| *other != place);
            self.keep_if_fails_with_some_seed(self.best.with_faults(others))?;
        }
        Ok(())
    }

    /// Tries to make each kill and pause affect fewer nodes, by sparing one node at a time.
    pub fn spare_nodes(&mut self) -> Result<(), Over> {
        for place in 0..self.best.scenario.steps.len() {
            for node in (0..self.best.options.nodes.count()).rev() {
                if let Some(case) = self.best.sparing(place, node) {
                    self.keep_if_fails(case)?;
                }
            }
        }
        Ok(())
    }

    /// Tries to make each partition isolate a single node. Also tries to remove each heal, because
    /// the network heals at the end of the main phase anyway.
    pub fn simplify_partitions(&mut self) -> Result<(), Over> {
        for place in (0..self.best.scenario.steps.len()).rev() {
            let case = self.best.clone();
            let nodes = 0..case.options.nodes.count();
            self.keep_first_that_fails(
                nodes.filter_map(|node| case.with_one_cut_off(place, node)),
            )?;
            if let Some(unhealed) = self.best.without_heal(place) {
                self.keep_if_fails(unhealed)?;
            }
        }
        Ok(())
    }

    /// Removes faults that affect individual messages.
    pub fn drop_faults(&mut self) -> Result<(), Over> {
        let case = self.best.clone();
        let faults: Vec<(MessagePlace, MessageFault)> =
            case.scenario.message_faults.iter().collect();
        minimize(faults, |left| self.keep_if_fails(case.with_faults(left.iter().copied())))?;
        Ok(())
    }

    /// Moves each message fault to an earlier message on its link. The bug may then need fewer earlier operations.
    pub fn move_faults(&mut self) -> Result<(), Over> {
        const EARLIEST: u64 = 8;
        let faults: Vec<(MessagePlace, MessageFault)> =
            self.best.scenario.message_faults.iter().collect();
        for (place, fault) in faults {
            let case = self.best.clone();
            let moved = |nth| {
                let others =
                    case.scenario.message_faults.iter().filter(|(other, _)| *other != place);
                case.with_faults(others.chain([(MessagePlace { nth, ..place }, fault)]))
            };
            self.keep_first_that_fails((1..place.nth.min(EARLIEST)).map(moved))?;
        }
        Ok(())
    }

    /// Tries the run without latency, with a constant latency, and with the defaults of a few other flags.
    pub fn simplify_conditions(&mut self) -> Result<(), Over> {
        self.keep_if_fails(self.best.without_latency())?;
        let simpler: [fn(&mut Options); 5] = [
            |options| options.network.latency_until = None,
            |options| options.network.latency_dist = None,
            |options| options.topology = None,
            |options| options.network.capacity = None,
            |options| options.fault_flags.retries = None,
        ];
        for simplify in simpler {
            let mut case = self.best.clone();
            simplify(&mut case.options);
            self.keep_if_fails(case)?;
        }
        Ok(())
    }
}
