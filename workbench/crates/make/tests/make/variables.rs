//! Which variables take effect, from the command line or the environment.

use crate::dry_run::with_typed;
use crate::folder::{Folder, assert_contains};

/// The normalised command for a line, and the note about variables from the environment.
fn meant(line: &str) -> (String, Option<String>) {
    with_typed(line, |typed, goal| {
        (typed.invocation(goal).expect(line).to_string(), typed.note(goal))
    })
}

#[test]
fn an_environment_variable_takes_effect_and_is_reported() {
    for (exported, typed, come) in [
        ("KEEP=100", "make prune", "comes"),
        ("MODULE=echo SEEDS=5", "make sweep", "come"),
        ("FLAGS=--strict SEED=7 WORKLOAD=other", "make simulate MODULE=echo", "come"),
        ("BENCH=maelstrom BIN=/opt/node MAELSTROM=here", "make run CHALLENGE=echo", "come"),
    ] {
        let (command, note) = meant(&format!("{exported} {typed}"));
        assert_eq!(command, meant(&format!("{typed} {exported}")).0);
        assert_eq!(note, Some(format!("{exported} {come} from the environment")));
    }
}

#[test]
fn overridden_empty_and_irrelevant_environment_variables_are_ignored() {
    for (exported, typed) in [
        ("KEEP=100", "make prune KEEP=3"),
        ("BIN=/usr/bin SCENARIO=other.toml MAELSTROM=here", "make run MODULE=echo CHALLENGE=echo"),
        ("MODULE=echo WORKLOAD=echo DRAW=yes", "make run BIN=/opt/node SCENARIO=cut.toml"),
        ("SEED=7 FAULTS=any DRAW=yes SCENARIO=cut.toml", "make run MODULE=echo BENCH=maelstrom"),
        ("MODULE=echo KEEP= PORT=80", "make prune"),
        ("STAGE=production", "make test"),
        ("CHALLENGE=secret", "make run MODULE=echo"),
    ] {
        assert_eq!(meant(&format!("{exported} {typed}")), (typed.to_owned(), None));
    }
}

#[test]
fn a_command_can_be_typed_in_several_ways() {
    for line in [
        "make run MODULE=echo/ 'WORKLOAD=other/ ' DRAW=On",
        "MODULE=mine make run STAGE=echo CHALLENGE=other DRAW=1",
        "make run prune KEEP=3 DRAW=yes WORKLOAD=other MODULE=echo SEED=",
    ] {
        assert_eq!(meant(line).0, "make run MODULE=echo CHALLENGE=other DRAW=yes");
    }
}

#[test]
fn a_variable_without_effect_is_rejected() {
    let folder = Folder::new();
    for (typed, why) in [
        ("run modul=echo", "modul= has no effect on `make run`, which takes MODULE= CHALLENGE= "),
        ("simulate BIN=node.py CHALLENGE=echo", "BIN= has no effect on `make simulate`"),
        ("simulate MODULE=echo SEEDS=5", "SEEDS= has no effect on `make simulate`"),
        ("sweep MODULE=echo BENCH=maelstrom", "BENCH= has no effect on `make sweep`"),
        ("run MODULE=echo STAGE=echo", "STAGE= is another name for MODULE="),
        ("run MODULE=echo BIN=node.py", "BIN= replaces MODULE="),
        ("sweep MODULE=echo BIN=node.py CHALLENGE=echo", "BIN= replaces MODULE="),
        ("simulate BIN=node.py", "pass BIN= and CHALLENGE= to `make run`"),
        ("lab BIN=node.py CHALLENGE=echo", "BIN= has no effect on `make lab`"),
        ("lab PUZZLE=first MODULE=echo", "MODULE= has no effect with PUZZLE="),
        ("watch MODULE=echo PUZZLE=first", "PUZZLE= has no effect on `make watch`"),
        ("lab SCENARIO=cut.toml", "MODULE=: name a stage"),
        ("run MODULE=echo DRAW=maybe", "DRAW=maybe: use yes or no"),
        ("run MODULE=echo SCENARIO=a DRAW=yes", "DRAW= has no effect with SCENARIO="),
        ("run MODULE=echo SCENARIO=a CHALLENGE=echo", "CHALLENGE= has no effect with SCENARIO="),
        ("run MODULE=echo BENCH=maelstrom SEED=7", "SEED= has no effect with BENCH=maelstrom"),
        ("run MODULE=echo BENCH=maelstrom DRAW=yes", "Maelstrom has no seeds"),
        ("run MODULE=echo BENCH=maelstrom SCENARIO=a", "Maelstrom has no scenarios"),
        ("run MODULE=echo BENCH=maelstrom FAULTS=kill", "--nemesis partition"),
        ("run MODULE=echo BENCH=jepsen", "no such test harness. Choose from: workbench maelstrom"),
    ] {
        assert_contains(&folder.rejects(&format!("make {typed}")), why);
    }
}

#[test]
fn an_unknown_name_is_rejected_with_the_valid_names() {
    let folder = Folder::new();
    for (typed, wrong) in [
        ("run MODULE=third", "MODULE=third: there is no such stage"),
        ("run MODULE=workbench", "MODULE=workbench: there is no such stage"),
        ("run", "MODULE=: name a stage"),
        ("run MODULE=echo CHALLENGE=third", "CHALLENGE=third: there is no such challenge"),
        ("run BIN=node.py CHALLENGE=third", "CHALLENGE=third: there is no such challenge"),
        ("run BIN=node.py", "CHALLENGE=: name a challenge"),
        ("simulate MODULE=third", "MODULE=third: there is no such stage"),
        ("diff MODULE=third", "MODULE=third: there is no such stage"),
        ("diff MODULE=echo FROM=third", "FROM=third: there is no such stage"),
        ("compare MODULE=echo FROM=third", "FROM=third: there is no such stage"),
        ("new MODULE=fourth FROM=third", "FROM=third: there is no such stage"),
        ("test MODULE=third", "MODULE=third: there is no such stage"),
        ("new MODULE=fourth CHALLENGE=third", "CHALLENGE=third: there is no such challenge"),
    ] {
        assert_eq!(
            folder.rejects(&format!("make {typed}")),
            format!("{wrong}. Choose from: echo second-stage.")
        );
    }
}
