//! A table of nodes, each with its verdict by Maelstrom's rules and its expected findings.

use std::fs;
use std::io::Write;

use known_bad::broadcast::{self, *};
use known_bad::counters::{self, *};
use known_bad::echo::{self, *};
use known_bad::ids::{self, *};
use known_bad::logs::at_service::{Cells, Compares, ListWriting, Lists, WritesBlindly};
use known_bad::logs::in_memory::*;
use known_bad::logs::leaders::*;
use known_bad::protocol::*;
use known_bad::registers::*;
use known_bad::steady_state::{Careful, Disrupts, Logged, LogsReads, NeverCompacts};
use known_bad::transactions::at_service::InLinKv;
use known_bad::transactions::led::Led;
use known_bad::transactions::one_node::*;
use known_bad::transactions::replicas::*;
use known_bad::transactions::versions::*;
use runner::cluster::tasks::Program;
use runner::console::Console;
use workbench::command::single_run::conclude::{conclude, judge_again};
use workbench::options::Options;
use workbench::report::REPORT;
use workbench::run::{FinishedRun, KeptJournal};
use workbench::shrink::{Effort, FailureKind, shrink};
use workbench::simulation::{JudgedRun, judge_run};
use workbench::store::Store;
use world::checker::Finding;
use world::checker::Verdict::{self, Invalid, Unknown, Valid};

use self::Outcome::{Always, InMost, NoVerdict};
use crate::results;

/// How many seeds the table's counts refer to.
const SEEDS: u64 = 20;

/// A test passes once this many runs have the expected outcome.
const ENOUGH: u64 = 2;

// Short names for the findings.
pub const INCOMPLETE: Finding = Finding::INCOMPLETE;
pub const LOST: Finding = Finding::LOST;
const DUPLICATED_IDS: Finding = Finding("duplicated-ids");
const FAILURES: Finding = Finding::FAILURES;
const FALSE_ERRORS: Finding = Finding("false-errors");
const INVALID_OUTPUT: Finding = Finding::INVALID_OUTPUT;
const MALFORMED_REPLIES: Finding = Finding::MALFORMED_REPLIES;
const MISSED_TARGETS: Finding = Finding::MISSED_TARGETS;
const NEVER_OK: Finding = Finding::NEVER_OK;
const ODD_READS: Finding = Finding::ODD_READS;
const UNEXPECTED_REPLIES: Finding = Finding::UNEXPECTED_REPLIES;
const NOT_LINEARIZABLE: Finding = Finding("not-linearizable");
const WRONG_ECHOES: Finding = Finding("wrong-echoes");
const WRONG_SUMS: Finding = Finding("wrong-sums");

const BROADCAST: &str = "-w broadcast --node-count 5 --time-limit 20 --rate 10";
const BROADCAST_TOTAL: &str =
    "-w broadcast --node-count 5 --time-limit 20 --rate 10 --availability total";
const PARTITIONED: &str =
    "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition";
const STRICT: &str = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --strict";
/// With this many nodes, the node that is read last is unlikely to have all the values.
const LARGE: &str = "-w broadcast --node-count 25 --time-limit 5 --rate 10";
/// A message target that a correct node misses if it sends to every peer.
const FEW_MESSAGES: &str =
    "-w broadcast --node-count 5 --time-limit 20 --rate 10 --max-msgs-per-op 10";
const SOON_STABLE: &str =
    "-w broadcast --node-count 5 --time-limit 20 --rate 10 --latency 100 --max-latency 90";
const TARGETS_WITHIN_REACH: &str = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --latency 100 \
     --max-msgs-per-op 30 --max-median-latency 200 --max-latency 200";
const IDS: &str = "-w unique-ids --node-count 3 --time-limit 10 --rate 100";
const ECHO: &str = "-w echo --node-count 1 --time-limit 10";
const ECHO_HALF: &str = "-w echo --node-count 1 --time-limit 10 --availability 1/2";
const ECHO_TOTAL: &str = "-w echo --node-count 1 --time-limit 10 --availability total";

const COUNTER: &str = "-w g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition";
const COUNTER_LATE: &str = "-w g-counter --node-count 3 --rate 10 --time-limit 10 --latency 300";
const UP_AND_DOWN: &str = "-w pn-counter --node-count 3 --rate 50 --time-limit 10 --nemesis partition \
     --nemesis-interval 4";

const LOG: &str = "-w kafka --node-count 1 --concurrency 2n --rate 100 --time-limit 2";
/// Requests overlap, and messages between nodes are slow enough to cause timeouts.
const LOGS: &str = "-w kafka --node-count 2 --concurrency 4n --rate 300 --time-limit 2 --latency 60 \
     --latency-dist uniform";
const LOGS_STRICT: &str =
    "-w kafka --node-count 2 --concurrency 4n --rate 100 --time-limit 2 --strict";
const LOG_RESUMED: &str =
    "-w kafka --node-count 1 --concurrency 2n --rate 300 --time-limit 4 --committed-offsets";
const LOGS_RESUMED: &str =
    "-w kafka --node-count 2 --concurrency 2n --rate 300 --time-limit 4 --committed-offsets";
