//! `make run BENCH=maelstrom`: tests a node with the real Maelstrom instead of the workbench.

use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::context::{Context, NodeProgram};
use super::flags::take_flag;
use crate::build::Build;
use crate::error::{MakeError, reject};
use crate::goal::Variable::{self, Draw, Faults, Maelstrom, Scenario, Seed};
use crate::workspace::FlagsFor;

/// Where `make maelstrom` installs Maelstrom.
const DOWNLOADED: &str = "maelstrom/maelstrom";

/// Characters that may appear in place of a hyphen when a flag is copied from a formatted page. Maelstrom would pass
/// such a flag to the node without an error, so we reject it.
const NOT_HYPHENS: [char; 6] = ['–', '—', '−', '‐', '‑', '“'];

/// Maelstrom's flags whose values are separated by commas.
const LISTS: [&str; 3] = ["--nemesis", "--consistency-models", "--nodes"];

/// A shell script that runs a command `$1` times. If a run fails, the script prints the note `$2`, if any, and stops.
const REPEAT: &str = r#"runs=$1 note=$2
shift 2
while [ "$runs" -gt 0 ]; do
    "$@" || { status=$?; [ -z "$note" ] || printf '%s\n' "$note" >&2; exit "$status"; }
    runs=$((runs - 1))
done"#;

const CAS_NOTE: &str = "\
note: this challenge needs no `cas`, but Maelstrom's clients always send it. If
no `cas` succeeds, Maelstrom calls even a linearizable history invalid. To check
linearizability alone, read :valid? under :workload in store/latest/results.edn.";

const OUTAGE_NOTE: &str = "\
note: Maelstrom 0.2.4 has no kills or pauses. If it rejects them, run with
partitions only: FLAGS=\"--nemesis partition\"";

pub(super) fn run(make: &Context) -> Result<Command, MakeError> {
    let node = make.node()?;
    for (variable, why) in [
        (Seed, "Maelstrom has no seeds"),
        (Draw, "Maelstrom has no seeds"),
        (Scenario, "Maelstrom has no scenarios"),
        (Faults, "to replace the challenge's faults, pass FLAGS=\"--nemesis partition\""),
    ] {
        if make.asked.get(variable).is_some() && (variable != Draw || make.asked.draws()) {
            return reject(&format!(
                "{}= has no effect with BENCH=maelstrom: {why}",
                variable.name()
            ));
        }
    }
    let challenge = make.challenge()?;
    if make.has_workload(challenge) {
        return reject(&format!(
            "Maelstrom doesn't have the workload of {challenge}: remove BENCH=maelstrom"
        ));
    }
    let flags = make.workspace.flags(challenge, FlagsFor::Maelstrom)?;
    let targets = make.workspace.flags(challenge, FlagsFor::Workbench { draws: false })?;
    let program = program(make)?;
    check_words(&flags)?;
    check_words(make.more_flags)?;
    let node = match node {
        NodeProgram::At(path) => path,
        NodeProgram::OfPackage(name) => make.builder.build(&Build::programs(&[&name]))?.join(name),
    };
    let mut words = [flags, vec!["--bin".into(), node.display().to_string()]].concat();
    words.extend_from_slice(make.more_flags);
    let node_arguments = words.split_off(words.iter().take_while(|word| *word != "--").count());
    let mut words = without_replaced_lists(words);

    let has_outages = |faults: &str| faults.contains("kill") || faults.contains("pause");
    if take_flag(&mut words.clone(), "--nemesis").is_some_and(|faults| has_outages(&faults)) {
        print_note(OUTAGE_NOTE);
    }
    let no_cas = targets.iter().rfind(|flag| flag.starts_with("--no-cas"));
    let note = no_cas.filter(|flag| *flag != "--no-cas=false").map(|_| CAS_NOTE);
    note.into_iter().for_each(print_note);
    let runs = take_test_count(&mut words);

    let mut command = Command::new(&program);
    if runs > 1 || note.is_some() {
        command = Command::new("sh");
        command
            .args(["-c", REPEAT, "sh", &runs.to_string(), note.unwrap_or_default()])
            .arg(program);
    }
    command.arg("test").args(words).args(node_arguments);
    Ok(command)
}

