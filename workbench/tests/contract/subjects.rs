//! The known-bad nodes: for each workload and each kind of finding, a bug and its symptom.

use known_bad::tickets;

use self::Symptom::{Abort, EndsRun, Invalid, Warning};
use crate::server::{Bug, CORRUPT_ELEMENT, LAST_WORDS};

/// The environment variable that tells the servers their subject.
pub const SUBJECT: &str = "CONTRACT_SUBJECT";

/// A bug, the challenge that exposes it, and what the workbench must report.
#[derive(Debug)]
pub struct Subject {
    pub name: &'static str,
    pub workload: &'static str,
    pub bug: Bug,
    /// The stage of the book that supplies the challenge and the correct server, instead of the suite.
    pub stage: Option<&'static str>,
    /// The challenge's flags, apart from the workload and the fault.
    pub flags: &'static str,
    /// The fault without which the bug stays hidden.
    pub fault: Option<&'static str>,
    pub symptom: Symptom,
    /// Decisive text that the report of the smallest run must not truncate.
    pub evidence: &'static [&'static str],
}

/// How a run with the bug ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Symptom {
    /// Invalid, with one of these as its first finding.
    Invalid(&'static [&'static str]),
    /// Valid, but with this finding.
    Warning(&'static str),
    /// The nodes end the run, and the error has these words.
    EndsRun(&'static str),
    /// The node aborts with this message. In a simulation, that ends the workbench's process.
    Abort(&'static str),
}

impl Subject {
    /// The subject of the test that started this process.
    pub fn of_environment() -> &'static Subject {
        let name = std::env::var(SUBJECT).expect("a subject in the environment");
        SUBJECTS.iter().find(|subject| subject.name == name).expect("the name of a subject")
    }

    /// Whether the bug only misses a target. Targets apply to whole runs, and not with `--faults`.
    pub fn misses_targets(&self) -> bool {
        self.symptom == Invalid(&["missed-targets"])
    }

    /// Whether the stages define the workload.
    pub fn is_custom(&self) -> bool {
        self.workload == tickets::NAME
    }

    const fn flags(self, flags: &'static str) -> Subject {
        Subject { flags, ..self }
    }

    const fn fault(self, fault: &'static str) -> Subject {
        Subject { fault: Some(fault), ..self }
    }

    const fn evidence(self, evidence: &'static [&'static str]) -> Subject {
        Subject { evidence, ..self }
    }
}

const fn subject(
    name: &'static str,
    workload: &'static str,
    bug: Bug,
    symptom: Symptom,
) -> Subject {
    Subject { name, workload, bug, stage: None, flags: "", fault: None, symptom, evidence: &[] }
}

