//! Each checkpoint needs the rules that its chapter names and no later ones, and correct designs reach all of them.

use std::fs;
use std::path::Path;
use std::time::Duration;

use book_check::Book;
use book_runs::mutations;
use book_runs::servers::{STAGES, named};
use runner::cluster::tasks::Program;
use serde_json::Value;
use workbench::Stage;
use workbench::checkpoint::{Checkpoint, SEEDS};
use workbench::options::Options;
use world::plan::scenario::ScenarioFile;

use super::design::twisted;
use super::detectors::{gives_up_on_peers, grows_its_timeout};
use super::raft::Twist::{self, *};
use super::registers::Twist::{Abd, HalfSuffices, IgnoresOwnPromise, Paxos, ReusesBallots};
use super::saboteurs::{Act, Saboteur, When, sabotaged};
use super::transactions::{delays_overwrites, retries_every_few_seconds};
use super::{
    Is, Solution, backup, broadcast, causal, commit, consensus, counter, electives, ids, logs,
    races, raft, registers, shard_raft, shards, solutions, store, sweep,
};

pub fn checkpoints(challenge: &str) -> Vec<Checkpoint> {
    Checkpoint::of_challenge(Path::new(env!("CARGO_WORKSPACE_DIR")), challenge).unwrap()
}

pub fn run(program: &Program, checkpoint: &Checkpoint, seeds: u64) -> Result<(), String> {
    book_runs::workloads::define_all();
    let options = Options::of_scenario(ScenarioFile::open(&checkpoint.path).unwrap()).unwrap();
    sweep(program, &options, 1..=seeds)
}

/// A server that misses the first checkpoint.
pub fn starting_server(challenge: &str) -> Program {
    match challenge {
        "heartbeat" => gives_up_on_peers(challenge),
        "heartbeat-gossip" => named("heartbeat"),
        "kafka-5b" | "kafka-5c" | "kafka-wal" => named("kafka-5a"),
        "txn-6b" | "txn-6c" => retries_every_few_seconds(),
        "causal-broadcast" => named("broadcast-3c"),
        "broadcast-3c" | "broadcast-3d" | "broadcast-3e" | "broadcast-overload" => {
            broadcast::with_bounded_queues()
        }
        "broadcast-restart" => broadcast::saving_with_bounded_queues(),
        "counter" => counter::numbers_its_reads(),
        "ids-restart" => ids::with_fixed_blocks(),
        "paxos" => named("quorum"),
        "backup-sync" | "raft-sessions" => rejects_clients_at_n2(challenge),
        "raft-dedup" => twisted::<raft::Server, Twist>(&[CommitsOneBehind, AppliesDuplicates]),
        "percolator" => commit::checks_the_oldest_version(),
        "backup-views" => named("backup-sync"),
        "raft-log" => named("raft-replication"),
        "raft-leadership" => named("raft-dedup"),
        "raft-reads" => named("raft-leadership"),
        "raft-snapshots" => named("raft-sessions"),
        "raft-membership" => named("raft-snapshots"),
        "shard-raft" => named("shard-dedup"),
        _ => named("echo"),
    }
}

/// Our stage, except that one node rejects every client's request.
fn rejects_clients_at_n2(challenge: &str) -> Program {
    let (act, when) = (Act::Reject { code: 11 }, When::From(Duration::ZERO));
    let saboteur = Saboteur { act, when, kind: None, node: Some("n2".to_owned()) };
    sabotaged(&named(challenge), Some(saboteur)).0
}

/// Our stage, except that the values from 100 on never reach a peer, as if a queue were full.
fn loses_values_after_the_hundredth(challenge: &str) -> Program {
    named(challenge).filtered(|message, _| {
        let body: Value = serde_json::from_str(message.body.get()).unwrap();
        let is_lost = message.src.starts_with('n') && body["message"].as_u64() >= Some(100);
        (!is_lost).then_some(message)
    })
}

