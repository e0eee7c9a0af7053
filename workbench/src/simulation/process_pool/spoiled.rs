//! Whether load, and not the nodes, may have made a run of real processes fail.
//!
//! The run's clock discounts the time in which the workbench or a node could not run, but the nodes' own clocks don't.
//! After a long delay, a correct node may have timed out on its peers, failed some operations and sent retries. So
//! availability and targets can't be held against it. The workload's own check still counts: to a node, a delay looks
//! like a slow network, and that never excuses a wrong result.
//!
//! A backlog is worse, because it isn't discounted. Clients time out, and values seem lost that are only waiting in the
//! workbench, so nothing can be held against the nodes.

use std::io;

use runner::cluster::watchdog::Delay;
use rustix::io::Errno;
use world::checker::Verdict;
use world::error::Error;
use world::text::wrap;
use world::workload::Results;

const STOPPED: &str = "The workbench or a node was stopped, or the machine is overloaded. That can cause timeouts and \
    retries, and distorts latencies. Run the test again when the machine is less busy.";

const BACKLOG: &str = "The nodes sent messages faster than the workbench could deliver them. That can cause timeouts, \
    and makes values seem lost. Send fewer messages, use fewer nodes, or run the test when the machine is less busy.";

/// A run may miss a target if a thread waits for a processor for this fraction of the time, without any delay.
const CONTENDED: f64 = 0.2;

/// What happened, as in `workbench was delayed by 1.5 s`, and a paragraph about the cause.
pub fn describe(delay: Delay) -> (String, &'static str) {
    let delayed = format!("workbench was delayed by {:.1} s", delay.time.as_secs_f64());
    (delayed, if delay.is_backlog { BACKLOG } else { STOPPED })
}

/// Whether the delay alone may have made the run invalid.
pub fn may_explain(delay: Delay, results: &Results) -> bool {
    let is_conclusive = !delay.is_backlog && results.workload.verdict() == Verdict::Invalid;
    results.verdict == Verdict::Invalid && !is_conclusive
}

/// The error that replaces the verdict of such a run.
pub fn withdrawn_verdict(delay: Delay) -> Error {
    let (delayed, cause) = describe(delay);
    let why = format!("the {delayed}\n\n{}", wrap("", "", cause).trim_end());
    Error::System { doing: "judge the run".into(), source: io::Error::other(why) }
}

/// Why the outcome does not count, if a delay may have caused it. A node that exits has a bug in any case.
pub(super) fn by_delay(outcome: &Result<Results, Error>, delay: Option<Delay>) -> Option<Error> {
    let delay = delay?;
    let is_spoiled = match outcome {
        Ok(results) => results.verdict == Verdict::Unknown || may_explain(delay, results),
        Err(Error::Node { what, .. }) => what.starts_with("did not answer"),
        Err(_) => false,
    };
    is_spoiled.then(|| withdrawn_verdict(delay))
}

/// Whether the outcome may be different with fewer runs beside this one, although it was not delayed. `starved` is the
/// highest fraction of a window in which one of its threads waited for a processor.
pub(super) fn by_neighbours(outcome: &Result<Results, Error>, starved: f64) -> bool {
    match outcome {
        Ok(results) => {
            let misses_target =
                results.targets.iter().any(|target| target.verdict() == Verdict::Invalid);
            misses_target && results.workload.verdict() != Verdict::Invalid && starved >= CONTENDED
        }
        // The kernel kills a process with this signal when memory runs out.
        Err(Error::Node { what, .. }) => what.starts_with("was killed by signal 9"),
        Err(error) => is_shortage(error),
    }
}

/// Whether the system had no more files, processes or memory.
pub(super) fn is_shortage(error: &Error) -> bool {
    let Error::System { source, .. } = error else { return false };
    let errno = Errno::from_io_error(source);
    matches!(errno, Some(Errno::MFILE | Errno::NFILE | Errno::AGAIN | Errno::NOMEM))
}
