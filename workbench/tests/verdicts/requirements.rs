//! Each requirement in the book has a node here that violates only that requirement. A sweep of the
//! chapter's challenge must catch the node.

use std::fs;
use std::path::{Path, PathBuf};

use common::{Message, Output};
use known_bad::broadcast::{
    DropsEveryTenthValue, Flawless, NeverDeliversToOneNode, NeverRetries, RetriesForAMinute,
    RetriesInTheHandler, Server as Broadcast,
};
use known_bad::counters::{AtService, ForwardsOnce, Gossiper, Linearizable, ReadsThenWrites};
use known_bad::echo::{ChangesThePayload, Faithful, Server as Echo};
use known_bad::hub::{Sends, Server as Hub, Waits, WaitsNowAndThen};
use known_bad::ids::{Centralised, CounterWithoutTheName, NameAndCount, Server as Ids};
use known_bad::logs::at_service::{Compares, Lists};
use known_bad::logs::in_memory::{
    ForgetsOtherKeys, HidesTheLast, InMemory, KeepsTheNewest, NewestFirst, RejectsEveryFifth,
    SharesOffsets, SkipsWithinAPoll, StoresTwice,
};
use known_bad::logs::leaders::{Leaders, ReportsTimeout, ShowsOnlyItsOwn};
use known_bad::outages::{ids, values};
use known_bad::protocol::{
    a_value_of_its_own, an_error_now_and_then, an_error_the_second_time, changes,
    rejects_reads_at_n1,
};
use known_bad::registers::{KeysInMemory, Proxy, RejectsWhatItWrote};
use known_bad::steady_state::{Disrupts, KeepsEveryResult, Logged, LogsReads};
use known_bad::transactions::at_service::{InLinKv, WastesTimestamps};
use known_bad::transactions::led::Led;
use known_bad::transactions::one_node::{
    ForgetsEvenValues, ForgetsItsOwnWrites, Interleaves, Invents, KeepsWhatFailed,
    OmitsTheLastStep, OneNode, Serial,
};
use known_bad::transactions::versions::{
    CountsItsOwn, CountsWrites, KeepsTheLastToArrive, KeepsWhatItRejects, ReplicatesLate,
    ShowsEachWrite, Versioned,
};
use known_bad::unavailable::RejectsEverything;
use runner::cluster::tasks::Program;
use serde_json::json;
use workbench::Stage;
use workbench::challenge::Challenge;
use workbench::options::Options;
use workbench_make::Workspace;
use world::checker::Verdict;
use world::workload::Results;

use crate::after_faults::answering;
use crate::{causal_workload, detector_workload, results, shards_workload};

/// How many seeds `make watch` sweeps.
const SEEDS: u64 = 100;

/// A requirement from a chapter's section "What is asked".
struct Requirement {
    /// The challenge, which is also the chapter's file name.
    challenge: &'static str,
    /// The sentence, or its start.
    sentence: &'static str,
    /// A node that violates the requirement.
    node: Program,
    /// The findings of the first invalid run, separated by commas.
    findings: &'static str,
    /// Whether only the challenge's directed races show the violation.
    needs_race: bool,
}

fn found_by_races() -> Vec<Requirement> {
    let gives_up = Program::of::<Broadcast<RetriesForAMinute>>;
    let sends_once = Program::of::<Hub<Sends<1>>>;
    let lost = "lost, incomplete";
    let rows = [
        ("echo", "any JSON value", Program::of::<Echo<Faithful>>(), "wrong-echoes"),
        ("broadcast-3c", "A partition may last for minutes", gives_up(), lost),
        ("broadcast-3d", "Everything that", sends_once(), "incomplete"),
        ("broadcast-3e", "Everything that", sends_once(), "incomplete"),
        ("kafka-5a", "from any offset", Program::of::<InMemory<HidesTheLast>>(), "stuck-consumer"),
    ];
    rows.map(|(challenge, sentence, node, findings)| Requirement {
        challenge,
        sentence,
        node,
        findings,
        needs_race: true,
    })
    .into()
}

