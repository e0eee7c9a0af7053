//! The helpers and servers that the tests of several subjects use.

pub mod servers;

use common::Handler;
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use workbench::options::Options;
use workbench::report::replay::trace;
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

/// The body of the request that each mark of the replay's violation names.
pub fn marked_requests(run: &JudgedRun) -> Vec<Json> {
    let trace: Json = serde_json::from_str(&trace(&run.whole_window())).unwrap();
    let index = |number: &Json| number.as_u64().unwrap() as usize;
    let mut values = trace["fields"].as_array().unwrap().iter();
    let mut bodies = vec![];
    for route in trace["route"].as_array().unwrap() {
        let shape = &trace["shapes"][index(&trace["routes"][index(route)][2])];
        let mut body = Json::Null;
        for field in shape.as_array().unwrap() {
            let value = field.get(1).or_else(|| values.next());
            body[field[0].as_str().unwrap()] = value.unwrap().clone();
        }
        bodies.push(body);
    }
    let marks = trace["violation"]["marks"].as_array().unwrap();
    marks.iter().map(|mark| bodies[index(&mark["request"])].clone()).collect()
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
