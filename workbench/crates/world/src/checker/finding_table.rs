//! The table of all findings that the workbench reports. `book/src/findings.md` explains each of them.

use self::CheckedBy::{Maelstrom, MaelstromInLogs, Strict, Workbench};
use super::finding::Finding;

/// What the output needs to know about a finding.
#[derive(Debug)]
pub struct KnownFinding {
    /// The finding.
    pub finding: Finding,
    /// Who objects to a run that has it.
    pub checked_by: CheckedBy,
    /// Completes the phrase "runs with …".
    pub description: &'static str,
}

/// Who objects to a run with a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckedBy {
    /// Maelstrom 0.2.4, and so the workbench too.
    Maelstrom,
    /// Maelstrom in the `kafka` workload, and otherwise only the workbench.
    MaelstromInLogs,
    /// Only the workbench, unless it gets `--strict=false`. The check needs no other flag.
    Strict,
    /// Only the workbench, for example because of a flag that Maelstrom doesn't have. It may be only a warning.
    Workbench,
}

impl KnownFinding {
    /// Looks up a finding. Returns `None` for an unknown name, which a stored sweep may have.
    pub fn named(name: &str) -> Option<&'static KnownFinding> {
        FINDINGS.iter().find(|known| known.finding.name() == name)
    }
}

const fn row(finding: Finding, checked_by: CheckedBy, description: &'static str) -> KnownFinding {
    KnownFinding { finding, checked_by, description }
}

