//! Lines of `challenges.mk` that have no effect.
//!
//! An unused line normally causes only a note, because the user may be about to include it in a stage's `flags`.
//! A likely typo is an error. For example, if `echo_targets` is misspelt as `echo_tragets`, we reject the challenge
//! `echo`. Otherwise, a run could pass without meeting the challenge's performance targets.

use std::path::Path;

use super::definition::Definition;
use super::lines::{TARGETS, challenges_file};
use super::spelling::typos;

pub(super) fn notes(definitions: &[Definition], root: &Path) -> Vec<String> {
    let note = |line| format!("note: {}", describe(line, definitions, root));
    unused(definitions).map(note).collect()
}

/// Marks a challenge as invalid if an unused line was probably meant for it, but has a typo in its name.
pub(super) fn reject_misspelt(definitions: &mut [Definition], root: &Path) {
    let mistakes: Vec<(String, String)> = unused(definitions)
        .filter_map(|line| {
            let challenge = intended_name(line, definitions)?.trim_end_matches(TARGETS).to_owned();
            Some((challenge, describe(line, definitions, root)))
        })
        .collect();
    for challenge in definitions {
        let mistake = mistakes.iter().find(|(name, _)| *name == challenge.name);
        challenge.mistake = challenge.mistake.take().or(mistake.map(|(_, why)| why.clone()));
    }
}

fn describe(line: &Definition, definitions: &[Definition], root: &Path) -> String {
    let advice = match intended_name(line, definitions) {
        Some(name) => format!("rename it to `{name}`, or remove it"),
        None => "it names no workload, and no challenge uses it".to_owned(),
    };
    let (path, number) = (challenges_file(root), line.line.unwrap_or_default());
    format!("{}:{number}: `{}` has no effect: {advice}", path.display(), line.name)
}

/// The lines that don't define a challenge or its targets, and that no other definition uses.
fn unused(definitions: &[Definition]) -> impl Iterator<Item = &Definition> {
    definitions.iter().filter(|line| {
        let uses = |other: &Definition| {
            other.references.contains(&line.name)
                || line.name.strip_suffix(TARGETS) == Some(&other.name)
        };
        line.line.is_some() && !is_challenge(line, definitions) && !definitions.iter().any(uses)
    })
}

fn is_challenge(definition: &Definition, definitions: &[Definition]) -> bool {
    let mut reached = vec![definition];
    for index in 0.. {
        let Some(next) = reached.get(index).copied() else { break };
        let is_new = |other: &&Definition| reached.iter().all(|seen| seen.name != other.name);
        let referenced = definitions.iter().filter(|other| next.references.contains(&other.name));
        let referenced: Vec<&Definition> = referenced.filter(is_new).collect();
        reached.extend(referenced);
    }
    let mut flags = reached.iter().flat_map(|one| &one.flags);
    !definition.name.ends_with(TARGETS)
        && flags.any(|flag| flag.starts_with("-w") || flag.starts_with("--workload"))
}

/// Guesses the name that the user meant to give an unused line. Returns `None` if there is no likely candidate.
fn intended_name(line: &Definition, definitions: &[Definition]) -> Option<String> {
    let challenges = definitions.iter().filter(|one| is_challenge(one, definitions));
    let candidates = challenges.filter_map(|Definition { name, line: number, .. }| {
        let lines_below = line.line.zip(*number).and_then(|(own, other)| own.checked_sub(other));
        let targets = format!("{name}{TARGETS}");
        let follows = lines_below == Some(1) && line.name.ends_with(TARGETS);
        let typos = typos(&line.name, &targets)
            .or(typos(&line.name, &format!("{TARGETS}{name}")))
            .or(follows.then_some(usize::MAX))?;
        Some((typos, lines_below.unwrap_or(usize::MAX), targets))
    });
    candidates.min().map(|(.., name)| name)
}