const LOGS_ANSWERED: &str = "-w kafka --node-count 1 --rate 100 --time-limit 2 --max-failures 0";
/// Enough load that several reads overlap each write.
const LOGS_BUSY: &str = "-w kafka --node-count 2 --concurrency 4n --rate 300 --time-limit 2";
const KEYS: &str = "-w lin-kv --node-count 3 --concurrency 2n --rate 300 --time-limit 2";
const KEYS_ALONE: &str = "-w lin-kv --node-count 1 --concurrency 4n --rate 300 --time-limit 2";
const NO_HOT_KEY: &str =
    "-w txn-list-append --node-count 2 --rate 40 --time-limit 2 --max-key-share 75";
const STEADY_STATE: &str = "-w txn-list-append --node-count 3 --time-limit 1 --liveness 2 --max-disk-overhead 150 \
     --write-free-reads --max-downtime 400 --minority-links send-only";
/// Flags for transactions on one node's registers, under the given models.
macro_rules! registers {
    ($models:literal) => {
        concat!(
            "-w txn-rw-register --node-count 1 --concurrency 4n --rate 200 --time-limit 5 \
             --consistency-models ",
            $models
        )
    };
}

/// Like `registers!`, for lists.
macro_rules! lists {
    ($models:literal) => {
        concat!(
            "-w txn-list-append --node-count 1 --concurrency 4n --rate 200 --time-limit 5 \
             --consistency-models ",
            $models
        )
    };
}

/// Like `registers!`, for two nodes with overlapping transactions.
macro_rules! copies {
    ($models:literal) => {
        concat!(
            "-w txn-rw-register --node-count 2 --concurrency 4n --rate 1000 --time-limit 2 \
             --latency 5 --max-writes-per-key 4 --consistency-models ",
            $models
        )
    };
}

/// A shorter version of the last transaction challenge, without and with the workbench's extra checks.
const AVAILABLE: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 200 --time-limit 10 \
     --nemesis partition --nemesis-interval 3 --availability total --consistency-models read-committed";
const AVAILABLE_AND_REPLICATED: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 200 \
     --time-limit 10 --nemesis partition --nemesis-interval 3 --availability total \
     --consistency-models read-committed --strict --max-staleness 300";

/// Two nodes without partitions, so writes can be replicated immediately.
const TOGETHER: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 200 --time-limit 5 \
     --consistency-models read-committed";
const TOGETHER_AND_REPLICATED: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 200 \
     --time-limit 5 --consistency-models read-committed --strict --max-staleness 300";

/// Two nodes, with partitions and final reads.
const FINAL_READS: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 100 --time-limit 10 \
     --nemesis partition --nemesis-interval 3 --latency 3 --latency-dist uniform --availability total \
     --consistency-models read-committed --strict --final-reads";
const FINAL_READS_WITH_LOSS: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 100 --time-limit 10 \
     --latency 3 --loss 0.03 --consistency-models strict-serializable --strict --final-reads";
/// Long transactions, which share many keys.
const FINAL_READS_LONG_TXNS: &str = "-w txn-rw-register --node-count 2 --concurrency 2n --rate 100 --time-limit 10 \
     --nemesis partition --nemesis-interval 3 --consistency-models read-uncommitted --max-writes-per-key 2 \
     --min-txn-length 8 --max-txn-length 8 --final-reads";
const FINAL_READS_ALONE: &str = "-w txn-rw-register --node-count 1 --concurrency 4n --rate 100 --time-limit 5 \
     --consistency-models strict-serializable --strict --max-staleness 0 --final-reads";

/// A node, and its expected results.
struct Row {
    name: &'static str,
    flags: &'static str,
    program: Program,
    outcome: Outcome,
    /// The findings of a run that has the expected outcome.
    findings: &'static [Finding],
}

/// A workload and its findings.
type RunKind = (&'static str, &'static [Finding]);

