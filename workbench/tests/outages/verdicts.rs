//! Tests the verdicts and explanations of runs with kills and pauses.

use std::collections::BTreeSet;

use known_bad::outages::{CASES, named};
use known_bad::transactions::one_node::{OneNode, Serial};
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::report::diagram::{busiest_window, diagram};
use workbench::report::plots::plots;
use workbench::report::violation::FirstViolation;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use workbench::{Stage, Verdict};

use super::{run, server};
use crate::support::traffic_of;

/// The options of a short run for the server `name`, with `flags` added.
fn options(name: &str, flags: &str) -> Options {
    let workload = if name.starts_with("ids") { "unique-ids --rate 100" } else { "broadcast" };
    let shared = "--node-count 2 --time-limit 10 --concurrency 10n --nemesis-interval 1";
    format!("-w {workload} {shared} {flags}").parse().unwrap()
}

#[test]
fn each_scenario_fails_the_wrong_nodes_and_passes_the_right_one() {
    for case in CASES {
        let Some(scenario) = case.scenario else { continue };
        let run = run((case.simulated)(), scenario);
        assert_eq!(
            run.results.verdict,
            Verdict::from_bool(case.is_right()),
            "{}{}",
            case.name,
            run.printed()
        );
    }
}

#[test]
fn a_sweep_finds_each_wrong_node_only_with_its_fault() {
    for case in CASES {
        let (name, program) = (case.name, (case.simulated)());
        assert!(judge_seed(&program, &options(name, ""), 1).is_valid(), "{name}");
        let options = options(name, &format!("--nemesis {} --excuse-outages", case.fault));
        let mut seeds = 1..=if case.is_right() { 10 } else { 100 };
        let found = seeds.find(|seed| judge_seed(&program, &options, *seed).failure.is_some());
        assert_eq!(found.is_none(), case.is_right(), "{name}: {found:?}");
    }
}

#[test]
fn a_seed_and_its_scenario_give_the_same_run_with_all_faults_and_a_disk() {
    let flags = "--nemesis pause,kill,partition --loss 0.1 --duplicate 0.1 --latency 20 --latency-dist uniform";
    let mut damaged_disks = 0;
    for name in ["ids::NEVER_SYNCS", "values::RIGHT"] {
        let options = options(name, flags);
        for seed in 1..=5 {
            let first = judge_run(server(name), &options, seed).unwrap();
            let scenario = options.render_scenario(&options.whole_plan(seed).unwrap(), seed);
            for again in
                [judge_run(server(name), &options, seed).unwrap(), run(server(name), &scenario)]
            {
                assert!(first.journal == again.journal, "{name}, seed {seed}");
                assert_eq!(first.info.outages, again.info.outages);
            }
            damaged_disks +=
                first.info.outages.iter().filter(|outage| outage.disk.is_some()).count();
        }
    }
    assert!(damaged_disks > 0);
}

#[test]
fn the_summary_shows_what_a_kill_lost() {
    let names = [
        "ids::COUNTS_IN_MEMORY",
        "values::KEEPS_ALL_IN_MEMORY",
        "values::SAVES_ONLY_FOR_CLIENTS",
        "values::UNWRAPS_ITS_TOPOLOGY",
    ];
    let printed = |name| run(server(name), named(name).unwrap().scenario.unwrap()).printed();
    insta::assert_snapshot!(names.map(printed).concat());
}

#[test]
fn the_explanation_says_if_no_copy_was_sent_before_the_kill() {
    for (kill, is_said) in [(0.09, true), (0.11, false)] {
        let scenario = format!(
            "workload = 'broadcast'\nnode-count = 2\nlatency = 50
            steps = [{{ at = 0, node = 'n0', op = 'broadcast' }}, {{ at = {kill}, kill = 'all' }}]"
        );
        let run = run(server("values::KEEPS_ALL_IN_MEMORY"), &scenario);
        let why = run.explanation().paragraphs(&[]).next().unwrap();
        assert_eq!(why.lines.concat().contains("never sent to n1"), is_said, "{why:?}");
    }
}

#[test]
fn a_value_that_a_single_node_loses_is_not_attributed_to_the_topology() {
    let scenario = "workload = 'broadcast'\nnode-count = 1
        steps = [{ at = 0.1, kill = 'n0' }, { at = 0.2, start = 'n0' },
        { at = 0.5, node = 'n0', op = 'broadcast' }, { at = 2, kill = 'n0' }]";
    let printed = run(server("values::KEEPS_ALL_IN_MEMORY"), scenario).printed();
    assert!(printed.contains("was lost") && !printed.contains("topology"), "{printed}");
}

#[test]
fn after_a_kill_the_final_read_of_every_node_counts() {
    for order in ["[0, 1]", "[1, 0]"] {
        let scenario = format!(
            "workload = 'broadcast'\nnode-count = 2\nfinal-order = {order}
            steps = [{{ at = 0, node = 'n0', op = 'broadcast' }}, {{ at = 1, kill = 'n1' }}]"
        );
        let run = Stage::named("broadcast-3c").scenario::<broadcast_3c::Server>(&scenario);
        assert_eq!(run.results.verdict, Verdict::Invalid, "{order}");
    }
}

