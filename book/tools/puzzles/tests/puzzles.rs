//! Tests that every puzzle can be solved at par, shows the intended bug, and is in the book.

use std::fs;
use std::path::Path;
use std::process::Command;

use book_puzzles::{Puzzle, ask};
use serde_json::json;
use workbench::lab::{LabStep, LabVerdict, Question};

const PROGRAM: &str = env!("CARGO_BIN_EXE_puzzles");

fn puzzles() -> Vec<Puzzle> {
    Puzzle::all().unwrap()
}

/// The verdict on `server` in the puzzle's starting scenario, with `steps` added.
fn judge(server: &str, puzzle: &Puzzle, steps: &[LabStep]) -> LabVerdict {
    let mut experiment = puzzle.start().unwrap();
    experiment.steps.extend_from_slice(steps);
    let question = json!(Question::Judge(experiment)).to_string();
    let answer = ask(Path::new(PROGRAM), server, question.as_bytes());
    serde_json::from_str(&answer.unwrap_or_else(|error| panic!("{}: {error}", puzzle.name)))
        .unwrap()
}

#[track_caller]
fn assert_valid(server: &str, puzzle: &Puzzle, steps: &[LabStep]) {
    let LabVerdict { kind, points, .. } = judge(server, puzzle, steps);
    assert_eq!(kind, "valid", "{} on {server} with {}: {points:?}", puzzle.name, json!(steps));
}

fn page(name: &str) -> String {
    fs::read_to_string(format!("{}/book/src/{name}.md", env!("CARGO_WORKSPACE_DIR"))).unwrap()
}

#[test]
fn every_start_is_valid() {
    for puzzle in puzzles() {
        assert_valid(&puzzle.server, &puzzle, &[]);
    }
}

#[test]
fn every_solution_causes_the_intended_violation() {
    let mut unintended = vec![];
    for puzzle in puzzles() {
        let LabVerdict { kind, points, .. } = judge(&puzzle.server, &puzzle, &puzzle.solution);
        let is_intended = points.iter().any(|point| point.contains(&puzzle.violation));
        if kind != "invalid" || !is_intended {
            unintended.push(format!("{} is {kind}: {points:?}", puzzle.name));
        }
    }
    assert!(unintended.is_empty(), "{unintended:#?}");
}

#[test]
fn solutions_use_only_allowed_steps() {
    for puzzle in puzzles() {
        for step in &puzzle.solution {
            assert!(
                step.at >= puzzle.opens_at.unwrap_or(0.0),
                "{}: {step:?} is early",
                puzzle.name
            );
            let step = json!(step);
            let mut patterns = puzzle.allows.iter();
            let is_allowed =
                patterns.any(|pattern| pattern.iter().all(|(key, value)| step[key] == *value));
            assert!(is_allowed, "{} doesn't allow {step}", puzzle.name);
        }
    }
}

#[test]
fn every_step_of_a_solution_is_needed() {
    for puzzle in puzzles() {
        for index in 0..puzzle.par() {
            let mut steps = puzzle.solution.clone();
            steps.remove(index);
            assert_valid(&puzzle.server, &puzzle, &steps);
        }
    }
}

#[test]
fn the_correct_stage_survives_the_solution() {
    for puzzle in puzzles() {
        assert_valid(&puzzle.correct, &puzzle, &puzzle.solution);
    }
}

#[test]
fn an_unknown_name_is_answered_with_the_list() {
    let output = Command::new(PROGRAM).args(["--port", "0", "figure-9"]).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(world::error::WRONG_ARGUMENTS.into()));
    assert!(stderr.contains("no puzzle `figure-9`"), "{stderr}");
    assert!(puzzles().iter().all(|puzzle| stderr.contains(&puzzle.name)), "{stderr}");
}

#[test]
fn the_book_lists_every_puzzle_with_its_par() {
    let row = |puzzle: &Puzzle| {
        let Puzzle { name, title, chapter, .. } = puzzle;
        let par = puzzle.par();
        format!(
            "| <a id=\"{name}\"></a>[{title}]({chapter}.md) | {par} | `make lab PUZZLE={name}` |\n"
        )
    };
    let rows: String = puzzles().iter().map(row).collect();
    assert!(page("puzzles").contains(&format!("|---|\n{rows}\n")), "the table should be:\n{rows}");
}

#[test]
fn every_puzzle_is_linked_from_its_chapter() {
    let mut missing = puzzles();
    missing
        .retain(|puzzle| !page(&puzzle.chapter).contains(&format!("(puzzles.md#{})", puzzle.name)));
    let missing: Vec<_> = missing.iter().map(|puzzle| (&puzzle.chapter, &puzzle.name)).collect();
    assert!(missing.is_empty(), "these chapters don't link to their puzzles: {missing:?}");
}
