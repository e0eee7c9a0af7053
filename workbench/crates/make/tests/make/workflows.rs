//! A reader who pushes a clone to GitHub inherits the workflows.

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
