//! The cost of shrinking: a benchmark on the known-bad consensus and commit servers, and the budget of a sweep.

use workbench::shrink::{Effort, shrink};

use super::consensus::{self, WATCHED, processor_time};
use super::{Is, commit, solutions};

#[test]
#[ignore = "measures: prints the processor time and the result of shrinking each bug, so run it alone"]
fn every_first_failure_is_shrunk() {
    eprintln!("time, s   runs  operations  faults  solution");
    let mut times = vec![];
    for wrong in consensus::bugs().into_iter().chain(commit::servers(&[Is::Wrong])) {
        let seed = wrong.first_failing(WATCHED).expect("a failing seed").seed;
        let start = processor_time();
        let shrunk =
            shrink(Effort::Full, &wrong.program, &wrong.options(), seed, |_| true).unwrap();
        let time = (processor_time() - start).as_secs_f64();
        let (scenario, operations) = (&shrunk.case.scenario, shrunk.case.operations().len());
        let faults = scenario.steps.iter().filter(|step| step.starts_fault()).count();
        let faults = faults + scenario.message_faults.iter().count();
        eprintln!("{time:7.2}  {:5}  {operations:10}  {faults:6}  {}", shrunk.runs, wrong.name());
        times.push(time);
    }
    times.sort_by(f64::total_cmp);
    eprintln!("{:7.2}  is the median", times[times.len() / 2]);
}

/// This bug needs a partition, so no schedule of its suspects fails.
#[test]
fn rescheduling_in_vain_does_not_use_up_the_budget_of_a_sweep() {
    let all = solutions(&[Is::Wrong]);
    let wrong = all.iter().find(|wrong| wrong.name() == "broadcast-3c: sends once").unwrap();
    let flags = "-w broadcast --node-count 3 --rate 200 --time-limit 6 --latency 10 --latency-dist exponential \
        --nemesis partition,pause --nemesis-interval 1";
    let shrunk =
        shrink(Effort::Brief, &wrong.program, &flags.parse().unwrap(), 1, |_| true).unwrap();
    assert!(shrunk.case.operations().len() <= 2, "{}", shrunk.describe(&shrunk.effort(0.0), None));
}
