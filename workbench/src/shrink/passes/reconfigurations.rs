//! Shrinks reconfigurations (changes of the cluster's membership): removes them, and simplifies the remaining ones.

use std::time::Duration;

use world::checker::Finding;
use world::membership::Reconfiguration;
use world::plan::step::{Action, Step, StepKind};
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::failure::FailureKind;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// The units to which times are rounded down, in milliseconds.
const UNITS: [i64; 3] = [1_000, 100, 10];

impl Case {
    /// The reconfigurations, in order.
    fn reconfigurations(&self) -> Vec<Reconfiguration> {
        let changes = self.scenario.steps.iter().filter_map(|step| match &step.action {
            Action::Reconfigure(change) => Some(change.clone()),
            _ => None,
        });
        changes.collect()
    }

    /// Edits the reconfiguration at this index.
    fn with_edited_reconfiguration(
        &self,
        index: usize,
        edit: impl Fn(&mut Reconfiguration),
    ) -> Case {
        let (mut steps, others) = self.split_off(StepKind::Reconfiguration);
        if let Action::Reconfigure(change) = &mut steps[index].action {
            edit(change);
        }
        self.with_steps([steps, others].concat())
    }

    /// Rounds a reconfiguration's time down to a multiple of `unit` milliseconds, but never moves it before the
    /// previous reconfiguration.
    fn with_earlier_reconfiguration(&self, index: usize, unit: i64) -> Case {
        let (mut steps, others) = self.split_off(StepKind::Reconfiguration);
        let earliest = index.checked_sub(1).map_or(Time::ZERO, |before| steps[before].at);
        steps[index].at = Time::from_millis(steps[index].at.millis() / unit * unit).max(earliest);
        self.with_steps([steps, others].concat())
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
        let changes = self.best.reconfigurations();
        let needs_operations = !self.failure.is_after_faults()
            && self.failure != FailureKind::Found(Finding::CONFLICTING_CLAIMS);
        if changes.is_empty() || needs_operations || self.best.scenario.steps.len() <= FEW {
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
        let with = |change: &Reconfiguration, cut_off: Option<(usize, u32)>| {
            let node = cut_off.map_or(0, |(node, _)| node);
            let action = Action::Reconfigure(Reconfiguration { node, ..change.clone() });
            let partition = cut_off.map(|(node, moment)| Step {
                at: START + LATENCY * moment,
                action: Action::Partition(quiet.cutting_off(node, 0)),
            });
            quiet.with_steps([Step { at: START, action }].into_iter().chain(partition))
        };
        let cuts = (0..MOMENTS)
            .flat_map(|moment| (0..members.min(FEW)).map(move |node| Some((node, moment))));
        let cuts = std::iter::once(None).chain(cuts);
        self.keep_first_that_fails(
            cuts.flat_map(|cut| changes.iter().take(FEW).map(move |change| with(change, cut))),
        )
    }

    /// If a reconfiguration stalled, tries removing it. If the cluster still gets stuck, keeps the smaller case and
    /// changes the failure to `NO_PROGRESS`.
    fn drop_stalled_reconfiguration(&mut self) -> Result<(), Over> {
        let no_progress = FailureKind::Found(Finding::NO_PROGRESS);
        let (mut steps, others) = self.best.split_off(StepKind::Reconfiguration);
        if self.failure == FailureKind::Found(Finding::STALLED_RECONFIGURATION) && steps.len() > 1 {
            steps.pop();
            let case = self.best.with_steps([steps, others].concat());
            if self.attempt(case.clone(), &[])? == Some(no_progress) {
                self.switch_to(case, no_progress);
            }
        }
        Ok(())
    }

    /// Removes as many reconfigurations as possible. Then tries default settings and rounder times for the rest.
    pub fn simplify_reconfigurations(&mut self) -> Result<(), Over> {
        if self.best.options.fault_flags.initial_members.is_none()
            && !self.best.scenario.has(StepKind::Reconfiguration)
        {
            return Ok(());
        }
        // If an operation is planned for a spare or destroyed node, its client contacts a member instead. Update the
        // plan to use the nodes that were actually contacted.
        self.keep_if_fails(self.best.with_operations_as(&self.invocations))?;
        self.drop_stalled_reconfiguration()?;
        self.drop_steps_of(StepKind::Reconfiguration)?;
        for index in 0..self.best.reconfigurations().len() {
            self.keep_if_fails(self.best.with_edited_reconfiguration(index, |change| {
                change.grace_period = Duration::ZERO
            }))?;
            self.keep_if_fails(
                self.best.with_edited_reconfiguration(index, |change| change.node = 0),
            )?;
            for member in self.best.reconfigurations()[index].members.clone() {
                self.keep_if_fails(self.best.with_edited_reconfiguration(index, |change| {
                    if change.members.len() > 1 {
                        change.members.retain(|other| *other != member);
                    }
                }))?;
            }
            let case = self.best.clone();
            self.keep_first_that_fails(
                UNITS.map(|unit| case.with_earlier_reconfiguration(index, unit)),
            )?;
        }
        Ok(())
    }
}
