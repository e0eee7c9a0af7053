//! Every simulation that a page tells the reader to run is run by a test, and every output is made by one.

use book_check::Book;
use book_runs::mutations;
use workbench_make::Invocation;

use crate::pictures::PICTURED;
use crate::runs::{COMPARISONS, RUNS};
use crate::small_runs::{SCENARIOS, SHRUNK};
use crate::{chapters, electives, solutions, sources};

/// Commands that no test of the pages runs: the help, and runs of a reader's own stages and programs. The CI step
/// `own_node` runs the last one, and `debugger` the scenario of `my-bug`.
const NOT_RUN: [&str; 8] = [
    "make simulate MODULE=my-bug SCENARIO=target/watch/my-bug.toml",
    "make simulate MODULE=echo FLAGS=--help",
    "make simulate MODULE=my-stage SEED=1",
    "make simulate MODULE=my-tree SEED=1",
    "make simulate MODULE=my-broadcast-3e SEED=1",
    "make simulate MODULE=my-txn-6b SCENARIO=same-key.toml",
    "make sweep CHALLENGE=broadcast-3c BIN=../my-node/target/debug/my-node SEEDS=20",
    "make shrink CHALLENGE=broadcast-3c BIN=../own-node/target/debug/own-node",
];

#[test]
fn every_simulation_on_a_page_is_run_by_a_test() {
    let mut known: Vec<&str> = RUNS.iter().map(|(_, command)| *command).collect();
    known.extend(COMPARISONS.iter().map(|(_, _, command)| *command));
    known.extend(PICTURED);
    known.extend(crate::debugging::COMMANDS);
    known.extend(SHRUNK);
    known.extend(crate::own_workloads::SHRUNK.map(|(.., command)| command));
    known.extend(crate::backoff::COMMANDS);
    known.extend(crate::backup::SWEEPS.map(|(_, command)| command));
    known.extend(crate::crashes::COMMANDS);
    known.extend(crate::epidemics::COMMANDS);
    known.push(crate::heartbeats::SHRINK);
    known.extend(crate::overload::COMMANDS);
    known.extend(crate::sharding::SHRUNK.map(|(.., command)| command));
    known.extend(crate::consensus::COMMANDS);
    known.extend(crate::raft::COMMANDS);
    known.extend(electives::RUNS.iter().map(|(_, command, ..)| *command));
    known.push(electives::BLOCKS);
    known.extend(SCENARIOS.iter().map(|(_, command, _)| *command));
    known.extend(chapters::RUNS.iter().map(|(_, command)| *command));
    let clock_commands = crate::clocks::commands();
    known.extend(clock_commands.iter().map(String::as_str));
    known.extend(crate::exercises::commands());
    known.extend(NOT_RUN);
    known.extend(mutations::ALL.iter().map(|mutation| mutation.run));
    known.extend(solutions::RUNS.iter().map(|(_, command)| *command));
    let known: Vec<_> = known.into_iter().map(Invocation::read).collect();
    let goals = ["make simulate ", "make sweep ", "make compare ", "make shrink "];
    let mut unknown = vec![];
    let book = Book::here();
    for page in book.pages().iter().filter(|page| page.starts_with("book/")) {
        let text = book.read(page).unwrap();
        let typed = text.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
        let commands = typed
            .flat_map(str::lines)
            .filter(|line| goals.iter().any(|goal| line.starts_with(goal)));
        let commands = commands.filter(|command| !known.contains(&Invocation::read(command)));
        unknown.extend(commands.map(|command| format!("{page}: {command}")));
    }
    assert!(unknown.is_empty(), "no test runs these:\n{}", unknown.join("\n"));
}

/// Otherwise a block would stay on its page, unchecked, after its test is gone.
#[test]
fn every_output_on_a_page_is_named_by_a_test() {
    let tests = sources("book/tools/runs/tests") + &sources("book/tools/check/tests/map");
    let mut names = Book::here().kept_names().unwrap_or_else(|why| panic!("{why}"));
    for mutation in mutations::ALL {
        names.remove(&format!("mutation-{}.txt", mutation.name));
    }
    for (name, _) in solutions::RUNS {
        names.remove(&format!("solution-{name}.txt"));
    }
    let is_named = |name: &str| tests.contains(&format!("\"{name}\","));
    names.retain(|name| !is_named(name) && !is_named(name.trim_end_matches(".txt")));
    assert!(names.is_empty(), "no test keeps {names:?}");
}
