//! What a cluster has promised, in words.

use clap::ValueEnum;
use world::checker::Availability;
use world::text::joined;

use crate::options::Options;

/// What must hold in a run with these options, in a few sentences.
pub fn promise(options: &Options) -> String {
    let Options { workload, workload_options: flags, .. } = options;
    let takes = |flag| workload.flags().contains(&flag);
    let mut sentences = vec![];
    if takes("consistency-models") {
        let models = flags.consistency_models().into_iter().map(|model| model.name());
        sentences.push(format!("Transactions are {}", joined(models, "and")));
    } else if let Some(value) = workload.to_possible_value() {
        sentences.extend(value.get_help().map(ToString::to_string));
    }
    if let Some(millis) = flags.max_staleness.filter(|_| takes("max-staleness")) {
        sentences.push(format!(
            "A written key has a value at every node within {millis} ms, excluding partitions"
        ));
    }
    if flags.final_reads && takes("final-reads") {
        sentences.push("All nodes eventually agree".into());
    }
    if flags.committed_offsets && takes("committed-offsets") {
        sentences.push("Committed offsets are remembered".into());
    }
    if options.availability == Some(Availability::Total) || options.targets.max_failures == Some(0)
    {
        let which = if options.targets.excuse_outages { " to a running node" } else { "" };
        sentences.push(format!("Every request{which} succeeds"));
    }
    if let Some(limit) = options.added().liveness {
        let seconds = limit.as_secs_f64();
        sentences
            .push(format!("After the faults, a connected majority answers within {seconds} s"));
    }
    sentences.join(". ") + "."
}