fn all() -> Vec<Requirement> {
    drop(Stage::with_flags("", "").with_workload::<causal_workload::CausalBroadcast>());
    drop(Stage::with_flags("", "").with_workload::<shards_workload::Shards>());
    drop(Stage::with_flags("", "").with_workload::<detector_workload::FailureDetector>());
    let mut all = found_by_races();
    let mut add = |challenge, sentence, node, findings| {
        all.push(Requirement { challenge, sentence, node, findings, needs_race: false });
    };
    let challenge = "echo";
    let echo = Program::of::<Echo<ChangesThePayload>>();
    add(challenge, "reply `echo_ok` with the same payload", echo, "wrong-echoes");

    let challenge = "unique-ids";
    let equal = Program::of::<Ids<CounterWithoutTheName>>();
    let rejects_some = changes::<Ids<NameAndCount>>("generate_ok", an_error_now_and_then);
    let partitioned = "Both hold during a *network partition*";
    add(challenge, "Every ID is unique", equal, "duplicated-ids");
    add(challenge, "Every request succeeds", rejects_some, "availability");
    add(challenge, partitioned, Program::of::<Centralised<true>>(), "duplicated-ids");
    add(challenge, partitioned, Program::of::<Centralised<false>>(), "availability");

    let challenge = "broadcast-3a";
    let made_up = changes::<Broadcast<Flawless>>("read_ok", a_value_of_its_own);
    let drops = Program::of::<Broadcast<DropsEveryTenthValue>>();
    add(challenge, "Return all stored numbers", made_up, "odd-reads");
    add(challenge, "Eventually, every read contains", drops, "lost, incomplete");

    let challenge = "broadcast-3b";
    let one_misses_all = Program::of::<Broadcast<NeverDeliversToOneNode>>();
    add(challenge, "Eventually, every read at every node", one_misses_all, "incomplete");

    let challenge = "broadcast-3c";
    let never_retries = Program::of::<Broadcast<NeverRetries>>();
    let retries_first = Program::of::<Broadcast<RetriesInTheHandler>>();
    let lost = "lost, incomplete";
    add(challenge, "Eventually, every read at every node", never_retries, lost);
    add(challenge, "Every request succeeds", retries_first, "availability");

    let challenge = "broadcast-3d";
    let (median, max) = ("median-latency", "max-latency");
    let thrice = Program::of::<Hub<Sends<3>>>();
    let now_and_then = Program::of::<Hub<WaitsNowAndThen<450>>>();
    add(challenge, "at most 30 messages", thrice, "server-msgs-per-op");
    add(challenge, "a median stable latency", Program::of::<Hub<Waits<250>>>(), median);
    add(challenge, "a maximum stable latency", now_and_then, max);

    let challenge = "broadcast-3e";
    let now_and_then = Program::of::<Hub<WaitsNowAndThen<2000>>>();
    add(challenge, "at most 20 messages", Program::of::<Hub<Sends<2>>>(), "server-msgs-per-op");
    add(challenge, "a median stable latency", Program::of::<Hub<Waits<950>>>(), median);
    add(challenge, "a median stable latency", now_and_then, max);

    let challenge = "broadcast-overload";
    let retries_all = Program::of::<Broadcast<Flawless>>();
    add(challenge, "Everything that", Program::of::<Broadcast<NeverRetries>>(), lost);
    add(challenge, "The overload ends", retries_all, "overloaded, lost, availability");

    let challenge = "causal-broadcast";
    let hides_values =
        changes::<stage_causal_broadcast::Server>("read_ok", |body| body["messages"] = json!([]));
    let rejects_some =
        changes::<stage_causal_broadcast::Server>("broadcast_ok", an_error_the_second_time);
    add(challenge, "A read that returns b", Program::of::<Broadcast<Flawless>>(), "violation");
    add(challenge, "A node delivers its own client's value", hides_values, "violation");
    add(
        challenge,
        "Every value eventually",
        Program::of::<Broadcast<NeverDeliversToOneNode>>(),
        "violation",
    );
    add(challenge, "Every request succeeds", rejects_some, "availability");

    let challenge = "counter";
    let sum = "The final read of every node returns the sum";
    let sends_once = Program::of::<Gossiper<ForwardsOnce>>();
    let silent = rejects_reads_at_n1::<AtService<Linearizable>>();
    add(challenge, sum, Program::of::<AtService<ReadsThenWrites>>(), "wrong-sums");
    add(challenge, sum, sends_once, "wrong-sums");
    add(challenge, "must answer every request", silent, "availability");

    let challenge = "kafka-5a";
    let rejecting = Program::of::<InMemory<RejectsEveryFifth>>();
    let shares = Program::of::<InMemory<SharesOffsets>>();
    let skips = Program::of::<InMemory<SkipsWithinAPoll>>();
    let keeps = Program::of::<InMemory<KeepsTheNewest>>();
    add(challenge, "Every request is answered", rejecting, "failures");
    add(challenge, "Each offset in a log holds one message", shares, "inconsistent-offsets");
    add(challenge, "A client that keeps polling gets the messages", skips, "int-poll-skip");
    add(
        challenge,
        "each message has one offset",
        Program::of::<InMemory<StoresTwice>>(),
        "duplicate, int-nonmonotonic-poll, int-poll-skip, poll-skip",
    );
    add(
        challenge,
        "in offset order",
        Program::of::<InMemory<NewestFirst>>(),
        "int-nonmonotonic-poll, poll-skip",
    );
    add(challenge, "Every acknowledged message can be read", keeps, "unseen");

    let forgets = Program::of::<InMemory<ForgetsOtherKeys>>();
    add(challenge, "The node lists a committed offset", forgets, "forgotten-commit");

    let only_its_own = Program::of::<Leaders<ShowsOnlyItsOwn>>();
    add("kafka-5b", "both nodes show every acknowledged message", only_its_own, "incomplete");

    let keeps = Program::of::<Leaders<ReportsTimeout>>();
    add("kafka-5b", "both nodes list it", keeps, "forgotten-commit");

    let rejects_some = answering(Program::of::<Lists<Compares>>(), |_, request| {
        (request["type"] == "send" && request["msg"] == 5)
            .then(|| json!({"type": "error", "code": 11}))
    });
    add("kafka-5b", "Everything that", rejects_some, "failures");
    add(
        "kafka-5c",
        "Everything that",
        Program::of::<Leaders<ReportsTimeout>>(),
        "forgotten-commit",
    );

    let lists = Program::of::<Lists<Compares>>();
    add("kafka-5c", "at most 5 messages per operation", lists, "server-msgs-per-op");

    let challenge = "txn-6a";
    let rejecting = Program::of::<OneNode<KeepsWhatFailed>>();
    let invents = Program::of::<OneNode<Invents>>();
    let mixes = Program::of::<OneNode<Interleaves>>();
    let loses = Program::of::<OneNode<ForgetsEvenValues>>();
    add(challenge, "Every transaction is answered, and none fails", rejecting, "availability");
    add(challenge, "A read returns a value that was written", invents, "unwritten-value");
    add(
        challenge,
        "Execute the operations in order",
        Program::of::<OneNode<ForgetsItsOwnWrites>>(),
        "missing-write",
    );
    add(
        challenge,
        "return them with the reads filled in",
        Program::of::<OneNode<OmitsTheLastStep>>(),
        "altered-reply",
    );
    add(challenge, "A write stays until a later one", loses, "lost-write");
    let buffers = Program::of::<OneNode<ForgetsItsOwnWrites>>();
    add(challenge, "A read that follows its own transaction's write", buffers, "missing-write");
    // An interleaved transaction misses its own write long before there is a write cycle. A row of 6b has a cycle.
    add(challenge, "Transactions overwrite each other in the same order", mixes, "missing-write");

    let challenge = "txn-6b";
    let everything = "Everything that [6a](txn-6a.md#what-is-asked) asks";
    let mixes = Program::of::<Versioned<CountsWrites>>();
    let late = Program::of::<Versioned<ReplicatesLate>>();
    let last = Program::of::<Versioned<KeepsTheLastToArrive>>();
    let own = Program::of::<Versioned<CountsItsOwn>>();
    add(challenge, "even during a partition", Program::of::<Led>(), "availability");
    add(challenge, everything, mixes, "G0");
    add(challenge, "A write at one node can be read", late, "missing-write");
    add(challenge, "Both nodes end with the same values", last, "diverged");
    add(challenge, "A write replaces every value that its node", own, "missing-write, lost-write");

    let challenge = "txn-6c";
    // An aborted read needs a failed transaction, so availability fails too.
    let aborts = Program::of::<Versioned<KeepsWhatItRejects>>();
    let interleaves = Program::of::<Versioned<ShowsEachWrite>>();
    add(challenge, "Everything that", Program::of::<Versioned<ReplicatesLate>>(), "missing-write");
    add(challenge, "| aborted read |", aborts, "G1a, availability");
    add(challenge, "| intermediate read |", interleaves.clone(), "G1b, G1c, missing-write");
    add(challenge, "| circular information flow |", interleaves, "G1b, G1c, missing-write");

    let (challenge, answers) = ("ids-restart", "A node that is running answers every request");
    let rejecting = changes::<ids::Server<{ ids::RIGHT }>>("generate_ok", an_error_now_and_then);
    add(challenge, "Every ID is unique", Program::of::<Ids<NameAndCount>>(), "duplicated-ids");
    add(challenge, answers, rejecting, "availability");

    let challenge = "broadcast-restart";
    let forgets = Program::of::<values::Server<{ values::KEEPS_ALL_IN_MEMORY }>>();
    let rejecting =
        changes::<values::Server<{ values::RIGHT }>>("broadcast_ok", an_error_the_second_time);
    add(challenge, "Every acknowledged value is in the final read", forgets, lost);
    add(challenge, answers, rejecting, "availability");

    // The other requirements need a node with a log on its disk, so `learners` has their nodes.
    let forgets = Program::of::<InMemory<known_bad::logs::in_memory::Faultless>>();
    add(
        "kafka-wal",
        "Nothing that a client has seen is lost",
        forgets,
        "forgotten-commit, inconsistent-offsets, lost-write, unseen",
    );

    let (unlinearizable, live) = ("not-linearizable", "liveness check");
    let rejects = Program::of::<RejectsEverything>;
    let unreplicated = Program::of::<KeysInMemory>;
    let denies = Program::of::<Proxy<RejectsWhatItWrote>>;
    add("quorum", "Reads and writes are", unreplicated(), unlinearizable);
    add("quorum", "A write that fails with", denies(), unlinearizable);
    add("quorum", live, rejects(), "no-progress");

    add("paxos", "All three operations are linearizable", unreplicated(), unlinearizable);
    add("paxos", "a definite error means", denies(), unlinearizable);
    add("paxos", live, rejects(), "no-progress");

    let forgets = Program::of::<Ids<NameAndCount>>();
    add("raft-election", "Every ID is unique", forgets, "duplicated-ids");
    add("raft-election", live, rejects(), "no-progress");

    let unreplicated = Program::of::<OneNode<Serial>>();
    let anomalies = "incompatible-order, lost-update, G0, G-single-item";
    let nothing_commits = "no-progress, empty-transaction-graph";
    for (challenge, anomalies) in [
        ("backup-async", "incompatible-order, G0, G-single-item"),
        ("backup-sync", "incompatible-order, G0, G-single-item"),
        ("backup-views", "incompatible-order, lost-update, G0-realtime, G-single-item"),
    ] {
        add(challenge, "strict serializable", unreplicated.clone(), anomalies);
        add(challenge, live, rejects(), nothing_commits);
    }
    add("raft-replication", "Transactions are [strict serializable]", unreplicated, anomalies);
    add("raft-replication", live, rejects(), nothing_commits);
    add("raft-log", "Everything that", rejects(), nothing_commits);
    add("raft-dedup", "Everything that", rejects(), nothing_commits);

    let disrupts = Program::of::<Logged<Disrupts>>();
    let logs_reads = Program::of::<Logged<LogsReads>>();
    let never_compacts = Program::of::<Logged<KeepsEveryResult>>();
    add("raft-leadership", "without interruption", disrupts, "downtime");
    add("raft-reads", "must not write to any disk", logs_reads, "writes-on-read");
    add("raft-sessions", "Everything that", rejects(), nothing_commits);
    add("raft-snapshots", "on a small disk", never_compacts, "disk-overhead");

    let fixed_members = Program::of::<Logged<LogsReads>>();
    add(
        "raft-membership",
        "the last request must be acknowledged",
        fixed_members,
        "stalled-reconfiguration",
    );

    let suspects = |nodes: &'static [&str]| {
        changes::<stage_heartbeat::Server>("suspects_ok", move |body| body["nodes"] = json!(nodes))
    };
    let rejects_some = changes::<stage_heartbeat::Server>("suspects_ok", an_error_the_second_time);
    add("heartbeat", "Completeness", suspects(&[]), "violation");
    add("heartbeat", "Accuracy", suspects(&["n0", "n1", "n2", "n3", "n4"]), "violation");
    add("heartbeat", "Every request", rejects_some, "availability");
    add("heartbeat-gossip", "Completeness", suspects(&[]), "violation");
    add("heartbeat-gossip", "Accuracy", Program::of::<stage_heartbeat::Server>(), "violation");

    let (challenge, routes) = ("shard-routing", Program::of::<stage_shard_routing::Server>);
    let forgets =
        changes::<stage_shard_routing::Server>("get_ok", |body| body["values"] = json!([]));
    let keeps_shards = answering(routes(), |_, request| {
        (request["type"] == "move").then(|| json!({"type": "move_ok"}))
    });
    add(challenge, "Each key is linearizable", forgets, "model-violation");
    add(challenge, "Only the owner", keeps_shards, "violation");
    let rejects_a_key = answering(routes(), |_, request| {
        (request["type"] == "append" && request["key"] == 0)
            .then(|| json!({"type": "error", "code": 11}))
    });
    add(challenge, "At least 95%", rejects_a_key, "availability");
    add(challenge, "Only moves", copying(routes()), "server-msgs-per-op");
    add("shard-handover", "Everything that", routes(), "model-violation");
    add("shard-handover", "Once the faults have ended", rejects(), "violation, never-ok");
    add("shard-dedup", "Everything that", routes(), "model-violation");
    add("shard-raft", "Each key is linearizable", routes(), "model-violation");
    add("shard-raft", "Once the faults have ended", rejects(), "violation, never-ok");

    let unreplicated = Program::of::<OneNode<Serial>>;
    let one_key = Program::of::<InLinKv<true>>;
    let challenge = "two-phase-commit";
    let anomalies = "incompatible-order, lost-update, G0, G-single-item, lost-write";
    let nothing_commits = "no-progress, empty-transaction-graph, availability";
    add(challenge, "Transactions are", unreplicated(), anomalies);
    add(challenge, "Every request succeeds", rejects(), nothing_commits);
    add(challenge, live, rejects(), nothing_commits);
    add(challenge, "hot key", one_key(), "hot-key-share");

    let challenge = "commit-record";
    let anomalies = "incompatible-order, lost-update, G0-realtime, G-single-item, lost-write";
    add(challenge, "Transactions are", unreplicated(), anomalies);
    add(challenge, "Every request succeeds", rejects(), "never-ok, availability");
    add(challenge, "hot key", one_key(), "hot-key-share");

    let challenge = "percolator";
    let anomalies = "incompatible-order, lost-update, G0, G-single-item, lost-write";
    add(challenge, "Transactions have", unreplicated(), anomalies);
    add(challenge, "Every request succeeds", rejects(), "never-ok, availability");
    // These two also fail a request when a message is lost.
    let (chatty, too_many) =
        (Program::of::<WastesTimestamps>(), "server-msgs-per-op, hot-key-share, availability");
    add(challenge, "hot key", one_key(), "hot-key-share, availability");
    add(challenge, "Messages between servers stay within", chatty, too_many);
    all
}

