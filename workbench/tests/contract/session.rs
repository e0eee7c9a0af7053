//! A user's session in a sandbox. It runs a case's commands, and collects violations of the rules.

use std::path::Path;

use libtest_mimic::Failed;
use workbench::Stage;

use crate::matrix::{Case, Host, Variation};
use crate::rules::{self, Rule};
use crate::sandbox::{Job, Output, Sandbox};
use crate::server::Bug;
use crate::stored::{Outcome, Stored};
use crate::subjects::Symptom;

/// How many times a flaky scenario is run again, until it fails.
const FLAKY_RETRIES: usize = 10;

/// The file that [`Variation::Scenario`] runs.
pub const SCENARIO: &str = "my scenario.toml";

/// Real processes missed the bug or were overloaded, because of timing. The case is retried.
pub struct Inconclusive;

pub type Attempt<T = ()> = Result<T, Inconclusive>;

/// A command that has ended, and the run that it stored, if any.
pub struct Ran {
    pub output: Output,
    pub stored: Option<Stored>,
    pub outcome: Option<Outcome>,
}

impl Ran {
    pub fn shows(&self, symptom: Symptom) -> bool {
        let is_stored = self.outcome.as_ref().is_some_and(|outcome| outcome.shows(symptom));
        match symptom {
            Symptom::Invalid(_) | Symptom::Warning(_) => is_stored,
            Symptom::EndsRun(words) => is_stored && self.output.says(words),
            Symptom::Abort(words) => self.output.status != Some(0) && self.output.says(words),
        }
    }

    pub fn is_valid(&self) -> bool {
        self.output.status == Some(0) && self.outcome.as_ref().is_some_and(|run| run.is("valid"))
    }
}

pub struct Session {
    pub case: Case,
    pub sandbox: Sandbox,
    pub violations: Vec<String>,
    /// How many runs of a correct server were checked, and how many of them were undecided.
    pub correct_runs: usize,
    pub undecided_runs: usize,
}

impl Session {
    pub fn new(case: Case, make_program: &Path) -> Session {
        let sandbox = Sandbox::new(case.subject, &challenge(case), make_program);
        Session { case, sandbox, violations: vec![], correct_runs: 0, undecided_runs: 0 }
    }

    /// Fails if a rule was violated, and then keeps the sandbox.
    pub fn into_result(self) -> Result<(), Failed> {
        let Session { violations, sandbox, .. } = self;
        match violations[..] {
            [] => Ok(()),
            _ => Err(format!("in {}\n{}", sandbox.keep().display(), violations.join("\n")).into()),
        }
    }

    pub fn is_simulated(&self) -> bool {
        self.case.host == Host::Simulated
    }

    /// Records a violation of `rule` by `output`, unless the condition holds.
    pub fn check(&mut self, rule: Rule, holds: bool, output: &Output, problem: &str) {
        if !holds {
            self.violations
                .push(format!("{rule}: {problem}\n    in {}: {}", output.file, output.line));
        }
    }

    /// Like [`check`](Session::check), for a condition that real processes meet only with the right timing.
    pub fn expect(&mut self, rule: Rule, holds: bool, output: &Output, problem: &str) -> Attempt {
        self.check(rule, holds, output, problem);
        if holds || self.is_simulated() { Ok(()) } else { Err(Inconclusive) }
    }

    /// Runs a command line, and checks the rules that hold for all output.
    pub fn run(&mut self, line: &str) -> Attempt<Ran> {
        let before = self.latest();
        let output = self.sandbox.start(line).finish();
        self.review(&output)?;
        let stored = self.latest().filter(|after| Some(after) != before.as_ref());
        Ok(Ran { output, outcome: stored.as_ref().and_then(Stored::outcome), stored })
    }

    /// Runs a command line that should reproduce the failure in `report`. Real processes may shrink to a flaky scenario.
    /// If the report says so, this repeats the command while it passes, as a user would.
    pub fn reproduce(&mut self, line: &str, report: &Output) -> Attempt<Ran> {
        let is_flaky = report.says("you may have to run it several times");
        let retries = if is_flaky { FLAKY_RETRIES } else { 0 };
        for _ in 0..retries {
            let ran = self.run(line)?;
            if !ran.is_valid() {
                return Ok(ran);
            }
        }
        self.run(line)
    }

    /// Presses Ctrl-C, and checks the rules that hold for all output.
    pub fn interrupt(&mut self, job: Job) -> Attempt<Output> {
        let output = job.interrupt();
        self.review(&output).map(|()| output)
    }

    fn review(&mut self, output: &Output) -> Attempt {
        rules::check_any_output(self, output);
        // A progress line may also call the machine overloaded, but the runs then only take longer, and still get a verdict.
        let signs = ["was delayed by", "or the machine is overloaded", "too much load"];
        let is_delayed = signs.iter().any(|words| output.says(words));
        self.expect(
            Rule::NeverBlamesItsOwnActions,
            !is_delayed,
            output,
            "the machine delayed the run",
        )
    }

