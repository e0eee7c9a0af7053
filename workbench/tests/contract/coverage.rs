//! Checks that the suite covers every workload, fault and command in the help, and every finding.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use libtest_mimic::{Failed, Trial};

use crate::matrix::{VARIATIONS, Variation};
use crate::sandbox::{REPOSITORY, WORKBENCH};
use crate::subjects::{SUBJECTS, Symptom};

/// The commands and make goals that `exercise.rs` types.
const EXERCISED: &str =
    "test run simulate sweep shrink watch lab debug check report diagram trace compare progress";

/// The commands and make goals that neither run nodes for a user nor read a run.
const UNRELATED: &str = "help challenges new remove diff prune build clean book site book-serve maelstrom \
    test-all test-changed test-rest test-browser lint bench bench-sweeps fuzz soak dist";

pub fn trials() -> Vec<Trial> {
    vec![
        Trial::test("every_workload_has_a_subject", every_workload_has_a_subject),
        Trial::test("every_fault_is_a_variation", every_fault_is_a_variation),
        Trial::test("every_command_is_exercised", every_command_is_exercised),
        Trial::test("every_common_finding_has_a_subject", every_common_finding_has_a_subject),
    ]
}

fn every_workload_has_a_subject() -> Result<(), Failed> {
    let known = SUBJECTS.iter().map(|subject| subject.workload);
    require(values_of("--workload"), known, "subjects.rs")
}

fn every_fault_is_a_variation() -> Result<(), Failed> {
    let lists = VARIATIONS.iter().map(|variation| match variation {
        Variation::Faults(faults) => *faults,
        _ => "",
    });
    let faults = [values_of("--faults"), values_of("--nemesis")].concat();
    require(faults, lists.flat_map(|faults| faults.split(',')), "matrix.rs")
}

fn every_command_is_exercised() -> Result<(), Failed> {
    let help = stdout(Command::new(WORKBENCH).env_clear().arg("--help"));
    let commands = help.lines().skip_while(|line| *line != "Commands:").skip(1);
    let commands = commands.take_while(|line| !line.is_empty());
    let mut names: Vec<_> =
        commands.filter_map(|line| first_word(line.strip_prefix("  ")?)).collect();
    let goals =
        stdout(Command::new("make").arg("help").current_dir(REPOSITORY).env_remove("MAKEFLAGS"));
    names.extend(goals.lines().filter_map(|line| first_word(line.strip_prefix("make ")?)));
    require(names, EXERCISED.split(' ').chain(UNRELATED.split(' ')), "exercise.rs")
}

/// A workload's own findings need no subject each, because they all come from one checker.
fn every_common_finding_has_a_subject() -> Result<(), Failed> {
    let source =
        fs::read_to_string(format!("{REPOSITORY}/workbench/crates/world/src/checker/finding.rs"))?;
    let names = source.split("= Finding(\"").skip(1).filter_map(|rest| rest.split('"').next());
    // A custom checker reports this about a run's faults, so no bug in a server causes it. `custom::faults` tests it.
    let names = names.filter(|name| *name != "vacuous");
    // This one only qualifies a finding of the checker for keys. `flags::strict` tests it.
    let names = names.filter(|name| *name != "missing-keys");
    // This one is about a run's kills. `flags::strict` tests it.
    let names = names.filter(|name| *name != "untried-restarts");
    // These are notes on a run's logs or journal. They come from no checker, and never decide a verdict.
    let notes = ["closed-client", "panics", "unreadable-replies", "serde-errors"];
    let names = names.filter(|name| !notes.contains(name));
    let known = SUBJECTS.iter().flat_map(|subject| match &subject.symptom {
        Symptom::Invalid(names) => names,
        Symptom::Warning(name) => std::slice::from_ref(name),
        Symptom::EndsRun(_) | Symptom::Abort(_) => &[],
    });
    require(names.map(str::to_owned).collect(), known.copied(), "subjects.rs")
}

/// Fails if `names` is empty, or contains a name that is not `known`.
fn require<'a>(
    names: Vec<String>,
    known: impl Iterator<Item = &'a str>,
    file: &str,
) -> Result<(), Failed> {
    let known: BTreeSet<&str> = known.collect();
    let missing: Vec<_> = names.iter().filter(|name| !known.contains(name.as_str())).collect();
    match missing[..] {
        _ if names.is_empty() => Err("the test no longer finds the names".into()),
        [] => Ok(()),
        _ => Err(format!("add {missing:?} to {file} of the contract suite").into()),
    }
}

/// The possible values of a flag of `workbench test`.
fn values_of(flag: &str) -> Vec<String> {
    let help = stdout(Command::new(WORKBENCH).env_clear().args(["test", "--help"]));
    let lines = help.lines().skip_while(|line| !line.contains(&format!("{flag} <"))).skip(1);
    let lines = lines
        .skip_while(|line| !line.contains("Possible values:"))
        .take_while(|line| !line.trim().is_empty());
    let values = lines.filter_map(|line| line.trim().strip_prefix("- ")?.split(':').next());
    values.map(str::to_owned).collect()
}

fn first_word(text: &str) -> Option<String> {
    text.split(' ').next().filter(|word| !word.is_empty()).map(str::to_owned)
}

fn stdout(command: &mut Command) -> String {
    String::from_utf8_lossy(&command.output().expect("a program").stdout).into_owned()
}
