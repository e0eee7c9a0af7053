//! The lab on the first page. A published book has no simulator, so every run that a reader can reach is recorded here.

use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::Stage;
use workbench::lab::{Experiment, LabRun};

use crate::keep;

const NODES: [&str; 3] = ["n0", "n1", "n2"];

/// When n0's copies are in flight, and when the forwarded copies are.
const MOMENTS: [f64; 2] = [0.025, 0.125];

/// Each sender with each receiver.
fn links() -> impl Iterator<Item = [&'static str; 2]> {
    NODES.into_iter().flat_map(|from| NODES.map(|to| [from, to])).filter(|[from, to]| from != to)
}

/// A step for each message, which drops it.
fn drops() -> Vec<Json> {
    let step = |[from, to]: [&str; 2]| {
        let at = if from == "n0" { 0.0 } else { 0.1 };
        json!({"at": at, "do": "message", "from": from, "to": to, "nth": 1, "lost": true})
    };
    links().map(step).collect()
}

/// The step that cuts every link with all of these nodes at its ends.
fn cut(at: f64, nodes: &[&str]) -> Json {
    let links = links().filter(|link| nodes.iter().all(|node| link.contains(node)));
    json!({"at": at, "do": "cut", "links": links.collect::<Vec<_>>()})
}

/// The cuts of a single link or a single node.
fn cuts() -> Vec<Json> {
    let pairs = links().filter(|[from, to]| from < to).map(Vec::from);
    let ends = pairs.chain(NODES.map(|node| vec![node]));
    ends.flat_map(|nodes| MOMENTS.map(|at| cut(at, &nodes))).collect()
}

/// Every subset of `items`, except the empty one.
fn subsets<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    let subset = |bits: usize| {
        let chosen = items.iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1);
        chosen.map(|(_, item)| item.clone()).collect()
    };
    (1..1 << items.len()).map(subset).collect()
}

fn broadcast() -> Json {
    json!({"at": 0.0, "do": "ask", "node": "n0", "op": "broadcast", "value": null})
}

/// The run of one broadcast with these faults.
fn run<H: common::Handler>(faults: &[Json]) -> Json {
    let flags = format!("{} --node-count {}", Stage::named("broadcast-3b").flags, NODES.len());
    let steps = serde_json::from_value([&[broadcast()], faults].concat().into()).unwrap();
    let experiment = Experiment { steps, ..Experiment::blank(&flags.parse().unwrap()) };
    json!(LabRun::of(&Program::of::<H>(), &experiment).unwrap())
}

fn breaks<H: common::Handler>(faults: &[Json]) -> bool {
    run::<H>(faults)["verdict"]["kind"] != "valid"
}

/// The fields of a run, and of its trace, that differ from the run without faults.
fn changes(mut run: Json, plain: &Json) -> Json {
    run["trace"].as_object_mut().unwrap().retain(|key, value| *value != plain["trace"][key]);
    run.as_object_mut().unwrap().retain(|key, value| *value != plain[key] && key != "scenario");
    run
}

#[test]
fn the_first_page_has_a_run_for_each_choice_of_faults() {
    let faults = [drops(), cuts()].concat();
    let indexes: Vec<usize> = (0..faults.len()).collect();
    let (of_drops, of_cuts) = indexes.split_at(drops().len());
    let choices = subsets(of_drops).into_iter().chain(of_cuts.iter().map(|&index| vec![index]));

    let plain = run::<broadcast_3b::Server>(&[]);
    let answer = |choice: Vec<usize>| {
        let chosen: Vec<Json> = choice.iter().map(|&index| faults[index].clone()).collect();
        json!([choice, changes(run::<broadcast_3b::Server>(&chosen), &plain)])
    };
    let answers: Vec<Json> = choices.map(answer).collect();
    let packed =
        json!({"steps": [broadcast()], "run": plain, "faults": faults, "answers": answers});
    keep("start-here.json", &packed.to_string());
}

#[test]
fn it_takes_two_dropped_messages_to_break_3b() {
    let breaking =
        subsets(&drops()).into_iter().filter(|some| breaks::<broadcast_3b::Server>(some));
    assert_eq!(breaking.map(|some| some.len()).min(), Some(2));
}

#[test]
fn cutting_off_a_node_breaks_3b_but_cutting_one_link_does_not() {
    assert!(breaks::<broadcast_3b::Server>(&[cut(MOMENTS[0], &["n2"])]));
    assert!(!breaks::<broadcast_3b::Server>(&[cut(MOMENTS[0], &["n0", "n2"])]));
}

#[test]
fn retries_survive_all_of_these_faults() {
    for faults in subsets(&drops()).into_iter().chain(cuts().into_iter().map(|cut| vec![cut])) {
        assert!(!breaks::<broadcast_3c::Server>(&faults), "{faults:?}");
    }
}