    /// The newest run or sweep. Their folders are named after their times.
    pub fn latest(&self) -> Option<Stored> {
        let links = ["store/latest", "store/sweep/latest"].map(|link| self.sandbox.path(link));
        let stored = links.iter().filter_map(|link| Stored::at(link));
        stored.max_by(|one, other| one.0.file_name().cmp(&other.0.file_name()))
    }

    /// The command line for `goal`, which is `run`, `sweep`, `shrink` or `watch`, in the case's host and variation.
    pub fn line(&self, goal: &str, stage: &str, settings: &[(&str, String)]) -> String {
        line(self.case, goal, stage, settings)
    }

    /// The command line that runs a scenario once, in the case's host.
    pub fn scenario_line(&self, stage: &str, scenario: &str) -> String {
        let case = self.case.for_scenario();
        start_of_line(case, "run", stage) + &setting(case.host, "scenario", scenario)
    }
}

/// The flags of the case's challenge.
fn challenge(case: Case) -> String {
    let subject = case.subject;
    if let Some(stage) = subject.stage {
        return Stage::named(stage).flags;
    }
    let mut flags = format!("-w {} --node-count 3 --time-limit 2 --rate 20", subject.workload);
    flags += &match (case.variation, subject.fault) {
        // Most of its seeds use fewer nodes than the challenge has.
        (Variation::Churn, _) => {
            let races = if subject.is_custom() { "" } else { " --consensus" };
            format!(" --node-count 5 --nemesis partition,kill --liveness 5 --churn{races}")
        }
        (Variation::Faults(_), _) | (_, None) => String::new(),
        (_, Some("clock")) => " --faults clock".to_owned(),
        (_, Some(fault)) => format!(" --nemesis {fault} --nemesis-interval 0.3"),
    };
    // By default, faults can explain the failed operations. The finding is then `not-serving`, which has its own subject.
    if subject.bug == Bug::RejectsAdditions && matches!(case.variation, Variation::Faults(_)) {
        flags += " --strict=false";
    }
    format!("{flags} {}", subject.flags)
}

/// Like [`Session::line`], for any case.
pub fn line(case: Case, goal: &str, stage: &str, settings: &[(&str, String)]) -> String {
    let case = if case.variation == Variation::Scenario { case.for_scenario() } else { case };
    let Case { host, variation, subject, .. } = case;
    let has_seed = settings.iter().any(|(name, _)| *name == "seed");
    let draws_by_default = goal != "run" && !(goal == "shrink" && has_seed);
    let draws = matches!(variation, Variation::Draw | Variation::Churn);
    let mut line = start_of_line(case, goal, stage);
    line += &match (variation, host) {
        (Variation::Scenario, _) => setting(host, "scenario", SCENARIO),
        (_, Host::Simulated) => String::new(),
        (_, Host::MakeProcesses) => " CHALLENGE=task".to_owned(),
        (_, Host::Processes) => " --challenge task".to_owned(),
    };
    if variation != Variation::Scenario && draws != draws_by_default {
        line += match (host, draws) {
            (Host::Processes, true) => " --draw",
            (Host::Processes, false) => " --no-draw",
            (_, true) => " DRAW=yes",
            (_, false) => " DRAW=no",
        };
    }
    if let Variation::Faults(faults) = variation {
        let needed = subject.fault.filter(|fault| faults != "any" && !faults.contains(fault));
        let faults: Vec<_> = needed.into_iter().chain([faults]).collect();
        line += &setting(host, "faults", &faults.join(","));
    }
    // A scenario has its own seed.
    let settings =
        settings.iter().filter(|(name, _)| (*name, variation) != ("seed", Variation::Scenario));
    settings.fold(line, |line, (name, value)| line + &setting(host, name, value))
}

fn start_of_line(case: Case, goal: &str, stage: &str) -> String {
    let workbench =
        if case.subject.is_custom() { "target/debug/examples/simulate-right" } else { "workbench" };
    match (case.host, goal) {
        (Host::Simulated, "run") => format!("make simulate MODULE={stage}"),
        (Host::Simulated, _) => format!("make {goal} MODULE={stage}"),
        (Host::MakeProcesses, _) => format!("make {goal} BIN='my nodes/{stage}'"),
        (Host::Processes, "run") => format!("{workbench} test --bin 'my nodes/{stage}'"),
        (Host::Processes, _) => format!("{workbench} {goal} --bin 'my nodes/{stage}'"),
    }
}

/// A flag, or the make variable of the same name.
fn setting(host: Host, name: &str, value: &str) -> String {
    match host {
        Host::Processes => format!(" --{name} '{value}'"),
        _ => format!(" {}='{value}'", name.to_uppercase()),
    }
}
