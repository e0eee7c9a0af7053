//! The directed races: which seeds they take, what they leave unchanged, and which bugs they find.

use std::time::Duration;

use book_runs::servers::named;
use workbench::options::Options;
use workbench::simulation::judge_run;
use workbench::{Stage, Verdict};
use world::plan::scenario::ScenarioFile;
use world::plan::step::Action;

use super::{Is, Solution, Table, WATCHED, solutions};

fn options(challenge: &str, more: &str) -> Options {
    book_runs::workloads::define_all();
    format!("{} --draw {more}", Stage::named(challenge).flags).parse().unwrap()
}

fn scenario(options: &Options, seed: u64) -> String {
    let options = options.for_seed(seed);
    options.render_scenario(&options.whole_plan(seed).unwrap(), seed)
}

fn first_seed(options: &Options, race: &str) -> Option<u64> {
    WATCHED.into_iter().find(|seed| options.for_seed(*seed).introduction().contains(race))
}

#[test]
fn races_take_every_fifth_seed_and_leave_the_others_unchanged() {
    for challenge in ["broadcast-3c", "broadcast-3d", "kafka-5b"] {
        let [with, without] = ["", "--reset-races"].map(|more| options(challenge, more));
        for seed in [1, 2, 3, 4, 8, 9] {
            assert_eq!(
                scenario(&with, seed) != scenario(&without, seed),
                seed % 5 == 4,
                "{challenge}, {seed}"
            );
        }
    }
}

#[test]
fn every_challenge_with_convergence_has_partitions_that_outlast_its_requests() {
    let challenges = "broadcast-3c broadcast-3d broadcast-3e broadcast-overload broadcast-restart counter txn-6b \
                      txn-6c causal-broadcast";
    for challenge in challenges.split(' ') {
        for (race, seconds) in [("quiet", 10), ("stretched", 200)] {
            let options = options(challenge, "");
            let seed = first_seed(&options, race).expect(challenge);
            let drawn = options.for_seed(seed);
            let plan = drawn.whole_plan(seed).unwrap();
            assert!(plan.steps.iter().any(|step| matches!(step.action, Action::Partition(_))));
            assert!(
                plan.end().since(plan.steps.last().unwrap().at) >= Duration::from_secs(seconds)
            );
            assert_eq!((drawn.nodes, drawn.availability), (options.nodes, options.availability));
        }
    }
}

#[test]
fn a_limit_on_staleness_shortens_the_recovery_after_a_quiet_partition() {
    assert!(scenario(&options("txn-6b", ""), 4).contains("recovery-time = 2.2\n"));
    assert!(!scenario(&options("broadcast-3c", ""), 4).contains("recovery-time"));
}

#[test]
fn a_race_that_cannot_run_gets_a_note() {
    for (challenge, more, note) in [
        ("broadcast-3c", "--rate 1", "--rate is fixed"),
        ("broadcast-3c", "--reset-nemesis", "--nemesis is fixed"),
        ("broadcast-3d", "--node-count 1", "only one node"),
        ("broadcast-3d", "--max-latency 900", "has to check a limit"),
        ("broadcast-3b", "--races lagging-consumers", "needs the workload kafka"),
    ] {
        let options = options(challenge, more);
        assert!(options.without_effect().concat().contains(note), "{more}");
        assert_eq!(first_seed(&options, "race"), None, "{more}");
    }
    assert_eq!(options("broadcast-3d", "").without_effect(), [""; 0]);
}

#[test]
fn our_stages_pass_each_race_and_its_scenario_has_the_same_journal() {
    for stage in ["echo", "broadcast-3d", "counter", "kafka-5c", "txn-6c", "causal-broadcast"] {
        let options = options(stage, "");
        for seed in [4, 9, 14, 19] {
            let run = judge_run(named(stage), &options, seed).unwrap();
            assert_eq!(run.results.verdict, Verdict::Valid, "{stage}: {}", run.printed());
            let written = Options::of_scenario(ScenarioFile::new(stage, scenario(&options, seed)));
            let replay = judge_run(named(stage), &written.unwrap(), seed).unwrap();
            assert!(replay.journal == run.journal, "{stage}, seed {seed}");
        }
    }
}

#[test]
fn each_race_finds_its_bug_in_3c_and_shrinks_it_to_three_operations() {
    for wrong in solutions(&[Is::Wrong]).iter().filter(|wrong| wrong.challenge == "broadcast-3c") {
        let race = match wrong.does {
            "sends all that it has after a change" => "quiet partition",
            "gives up after 60 s" => "stretched partition",
            "the same, but relays to all peers" => "one writer",
            _ => continue,
        };
        let seed = first_seed(&wrong.options(), race).unwrap();
        assert!(wrong.smallest(seed) <= 3, "{}", wrong.name());
    }
}

#[test]
#[ignore = "takes minutes: for whoever changes a directed race"]
fn right_solutions_pass_the_races_of_a_thousand_seeds() {
    let mut table = Table { solutions: solutions(&[Is::Right]), ..Table::default() };
    for (challenge, names) in [
        ("echo", "counting-echo slow-echo"),
        ("broadcast-3c", "anti-entropy patient batches"),
        ("counter", "gossip-counter"),
        ("kafka-5b", "remembering-log"),
        ("kafka-5c", "copied-log"),
    ] {
        table.challenge(challenge);
        names.split(' ').for_each(|name| table.right(name, named(name)));
    }
    let has_races =
        |right: &&Solution| right.options().for_seed(9).introduction().contains("the race");
    let blamed = table.solutions.iter().filter(has_races).filter_map(|right| {
        let run = right.first_failing((4..1_000).step_by(5))?;
        Some(format!("{}: seed {}: {}\n", right.name(), run.seed, run.reason()))
    });
    assert_eq!(blamed.collect::<String>(), "");
}
