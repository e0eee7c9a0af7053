//! Generates the links below a `<!-- source STAGE -->` comment: one for each source file of the stage.
//!
//! The links work on GitHub and in an editor. `make book` replaces them with the files themselves, folded.

use std::fs;
use std::path::Path;

use workbench_make::workspace::StageCrate;

use crate::page::{Mark, SOURCE_LINKS};
use crate::repository::Repository;

/// A line that links to the stage's files: `lib.rs`, its modules, `main.rs`, and the stage's workload if it has one.
pub fn source(mark: &Mark, repository: &Repository) -> Result<String, String> {
    let [stage] = &mark.words[..] else {
        return Err("name one stage".into());
    };
    let stage_crate = StageCrate::of_tutorial(&repository.root, stage);
    let folder = stage_crate.folder.display();
    let src = format!("{folder}/src/");
    let mut paths = repository.files_below(&src, ".rs");
    if paths.is_empty() {
        return Err(format!("there is no stage {stage}"));
    }
    paths.sort_by_key(|path| (!path.ends_with("/src/lib.rs"), path.ends_with("/src/main.rs")));

    let link = |path: &String| format!("[{}](../../{path})", &path[src.len()..]);
    let mut links: Vec<String> = paths.iter().map(link).collect();
    if stage_crate.has_workload(&repository.root) {
        let workload = original(&format!("{folder}/workload.rs"), &repository.root)?;
        links.push(format!("[workload.rs](../../{workload})"));
    }
    Ok(format!("{SOURCE_LINKS}`{stage}`: {}.\n", links.join(", ")))
}

/// Resolves a symbolic link, because GitHub shows only the name of a link's target.
fn original(path: &str, root: &Path) -> Result<String, String> {
    let resolve = |path: &Path| {
        fs::canonicalize(path).map_err(|error| format!("{}: {error}", path.display()))
    };
    let file = resolve(&root.join(path))?;
    match file.strip_prefix(resolve(root)?) {
        Ok(relative) => Ok(relative.display().to_string()),
        Err(_) => Err(format!("{path} links to a file outside the repository")),
    }
}