#[test]
fn an_outage_excuses_failures_on_request_and_only_while_it_lasts() {
    let verdict = |name, is_excused, read| {
        let scenario = format!(
            "workload = 'broadcast'\nnode-count = 2\navailability = 'total'\nexcuse-outages = {is_excused}
            steps = [{{ at = 1, kill = 'n1' }}, {{ at = 1, node = 'n1', op = 'read' }}, {{ at = 2, start = 'n1' }},
            {{ at = {read}, node = 'n1', op = 'read' }}]"
        );
        run(server(name), &scenario).results.availability.verdict
    };
    assert_eq!(verdict("values::RIGHT", false, 9), Verdict::Invalid);
    assert_eq!(verdict("values::RIGHT", true, 2), Verdict::Valid);
    assert_eq!(verdict("values::UNWRAPS_ITS_TOPOLOGY", true, 9), Verdict::Invalid);
}

#[test]
fn an_outage_excuses_an_echo_that_arrives_between_a_restart_and_init() {
    let verdict = |is_excused| {
        let scenario = format!(
            "workload = 'echo'\nnode-count = 1\nexcuse-outages = {is_excused}
            steps = [{{ at = 1, kill = 'n0' }}, {{ at = 2, start = 'n0' }},
            {{ at = 2.005, node = 'n0', op = 'echo', value = 1 }}, {{ at = 3, node = 'n0', op = 'echo', value = 2 }}]"
        );
        Stage::with_flags("", "").scenario::<echo::Server>(&scenario).results.verdict
    };
    assert_eq!([false, true].map(verdict), [Verdict::Invalid, Verdict::Valid]);
}

#[test]
fn shrinking_removes_unneeded_faults() {
    let name = "ids::COUNTS_IN_MEMORY";
    let options = options(name, "--rate 10 --node-count 3 --nemesis partition,kill,pause");
    let seed = (1..20).find(|seed| !judge_seed(&server(name), &options, *seed).is_valid()).unwrap();
    let shrunk = shrink(Effort::Full, &server(name), &options, seed, |_| true).unwrap();
    assert!(shrunk.from.contains("pause") && shrunk.from.contains("partition"), "{}", shrunk.from);
    assert_eq!(shrunk.case.size(), "2 operations, 1 node and 1 kill");
}

#[test]
fn with_any_faults_each_seed_chooses_a_mix_that_its_scenario_reproduces() {
    let name = "values::RIGHT";
    let any = options(name, "--faults any");
    let mix = |seed| {
        let drawn = any.for_seed(seed);
        assert_eq!(drawn.for_seed(seed), drawn);
        format!("{:?}", (drawn.nemesis, drawn.network.loss > 0.0, drawn.network.duplicate > 0.0))
    };
    assert_eq!((1..=300).map(mix).collect::<BTreeSet<_>>().len(), 31);
    for seed in 1..=10 {
        let drawn = any.for_seed(seed);
        let scenario = drawn.render_scenario(&drawn.whole_plan(seed).unwrap(), seed);
        let journal = judge_run(server(name), &any, seed).unwrap().journal;
        assert!(journal == run(server(name), &scenario).journal, "seed {seed}");
    }
}

#[test]
fn pictures_show_the_kill_that_lost_a_value() {
    let run = run(
        server("values::KEEPS_ALL_IN_MEMORY"),
        include_str!("../known_bad/outages/all-down.toml"),
    );
    let violation = FirstViolation::explained(&run.info, &run.explanation());
    let (window, subject) =
        busiest_window(&run.whole_window(), &run.explanation(), violation.as_ref());
    let svg = diagram(&run.window(window).about(subject), &[]);
    for words in
        ["<title>n0 was killed at 0.900 s and restarted at 1.000 s", "its receiver is down"]
    {
        assert!(svg.contains(words), "{words}");
    }
    let traffic = traffic_of(&run);
    assert!(plots(&run.info, &[], &traffic).unwrap()[0].svg.contains("nodes down"));
}

#[test]
fn a_failed_restart_reports_the_damage_to_the_disk() {
    let name = "values::NEVER_SYNCS";
    let options = options(name, "--nemesis kill");
    let error = (1..20).find_map(|seed| judge_seed(&server(name), &options, seed).error).unwrap();
    assert!(
        error.replace('\n', " ").contains("its disk tore a write that was not synced"),
        "{error}"
    );
}

#[test]
fn a_value_that_was_never_sent_comes_with_the_outage_before_it() {
    let run = run(
        server("values::EVICTS_A_SILENT_PEER"),
        include_str!("../known_bad/outages/one-paused.toml"),
    );
    let why = "  it was never sent to n1\n  n1 was paused from 0.100 s to 1.900 s\n";
    assert!(run.printed().contains(why), "{}", run.printed());
}

#[test]
fn a_lost_transaction_is_explained_by_the_kill_after_it() {
    for nodes in [1, 2] {
        let scenario = format!(
            "workload = 'txn-rw-register'\nnode-count = {nodes}\nfinal-reads = true
            steps = [{{ at = 0, node = 'n0', op = 'txn', value = [['w', 8, 1]] }}, {{ at = 1, kill = 'n0' }}]"
        );
        let printed = run(Program::of::<OneNode<Serial>>(), &scenario).printed();
        assert!(printed.contains("\n  n0 was killed at 1.000 s and restarted at"), "{printed}");
    }
}
