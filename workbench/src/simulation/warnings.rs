//! The warnings that are printed with a verdict if the server makes the simulation unreliable.

use std::collections::BTreeSet;

use runner::cluster::log_line;
use runner::cluster::tasks::Program;
use runner::system::{Use, is_intercepted};
use workbench_make::latest_failure::{debugging_advice, debugging_advice_at};
use world::error::{Incident, IncidentKind};
use world::record::invalid_output::{InvalidLine, InvalidOutputOf};

use super::caveat::Caveat;
use crate::options::Options;
use crate::output::logged_error::LoggedError;
use crate::output::rows::Rows;
use crate::output::run_info::RunInfo;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::summary::panic_entry;
use crate::run::rejections::Rejections;

pub(super) const THREAD: &str = "\
    A node started a thread (std::thread or spawn_blocking). Threads run in real time, and a simulation does not \
    wait for them, pause them or kill them. Use node.spawn and tokio::time::sleep.";
pub(super) const FILE: &str = "\
    A node wrote to a file (std::fs). Files are not simulated: all nodes and runs share them, and a kill loses no \
    unsynced write. New files in the working directory are removed afterwards. Use node.disk(), or node.log for a \
    log.";
pub(super) const PROCESS_ID: &str = "\
    A node called std::process::id. Process IDs are not simulated: all nodes share one, which a restart does not \
    change. Use node.id() with node.random_range or a counter on node.disk().";
const OWN_PROCESS_ID: &str = "A node called std::process::id, so this seed gives a different run each time. Use \
                              node.random_range instead.";
const STDERR: &str = "A task from tokio::spawn wrote to stderr. In a run without kills, pauses or clock faults, such a \
                      task belongs to no node, so the text reaches no log: a single run prints it, and a sweep \
                      discards it. Use node.spawn or node.log.";
const STDOUT: &str = "A node printed to stdout, as println! does. A real node's stdout carries its messages, so \
                      Maelstrom stops at any other text. Use eprintln! or node.log, and read the lines in the run's \
                      report, or in its node-logs/ folder.";
const STRAY_PANIC: &str = "A task from tokio::spawn panicked, and its node continued without it. A single run prints the \
                           panic. Use node.spawn, which logs it with the node's name.";
pub(super) const STRAY_TASK: &str = "\
    A task from tokio::spawn read the wall clock. The simulation cannot tell which node such a task belongs to, so \
    it saw the true time. Use node.spawn.";
const SERVICE: &str = "A node called a service, such as lin-kv. Services never crash and are never partitioned, so \
                       relying on one avoids the problem of consensus.";

/// Warns if the nodes used something that isn't simulated, such as threads or files. Then adds a warning for each
/// [`Caveat`] that those warnings don't already explain.
pub fn warnings(program: &Program, caveats: &[Caveat]) -> Vec<String> {
    let uses = |used| program.has_used(used);
    let differs = caveats.iter().any(|caveat| matches!(caveat, Caveat::OtherRun(_)));
    let causes = [
        (uses(Use::Thread), THREAD),
        (uses(Use::File), FILE),
        (uses(Use::ProcessId) && !uses(Use::OwnProcess), PROCESS_ID),
        (uses(Use::ProcessId) && uses(Use::OwnProcess) && differs, OWN_PROCESS_ID),
    ];
    let has_cause = causes.iter().any(|(applies, _)| *applies);
    let others = [
        (uses(Use::WallClockInStrayTask), STRAY_TASK),
        (uses(Use::Stderr), STDERR),
        (uses(Use::Stdout), STDOUT),
        (uses(Use::StrayPanic), STRAY_PANIC),
    ];
    let named = causes.into_iter().chain(others).filter(|(applies, _)| *applies);
    let shared_static = || program.own_static().filter(|_| !uses(Use::OwnProcess));
    let unexplained = caveats.iter().filter_map(|caveat| match caveat {
        Caveat::Thread if uses(Use::Thread) => None,
        // A write to a file blocks the thread whenever the disk is busy.
        Caveat::Blocked if uses(Use::File) => None,
        Caveat::OtherRun(_) if has_cause => None,
        Caveat::OtherRun(_) if shared_static().is_some() => {
            let variable = shared_static()?;
            Some(format!("{caveat} All nodes and runs share {variable}."))
        }
        _ => Some(caveat.to_string()),
    });
    named.map(|(_, text)| text.to_owned()).chain(unexplained).collect()
}