enum Outcome {
    /// This verdict for every seed.
    Always(Verdict),
    /// This verdict for at least this many of the 20 seeds.
    InMost(Verdict, u64),
    /// For every seed, an error that contains this text.
    NoVerdict(&'static str),
}

fn broadcast<F: Flaw>() -> Program {
    Program::of::<broadcast::Server<F>>()
}

fn ids<R: Recipe>() -> Program {
    Program::of::<ids::Server<R>>()
}

fn gossip<G: Gossip>() -> Program {
    Program::of::<Gossiper<G>>()
}

fn at_service<S: counters::Store>() -> Program {
    Program::of::<AtService<S>>()
}

fn log<F: LogFlaw>() -> Program {
    Program::of::<InMemory<F>>()
}

fn lists<W: ListWriting>() -> Program {
    Program::of::<Lists<W>>()
}

fn leaders<F: Forwarding>() -> Program {
    Program::of::<Leaders<F>>()
}

fn proxy<P: Proxied>() -> Program {
    Program::of::<Proxy<P>>()
}

fn one_node<I: Isolation>() -> Program {
    Program::of::<OneNode<I>>()
}

fn replicated<S: Spreading>() -> Program {
    Program::of::<Replicated<S>>()
}

fn versioned<R: Rule>() -> Program {
    Program::of::<Versioned<R>>()
}

fn echo<M: Manner>() -> Program {
    Program::of::<echo::Server<M>>()
}

#[rustfmt::skip]
fn invalid() -> Vec<Row> {
    vec![
        row("forwards nothing", BROADCAST, broadcast::<ForwardsNothing>(), Always(Invalid), &[LOST, INCOMPLETE]),
        // Valid if n0 or n1 is read last: all nodes send to n0, and n0 sends to n1.
        row("forwards only to the first peer", LARGE, broadcast::<ForwardsToTheFirstPeerOnly>(), InMost(Invalid, 16), &[LOST, INCOMPLETE]),
        // Valid if every partition leaves a path, or if the node that misses a value is not read last.
        row("sends without retry through a partition", PARTITIONED, broadcast::<NeverRetries>(), InMost(Invalid, 11), &[LOST, INCOMPLETE]),
        row("retries once", PARTITIONED, broadcast::<RetriesOnce>(), InMost(Invalid, 11), &[LOST, INCOMPLETE]),
        row(DROPS_THE_TENTH, BROADCAST, broadcast::<DropsEveryTenthValue>(), Always(Invalid), &[LOST, INCOMPLETE]),
        row("forgets values on topology", BROADCAST, broadcast::<ForgetsOnTopology>(), Always(Invalid), &[LOST, INCOMPLETE]),
        row("loses values on read", BROADCAST, broadcast::<LosesValuesOnRead>(), Always(Invalid), &[LOST, INCOMPLETE]),
        row("refuses every read", BROADCAST, broadcast::<RejectsEveryRead>(), Always(Invalid), &[NEVER_OK, FAILURES]),
        row("ids from a counter without the node's name", IDS, ids::<CounterWithoutTheName>(), Always(Invalid), &[DUPLICATED_IDS]),
        row("ids from the clock's seconds", IDS, ids::<NameAndSeconds>(), Always(Invalid), &[DUPLICATED_IDS]),
        row("echo with a changed payload", ECHO, echo::<ChangesThePayload>(), Always(Invalid), &[WRONG_ECHOES]),
        // A malformed reply leaves its operation indeterminate, so none succeeds.
        row("every reply lacks a field", ECHO, echo::<OmitsAField>(), Always(Invalid), &[MALFORMED_REPLIES, NEVER_OK]),
        row("answers every read with null", BROADCAST, changes::<broadcast::Server<Flawless>>("read_ok", null_for_every_list), Always(Invalid), &[LOST, INCOMPLETE]),
        row("returns strings for numbers", BROADCAST, changes::<broadcast::Server<Flawless>>("read_ok", strings_for_numbers), Always(Invalid), &[ODD_READS, LOST, INCOMPLETE]),
        row("returns an object for the list", BROADCAST, changes::<broadcast::Server<Flawless>>("read_ok", an_object_for_the_list), Always(Invalid), &[MALFORMED_REPLIES, NEVER_OK]),
        // The reply comes after the client's timeout or the end of the run. It doesn't count as an unexpected reply.
        row("answers too late", ECHO, answers_late::<echo::Server<Faithful>>(6000), Always(Invalid), &[NEVER_OK, FAILURES]),
        row("sends more messages than its target allows", FEW_MESSAGES, broadcast::<Flawless>(), Always(Invalid), &[MISSED_TARGETS]),
        row("is slower than its target allows", SOON_STABLE, broadcast::<Flawless>(), Always(Invalid), &[MISSED_TARGETS]),
        // Valid if every add during a partition is zero, or there is none.
        row("tells each add once", COUNTER, gossip::<ForwardsOnce>(), InMost(Invalid, 14), &[WRONG_SUMS]),
        row("counts an add again that comes again", COUNTER_LATE, gossip::<ForwardsTwice>(), Always(Invalid), &[WRONG_SUMS]),
        row("forgets what others have added", COUNTER, gossip::<Forgets>(), Always(Invalid), &[WRONG_SUMS]),
        row("keeps the greatest total, though totals fall", UP_AND_DOWN, gossip::<KeepsTheGreatest>(), Always(Invalid), &[WRONG_SUMS]),
        row("counts one too many", UP_AND_DOWN, gossip::<OneTooMany>(), Always(Invalid), &[WRONG_SUMS]),
        row("reads, adds and writes", COUNTER, at_service::<ReadsThenWrites>(), Always(Invalid), &[WRONG_SUMS]),
        row("reads a past sum", COUNTER, at_service::<ReadsThePast>(), InMost(Invalid, 4), &[WRONG_SUMS]),
        // Even on a correct node, reads of missing keys and many compare-and-sets fail.
        row(KEYS_IN_MEMORY, KEYS, Program::of::<KeysInMemory>(), Always(Invalid), &[NOT_LINEARIZABLE, FAILURES]),
        row(AT_SEQ_KV, KEYS, proxy::<ThroughSeqKv>(), Always(Invalid), &[NOT_LINEARIZABLE, FAILURES]),
        row(ACKNOWLEDGES_FIRST, KEYS, proxy::<AcknowledgesFirst>(), Always(Invalid), &[NOT_LINEARIZABLE, FAILURES]),
        // Valid if no write happens between the compare and the set.
        row(COMPARES_THEN_SETS, KEYS, proxy::<ComparesThenSets>(), InMost(Invalid, 15), &[NOT_LINEARIZABLE, FAILURES]),
        row("never compacts its log", STEADY_STATE, Program::of::<Logged<NeverCompacts>>(), Always(Invalid), &[Finding::DISK_OVERHEAD]),
        row("keeps all lists in one key", NO_HOT_KEY, Program::of::<InLinKv<true>>(), Always(Invalid), &[MISSED_TARGETS]),
        row("logs reads", STEADY_STATE, Program::of::<Logged<LogsReads>>(), Always(Invalid), &[Finding::WRITES_ON_READ]),
        row("lets a deaf node start elections", STEADY_STATE, Program::of::<Logged<Disrupts>>(), Always(Invalid), &[Finding::DOWNTIME, FAILURES]),
        row("refuses what it wrote", KEYS, proxy::<RejectsWhatItWrote>(), Always(Invalid), &[NOT_LINEARIZABLE, FAILURES]),
        row("keeps what an aborted transaction wrote", registers!("read-committed"), one_node::<KeepsWhatFailed>(), Always(Invalid), &[Finding("G1a"), FAILURES]),
        row("keeps what an aborted transaction appended", lists!("read-committed"), one_node::<KeepsWhatFailed>(), Always(Invalid), &[Finding("G1a"), Finding("dirty-update"), FAILURES]),
        row("shows a transaction before its end", registers!("read-committed --rate 1000"), one_node::<Interleaves>(), InMost(Invalid, 15), &[Finding("G1b"), Finding("G1c")]),
        row("appends out of turn", lists!("read-uncommitted"), one_node::<Interleaves>(), InMost(Invalid, 15), &[Finding("G0")]),
        row("forgets its own writes", registers!("read-atomic"), one_node::<ForgetsItsOwnWrites>(), Always(Invalid), &[Finding("internal")]),
        row("writes first, and reads then", lists!("read-committed"), one_node::<WritesFirst>(), Always(Invalid), &[Finding("future-read")]),
        row("appends twice", lists!("read-uncommitted"), one_node::<AppendsTwice>(), Always(Invalid), &[Finding("duplicate-elements")]),
        row(LISTS_BACKWARDS, lists!("read-committed --max-txn-length 1"), one_node::<TurnsListsOfThree>(), Always(Invalid), &[Finding("incompatible-order")]),
        row("reads the past", registers!("strict-serializable"), one_node::<ReadsBeforeTheLast>(), Always(Invalid), &[Finding("G-single-item-realtime")]),
        row("loses updates", registers!("cursor-stability --rate 1000"), Program::of::<Snapshots<false>>(), Always(Invalid), &[Finding("lost-update")]),
        row("keeps snapshots apart, which is not serializable", registers!("serializable --rate 1000"), Program::of::<Snapshots<true>>(), InMost(Invalid, 15), &[Finding("G2-item"), FAILURES]),
        row(LONG_FORK, copies!("snapshot-isolation"), replicated::<OneWriterPerKey>(), Always(Invalid), &[Finding("G-nonadjacent-item"), FAILURES]),
        row("shows half a transaction to the other node", copies!("consistent-view --rate 400 --time-limit 5 --latency 0 --max-writes-per-key 8 --key-count 4"), replicated::<OneWriterKeyByKey>(), Always(Invalid), &[Finding("G-single-item"), FAILURES]),
        row("writes everywhere, in the order of arrival", copies!("read-uncommitted"), Program::of::<WritesEverywhere>(), Always(Invalid), &[Finding("cyclic-versions")]),
        row("reads the past, which its own client knows", registers!("strong-session-snapshot-isolation"), one_node::<ReadsBeforeTheLast>(), InMost(Invalid, 15), &[Finding("G-single-item-process")]),
        row("loses the second element of a list", lists!("strong-read-uncommitted --max-txn-length 1"), one_node::<LosesTheSecond>(), Always(Invalid), &[Finding("G0-realtime")]),
        row("says that it did nothing", registers!("read-uncommitted"), one_node::<ReturnsNoSteps>(), Always(Invalid), &[Finding("altered-reply"), Finding("empty-transaction-graph")]),
        row("sends every request back", registers!("read-committed --max-staleness 0"), one_node::<SendsBack>(), Always(Invalid), &[Finding("missing-write")]),
        // The request overwrites the value that the transaction read, but the reply omits that write.
        row("omits the last of four, which it read before", registers!("read-committed"), one_node::<OmitsTheLastStep>(), Always(Invalid), &[Finding("altered-reply"), Finding("G1b")]),
        row("makes values up, where that counts", registers!("read-committed --strict"), one_node::<Invents>(), Always(Invalid), &[Finding("unwritten-value")]),
        row("tells the other nothing, where that counts", TOGETHER_AND_REPLICATED, replicated::<ReplicatesNothing>(), Always(Invalid), &[Finding("missing-write"), Finding("never-shown")]),
        row("keeps the last write to arrive", FINAL_READS, versioned::<KeepsTheLastToArrive>(), InMost(Invalid, 18), &[Finding("diverged")]),
        row("keeps what it has, if the numbers are the same", FINAL_READS, versioned::<KeepsWhatItHas>(), InMost(Invalid, 15), &[Finding("diverged")]),
        row(COUNTS_ITS_OWN, FINAL_READS, versioned::<CountsItsOwn>(), InMost(Invalid, 12), &[Finding("lost-write")]),
        row("forgets that a transaction may write a key twice", FINAL_READS, versioned::<IgnoresWriteOrder>(), Always(Invalid), &[Finding("G1b"), Finding("lost-write")]),
        row("has a clock of whole seconds", FINAL_READS, versioned::<LooksAtTheSeconds>(), InMost(Invalid, 12), &[Finding("G0"), Finding("diverged"), Finding("lost-write")]),
        row("counts writes, not transactions", FINAL_READS_LONG_TXNS, versioned::<CountsWrites>(), InMost(Invalid, 12), &[Finding("G0")]),
        row("answers every third request with an error, where all must succeed", ECHO_TOTAL, echo::<FailsEveryThirdTime>(), Always(Invalid), &[FAILURES]),
    ]
}

#[rustfmt::skip]
fn invalid_logs() -> Vec<Row> {
    vec![
        row("shows only the logs that it leads, where that counts", LOGS_STRICT, leaders::<ShowsOnlyItsOwn>(), Always(Invalid), &[INCOMPLETE]),
        row("refuses messages, where all must be taken", LOGS_ANSWERED, log::<RejectsEveryFifth>(), Always(Invalid), &[MISSED_TARGETS, FAILURES]),
        row("gives two messages one offset", LOG, log::<SharesOffsets>(), Always(Invalid), &[Finding("inconsistent-offsets")]),
        row("stores messages twice", LOG, log::<StoresTwice>(), InMost(Invalid, 16), &[Finding("duplicate"), Finding("int-nonmonotonic-poll"), Finding("int-poll-skip"), Finding("poll-skip")]),
        row("stores what it refuses", LOG, log::<StoresWhatItRejects>(), Always(Invalid), &[Finding("G1a"), FAILURES]),
        row("acknowledges messages that it loses", LOG, log::<LosesEveryFifth>(), InMost(Invalid, 15), &[Finding("int-poll-skip"), Finding("lost-write"), Finding("poll-skip"), Finding("unseen")]),
        row("never shows the newest message", LOG, log::<KeepsTheNewest>(), Always(Invalid), &[Finding("unseen")]),
        row("polls from after the offset", LOG, log::<StartsTooLate>(), InMost(Invalid, 16), &[Finding("lost-write"), Finding("poll-skip"), Finding("unseen")]),
        row("leaves out a message in the middle", LOG, log::<SkipsWithinAPoll>(), InMost(Invalid, 13), &[Finding("int-poll-skip")]),
        row("returns the newest message first", LOG, log::<NewestFirst>(), Always(Invalid), &[Finding("int-nonmonotonic-poll"), Finding("poll-skip")]),
        row("returns the last message again", LOG, log::<StartsTooEarly>(), Always(Invalid), &[Finding("nonmonotonic-poll")]),
        row("counts offsets down", LOG, log::<CountsDown>(), Always(Invalid), &[Finding("nonmonotonic-send")]),
        row("returns messages as strings", LOG, log::<ReturnsStrings>(), Always(Invalid), &[Finding("never-sent"), Finding("inconsistent-offsets"), Finding("lost-write"), Finding("unseen")]),
        row("returns messages that are yet to be sent", LOG, log::<ForeseesTheNext>(), Always(Invalid), &[Finding("never-sent"), Finding("G1c-realtime")]),
        row("keeps logs of its own on each node", LOGS, leaders::<KeepsToItself>(), Always(Invalid), &[Finding("inconsistent-offsets"), INCOMPLETE]),
        row("reads a log and writes it back", LOGS, lists::<WritesBlindly>(), InMost(Invalid, 9), &[Finding("inconsistent-offsets"), Finding("lost-write"), Finding("unseen"), INCOMPLETE]),
        row("polls beyond a cell that is not written yet", LOGS_BUSY, Program::of::<Cells>(), InMost(Invalid, 10), &[Finding("int-poll-skip"), Finding("poll-skip")]),
        row("forwards a message again that may have arrived", LOGS, leaders::<SendsAgain>(), InMost(Invalid, 14), &[Finding("duplicate"), Finding("int-nonmonotonic-poll"), Finding("int-poll-skip"), Finding("nonmonotonic-poll"), Finding("poll-skip")]),
        row("says that a message failed that may have arrived", LOGS, leaders::<ReportsFailure>(), Always(Invalid), &[Finding("G1a"), FAILURES]),
        row("forgets the commits of other keys", LOG_RESUMED, log::<ForgetsOtherKeys>(), Always(Invalid), &[Finding("forgotten-commit")]),
        row("remembers the first commit for ever", LOG_RESUMED, log::<CommitsOnce>(), Always(Invalid), &[Finding("forgotten-commit")]),
        row("commits the offset that comes next", LOG_RESUMED, log::<CommitsTheNext>(), Always(Invalid), &[Finding("made-up-commit")]),
        row("keeps commits on each node", LOGS_RESUMED, leaders::<ReportsTimeout>(), Always(Invalid), &[Finding("forgotten-commit")]),
    ]
}

#[rustfmt::skip]
fn valid_yet() -> Vec<Row> {
    vec![
        row("replies twice", ECHO, replies_twice::<echo::Server<Faithful>>(), Always(Valid), &[UNEXPECTED_REPLIES]),
        row("answers every third request with an error", ECHO, echo::<FailsEveryThirdTime>(), Always(Valid), &[FAILURES]),
        // Invalid if that node is the last to be read: see last_read.rs.
        row("never delivers to one node, but the last read hides it", BROADCAST, broadcast::<NeverDeliversToOneNode>(), InMost(Valid, 11), &[INCOMPLETE]),
        row("the same, where that counts", STRICT, broadcast::<NeverDeliversToOneNode>(), InMost(Invalid, 11), &[INCOMPLETE]),
        row("shows only the logs that it leads", LOGS, leaders::<ShowsOnlyItsOwn>(), Always(Valid), &[INCOMPLETE]),
        row("replies to requests that were never sent", BROADCAST, replies_to_unsent_requests::<broadcast::Server<Flawless>>(), Always(Valid), &[UNEXPECTED_REPLIES]),
        row("repeats values in a read", PARTITIONED, broadcast::<RepeatsValues>(), Always(Valid), &[ODD_READS]),
        row("returns a value that was never broadcast", BROADCAST, changes::<broadcast::Server<Flawless>>("read_ok", a_value_of_its_own), Always(Valid), &[ODD_READS]),
        row("answers with errors without a code", ECHO, changes::<echo::Server<Faithful>>("echo_ok", an_error_without_a_code), Always(Valid), &[FAILURES]),
        row("answers with errors whose code is a string", ECHO, changes::<echo::Server<Faithful>>("echo_ok", an_error_with_a_string_as_its_code), Always(Valid), &[FAILURES]),
        row("sends every transaction back", registers!("read-committed"), one_node::<SendsBack>(), Always(Valid), &[]),
        row("makes values up", registers!("read-committed"), one_node::<Invents>(), Always(Valid), &[Finding("unwritten-value")]),
        row("omits the last of four", registers!("read-uncommitted"), one_node::<OmitsTheLastStep>(), Always(Valid), &[Finding("altered-reply")]),
        row("tells the other nothing", TOGETHER, replicated::<ReplicatesNothing>(), Always(Valid), &[Finding("never-shown")]),
        // Valid, because clients write increasing values to each key.
        row("prefers the greater of two values", FINAL_READS, versioned::<PrefersTheGreater>(), Always(Valid), &[]),
        row("prints an invalid line", IDS, sends_to_an_invalid_name::<ids::Server<EveryTypeOfId>>(), Always(Valid), &[INVALID_OUTPUT]),
    ]
}

#[rustfmt::skip]
fn without_verdict() -> Vec<Row> {
    vec![
        row("never answers init", ECHO, never_answers(), NoVerdict("n0 did not answer with init_ok within 10 s"), &[]),
        row("refuses the topology", BROADCAST, broadcast::<RejectsTheTopology>(), NoVerdict("did not answer with topology_ok: it sent error"), &[]),
        row("exits in the middle", BROADCAST, exits_after::<broadcast::Server<Flawless>>(5_000), NoVerdict("n0 ended by itself, 5.000 s into the run"), &[]),
        row("exits after its last answer", BROADCAST, exits_after::<broadcast::Server<Flawless>>(30_050), NoVerdict("n0 ended by itself, 30.050 s into the run, after the last operation"), &[]),
    ]
}

#[rustfmt::skip]
fn odd() -> Vec<Row> {
    vec![
        row("nothing odd about it", PARTITIONED, broadcast::<Flawless>(), Always(Valid), &[]),
        row("meets its targets", TARGETS_WITHIN_REACH, broadcast::<Flawless>(), Always(Valid), &[]),
        row("reads backwards", PARTITIONED, broadcast::<ReadsBackwards>(), Always(Valid), &[]),
        row("null for an empty list", BROADCAST_TOTAL, changes::<broadcast::Server<Flawless>>("read_ok", null_for_the_empty_list), Always(Valid), &[]),
        row("ids beyond 64 bits", IDS, ids::<WideNumbers>(), Always(Valid), &[]),
        row("message ids beyond 64 bits", ECHO_TOTAL, message_ids_beyond_64_bits::<echo::Server<Faithful>>(), Always(Valid), &[]),
        row("ids of any type and of mixed types", IDS, ids::<EveryTypeOfId>(), Always(Valid), &[]),
        row("answers just in time", BROADCAST, answers_late::<broadcast::Server<Flawless>>(4900), Always(Valid), &[]),
        row("answers every third request with an error, where half must succeed", ECHO_HALF, echo::<FailsEveryThirdTime>(), Always(Valid), &[FAILURES]),
        // There are no operations before the final reads, so no value can be stable.
        row("is asked for no echo", "-w echo --rate 0", echo::<ChangesThePayload>(), Always(Valid), &[]),
        row("is asked for no id", "-w unique-ids --rate 0", ids::<CounterWithoutTheName>(), Always(Valid), &[]),
        row("is told no value", "-w broadcast --rate 0", broadcast::<ForwardsNothing>(), Always(Unknown), &[]),
        row("counts by telling all it knows", COUNTER, gossip::<ForwardsAll>(), Always(Valid), &[]),
        row("counts up and down", UP_AND_DOWN, gossip::<ForwardsAll>(), Always(Valid), &[]),
        row("counts at lin-kv", COUNTER, at_service::<Linearizable>(), Always(Valid), &[]),
        row("counts at seq-kv, and writes before it reads", COUNTER, at_service::<ReadsThePresent>(), Always(Valid), &[]),
        row("is told nothing to add", "-w g-counter --rate 0 --node-count 3", gossip::<ForwardsAll>(), Always(Valid), &[]),
        row("keeps its targets, though clients crash", LOGS_ANSWERED, log::<Faultless>(), Always(Valid), &[]),
        row("keeps logs in memory", LOG, log::<Faultless>(), Always(Valid), &[]),
        row("keeps logs in lin-kv", LOGS, lists::<Compares>(), Always(Valid), &[]),
        row("has a leader for each log", LOGS, leaders::<ReportsTimeout>(), Always(Valid), &[]),
        row("keeps logs in memory, and commits", LOG_RESUMED, log::<Faultless>(), Always(Valid), &[]),
        row("keeps logs in lin-kv, and commits", LOGS_RESUMED, lists::<Compares>(), Always(Valid), &[]),
        row("has a leader for each log, and its commits", LOGS_RESUMED, leaders::<SharesCommits>(), Always(Valid), &[]),
        row("keeps keys at lin-kv", KEYS, proxy::<ThroughLinKv>(), Always(Valid), &[FAILURES]),
        row("keeps keys in memory, alone", KEYS_ALONE, Program::of::<KeysInMemory>(), Always(Valid), &[FAILURES]),
        row("one transaction after the other", registers!("strict-serializable"), one_node::<Serial>(), Always(Valid), &[]),
        row("one list after the other", lists!("strict-serializable"), one_node::<Serial>(), Always(Valid), &[]),
        row("keeps snapshots apart", registers!("snapshot-isolation"), Program::of::<Snapshots<true>>(), Always(Valid), &[FAILURES]),
        row("replicates transactions", AVAILABLE_AND_REPLICATED, replicated::<ForwardsWholeTransactions>(), Always(Valid), &[]),
        row("replicates one key after the other", AVAILABLE, replicated::<KeyByKey>(), Always(Valid), &[]),
        row("keeps all keys in lin-kv", "-w txn-rw-register --node-count 2 --rate 200 --concurrency 4n --time-limit 5", Program::of::<InLinKv<false>>(), Always(Valid), &[FAILURES]),
        row("numbers transactions", FINAL_READS, versioned::<Counts>(), Always(Valid), &[]),
        row("looks at the clock", FINAL_READS, versioned::<LooksAtTheClock>(), Always(Valid), &[]),
        row("has one queue, and catches up", FINAL_READS, versioned::<TakesTurns>(), Always(Valid), &[]),
        row("tries again until its store takes a transaction", FINAL_READS, Program::of::<InLinKv<true>>(), Always(Valid), &[]),
        row("has one node that orders everything", FINAL_READS_WITH_LOSS, Program::of::<Led>(), Always(Valid), &[]),
        row("logs only its last write", STEADY_STATE, Program::of::<Logged<Careful>>(), Always(Valid), &[]),
        row("takes its time", FINAL_READS_ALONE, Program::of::<Slow>(), Always(Valid), &[]),
        row("echoes just in time", ECHO_TOTAL, answers_late::<echo::Server<Faithful>>(4900), Always(Valid), &[]),
    ]
}

fn row(
    name: &'static str,
    flags: &'static str,
    program: Program,
    outcome: Outcome,
    findings: &'static [Finding],
) -> Row {
    Row { name, flags, program, outcome, findings }
}

/// The table lists Maelstrom's verdicts, unless a row's own flags say `--strict`.
fn as_in_maelstrom(flags: &str) -> Options {
    format!("--strict=false {flags}").parse().unwrap()
}

#[test]
fn nodes_that_break_a_rule_are_invalid_and_the_results_say_why() {
    check(&invalid(), ENOUGH);
}

#[test]
fn nodes_that_break_a_kafka_rule_are_invalid_and_the_results_say_why() {
    check(&invalid_logs(), ENOUGH);
}

/// The default limit on the operations in a shrunk run. Some nodes need more: dropping every tenth
/// value takes ten, and reversing lists of three takes three appends and two reads. A race or a
/// stale read from a service may take one extra.
const FEW_OPERATIONS: usize = 3;
/// The limit for logs, where a bad poll may need an assignment, an earlier poll and three messages.
const FEW_OPERATIONS_ON_LOGS: usize = 8;
const DROPS_THE_TENTH: &str = "acknowledges before storing, drops every tenth value";
const COMPARES_THEN_SETS: &str = "compares, and then sets";
/// Needs two writers, and two readers that see the writes in different orders.
const LONG_FORK: &str = "lets two nodes see transactions in different orders";
const LISTS_BACKWARDS: &str = "reads lists of three backwards";
/// Needs two writes at one node, so that its counter is ahead, and then a read and a write at the other.
const COUNTS_ITS_OWN: &str = "counts its own transactions alone";
const AT_SEQ_KV: &str = "keeps keys at seq-kv";
const ACKNOWLEDGES_FIRST: &str = "acknowledges a write before it writes";
const KEYS_IN_MEMORY: &str = "keeps a copy of the keys on each node";

#[test]
fn every_invalid_run_shrinks_to_a_few_operations() {
    check_smallest_runs(invalid(), FEW_OPERATIONS);
}

#[test]
fn every_invalid_run_of_logs_shrinks_to_a_few_operations() {
    check_smallest_runs(invalid_logs(), FEW_OPERATIONS_ON_LOGS);
}

fn check_smallest_runs(rows: Vec<Row>, few: usize) {
    // Targets apply to a whole run, so a run that only misses a target isn't shrunk.
    let rows = rows.into_iter().filter(|row| row.findings != [MISSED_TARGETS]);
    for Row { name, flags, program, .. } in rows {
        let options = as_in_maelstrom(flags);
        let is_invalid = |&seed: &u64| {
            results(&program, &options, seed).is_ok_and(|results| results.verdict == Invalid)
        };
        let seed = (1..=SEEDS).find(is_invalid).expect("a seed that fails");
        let shrunk = shrink(Effort::Full, &program, &options, seed, |_| true).unwrap();
        let operations = shrunk.case.operations().len();
        let (size, runs, failure) = (shrunk.case.size(), shrunk.runs, shrunk.failure);
        let most = match name {
            DROPS_THE_TENTH => 10,
            LISTS_BACKWARDS => 5,
            COMPARES_THEN_SETS | AT_SEQ_KV | LONG_FORK => 4,
            COUNTS_ITS_OWN => 5,
            _ => few,
        };
        assert!(operations <= most, "{name}: {failure}: {size} after {runs} runs");
        assert!(!shrunk.is_cut_short, "{name}: {runs} runs");

        let options = shrunk.options(&options, seed).unwrap();
        let judged = judge_run(program, &options, shrunk.case.seed).unwrap();
        assert_eq!(FailureKind::of(&judged.results), Some(failure), "{name}");
    }
}

#[test]
fn flaws_that_the_rules_permit_are_reported() {
    check(&valid_yet(), ENOUGH);
}

#[test]
fn runs_that_cannot_continue_have_no_verdict() {
    check(&without_verdict(), ENOUGH);
}

#[test]
fn unusual_but_correct_nodes_are_valid() {
    check(&odd(), ENOUGH);
}

#[test]
fn unusual_but_correct_nodes_are_valid_by_default_too() {
    for row in odd() {
        // The rows without requests have wrong nodes.
        let is_idle = row.flags.contains("--rate 0");
        let options: Options = row.flags.parse().unwrap();
        for seed in 0..ENOUGH {
            let results = results(&row.program, &options, seed).unwrap();
            assert_eq!(
                results.verdict == Valid,
                !is_idle,
                "{}: {:?}",
                row.name,
                results.findings()
            );
        }
    }
}

#[test]
#[ignore = "takes two minutes: for whoever changes a check"]
fn the_whole_table_holds_with_all_its_seeds() {
    let rows = [invalid(), invalid_logs(), valid_yet(), without_verdict(), odd()];
    check(&rows.into_iter().flatten().collect::<Vec<_>>(), SEEDS);
}

/// Asserts that the stored run gets the same results and the same page as the original.
fn assert_is_judged_again(judged: &JudgedRun) {
    let root = tempfile::tempdir().unwrap();
    let store = Store::create(root.path(), "run").unwrap();
    store.write("journal.jsonl", |file| file.write_all(judged.journal.as_bytes())).unwrap();
    let run = FinishedRun { journal: KeptJournal::Stored(&store), ..judged.finished() };
    conclude(&run, "", &store, &Console::quiet(), |_| Ok(())).unwrap();
    let page = || fs::read_to_string(store.path().join(REPORT)).unwrap();
    let drawn = page();
    let mut text = String::new();
    let keep = |summary: &str| {
        summary.clone_into(&mut text);
        Ok(())
    };
    let results = judge_again(store.path(), &Console::quiet(), keep).unwrap();
    assert!(page() == drawn, "{}", run.info.introduction);
    assert_eq!(results, judged.results);
    let path = store.path().to_str().unwrap();
    let text = anstream::adapter::strip_str(&text).to_string();
    assert_eq!(text.replace(path, "store/latest"), judged.printed());
}

/// Runs every row until `enough` seeds have its outcome, and reports the rows that fail too often.
fn check(rows: &[Row], enough: u64) {
    let mut stored = vec![];
    let wrong = rows.iter().filter_map(|row| row.check(enough, &mut stored).err());
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

impl Row {
    /// Also re-checks a run from its stored files, unless `stored` already has a run of that kind.
    /// Once per kind is enough, because this tests the files and not the node.
    fn check(&self, enough: u64, stored: &mut Vec<RunKind>) -> Result<(), String> {
        let options = as_in_maelstrom(self.flags);
        let kind = (options.workload.name(), self.findings);
        let (mut as_said, mut others) = (0, vec![]);
        for seed in 0..SEEDS {
            let results = if !stored.contains(&kind) {
                stored.push(kind);
                let judged = judge_run(self.program.clone(), &options, seed);
                judged.inspect(assert_is_judged_again).map(|judged| judged.results)
            } else {
                results(&self.program, &options, seed)
            };
            let came_out = results.map(|results| (results.verdict, results.findings()));
            let came_out = came_out.map_err(|error| error.to_string());
            if self.is_as_expected(&came_out) {
                as_said += 1;
            } else {
                others.push(format!("  seed {seed}: {came_out:?}\n"));
            }
            if as_said == enough {
                break;
            }
        }
        let least = if let InMost(_, least) = self.outcome { least } else { SEEDS };
        if others.len() as u64 <= SEEDS - least {
            return Ok(());
        }
        let Row { name, flags, .. } = self;
        Err(format!("{name} ({flags}): {as_said} as the table says, but\n{}", others.concat()))
    }

    fn is_as_expected(&self, came_out: &Result<(Verdict, Vec<Finding>), String>) -> bool {
        match (&self.outcome, came_out) {
            (Always(verdict) | InMost(verdict, _), Ok((came_out, findings))) => {
                // A node with stale keys also gives false errors. Only some seeds list them, because they are omitted
                // for keys that aren't linearizable.
                let has_stale_keys =
                    [KEYS_IN_MEMORY, AT_SEQ_KV, ACKNOWLEDGES_FIRST].contains(&self.name);
                let is_symptom = |finding: &Finding| has_stale_keys && *finding == FALSE_ERRORS;
                let findings = findings.iter().filter(|finding| !is_symptom(finding));
                verdict == came_out && findings.eq(self.findings)
            }
            (NoVerdict(words), Err(error)) => error.contains(words),
            _ => false,
        }
    }
}
