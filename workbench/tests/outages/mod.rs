//! Kills and pauses in virtual time.

mod lives;
mod statics;
mod stories;
mod verdicts;

use runner::cluster::tasks::Program;
use workbench::simulation::{JudgedRun, judge_run};

use crate::support::scenario_options;

#[track_caller]
fn run(program: Program, scenario: &str) -> JudgedRun {
    let options = scenario_options(scenario);
    judge_run(program, &options, options.seed_or_random()).unwrap()
}

fn server(name: &str) -> Program {
    (known_bad::outages::named(name).expect("a server of that name").simulated)()
}
