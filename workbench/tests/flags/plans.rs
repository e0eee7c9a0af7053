//! `--churn`: which runs seeds choose, and that a scenario reproduces each of them.

use std::collections::BTreeSet;
use std::time::Duration;

use workbench::Stage;
use workbench::options::Options;
use world::plan::generator::Assignment;
use world::plan::step::{Action, Step};
use world::record::outages::Verb;

use super::{rejection, run};
use crate::support::run_scenario;
use crate::support::servers::NeedsMajority;

const CHURN: &str = "-w unique-ids --node-count 5 --time-limit 20 --liveness 5 --churn";

/// The options that the first 100 seeds choose, with `flags` added.
fn chosen(flags: &str) -> impl Iterator<Item = (Options, u64)> {
    let options: Options = format!("{CHURN} {flags}").parse().unwrap();
    options.check().unwrap();
    (1..=100).map(move |seed| (options.for_seed(seed), seed))
}

/// The distinct values of a setting among the first 100 seeds.
fn values<T: Ord>(flags: &str, setting: impl Fn(&Options) -> T) -> Vec<T> {
    Vec::from_iter(chosen(flags).map(|(options, _)| setting(&options)).collect::<BTreeSet<T>>())
}

fn plans(flags: &str) -> impl Iterator<Item = Vec<Step>> {
    chosen(flags).take(20).map(|(options, seed)| options.whole_plan(seed).unwrap().steps)
}

#[test]
fn seeds_vary_the_cluster_the_time_scale_and_the_network() {
    let flags = "--nemesis partition --duplicate 0.2 --draw";
    assert_eq!(values(flags, |options| options.nodes.count()), [3, 5]);
    assert_eq!(values(flags, |options| options.time_limit.as_secs()), [4, 10, 12, 30]);
    assert_eq!(
        values(flags, |options| options.nemesis_interval().as_millis()),
        [200, 600, 700, 2100]
    );
    assert_eq!(
        values(flags, |options| options.network.latency.as_millis()),
        [5, 15, 30, 50, 90, 150]
    );
    assert_eq!(values(flags, |options| options.network.duplicate.to_string()), ["0", "0.2"]);
    assert_eq!(
        values("--nemesis partition --draw", |options| options.network.duplicate.to_string()),
        ["0"]
    );
}

#[test]
fn flags_after_draw_stay_fixed() {
    let flags = "--nemesis kill --draw --node-count 7 --time-limit 2 --rate 4 --nemesis-interval 1 --latency 8 \
                 --latency-dist uniform --duplicate 0.5";
    let expected = "unique-ids on 7 nodes: 2 s, 4 operations per second, kills, churn with gaps of 1 s, duplicates and \
                    0 to 16 ms latency, as drawn";
    assert_eq!(values(flags, Options::introduction), [expected]);
}

#[test]
fn churn_uses_only_the_faults_of_the_nemesis() {
    let kind = |step: Step| match step.action {
        Action::Partition(_) => Some("partition"),
        Action::Heal => Some("heal"),
        Action::Nodes(fault) => Some(fault.verb.name()),
        _ => None,
    };
    for (nemesis, expected) in [
        ("partition", &["partition"][..]),
        ("partition,kill", &["kill", "partition", "start"]),
        ("pause", &["pause", "resume"]),
    ] {
        let kinds: BTreeSet<&str> =
            plans(&format!("--nemesis {nemesis} --draw")).flatten().filter_map(kind).collect();
        assert_eq!(Vec::from_iter(kinds), expected);
    }
}

#[test]
fn isolated_nodes_get_a_request_and_killed_nodes_restart_at_once() {
    for steps in plans("--nemesis partition,kill --draw --rate 0") {
        for (index, Step { at, action }) in steps.iter().enumerate() {
            match (action, steps.get(index + 1)) {
                (Action::Partition(partition), Some(next)) => {
                    let minority = &partition.sides().unwrap()[0];
                    let Action::Operation { assignment: Assignment::Node(node), .. } = next.action
                    else {
                        panic!("{next:?}")
                    };
                    assert!(
                        next.at == *at
                            && minority.contains(&node)
                            && 2 * minority.len() < partition.nodes()
                    );
                }
                (Action::Nodes(fault), Some(next)) if fault.verb == Verb::Kill => {
                    assert!(
                        matches!(&next.action, Action::Nodes(start) if start.nodes == fault.nodes)
                    );
                    assert_eq!(next.at.since(*at), Duration::from_millis(1));
                }
                _ => {}
            }
        }
    }
}

#[test]
fn the_scenario_of_a_run_reproduces_its_journal() {
    let flags = "--nemesis partition,kill --duplicate 0.2 --draw";
    for (options, seed) in chosen(flags).take(6) {
        let scenario = options.render_scenario(&options.whole_plan(seed).unwrap(), seed);
        let original = run::<NeedsMajority>(&format!("{CHURN} {flags}"), seed);
        assert!(run_scenario::<NeedsMajority>(&scenario).journal == original.journal, "{scenario}");
    }
}

#[test]
fn churn_has_no_effect_without_draw_or_with_faults() {
    for flags in ["--nemesis partition", "--nemesis partition --draw --faults kill"] {
        assert_eq!(
            values(flags, |options| (options.time_limit.as_secs(), options.nodes.count())),
            [(20, 5)]
        );
    }
    let notes = values("--nemesis partition", Options::without_effect);
    assert_eq!(notes, [["--churn has no effect without --draw (with make, DRAW=yes)"]]);
}

#[test]
fn a_byte_limit_applies_only_to_the_seed_that_runs_the_unchanged_challenge() {
    let limited = chosen("--nemesis partition --max-bytes-per-op 9 --draw")
        .filter(|(options, _)| options.checks.max_bytes_per_op.is_some());
    let limited: Vec<_> =
        limited.map(|(options, seed)| (seed, options.time_limit.as_secs())).collect();
    assert_eq!(limited, [(5, 20)]);
}

#[test]
fn churn_does_not_suggest_liveness_for_a_workload_that_rejects_it() {
    let why = rejection("-w broadcast --nemesis partition --churn --draw");
    assert!(why.starts_with("--churn is for lin-kv") && !why.contains("--liveness"), "{why}");
}

#[test]
fn churn_is_rejected_without_faults_without_liveness_and_for_long_runs() {
    assert!(rejection(&format!("{CHURN} --draw")).contains("add --nemesis partition,kill"));
    assert!(rejection("-w lin-kv --nemesis kill --churn --draw").contains("add --liveness 5"));
    let (long, seed) =
        chosen("--nemesis kill --draw --rate 1000 --time-limit 10000").next().unwrap();
    assert!(long.plan(seed).unwrap_err().to_string().starts_with("--churn is for short runs"));
}

#[test]
fn the_consensus_challenges_have_churn_with_their_own_kinds_of_fault() {
    for (name, has_kills, has_duplicates) in [
        ("quorum", false, false),
        ("paxos", true, false),
        ("raft-election", true, false),
        ("raft-replication", true, false),
        ("raft-log", true, false),
        ("raft-dedup", true, true),
        ("raft-leadership", true, true),
        ("raft-reads", true, true),
        ("raft-sessions", true, true),
        ("raft-snapshots", true, true),
        ("raft-membership", true, true),
    ] {
        let options: Options = format!("{} --draw", Stage::named(name).flags).parse().unwrap();
        options.check().unwrap();
        assert!(options.for_seed(1).introduction().contains("churn"), "{name}");
        assert_eq!(
            (options.has_node_faults(), options.network.duplicate > 0.0),
            (has_kills, has_duplicates),
            "{name}"
        );
    }
}
