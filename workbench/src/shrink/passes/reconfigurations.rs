//! Shrinks reconfigurations (changes of the cluster's membership): removes them, and simplifies the remaining ones.

use std::time::Duration;

use world::checker::Finding;
use world::membership::Reconfiguration;
use world::plan::scenario::{Action, FaultKind, Step, TimedStep};
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::failure::FailureKind;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// The units to which times are rounded down, in milliseconds.
const UNITS: [i64; 3] = [1_000, 100, 10];

impl Case {
    /// Edits the reconfiguration at this index, but never moves it before the previous one.
    fn with_edited_reconfiguration(
        &self,
        index: usize,
        edit: impl Fn(&mut Reconfiguration),
    ) -> Case {
        let mut steps = self.scenario.reconfigurations().to_vec();
        edit(&mut steps[index]);
        steps[index].at = steps[index].at.max(steps[index.saturating_sub(1)].at);
        let others = self.split_off(FaultKind::Reconfiguration).1;
        self.with_timeline(
            others.into_iter().chain(steps.into_iter().map(TimedStep::Reconfiguration)),
        )
    }
}

impl<J: Judge> Search<J> {
    /// Looks for the same failure in a run that has only one of the reconfigurations, and at most one partition.
    ///
    /// The failure may need a fault at just the right moment of a reconfiguration. Removing earlier steps would shift
    /// that moment, so this pass builds new runs instead. It tries cutting off a member at many different moments.
    pub fn isolate_reconfigurations(&mut self) -> Result<(), Over> {
        /// When the reconfiguration starts. Most clusters have elected a leader by then.
        const START: Time = Time::from_millis(3_000);
        const LATENCY: Duration = Duration::from_millis(20);
        const MOMENTS: u32 = 40;
        const FEW: usize = 3;
        let steps = self.best.scenario.reconfigurations().to_vec();
        let needs_operations = !self.failure.is_after_faults()
            && self.failure != FailureKind::Found(Finding::CONFLICTING_CLAIMS);
        if steps.is_empty() || needs_operations || self.best.scenario.step_count() <= FEW {
            return Ok(());
        }
        let mut quiet = self
            .best
            .with_operations_at_nodes()
            .with_default_ends()
            .with_faults(std::iter::empty());
        let options = &mut quiet.options;
        (options.network.latency, options.network.latency_dist, options.network.latency_until) =
            (LATENCY, None, None);
        let members = options.fault_flags.initial_members.unwrap_or(options.nodes.count());
        let with = |step: &Reconfiguration, cut_off: Option<(usize, u32)>| {
            let mut step = step.clone();
            (step.at, step.node) = (START, cut_off.map_or(0, |(node, _)| node));
            let case = quiet.with_timeline([TimedStep::Reconfiguration(step)]);
            let Some((node, moment)) = cut_off else { return case };
            let action = Action::Partition(case.cutting_off(node, 0));
            case.with_steps(vec![Step { at: START + LATENCY * moment, action }])
        };
        let cuts = (0..MOMENTS)
            .flat_map(|moment| (0..members.min(FEW)).map(move |node| Some((node, moment))));
        let cuts = std::iter::once(None).chain(cuts);
        self.keep_first_that_fails(
            cuts.flat_map(|cut| steps.iter().take(FEW).map(move |step| with(step, cut))),
        )
    }

    /// If a reconfiguration stalled, tries removing it. If the cluster still gets stuck, keeps the smaller case and
    /// changes the failure to `NO_PROGRESS`.
    fn drop_stalled_reconfiguration(&mut self) -> Result<(), Over> {
        let no_progress = FailureKind::Found(Finding::NO_PROGRESS);
        let (mut steps, others) = self.best.split_off(FaultKind::Reconfiguration);
        if self.failure == FailureKind::Found(Finding::STALLED_RECONFIGURATION) && steps.len() > 1 {
            steps.pop();
            let case = self.best.with_timeline([steps, others].concat());
            if self.attempt(case.clone(), &[])? == Some(no_progress) {
                self.switch_to(case, no_progress);
            }
        }
        Ok(())
    }

    /// Removes as many reconfigurations as possible. Then tries default settings and rounder times for the rest.
    pub fn simplify_reconfigurations(&mut self) -> Result<(), Over> {
        if self.best.options.fault_flags.initial_members.is_none()
            && self.best.scenario.reconfigurations().is_empty()
        {
            return Ok(());
        }
        // If an operation is planned for a spare or destroyed node, its client contacts a member instead. Update the
        // plan to use the nodes that were actually contacted.
        self.keep_if_fails(self.best.with_operations_as(&self.invocations))?;
        self.drop_stalled_reconfiguration()?;
        self.drop_steps_of(FaultKind::Reconfiguration)?;
        for index in 0..self.best.scenario.reconfigurations().len() {
            self.keep_if_fails(
                self.best
                    .with_edited_reconfiguration(index, |step| step.grace_period = Duration::ZERO),
            )?;
            self.keep_if_fails(self.best.with_edited_reconfiguration(index, |step| step.node = 0))?;
            for member in self.best.scenario.reconfigurations()[index].members.clone() {
                self.keep_if_fails(self.best.with_edited_reconfiguration(index, |step| {
                    if step.members.len() > 1 {
                        step.members.retain(|other| *other != member);
                    }
                }))?;
            }
            let case = self.best.clone();
            self.keep_first_that_fails(UNITS.map(|unit| {
                case.with_edited_reconfiguration(index, |step| {
                    step.at = Time::from_millis(step.at.millis() / unit * unit)
                })
            }))?;
        }
        Ok(())
    }
}
