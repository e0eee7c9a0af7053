//! Checks which commands and `make` goals imply `--draw`, the flag that randomises a run's settings for each seed.

use clap::Parser;
use runner::console::Terminal;
use workbench_make::Invocation;

use super::arguments::parse_from;
use super::process_sweep::ProcessSweepArguments;
use super::shrink::ProcessShrinkArguments;
use super::watch::WatchArguments;
use crate::options::{Drawing, Options};

#[derive(Parser)]
enum Command {
    #[command(args_override_self = true)]
    Test {
        #[arg(long)]
        bin: String,
        #[command(flatten)]
        options: Box<Options>,
    },
    Sweep(Box<ProcessSweepArguments>),
    Outcomes(Box<ProcessSweepArguments>),
    Shrink(Box<ProcessShrinkArguments>),
    Watch(Box<WatchArguments>),
}

/// What a command line does to `--rate`: `varied` if `--draw` randomises the rate, `fixed` if `--draw` is on but leaves
/// the rate alone, and `off` if `--draw` is neither typed nor implied.
fn rate(words: Vec<String>) -> &'static str {
    let words = ["workbench".into()].into_iter().chain(words.into_iter().map(Into::into));
    let options = match parse_from(words.collect()).expect("a valid command line") {
        Command::Test { options, .. } => *options,
        Command::Sweep(sweep) | Command::Outcomes(sweep) => sweep.options(),
        Command::Shrink(shrink) => shrink.options(),
        Command::Watch(watch) => {
            let (subject, curriculum) = watch.subject(Terminal::default()).unwrap();
            let flags = curriculum.setup().unwrap().requirements.flags;
            let options = Options::parse(flags.iter().map(String::as_str)).unwrap();
            // `watch` starts both single runs, which get only `flags`, and sweeps. Both must treat the rate alike.
            let sweep = subject.command("outcomes", &flags);
            let sweep: Vec<_> =
                sweep.as_std().get_args().map(|a| a.display().to_string()).collect();
            if sweep.iter().any(|word| word == "--bin") {
                assert_eq!(rate(sweep), rate_in(&options), "{flags:?}");
            }
            options
        }
    };
    rate_in(&options)
}

fn rate_in(options: &Options) -> &'static str {
    match &options.drawing {
        Drawing::Except(fixed) if fixed.iter().any(|flag| flag == "rate") => "fixed",
        Drawing::Except(_) => "varied",
        _ => "off",
    }
}

#[test]
fn the_workbench_implies_draw_when_it_searches_for_a_failing_seed() {
    let folder = tempfile::tempdir().unwrap();
    let scenario = folder.path().join("scenario.toml");
    std::fs::write(&scenario, "workload = \"echo\"").unwrap();
    let split = |line: &str| {
        workbench_make::shell::words(&line.replace("FILE", scenario.to_str().unwrap()))
    };
    let mut wrong = vec![];
    let mut check = |line: &str, expected: &str| {
        let actual = rate(split(line));
        wrong.extend((actual != expected).then(|| format!("{line}: {actual}, not {expected}")));
    };
    for (flags, expected) in [
        // The results for test, sweep, outcomes, shrink and watch. `-` skips a command that doesn't accept these flags.
        ("-w echo --rate 9", "off varied varied varied varied"),
        ("-w echo --rate 9 --seed 3", "off varied varied off varied"),
        ("-w echo --rate 9 --draw", "varied varied varied varied varied"),
        ("-w echo --draw --rate 9 --seed 3", "fixed fixed fixed fixed varied"),
        ("-w echo --no-draw", "- off off off off"),
        ("-w echo --reproduce-with 'make run BIN=a'", "off off off off varied"),
        ("--scenario FILE", "off off off off off"),
        ("--challenge echo", "off varied varied varied varied"),
        ("--challenge echo --rate 9", "off fixed fixed fixed fixed"),
        ("--challenge echo --seed 3", "off varied varied off varied"),
        ("--challenge echo --rate 9 --draw --seed 3", "fixed fixed fixed fixed fixed"),
        ("--challenge echo --no-draw", "- off off off off"),
    ] {
        let commands = ["test", "sweep", "outcomes", "shrink", "watch"];
        for (command, expected) in commands.iter().zip(expected.split(' ')) {
            if expected != "-" {
                check(&format!("{command} --bin a {flags}"), expected);
            }
        }
    }
    // With a stage, `watch` doesn't imply `--draw`, because `make` starts that command and passes the flag itself.
    check("watch starter -- -w echo", "off");
    check("watch starter --challenge echo", "off");
    check("watch starter --challenge echo --draw", "varied");
    check("watch starter --challenge echo --rate 9 --draw", "fixed");
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn make_implies_draw_when_it_searches_for_a_failing_seed() {
    for (variables, expected) in [
        ("", "sweep shrink watch lab progress"),
        ("SEED=3", "sweep watch lab progress"),
        ("SCENARIO=a.toml", "watch lab progress"),
        ("SEED=3 DRAW=yes", "run simulate compare sweep shrink watch lab progress"),
        ("DRAW=no", ""),
    ] {
        let goals = "run simulate compare sweep shrink watch lab progress".split(' ');
        let draws =
            |goal: &&str| Invocation::read(&format!("make {goal} {variables}")).unwrap().draws();
        assert_eq!(goals.filter(draws).collect::<Vec<_>>().join(" "), expected, "{variables}");
    }
}