/// Wraps the `warnings`, and omits those that an `error` has already given as its advice.
pub(crate) fn not_in_error(warnings: &[String], error: Option<&str>) -> Vec<String> {
    let wrapped = warnings.iter().map(|warning| world::text::wrap("", "", warning));
    wrapped.filter(|text| !error.is_some_and(|error| error.contains(text.trim_end()))).collect()
}

/// The rows of a summary about what went wrong inside the nodes without changing the verdict. `panics` are the panics in
/// the nodes' logs. Only the first node with each kind of problem is quoted. Each line of code that panics is one kind.
pub(crate) fn unnoticed_mistakes(
    info: &RunInfo,
    panics: &[LoggedError],
    rejections: &Rejections,
) -> [String; 3] {
    let mut invalid = Rows::default();
    if let Some(InvalidOutputOf { node, first, .. }) = info.invalid_output.first()
        && let Some(InvalidLine { reason, line, .. }) = first.first()
    {
        invalid.add("Invalid output", format!("{node}: {reason}"));
        invalid.add("", format!("  {line}"));
    }
    let mut locations = BTreeSet::new();
    let mut panics = panics.to_vec();
    panics.retain(|panic| {
        locations
            .insert(log_line::panicked(&panic.message).map(|(_, location)| location.to_owned()))
    });
    [invalid.to_string(), panic_entry(&panics), rejections.rows()]
}

/// If the run has stalled or run away, a line with the `make debug` that stops there. `command` reproduces the run.
pub(crate) fn runaway_advice(outcome: &SeedOutcome, command: &str) -> String {
    advice_for_incident(outcome.incident.as_ref(), command)
}

/// Like [`runaway_advice`], for the incident that has ended a single run.
pub(crate) fn advice_for_incident(incident: Option<&Incident>, command: &str) -> String {
    match incident {
        Some(Incident { kind: IncidentKind::Runaway, node: Some(node), at: Some(at) }) => {
            debugging_advice_at(command, &format!("{node}@{:.3}", at.seconds()))
        }
        Some(Incident { kind: IncidentKind::Runaway, .. }) => debugging_advice(command),
        _ => String::new(),
    }
}

/// The remark to print if a node has called a service, such as `lin-kv`, in a test of consensus.
///
/// We assume that a run with a liveness check tests consensus. The exception is a run that might test atomic commit: it
/// may use services, so this function returns `None` for it. `--max-service-bytes` allows services too.
pub fn remark_on_service_call(options: &Options) -> Option<String> {
    let may_be_atomic_commit = options.targets.excuse_outages || options.scenario.is_some();
    let is_about_consensus = options.churn || !may_be_atomic_commit;
    let liveness = options.checks.liveness.filter(|_| options.checks.max_service_bytes.is_none());
    liveness.filter(|_| is_about_consensus).map(|_| SERVICE.to_owned())
}

/// A hint for a failing run, if this platform can't simulate `std`'s clocks. On such a platform, a timeout that a node
/// measures with those clocks may never expire.
pub(crate) fn real_clock_hint() -> Option<String> {
    const HINT: &str = "On this system, std::time::Instant and SystemTime show the real clock, which hardly advances \
                        during a simulation. If your server measures time with them, use tokio::time::Instant.";
    (!is_intercepted()).then(|| world::text::wrap("", "", HINT))
}

/// Suggests adding clock faults if nodes read the wall clock in a run without such faults.
pub fn clock_hint(program: &Program, options: &Options) -> Option<String> {
    let applies = program.has_used(Use::WallClock)
        && options.scenario.is_none()
        && options.clock_skew().is_none()
        && !options.has_clock_faults();
    applies.then(|| {
        let flag = options.flag_for_clock_faults();
        format!(
            "A node read the wall clock, which was always correct here. Try wrong clocks: {flag}"
        )
    })
}
