//! The helpers and servers that the tests of several subjects use.

pub mod servers;

use common::Handler;
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::report::traffic::Traffic;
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

pub fn traffic_of(run: &JudgedRun) -> Traffic {
    let mut traffic = Traffic::new(&run.info);
    run.finished().messages(|message| traffic.count(message)).unwrap();
    traffic
}

/// The text as Windows programs save it: in UTF-8, and in both kinds of UTF-16.
pub fn with_byte_order_marks(text: &str) -> [Vec<u8>; 3] {
    let text = format!("\u{feff}{text}");
    let utf_16 = |to_bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(to_bytes).collect();
    [text.clone().into_bytes(), utf_16(u16::to_le_bytes), utf_16(u16::to_be_bytes)]
}

/// The text on one line, so that a test doesn't depend on where it was wrapped.
pub fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in: {text}");
}