/// Makes `server` send a message to n0 for each client request.
fn copying(server: Program) -> Program {
    server.filtered(|message, send| {
        if message.src.starts_with('c') {
            let copy = Message::new(&message.dest, "n0", &json!({"type": "copy"})).unwrap();
            send(Output::Message(copy));
        }
        (!message.body.get().contains("copy")).then_some(message)
    })
}

impl Requirement {
    /// The first seed with an invalid run, and its findings. The request rate is capped at `max_rate`.
    fn found(&self, challenges: &[Challenge], max_rate: f64) -> Option<(u64, String)> {
        let challenge = challenges.iter().find(|challenge| challenge.name == self.challenge);
        let flags = &challenge.expect("a line of challenges.mk").flags;
        // The known-bad nodes use `lin-kv` instead of implementing Raft.
        let draw = if self.needs_race { "--draw" } else { "" };
        let mut options: Options = format!("{flags} --no-services=false {draw}").parse().unwrap();
        options.rate = options.rate.min(max_rate);
        let is_race = |seed: &u64| options.for_seed(*seed).introduction().contains("the race");
        (1..=SEEDS).filter(|seed| !self.needs_race || is_race(seed)).find_map(|seed| {
            let results = results(&self.node, &options.for_seed(seed), seed).unwrap();
            (results.verdict == Verdict::Invalid).then(|| (seed, invalid(&results).join(", ")))
        })
    }
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_WORKSPACE_DIR")).to_owned()
}

