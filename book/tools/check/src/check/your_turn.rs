//! Checks that "Your turn" states its goal last, and has a hint for each checkpoint.

use regex::Regex;

use super::{line_of, section};
use crate::page::Fault;
use crate::repository::Repository;

const HEADING: &str = "## Your turn";
const GOAL: &str = "You're done when";
const CHECKPOINT_HINTS: &str = "<details><summary>Hint: if you miss a checkpoint</summary>";

/// What is wrong with "Your turn" in `text`, which is the chapter on `challenge`.
pub fn faults(challenge: &str, text: &str, repository: &Repository) -> Vec<Fault> {
    let Some(turn) = section(text, HEADING) else { return vec![] };
    let open_text = turn.split_once("<details>").map_or(turn, |(open_text, _)| open_text);
    let mut problems = Vec::from_iter(misplaced_goal(open_text));

    let listed = listed_checkpoints(open_text);
    let folder = format!("workbench/checkpoints/{challenge}/");
    if listed.len() != repository.files(&folder, ".toml").len() {
        problems.push(format!("list each checkpoint in {folder}, as in `1. **Its name.**`"));
    }
    let hints = turn.split_once(CHECKPOINT_HINTS).map_or("", |(_, rest)| rest);
    let hints = hints.split_once("</details>").map_or(hints, |(hints, _)| hints);
    for name in listed.iter().filter(|name| !hints.contains(*name)) {
        problems.push(format!("add a hint that starts with {name} below {CHECKPOINT_HINTS}"));
    }

    let line = line_of(text, HEADING);
    problems.into_iter().map(|problem| (line, problem)).collect()
}

/// Only a table or a block of code may follow the goal's paragraph, because readers leave for the editor there.
fn misplaced_goal(open_text: &str) -> Option<String> {
    let Some((_, rest)) = open_text.split_once(GOAL) else {
        return Some(format!("state the goal before the hints, starting with \"{GOAL}\""));
    };
    let is_prose = |paragraph: &&str| !paragraph.starts_with('|') && !paragraph.starts_with("```");
    let paragraph = rest.trim_end().split("\n\n").skip(1).find(is_prose)?;
    let first_line = paragraph.lines().next().unwrap_or_default();
    Some(format!("move this paragraph above \"{GOAL}\": {first_line}"))
}

/// The checkpoints' names as their hints have them, such as `**A restart.**`. A chapter has a numbered list of its
/// checkpoints, or says that its only one is `called **A restart**`.
fn listed_checkpoints(open_text: &str) -> Vec<String> {
    let name = Regex::new(r"(?m)^\d+\. \*\*([^*]+)\.\*\*|called \*\*([^*]+)\*\*");
    let name = name.expect("a valid pattern");
    let names = name.captures_iter(open_text).map(|found| found.extract());
    names.map(|(_, [name])| format!("**{name}.**")).collect()
}
