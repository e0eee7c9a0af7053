//! The search for the smallest run: what it leaves out and makes simpler, in which order.

use runner::cluster::tasks::Program;
use world::checker::Verdict;
use world::error::Error;
use world::network::delays::Delay;
use world::network::faults::{MessageFault, MessageFaults, MessagePlace};
use world::plan::Plan;
use world::record::journal::Journal;

use super::case::{Case, Span};
use super::failure::FailureKind;
use super::minimize::minimize;
use super::{MAX_MESSAGES, MAX_RUNS};
use crate::options::Options;
use crate::run::check;
use crate::simulation::{SimulatedRun, simulate_plan};

/// How an attempt ended.
pub enum Attempt {
    /// It failed in that way. Also gives what the network lost and doubled, and what it delayed.
    Failed(FailureKind, MessageFaults, Vec<Delay>),
    /// It did not fail.
    Passed(Verdict),
    /// It ended early, for a reason that says nothing about the nodes.
    NoVerdict(Error),
}

/// Simulates and judges a run, in which the messages are slow that are sent when those of `delays` were. Adds the
/// number of its messages to `messages`.
pub fn attempt(program: &Program, case: &Case, delays: &[Delay], messages: &mut u64) -> Attempt {
    let Case { options, seed, scenario } = case;
    let mut plan = Plan::written(scenario, options.workers(), *seed);
    plan.delays = Some(delays.to_vec());
    let run = simulate_plan(program.clone(), options, plan, *seed, Journal::counting(), None);
    let SimulatedRun { recording, outcome, .. } = match run {
        Ok(run) => run,
        Err(error) => return Attempt::NoVerdict(error),
    };
    *messages += recording.traffic.all.messages;
    let (failure, verdict) = match outcome {
        Ok(()) => {
            let results = check(&recording, options);
            (FailureKind::of(&results), Ok(results.verdict))
        }
        Err(error) => (FailureKind::of_error(&error), Err(error)),
    };
    match (failure, verdict) {
        (Some(failure), _) => Attempt::Failed(failure, recording.faults, recording.delays),
        (None, Ok(verdict)) => Attempt::Passed(verdict),
        (None, Err(error)) => Attempt::NoVerdict(error),
    }
}

/// The search may not try another run.
pub struct Over;

/// A search in progress.
pub struct Search<'a, G> {
    program: &'a Program,
    /// How a run has to fail.
    pub failure: FailureKind,
    /// The smallest run so far that fails.
    pub best: Case,
    /// The latencies of its single messages.
    pub delays: Vec<Delay>,
    /// How many runs have been tried.
    pub runs: usize,
    /// How many messages they had.
    messages: u64,
    go_on: G,
    /// Whether it was ended before there was nothing left to try.
    pub is_cut_short: bool,
}

