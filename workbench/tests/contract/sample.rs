//! Three samples of the test matrix, which takes about ten processor hours. A sample is a set of indices of cases.

use std::collections::BTreeSet;

use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use crate::matrix::{COMMANDS, Case, Command, HOSTS, Host, VARIATIONS, Variation};
use crate::subjects::SUBJECTS;

/// Covers all [`Case::pairs`].
pub fn pairwise(cases: &[Case]) -> BTreeSet<usize> {
    cover(cases, |index| cases[index].pairs())
}

/// A part of the `pairwise` sample that covers each subject, command, host and variation. It omits the book's stages,
/// whose runs are long.
pub fn small(cases: &[Case], pairwise: &BTreeSet<usize>) -> BTreeSet<usize> {
    cover(cases, |index| match pairwise.contains(&index) && cases[index].subject.stage.is_none() {
        true => cases[index].values().into_iter().enumerate().collect(),
        false => vec![],
    })
}

/// How many cases with real processes the `nightly` sample has.
const NIGHTLY_REAL_CASES: usize = 60;

/// Every simulated case, and some real cases that `seed` chooses.
pub fn nightly(cases: &[Case], seed: u64) -> BTreeSet<usize> {
    let (simulated, mut real): (Vec<_>, Vec<_>) =
        (0..cases.len()).partition(|index| cases[*index].host == Host::Simulated);
    real.shuffle(&mut StdRng::seed_from_u64(seed));
    real.into_iter().take(NIGHTLY_REAL_CASES).chain(simulated).collect()
}

/// Some cases that together have every feature. Repeatedly takes the case that adds the most features for its cost.
fn cover<F: Ord>(cases: &[Case], features_of: impl Fn(usize) -> Vec<F>) -> BTreeSet<usize> {
    let features: Vec<_> = (0..cases.len()).map(features_of).collect();
    let all: Vec<_> = features.iter().flatten().collect::<BTreeSet<_>>().into_iter().collect();
    let number = |feature| all.binary_search(&feature).expect("one of all features");
    let features: Vec<Vec<usize>> =
        features.iter().map(|of| of.iter().map(number).collect()).collect();
    let (mut is_covered, mut sample) = (vec![false; all.len()], BTreeSet::new());
    // Shuffle to break ties, which would otherwise all favour the same subject.
    let mut order: Vec<usize> = (0..cases.len()).collect();
    order.shuffle(&mut StdRng::seed_from_u64(1));
    while is_covered.contains(&false) {
        let gain = |index: &usize| {
            let new = features[*index].iter().filter(|feature| !is_covered[**feature]).count();
            new * MAX_COST / cases[*index].cost()
        };
        let best = order.iter().copied().max_by_key(gain).expect("a case");
        features[best].iter().for_each(|feature| is_covered[*feature] = true);
        sample.insert(best);
    }
    sample
}

impl Case {
    /// The pairs of values that this case covers, each with the indices of its two dimensions.
    fn pairs(&self) -> Vec<(usize, usize, String)> {
        // A stage's runs are long, so sample only the plain run, which also tests `make shrink`.
        let is_plain_run = (self.command, self.host, self.variation)
            == (Command::Run, Host::Simulated, Variation::Fixed);
        if self.subject.stage.is_some() && !is_plain_run {
            return vec![];
        }
        let values = self.values();
        let dimensions = (0..4).flat_map(|second| (0..second).map(move |first| (first, second)));
        let required =
            dimensions.filter(|&(first, second)| first > 0 || self.is_sampled_with(second));
        required.map(|(i, j)| (i, j, format!("{} {}", values[i], values[j]))).collect()
    }

    /// Whether the sample must pair the subject with this case's value in `dimension`. There are many subjects, so each
    /// gets the first value of a dimension, and every other one of the rest. Neighbouring subjects get opposite halves.
    fn is_sampled_with(&self, dimension: usize) -> bool {
        let subject = SUBJECTS.iter().position(|subject| subject.name == self.subject.name);
        let value = match dimension {
            1 => COMMANDS.iter().position(|command| *command == self.command),
            2 => HOSTS.iter().position(|host| *host == self.host),
            _ => VARIATIONS.iter().position(|variation| *variation == self.variation),
        };
        subject.zip(value).is_some_and(|(subject, value)| value == 0 || (subject + value) % 2 == 0)
    }

    /// Roughly how long the case takes. Real processes are slow, especially in a search.
    fn cost(&self) -> usize {
        let is_quick = ["echo", "unique-ids", "lin-kv"].contains(&self.subject.workload)
            && !self.subject.flags.contains("--liveness")
            && self.variation != Variation::Churn;
        match (self.host, self.command) {
            (Host::Simulated, _) => 1,
            (_, Command::Run) => 4,
            _ if is_quick => 16,
            _ => MAX_COST,
        }
    }
}

const MAX_COST: usize = 128;
