//! The flags that add a check or change a run's plan, in virtual time.

mod bytes;
mod final_reader;
mod hot_key;
mod liveness;
mod no_cas;
mod one_node;
mod plans;
mod races;
mod read_fraction;
mod reconfiguration;
mod skew_and_recovery;
mod steady_state;
mod strict;

use common::Handler;
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::simulation::{JudgedRun, judge_run};

#[track_caller]
fn run<H: Handler>(flags: &str, seed: u64) -> JudgedRun {
    let options: Options = flags.parse().unwrap();
    options.check().unwrap();
    judge_run(Program::of::<H>(), &options, seed).unwrap()
}

fn findings(run: &JudgedRun) -> Vec<&'static str> {
    run.results.findings().into_iter().map(|finding| finding.0).collect()
}

fn explanation(run: &JudgedRun) -> String {
    run.explanation().in_words(&run.info.partitions)
}

/// The error message for invalid `flags`.
#[track_caller]
fn rejection(flags: &str) -> String {
    match flags.parse::<Options>() {
        Ok(options) => options.check().expect_err(flags).to_string(),
        Err(error) => error.to_string(),
    }
}
