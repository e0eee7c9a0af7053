//! Correct and wrong solutions to every challenge, as learners write them, and their verdicts.
//!
//! `make soak` prints a table of all solutions, and sweeps the correct ones with more seeds.
//! `SOLUTIONS=kafka-5b` selects solutions by name.

mod backup;
mod broadcast;
mod causal;
mod checkpoints;
mod commit;
mod consensus;
mod counter;
mod design;
mod detectors;
mod directed_races;
mod echo;
mod electives;
mod general_races;
mod ids;
mod independence;
mod logs;
mod machine;
mod multi_paxos;
mod races;
mod raft;
mod register_rules;
mod registers;
mod rules;
mod saboteurs;
mod shard_raft;
mod shards;
mod shrinking;
mod shrunk_checkpoints;
mod single_runs;
mod store;
mod transactions;
mod wal;

use std::ops::RangeInclusive;

use runner::cluster::tasks::Program;
use tokio::time::Instant;
use workbench::Stage;
use workbench::options::Options;
use workbench::output::seed_outcome::SeedOutcome;
use workbench::output::tally::Tally;
use workbench::shrink::{Effort, FailureKind, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

/// The seeds that `make watch` sweeps.
const WATCHED: RangeInclusive<u64> = 1..=100;

/// Bugs that hardly any seed shows, each with a seed that does. Trying it first saves hundreds of valid runs.
const RARE_BUGS: [(&str, u64); 6] = [
    ("Figure8", 402),
    ("a pre-vote resets the voter's timer", 118),
    ("installs an old snapshot", 333),
    ("ignores versions", 418),
    ("a removed leader counts itself", 113),
    ("breaks locks after 30 s", 40),
];

/// The most operations that a shrunk run may have.
const SMALL: usize = 10;

struct Solution {
    challenge: &'static str,
    does: &'static str,
    program: Program,
    is: Is,
}

#[derive(Clone, Copy, PartialEq)]
enum Is {
    Right,
    Wrong,
    /// Wrong in a way that only a large run shows: it misses a target, or runs out of something.
    Large,
    /// Wrong in a way that a sweep may miss, but a checkpoint shows.
    MissingCheckpoint,
    /// Wrong in a way that no run shows. A rule test catches it, or the chapter warns of it.
    Unseen,
}

#[derive(Default)]
struct Table {
    challenge: &'static str,
    solutions: Vec<Solution>,
}

impl Table {
    /// Sets the challenge of the solutions that are added next.
    fn challenge(&mut self, name: &'static str) {
        self.challenge = name;
    }

    fn right(&mut self, does: &'static str, program: Program) {
        self.add(does, program, Is::Right);
    }

    fn wrong(&mut self, does: &'static str, program: Program) {
        self.add(does, program, Is::Wrong);
    }

    fn large(&mut self, does: &'static str, program: Program) {
        self.add(does, program, Is::Large);
    }

    fn missing(&mut self, does: &'static str, program: Program) {
        self.add(does, program, Is::MissingCheckpoint);
    }

    fn unseen(&mut self, does: &'static str, program: Program) {
        self.add(does, program, Is::Unseen);
    }

    fn add(&mut self, does: &'static str, program: Program, is: Is) {
        self.solutions.push(Solution { challenge: self.challenge, does, program, is });
    }

    /// The solutions of the given `kinds` whose names contain `$SOLUTIONS`.
    fn chosen(mut self, kinds: &[Is]) -> Vec<Solution> {
        let chosen = std::env::var("SOLUTIONS").unwrap_or_default();
        self.solutions.retain(|one| kinds.contains(&one.is) && one.name().contains(&chosen));
        self.solutions
    }
}

fn solutions(kinds: &[Is]) -> Vec<Solution> {
    book_runs::workloads::define_all();
    let mut table = Table::default();
    for add in [
        echo::add,
        ids::add,
        broadcast::add,
        causal::add,
        counter::add,
        logs::add,
        transactions::add,
        store::add,
        shards::add,
        backup::add,
        detectors::add,
        shard_raft::add,
        wal::add,
    ] {
        add(&mut table);
    }
    table.chosen(kinds)
}

/// Judges `seeds` as `make watch` does, but stops at the first failure.
fn sweep(program: &Program, options: &Options, seeds: RangeInclusive<u64>) -> Result<(), String> {
    let mut tally = Tally::default();
    for run in seeds.map(|seed| judge_seed(program, options, seed)) {
        if run.counts_against() {
            return Err(format!("seed {}: {}", run.seed, run.reason()));
        }
        tally.add(run);
    }
    if tally.exit_status() == 0 { Ok(()) } else { Err(tally.numbers().in_words()) }
}

impl Solution {
    fn name(&self) -> String {
        format!("{}: {}", self.challenge, self.does)
    }

    fn options(&self) -> Options {
        self.options_with("")
    }

    fn options_with(&self, more: &str) -> Options {
        format!("{} --draw {more}", Stage::named(self.challenge).flags).parse().unwrap()
    }

    fn first_failing(&self, seeds: impl Iterator<Item = u64>) -> Option<SeedOutcome> {
        let options = self.options();
        seeds
            .map(|seed| judge_seed(&self.program, &options, seed))
            .find(SeedOutcome::counts_against)
    }

    /// Whether any of the `seeds` fails.
    fn is_found(&self, seeds: RangeInclusive<u64>) -> bool {
        let known =
            RARE_BUGS.iter().find(|(does, seed)| *does == self.does && seeds.contains(seed));
        self.first_failing(known.map(|(_, seed)| *seed).into_iter().chain(seeds)).is_some()
    }

    /// A line that says why the solution doesn't pass a sweep of `seeds`, if it doesn't.
    fn blame(&self, seeds: RangeInclusive<u64>) -> Option<String> {
        Some(format!("{}: {}\n", self.name(), sweep(&self.program, &self.options(), seeds).err()?))
    }

    /// Shrinks the run of `seed`, and returns how many operations remain. Asserts that the shrunk
    /// scenario file fails in the same way.
    fn smallest(&self, seed: u64) -> usize {
        let shrunk = shrink(Effort::Full, &self.program, &self.options(), seed, |_| true);
        let shrunk = shrunk.unwrap_or_else(|error| panic!("{}, seed {seed}: {error}", self.name()));
        let written = shrunk.options(&self.options(), seed).unwrap();
        let failure = match judge_run(self.program.clone(), &written, shrunk.case.seed) {
            Ok(run) => FailureKind::of(&run.results),
            Err(error) => FailureKind::of_error(&error),
        };
        assert_eq!(failure, Some(shrunk.failure), "{}", self.name());
        shrunk.case.operations().len()
    }
}

/// Shrinks only every fourth solution. `make soak` shrinks all of them.
#[test]
fn wrong_solutions_are_found_and_their_smallest_runs_are_small() {
    let missed = solutions(&[Is::Wrong]).into_iter().enumerate().filter(|(place, wrong)| {
        let is_large = |run: SeedOutcome| place % 4 == 0 && wrong.smallest(run.seed) > SMALL;
        wrong.first_failing(WATCHED).is_none_or(is_large)
    });
    assert_eq!(missed.map(|(_, wrong)| wrong.name()).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn bugs_that_need_a_large_run_are_found() {
    for wrong in solutions(&[Is::Large]) {
        assert!(wrong.is_found(WATCHED), "{}", wrong.name());
    }
}

#[test]
fn right_solutions_are_valid() {
    let blamed = solutions(&[Is::Right])
        .into_iter()
        .filter_map(|right| right.blame(11..=15).or_else(|| right.blame(9..=9)));
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
#[ignore = "takes about an hour: for whoever changes a check or the draw"]
fn right_solutions_are_valid_with_a_thousand_seeds() {
    assert_valid_with_a_thousand_seeds(solutions(&[Is::Right]));
}

fn assert_valid_with_a_thousand_seeds(solutions: Vec<Solution>) {
    let blamed = solutions.into_iter().filter_map(|right| {
        let blame = right.blame(1..=1_000);
        eprintln!("{}: {}", right.name(), if blame.is_none() { "1000 valid" } else { "blamed" });
        blame
    });
    assert_eq!(blamed.collect::<String>(), "");
}

#[test]
#[ignore = "measures: prints the first failing seed of each bug, and the size of its smallest run"]
fn a_wrong_solution_passes_only_if_its_chapter_says_so() {
    assert_only_unseen_pass(solutions(&[Is::Wrong, Is::Large, Is::Unseen]), WATCHED, SMALL);
}

/// Prints how each of these wrong solutions is found, and how small its smallest run is.
fn assert_only_unseen_pass(
    solutions: Vec<Solution>,
    seeds: RangeInclusive<u64>,
    max_operations: usize,
) {
    eprintln!("seeds  found, s  shrunk, s  operations  solution");
    let surprises = solutions.into_iter().filter(|wrong| {
        let (start, name) = (Instant::now(), wrong.name());
        let Some(SeedOutcome { seed, .. }) = wrong.first_failing(seeds.clone()) else {
            eprintln!("{:38}  {name}", "not found");
            return wrong.is != Is::Unseen;
        };
        let found = start.elapsed().as_secs_f64();
        if wrong.is == Is::Large {
            eprintln!("{seed:5}  {found:8.2}  {:>21}  {name}", "about size");
            return false;
        }
        let (operations, shrunk) = (wrong.smallest(seed), start.elapsed().as_secs_f64());
        eprintln!("{seed:5}  {found:8.2}  {shrunk:9.2}  {operations:10}  {name}");
        wrong.is == Is::Unseen || operations > max_operations
    });
    assert_eq!(surprises.map(|wrong| wrong.name()).collect::<Vec<_>>(), [""; 0]);
}
