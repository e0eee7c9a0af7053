//! Decides whether a run of real processes may have failed only because the machine was overloaded.
//!
//! A run is *delayed* if the workbench or a node could not execute for some time. The run's clock stops during a delay,
//! but the nodes' own clocks keep running. So even a correct node may time out on its peers, fail operations and send
//! retries. Availability, liveness and performance targets then can't be judged. Safety can still be judged: to a node,
//! a delay looks like a slow network, and a slow network never excuses a wrong result. A latency target can't even
//! be met, because latencies omit the time in which the run's clock was stopped, while other nodes kept working.
//!
//! A *backlog* is a worse kind of delay: the workbench falls behind in delivering messages, and the run's clock keeps
//! running. Clients time out, and values in queued messages appear to be lost, so nothing can be judged.
//!
//! Even a light load raises latencies, so a run that narrowly misses a latency target may get no verdict. For example,
//! suppose that the target is 400 ms, and that a thread waited for a processor 10% of the time. Load may then explain
//! a latency of 440 ms, but not a latency of 500 ms.

use runner::cluster::watchdog::Delay;
use rustix::io::Errno;
use rustix::process::Signal;
use world::checker::{Finding, Target, Verdict};
use world::error::{Error, Exit, FailureCause};
use world::workload::Results;

use crate::run::cannot_judge;

const STOPPED: &str = "The workbench or a node was stopped, or the machine is overloaded. That can cause timeouts and \
    retries, and distorts latencies. Run the test again when the machine is less busy.";

const BACKLOG: &str = "The nodes sent messages faster than the workbench could deliver them. That can cause timeouts, \
    and makes values seem lost. Send fewer messages, use fewer nodes, or run the test when the machine is less busy.";

/// Describes a delay with a phrase, such as `workbench was delayed by 1.5 s`, and a paragraph about its cause.
/// `busy_waiting` describes the nodes that have overloaded the machine themselves, if there are any.
pub fn describe(delay: Delay, busy_waiting: Option<&str>) -> (String, &str) {
    let delayed = format!("workbench was delayed by {:.1} s", delay.time.as_secs_f64());
    (delayed, if delay.is_backlog { BACKLOG } else { busy_waiting.unwrap_or(STOPPED) })
}

/// Whether the delay alone may have made the run invalid, or may have let it meet a latency target.
pub fn may_explain(delay: Delay, results: &Results) -> bool {
    if results.verdict == Verdict::Valid {
        return !delay.is_backlog && results.targets.iter().any(is_latency);
    }
    // The checker lists safety violations first. So if the first finding is about liveness, safety wasn't violated.
    let is_only_slow = matches!(
        results.guarantee_findings().first(),
        Some(
            &Finding::NO_PROGRESS
                | &Finding::NOT_SERVING
                | &Finding::OVERLOADED
                | &Finding::STALLED_RECONFIGURATION
                | &Finding::DOWNTIME
        )
    );
    let is_wrong = results.guarantee_verdict() == Verdict::Invalid && !is_only_slow;
    let is_conclusive = is_wrong && !delay.is_backlog;
    results.verdict == Verdict::Invalid && !is_conclusive
}

/// The error to report instead of a verdict, when `delay` may have caused that verdict.
pub fn withdrawn_verdict(delay: Delay, busy_waiting: Option<&str>) -> Error {
    let (delayed, cause) = describe(delay, busy_waiting);
    cannot_judge(&format!("the {delayed}"), cause)
}

/// If load may have caused `outcome`, returns an error to report instead.
/// `starved` measures the peak load: 0.1 means that, at worst, a thread waited for a processor 10% of the time.
pub(super) fn by_load(
    outcome: &Result<Results, Error>,
    delay: Option<Delay>,
    starved: f64,
    busy_waiting: Option<&str>,
) -> Option<Error> {
    match (outcome, delay) {
        (Ok(results), Some(delay)) => {
            let is_spoiled = results.verdict == Verdict::Unknown || may_explain(delay, results);
            is_spoiled.then(|| withdrawn_verdict(delay, busy_waiting))
        }
        (Ok(results), None) => is_barely_too_slow(results, starved).then(|| {
            let percent = starved * 100.0;
            cannot_judge(
                &format!("it waited for a processor {percent:.0}% of the time"),
                busy_waiting.unwrap_or(STOPPED),
            )
        }),
        // Load can explain only a timeout. A node that exits or sends a wrong reply has a bug under any load.
        (Err(Error::Node(failure)), Some(delay))
            if matches!(failure.cause, FailureCause::NoReply { .. }) =>
        {
            Some(withdrawn_verdict(delay, busy_waiting))
        }
        (Err(_), _) => None,
    }
}

/// Whether the run is invalid only because of latency targets, and load could explain each miss.
fn is_barely_too_slow(results: &Results, starved: f64) -> bool {
    let checks = [results.guarantee_verdict(), results.stats.verdict, results.availability.verdict];
    let mut missed = results.targets.iter().filter(|target| target.verdict() == Verdict::Invalid);
    results.verdict == Verdict::Invalid
        && !checks.contains(&Verdict::Invalid)
        && missed.all(|target| is_met_without_waiting(target, starved))
}

fn is_latency(target: &Target) -> bool {
    target.name.ends_with("latency")
}

fn is_met_without_waiting(target: &Target, starved: f64) -> bool {
    let latency = target.measured.filter(|_| is_latency(target));
    latency.is_some_and(|latency| latency * (1.0 - starved) <= target.limit)
}

/// Whether `error` may mean that the system ran out of files, processes or memory.
pub(super) fn is_shortage(error: &Error) -> bool {
    match error {
        Error::System { source, .. } => matches!(
            Errno::from_io_error(source),
            Some(Errno::MFILE | Errno::NFILE | Errno::AGAIN | Errno::NOMEM)
        ),
        // The kernel sends SIGKILL to a process when memory runs out.
        Error::Node(failure) => failure.exit() == Some(&Exit::Signal(Signal::KILL.as_raw())),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_a_processor_explains_only_a_latency_that_is_slightly_too_high() {
        let missed =
            |name, measured| Target { name, unit: "", limit: 400.0, measured: Some(measured) };
        assert!(is_met_without_waiting(&missed("median-latency", 440.0), 0.1));
        assert!(!is_met_without_waiting(&missed("median-latency", 500.0), 0.1));
        assert!(!is_met_without_waiting(&missed("max-latency", 401.0), 0.0));
        assert!(!is_met_without_waiting(&missed("server-msgs-per-op", 401.0), 0.9));
    }
}
