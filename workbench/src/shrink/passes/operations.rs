//! The shrinking passes that remove and simplify the operations of a failing run.

use world::plan::step::Step;

use crate::shrink::case::Span;
use crate::shrink::judge::Judge;
use crate::shrink::minimize::{minimize, thin_out};
use crate::shrink::search::{Over, Search};

impl<J: Judge> Search<J> {
    /// Assigns each operation to a fixed node, rather than to a client. This must happen before nodes can be removed.
    pub fn pin_operations(&mut self) -> Result<(), Over> {
        let as_planned = self.best.with_operations_at_nodes();
        if as_planned != self.best && !self.keep_if_fails_as_slow(as_planned)? {
            self.keep_if_fails_as_slow(self.best.with_operations_as(&self.invocations))?;
        }
        Ok(())
    }

    /// Removes operations and faults together, in one quick pass. The steps that cause a failure tend to be close in
    /// time, so long stretches can often be removed at once. That is far faster than one pass per kind of step.
    pub fn thin_out_steps(&mut self) -> Result<(), Over> {
        const MANY: usize = 500;
        if !self.is_time_expensive || self.best.main_steps().count() > MANY {
            return Ok(());
        }
        let operations = self.best.operations().into_iter().map(|operation| vec![operation]);
        let mut spans: Vec<Span> = self.best.spans().into_iter().chain(operations).collect();
        spans.sort_by_key(|span| span[0].at);
        thin_out(spans, |left| self.keep_if_fails_as_slow(self.best.with(&[], left))).map(drop)
    }

    /// Finds the shortest prefix of the operations that still fails, and then thins out that prefix in one quick pass.
    /// A binary search can find the prefix, because later operations can't affect earlier ones.
    pub fn narrow_to_failure(&mut self) -> Result<(), Over> {
        if !self.is_time_expensive || !self.is_long() {
            return Ok(());
        }
        let (operations, spans) = (self.best.operations(), self.best.spans());
        let mut fails = |part: &[Step]| self.keep_if_fails_as_slow(self.best.with(part, &spans));
        let (mut too_few, mut enough) = (0, operations.len());
        while enough - too_few > 1 {
            let count = too_few.midpoint(enough);
            match fails(&operations[..count])? {
                true => enough = count,
                false => too_few = count,
            }
        }
        let mut size = 4;
        while size < enough && !fails(&operations[enough - size..enough])? {
            size += size / 4;
        }
        thin_out(operations[enough.saturating_sub(size)..enough].to_vec(), fails).map(drop)
    }

    /// In a long run, tries only the first few operations, a second apart and without partitions, kills or pauses. If
    /// the bug needs neither concurrency nor faults, this saves hundreds of attempts.
    pub fn start_with_few(&mut self) -> Result<(), Over> {
        const MANY: usize = 1_000;
        const FEW: usize = 100;
        let operations = self.best.operations();
        if operations.len() >= MANY {
            self.keep_if_fails(self.best.with(&operations[..FEW], &[]).with_spacing(1_000))?;
        }
        Ok(())
    }

    /// Shrinks a run that seems to need many operations. Trying to remove each operation is expensive, so faults are
    /// removed first. The operations are then grouped into bursts. If the bug depends on load, bursts make it less
    /// sensitive to timing.
    pub fn reduce_long_run(&mut self) -> Result<(), Over> {
        if !self.is_long() {
            return Ok(());
        }
        self.drop_delays()?;
        self.drop_whole_nodes()?;
        self.drop_kinds_of_faults()?;
        self.drop_spans()?;
        for is_early in [true, false] {
            self.keep_if_fails_as_slow(self.best.with_bursts(is_early))?;
        }
        let spans = self.best.spans();
        thin_out(self.best.operations(), |left| {
            self.keep_if_fails_as_slow(self.best.with(left, &spans))
        })?;
        Ok(())
    }

    /// Removes as many operations as possible in a limited number of runs. Returns false if the limit ended the pass.
    pub fn drop_operations_within(&mut self, runs: usize) -> Result<bool, Over> {
        self.drop_delays()?;
        let (spans, last) = (self.best.spans(), self.runs + runs);
        let ended = minimize(self.best.operations(), |left| match self.runs < last {
            true => self.keep_if_fails_as_slow(self.best.with(left, &spans)).map_err(Some),
            false => Err(None),
        });
        match ended {
            Err(Some(over)) => Err(over),
            ended => Ok(ended.is_ok()),
        }
    }

    /// Tries to remove operations one at a time, and tests each removal with several seeds.
    /// One seed isn't enough, because some services reply at random. Removing a request changes their later replies,
    /// which may hide the bug.
    pub fn drop_operations_with_some_seed(&mut self) -> Result<(), Over> {
        const ENOUGH: usize = 3;
        const MOST: usize = 12;
        for index in (0..self.best.operations().len().min(MOST)).rev() {
            let mut operations = self.best.operations();
            if operations.len() > ENOUGH {
                operations.remove(index);
                let case = self.best.with(&operations, &self.best.spans());
                self.keep_if_fails_with_some_seed(case)?;
            }
        }
        Ok(())
    }

    /// Simplifies the argument of each operation as far as possible.
    pub fn simplify_operations(&mut self) -> Result<(), Over> {
        let session = self.best.options.session();
        for index in 0..self.best.scenario.steps.len() {
            loop {
                let case = self.best.clone();
                let Some(request) = case.request(index) else { break };
                for value in session.smaller(&request) {
                    if self.keep_if_fails_as_slow(case.with_value(index, value))? {
                        break;
                    }
                }
                if self.best == case {
                    break;
                }
            }
        }
        Ok(())
    }
}
