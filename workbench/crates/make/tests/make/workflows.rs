//! The GitHub workflows, which a reader inherits by pushing a clone.

use std::collections::BTreeSet;
use std::fs;

use crate::folder::repository;

#[test]
fn only_the_quick_tests_and_the_first_tier_run_without_being_requested() {
    let mut unrequested = vec![];
    for entry in repository().join(".github/workflows").read_dir().unwrap() {
        let workflow = fs::read_to_string(entry.unwrap().path()).unwrap();
        let (_, jobs) = workflow.split_once("\njobs:\n").expect("jobs");
        for job in jobs.split("\n\n") {
            let (job, _) = job.split_once("steps:").expect("a job without empty lines");
            // A job is skipped along with the jobs that it needs, unless its condition calls a status function.
            let follows_others = job.contains("\n    needs: ") && !job.contains("()");
            if !follows_others && !job.contains("vars.FULL_CI == 'true'") {
                let name = job.lines().map(str::trim).find(|line| !line.starts_with('#'));
                unrequested.extend(name.map(str::to_owned));
            }
        }
    }
    assert_eq!(unrequested, ["quick:", "first-tier:"]);
}

#[test]
fn the_nightly_workflow_runs_every_part_of_soak() {
    let read = |path| fs::read_to_string(repository().join(path)).unwrap();
    let script = read("workbench/scripts/soak.sh");
    let (_, from_list) = script.split_once("all_parts='").expect("a list of parts");
    let (all_parts, _) = from_list.split_once('\'').expect("a closing quote");

    let workflow = read(".github/workflows/soak.yml");
    let groups = workflow.lines().filter_map(|line| line.trim().strip_prefix("- parts: "));
    let nightly: BTreeSet<_> = groups.flat_map(str::split_whitespace).collect();
    assert_eq!(nightly, all_parts.split_whitespace().collect());
}
