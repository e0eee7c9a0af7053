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
    /// Two claims (facts that nodes log for the workbench to compare) that give the same key different values.
    pub const CONFLICTING_CLAIMS: Finding = Finding("conflicting-claims");
    /// Targets that were not met.
    pub const MISSED_TARGETS: Finding = Finding("missed-targets");
    /// Some kind of operation, such as `cas`, never succeeded.
    pub const NEVER_OK: Finding = Finding("never-ok");
    /// After the faults ended, the nodes that the liveness check tested did not answer in time (`--liveness`).
    pub const NO_PROGRESS: Finding = Finding("no-progress");
    /// After the faults ended, the cluster did not acknowledge a membership change in time.
    pub const STALLED_RECONFIGURATION: Finding = Finding("stalled-reconfiguration");
    /// Too much time passed without a successful operation, although only a minority of the nodes had faulty links
    /// (`--max-downtime`).
    pub const DOWNTIME: Finding = Finding("downtime");
    /// A disk held too many bytes in addition to the clients' data (`--max-disk-overhead`).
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
}
