//! `--draw`: which settings a seed randomises, and that a scenario reproduces the run.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use runner::cluster::tasks::Program;
use workbench::Stage;
use workbench::challenge::challenges_file;
use workbench::options::{Drawing, Options};
use workbench::simulation::judge_run;
use workbench_make::Workspace;
use workbench_make::workspace::FlagsFor;
use world::record::journal::Fate;
use world::time::Time;

use crate::support::scenario_options;

fn options(challenge: &str, more: &str) -> Options {
    format!("{} {more}", Stage::named(challenge).flags).parse().unwrap()
}

/// The options that the first 100 seeds choose.
fn drawn(challenge: &str, more: &str) -> Vec<Options> {
    let options = options(challenge, more);
    (1..=100).map(|seed| Options { drawing: Drawing::Off, ..options.for_seed(seed) }).collect()
}

/// The settings that differ between the first 100 seeds.
fn varied(challenge: &str, more: &str) -> Vec<&'static str> {
    let runs = drawn(challenge, more);
    let varies =
        |of: fn(&Options) -> String| runs.iter().map(of).collect::<BTreeSet<_>>().len() > 1;
    let all = [
        ("latency", varies(|run| format!("{:?}", run.network.latency))),
        ("rate", varies(|run| run.rate.to_string())),
        ("time-limit", varies(|run| format!("{:?}", run.time_limit))),
        ("concurrency", varies(|run| run.concurrency.to_string())),
        ("nemesis-interval", varies(|run| format!("{:?}", run.nemesis_interval))),
        (
            "nodes or faults",
            varies(|run| format!("{:?}", (&run.nodes, &run.nemesis, run.network.loss))),
        ),
    ];
    all.into_iter().filter_map(|(name, varies)| varies.then_some(name)).collect()
}

#[test]
fn a_sweep_is_described_as_varied_only_if_its_seeds_differ() {
    // With latency, and faults that may make requests fail, nothing is left to vary.
    let fixed = "--latency 10 --nemesis pause --draw";
    assert_eq!(varied("lin-kv", fixed), [""; 0]);
    assert!(options("lin-kv", fixed).introduction().ends_with("pauses"));

    let with_races = options("lin-kv", &format!("--races long-fault {fixed}"));
    assert!(with_races.introduction().ends_with("pauses, with races"));
    assert!(options("lin-kv", "--draw").introduction().ends_with(", varied by each seed"));
}

#[test]
fn seeds_randomise_all_settings_except_those_after_the_flag() {
    let all = ["latency", "rate", "time-limit", "concurrency", "nemesis-interval"];
    assert_eq!(varied("broadcast-3c", "--draw"), all);
    // Fix each setting to the value that the challenge already has.
    for (flag, value) in all.into_iter().zip(["0", "10", "20", "1n", "10"]) {
        let varied = varied("broadcast-3c", &format!("--draw --{flag} {value}"));
        assert!(!varied.contains(&flag) && varied.len() >= 2, "{flag}: {varied:?}");
    }
}

#[test]
fn nothing_is_randomised_without_the_flag_or_with_a_target() {
    for (challenge, more) in [
        ("broadcast-3c", ""),
        ("broadcast-3d", "--reset-races --draw"),
        ("broadcast-3e", "--reset-races --draw"),
        ("backup-async", "--draw"),
        ("backup-sync", "--draw"),
        ("broadcast-3b", "--draw --max-msgs-per-op 9"),
    ] {
        let given = Options { drawing: Drawing::Off, ..options(challenge, more) }.for_seed(1);
        assert!(drawn(challenge, more).iter().all(|run| *run == given), "{challenge} {more}");
    }
}

#[test]
fn a_message_limit_applies_to_runs_of_the_unchanged_challenge() {
    let mut limited = drawn("kafka-5c", "--draw");
    limited.retain(|run| run.targets.max_msgs_per_op.is_some());
    assert_eq!(limited, vec![options("kafka-5c", "").for_seed(1); 5]);
}

#[test]
fn only_latency_is_randomised_for_lin_kv() {
    assert_eq!(varied("lin-kv", "--draw"), ["latency"]);
}

#[test]
fn a_randomised_run_is_reproduced_by_its_scenario() {
    let (program, given) =
        (Program::of::<broadcast_3c::Server>(), options("broadcast-3c", "--draw"));
    for seed in 1..=6 {
        let run = judge_run(program.clone(), &given, seed).unwrap();
        let drawn = given.for_seed(seed);
        let file = drawn.render_scenario(&drawn.whole_plan(seed).unwrap(), seed);
        assert!(file.starts_with(&format!("# {}\n", run.info.introduction)), "{file}");
        let written = scenario_options(file);
        assert!(
            judge_run(program.clone(), &written, seed).unwrap().journal == run.journal,
            "seed {seed}"
        );
    }
}

#[test]
fn one_message_in_ten_is_slow_until_latency_ends() {
    let options = options("broadcast-3b", "--latency 3 --latency-dist spiky --latency-until 10");
    let run = judge_run(Program::of::<broadcast_3b::Server>(), &options, 1).unwrap();
    let (mut early, mut slow) = (0, 0);
    for message in run.whole_window().messages.iter().filter(|one| one.is_between_servers()) {
        let Fate::Delivered { at } = message.fate else { panic!("{message:?}") };
        let (is_early, took) = (message.sent < Time::from_millis(10_000), at.since(message.sent));
        assert!(took.is_zero() || is_early && took == Duration::from_millis(30), "{message:?}");
        early += u32::from(is_early);
        slow += u32::from(!took.is_zero());
    }
    assert!((8..=12).contains(&(100 * slow / early)), "{slow} of {early}");
}

#[test]
fn the_flags_that_a_stage_adds_come_after_draw() {
    let root = tempfile::tempdir().unwrap();
    let root = root.path();
    fs::create_dir(root.join("workbench")).unwrap();
    let lines = "a = -w echo\na_targets = --strict\n";
    fs::write(challenges_file(root), lines).unwrap();
    for (name, flags) in
        [("slow", "$(a) --rate 1"), ("adds", "$(slow) --latency 2"), ("own", "-w echo --rate 3")]
    {
        fs::create_dir(root.join(name)).unwrap();
        let manifest = format!("[package.metadata.stage]\nflags = \"{flags}\"\n");
        fs::write(root.join(name).join("Cargo.toml"), manifest).unwrap();
    }
    for (name, flags) in [
        ("a", "-w echo --strict --draw"),
        ("slow", "-w echo --strict --draw --rate 1"),
        ("adds", "-w echo --strict --draw --rate 1 --latency 2"),
        ("own", "--draw -w echo --rate 3"),
    ] {
        assert_eq!(
            Workspace::read(root)
                .unwrap()
                .flags(name, FlagsFor::Workbench { draws: true })
                .unwrap()
                .join(" "),
            flags
        );
    }
}

#[test]
fn time_advances_even_with_the_shortest_nemesis_interval() {
    let flags = "-w echo --nemesis partition --nemesis-interval 0.001 --rate 0 --time-limit 1";
    let options: Options = flags.parse().unwrap();
    let steps = options.whole_plan(1).unwrap().steps;
    assert_eq!(steps.last().unwrap().at, Time::from_millis(999));
}
