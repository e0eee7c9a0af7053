//! Generates the *candidates* for a round of parallel runs: simpler versions of the best (smallest) failing case.
//!
//! Most candidates come from a *dry run* of a shrinking pass. A dry run records the cases that the pass tries, without
//! running them. It pretends that no case fails, so the pass continues through all its cases.
//!
//! Other candidates are [`guesses`] based on the failure's explanation, or combine edits that worked in the last round.

use std::cmp::Reverse;

use world::checker::Verdict;
use world::network::delays::Delay;
use world::network::faults::MessageFaults;
use world::record::classification::{Purpose, operations_for};
use world::record::serving_probes::has_judged_probes;

use super::guesses;
use super::rank::{MARGIN, has_concurrent_operations, is_simpler};
use crate::run::FinishedRun;
use crate::shrink::MAX_RUNS;
use crate::shrink::case::Case;
use crate::shrink::evidence::{clues, failure_time, message_faults};
use crate::shrink::failure::FailureKind;
use crate::shrink::judge::{Attempt, Judge};
use crate::shrink::passes::Pass;
use crate::shrink::search::{Search, invocations};

/// A dry run stops once its cases have this many steps in total.
const MAX_STEPS: usize = 100_000;

/// Some passes repeat a candidate with many seeds. Real runs are slow, so seeds above this number are skipped.
const MAX_OTHER_SEED: u64 = 2;

/// The guesses are based on at most this many of the run's violations.
const MAX_CLUES: usize = 3;

/// The lists of candidates are merged round-robin. A promising list, such as the guesses, contributes this many
/// candidates per turn. Every other list contributes one candidate.
const PROMISING: usize = 5;

#[derive(Clone)]
pub struct Candidate {
    pub case: Case,
    /// The edit that produced the case, if it came from a pass.
    pub edit: Option<Edit>,
}

/// A simplification that can be applied to any case: run `pass` on that case, and take the candidate at `index`.
#[derive(Clone, Copy)]
pub struct Edit {
    pass: Pass<DryRun>,
    index: usize,
}

/// A judge that collects cases without running them.
#[derive(Default)]
struct DryRun {
    cases: Vec<Case>,
    steps: usize,
}

impl Judge for DryRun {
    fn may_continue(&mut self, _best: &Case, _failure: FailureKind, _runs: usize) -> bool {
        self.steps < MAX_STEPS
    }

    fn attempt(&mut self, case: &Case, _delays: &[Delay]) -> Attempt {
        self.steps += case.scenario.steps.len();
        self.cases.push(case.clone());
        Attempt::Passed(Verdict::Valid)
    }
}

/// The source of a round's candidates: a failing case, and a run in which it failed.
pub struct Candidates<'a> {
    search: Search<DryRun>,
    run: &'a FinishedRun<'a>,
}

