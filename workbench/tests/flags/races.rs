//! `--consensus`: which seeds are races, and that a written key must be found.

use std::collections::BTreeSet;

use known_bad::registers::KeysInMemory;
use workbench::options::Options;
use world::checker::Verdict;

use super::{findings, rejection, run};
use crate::support::run_scenario;
use crate::support::servers::NeedsMajority;

const CHURN: &str = "-w unique-ids --node-count 5 --liveness 5 --churn";

/// These seeds include every race.
const SEEDS: std::ops::RangeInclusive<u64> = 1..=56;

fn scenario(flags: &str, seed: u64) -> String {
    let options = flags.parse::<Options>().unwrap().for_seed(seed);
    options.render_scenario(&options.whole_plan(seed).unwrap(), seed)
}

/// The names of the races that `SEEDS` choose, with `flags` added.
fn races(flags: &str) -> BTreeSet<String> {
    let options: Options = format!("{CHURN} --consensus {flags}").parse().unwrap();
    let name = |seed| Some(options.for_seed(seed).introduction().split('"').nth(1)?.to_owned());
    SEEDS.filter_map(name).collect()
}

#[test]
fn the_flag_changes_only_every_fourth_seed() {
    let flags = format!("{CHURN} --nemesis partition,kill --draw");
    for seed in SEEDS {
        let is_same = scenario(&flags, seed) == scenario(&format!("{flags} --consensus"), seed);
        assert_eq!(is_same, !seed.is_multiple_of(4), "seed {seed}");
    }
}

#[test]
fn races_use_only_the_faults_of_the_nemesis() {
    assert_eq!(races("--nemesis partition,kill --draw").len(), 9);
    assert_eq!(races("--nemesis partition --draw").len(), 5);
    let flags = format!("{CHURN} --consensus --nemesis partition --draw");
    assert!(SEEDS.into_iter().all(|seed| !scenario(&flags, seed).contains("kill")));
    assert_eq!(races("--nemesis kill --draw"), BTreeSet::new());
}

#[test]
fn requiring_fast_reads_or_snapshots_adds_a_race_against_them() {
    let flags = "-w txn-list-append --nemesis partition";
    let usual = races(&format!("{flags} --draw"));
    for (flag, race) in
        [("--write-free-reads", "stale leader"), ("--max-disk-overhead 9", "needless snapshot")]
    {
        let all = races(&format!("{flags} {flag} --draw"));
        assert_eq!(all.difference(&usual).collect::<Vec<_>>(), [race]);
    }
}

#[test]
fn named_races_take_turns_and_change_only_their_own_seeds() {
    let flags = format!("{CHURN} --consensus --nemesis partition,kill --draw");
    let named = format!("{flags} --races late-duplicate,reelection");
    for seed in SEEDS {
        assert_eq!(scenario(&flags, seed) == scenario(&named, seed), seed % 4 != 3, "seed {seed}");
    }
    assert!(scenario(&named, 3).contains("late duplicate"));
    assert!(scenario(&named, 7).contains("reelection"));
}

#[test]
fn a_named_race_that_cannot_run_is_rejected_or_noted() {
    assert!(rejection("-w unique-ids --races duel").contains("without --churn"));
    let flags = format!("{CHURN} --nemesis partition --draw");
    assert!(rejection(&format!("{flags} --races slow-election")).contains("--max-downtime"));
    for (more, note) in [("", "needs --consensus"), ("--consensus", "needs kills")] {
        let options: Options = format!("{flags} --races duel {more}").parse().unwrap();
        assert!(options.without_effect().concat().contains(note), "{more}");
    }
}

#[test]
fn there_are_no_races_with_a_fixed_rate_or_two_nodes() {
    for fixed in ["--rate 5", "--node-count 2", "--consensus=false"] {
        assert_eq!(
            races(&format!("--nemesis partition --draw {fixed}")),
            BTreeSet::new(),
            "{fixed}"
        );
    }
}

#[test]
fn a_race_and_its_scenario_have_the_same_journal_with_any_number_of_nodes() {
    for nodes in [3, 4, 7] {
        let flags = format!(
            "{CHURN} --consensus --nemesis partition,kill --draw --node-count {nodes} \
             --races reelection,late-duplicate,interrupted-saves,brief-rejoin"
        );
        for seed in SEEDS.filter(|seed| seed.is_multiple_of(4)).chain([3, 7, 11, 15]) {
            let race = run::<NeedsMajority>(&flags, seed);
            assert_eq!(race.results.verdict, Verdict::Valid, "{nodes} nodes, seed {seed}");
            let written = run_scenario::<NeedsMajority>(&scenario(&flags, seed));
            assert!(written.journal == race.journal, "{nodes} nodes, seed {seed}");
        }
    }
}

#[test]
fn a_key_that_a_restart_loses_is_a_violation_only_with_the_flag() {
    let lost_key = "workload = 'lin-kv'\nstrict = false\nnode-count = 1\nsteps = [
        { at = 0, node = 'n0', op = 'read', value = [0] }, { at = 0.1, node = 'n0', op = 'write', value = [0, 3] },
        { at = 0.2, node = 'n0', op = 'cas', value = [0, [3, 4]] }, { at = 0.3, node = 'n0', op = 'read', value = [0] },
        { at = 1, kill = 'n0' }, { at = 1, start = 'n0' }, { at = 2, node = 'n0', op = 'read', value = [0] }]";
    assert_eq!(run_scenario::<KeysInMemory>(lost_key).results.verdict, Verdict::Valid);
    let run = run_scenario::<KeysInMemory>(&format!("consensus = true\n{lost_key}"));
    assert_eq!(findings(&run), ["not-linearizable"]);
}

#[test]
fn the_flag_is_rejected_for_other_workloads() {
    assert!(rejection("-w echo --consensus").starts_with("--consensus is for lin-kv"));
}