fn print_note(note: &str) {
    // Continue even if stderr is closed.
    let _ = writeln!(io::stderr(), "{note}");
}

/// Keeps only the last `--nemesis` and `--consistency-models`, because Maelstrom would validate the earlier lists too.
/// Also applies and removes the workbench's `--reset-…` flags, which Maelstrom doesn't know.
fn without_replaced_lists(words: Vec<String>) -> Vec<String> {
    let mut kept = vec![];
    for word in words {
        let replaced: &[&str] = match word.split('=').next().unwrap_or_default() {
            "--nemesis" | "--reset-nemesis" => &["--nemesis"],
            "--consistency-models" | "--reset-consistency-models" => &["--consistency-models"],
            "--reset-nodes" => &["--nodes", "--node", "-n", "--node-count"],
            "--reset-faults" => &["--faults"],
            _ => &[],
        };
        for flag in replaced {
            take_flag(&mut kept, flag);
        }
        if replaced.is_empty() || !word.starts_with("--reset-") {
            kept.push(word);
        }
    }
    kept
}

/// Takes `--test-count` out of `words`, and returns how many times to start Maelstrom. Each test needs a new Maelstrom
/// process to get empty disks, because the path of a node's disk contains Maelstrom's process ID.
fn take_test_count(words: &mut Vec<String>) -> u32 {
    let mut others = words.clone();
    let count = take_flag(&mut others, "--test-count").and_then(|count| count.parse().ok());
    let Some(count @ 2..) = count else { return 1 };
    *words = others;
    count
}

/// Rejects common mistakes in the flags, because Maelstrom would silently pass a mistyped word to the node.
fn check_words(words: &[String]) -> Result<(), MakeError> {
    let words: Vec<&str> =
        words.iter().map(String::as_str).take_while(|word| *word != "--").collect();
    for (index, word) in words.iter().enumerate() {
        let follows_list = match words[..index] {
            [.., flag, _] if LISTS.contains(&flag) => true,
            [.., flag] => flag.split_once('=').is_some_and(|(name, _)| LISTS.contains(&name)),
            [] => false,
        };
        let advice = if word.starts_with(NOT_HYPHENS) {
            "start flags with plain hyphens, as in --rate"
        } else if word.split_once('=').is_some_and(|(name, _)| Variable::named(name).is_some()) {
            "put make variables outside FLAGS=, and the node's arguments after --"
        } else if follows_list && !word.starts_with('-') && !word.contains('/') {
            "separate values with commas alone, and put the node's arguments after --"
        } else {
            continue;
        };
        return reject(&format!("Maelstrom would pass {word} to the node: {advice}"));
    }
    Ok(())
}

/// Finds Maelstrom. It tries the program or folder in `MAELSTROM=`, then the downloaded copy, then the `PATH`.
fn program(make: &Context) -> Result<PathBuf, MakeError> {
    let root = make.workspace.root();
    let program = match make.asked.get(Maelstrom) {
        Some(folder) if root.join(folder).is_dir() => Path::new(folder).join("maelstrom"),
        Some(program) => program.into(),
        None if root.join(DOWNLOADED).exists() => DOWNLOADED.into(),
        None => "maelstrom".into(),
    };
    let is_in = |folder: &Path| {
        folder
            .join(&program)
            .metadata()
            .is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    };
    let exists = match program.components().count() {
        1 => std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default())
            .any(|folder| is_in(&folder)),
        _ => is_in(root),
    };
    if !exists {
        return reject(&format!(
            "there is no program {}. `make maelstrom` downloads it; it needs Java 11 or later, gnuplot and Graphviz. \
             If you have it elsewhere: MAELSTROM=/path/to/maelstrom",
            program.display()
        ));
    }
    Ok(program)
}
