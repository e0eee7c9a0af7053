//! The page about the lab: the runs of the lab in it, and the solutions of its exercises.

use book_runs::mutations::txn_last_arrival;
use book_runs::solutions::wrong::lossy_counter;
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::Stage;
use workbench::lab::{Experiment, LabRun, Question};

use crate::keep;

const NODES: [&str; 5] = ["n0", "n1", "n2", "n3", "n4"];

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

/// A broadcast at n0, and these faults.
fn broadcast(faults: &[Json]) -> Experiment {
    experiment("broadcast-3b", &[&[ask(0.0, "n0", "broadcast", Json::Null)], faults].concat())
}

/// Every sender with every receiver.
fn links() -> impl Iterator<Item = [&'static str; 2]> {
    NODES.into_iter().flat_map(|from| NODES.map(|to| [from, to])).filter(|[from, to]| from != to)
}

/// Cuts the links that have all these nodes at their ends.
fn cut(at: f64, nodes: &[&str]) -> Json {
    let links = links().filter(|link| nodes.iter().all(|node| link.contains(node)));
    json!({"at": at, "do": "cut", "links": links.collect::<Vec<_>>()})
}

fn drop_first([from, to]: [&str; 2]) -> Json {
    let sent = if from == "n0" { 0.0 } else { 0.1 };
    json!({"at": sent, "do": "message", "from": from, "to": to, "nth": 1, "lost": true})
}

/// The fields of a run, and of its trace, that are not as in the plain one.
fn changes(mut run: Json, plain: &Json) -> Json {
    run["trace"].as_object_mut().unwrap().retain(|key, value| *value != plain["trace"][key]);
    run.as_object_mut().unwrap().retain(|key, value| *value != plain[key] && key != "scenario");
    run
}

/// What the lab says about the first broken promise, a line each.
fn why(run: &Json) -> String {
    let lines = run["why"][0]["lines"].as_array().unwrap();
    lines.iter().flat_map(|line| [line.as_str().unwrap(), "\n"]).collect()
}

#[test]
fn the_lab_in_the_page_has_the_runs_of_3b() {
    let mut kinds: Vec<(String, Vec<Json>)> =
        vec![("drop a message".into(), links().map(drop_first).collect())];
    for at in [0.025, 0.125] {
        let pairs = links().filter(|[from, to]| from < to);
        kinds.push((format!("cut a link at {at} s"), pairs.map(|pair| cut(at, &pair)).collect()));
        kinds
            .push((format!("cut off a node at {at} s"), NODES.map(|node| cut(at, &[node])).into()));
    }
    let with = |faults: &[Json]| run::<broadcast_3b::Server>(&broadcast(faults));
    let (plain, mut answers, mut table) = (with(&[]), vec![], String::new());
    for (kind, faults) in kinds {
        let runs: Vec<Json> = faults.chunks(1).map(with).collect();
        let broken = runs.iter().filter(|run| run["verdict"]["kind"] != "valid").count();
        table += &format!("{kind:<27}{broken} of {:>2} break it\n", runs.len());
        answers.extend(faults.into_iter().zip(runs.into_iter().map(|run| changes(run, &plain))));
    }
    let packed = json!({"steps": broadcast(&[]).steps, "run": plain, "answers": answers});
    keep("lab-3b.json", &packed.to_string());
    keep("lab-3b.txt", &table);
    keep("lab-cut-off.toml", &broadcast(&[cut(0.025, &["n3"])]).scenario().unwrap());
}

#[test]
fn four_dropped_messages_break_3b_and_not_3c() {
    for (end, node) in [(0, "n0"), (1, "n3")] {
        let drops: Vec<Json> = links().filter(|link| link[end] == node).map(drop_first).collect();
        assert_eq!(run::<broadcast_3b::Server>(&broadcast(&drops))["verdict"]["kind"], "invalid");
        assert_eq!(
            run::<broadcast_3b::Server>(&broadcast(&drops[1..]))["verdict"]["kind"],
            "valid"
        );
        assert_eq!(run::<broadcast_3c::Server>(&broadcast(&drops))["verdict"]["kind"], "valid");
    }
}

#[test]
fn writes_that_cross_make_nodes_disagree() {
    let write = |at, node, value| ask(at, node, "txn", json!([["w", 0, value]]));
    let crossing = experiment("txn-6b", &[write(0.0, "n0", 1), write(0.025, "n1", 2)]);
    keep("lab-6b.txt", &why(&run::<txn_last_arrival::Server>(&crossing)));
    assert_eq!(run::<stage_txn_6b::Server>(&crossing)["verdict"]["kind"], "valid");
}

#[test]
fn the_par_of_a_lost_update_is_two_steps() {
    let adds = experiment(
        "counter",
        &[ask(0.0, "n0", "add", json!(1)), ask(0.025, "n1", "add", json!(2))],
    );
    keep("lab-counter.txt", &why(&run::<lossy_counter::Server>(&adds)));
    let par = Question::Shrink(adds).answer(&Program::of::<lossy_counter::Server>()).unwrap();
    let par: Json = serde_json::from_str(&par).unwrap();
    assert_eq!(par["experiment"]["steps"].as_array().unwrap().len(), 2);
    assert_eq!(par["nodes"], 1);
}
