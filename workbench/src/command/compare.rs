//! `workbench compare`: runs two stages with the same flags and seeds, and compares their results.

use std::cell::RefCell;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use runner::console::{Terminal, print_stderr};
use runner::run::ctrl_c::CtrlC;
use runner::system::fatal_seed;
use workbench_make::build::SIMULATION_PREFIX;
use workbench_make::{Invocation, Variable};
use world::error::Error;
use world::numbers::whole;
use world::text::counted;

use super::arguments::scenario_flags;
use super::exit::{exit, print, usage_error};
use super::shared::status_line::StatusLine;
use super::subprocess::runtime::block_on;
use super::subprocess::stage_program::{StageProgram, is_another_program};
use crate::assessment::SweepEvent;
use crate::options::{Options, with_seed, with_seed_variable};
use crate::output::seed_outcome::SeedOutcome;
use crate::simulation::warnings::runaway_advice;
use crate::sweep::comparison::{ComparedStage, Comparison};

/// Simulates two stages with the same seeds, and prints their results side by side
#[derive(Args)]
pub struct CompareArguments {
    /// The number of seeds, starting at --seed or at 1
    #[arg(long, value_name = "NUMBER", default_value_t = 200, value_parser = whole(1..=u64::MAX))]
    seeds: u64,

    /// The commands to suggest for reproducing a run, one per stage. The run's seed is added to each command [default:
    /// run each executable directly]
    #[arg(long, num_args = 2, value_names = ["FROM", "TO"])]
    reproduce_with: Vec<String>,

    /// The first stage's executable, built from its `simulate` example
    from: PathBuf,

    /// The second stage's executable
    to: PathBuf,

    /// The flags for both stages' runs, as for `workbench test` but without --bin
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    flags: Vec<String>,
}

impl CompareArguments {
    /// Runs both programs, and prints the comparison. After Ctrl-C, compares the seeds that both programs have
    /// finished. Nothing is stored. The exit status does not depend on the verdicts.
    pub fn run(&self) -> ExitCode {
        let flags = match scenario_flags(&self.flags) {
            Ok(of_scenario) => [of_scenario, self.flags.clone()].concat(),
            Err(error) => return exit(Err(error)),
        };
        Options::declare_workload(&flags);
        match Options::parse(flags.iter().map(String::as_str)) {
            Ok(options) => exit(
                CtrlC::of_process()
                    .and_then(|ctrl_c| block_on(self.compare(&options, ctrl_c)))
                    .map(|()| 0),
            ),
            Err(error) => usage_error(&error),
        }
    }

