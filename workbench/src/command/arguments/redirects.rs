//! Detects common mistakes, such as `workbench run` for `workbench test`, and suggests the right command line.
//!
//! Clap's own suggestions are based on spelling alone, which can do harm. For `run`, clap would suggest `prune`, which
//! deletes runs. For `-w broadcast-3c`, clap would suggest `-w broadcast`. That workload runs without the partitions of
//! the challenge `broadcast-3c`, so a faulty node could pass.

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Command, Error, ValueEnum};
use runner::cluster::reaper;
use workbench_make::shell::quoted;
use world::text::{escape_control, joined, wrap};
use world::workload::{Workload, WorkloadKind};

use super::challenge_flag::expands;
use super::typed::{Typed, WORKLOAD};
use crate::challenge::{Catalogue, consensus_advice};
use crate::custom::registry::known;
use crate::options::flags_for_node;

/// The commands that delete files or kill processes.
const DESTRUCTIVE: [&str; 3] = ["prune", "remove", reaper::ARGUMENT];

/// If the command line has a common mistake, returns an error that says what to type instead.
pub(super) fn redirect(program: &Command, typed: &Typed) -> Result<(), Error> {
    let advice = match typed.command {
        Some(_) if typed.has("-h") || typed.has("--help") => None,
        Some(command) if expands(command) => number_of_runs(command, typed)
            .or_else(|| challenge_as_workload(typed))
            .or_else(|| workload_as_challenge(typed))
            .or_else(|| missing_challenge(typed)),
        Some(command) if command.get_name() == "watch" => challenge_as_workload(typed),
        Some(_) => None,
        None => unknown_command(program, typed),
    };
    advice.map_or(Ok(()), |advice| {
        Err(Error::raw(
            ErrorKind::UnknownArgument,
            format!("{}\n", escape_control(advice.trim_end())),
        ))
    })
}

/// Removes destructive commands from clap's suggestions for a misspelled command.
pub(super) fn without_unsafe_tips(mut error: Error) -> Error {
    if let Some(ContextValue::Strings(mut tips)) = error.remove(ContextKind::SuggestedSubcommand) {
        tips.retain(|command| !DESTRUCTIVE.contains(&command.as_str()));
        if tips.is_empty() {
            error.remove(ContextKind::Suggested);
        } else {
            error.insert(ContextKind::SuggestedSubcommand, ContextValue::Strings(tips));
        }
    }
    error
}

/// If clap has rejected a flag that may be meant for the node, adds a tip to put that flag after `--`.
pub(super) fn with_tip_for_node(mut error: Error, typed: &Typed) -> Error {
    let command = typed.command.filter(|_| typed.has("--bin"));
    let Some(words) = command.and_then(|command| flags_for_node(command, typed.own_arguments()))
    else {
        return error;
    };
    // Clap reads `-workers` as `-w orkers`, and reports an invalid value rather than an unknown flag.
    let as_value = words[0].get(2..).map(|value| ContextValue::String(value.to_owned()));
    if error.kind() != ErrorKind::UnknownArgument
        && error.get(ContextKind::InvalidValue) != as_value.as_ref()
    {
        return error;
    }
    // Drop far-fetched suggestions, such as `--scenario` for `--version`. A typo rarely changes the first letter.
    let name = words[0].trim_start_matches('-').split('=').next().unwrap_or_default();
    if let Some(ContextValue::String(similar)) = error.get(ContextKind::SuggestedArg)
        && similar.chars().nth(2) != name.chars().next()
        && !similar.contains(name)
    {
        error.remove(ContextKind::SuggestedArg);
        error.remove(ContextKind::Usage);
    }
    let words: Vec<String> = words.iter().map(|word| quoted(escape_control(word))).collect();
    let tip = format!("to pass it to the node, put it at the end: `-- {}`", words.join(" "));
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    error
}

/// Advice for a first argument that is not a command, such as `run`, `list`, `broadcast-3c` or a flag.
fn unknown_command(program: &Command, typed: &Typed) -> Option<String> {
    let (&word, rest) = typed.arguments.split_first()?;
    let is_workbench = program.find_subcommand("challenges").is_some();
    let instead = match word {
        // `help` is a valid command, but clap only adds it during parsing.
        "help" => return None,
        "simulate" | "lab" if is_workbench => return Some(needs_rust(word, typed)),
        "run" | "simulate" => typed.command_line(&["test"], rest),
        "list" | "ls" | "challenge" | "workloads" | "stages" if is_workbench => {
            typed.command_line(&["challenges"], rest)
        }
        _ if word.starts_with('-') => {
            typed.value(&["--challenge", "--bin", "--scenario", "-w", "--workload"])?;
            let test = typed.command_line(&["test"], typed.arguments);
            return Some(format!("the command is missing. Run:\n  {test}"));
        }
        _ => {
            let needs_program = is_workbench && !typed.has("--bin");
            let program: &[&str] = if needs_program { &["--bin", "PROGRAM"] } else { &[] };
            let rest = [program, rest].concat();
            let test = |name| typed.command_line(&["test", "--challenge", name], &rest);
            let catalogue = Catalogue::open().ok()?;
            catalogue.similar(word).into_iter().map(test).reduce(|all, one| all + "\n  " + &one)?
        }
    };
    Some(format!("there is no command `{word}`. You may want:\n  {instead}"))
}

