//! Checks that every sentence of an explanation is true, using simple reference checkers.
//!
//! The references share no code with the explanations. They compare a reason's JSON or its text
//! with the journal and the history, and there is one for each kind of violation. A fact or a
//! sentence that a reference doesn't recognise counts as false.

mod by_chance;
mod costs;
mod counters;
mod duplicates;
mod journal;
mod keys;
mod logs;
mod outages;
mod replies;
mod transactions;
mod values;

use std::io::Cursor;

use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use workbench::options::Options;
use workbench::simulation::{JudgedRun, judge_run};
use world::workload::WorkloadKind;

use self::journal::Facts;

/// The explanation of one violation: its JSON, heading and sentences.
#[derive(Clone)]
struct Explained {
    facts: Json,
    heading: String,
    lines: Vec<String>,
}

/// Returns a description of each statement that the journal doesn't support.
type Reference = fn(&Facts, &Explained) -> Vec<String>;

/// The reference for a kind of violation.
fn reference(workload: WorkloadKind, noun: &str) -> Option<Reference> {
    Some(match noun {
        "lost value" | "incomplete value" => values::untrue,
        "wrong sum" => counters::untrue,
        "contradiction" => keys::untrue,
        "duplicated id" => replies::untrue_of_ids,
        "wrong echo" => replies::untrue_of_echoes,
        "missed target" => costs::untrue,
        "false error" => keys::untrue_of_errors,
        "failed request" | "failed final request" => untrue_of_failure,
        "liveness violation" => return None,
        _ if workload == WorkloadKind::Kafka => logs::untrue,
        _ if workload.name().starts_with("txn") => transactions::untrue,
        _ => return None,
    })
}

/// Checks that the history has an operation that was sent and failed at the stated times.
fn untrue_of_failure(facts: &Facts, explained: &Explained) -> Vec<String> {
    let stated = &explained.facts;
    let has_failed = facts.operations.iter().any(|operation| {
        stated["node"] == *operation.node
            && stated["invoked"] == operation.started.nanos()
            && operation.failure.as_ref().is_some_and(|(at, _)| stated["failed"] == at.nanos())
    });
    Vec::from_iter((!has_failed).then(|| format!("there is no {stated}")))
}

/// All explanations of a run, and the false statements in them.
fn verify(run: &JudgedRun) -> (Vec<Explained>, Vec<String>) {
    let (nodes, history) = (&run.info.nodes, &run.recording.history);
    let explanation = run.results.explain(nodes, history, Cursor::new(&run.journal)).unwrap();
    let facts = Facts::read(run);
    let (mut all, mut untrue) = (vec![], vec![]);
    for (reason, paragraph) in explanation
        .reasons
        .iter()
        .map(|explained| &explained.reason)
        .zip(explanation.paragraphs(&run.info.partitions))
    {
        let json = serde_json::from_str(&reason.to_json().to_string()).unwrap();
        let (heading, lines) = (paragraph.heading, paragraph.lines);
        let explained = Explained { facts: json, heading, lines };
        let mut wrong = outages::untrue(&facts, &explained);
        wrong.extend(
            explained
                .lines
                .iter()
                .filter(|line| duplicates::is_true(&facts, line) == Some(false))
                .cloned(),
        );
        if let Some(reference) = reference(run.info.workload.built_in().unwrap(), reason.noun()) {
            let mut rest = explained.clone();
            rest.lines.retain(|line| {
                outages::is_true(&facts, line).or(duplicates::is_true(&facts, line)).is_none()
                    && !line.starts_with("not shown: ")
            });
            wrong.extend(reference(&facts, &rest));
        }
        untrue.extend(wrong.iter().map(|wrong| format!("{}\n  {wrong}", explained.heading)));
        all.push(explained);
    }
    (all, untrue)
}

/// Simulates runs, and asserts that their explanations are true. Returns all the sentences.
fn check(program: &Program, flags: &str, seeds: std::ops::RangeInclusive<u64>) -> Vec<String> {
    let options: Options = flags.parse().unwrap();
    let explained = seeds.flat_map(|seed| {
        let (explained, untrue) = verify(&judge_run(program.clone(), &options, seed).unwrap());
        assert!(untrue.is_empty(), "{flags} --seed {seed}\n{}", untrue.join("\n"));
        explained
    });
    explained.flat_map(|explained| explained.lines).collect()
}

/// The sentences that `is_true` doesn't confirm.
fn lines_but(explained: &Explained, is_true: impl Fn(&str) -> Option<bool>) -> Vec<String> {
    explained.lines.iter().filter(|line| is_true(line) != Some(true)).cloned().collect()
}

/// The text that matches each `{}`, if `line` matches `pattern`.
fn scan<'a, const N: usize>(pattern: &str, line: &'a str) -> Option<[&'a str; N]> {
    let mut parts = pattern.split("{}");
    let mut rest = line.strip_prefix(parts.next()?)?;
    let mut found = vec![];
    for part in parts {
        let end = if part.is_empty() { rest.len() } else { rest.find(part)? };
        found.push(&rest[..end]);
        rest = &rest[end + part.len()..];
    }
    if rest.is_empty() { found.try_into().ok() } else { None }
}

/// The names in `n0, n1 and n4`.
fn names(list: &str) -> Vec<String> {
    let list = list.replace(" and ", ", ").replace(" or ", ", ");
    list.split(", ").map(str::to_owned).collect()
}
