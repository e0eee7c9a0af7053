//! The helpers and servers that the tests of several subjects use.

pub mod servers;

use common::Handler;
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::shrink::story;
use workbench::simulation::{JudgedRun, judge_run};
use world::error::Error;
use world::plan::scenario::ScenarioFile;

pub fn parse_scenario(text: impl AsRef<str>) -> Result<Options, Error> {
    Options::of_scenario(ScenarioFile::new("the scenario", text.as_ref()))
}

/// The options of a scenario that must be valid.
#[track_caller]
pub fn scenario_options(text: impl AsRef<str>) -> Options {
    parse_scenario(&text).unwrap_or_else(|error| panic!("{error}\n\n{}", text.as_ref()))
}

#[track_caller]
pub fn run_scenario<H: Handler>(text: &str) -> JudgedRun {
    let options = scenario_options(text);
    judge_run(Program::of::<H>(), &options, options.seed_or_random()).unwrap()
}

pub fn story_of(run: &JudgedRun) -> String {
    story(&run.whole_window(), &run.recording.history)
}

/// The text on one line, so that a test doesn't depend on where it was wrapped.
pub fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in: {text}");
}
