//! The page about the lab: its saved experiment, and what the lab says about two bugs of the book.

use book_runs::mutations::txn_last_arrival;
use book_runs::solutions::wrong::lossy_counter;
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::Stage;
use workbench::lab::{Experiment, LabRun, Question};

use crate::keep;

/// What `make lab` has after these steps, under that challenge.
fn experiment(challenge: &str, steps: &[Json]) -> Experiment {
    let blank = Experiment::blank(&Stage::named(challenge).flags.parse().unwrap());
    Experiment { steps: serde_json::from_value(steps.into()).unwrap(), ..blank }
}

fn run<H: common::Handler>(experiment: &Experiment) -> Json {
    json!(LabRun::of(&Program::of::<H>(), experiment).unwrap())
}

fn ask(at: f64, node: &str, op: &str, value: Json) -> Json {
    json!({"at": at, "do": "ask", "node": node, "op": op, "value": value})
}

/// What the lab says about the first broken promise, a line each.
fn why(run: &Json) -> String {
    let lines = run["why"][0]["lines"].as_array().unwrap();
    lines.iter().flat_map(|line| [line.as_str().unwrap(), "\n"]).collect()
}

#[test]
fn the_saved_experiment_cuts_off_a_node() {
    let links = ["n0", "n1", "n2", "n4"].map(|other| [["n3", other], [other, "n3"]]).concat();
    let cut = json!({"at": 0.025, "do": "cut", "links": links});
    let saved = experiment("broadcast-3b", &[ask(0.0, "n0", "broadcast", Json::Null), cut]);
    keep("lab-cut-off.toml", &saved.scenario().unwrap());
}

#[test]
fn writes_that_cross_are_numbered_by_time() {
    let write = |at, node, value| ask(at, node, "txn", json!([["w", 0, value]]));
    let crossing = experiment("txn-6b", &[write(0.0, "n0", 1), write(0.025, "n1", 2)]);
    let why = why(&run::<txn_last_arrival::Server>(&crossing));
    assert!(why.contains("T1, n0 at 0.000 s") && why.contains("T2, n1 at 0.025 s"), "{why}");
}

#[test]
fn the_par_of_a_lost_update_is_two_steps_and_names_the_overwrite() {
    let adds = experiment(
        "counter",
        &[ask(0.0, "n0", "add", json!(1)), ask(0.025, "n1", "add", json!(2))],
    );
    let par = Question::Shrink(adds).answer(&Program::of::<lossy_counter::Server>()).unwrap();
    let par: Json = serde_json::from_str(&par).unwrap();
    assert_eq!(par["experiment"]["steps"].as_array().unwrap().len(), 2);
    assert_eq!(par["nodes"], 1);
    let par = serde_json::from_value(par["experiment"].clone()).unwrap();
    let why = why(&run::<lossy_counter::Server>(&par));
    assert!(why.contains("overwriting the 1 that n0 had written"), "{why}");
}

#[test]
fn a_log_is_polled_even_if_a_kill_hides_the_outcome_of_its_only_send() {
    let send = ask(0.0, "n0", "send", json!([["send", "0", 1]]));
    let [kill, start] =
        ["kill", "start"].map(|verb| json!({"at": 0.002, "do": verb, "nodes": ["n0"]}));
    let run = run::<stage_kafka_wal::Server>(&experiment("kafka-wal", &[send, kill, start]));
    let is_final_poll =
        |reply: &Json| reply["is_final"] == true && reply["asked"].to_string().contains("poll");
    assert!(run["replies"].as_array().unwrap().iter().any(is_final_poll), "{}", run["replies"]);
    assert_eq!(run["verdict"]["kind"], "valid");
}