/// Why a run is invalid: the workload's findings, and the names of other checks that failed.
pub fn invalid(results: &Results) -> Vec<&'static str> {
    let is_invalid = |verdict| verdict == Verdict::Invalid;
    let findings = results.guarantee_findings().into_iter().map(|finding| finding.0);
    let own = findings.filter(|_| is_invalid(results.guarantee_verdict()));
    let missed = results.targets.iter().filter(|target| is_invalid(target.verdict()));
    let others =
        [("never-ok", results.stats.verdict), ("availability", results.availability.verdict)];
    let others = others.into_iter().filter(|(_, verdict)| is_invalid(*verdict));
    own.chain(missed.map(|target| target.name)).chain(others.map(|(name, _)| name)).collect()
}

/// The section "What is asked" of a challenge's chapter, with one string per paragraph, table row
/// or list item. Returns `None` if there is no chapter.
fn requirements_section(challenge: &str) -> Option<Vec<String>> {
    let text = fs::read_to_string(root().join(format!("book/src/{challenge}.md"))).ok()?;
    let (_, part) =
        text.split_once("## What is asked\n").expect("every chapter says what is asked");
    let part = part.split("\n## ").next().unwrap_or(part);
    let lines = part.replace("\n- ", "\n\n- ").replace("\n|", "\n\n|");
    let lines = lines.split("\n\n");
    Some(lines.map(|line| line.trim().replace('\n', " ").replace("  ", " ")).collect())
}

