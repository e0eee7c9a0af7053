//! The experiment on the page about backoff and jitter.

pub mod plots;

use std::collections::BTreeMap;

use book_check::Book;
use book_runs::{policies, servers};
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use workbench::options::Options;
use workbench::output::tally::Tally;
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use workbench_make::{Invocation, Variable};
use world::plan::scenario::ScenarioFile;
use world::time::Time;

use crate::keep;

pub const COMMANDS: [&str; 2] = [LARGE_BURST, SMALL_BURST];

const LARGE_BURST: &str = "make sweep MODULE=busy SCENARIO=book/scenarios/burst-50.toml SEEDS=9";
const SMALL_BURST: &str = "make sweep MODULE=busy SCENARIO=book/scenarios/burst-2.toml SEEDS=9";
const SEEDS: u64 = 9;

/// The options of the scenario that a command names.
fn options(command: &str) -> Options {
    let command = Invocation::read(command).expect("a command");
    let path = command.get(Variable::Scenario).expect("a scenario");
    let scenario = Book::here().read(path).expect(path);
    Options::of_scenario(ScenarioFile::new(path, scenario)).expect(path)
}

/// What a sweep prints, and the two medians in that text.
struct Sweep {
    printed: String,
    messages_per_op: f64,
    millis: f64,
}

impl Sweep {
    fn run(command: &str, program: &Program) -> Sweep {
        let options = options(command);
        let mut tally = Tally::default();
        (1..=SEEDS).for_each(|seed| tally.add(judge_seed(program, &options, seed)));
        assert_eq!(tally.first_failing(), None);
        let printed = tally.verdict_rows(&options).to_string() + &tally.closing_rows(&options);
        let number_after = |label: &str| {
            let (_, rest) = printed.split_once(label).expect(&printed);
            rest.split_whitespace().next().and_then(|word| word.parse().ok()).expect(&printed)
        };
        Sweep { messages_per_op: number_after("per op:"), millis: number_after("within"), printed }
    }
}

fn table(rows: &[(&str, &str, &Sweep)]) -> String {
    let mut table = "| backoff | jitter | messages per op | time |\n|---|---|--:|--:|\n".to_owned();
    for (backoff, jitter, Sweep { messages_per_op, millis, .. }) in rows {
        table +=
            &format!("| {backoff} | {jitter} | {messages_per_op:.1} | {:.1} s |\n", millis / 1e3);
    }
    table
}

/// The times of n0's attempts for each value, in milliseconds. The values are in the order of their acceptance.
fn attempts(program: Program) -> Vec<Vec<i64>> {
    let run = judge_run(program, &options(LARGE_BURST), 1).expect("a verdict");
    let mut attempts = BTreeMap::<u64, Vec<i64>>::new();
    for line in run.journal.lines() {
        let message: Json = serde_json::from_str(line).expect("a line of JSON");
        if message["src"] == "n0"
            && let Some(value) = message["body"]["message"].as_u64()
        {
            let sent = Time::from_nanos(message["sent"].as_i64().expect("a time"));
            attempts.entry(value).or_default().push(sent.millis());
        }
    }
    let mut attempts: Vec<_> = attempts.into_values().collect();
    attempts.sort_by_key(|times| times.last().copied());
    attempts
}

#[test]
fn a_large_burst_needs_both_a_long_delay_and_jitter() {
    let sweep = |program| Sweep::run(LARGE_BURST, &program);
    let short = sweep(policies::busy_short_without_jitter());
    let short_with_jitter = sweep(policies::busy_short());
    let doubling = sweep(policies::busy_without_jitter());
    let ours = sweep(servers::named("busy"));
    let long = sweep(policies::busy_long_without_jitter());
    let long_with_jitter = sweep(policies::busy_long());
    keep("backoff-constant.txt", &short.printed);
    keep("backoff-doubling.txt", &doubling.printed);
    keep("backoff-jitter.txt", &ours.printed);
    let rows = [
        ("50 ms", "no", &short),
        ("50 ms", "yes", &short_with_jitter),
        ("doubling", "no", &doubling),
        ("doubling", "yes", &ours),
        ("1 s", "no", &long),
        ("1 s", "yes", &long_with_jitter),
    ];
    keep("backoff-large-burst.md", &table(&rows));
    assert_eq!((doubling.millis / short.millis).round(), 8.0);
    assert_eq!((short.messages_per_op / ours.messages_per_op).round(), 5.0);
    assert!(ours.millis < short.millis * 1.5);
    assert!(short_with_jitter.messages_per_op >= short.messages_per_op);
    assert!(long_with_jitter.messages_per_op < ours.messages_per_op);
}

#[test]
fn after_a_small_burst_doubling_recovers_sooner_than_a_long_delay() {
    let [short, ours, long] =
        [policies::busy_short(), servers::named("busy"), policies::busy_long()]
            .map(|program| Sweep::run(SMALL_BURST, &program));
    let rows = [("50 ms", "yes", &short), ("doubling", "yes", &ours), ("1 s", "yes", &long)];
    keep("backoff-small-burst.md", &table(&rows));
    assert!(ours.millis < short.millis * 1.5 && ours.millis * 4.0 < long.millis);
}

#[test]
fn without_jitter_all_values_are_retried_at_the_same_moments() {
    let panels = [
        ("1. Constant delay", attempts(policies::busy_short_without_jitter())),
        ("2. Doubling", attempts(policies::busy_without_jitter())),
        ("3. Doubling and jitter", attempts(servers::named("busy"))),
    ];
    let is_herd = |values: &[Vec<i64>]| {
        values.array_windows().all(|[before, after]| after.starts_with(before))
    };
    assert_eq!(panels.each_ref().map(|(_, values)| is_herd(values)), [true, true, false]);
    keep("plot-herd.svg", &plots::herd(&panels));
}
