//! Finds the commands that the workbench prints, types them, and checks that they do what their sentences say.

use crate::correct_servers::check_not_failed;
use crate::debug::check_debug;
use crate::page::Page;
use crate::rules::Rule::PrintedCommandsWork;
use crate::sandbox::Output;
use crate::session::{Attempt, Session};
use crate::stored::{Outcome, Stored};

/// How a command line starts.
const PROGRAMS: [&str; 4] = ["make ", "workbench ", "target/debug/workbench ", "cargo run "];

/// Runs each command in the output, and the first command on each page. `outcomes` are the runs
/// that the commands refer to.
pub fn follow(session: &mut Session, output: &Output, outcomes: &[Outcome]) -> Attempt {
    let (latest, latest_run) =
        (session.latest(), Stored::at(&session.sandbox.path("store/latest")));
    let mut commands: Vec<String> = output.text.lines().filter_map(command_in).collect();
    let warnings = output.text.lines().skip_while(|line| !line.starts_with("Warnings ")).skip(1);
    let of_warnings = warnings.take_while(|line| line.starts_with(' ')).filter_map(command_in);
    let of_warnings: Vec<String> = of_warnings.collect();
    if let Some(stored) = latest.as_ref().filter(|_| !outcomes.is_empty()) {
        let index = Stored(session.sandbox.path("store"));
        commands.extend(stored.select("report.html", ".command code").into_iter().take(1));
        commands.extend(index.select("index.html", "tbody code").into_iter().take(1));
    }
    commands.sort();
    commands.dedup();
    for command in commands {
        let has_one_seed = command.matches(" --seed ").count() <= 1;
        session.check(PrintedCommandsWork, has_one_seed, output, "a command has two seeds");
        // Restore `store/latest`, so that each command runs as if it were typed first.
        latest_run.iter().for_each(|run| session.sandbox.link("store/latest", &run.0));
        let is_unrepeated = command.contains("scenario.toml") && output.says("was not repeated");
        if of_warnings.contains(&command) || is_unrepeated {
            // A run with a warning may be valid, and so may a real run that failed only once. Don't check their verdicts.
            session.run(&command)?;
        } else {
            type_command(session, &command, output, outcomes)?;
        }
    }
    Ok(())
}

/// The command that is the whole line, or that follows a colon.
fn command_in(line: &str) -> Option<String> {
    let mut starts = [0].into_iter().chain(line.match_indices(": ").map(|(at, _)| at + 1));
    starts.find_map(|start| {
        let rest = line[start..].trim();
        let program = rest.split_inclusive(' ').next()?;
        let is_command = PROGRAMS
            .iter()
            .any(|name| rest.starts_with(name) || program.ends_with(&format!("/{name}")));
        (is_command && (rest.contains('=') || rest.contains(" --"))).then(|| rest.to_owned())
    })
}

fn type_command(
    session: &mut Session,
    command: &str,
    report: &Output,
    outcomes: &[Outcome],
) -> Attempt {
    let program_end = if command.starts_with("cargo run ") { " -- " } else { " " };
    let (_, arguments) = command.split_once(program_end).unwrap_or_default();
    let goal = arguments.split(' ').next().unwrap_or_default();
    if goal == "lab" {
        return open_lab(session, command);
    }
    if goal == "debug" {
        check_debug(session, command, None);
        return Ok(());
    }
    if goal == "shrink" && !session.is_simulated() {
        return start_shrinking(session, command);
    }
    let ran = session.reproduce(command, report)?;
    let (output, symptom) = (&ran.output, session.case.subject.symptom);
    if !["simulate", "run", "test", "shrink"].contains(&goal) {
        // `Session::run` has checked that it is accepted.
        return Ok(());
    }
    if command.contains("MODULE=right") {
        check_not_failed(session, output, ran.outcome.as_slice());
        return Ok(());
    }
    // A comparison lists every seed whose verdicts differ, even if the bug stays hidden and the correct node is undecided.
    let seed = command.rsplit_once(" SEED=").unwrap_or_default().1;
    if report.says(&format!("seed {seed}: wrong valid")) {
        session.check(PrintedCommandsWork, ran.is_valid(), output, "the comparison calls it valid");
        return Ok(());
    }
    let fails =
        ran.outcome.as_ref().is_some_and(|outcome| !outcome.is("valid")) || ran.shows(symptom);
    session.expect(PrintedCommandsWork, fails, output, "it doesn't reproduce the failure")?;
    let Some(outcome) = ran.outcome.as_ref().filter(|_| session.is_simulated()) else {
        return Ok(());
    };
    let is_smaller = goal == "shrink" || command.contains("store/");
    let original = outcomes.iter().find(|original| original.seed == outcome.seed);
    let is_same = match original {
        Some(original) if !is_smaller => original == outcome,
        _ => {
            outcome.shows(symptom)
                || outcomes.iter().any(|original| has_same_root(original, outcome))
        }
    };
    let problem = format!("it gives {outcome:?}, and the original {original:?}");
    session.check(PrintedCommandsWork, is_same || outcomes.is_empty(), output, &problem);
    Ok(())
}

fn has_same_root(one: &Outcome, other: &Outcome) -> bool {
    one.outcome == other.outcome && one.findings.first() == other.findings.first()
}

/// Only checks that shrinking starts, and ends on Ctrl-C. Shrinking real processes takes minutes.
fn start_shrinking(session: &mut Session, command: &str) -> Attempt {
    let mut job = session.sandbox.start(command);
    let has_started = job.wait_for(|text| text.contains("shrinking").then_some(())).is_some();
    let output = session.interrupt(job)?;
    session.expect(PrintedCommandsWork, has_started, &output, "it doesn't shrink")
}

/// The lab opens with the failing run.
fn open_lab(session: &mut Session, command: &str) -> Attempt {
    let mut job = session.sandbox.start(&format!("{command} PORT=0"));
    let run = Page::of(&mut job).and_then(|page| {
        let experiment = job.wait_for(|_| page.first_experiment())?;
        Some(page.run(&experiment))
    });
    let output = session.interrupt(job)?;
    let run = run.unwrap_or_default();
    let fails = run["verdict"]["kind"] == "invalid";
    let problem = format!("the lab doesn't show the failure, but {:.200}", run.to_string());
    session.expect(PrintedCommandsWork, fails, &output, &problem)
}
