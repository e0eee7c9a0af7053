//! The mutations: the workbench's output for each.

use std::fs;

use book_runs::mutations::{ALL, Mutation};

use crate::{keep, make, shortened, small_runs};

/// The text of the scenario that a mutation's command names, if it names one. The file is in `small_runs`.
pub fn scenario(mutation: &Mutation) -> Option<String> {
    let name = mutation.run.split_whitespace().find_map(|word| word.strip_prefix("SCENARIO="))?;
    let path = format!("{}/tests/pages/small_runs/{name}", env!("CARGO_MANIFEST_DIR"));
    Some(fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}")))
}

fn run(names: impl Fn(&str) -> bool) {
    for mutation in ALL.iter().filter(|mutation| names(mutation.name)) {
        let program = (mutation.program)();
        let printed = match scenario(mutation) {
            Some(scenario) => small_runs::run(program, &scenario).printed().trim_start().to_owned(),
            None => make(mutation.run).prints(&program, mutation.stage),
        };
        keep(&format!("mutation-{}.txt", mutation.name), &shortened(&printed));
    }
}

#[test]
fn unique_ids_mutations_print_what_the_book_shows() {
    run(|name| name.starts_with("ids-"));
}

#[test]
fn mutations_of_logs_and_transactions_print_what_the_book_shows() {
    run(is_log_or_txn);
}

#[test]
fn mutations_that_restarts_break_print_what_the_book_shows() {
    run(|name| name.starts_with("restart-"));
}

#[test]
fn mutations_of_quorum_and_paxos_print_what_the_book_shows() {
    run(|name| name.starts_with("quorum-") || name.starts_with("paxos-"));
}

#[test]
fn mutations_of_raft_print_what_the_book_shows() {
    run(|name| name.starts_with("raft-"));
}

#[test]
fn mutations_of_atomic_commit_print_what_the_book_shows() {
    run(|name| name.starts_with("commit-") || name.starts_with("percolator-"));
}

#[test]
fn all_other_mutations_print_what_the_book_shows() {
    let above = ["ids-", "restart-", "quorum-", "paxos-", "raft-", "commit-", "percolator-"];
    run(|name| !above.iter().any(|prefix| name.starts_with(prefix)) && !is_log_or_txn(name));
}

fn is_log_or_txn(name: &str) -> bool {
    name.starts_with("log-") || name.starts_with("txn-")
}

#[test]
fn every_stage_at_the_top_level_has_a_mutation() {
    for stage in ["echo", "unique-ids", "broadcast-3a", "broadcast-3b", "broadcast-3c"] {
        assert!(ALL.iter().any(|mutation| mutation.stage == stage), "{stage}");
    }
}
