//! Generates the Markdown below `<!-- mutation NAME -->`: a small change to a stage, and commands to try and undo it.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{diff, fenced, listing};
use crate::page::Mark;
use crate::repository::Repository;
use entry::Mutation;

/// The format of an entry in `mutations.toml`. The `build.rs` of `book/tools/runs` uses the same module.
#[path = "../../../runs/mutation.rs"]
mod entry;

const MUTATIONS: &str = "book/tools/runs/mutations.toml";
const OMITTED_RULES: &str = "book/tools/runs/omitted_rules.toml";

#[derive(Deserialize)]
struct Omission {
    breaks: Option<String>,
    #[serde(flatten)]
    mutation: Mutation,
}

/// The mutation's description, diff and commands, with the link anchor `#mutation-NAME`.
///
/// If later commands on the page need the change, the option `undo=later` leaves undoing it to the page. If the
/// page has already given the same commands, `commands=above` omits them.
pub fn mutation(mark: &Mark, repository: &Repository) -> Result<String, String> {
    let name = mark.source();
    let mutations: BTreeMap<String, Mutation> = toml::from_str(&repository.read(MUTATIONS)?)
        .map_err(|error| format!("{MUTATIONS}: {error}"))?;
    let Some(mutation) = mutations.get(name) else {
        let names: Vec<_> = mutations.keys().map(String::as_str).collect();
        return Err(format!("there is no mutation `{name}`. There are: {}", names.join(", ")));
    };
    block(mark, repository, mutation, &mutation.run)
}

/// Like [`mutation`], for an entry of `omitted_rules.toml`. Its command runs the stage's rule tests.
pub fn omission(mark: &Mark, repository: &Repository) -> Result<String, String> {
    let (mutation, _) = read_omission(mark.source(), repository)?;
    let package = mutation.stage_crate(&repository.root).package;
    block(mark, repository, &mutation, &format!("cargo test -p {package} --test rules"))
}

/// The start of the output of that command, which names the broken rule.
pub fn broken(mark: &Mark, repository: &Repository) -> Result<String, String> {
    let (_, rule) = read_omission(mark.source(), repository)?;
    Ok(fenced("text", &[format!("Broken rule: \"{}\" …", rule.replace('_', " "))]))
}

/// An omission's change, and the rule test that it breaks.
fn read_omission(name: &str, repository: &Repository) -> Result<(Mutation, String), String> {
    let groups: BTreeMap<String, BTreeMap<String, Omission>> =
        toml::from_str(&repository.read(OMITTED_RULES)?)
            .map_err(|error| format!("{OMITTED_RULES}: {error}"))?;
    match groups.into_values().find_map(|mut group| group.remove(name)) {
        Some(Omission { mutation, breaks: Some(rule) }) => Ok((mutation, rule)),
        _ => Err(format!("{OMITTED_RULES} has no entry `{name}` that breaks a rule test")),
    }
}

fn block(
    mark: &Mark,
    repository: &Repository,
    mutation: &Mutation,
    run: &str,
) -> Result<String, String> {
    let (name, Mutation { says, find, replace, .. }) = (mark.source(), mutation);
    // Unindent the old and new lines together, so that they keep their relative indentation.
    let lines: Vec<&str> = find.lines().chain(replace.lines()).collect();
    let lines = listing::without_indent(&lines);
    let (old, new) = lines.split_at(find.lines().count());
    let text = |lines: &[String]| lines.iter().map(|line| format!("{line}\n")).collect::<String>();
    let changes = diff::changes(&text(old), &text(new));
    let path = mutation.path(&repository.root);
    let restore = format!("git restore {}", path.display());
    let commands = match mark.words[1..].join(" ").as_str() {
        "" => fenced("sh", &[run, &restore]),
        "undo=later" => fenced("sh", &[run]),
        "commands=above" => String::new(),
        _ => return Err("only undo=later or commands=above may follow the name".into()),
    };
    Ok(format!(
        "<a id=\"mutation-{name}\"></a>{says} `{}` {}\n{}{commands}",
        path.display(),
        diff::count(&changes),
        fenced("diff", &changes),
    ))
}