const fn elective(stage: &'static str, bug: Bug, findings: &'static [&'static str]) -> Subject {
    Subject { stage: Some(stage), ..subject(stage, "txn-list-append", bug, Invalid(findings)) }
}

const LOST: Symptom = Invalid(&["lost", "incomplete"]);
const DUPLICATED_IDS: Symptom = Invalid(&["duplicated-ids"]);
const WRONG_SUMS: Symptom = Invalid(&["wrong-sums"]);

#[rustfmt::skip]
pub const SUBJECTS: &[Subject] = &[
    // Each workload's own check.
    subject("echo", "echo", Bug::ChangesEchoes, Invalid(&["wrong-echoes"])),
    subject("ids", "unique-ids", Bug::SharesNothing, DUPLICATED_IDS),
    subject("broadcast", "broadcast", Bug::SharesNothing, LOST),
    subject("set", "g-set", Bug::SharesNothing, LOST),
    subject("g_counter", "g-counter", Bug::SharesNothing, WRONG_SUMS),
    subject("pn_counter", "pn-counter", Bug::SharesNothing, WRONG_SUMS),
    subject("logs", "kafka", Bug::SharesNothing, Invalid(&["inconsistent-offsets"])).flags("--key-count 2"),
    // With fewer operations, every `cas` of a correct server may fail.
    subject("keys", "lin-kv", Bug::SharesNothing, Invalid(&["not-linearizable"])).flags("--concurrency 2n --rate 120"),
    subject("registers", "txn-rw-register", Bug::SharesNothing, Invalid(&["G", "lost-update", "cyclic-versions"])).flags("--key-count 2"),
    subject("lists", "txn-list-append", Bug::SharesNothing, Invalid(&["G", "lost-update", "incompatible-order"])).flags("--key-count 2"),
    // A workload that the stages define themselves.
    subject("tickets", tickets::NAME, Bug::SharesNothing, Invalid(&["model-violation"])),
    // Bugs that need a fault.
    subject("partition", "broadcast", Bug::NeverRetries, LOST).fault("partition"),
    subject("kill", "unique-ids", Bug::CountsInMemory, DUPLICATED_IDS).flags("--concurrency 10n").fault("kill"),
    subject("clock", "unique-ids", Bug::TrustsTheClock, DUPLICATED_IDS).flags("--time-limit 5").fault("clock"),
    // Findings whose evidence is easily lost in the output.
    subject("altered_reply", "txn-list-append", Bug::MixesUpReplies, Invalid(&["altered-reply"])).flags("--key-count 2"),
    subject("long_lists", "txn-list-append", Bug::CorruptsLongLists, Invalid(&["incompatible-order", "unwritten-value"]))
        .flags("--key-count 1 --max-writes-per-key 256 --consistency-models read-committed").evidence(&[CORRUPT_ELEMENT]),
    subject("claims", "unique-ids", Bug::ElectsItself, Invalid(&["conflicting-claims"])).flags("--liveness 2")
        .evidence(&["vote_granted:true"]),
    // The checks of every workload.
    subject("never_ok", "g-set", Bug::RejectsAdditions, Invalid(&["never-ok"])),
    subject("availability", "unique-ids", Bug::RejectsEveryOther, Invalid(&["failures"])).flags("--availability 0.7"),
    subject("liveness", "unique-ids", Bug::NeedsAllNodes, Invalid(&["no-progress"])).flags("--liveness 2"),
    subject("serving", "unique-ids", Bug::RejectsAtOneNode, Invalid(&["not-serving"])).flags("--must-serve every-node"),
    subject("overloaded", "echo", Bug::FloodsPeers, Invalid(&["overloaded"])).flags("--capacity 100 --recovery-time 2"),
    subject("untested", "g-counter", Bug::RejectsAtOneNode, Warning("untested")).flags("--concurrency 10n --strict=false"),
    subject("disk", "txn-list-append", Bug::NeverCompacts, Invalid(&["disk-overhead"])).flags("--liveness 2 --max-disk-overhead 150"),
    subject("reads", "lin-kv", Bug::SavesOnReads, Invalid(&["writes-on-read"]))
        .flags("--concurrency 2n --read-fraction 0.5 --liveness 5 --write-free-reads"),
    subject("downtime", "unique-ids", Bug::DisruptsPeers, Invalid(&["downtime"]))
        .flags("--liveness 2 --max-downtime 1000 --minority-links send-only").evidence(&["campaign"]),
    subject("target", "echo", Bug::SendsTooMuch, Invalid(&["missed-targets"])).flags("--max-msgs-per-op 10"),
    subject("malformed", "echo", Bug::OmitsFields, Invalid(&["malformed-replies"])),
    subject("strict", "unique-ids", Bug::OmitsSomeIds, Invalid(&["malformed-replies"])),
    subject("invalid_output", "echo", Bug::SendsToNobody, Invalid(&["invalid-output"])),
    // Valid runs that deserve a warning.
    subject("unexpected", "echo", Bug::RepliesUnasked, Warning("unexpected-replies")),
    subject("rarely_served", "unique-ids", Bug::RejectsMost, Warning("rarely-served")).flags("--concurrency 10n --must-serve cluster"),
    subject("odd_reads", "broadcast", Bug::RepeatsValues, Warning("odd-reads")),
    // Runs that don't finish.
    subject("init", "echo", Bug::PanicsInInit, EndsRun(LAST_WORDS)),
    subject("storm", "echo", Bug::Storms, EndsRun("storm")),
    subject("service", "echo", Bug::CallsAService, EndsRun("called lin-tso")).flags("--no-services"),
    subject("exit", "echo", Bug::Exits, Abort(LAST_WORDS)),
    subject("overflow", "echo", Bug::OverflowsItsStack, Abort("overflowed its stack")),
    // The electives. Each wrong server is an earlier stage, which lacks the elective's technique.
    elective("raft-leadership", Bug::EarlierStage("raft-dedup"), &["downtime"]),
    elective("raft-reads", Bug::EarlierStage("raft-leadership"), &["writes-on-read"]),
    elective("raft-snapshots", Bug::EarlierStage("raft-reads"), &["disk-overhead"]),
    elective("raft-membership", Bug::EarlierStage("raft-snapshots"), &["stalled-reconfiguration"]),
    elective("two-phase-commit", Bug::SharesNothing, &["G", "lost-update", "incompatible-order"]),
    elective("commit-record", Bug::EarlierStage("two-phase-commit"), &["failures"]),
    elective("percolator", Bug::EarlierStage("commit-record"), &["missed-targets"]),
];
