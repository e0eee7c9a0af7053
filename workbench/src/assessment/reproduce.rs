//! The flags of an assessment's runs, and the commands that reproduce them.

use workbench_make::{Goal, Invocation, Variable};

use super::{Assessor, FirstFailure, ProgressListener, Tester};
use crate::checkpoint::Checkpoint;
use crate::options::Options;
use crate::options::words::{values, without_flags};

impl<C: Tester, P: ProgressListener> Assessor<'_, C, P> {
    /// The flags with which `run` has failed, except its seed.
    pub fn flags_of(&self, run: &FirstFailure) -> Vec<String> {
        match &run.missed {
            Some(missed) => self.checkpoint_flags(&missed.checkpoint),
            None => self.requirements.flags.clone(),
        }
    }

    pub(super) fn checkpoint_flags(&self, checkpoint: &Checkpoint) -> Vec<String> {
        let mut flags = vec!["--scenario".to_owned(), checkpoint.path.display().to_string()];
        if let Some(command) = self.make_command_for(checkpoint) {
            flags.extend(["--reproduce-with".to_owned(), command.to_string()]);
        }
        flags
    }

    fn make_command_for(&self, checkpoint: &Checkpoint) -> Option<Invocation> {
        if checkpoint.is_built_in {
            return None;
        }
        let command = match self.requirements.subject.stage() {
            Some(stage) => Invocation::of(Goal::Simulate).with(Variable::Stage, stage),
            None => self.make_run_command()?,
        };
        Some(command.with(Variable::Scenario, &checkpoint.path.display().to_string()))
    }

    /// The `make run` that names only the program and its arguments, if make has started this assessment.
    fn make_run_command(&self) -> Option<Invocation> {
        let flags: Vec<&str> = self.requirements.flags.iter().map(String::as_str).collect();
        let typed = Invocation::read(values(&flags, &["--reproduce-with"]).pop()?)?;
        let command = Invocation::of(Goal::Run).with(Variable::Bin, typed.get(Variable::Bin)?);
        let typed_flags = format!(" {}", typed.get_or(Variable::Flags, ""));
        Some(match typed_flags.split_once(" -- ") {
            Some((_, arguments)) => command.with(Variable::Flags, &format!("-- {arguments}")),
            None => command,
        })
    }

    /// The command that reproduces and explains a run of the sweep.
    pub fn reproduce(&self, seed: u64) -> String {
        let flags = || self.requirements.flags.iter().map(String::as_str);
        if let Ok(options) = Options::parse(flags())
            && options.reproduce_with.is_some()
        {
            return options.reproduce(seed);
        }
        let seed = seed.to_string();
        let mut flags = without_flags(flags(), &["--seed"], &[]);
        flags.extend(["--seed", &seed]);
        self.tester.test_command(&flags)
    }

    /// The command that reproduces and explains a failing run.
    pub fn reproduce_run(&self, FirstFailure { run, missed }: &FirstFailure) -> String {
        match missed {
            Some(missed) => self.reproduce_checkpoint(&missed.checkpoint, run.seed),
            None => self.reproduce(run.seed),
        }
    }

    pub(super) fn reproduce_checkpoint(&self, checkpoint: &Checkpoint, seed: u64) -> String {
        let seed = seed.to_string();
        if let Some(command) = self.make_command_for(checkpoint) {
            return command.with(Variable::Seed, &seed).to_string();
        }
        let path = checkpoint.path.display().to_string();
        self.tester.test_command(&["--scenario", &path, "--seed", &seed])
    }
}