    async fn compare(&self, options: &Options, mut ctrl_c: CtrlC) -> Result<(), Error> {
        options.check()?;
        options.check_comparison()?;
        let seeds = options.seeds(self.seeds);
        let (first, last) = (seeds.start, seeds.end - 1);
        print_stderr(&format!("{}, seeds {first} to {last}", options.introduction()));
        options.without_effect().iter().for_each(|note| print_stderr(note));

        let count = seeds.end - seeds.start;
        let status = StatusLine::counting(count, true);
        let outcomes = RefCell::<[Vec<SeedOutcome>; 2]>::default();
        let add = |index: usize, outcome| {
            let mut outcomes = outcomes.borrow_mut();
            outcomes[index].push(outcome);
            let both = outcomes[0].len().min(outcomes[1].len());
            status.set_position(both as u64);
            status.set(format!("{both} of {count} seeds"));

            // A runaway ends its stage's sweep, so the other stage's later seeds couldn't be compared.
            let is_last = outcomes.iter().any(|runs| {
                runs.len() <= outcomes[index].len()
                    && runs.last().is_some_and(SeedOutcome::is_runaway)
            });
            if is_last { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        status.set(format!("0 of {count} seeds"));
        let from = self.sweep(0, &self.from, count, |outcome| add(0, outcome));
        let to = self.sweep(1, &self.to, count, |outcome| add(1, outcome));
        let ended = tokio::select! {
            biased;
            () = ctrl_c.pressed() => Err(Error::Interrupted),
            ended = async { tokio::try_join!(from, to) } => Ok(ended?),
        };
        drop(status);

        let [from, to] = outcomes.take();
        let both = from.len().min(to.len());
        if both > 0 {
            let mut advice = String::new();
            let stages =
                [(0, &self.from, from), (1, &self.to, to)].map(|(index, program, mut outcomes)| {
                    outcomes.truncate(both);
                    let last = &outcomes[both - 1];
                    advice += &runaway_advice(last, &self.reproduce(index, program, last.seed));
                    ComparedStage { name: self.name(index, program), outcomes }
                });
            let [from, to] = [(0, &self.from), (1, &self.to)]
                .map(|(index, program)| move |seed| self.reproduce(index, program, seed));
            print(&format!("\n{}{advice}", Comparison::new(stages)?.text([&from, &to])))?;
        }
        if ended.is_err() || (both as u64) < count {
            print_stderr(&format!("Stopped after {} of {count}.", counted(both, "seed")));
        }
        ended.map(drop)
    }

    fn name(&self, index: usize, program: &Path) -> String {
        let command = self.reproduce_with.get(index).and_then(|text| Invocation::read(text));
        let named = command.as_ref().and_then(|command| command.get(Variable::Stage));
        named.map_or_else(|| stage_name(program), str::to_owned)
    }

    async fn sweep(
        &self,
        index: usize,
        program: &Path,
        count: u64,
        each: impl Fn(SeedOutcome) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let name = self.name(index, program);
        // The outcomes are JSON, which needs no colours.
        let simulation =
            StageProgram::of(name.clone(), Some(program.to_owned()), Terminal::default());
        let mut judged = 0;
        let ended = simulation.outcomes(&self.flags, count, |event| {
            let SweepEvent::Judged(outcome) = event else { return ControlFlow::Continue(()) };
            judged += 1;
            each(outcome)
        });
        match (ended.await?.map_err(|exit| exit.output), judged) {
            (Ok(_), _) => Ok(()),
            (Err(why), 0) if is_another_program(&why) => Err(Error::Usage(format!(
                "{} reported no simulated runs: pass a stage's `simulate` example, built from the \
                 same sources as this workbench. It ended with:\n\n{why}",
                program.display()
            ))),
            (Err(why), judged) => {
                let mut text =
                    format!("it ended after {judged} of {count} runs:\n\n{}", why.trim());
                if let Some(seed) = fatal_seed(&why, 1) {
                    let command = self.reproduce(index, program, seed);
                    text += &format!("\n\nTo reproduce it:\n  {command}");
                }
                let source = std::io::Error::other(text);
                Err(Error::System { doing: format!("simulate {name}"), source })
            }
        }
    }

    fn reproduce(&self, index: usize, program: &Path, seed: u64) -> String {
        match self.reproduce_with.get(index) {
            Some(command) => with_seed_variable(command, seed),
            None => {
                let words = [program.display().to_string(), "test".into()];
                with_seed(words.into_iter().chain(self.flags.iter().cloned()), "test", seed)
            }
        }
    }
}

/// Extracts the stage's name from a program's file name: `simulate-echo` gives `echo`.
fn stage_name(program: &Path) -> String {
    let name = program.file_name().unwrap_or(program.as_os_str()).to_string_lossy();
    name.strip_prefix(SIMULATION_PREFIX).unwrap_or(&name).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn arguments(program: &str, flags: &str) -> CompareArguments {
        CompareArguments {
            seeds: 3,
            reproduce_with: vec![],
            from: program.into(),
            to: program.into(),
            flags: flags.split(' ').map(str::to_owned).collect(),
        }
    }

    fn error(program: &str, flags: &str) -> String {
        let options = flags.parse().unwrap();
        block_on(arguments(program, flags).compare(&options, CtrlC::never()))
            .unwrap_err()
            .to_string()
    }

    #[test]
    fn a_program_that_simulates_no_stage_is_named() {
        let flags = "-w echo";
        for (program, reason) in [
            ("/no/such/program", "could not run /no/such/program: "),
            ("false", "false reported no simulated runs: pass a stage's"),
            ("false", "It ended with:\n\nexit status: 1"),
            ("echo", "echo reported no simulated runs: pass a stage's"),
        ] {
            let error = error(program, flags);
            assert!(error.contains(reason), "{error}");
        }
    }

    #[test]
    fn flags_about_files_and_logs_are_rejected() {
        for flag in ["--store elsewhere", "--reproduce-with x", "--log-stderr"] {
            let error = error("true", &format!("-w echo {flag}"));
            assert!(error.contains(flag.split(' ').next().unwrap()), "{error}");
        }
    }

    #[test]
    fn without_a_command_to_type_the_program_itself_reproduces_a_run() {
        let arguments = arguments("examples/simulate-echo", "-w echo --seed 4");
        assert_eq!(
            arguments.reproduce(0, &arguments.from, 7),
            "examples/simulate-echo test -w echo --seed 7"
        );
    }

    #[test]
    fn a_stage_is_named_after_its_example_without_the_prefix() {
        let names = ["target/simulate-echo", "mine"].map(|path| stage_name(Path::new(path)));
        assert_eq!(names, ["echo", "mine"]);
    }
}
