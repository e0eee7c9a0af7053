//! A checker sees the run's faults, and can say that the run has tested nothing.

use known_bad::tickets::{Request, Response};
use runner::cluster::tasks::Program;
use workbench::custom::{FaultPeriod, History, Random, Violation, Workload};
use workbench::options::Options;
use workbench::output::tally::Tally;
use workbench::sweep::judge_seed;
use workbench::{Finding, Stage, Verdict};

use super::{Counter, run};
use crate::support::scenario_options;

const TAKE: &str = "{ at = 0, node = 'a', op = 'take' }";

/// A run without faults tests nothing. Otherwise, the checker accepts the run, or rejects it with a list of its faults.
struct NeedsFaults<const LISTS: bool>;

impl<const LISTS: bool> Workload for NeedsFaults<LISTS> {
    const NAME: &str = if LISTS { "lists-faults" } else { "needs-faults" };
    type Request = Request;
    type Response = Response;

    fn generate(number: u64, random: &mut Random) -> Request {
        super::Tickets::generate(number, random)
    }

    fn check(history: &History<Self>) -> Result<(), Violation> {
        let describe = |FaultPeriod { kind, start, end, .. }: &FaultPeriod| {
            format!("{start:?} {end:?} {kind:?}\n")
        };
        match history.faults() {
            [] => Err(Violation::untested("recovery, because nothing failed")),
            faults if LISTS => Err(Violation::new(faults.iter().map(describe).collect::<String>())),
            _ => Ok(()),
        }
    }
}

#[test]
fn each_fault_has_its_start_and_end() {
    let steps = "{ at = 1, partition = ['a -> b'] }, { at = 2, partition = 'a | b' }, { at = 3, partition = ['b -> a'] }, \
                 { at = 4, heal = true }, { at = 5, pause = 'b' }, { at = 6, kill = 'b' }, { at = 7, start = 'b' }, \
                 { at = 8, hold = 'a -> b', until = 9 }, { at = 10, node = 'a', op = 'take' }";
    let run = run::<NeedsFaults<true>>("'a', 'b'", steps);
    let objection = run.recording.history.judgement().unwrap().objection.as_ref().unwrap();
    let expected = [
        r#"1s Some(3s) Cut { from: "a", to: "b" }"#,
        r#"2s Some(4s) Cut { from: "b", to: "a" }"#,
        r#"5s Some(6s) Pause("b")"#,
        r#"6s Some(7s) Kill("b")"#,
        r#"8s Some(9s) Hold { from: "a", to: "b" }"#,
    ];
    assert_eq!(objection.message.lines().collect::<Vec<_>>(), expected);
}

#[test]
fn a_run_that_tested_nothing_is_valid_with_a_warning() {
    let run = run::<NeedsFaults<false>>("'a'", TAKE);
    assert_eq!(
        (run.results.verdict, run.results.findings()),
        (Verdict::Valid, vec![Finding::VACUOUS])
    );
    assert!(run.printed().contains("Not tested      recovery, because nothing failed"), "{run}");
}

#[test]
fn a_sweep_needs_one_run_that_tested_something_unless_it_has_a_scenario() {
    drop(Stage::with_flags("", "").with_workload::<NeedsFaults<false>>());
    let sweep = |runs: &[&Options]| {
        let mut tally = Tally::default();
        runs.iter()
            .for_each(|options| tally.add(judge_seed(&Program::of::<Counter>(), options, 1)));
        let summary = tally.verdict_rows(runs[0]).to_string() + &tally.closing_rows(runs[0]);
        (tally.exit_status(), summary.contains("(vacuous)"))
    };
    let [calm, faulty]: [Options; 2] = ["", "--nemesis partition"].map(|faults| {
        format!("-w needs-faults --node-count 5 --time-limit 3 {faults}").parse().unwrap()
    });
    let scenario = format!("workload = 'needs-faults'\nnodes = ['a']\nsteps = [{TAKE}]");
    let scenario = scenario_options(scenario);
    assert_eq!(judge_seed(&Program::of::<Counter>(), &calm, 1).verdict, Some(Verdict::Unknown));
    assert_eq!(sweep(&[&calm, &calm]), (2, false));
    assert_eq!(sweep(&[&calm, &faulty]), (0, false));
    assert_eq!(sweep(&[&scenario]), (0, true));
}