/// Advice for `simulate` and `lab`, which exist as `make simulate` and `make lab` but not as workbench commands.
fn needs_rust(goal: &str, typed: &Typed) -> String {
    let command = if goal == "lab" { "watch" } else { "test" };
    let processes = typed.command_line(&[command, "--challenge", "NAME", "--bin", "PROGRAM"], &[]);
    format!(
        "`{goal}` runs a Rust stage in virtual time. In a clone of the repository:\n  \
         make {goal} MODULE=my-stage\n\
         For a node in any language, in real time:\n  {processes}"
    )
}

/// Advice for `test --seeds` and `sweep --test-count`, where the user has mixed up the flags of the two commands.
fn number_of_runs(command: &Command, typed: &Typed) -> Option<String> {
    let name = command.get_name();
    if typed.has("--seeds") && !typed.accepts("seeds") {
        let sweep = typed.command_line(&["sweep"], typed.arguments);
        let mut advice = format!("`{name}` has no --seeds. To try many seeds, run:\n  {sweep}");
        if typed.accepts("test-count") {
            let count = typed.value(&["--seeds"]).unwrap_or("N");
            advice += &format!("\nFor full runs, one at a time, write `--test-count {count}`.");
        }
        return Some(advice);
    }
    let count = typed.value(&["--test-count"]).filter(|_| typed.accepts("seeds"))?;
    Some(format!("`{name}` has no --test-count: write `--seeds {count}`"))
}

/// Advice for a challenge that is passed as a workload, as in `-w broadcast-3c`.
fn challenge_as_workload(typed: &Typed) -> Option<String> {
    let value = typed.value(WORKLOAD).filter(|value| !is_workload(value))?;
    let catalogue = Catalogue::open().ok()?;
    // `value` may be a custom workload that this program doesn't include. In that case, let clap report the error.
    if catalogue.challenges().ok()?.iter().any(|challenge| challenge.workload() == value) {
        return None;
    }
    let flags = challenge_flags(&catalogue.similar(value))?;
    let workloads = WorkloadKind::value_variants().iter().map(|kind| kind.name());
    let workloads = wrap("", "", &format!("The workloads are {}.", joined(workloads, "and")));
    Some(format!(
        "`{value}` is not a workload. For a challenge, write:{flags}\n{workloads}{}",
        consensus_advice(value).trim_start()
    ))
}

/// Advice for a workload that is passed as a challenge, as in `--challenge broadcast`.
fn workload_as_challenge(typed: &Typed) -> Option<String> {
    let value = typed.value(&["--challenge"]).filter(|value| is_workload(value))?;
    let challenges = Catalogue::open().ok()?.challenges().ok()?;
    if challenges.iter().any(|challenge| challenge.name.eq_ignore_ascii_case(value)) {
        return None;
    }
    let workload = value.trim().to_lowercase();
    let with_workload = challenges.iter().filter(|challenge| challenge.workload() == workload);
    let names: Vec<&str> = with_workload.map(|challenge| challenge.name.as_str()).collect();
    Some(match challenge_flags(&names) {
        Some(flags) => format!("`{value}` is a workload. For a challenge with it, write:{flags}"),
        None => format!("`{value}` is a workload without a challenge: write `-w {workload}`"),
    })
}

/// Advice for a command line without `--challenge`, `--workload` or `--scenario`, such as `test echo --bin ./node`.
fn missing_challenge(typed: &Typed) -> Option<String> {
    let flags = ["--challenge", "--workload", "--scenario"];
    let words = typed.own_arguments();
    if flags.iter().any(|flag| typed.has(flag)) || words.iter().any(|word| word.starts_with("-w")) {
        return None;
    }
    let catalogue = Catalogue::open().ok()?;
    match words.first().filter(|word| catalogue.names().contains(word)) {
        Some(name) => Some(format!("`{name}` needs a flag: write `--challenge {name}`")),
        None => Some(
            "name what to run: --challenge <NAME>, --workload <NAME> or --scenario <FILE>.\n\
             `workbench challenges` lists the challenges."
                .to_owned(),
        ),
    }
}

fn is_workload(name: &str) -> bool {
    WorkloadKind::from_str(name.trim(), true).is_ok()
        || known().iter().any(|custom| custom.name() == name.trim())
}

fn challenge_flags(names: &[&str]) -> Option<String> {
    names.iter().map(|name| format!("\n  --challenge {name}")).reduce(|all, one| all + &one)
}