/// Every finding, in the order of the book's page.
pub const FINDINGS: &[KnownFinding] = &[
    // Any workload.
    row(Finding::FAILURES, Workbench, "too many failed operations"),
    row(Finding::NEVER_OK, Maelstrom, "an operation that never succeeded"),
    row(Finding::NO_PROGRESS, Workbench, "a majority that did not serve requests in time"),
    row(Finding::NOT_SERVING, Strict, "nodes that did not serve clients at the end"),
    row(Finding::RARELY_SERVED, Workbench, "too few answered requests"),
    row(Finding::OVERLOADED, Workbench, "queues that did not drain"),
    row(Finding::UNTESTED, Strict, "a check that had nothing to judge"),
    row(Finding::UNTRIED_RESTARTS, Workbench, "untried restarts"),
    row(Finding::STALLED_RECONFIGURATION, Workbench, "stalled reconfigurations"),
    row(Finding::DOWNTIME, Workbench, "downtime that a minority caused"),
    row(Finding::DISK_OVERHEAD, Workbench, "a disk that is too large"),
    row(Finding::WRITES_ON_READ, Workbench, "reads that write to disk"),
    row(Finding::CONFLICTING_CLAIMS, Workbench, "conflicting claims"),
    row(Finding::MISSED_TARGETS, Workbench, "missed targets"),
    row(Finding::MALFORMED_REPLIES, Strict, "malformed replies"),
    row(Finding::UNEXPECTED_REPLIES, Workbench, "unexpected replies"),
    row(Finding::CLOSED_CLIENT, Workbench, "a reply to a closed client"),
    row(Finding::PANICS, Workbench, "panics or uncaught exceptions"),
    row(Finding::UNREADABLE_REPLIES, Workbench, "replies that a node could not deserialise"),
    row(Finding::SERDE_ERRORS, Workbench, "values that a node could not serialise or load"),
    row(Finding::INVALID_OUTPUT, Workbench, "invalid output"),
    // Echo, IDs, broadcast and counters.
    row(Finding("wrong-echoes"), Maelstrom, "wrong echoes"),
    row(Finding("duplicated-ids"), Maelstrom, "duplicated ids"),
    row(Finding::LOST, Maelstrom, "lost values"),
    row(Finding::INCOMPLETE, Strict, "incomplete values"),
    row(Finding("failed-final-reads"), Workbench, "failed final reads"),
    row(Finding::ODD_READS, Strict, "odd reads"),
    row(Finding("wrong-sums"), Maelstrom, "wrong sums"),
    // Logs.
    row(Finding("inconsistent-offsets"), Maelstrom, "inconsistent offsets"),
    row(Finding("duplicate"), Maelstrom, "duplicated messages"),
    row(Finding("unseen"), Maelstrom, "unseen messages"),
    row(Finding("lost-write"), MaelstromInLogs, "lost writes"),
    row(Finding("int-poll-skip"), Maelstrom, "int poll skips"),
    row(Finding("poll-skip"), Maelstrom, "poll skips"),
    row(Finding("int-nonmonotonic-poll"), Maelstrom, "int nonmonotonic polls"),
    row(Finding("nonmonotonic-poll"), Maelstrom, "nonmonotonic polls"),
    row(Finding("nonmonotonic-send"), Maelstrom, "nonmonotonic sends"),
    row(Finding("never-sent"), Maelstrom, "never-sent messages"),
    row(Finding("stuck-consumer"), Workbench, "a stuck consumer"),
    row(Finding("forgotten-commit"), Workbench, "forgotten commits"),
    row(Finding("made-up-commit"), Workbench, "made up commits"),
    // Transactions.
    row(Finding("G1a"), Maelstrom, "G1a"),
    row(Finding("G1b"), Maelstrom, "G1b"),
    row(Finding("internal"), Maelstrom, "internal inconsistencies"),
    row(Finding("future-read"), Maelstrom, "future reads"),
    row(Finding("misordered-append"), Workbench, "misordered appends"),
    row(Finding("duplicate-elements"), Maelstrom, "duplicate elements"),
    row(Finding("incompatible-order"), Maelstrom, "incompatible orders"),
    row(Finding("dirty-update"), Maelstrom, "dirty updates"),
    row(Finding("lost-update"), Maelstrom, "lost updates"),
    row(Finding("cyclic-versions"), Maelstrom, "cyclic versions"),
    row(Finding("altered-reply"), Strict, "altered replies"),
    row(Finding("unwritten-value"), Strict, "unwritten values"),
    row(Finding("missing-write"), Workbench, "missing writes"),
    row(Finding("diverged"), Workbench, "diverged nodes"),
    row(Finding("empty-transaction-graph"), Maelstrom, "empty transaction graphs"),
    row(Finding("cycle-search-timeout"), Maelstrom, "cycle search timeouts"),
    row(Finding("never-shown"), Workbench, "writes that a node never showed"),
    row(Finding("unexplained-reads"), Strict, "unexplained reads"),
    row(Finding("contradiction"), Maelstrom, "contradictions"),
    // Cycles of transactions.
    row(Finding("G0"), Maelstrom, "G0"),
    row(Finding("G0-process"), Maelstrom, "G0-process"),
    row(Finding("G0-realtime"), Maelstrom, "G0-realtime"),
    row(Finding("G1c"), Maelstrom, "G1c"),
    row(Finding("G1c-process"), Maelstrom, "G1c-process"),
    row(Finding("G1c-realtime"), Maelstrom, "G1c-realtime"),
    row(Finding("G-single-item"), Maelstrom, "G-single-item"),
    row(Finding("G-single-item-process"), Maelstrom, "G-single-item-process"),
    row(Finding("G-single-item-realtime"), Maelstrom, "G-single-item-realtime"),
    row(Finding("G-nonadjacent-item"), Maelstrom, "G-nonadjacent-item"),
    row(Finding("G-nonadjacent-item-process"), Maelstrom, "G-nonadjacent-item-process"),
    row(Finding("G-nonadjacent-item-realtime"), Maelstrom, "G-nonadjacent-item-realtime"),
    row(Finding("G2-item"), Maelstrom, "G2-item"),
    row(Finding("G2-item-process"), Maelstrom, "G2-item-process"),
    row(Finding("G2-item-realtime"), Maelstrom, "G2-item-realtime"),
    row(Finding("PL-1-cycle-exists"), Maelstrom, "PL-1-cycle-exists"),
    row(Finding("strong-session-PL-1-cycle-exists"), Maelstrom, "strong-session-PL-1-cycle-exists"),
    row(Finding("strong-PL-1-cycle-exists"), Maelstrom, "strong-PL-1-cycle-exists"),
    row(Finding("PL-2-cycle-exists"), Maelstrom, "PL-2-cycle-exists"),
    row(Finding("strong-session-PL-2-cycle-exists"), Maelstrom, "strong-session-PL-2-cycle-exists"),
    row(Finding("strong-PL-2-cycle-exists"), Maelstrom, "strong-PL-2-cycle-exists"),
    row(Finding("PL-SI-cycle-exists"), Maelstrom, "PL-SI-cycle-exists"),
    row(
        Finding("strong-session-snapshot-isolation-cycle-exists"),
        Maelstrom,
        "strong session snapshot isolation cycle exists",
    ),
    row(
        Finding("strong-snapshot-isolation-cycle-exists"),
        Maelstrom,
        "strong snapshot isolation cycle exists",
    ),
    row(Finding("PL-2.99-cycle-exists"), Maelstrom, "PL-2.99-cycle-exists"),
    row(
        Finding("strong-session-serializable-cycle-exists"),
        Maelstrom,
        "strong session serializable cycle exists",
    ),
    row(Finding("PL-SS-cycle-exists"), Maelstrom, "PL-SS-cycle-exists"),
    // Linearizability.
    row(Finding("not-linearizable"), Maelstrom, "keys that are not linearizable"),
    row(Finding("undecided"), Maelstrom, "undecided keys"),
    row(Finding("false-errors"), Strict, "false errors"),
    row(Finding::MISSING_KEYS, Strict, "missing keys"),
    // Custom workloads.
    row(Finding("violation"), Workbench, "violations"),
    row(Finding("model-violation"), Workbench, "model violations"),
    row(Finding("unfinished-search"), Workbench, "an unfinished search for a linearization"),
    row(Finding::VACUOUS, Workbench, "nothing for the checker to judge"),
    row(Finding("checker-panic"), Workbench, "a panic in the workload's checker"),
];