impl<'a, G: FnMut(&Case, usize) -> bool> Search<'a, G> {
    /// A search that begins with `case`, which has been tried and fails like that.
    pub fn new(program: &'a Program, case: Case, failure: FailureKind, go_on: G) -> Search<'a, G> {
        let delays = vec![];
        Search {
            program,
            failure,
            best: case,
            delays,
            runs: 1,
            messages: 0,
            go_on,
            is_cut_short: false,
        }
    }

    /// Searches until there is nothing left to try. `faults` is what the network lost and doubled in the
    /// first run, `delays` what it delayed.
    pub fn run(&mut self, faults: MessageFaults, delays: Vec<Delay>) {
        self.delays = delays;
        self.is_cut_short = self.try_all(faults).is_err();
    }

    /// Stops at once when it is over: with many operations, even to list what could be tried takes minutes.
    fn try_all(&mut self, faults: MessageFaults) -> Result<(), Over> {
        const MAX_PASSES: usize = 4;
        const PATIENCE: usize = 200;
        self.keep_if_fails(self.best.with_faults_by_name(faults))?;
        self.cut_the_end()?;
        let drawn = self.best.clone();
        self.name_latencies()?;
        self.keep_if_fails_as_slow(self.best.with_operations_at_nodes())?;
        self.begin_with_few()?;
        if !self.drop_operations_within(PATIENCE)? && !self.is_small() {
            self.begin_with_a_part_of(&drawn)?;
        }
        for _ in 0..MAX_PASSES {
            let before = self.best.clone();
            self.drop_operations_within(MAX_RUNS)?;
            self.keep_if_fails_as_slow(self.best.with_operations_at_nodes())?;
            self.simplify_operations()?;
            self.drop_spans()?;
            self.drop_nodes()?;
            self.spare_nodes()?;
            self.drop_faults()?;
            self.move_faults()?;
            self.round_latencies()?;
            self.simplify_conditions()?;
            self.simplify_partitions()?;
            self.simplify_times()?;
            if self.best == before {
                break;
            }
        }
        self.drop_operations_with_some_seed()?;
        self.keep_if_fails_with_some_seed(self.best.with_final_order_of_seed())?;
        self.keep_if_fails(self.best.with_numbered_nodes())?;
        self.keep_if_fails(Case { seed: 1, ..self.best.clone() })?;
        Ok(())
    }

    /// Tries a run, and keeps it if it fails in the same way. Says whether it did. The best run so far is
    /// not tried again, and one without operations has nothing to show what a check found.
    pub fn keep_if_fails(&mut self, case: Case) -> Result<bool, Over> {
        self.try_run(case, &[])
    }

    /// The same where the messages are slow that are sent when the `planned` ones were.
    pub fn try_run(&mut self, case: Case, planned: &[Delay]) -> Result<bool, Over> {
        let is_found = matches!(self.failure, FailureKind::Found(_));
        if case == self.best || (is_found && case.operations().is_empty()) {
            return Ok(false);
        }
        let is_over = self.runs >= MAX_RUNS || self.messages >= MAX_MESSAGES;
        if is_over || !(self.go_on)(&self.best, self.runs) {
            return Err(Over);
        }
        self.runs += 1;
        match attempt(self.program, &case, planned, &mut self.messages) {
            Attempt::Failed(failure, _, delays) if failure == self.failure => {
                self.best = if planned.is_empty() { case } else { case.with_delays(&delays) };
                self.delays = delays;
                Ok(true)
            }
            // Each takes seconds, and leaves a thread behind.
            Attempt::NoVerdict(Error::Stalled { .. }) => Err(Over),
            _ => Ok(false),
        }
    }

    /// Tries runs, the simplest first, until one fails in the same way, and keeps that. Tries none after the
    /// best run so far: they are less simple.
    pub fn keep_first_that_fails(
        &mut self,
        cases: impl IntoIterator<Item = Case>,
    ) -> Result<(), Over> {
        for case in cases {
            if case == self.best || self.keep_if_fails(case)? {
                break;
            }
        }
        Ok(())
    }

    /// Tries a run with its seed, and then with others. By the rules of the set-full checker, a value is lost
    /// only if the last of all reads lacks it, and which one that is depends on the seed.
    fn keep_if_fails_with_some_seed(&mut self, case: Case) -> Result<(), Over> {
        const SEEDS: u64 = 8;
        let seeds = std::iter::once(case.seed).chain(1..=SEEDS);
        self.keep_first_that_fails(seeds.map(|seed| Case { seed, ..case.clone() }))
    }

    /// Of many operations, tries the first few alone, a second apart and without partitions. What does not need
    /// haste or faults to fail is then small after one run, and after hundreds otherwise.
    fn begin_with_few(&mut self) -> Result<(), Over> {
        const MANY: usize = 1_000;
        const FEW: usize = 100;
        let operations = self.best.operations();
        if operations.len() >= MANY {
            self.keep_if_fails(self.best.with(&operations[..FEW], &[]).with_spacing(1_000))?;
        }
        Ok(())
    }

    /// Of many operations with drawn latencies, leaves out the later half, again and again: up to there, the run
    /// stays as it was.
    fn cut_the_end(&mut self) -> Result<(), Over> {
        const MANY: usize = 1_000;
        let mut operations = self.best.operations();
        while operations.len() > MANY && !self.delays.is_empty() {
            operations.truncate(operations.len() / 2);
            if !self.keep_if_fails(self.best.with(&operations, &self.best.spans()))? {
                break;
            }
        }
        Ok(())
    }

    /// Whether the best run so far has few operations.
    pub fn is_small(&self) -> bool {
        const FEW: usize = 12;
        self.best.operations().len() <= FEW
    }

    /// Where each operation moves the dice of all later ones, hardly any can be left out. Then it is easier to find
    /// the failure anew in short parts of the run: with other seeds, or with all operations of a part at once.
    fn begin_with_a_part_of(&mut self, whole: &Case) -> Result<(), Over> {
        const LENGTH: usize = 24;
        const TRIES: u64 = 60;
        let operations = whole.operations();
        let parts = operations.chunks(LENGTH).cycle().zip(1..=TRIES).flat_map(|(part, seed)| {
            let part = Case { seed, ..whole.with(part, &[]).with_earlier_start(1) };
            [part.without_latency().with_operations_at_nodes().with_spacing(0), part]
        });
        if self.best.operations().len() > 2 * LENGTH {
            self.keep_first_that_fails(parts)?;
        }
        self.name_latencies()
    }

    /// Leaves out latencies and then operations, in at most that many runs. Says whether these were enough.
    fn drop_operations_within(&mut self, runs: usize) -> Result<bool, Over> {
        self.drop_delays()?;
        let (spans, last) = (self.best.spans(), self.runs + runs);
        let ended = minimize(self.best.operations(), |left| match self.runs < last {
            true => self.keep_if_fails_as_slow(self.best.with(left, &spans)).map_err(Some),
            false => Err(None),
        });
        match ended {
            Err(Some(over)) => Err(over),
            ended => Ok(ended.is_ok()),
        }
    }

    /// Tries operations that ask for less, as long as there is less to ask for.
    fn simplify_operations(&mut self) -> Result<(), Over> {
        let session = self.best.options.session();
        for place in 0..self.best.scenario.steps.len() {
            loop {
                let case = self.best.clone();
                let Some(request) = case.request(place) else { break };
                for value in session.smaller(&request) {
                    if self.keep_if_fails_as_slow(case.with_value(place, value))? {
                        break;
                    }
                }
                if self.best == case {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Leaves out single operations with other seeds, if there are still some. With one request less, a service
    /// that draws its answers draws others.
    fn drop_operations_with_some_seed(&mut self) -> Result<(), Over> {
        const ENOUGH: usize = 3;
        const MOST: usize = 12;
        for place in (0..self.best.operations().len().min(MOST)).rev() {
            let mut operations = self.best.operations();
            if operations.len() > ENOUGH {
                operations.remove(place);
                let case = self.best.with(&operations, &self.best.spans());
                self.keep_if_fails_with_some_seed(case)?;
            }
        }
        Ok(())
    }

    /// Leaves out partitions, kills and pauses.
    fn drop_spans(&mut self) -> Result<(), Over> {
        let (case, operations) = (self.best.clone(), self.best.operations());
        minimize(self.best.spans(), |left: &[Span]| {
            self.keep_if_fails(case.with(&operations, left))
        })?;
        Ok(())
    }

    fn drop_nodes(&mut self) -> Result<(), Over> {
        for node in (0..self.best.options.nodes.count()).rev() {
            if let Some(case) = self.best.without_node(node) {
                self.keep_if_fails_with_some_seed(case)?;
            }
        }
        Ok(())
    }

    /// Tries kills and pauses of fewer nodes.
    fn spare_nodes(&mut self) -> Result<(), Over> {
        for place in 0..self.best.scenario.steps.len() {
            for node in (0..self.best.options.nodes.count()).rev() {
                if let Some(case) = self.best.sparing(place, node) {
                    self.keep_if_fails(case)?;
                }
            }
        }
        Ok(())
    }

    fn drop_faults(&mut self) -> Result<(), Over> {
        let case = self.best.clone();
        let faults: Vec<(MessagePlace, MessageFault)> = case.scenario.faults.iter().collect();
        minimize(faults, |left| self.keep_if_fails(case.with_faults(left.iter().copied())))?;
        Ok(())
    }

    /// Tries earlier messages in the place of those that have a fault, so that the operations before them can
    /// be left out.
    fn move_faults(&mut self) -> Result<(), Over> {
        const EARLIEST: u64 = 8;
        let faults: Vec<(MessagePlace, MessageFault)> = self.best.scenario.faults.iter().collect();
        for (place, fault) in faults {
            let case = self.best.clone();
            let moved = |nth| {
                let others = case.scenario.faults.iter().filter(|(other, _)| *other != place);
                case.with_faults(others.chain([(MessagePlace { nth, ..place }, fault)]))
            };
            self.keep_first_that_fails((1..place.nth.min(EARLIEST)).map(moved))?;
        }
        Ok(())
    }

    /// Tries without latencies, with constant ones, and with the default topology.
    fn simplify_conditions(&mut self) -> Result<(), Over> {
        self.keep_if_fails(self.best.without_latency())?;
        let simpler: [fn(&mut Options); 3] = [
            |options| options.latency_until = None,
            |options| options.latency_dist = None,
            |options| options.topology = None,
        ];
        for simplify in simpler {
            let mut case = self.best.clone();
            simplify(&mut case.options);
            self.keep_if_fails(case)?;
        }
        Ok(())
    }

    /// Tries partitions that cut off a single node, and partitions without a heal: the end of the main phase
    /// heals them, too.
    fn simplify_partitions(&mut self) -> Result<(), Over> {
        for place in (0..self.best.scenario.steps.len()).rev() {
            let case = self.best.clone();
            let nodes = 0..case.options.nodes.count();
            self.keep_first_that_fails(
                nodes.filter_map(|node| case.with_one_cut_off(place, node)),
            )?;
            if let Some(unhealed) = self.best.without_heal(place) {
                self.keep_if_fails(unhealed)?;
            }
        }
        Ok(())
    }

    /// Tries earlier and rounder times: of all steps at once, then of each by itself.
    fn simplify_times(&mut self) -> Result<(), Over> {
        const SPACINGS: [i64; 4] = [0, 100, 1000, 10];
        const UNITS: [i64; 5] = [i64::MAX, 1_000_000_000, 100_000_000, 10_000_000, 1_000_000];
        self.keep_if_fails(self.best.with_default_ends())?;
        self.keep_if_fails(self.best.in_whole_millis())?;
        let case = self.best.clone();
        let spaced = SPACINGS.map(|millis| case.with_spacing(millis));
        let earlier = UNITS.into_iter().rev().map(|unit| case.with_earlier_start(unit));
        self.keep_first_that_fails(spaced)?;
        if self.best == case {
            self.keep_first_that_fails(earlier)?;
        }
        for place in 0..self.best.scenario.steps.len() {
            let case = self.best.clone();
            self.keep_first_that_fails(UNITS.map(|unit| case.with_earlier_step(place, unit)))?;
        }
        Ok(())
    }
}