impl<'a> Candidates<'a> {
    pub fn new(case: &Case, failure: FailureKind, run: &'a FinishedRun<'a>) -> Candidates<'a> {
        let first_probe = operations_for(&run.history, &[Purpose::ServingProbe])
            .next()
            .filter(|_| has_judged_probes(&run.history));
        let needs_probes = !failure.is_after_faults()
            && first_probe.is_some_and(|(_, probe, _)| failure_time(run) >= Some(probe.time));
        let fewer_checks = case.with_fewer_checks(failure, &run.history).filter(|_| !needs_probes);
        let case = fewer_checks.unwrap_or_else(|| case.clone());
        let mut search = Search::new(DryRun::default(), case.demanding_only(failure), failure);
        search.invocations = invocations(&run.history);
        Candidates { search, run }
    }

    /// Removes the steps after the time of the failure. Returns the shortened case, followed by the candidates derived
    /// from it. Returns an empty list if the case can't be shortened in this way.
    pub fn cut_at_failure(&self) -> Vec<Candidate> {
        let (base, failure) = (&self.search.best, self.search.failure);
        let Some(end) = failure_time(self.run).filter(|_| !failure.is_after_faults()) else {
            return vec![];
        };
        let cut = base.filtered(|step| step.at <= end + MARGIN).renumbered().with_default_ends();
        if cut.scenario.steps.len() == base.scenario.steps.len() || self.search.is_pointless(&cut) {
            return vec![];
        }
        let simpler = Candidates::new(&cut, failure, self.run).all(&[]);
        // Discard the edits. They were made for `cut`, so their indexes would be wrong for the best case.
        let cases = [cut].into_iter().chain(simpler.into_iter().map(|new| new.case));
        cases.map(|case| Candidate { case, edit: None }).collect()
    }

    /// All candidates. `edits` are the simplifications that worked in the last round.
    ///
    /// A round may run only the first few candidates, so the list alternates between the different kinds.
    pub fn all(&self, edits: &[Edit]) -> Vec<Candidate> {
        let base = &self.search.best;
        let mut passes: Vec<Pass<DryRun>> = vec![
            Search::pin_operations,
            Search::drop_kinds_of_faults,
            Search::try_single_nodes,
            Search::drop_whole_nodes,
        ];
        if self.search.is_long() {
            passes.extend([
                Search::drop_spans,
                Search::simplify_conditions,
                Search::simplify_times,
            ]);
        } else {
            passes.extend(Search::REFINEMENTS.into_iter().chain(Search::FINISHING));
        }
        let faults = message_faults(self.run);
        let (combined, guessed) = (self.combined(edits), self.guessed(&faults));
        let mut reshaped = guesses::smaller_clusters(base);
        reshaped.push(base.with_faults_by_name(faults));
        let fewer = self.list(base, |search| search.drop_operations_within(MAX_RUNS).map(drop));
        let promising = [combined, guessed, reshaped, fewer];
        let promising = promising.map(|cases| (PROMISING, self.admissible(cases)));
        let others = passes.into_iter().map(|pass| (1, self.of_pass(base, pass)));
        let mut all = interleave(promising.into_iter().chain(others).collect());
        all.retain(|new| !self.narrows_race(&new.case));
        all
    }

    /// Variants of the case that depend less on timing, and so may fail more reliably.
    pub fn steadier(&self) -> Vec<Candidate> {
        self.admissible(guesses::steadier(&self.search.best))
    }

    fn list(&self, case: &Case, pass: Pass<DryRun>) -> Vec<Case> {
        let mut search = Search::new(DryRun::default(), case.clone(), self.search.failure);
        search.invocations.clone_from(&self.search.invocations);
        // Ignore the error of a dry run that reached `MAX_STEPS`, because a partial list is still useful.
        let _ = pass(&mut search);
        search.judge.cases
    }

    /// Whether `new` removes the network latency but still has concurrent operations. A race between those operations
    /// would then depend on microseconds, so it might reproduce only on this machine.
    fn narrows_race(&self, new: &Case) -> bool {
        let has_latency = |case: &Case| !case.options.network.latency.is_zero();
        self.uses_network()
            && has_latency(&self.search.best)
            && !has_latency(new)
            && has_concurrent_operations(new)
    }

    /// Whether servers sent any messages. If they sent none, latency makes no difference.
    fn uses_network(&self) -> bool {
        self.run.info.traffic.servers.sent > 0
    }

    /// The candidates of a pass. Candidates that change the seed come last.
    fn of_pass(&self, case: &Case, pass: Pass<DryRun>) -> Vec<Candidate> {
        let listed = self.list(case, pass).into_iter().enumerate();
        let listed =
            listed.map(|(index, case)| Candidate { case, edit: Some(Edit { pass, index }) });
        let (mut same, other): (Vec<_>, Vec<_>) =
            listed.partition(|new| new.case.seed == case.seed);
        same.extend(other.into_iter().filter(|new| new.case.seed <= MAX_OTHER_SEED));
        same
    }

    /// Applies the edits to the best case, one on top of another. Edits A, B and C give three cases: A+B+C, A+B and A.
    fn combined(&self, edits: &[Edit]) -> Vec<Case> {
        let mut edits = edits.to_vec();
        // Start with the highest index, because applying an edit can make higher indexes point to the wrong candidate.
        edits.sort_by_key(|edit| Reverse(edit.index));
        let mut cases: Vec<Case> = vec![];
        for Edit { pass, index } in edits {
            let case = cases.last().unwrap_or(&self.search.best);
            let edited = self.list(case, pass).into_iter().nth(index);
            let edited = edited.filter(|edited| is_simpler(edited, case));
            cases.extend(edited);
        }
        cases.reverse();
        cases
    }

    fn guessed(&self, faults: &MessageFaults) -> Vec<Case> {
        let pinned = self.search.best.with_operations_as(&self.search.invocations);
        let clues = clues(self.run, MAX_CLUES).into_iter();
        interleave(clues.map(|clue| (2, guesses::from_clue(&pinned, &clue, faults))).collect())
    }

    /// Keeps the cases that could show the same bug. For example, a case with more latency is dropped if high latency
    /// could make a correct server fail in the same way.
    fn admissible(&self, cases: Vec<Case>) -> Vec<Candidate> {
        let search = &self.search;
        let is_slower =
            |case: &Case| case.options.network.latency > search.best.options.network.latency;
        let is_fair = |case: &Case| {
            (search.failure.is_independent_of_latency() && self.uses_network()) || !is_slower(case)
        };
        let cases = cases.into_iter().filter(|case| !search.is_pointless(case) && is_fair(case));
        cases.map(|case| Candidate { case, edit: None }).collect()
    }
}

/// Merges lists round-robin. Each list comes with the number of items that it contributes per turn.
fn interleave<T>(lists: Vec<(usize, Vec<T>)>) -> Vec<T> {
    let turns = lists.into_iter().flat_map(|(share, list)| {
        list.into_iter().enumerate().map(move |(index, item)| (index / share, item))
    });
    let mut turns: Vec<(usize, T)> = turns.collect();
    turns.sort_by_key(|(turn, _)| *turn);
    turns.into_iter().map(|(_, item)| item).collect()
}
