//! Describes what a cluster guarantees, and which guarantee a run has broken.

use clap::ValueEnum;
use world::checker::{Availability, Finding};
use world::record::membership::MembershipHistory;
use world::text::joined;

use super::conflict::ConflictWords;
use crate::options::Options;
use crate::output::run_info::RunOutcome;
use crate::run::FinishedRun;
use crate::shrink::FailureKind;

/// Describes the guarantee that a run has broken. If the run broke none, lists every guarantee that was checked.
pub fn promise(options: &Options, run: &FinishedRun) -> String {
    if let RunOutcome::NoVerdict(_) = run.info.outcome {
        return "No node crashes, hangs or floods the network.".to_owned();
    }
    if let Some(conflict) = run.history.conflict() {
        return ConflictWords::of(conflict).guarantee + ".";
    }
    let (workload, optional) = (workload_guarantee(options), optional_guarantees(options, run));
    let Some(FailureKind::Found(finding)) = run.results.as_ref().and_then(FailureKind::of) else {
        let optional = optional.into_iter().map(|(_, sentence)| sentence);
        let sentences = [workload].into_iter().chain(optional);
        return sentences.collect::<Vec<_>>().join(". ") + ".";
    };
    let broken = match optional.into_iter().find(|(findings, _)| findings.contains(&finding.0)) {
        Some((_, sentence)) => sentence,
        None => match finding {
            Finding::NEVER_OK => "Each kind of operation succeeds at least once".to_owned(),
            Finding::NOT_SERVING => "After the faults, the nodes serve clients".to_owned(),
            Finding::OVERLOADED => "After the faults, every queue drains".to_owned(),
            Finding::FAILURES => "Enough requests succeed".to_owned(),
            Finding::MISSED_TARGETS => "The run meets its performance targets".to_owned(),
            Finding("altered-reply") => "Each reply matches its request".to_owned(),
            _ => workload,
        },
    };
    broken + "."
}

fn workload_guarantee(options: &Options) -> String {
    let Some(workload) = options.built_in_workload() else {
        return format!("The {} checker accepts the history", options.workload().name());
    };
    let flags = &options.workload_options;
    if workload.flags().contains(&"consistency-models") {
        let models = flags
            .consistency_models()
            .into_iter()
            .map(|model| model.name().replace("serializable", "serializability").replace('-', " "));
        return format!("Transactions satisfy {}", joined(models, "and"));
    }
    let value = workload.to_possible_value();
    value.and_then(|value| value.get_help().map(ToString::to_string)).unwrap_or_default()
}

/// The extra guarantees that this run must meet. Each description is paired with the findings that violate it.
fn optional_guarantees(
    options: &Options,
    run: &FinishedRun,
) -> Vec<(&'static [&'static str], String)> {
    let (workload, flags) = (options.workload(), &options.workload_options);
    let takes = |flag| workload.flags().contains(&flag);
    let mut guarantees: Vec<(&[&str], String)> = vec![];
    if let Some(millis) = flags.max_staleness.filter(|_| takes("max-staleness")) {
        let sentence = format!(
            "A written key has a value at every node within {millis} ms, excluding partitions"
        );
        guarantees.push((&["missing-write"], sentence));
    }
    if flags.final_reads && takes("final-reads") {
        let sentence = "All nodes eventually agree, and no acknowledged write is lost";
        guarantees.push((&["diverged", "lost-write"], sentence.into()));
    }
    if flags.committed_offsets && takes("committed-offsets") {
        let sentence = "Committed offsets are remembered";
        guarantees.push((&["forgotten-commit", "made-up-commit"], sentence.into()));
    }
    if options.availability == Some(Availability::Total) || options.targets.max_failures == Some(0)
    {
        let which = if options.targets.excuse_outages { " to a running node" } else { "" };
        guarantees.push((&[Finding::FAILURES.0], format!("Every request{which} succeeds")));
    }
    if let Some(limit) = options.added().liveness {
        let seconds = limit.as_secs_f64();
        let sentence = match options.added().probe_one_node {
            true => "After the faults, no node fails every request".to_owned(),
            false => format!("After the faults, a connected majority answers within {seconds} s"),
        };
        guarantees.push((&[Finding::NO_PROGRESS.0], sentence));
    }
    if MembershipHistory::of(&run.history).is_some() {
        let sentence = "After the faults, a change of the members is acknowledged";
        guarantees.push((&[Finding::STALLED_RECONFIGURATION.0], sentence.into()));
    }
    if let Some(bytes) = options.added().max_disk_overhead {
        let sentence = format!("A disk holds at most twice the data and {bytes} bytes");
        guarantees.push((&[Finding::DISK_OVERHEAD.0], sentence));
    }
    if options.added().write_free_reads {
        guarantees.push((&[Finding::WRITES_ON_READ.0], "Reads need no disk writes".into()));
    }
    if let Some(millis) = options.added().max_downtime {
        let sentence =
            format!("A minority with faulty links causes at most {millis} ms of downtime");
        guarantees.push((&[Finding::DOWNTIME.0], sentence));
    }
    guarantees
}
