//! Describes what a cluster guarantees, and which guarantee a run has broken.

use clap::ValueEnum;
use world::checker::{Availability, Finding, Guarantee};
use world::record::membership::MembershipHistory;
use world::text::joined;
use world::workload::{ConflictWords, Results};

use crate::options::Options;
use crate::outcome::{Proof, RunOutcome};
use crate::run::FinishedRun;

/// The guarantees that are shown for a run without a violation, if its flags ask for them.
const LISTED: [Guarantee; 10] = [
    Guarantee::Workload,
    Guarantee::Staleness,
    Guarantee::Convergence,
    Guarantee::CommittedOffsets,
    Guarantee::Availability,
    Guarantee::Liveness,
    Guarantee::Reconfiguration,
    Guarantee::DiskOverhead,
    Guarantee::WriteFreeReads,
    Guarantee::Downtime,
];

/// Describes the guarantee that a run has broken. If the run broke none, lists every guarantee that was checked.
pub fn promise(options: &Options, run: &FinishedRun) -> String {
    if run.info.outcome == RunOutcome::Failed(Proof::EndedRun) {
        return "No node crashes, hangs or floods the network.".to_owned();
    }
    if let Some(conflict) = run.history.conflict().filter(|_| run.results.is_some()) {
        return ConflictWords::of(conflict).guarantee + ".";
    }

    let finding = run.results.as_ref().and_then(Results::deciding_finding);
    if let Some(broken) = finding.and_then(Finding::known).map(|known| known.guarantee) {
        let sentence = describe(broken, options, run).unwrap_or_else(|| match broken {
            Guarantee::Availability => "Enough requests succeed".to_owned(),
            _ => workload_guarantee(options),
        });
        return sentence + ".";
    }
    let sentences = LISTED.into_iter().filter_map(|guarantee| describe(guarantee, options, run));
    sentences.collect::<Vec<_>>().join(". ") + "."
}

/// The sentence for a guarantee, or `None` if the run's flags don't ask for it.
fn describe(guarantee: Guarantee, options: &Options, run: &FinishedRun) -> Option<String> {
    let (flags, checks) = (&options.workload_options, &options.checks);
    // A flag that the workload doesn't take has no effect.
    let takes = |flag| options.workload.flags().contains(&flag);
    match guarantee {
        Guarantee::Workload => Some(workload_guarantee(options)),
        Guarantee::Stated(sentence) => Some(sentence.into()),
        Guarantee::Staleness => flags.max_staleness.filter(|_| takes("max-staleness")).map(|millis| {
            format!(
                "A transaction reads its own writes, a node sees the other nodes' writes, and a written key has a value \
                 at every node within {millis} ms, excluding partitions"
            )
        }),
        Guarantee::Convergence => (flags.final_reads && takes("final-reads"))
            .then(|| "All nodes eventually agree, and no acknowledged write is lost".into()),
        Guarantee::CommittedOffsets => (flags.committed_offsets && takes("committed-offsets"))
            .then(|| "Committed offsets are remembered".into()),
        Guarantee::Availability => total_availability(options),
        Guarantee::Liveness => liveness(options),
        Guarantee::Reconfiguration => MembershipHistory::of(&run.history)
            .map(|_| "After the faults, a change of the members is acknowledged".into()),
        Guarantee::DiskOverhead => checks.max_disk_overhead
            .map(|bytes| format!("A disk holds at most twice the data and {bytes} bytes")),
        Guarantee::WriteFreeReads => checks.write_free_reads.then(|| "Reads need no disk writes".into()),
        Guarantee::Downtime => checks.max_downtime
            .map(|millis| format!("A minority with faulty links causes at most {millis} ms of downtime")),
    }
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

fn total_availability(options: &Options) -> Option<String> {
    let is_total = options.availability == Some(Availability::Total)
        || options.targets.max_failures == Some(0);
    let which = if options.targets.excuse_outages { " to a running node" } else { "" };
    is_total.then(|| format!("Every request{which} succeeds"))
}

fn liveness(options: &Options) -> Option<String> {
    let seconds = options.checks.liveness?.as_secs_f64();
    if options.checks.probe_one_node {
        return Some("After the faults, no node fails every request".to_owned());
    }
    Some(format!("After the faults, a connected majority answers within {seconds} s"))
}