/// For each checkpoint but the last, a server that has only the rules so far.
pub fn partial_servers(challenge: &str) -> Vec<Program> {
    let raft = twisted::<raft::Server, Twist>;
    let registers = twisted::<registers::Server, registers::Twist>;
    match challenge {
        "counter" => vec![counter::retries_after_any_error(), counter::assumes_success()],
        "kafka-5b" => {
            vec![
                logs::gives_up_after_ten_conflicts(),
                mutations::named("log-retries-all"),
                logs::assumes_success(),
            ]
        }
        "kafka-5c" => vec![logs::gives_up_after_ten_conflicts(), logs::forwards_again()],
        "txn-6b" | "txn-6c" => vec![named("wall-clock-txn"), delays_overwrites()],
        "ids-restart" => vec![named("snowflake-ids")],
        "causal-broadcast" => vec![loses_values_after_the_hundredth(challenge)],
        "heartbeat" => vec![grows_its_timeout(challenge)],
        "heartbeat-gossip" => vec![
            mutations::named("heartbeat-equal-counter"),
            mutations::named("heartbeat-own-counter"),
            gives_up_on_peers(challenge),
            grows_its_timeout(challenge),
        ],
        "backup-async" => {
            let [first, second] = backup::partial_async_servers();
            vec![
                first,
                second,
                rejects_clients_at_n2(challenge),
                mutations::named("backup-stale-reads"),
            ]
        }
        "backup-sync" => backup::partial_sync_servers().into(),
        "backup-views" => {
            let [first, second] = backup::partial_view_servers();
            vec![first, second, rejects_clients_at_n2(challenge)]
        }
        "quorum" => vec![
            store::without_replication(),
            mutations::named("quorum-no-write-back"),
            rejects_clients_at_n2(challenge),
            registers(&[Abd, HalfSuffices]),
        ],
        "paxos" => vec![
            mutations::named("paxos-no-promise"),
            mutations::named("paxos-no-save"),
            registers(&[Paxos, IgnoresOwnPromise]),
            registers(&[Paxos, HalfSuffices]),
            registers(&[Paxos, ReusesBallots]),
        ],
        "raft-election" => vec![
            raft(&[KeepsVoteInNewTerm, NoForwarding, NoDisk]),
            raft(&[NoHeartbeats, NoForwarding, NoDisk]),
            raft(&[NoHeartbeats, NoForwarding]),
            raft(&[HalfIsMajority, Claims]),
        ],
        "raft-replication" => vec![
            raft(&[AnswersBeforeMajority, StaleLogMayLead]),
            mutations::named("raft-stale-leader"),
            raft(&[CommitsOneBehind, AppliesDuplicates]),
        ],
        "raft-log" => vec![
            raft(&[NeverStepsBack, KeepsConflictingEntries, Claims]),
            raft(&[KeepsConflictingEntries, Claims]),
            raft(&[CommitsOneBehind, AppliesDuplicates]),
        ],
        "raft-leadership" => vec![
            raft(&[CheckQuorum]),
            raft(&[CheckQuorum, PreVote, GrantsEveryPoll]),
            raft(&[CheckQuorum, PreVote, NoForwarding]),
        ],
        "raft-reads" => vec![
            raft(&[LeaderReadsLocally]),
            mutations::named("raft-local-reads"),
            raft(&[ReadIndex, NoForwarding]),
        ],
        "raft-snapshots" => vec![
            raft(&[Snapshots(4), Sessions, SnapshotNeverSent, RestartIgnoresSnapshot]),
            raft(&[Snapshots(4), Sessions, SnapshotNeverSent]),
            raft(&[Snapshots(4), Sessions, NoForwarding]),
        ],
        "raft-membership" => vec![
            raft(&[SingleServerChanges, AcknowledgesWithoutChange]),
            mutations::named("raft-direct-switch"),
            raft(&[SingleServerChanges, EmptyEntryPerTerm, NoForwarding]),
            raft(&[SingleServerChanges, EmptyEntryPerTerm, CommitsOnlyAfterReplies]),
        ],
        "shard-routing" => shards::partial_servers().into(),
        "shard-raft" => shard_raft::partial_servers(),
        "two-phase-commit" => commit::partial_servers().into(),
        "percolator" => vec![commit::without_rollback_marker()],
        _ => vec![],
    }
}

/// The correct servers for a challenge, other than our stage.
pub fn other_designs(challenge: &str) -> Vec<Solution> {
    let also_solved_by = match challenge {
        "quorum" => "paxos",
        "raft-election" | "raft-replication" | "raft-log" => "raft-dedup",
        _ => challenge,
    };
    // These two serve only transactions.
    let has_no_ids =
        |design: &Solution| ["Multi-Paxos", "quorums of a configuration"].contains(&design.does);
    [solutions, races::servers, electives::servers, commit::servers]
        .into_iter()
        .flat_map(|servers| servers(&[Is::Right]))
        .chain(consensus::correct_designs())
        .filter(|design| [challenge, also_solved_by].contains(&design.challenge))
        .filter(|design| challenge != "raft-election" || !has_no_ids(design))
        .collect()
}

#[test]
fn a_server_with_the_rules_so_far_reaches_its_checkpoint_but_not_the_next() {
    let mut surprises = vec![];
    for (challenge, _) in STAGES {
        let checkpoints = checkpoints(challenge);
        let partial = partial_servers(challenge);
        let needed = checkpoints.len().saturating_sub(1);
        assert_eq!(partial.len(), needed, "the number of partial servers for {challenge}");
        if checkpoints.is_empty() {
            continue;
        }
        let servers =
            [starting_server(challenge)].into_iter().chain(partial).chain([named(challenge)]);
        for (expected, server) in servers.enumerate() {
            let mut runs = checkpoints.iter().map(|one| run(&server, one, SEEDS)).enumerate();
            let missed = runs.find(|(_, result)| result.is_err());
            if missed.as_ref().map_or(checkpoints.len(), |(index, _)| *index) != expected {
                surprises.push(format!("{challenge}: server {expected} misses {missed:?}"));
            }
            // As a program, the same server would get fewer runs.
            if let Some(next) = checkpoints.get(expected)
                && run(&server, next, next.real_runs()).is_ok()
            {
                surprises.push(format!("{challenge}: a program could reach {} by luck", next.name));
            }
        }
    }
    assert!(surprises.is_empty(), "{surprises:#?}");
}

