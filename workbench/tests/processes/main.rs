//! `workbench test` as people run it: the real program, with real child processes, good and bad.
//!
//! Bad nodes flood or close stdout, ignore SIGTERM, fork and exit, crash, or reply too late. Other tests fill the disk,
//! remove `store/`, start two runs in one folder, exhaust the open files, and press Ctrl-C in every phase. Each run must
//! end promptly, with a clear message, a verdict if possible, and no process left behind.
//!
//! This program is both the tests and, if `RUN_AS_NODE` is set, a node.

mod assessment;
mod bad_nodes;
mod challenges;
mod claims;
#[path = "../command.rs"]
mod command;
mod convergence;
mod delays;
mod destructors;
mod disks;
mod elsewhere;
mod ends;
mod explanations;
mod files;
mod flags;
mod floods;
mod good_runs;
mod harness;
mod lab;
mod lines;
mod liveness;
mod logs;
mod nodes;
mod outages;
mod outcomes;
mod programs;
mod replies;
mod report;
mod restarts;
mod seed_ranges;
mod services;
mod shrinks;
mod signals;
mod simulated;
mod statics;
mod stored;
mod surroundings;
mod sweeps;
mod transactions;
mod unsimulated;
mod watch;
mod watch_program;
mod withheld;

use std::process::ExitCode;

use libtest_mimic::Arguments;

/// How many tests run at the same time. They spend most of their time waiting.
const AT_ONCE: usize = 12;

/// Registers a module's test functions. The test after `ignored:` is slow, and only runs with
/// `cargo test --test processes -- --ignored`.
#[macro_export]
macro_rules! tests {
    ($($(#[$when:meta])? $name:ident),* $(,)? $(; ignored: $long:ident)?) => {
        pub fn tests() -> Vec<libtest_mimic::Trial> {
            let trial = |name, test: fn()| {
                libtest_mimic::Trial::test(name, move || {
                    test();
                    Ok(())
                })
            };
            Vec::from([
                $($(#[$when])? trial(stringify!($name), $name),)*
                $(trial(stringify!($long), $long).with_ignored_flag(true),)?
            ])
        }
    };
}

fn main() -> ExitCode {
    if let Some(node) = std::env::var_os(harness::RUN_AS_NODE) {
        return nodes::run(&node.to_string_lossy());
    }
    if let Some(server) = std::env::var_os(simulated::RUN_AS_SIMULATION) {
        return nodes::simulate(&server.to_string_lossy());
    }
    signals::restore_sighup_for_children();
    let mut arguments = Arguments::from_args();
    arguments.test_threads.get_or_insert(AT_ONCE);
    // The slowest tests start first, so that the suite finishes sooner.
    let tests = [
        shrinks::tests(),
        sweeps::tests(),
        withheld::tests(),
        outcomes::tests(),
        explanations::tests(),
        watch_program::tests(),
        good_runs::tests(),
        convergence::tests(),
        signals::tests(),
        simulated::tests(),
        statics::tests(),
        destructors::tests(),
        unsimulated::tests(),
        delays::tests(),
        watch::tests(),
        assessment::tests(),
        outages::tests(),
        restarts::tests(),
        lab::tests(),
        ends::tests(),
        replies::tests(),
        report::tests(),
        floods::tests(),
        disks::tests(),
        claims::tests(),
        lines::tests(),
        liveness::tests(),
        logs::tests(),
        surroundings::tests(),
        programs::tests(),
        stored::tests(),
        elsewhere::tests(),
        seed_ranges::tests(),
        services::tests(),
        transactions::tests(),
        flags::tests(),
        challenges::tests(),
    ];
    libtest_mimic::run(&arguments, tests.into_iter().flatten().collect()).exit_code()
}
