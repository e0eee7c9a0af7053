//! Scenarios survive a round trip through their file format.

use std::time::Duration;

use clap::ValueEnum;
use proptest::prelude::*;
use serde_json::{Value as Json, json};
use workbench::options::Options;
use world::names::NodeNames;
use world::network::faults::MessageFault;
use world::network::partition::Partition;
use world::plan::generator::Assignment;
use world::plan::scenario::{Scenario, ScenarioFile};
use world::plan::step::{Action, Step};
use world::time::Time;
use world::workload::WorkloadKind;

const NODES: usize = 4;

fn operation() -> impl Strategy<Value = Action> {
    let value = prop_oneof![
        any::<String>().prop_map(Json::from),
        any::<i64>().prop_map(Json::from),
        any::<bool>().prop_map(Json::from),
        prop::collection::vec(any::<String>(), 0..3).prop_map(Json::from),
        prop::collection::btree_map(any::<String>(), any::<i32>(), 0..3).prop_map(|map| json!(map)),
    ];
    let assignment =
        prop_oneof![(0..NODES).prop_map(Assignment::Node), (0..NODES).prop_map(Assignment::Turn)];
    (assignment, value).prop_map(|(assignment, value)| Action::Operation {
        assignment,
        f: "echo",
        value: Some(value),
    })
}

/// The pairs of a partition; at least one.
fn partition() -> impl Strategy<Value = Vec<(usize, usize)>> {
    let pair = (0..NODES, 1..NODES).prop_map(|(from, more)| (from, (from + more) % NODES));
    prop::collection::vec(pair, 1..8)
}

fn action() -> impl Strategy<Value = Action> {
    let started = partition().prop_map(|pairs| {
        Action::Partition(Partition::blocking(0, &NodeNames::numbered(NODES), pairs))
    });
    prop_oneof![operation(), started, Just(Action::Heal)]
}

fn scenario() -> impl Strategy<Value = Scenario> {
    let steps = prop::collection::vec((0..1_000_000_000_000_i64, action()), 0..12);
    let fault = (any::<bool>(), any::<bool>(), prop::option::of(0..1_000_000_u64));
    let faults = prop::collection::vec(((0..NODES, 0..NODES, 1..9_u64), fault), 0..5);
    (steps, faults, any::<bool>()).prop_map(|(mut steps, faults, is_limited)| {
        steps.sort_by_key(|(at, _)| *at);
        let mut partitions = 0;
        let step = |(at, action)| {
            let action = match action {
                Action::Partition(mut partition) => {
                    partition.number = partitions;
                    partitions += 1;
                    Action::Partition(partition)
                }
                action => action,
            };
            Step { at: Time::from_nanos(at), action }
        };
        let steps = steps.into_iter().map(step).collect();
        let faults = faults.into_iter().map(|((src, dest, nth), (lost, twice, millis))| {
            let latency = millis.filter(|_| !lost).map(Duration::from_millis);
            let is_duplicated = !lost && (twice || latency.is_none());
            (
                place(src, dest, nth),
                MessageFault { is_lost: lost, is_duplicated, latency, duplicate_latency: None },
            )
        });
        let time_limit = is_limited.then(|| Time::from_nanos(1_000_000_000_001));
        Scenario {
            steps,
            message_faults: faults.collect(),
            time_limit,
            final_time: None,
            final_order: None,
        }
    })
}

fn place(src: usize, dest: usize, nth: u64) -> world::network::faults::MessagePlace {
    use world::endpoint::Endpoint::Node;
    world::network::faults::MessagePlace { src: Node(src), dest: Node(dest), nth }
}

#[test]
fn the_plan_of_every_workload_can_be_written_and_read() {
    for workload in WorkloadKind::value_variants() {
        let flags = format!("-w {} --node-count 4 --rate 100 --time-limit 5", workload.name());
        let options: Options = flags.parse().unwrap();
        let plan = options.whole_plan(1).unwrap();
        assert!(plan.steps.len() > 400, "{flags}");
        let text = options.render_scenario(&plan, 1);
        let read = Options::of_scenario(ScenarioFile::new("file", text.as_str()));
        let read = read.unwrap_or_else(|error| panic!("{flags}: {error}"));
        assert_eq!(read.scenario().unwrap().unwrap(), plan, "{flags}");
    }
}

proptest! {
    #[test]
    fn a_scenario_that_is_written_and_read_is_the_same(scenario in scenario()) {
        let options: Options = "-w echo --node-count 4".parse().unwrap();
        let text = options.render_scenario(&scenario, 1);
        let read = Options::of_scenario(ScenarioFile::new("file", text.as_str()));
        let read = read.unwrap_or_else(|error| panic!("{error}\n\n{text}"));
        prop_assert_eq!(read.scenario().unwrap().unwrap(), scenario);
    }
}

#[test]
fn any_single_error_is_reported_with_the_file_name() {
    let parts =
        r#"workload/"broadcast"/node-count/2/steps/at/0/partition/"n0 | n1"/ node/"n0"/op/value"#;
    let others = r#"-1 0.5 1e99 nan -inf 9223372036854775807 [] {} [[0]] true "" "n9" "\u0000" 1979-05-27 seed heal"#;
    for part in parts.split('/') {
        for other in others.split(' ') {
            let text = super::CUT.replacen(part, other, 1);
            let options = Options::of_scenario(ScenarioFile::new("cut.toml", text.as_str()));
            let refused = options.and_then(|options| options.plan(1)).err();
            let error = refused.unwrap_or_else(|| panic!("it is not refused:\n{text}"));
            assert!(error.to_string().contains("cut.toml"), "{error}\n\n{text}");
        }
    }
}