fn assert_other_designs_pass(seeds: u64) {
    let mut blamed = vec![];
    for (challenge, _) in STAGES {
        for checkpoint in checkpoints(challenge) {
            for Solution { does, program, .. } in other_designs(challenge) {
                if let Err(why) = run(&program, &checkpoint, seeds) {
                    blamed.push(format!("{challenge}, {}: {does}: {why}", checkpoint.name));
                }
            }
        }
    }
    assert!(blamed.is_empty(), "{blamed:#?}");
}

#[test]
fn other_correct_designs_pass_the_first_seed_of_every_checkpoint() {
    assert_other_designs_pass(1);
}

#[test]
#[ignore = "slow: for whoever changes a checkpoint"]
fn other_correct_designs_reach_every_checkpoint() {
    assert_other_designs_pass(SEEDS);
}

#[test]
fn the_solutions_of_exercises_reach_the_backlog_of_3c() {
    for name in ["anti-entropy", "patient", "batches", "tree", "epidemic", "retry-budget"] {
        for checkpoint in checkpoints("broadcast-3c") {
            assert_eq!(run(&named(name), &checkpoint, SEEDS), Ok(()), "{name}");
        }
    }
}

#[test]
fn a_batch_that_omits_a_dependency_misses_the_causal_backlog() {
    let backlog = checkpoints("causal-broadcast").pop().unwrap();
    let result = run(&causal::with_limited_batches(), &backlog, SEEDS);
    assert_eq!(
        result,
        Err("seed 1: 50 happened before 150, but a read has 150 without 50".to_owned())
    );
}

#[test]
fn bugs_that_a_sweep_may_miss_are_caught_by_a_checkpoint() {
    let mut passing = solutions(&[Is::MissingCheckpoint]);
    passing.extend(commit::servers(&[Is::MissingCheckpoint]));
    passing.retain(|wrong| {
        checkpoints(wrong.challenge).iter().all(|one| run(&wrong.program, one, SEEDS).is_ok())
    });
    assert_eq!(passing.iter().map(Solution::name).collect::<Vec<_>>(), [""; 0]);
}

/// A chapter that says that a wrong design passes is mistaken if a checkpoint catches it.
#[test]
fn unseen_bugs_reach_every_checkpoint() {
    let mut caught = vec![];
    for servers in [solutions, races::servers, electives::servers, commit::servers] {
        for design in servers(&[Is::Unseen]) {
            for checkpoint in checkpoints(design.challenge) {
                if let Err(why) = run(&design.program, &checkpoint, SEEDS) {
                    caught.push(format!("{}: {}: {why}", design.name(), checkpoint.name));
                }
            }
        }
    }
    assert!(caught.is_empty(), "{caught:#?}");
}

/// A scenario inherits no flags. Without these, a node could call a service, alter a reply, or deny that a written
/// key exists.
#[test]
fn checkpoints_forbid_the_shortcuts_that_their_challenge_forbids() {
    for (challenge, _) in STAGES {
        for Checkpoint { path, .. } in checkpoints(challenge) {
            let flags = Stage::named(challenge).flags;
            let scenario = fs::read_to_string(&path).unwrap();
            let sets = |key| scenario.contains(&format!("\n{key} = true\n"));
            assert_eq!(sets("no-services"), flags.contains("--no-services"), "{}", path.display());
            assert_eq!(sets("strict"), flags.contains("--strict"), "{}", path.display());
            if flags.contains("-w lin-kv") {
                assert!(sets("no-cas") || sets("consensus"), "{}", path.display());
            }
        }
    }
}

#[test]
fn each_chapter_lists_its_checkpoints() {
    for (challenge, _) in STAGES {
        for (number, checkpoint) in (1..).zip(checkpoints(challenge)) {
            let chapter = Book::here().read(&format!("book/src/{challenge}.md")).unwrap();
            let item = format!("\n{number}. **{}.**", checkpoint.name);
            let sentence = format!("called **{}**", checkpoint.name);
            let chapter = chapter.to_lowercase();
            let is_named = chapter.contains(&item) || (number == 1 && chapter.contains(&sentence));
            assert!(is_named, "{challenge} is missing {item}");
            assert!(checkpoint.description.ends_with('.'), "{checkpoint:?}");
        }
    }
}
