//! The cheat sheet: every command for readers, as `make help` lists them.

use std::path::Path;
use std::process::Command;

use crate::keep;

/// The column in which the help's descriptions start.
const DESCRIPTION_COLUMN: usize = 38;

/// A row of a table: what to type, and its effect. A heading has no effect.
type Row = (String, String);

/// The rows of one paragraph of the help. A description may continue on the following lines.
fn rows(paragraph: &str) -> Vec<Row> {
    let mut rows: Vec<Row> = vec![];
    for line in paragraph.lines() {
        if line.ends_with(':') && !line.starts_with(' ') {
            rows.push((format!("**{}**", line.trim_end_matches(':')), String::new()));
            continue;
        }
        let gap = line.char_indices().nth(DESCRIPTION_COLUMN).map(|(index, _)| index);
        let gap = gap.filter(|index| line[..*index].ends_with("  "));
        let (typed, effect) = line.split_at(gap.unwrap_or(line.len()));
        if !typed.trim().is_empty() {
            rows.push((format!("`{}`", typed.trim()), String::new()));
        }
        let (_, description) = rows.last_mut().expect("a command before its description");
        *description = format!("{description} {effect}").trim().to_owned();
    }
    rows
}

fn table(heading: &str, rows: impl Iterator<Item = Row>) -> String {
    // Markdown would turn the dashes of a flag into an en dash.
    let rows =
        rows.map(|(typed, effect)| format!("| {typed} | {} |\n", effect.replace("--", "-\\-")));
    format!("| {heading} | effect |\n|---|---|\n{}", rows.collect::<String>())
}

#[test]
fn the_cheat_sheet_has_every_command_for_readers() {
    let root = Path::new(env!("CARGO_WORKSPACE_DIR"));
    let mut make = Command::new("make");
    // `make test-all` hands its own flags down, and a make within a make names its folder.
    for variable in ["MAKEFLAGS", "MFLAGS", "MAKELEVEL"] {
        make.env_remove(variable);
    }
    let output = make.arg("help").current_dir(root).output().expect("make starts");
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    let lines = text.lines().take_while(|line| !line.starts_with("For contributors"));
    let kept: String = lines.map(|line| format!("{line}\n")).collect();
    // Not the names of stages: readers have stages of their own.
    let paragraphs = kept.split("\n\n").filter(|paragraph| !paragraph.starts_with("Stages: "));
    let paragraphs = paragraphs.map(|paragraph| rows(paragraph.trim_matches('\n')));
    let is_command = |(typed, _): &Row| typed.starts_with("`make ");
    let (commands, variables): (Vec<_>, Vec<_>) =
        paragraphs.partition(|rows| rows.iter().any(is_command));
    keep("make-commands.md", &table("command", commands.concat().into_iter().filter(is_command)));
    keep("make-variables.md", &table("variable", variables.into_iter().flatten()));
}
