//! The contract suite: checks that every command reports the truth about a buggy node.
//!
//! Features that work alone can fail together, and a learner meets their combinations when their
//! code is wrong. So this suite tests general rules (`rules.rs`). It runs known-bad nodes and their
//! correct counterparts (`subjects.rs`) with every command, host and variation (`matrix.rs`), as a
//! user would, and then runs each command that the output suggests.
//!
//! These commands run the small sample (`sample.rs`), the pairwise sample, the nightly sample, and every combination
//! of one subject:
//!
//! ```sh
//! cargo test -p contract-tests
//! cargo test -p contract-tests -- --include-ignored pairwise::
//! WORKBENCH_SEED=7 cargo test -p contract-tests -- --include-ignored nightly::
//! cargo test -p contract-tests -- --include-ignored keys::
//! ```
//!
//! A failing case lists its violations, and keeps its folder, in which `output/` has each command and what it printed.
//!
//! The name of the symlink that starts this program selects its role (`sandbox.rs`).

mod correct_servers;
mod coverage;
mod debug;
mod exercise;
mod machine;
mod matrix;
mod order;
mod page;
mod printed;
mod programs;
mod race;
mod rules;
mod sample;
mod sandbox;
mod server;
mod session;
mod stored;
mod subjects;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, RwLock};

use libtest_mimic::{Arguments, Failed, Trial};

use crate::correct_servers::RunCounts;
use crate::matrix::{Case, Host};
use crate::programs::Programs;
use crate::session::Session;

/// How many cases run at once on each processor. Real processes mostly wait.
const CASES_PER_PROCESSOR: usize = 4;

/// How many attempts a case with real processes gets. Each attempt uses a later seed.
const ATTEMPTS: usize = 5;

fn main() -> ExitCode {
    match program_name().as_str() {
        "cargo" => sandbox::cargo(),
        "wrong" => (Programs::wrong().node)(),
        "right" => (Programs::right().node)(),
        "simulate-wrong" => (Programs::wrong().simulation)(),
        "simulate-right" | "simulate-stage-task" => (Programs::right().simulation)(),
        // A program with a custom workload runs real processes itself, and starts its own executable to clean up.
        _ if std::env::args().nth(1).as_deref() == Some(runner::cluster::reaper::ARGUMENT) => {
            (Programs::right().simulation)()
        }
        _ => run_tests(),
    }
}

/// The name under which this program was started.
fn program_name() -> String {
    let path = std::env::args().next().unwrap_or_default();
    path.rsplit('/').next().unwrap_or_default().to_owned()
}

fn run_tests() -> ExitCode {
    let mut arguments = Arguments::from_args();
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    arguments.test_threads.get_or_insert(processors * CASES_PER_PROCESSOR);
    let (cases, make_program) = (matrix::all_cases(), sandbox::build_make_program());
    let pairwise = sample::pairwise(&cases);
    let small = sample::small(&cases, &pairwise);
    let nightly = sample::nightly(&cases, sandbox::default_seed().parse().expect("a seed"));
    let fixed_seeds = correct_servers::trials(&cases, &make_program);
    let counts = Arc::new(RunCounts::default());
    let machine = Arc::new(RwLock::new(()));
    let mut cases: Vec<_> = cases.into_iter().enumerate().collect();
    // Real processes take longest, so they start first.
    cases.sort_by_key(|(_, case)| case.host == Host::Simulated);
    let trials = cases.into_iter().filter_map(|(index, case)| {
        let (make_program, is_sampled) = (make_program.clone(), small.contains(&index));
        // Thousands of ignored tests would bury the others.
        let runs_ignored = arguments.ignored || arguments.include_ignored;
        let is_listed = if runs_ignored { !case.is_skipped() } else { is_sampled };
        let prefix = |sample: &BTreeSet<_>, name| if sample.contains(&index) { name } else { "" };
        let prefixes = [prefix(&nightly, "nightly::"), prefix(&pairwise, "pairwise::")];
        let name = prefixes.concat() + &case.name();
        let (counts, machine) = (counts.clone(), machine.clone());
        let trial = Trial::test(name, move || test(case, &make_program, &counts, &machine));
        is_listed.then(|| trial.with_ignored_flag(!is_sampled || case.is_skipped()))
    });
    let trials =
        trials.chain(fixed_seeds).chain(coverage::trials()).chain([race::trial()]).collect();
    let status = libtest_mimic::run(&arguments, trials).exit_code();
    if counts.are_mostly_decided() { status } else { ExitCode::FAILURE }
}

/// Cases share the `machine`, and can overload it. So a case's last attempt waits until it has the machine to itself.
fn test(
    case: Case,
    make_program: &Path,
    counts: &RunCounts,
    machine: &RwLock<()>,
) -> Result<(), Failed> {
    let mut seed = sandbox::default_seed().parse()?;
    let mut attempts = 1..=ATTEMPTS;
    loop {
        let is_last = attempts.next() == Some(ATTEMPTS);
        let _shared = (!is_last).then(|| machine.read());
        let _exclusive = is_last.then(|| machine.write());
        let mut session = Session::new(case, make_program);
        let is_conclusive = exercise::exercise(&mut session, &mut seed).is_ok();
        // The last violation is the one that made the attempt inconclusive. Timing doesn't excuse the others.
        if is_conclusive || session.violations.len() > 1 || is_last {
            counts.add(&session);
            return session.into_result();
        }
    }
}
