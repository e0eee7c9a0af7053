//! What every stage of the tutorial must have.

use std::fs;
use std::path::Path;

use book_check::Book;
use syn::Item;
use workbench_make::Workspace;

fn workspace() -> Workspace {
    Workspace::read(Path::new(env!("CARGO_WORKSPACE_DIR"))).expect("a workspace")
}

/// The stages, without those that a reader has created.
fn stages(workspace: &Workspace) -> Vec<&str> {
    let mut stages = workspace.stages();
    stages.retain(|stage| workspace.is_listed(stage));
    assert!(!stages.is_empty());
    stages
}

/// The text of each file below `path` that has this extension.
fn read_all(path: &Path, extension: &str) -> Vec<String> {
    if path.extension() == Some(extension.as_ref()) {
        return vec![fs::read_to_string(path).expect("a text file")];
    }
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    entries.flat_map(|entry| read_all(&entry.path(), extension)).collect()
}

/// The `type` of each message that a source file defines in an enum of requests or responses.
fn message_types(source: &str) -> Vec<String> {
    let mut types = vec![];
    for item in syn::parse_file(source).expect("valid Rust").items {
        let Item::Enum(item) = item else { continue };
        let name = item.ident.to_string();
        if name.ends_with("Request") || name.ends_with("Response") {
            types
                .extend(item.variants.iter().map(|variant| snake_case(&variant.ident.to_string())));
        }
    }
    types
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.push(letter.to_ascii_lowercase());
    }
    snake
}

#[test]
fn every_request_and_response_appears_in_a_snapshot() {
    let workspace = workspace();
    let mut missing = vec![];
    for stage in stages(&workspace) {
        let folder = workspace.root().join(workspace.stage_crate(stage).folder);
        let sources = read_all(&folder.join("src"), "rs");
        let mut types: Vec<_> = sources.iter().flat_map(|source| message_types(source)).collect();
        assert!(!types.is_empty(), "{stage} has no enum of requests or responses");
        let snapshots = read_all(&folder.join("tests"), "snap").concat();
        types.retain(|name| !snapshots.contains(&format!(r#""body":{{"type":"{name}""#)));
        missing.extend(types.iter().map(|name| format!("{stage}: {name}")));
    }
    assert!(
        missing.is_empty(),
        "No snapshot has these messages. Add a test to the stage's tests/all/protocol.rs:\n{}",
        missing.join("\n")
    );
}

#[test]
fn every_chapter_names_the_diff_of_its_stage_and_links_to_its_source() {
    let workspace = workspace();
    let mut missing = vec![];
    for stage in stages(&workspace) {
        let stage = stage.trim_start_matches("stage-");
        let chapter = if stage == "lock" { "write-your-own-test" } else { stage };
        let text = Book::here().read(&format!("book/src/{chapter}.md")).unwrap();
        let command = format!("make diff MODULE={stage}");
        if !text.split(['`', '\n']).any(|code| code == command) {
            missing.push(format!("{chapter}.md must mention `{command}`"));
        }
        // Inside a folded answer, the source would be two clicks away.
        let mark = format!("<!-- source {stage} -->");
        let is_unfolded = |before: &str| {
            before.matches("<details>").count() == before.matches("</details>").count()
        };
        if !text.split_once(&mark).is_some_and(|(before, _)| is_unfolded(before)) {
            missing.push(format!("{chapter}.md must have `{mark}`, outside any <details>"));
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}
