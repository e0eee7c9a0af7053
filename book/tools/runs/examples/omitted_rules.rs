//! Checks what `omitted_rules.toml` says about each of its servers, by running the sweep and the rule tests as
//! `make watch` does. Arguments select servers by the start of their names.
//!
//! This is an example and not a test, so that only `make soak` has to compile so many servers.

use std::ops::RangeInclusive;
use std::process::ExitCode;

use book_rules::{Outcome, Subject, rules_of};
use runner::cluster::tasks::Program;
use workbench::Stage;
use workbench::options::Options;
use workbench::output::tally::Tally;
use workbench::sweep::judge_seed;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

/// The seeds that `make watch` sweeps for these challenges.
const WATCHED: RangeInclusive<u64> = 1..=1_000;

/// A stage without one of its chapter's rules.
struct Omission {
    name: &'static str,
    stage: &'static str,
    says: &'static str,
    should_pass: bool,
    breaks: Option<&'static str>,
    subject: fn() -> Subject,
    program: fn() -> Program,
}

include!(concat!(env!("OUT_DIR"), "/omitted_rules.rs"));

impl Omission {
    fn first_broken_rule(&self) -> Option<&'static str> {
        let (subject, mut rules) = ((self.subject)(), rules_of(self.stage).into_iter());
        rules.find(|rule| matches!(rule.test(&subject), Outcome::Broken(_))).map(|rule| rule.name)
    }

    /// Why the server fails its challenge, if it does.
    fn failure(&self) -> Option<String> {
        let flags = format!("{} --draw", Stage::named(self.stage).flags);
        let options: Options = flags.parse().expect("a challenge has valid flags");
        let (program, mut tally) = ((self.program)(), Tally::default());
        for run in WATCHED.map(|seed| judge_seed(&program, &options, seed)) {
            if !run.is_valid() {
                return Some(format!("fails seed {}: {}", run.seed, run.reason()));
            }
            tally.add(run);
        }
        (tally.exit_status() != 0).then(|| tally.numbers().in_words())
    }
}

fn main() -> ExitCode {
    let prefixes: Vec<String> = std::env::args().skip(1).collect();
    let is_selected = |omission: &&Omission| {
        prefixes.is_empty() || prefixes.iter().any(|prefix| omission.name.starts_with(prefix))
    };
    if !ALL.iter().any(|omission| is_selected(&omission)) {
        eprintln!("error: no name in omitted_rules.toml starts with {}", prefixes.join(" or "));
        return ExitCode::FAILURE;
    }
    let mut status = ExitCode::SUCCESS;
    for omission @ Omission { name, stage, says, .. } in ALL.iter().filter(is_selected) {
        let (failure, broken) = (omission.failure(), omission.first_broken_rule());
        let sweep = failure.as_deref().unwrap_or("passes");
        eprintln!("{name}: {sweep}; breaks {}", broken.unwrap_or("no rule"));
        if failure.is_none() != omission.should_pass || broken != omission.breaks {
            eprintln!("error: update book/src/{stage}.md and omitted_rules.toml for this: {says}");
            status = ExitCode::FAILURE;
        }
    }
    status
}
