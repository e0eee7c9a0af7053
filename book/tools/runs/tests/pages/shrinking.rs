//! Every mutation whose run fails shrinks to a handful of operations.

use book_runs::mutations::ALL;
use workbench::shrink::{Effort, shrink};
use workbench::sweep::judge_seed;
use world::checker::Verdict;

use crate::make;

/// Mutations that fail only in large runs. Some IDs need many operations to collide, and which messages
/// are lost depends on how many were sent before. An overload needs more than a second of work.
const NEED_MANY: [&str; 7] = [
    "ids-no-separator",
    "ids-random-32-bits",
    "restart-blocks",
    "counter-retries-timeouts",
    "log-retries-all",
    "eager-retries",
    "overload-large-window",
];

/// How many seeds are tried until one fails.
const SEEDS: u64 = 10;

#[test]
#[ignore = "takes minutes: `.ci/run full` runs it"]
fn every_failing_mutation_shrinks_to_at_most_four_operations() {
    let mut shrunk = 0;
    // A scenario is small already.
    let seeded = ALL.iter().filter(|mutation| !mutation.run.contains("SCENARIO="));
    for mutation in seeded.filter(|mutation| !NEED_MANY.contains(&mutation.name)) {
        let make = make(mutation.run);
        let program = (mutation.program)();
        // Fewer operations show the same, and sooner.
        let mut options = make.options(mutation.stage);
        options.rate = options.rate.min(100.0);
        // A run without a verdict takes long, and with another seed it does as well.
        let mut judged =
            (1..=SEEDS).map(|seed| (seed, judge_seed(&program, &options, seed).verdict));
        let decisive = judged.find(|(_, verdict)| *verdict != Some(Verdict::Valid));
        let Some((seed, Some(Verdict::Invalid))) = decisive else { continue };
        let small = shrink(Effort::Full, &program, &options, seed, |_| true)
            .unwrap_or_else(|error| panic!("{}, seed {seed}: {error}", mutation.name));
        let (operations, size) = (small.case.operations().len(), small.case.size());
        assert!(operations <= 4, "{}, seed {seed}: {size}", mutation.name);
        shrunk += 1;
    }
    assert!(shrunk >= 10, "only {shrunk} of {} fail", ALL.len());
}
