//! `--read-fraction`: a share of the operations is made read-only.

use known_bad::registers::KeysInMemory;
use known_bad::transactions::at_service::InLinKv;
use workbench::options::Options;
use world::checker::Verdict;
use world::plan::step::Action;
use world::record::history::Value;
use world::workload::Results;

use super::{rejection, run};
use crate::support::run_scenario;

/// The percentage of read-only operations in the plan of a seed.
fn percent_read_only(flags: &str) -> usize {
    let options: Options = flags.parse().unwrap();
    let steps = options.for_seed(1).whole_plan(1).unwrap().steps;
    let is_read_only = steps.iter().filter_map(|step| match &step.action {
        Action::Operation { f: "txn", value, .. } => {
            Some(value.as_ref()?.as_array()?.iter().all(|step| step[0] == "r"))
        }
        Action::Operation { f, .. } => Some(*f == "read"),
        _ => None,
    });
    let is_read_only: Vec<bool> = is_read_only.collect();
    100 * is_read_only.iter().filter(|is_read_only| **is_read_only).count() / is_read_only.len()
}

#[test]
fn the_fraction_is_in_addition_to_operations_that_are_already_read_only() {
    let churn = "--nemesis partition --liveness 5 --churn --draw --rate 200 --time-limit 10";
    for (workload, by_chance) in [("lin-kv", 50), ("txn-list-append", 23), ("txn-rw-register", 23)]
    {
        for conditions in ["--rate 200 --time-limit 10", churn] {
            let percent = |fraction| {
                percent_read_only(&format!("-w {workload} --read-fraction {fraction} {conditions}"))
            };
            assert!(percent("0").abs_diff(by_chance) <= 3, "{workload}: {}", percent("0"));
            assert!(
                percent("0.8").abs_diff(80 + by_chance / 5) <= 3,
                "{workload}: {}",
                percent("0.8")
            );
            assert_eq!(percent("1"), 100, "{workload}");
        }
    }
}

#[test]
fn a_run_executes_the_operations_of_its_plan() {
    let run = run::<InLinKv<true>>("-w txn-list-append --time-limit 4 --read-fraction 1", 1);
    let requests: Vec<&Value> =
        run.recording.history.pairs().map(|(_, invoked, _)| &invoked.value).collect();
    assert!(
        requests.len() > 10 && requests.iter().all(|request| !request.steps().contains("append"))
    );
}

#[test]
fn a_correct_register_passes_even_if_no_cas_can_succeed() {
    let flags = "-w lin-kv --node-count 1 --concurrency 2 --time-limit 2 --rate 20 --read-fraction 0.9 --must-serve none";
    let results = (1..=10).map(|seed| run::<KeysInMemory>(flags, seed).results);
    let unlucky = results.inspect(|results| assert_eq!(results.verdict, Verdict::Valid));
    let has_no_cas =
        |results: &Results| results.stats.by_f.get("cas").is_some_and(|cas| cas.ok == 0);
    assert!(unlucky.filter(has_no_cas).count() > 0);
    assert!(rejection(&format!("{flags} --read-fraction 1")).contains("no read can succeed"));
}

#[test]
fn a_run_in_which_no_cas_can_succeed_also_passes_as_a_scenario() {
    let flags = "-w lin-kv --node-count 1 --concurrency 2 --time-limit 2 --rate 20 --read-fraction 0.9 --strict=false";
    let options: Options = flags.parse().unwrap();
    let scenario = options.render_scenario(&options.whole_plan(1).unwrap(), 1);
    let results = run_scenario::<KeysInMemory>(&scenario).results;
    assert_eq!((results.verdict, results.stats.total.ok), (Verdict::Valid, 0));
}

#[test]
fn the_flag_is_rejected_for_other_workloads_and_out_of_range() {
    assert!(
        rejection("-w broadcast --read-fraction 0.5")
            .starts_with("--read-fraction is for lin-kv and the txn")
    );
    for fraction in ["80", "NaN", "80%"] {
        let why = rejection(&format!("-w lin-kv --read-fraction {fraction}"));
        assert!(why.contains("expected a fraction from 0 to 1"), "{why}");
    }
}