#[test]
fn every_requirement_on_a_page_has_a_node_that_violates_it() {
    let mut all = all();
    for Challenge { name, .. } in Workspace::read(&root()).unwrap().challenges().unwrap() {
        let Some(lines) = requirements_section(&name) else { continue };
        let rows: Vec<Requirement> = all.extract_if(.., |row| row.challenge == name).collect();
        assert!(!rows.is_empty(), "nobody breaks anything that {name} asks");
        for Requirement { sentence, .. } in &rows {
            let is_there = lines.iter().any(|line| line.contains(sentence));
            assert!(is_there, "{name} does not ask: {sentence}");
        }
        for item in lines.iter().filter(|line| line.starts_with("- ")) {
            let is_broken = rows.iter().any(|row| item.contains(row.sentence));
            assert!(is_broken, "{name}: nobody breaks {item}");
        }
    }
    assert!(all.is_empty(), "{} has no page", all[0].challenge);
}

#[test]
fn a_sweep_finds_each_violation_and_nothing_else() {
    assert_each_is_found(200.0);
}

#[test]
#[ignore = "takes a minute: for whoever changes a challenge"]
fn a_sweep_at_the_full_rate_finds_each_violation_and_nothing_else() {
    assert_each_is_found(f64::INFINITY);
}

fn assert_each_is_found(max_rate: f64) {
    let challenges = Workspace::read(&root()).unwrap().challenges().unwrap();
    let wrong = all().into_iter().filter_map(|row| {
        let found = row.found(&challenges, max_rate);
        let is_as_expected = found.as_ref().is_some_and(|(_, findings)| findings == row.findings);
        (!is_as_expected).then(|| format!("{}: {}: {found:?}\n", row.challenge, row.sentence))
    });
    assert_eq!(wrong.collect::<String>(), "");
}
