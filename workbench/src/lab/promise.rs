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

    let optional = optional_guarantees(options, run);
    let Some(FailureKind::Found(finding)) = run.results.as_ref().and_then(FailureKind::of) else {
        let mut sentences = vec![workload_guarantee(options)];
        sentences.extend(optional.into_iter().map(|guarantee| guarantee.sentence));
        return sentences.join(". ") + ".";
    };

    let broken = optional.into_iter().find(|guarantee| guarantee.findings.contains(&finding.0));
    let sentence = match broken {
        Some(guarantee) => guarantee.sentence,
        None => {
            general_guarantee(finding).map_or_else(|| workload_guarantee(options), String::from)
        }
    };
    sentence + "."
}

/// The guarantee that `finding` violates, if a run can have that finding and still meet its workload's guarantee.
fn general_guarantee(finding: Finding) -> Option<&'static str> {
    let sentence = match finding {
        Finding::NEVER_OK => "Each kind of operation succeeds at least once",
        Finding::NOT_SERVING => "After the faults, the nodes serve clients",
        Finding::OVERLOADED => "After the faults, every queue drains",
        Finding::FAILURES => "Enough requests succeed",
        Finding::MISSED_TARGETS => "The run meets its performance targets",
        Finding::MALFORMED_REPLIES => {
            "Each reply has the type and fields that the protocol requires"
        }
        Finding::ODD_READS => "A read returns only values that clients have sent",
        Finding("failed-final-reads") => "After the faults, every node answers a read",
        Finding("false-errors") => "Each error reply is true",
        Finding("never-sent") => "A poll returns only messages that clients have sent",
        Finding("stuck-consumer") => "Each consumer reaches the end of the log",
        Finding("altered-reply") => "Each reply matches its request",
        Finding("unwritten-value") => "A read returns only values that clients have written",
        _ => return None,
    };
    Some(sentence)
}

fn workload_guarantee(options: &Options) -> String {
    let Some(workload) = options.workload.built_in() else {
        return format!("The {} checker accepts the history", options.workload.name());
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

/// A guarantee that a flag adds to the workload's.
struct Guarantee {
    /// The names of the findings that violate it.
    findings: &'static [&'static str],
    sentence: String,
}

impl Guarantee {
    fn new(findings: &'static [&'static str], sentence: impl Into<String>) -> Guarantee {
        Guarantee { findings, sentence: sentence.into() }
    }
}

/// The extra guarantees that this run must meet.
fn optional_guarantees(options: &Options, run: &FinishedRun) -> Vec<Guarantee> {
    let mut guarantees = data_guarantees(options);
    guarantees.extend(progress_guarantees(options, run));
    guarantees.extend(steady_state_guarantees(options));
    guarantees
}

/// The guarantees of the workload's own flags. A flag that the workload doesn't take has no effect.
fn data_guarantees(options: &Options) -> Vec<Guarantee> {
    let flags = &options.workload_options;
    let taken = options.workload.flags();
    let mut guarantees = vec![];
    if let Some(millis) = flags.max_staleness
        && taken.contains(&"max-staleness")
    {
        let sentence = format!(
            "A transaction reads its own writes, a node sees the other nodes' writes, and a written key has a value \
             at every node within {millis} ms, excluding partitions"
        );
        guarantees.push(Guarantee::new(&["missing-write"], sentence));
    }
    if flags.final_reads && taken.contains(&"final-reads") {
        let sentence = "All nodes eventually agree, and no acknowledged write is lost";
        guarantees.push(Guarantee::new(&["diverged", "lost-write"], sentence));
    }
    if flags.committed_offsets && taken.contains(&"committed-offsets") {
        let sentence = "Committed offsets are remembered";
        guarantees.push(Guarantee::new(&["forgotten-commit", "made-up-commit"], sentence));
    }
    guarantees
}

fn progress_guarantees(options: &Options, run: &FinishedRun) -> Vec<Guarantee> {
    let mut guarantees = vec![];
    if options.availability == Some(Availability::Total) || options.targets.max_failures == Some(0)
    {
        let which = if options.targets.excuse_outages { " to a running node" } else { "" };
        let sentence = format!("Every request{which} succeeds");
        guarantees.push(Guarantee::new(&[Finding::FAILURES.0], sentence));
    }
    if let Some(limit) = options.checks.liveness {
        let sentence = if options.checks.probe_one_node {
            "After the faults, no node fails every request".to_owned()
        } else {
            let seconds = limit.as_secs_f64();
            format!("After the faults, a connected majority answers within {seconds} s")
        };
        guarantees.push(Guarantee::new(&[Finding::NO_PROGRESS.0], sentence));
    }
    if MembershipHistory::of(&run.history).is_some() {
        let sentence = "After the faults, a change of the members is acknowledged";
        guarantees.push(Guarantee::new(&[Finding::STALLED_RECONFIGURATION.0], sentence));
    }
    guarantees
}

fn steady_state_guarantees(options: &Options) -> Vec<Guarantee> {
    let mut guarantees = vec![];
    if let Some(bytes) = options.checks.max_disk_overhead {
        let sentence = format!("A disk holds at most twice the data and {bytes} bytes");
        guarantees.push(Guarantee::new(&[Finding::DISK_OVERHEAD.0], sentence));
    }
    if options.checks.write_free_reads {
        guarantees.push(Guarantee::new(&[Finding::WRITES_ON_READ.0], "Reads need no disk writes"));
    }
    if let Some(millis) = options.checks.max_downtime {
        let sentence =
            format!("A minority with faulty links causes at most {millis} ms of downtime");
        guarantees.push(Guarantee::new(&[Finding::DOWNTIME.0], sentence));
    }
    guarantees
}
