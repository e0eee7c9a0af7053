//! Names for the problems found in a run, whether or not they make the run invalid.

/// A kind of problem, identified by its name in `results.json`. The constants are common findings;
/// workloads define others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Finding(pub &'static str);

impl Finding {
    /// Values that were acknowledged or read, and later disappeared.
    pub const LOST: Finding = Finding("lost");
    /// Acknowledged values that were missing from a node's final read.
    pub const INCOMPLETE: Finding = Finding("incomplete");
    /// Reads that returned a duplicate, a value of the wrong type, or a value that no client sent.
    pub const ODD_READS: Finding = Finding("odd-reads");
    /// Keys are not linearizable only because reads found no value after a write.
    pub const MISSING_KEYS: Finding = Finding("missing-keys");
    /// Nodes logged conflicting claims: two different values for a key that must have only one value.
    pub const CONFLICTING_CLAIMS: Finding = Finding("conflicting-claims");
    /// The run exceeded a limit on its cost, such as `--max-msgs-per-op`.
    pub const MISSED_TARGETS: Finding = Finding("missed-targets");
    /// Some kind of operation, such as `cas`, never succeeded.
    pub const NEVER_OK: Finding = Finding("never-ok");
    /// After the faults ended, the cluster did not answer requests in time (`--liveness`).
    pub const NO_PROGRESS: Finding = Finding("no-progress");
    /// After the faults ended, some kind of operation didn't succeed, or a final client gave up (`--must-serve`).
    pub const NOT_SERVING: Finding = Finding("not-serving");
    /// The cluster answered so few of the planned operations that a valid run shows little.
    pub const RARELY_SERVED: Finding = Finding("rarely-served");
    /// A node's queue had not drained when the time for recovery was over (`--capacity`).
    pub const OVERLOADED: Finding = Finding("overloaded");
    /// A check had nothing to judge.
    pub const UNTESTED: Finding = Finding("untested");
    /// The workload's checker had nothing to judge.
    pub const VACUOUS: Finding = Finding("vacuous");
    /// After the faults ended, the cluster did not acknowledge a membership change in time.
    pub const STALLED_RECONFIGURATION: Finding = Finding("stalled-reconfiguration");
    /// The cluster was unavailable for too long, although a majority stayed connected (`--max-downtime`).
    pub const DOWNTIME: Finding = Finding("downtime");
    /// A node used too much disk space beyond the size of the clients' data (`--max-disk-overhead`).
    pub const DISK_OVERHEAD: Finding = Finding("disk-overhead");
    /// Reads caused nodes to write to their disks (`--write-free-reads`).
    pub const WRITES_ON_READ: Finding = Finding("writes-on-read");
    /// Operations that got an error or timed out.
    pub const FAILURES: Finding = Finding("failures");
    /// Replies with the wrong type or fields.
    pub const MALFORMED_REPLIES: Finding = Finding("malformed-replies");
    /// Lines on stdout that are not valid messages, or that name an unknown sender or receiver.
    pub const INVALID_OUTPUT: Finding = Finding("invalid-output");
    /// Replies that match no request. Late replies don't count.
    pub const UNEXPECTED_REPLIES: Finding = Finding("unexpected-replies");
    /// In a valid run, a node replied to a client that Maelstrom would have closed.
    pub const CLOSED_CLIENT: Finding = Finding("closed-client");
    /// A node's log has a panic or an uncaught exception.
    pub const PANICS: Finding = Finding("panics");
    /// A node could not deserialise the reply to an RPC.
    pub const UNREADABLE_REPLIES: Finding = Finding("unreadable-replies");
    /// A node could not convert a message, a claim or the value on its disk to or from JSON.
    pub const SERDE_ERRORS: Finding = Finding("serde-errors");
    /// A valid run didn't really test restarts: none of its kills could have revealed lost state.
    pub const UNTRIED_RESTARTS: Finding = Finding("untried-restarts");

    /// The finding's name in `results.json`.
    pub fn name(self) -> &'static str {
        self.0
    }
}
