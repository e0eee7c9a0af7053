//! Creates a user's stage, either from scratch or by copying an existing stage or an exercise's solution.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fs, process};

use super::manifest::Manifest;
use super::modified;
use super::name::{crate_name, rejection};
use super::rule_tests::{RULE_TESTS, add_rule_tests, has_rule_tests, rule_test_supplier};
use super::source::{read, read_code, rename, write};
use crate::course::{Course, StepStatus};
use crate::error::{MakeError, reject};
use crate::walk::walk;
use crate::workspace::{
    OWN_DESCRIPTION, PACKAGE_PREFIX, STARTER, Solution, StageCrate, WORKLOAD_FILE, Workspace,
    challenges_file,
};

/// The folders that are copied. Benchmarks and most tests are omitted, because they are specific to the original stage.
const COPIED_FOLDERS: [&str; 2] = ["src", "examples"];

/// A stage to create.
#[derive(Debug, Clone, Copy)]
pub struct NewStage<'a> {
    /// Its name, which is also its folder.
    pub name: &'a str,
    /// The stage or the solution to copy. If this is `None`, the new stage starts from scratch.
    pub from: Option<&'a str>,
    /// The name of the challenge that the new stage must pass. To keep the original's challenge, pass the same name as
    /// in `from`.
    pub challenge: &'a str,
}

impl NewStage<'_> {
    /// Creates the stage. Returns a few lines that suggest what to do next, and a warning if the copy includes
    /// uncommitted changes to the tutorial's code.
    ///
    /// Fails if the name isn't allowed, if `from` or `challenge` doesn't exist, or if a file can't be written. A
    /// failure leaves no files behind, and even a kill never leaves a partial stage.
    pub fn create(&self, workspace: &Workspace) -> Result<String, MakeError> {
        let from = self.from.filter(|from| *from != STARTER);
        let solution = from.map(|name| workspace.solution(name)).transpose()?.flatten();
        let challenge = match &solution {
            Some(solution) if from == Some(self.challenge) => {
                workspace.shadowed(&solution.challenge).unwrap_or(&solution.challenge)
            }
            _ => self.challenge,
        };
        let from = solution.as_ref().map(|solution| &*solution.name).or(from);
        let (stage, solution) = (NewStage { from, challenge, ..*self }, solution.as_ref());
        stage.check(workspace, solution)?;
        let chapter = stage.chapter(&Course::read(workspace)?).unwrap_or_default();
        stage.write_atomically(workspace, solution)?;
        let omitted = stage.omitted_files(workspace).unwrap_or_default();
        let warning = stage.warning(workspace, solution).unwrap_or_default();
        Ok(stage.next_steps(workspace, solution) + &chapter + &omitted + &warning)
    }

    /// Names what the copy of a reader's stage is missing, such as the original's tests and snapshots.
    fn omitted_files(&self, workspace: &Workspace) -> Option<String> {
        let from = self.from.filter(|from| workspace.own_stages().contains(from))?;
        let (root, original) = (workspace.root(), workspace.stage_crate(from));
        let omitted = missing_from(root, &original.folder, Path::new(self.name));
        if omitted.is_empty() {
            return None;
        }
        Some(format!(
            "\nNot copied: {}.\nTo keep a test, copy its files.\nThen replace {} with {} in their text and names.\n",
            omitted.join(", "),
            crate_name(&original.package),
            crate_name(self.name)
        ))
    }

    /// Names the challenge's chapter, and the chapter's starting point if the new stage is empty instead. Warns if
    /// the reader has moved a stage on to that challenge, and then also typed the chapter's command.
    fn chapter(&self, course: &Course) -> Option<String> {
        // An exercise may be on any page, and the reader has just come from there.
        let step = course.step(self.challenge).filter(|_| !course.is_exercise(self.name))?;
        let mut text = format!("The chapter on that challenge is {}.\n", step.chapter);
        if self.from.is_none()
            && let Some(from) = course.starting_point(step, None)
        {
            text += &format!(
                "That chapter extends an earlier server. To do the same, run `make remove MODULE={}`,\n\
                 and repeat this command with FROM={from}.\n",
                self.name
            );
        }
        if let Some(from) = self.from
            && self.name == step.stage
            && course.status(step) == StepStatus::Faced(from)
            && let Some(earlier) = &step.continues
        {
            text += &format!(
                "{from} faces that challenge too, so `make test` checks both. To move it back, write\n\
                 $({earlier}) in the flags of {from}/Cargo.toml.\n"
            );
        }
        Some(text)
    }

    fn warning(&self, workspace: &Workspace, solution: Option<&Solution>) -> Option<String> {
        let original = self.from.filter(|_| solution.is_none()).unwrap_or(STARTER);
        // Changes to the reader's own stage are what the reader wants to copy.
        if workspace.own_stages().contains(&original) {
            return None;
        }
        let folder = workspace.stage_crate(original).folder;
        let sources = match solution {
            Some(solution) => vec![solution.server.clone()],
            None => COPIED_FOLDERS
                .iter()
                .chain(&[WORKLOAD_FILE])
                .map(|part| folder.join(part))
                .collect(),
        };
        modified::warning(workspace.root(), &sources, self.name)
    }

    fn check(&self, workspace: &Workspace, solution: Option<&Solution>) -> Result<(), MakeError> {
        let NewStage { name, from, challenge } = *self;
        if let Some(why) = rejection(name, workspace.root()) {
            return reject(&format!("a stage cannot be called `{name}`: {why}"));
        }
        let challenges = workspace.challenge_names();
        if challenges.contains(&name) {
            return reject(&format!(
                "`{name}` is already a challenge in {}: choose another name, such as my-{name}",
                challenges_file(workspace.root()).display()
            ));
        }
        let from = from.filter(|_| solution.is_none());
        for (noun, name, known) in
            [("stage", from, workspace.stages()), ("challenge", Some(challenge), challenges)]
        {
            if let Some(name) = name.filter(|name| !known.contains(name)) {
                return reject(&format!(
                    "there is no {noun} `{name}`. Choose from: {}",
                    known.join(", ")
                ));
            }
        }
        Ok(())
    }

    fn next_steps(&self, workspace: &Workspace, solution: Option<&Solution>) -> String {
        let NewStage { name, from, challenge } = *self;
        let start = match from {
            Some(from) if solution.is_some_and(|solution| solution.is_wrong) => {
                format!("starts as a copy of {from}, which is wrong on purpose")
            }
            Some(from) if solution.is_some() => format!("starts as a copy of the solution {from}"),
            Some(from) => format!("starts as a copy of {from}"),
            None => "answers `init`, and nothing else yet".into(),
        };
        let diff = |purpose: &str| format!("  make diff MODULE={name}\n      {purpose}.\n");
        let diff = match (solution, from) {
            (Some(solution), _) => diff(&format!("Compare it with {}", solution.previous)),
            (None, Some(_)) => diff("See what you have changed"),
            _ if workspace.stages().contains(&challenge) => {
                diff(&format!("Compare it with {challenge}"))
            }
            _ => String::new(),
        };
        let challenge = workspace.lasting_name(challenge);
        let rules = match has_rule_tests(workspace.root(), &workspace.stage_crate(name)) {
            true => ", including the chapter's rules",
            false => "",
        };
        format!(
            "{name}/ {start}. Next:\n  \
             make watch MODULE={name}\n      Check it against the {challenge} challenge after every save.\n  \
             edit {name}/src/lib.rs\n      The server.\n\
             {diff}  \
             make test MODULE={name}\n      Check it once{rules}, and run your own tests.\n\
             Its challenge is set in {name}/Cargo.toml.\n"
        )
    }

    /// Writes the stage into a hidden folder, and then moves it into the workspace.
    fn write_atomically(
        &self,
        workspace: &Workspace,
        solution: Option<&Solution>,
    ) -> Result<(), MakeError> {
        let (root, name) = (workspace.root(), self.name);
        // The draft is a subfolder, because cargo takes even a hidden top-level folder for a stage.
        let hidden = PathBuf::from(format!(".draft-stage-{}", process::id()));
        let draft = StageCrate { folder: hidden.join(name), package: name.to_owned() };
        // A killed process may have had the same ID.
        let _ = fs::remove_dir_all(root.join(&hidden));

        let written = self.copy(workspace, solution, &draft).and_then(|()| {
            match fs::rename(root.join(&draft.folder), root.join(name)) {
                Err(error) if error.kind() == ErrorKind::DirectoryNotEmpty => reject(&format!(
                    "another command has just created {name}/: use that stage, or choose another name"
                )),
                renamed => renamed.map_err(MakeError::path("create", root.join(name))),
            }
        });
        let _ = fs::remove_dir_all(root.join(&hidden));
        written
    }

    /// Writes the new stage's files. A solution is only a `lib.rs`, so the other files come from the `starter` crate.
    fn copy(
        &self,
        workspace: &Workspace,
        solution: Option<&Solution>,
        draft: &StageCrate,
    ) -> Result<(), MakeError> {
        let (root, name) = (workspace.root(), self.name);
        let original = self.from.filter(|_| solution.is_none()).unwrap_or(STARTER);
        let original = workspace.stage_crate(original);
        let (source, target) = (&root.join(&original.folder), root.join(&draft.folder));
        let copy = |stage: &StageCrate, file: &Path| {
            let text = read_code(&root.join(&stage.folder).join(file))?;
            let renamed = match is_crate_name_a_module(root, stage, file) {
                true => text,
                false => rename(&text, &crate_name(&stage.package), &crate_name(name)),
            };
            write(&target.join(file), &renamed)
        };
        for folder in COPIED_FOLDERS {
            for path in files(&source.join(folder))? {
                copy(&original, path.strip_prefix(source).unwrap_or(&path))?;
            }
        }
        if let Some(solution) = solution {
            write(&target.join("src/lib.rs"), &read(&root.join(&solution.server))?)?;
        }
        // If there is a custom workload, copy it together with `examples/simulate.rs`, which uses it.
        let stages = [workspace.stage_crate(self.challenge), original.clone()];
        if let Some(stage) = stages.iter().find(|stage| stage.has_workload(root)) {
            copy(stage, Path::new("examples/simulate.rs"))?;
            copy(stage, Path::new(WORKLOAD_FILE))?;
        }
        write(&target.join("Cargo.toml"), &self.manifest(workspace, &original, solution)?)?;
        let has_rules = has_rule_tests(root, &stages[0])
            || rule_test_supplier(workspace, self.challenge).is_some();
        if has_rules && has_rule_tests(root, &original) {
            copy(&original, Path::new(RULE_TESTS))?;
        }
        add_rule_tests(workspace, draft, self.challenge)
    }

    fn manifest(
        &self,
        workspace: &Workspace,
        original: &StageCrate,
        solution: Option<&Solution>,
    ) -> Result<String, MakeError> {
        let mut manifest = Manifest::read(&workspace.root().join(original.manifest()))?;
        let origin = self.from.map(|from| format!(", copied from {from}")).unwrap_or_default();
        manifest.rename(&original.package, self.name, &format!("{OWN_DESCRIPTION}{origin}."));
        manifest.remove_benches();
        manifest.remove_passed();
        // A server needs tokio as soon as it waits for anything.
        manifest.add_dependency("dependencies", "tokio");
        // A solution may add flags to its challenge. Omit those flags if the user chose a different challenge.
        let faced = solution.filter(|solution| {
            self.challenge.strip_prefix(PACKAGE_PREFIX).unwrap_or(self.challenge)
                == solution.challenge
        });
        let flags = faced.map_or("", |solution| &solution.flags);
        manifest.set_challenge(self.challenge, flags);
        if let Some(previous) = solution.map(|solution| &*solution.previous).or(self.from) {
            manifest.set_previous(previous);
        }
        // A stage that spells out its flags defines a challenge, which other stages can solve. All others only face one.
        if (self.from == Some(self.challenge) || workspace.lineage(self.challenge).len() > 1)
            && let Some(detached) = workspace.detached_flags_of_copy(self.challenge, flags)
        {
            manifest.set_flags(&detached);
        }
        Ok(manifest.to_string())
    }
}

/// All files under `folder`, except hidden files and the original stage's snapshots.
pub(crate) fn files(folder: &Path) -> Result<Vec<PathBuf>, MakeError> {
    let walk = walk(&[folder], usize::MAX, |path, metadata| {
        let name = path.file_name().unwrap_or_default();
        let is_hidden = name.as_encoded_bytes().starts_with(b".");
        let is_snapshots = metadata.is_dir() && name == "snapshots";
        !is_hidden && !is_snapshots
    });
    match walk.error {
        Some(error) => Err(error),
        None => Ok(walk.files.into_iter().map(|(path, _)| path).collect()),
    }
}

/// The files and folders in `original` that `copy` doesn't have, except hidden ones. All paths are relative to `root`.
fn missing_from(root: &Path, original: &Path, copy: &Path) -> Vec<String> {
    let mut missing = vec![];
    for entry in fs::read_dir(root.join(original)).into_iter().flatten().flatten() {
        let name = entry.file_name();
        if name.as_encoded_bytes().starts_with(b".") {
            continue;
        }
        let (original, copy) = (original.join(&name), copy.join(&name));
        if root.join(&copy).exists() {
            missing.extend(missing_from(root, &original, &copy));
        } else {
            missing.push(original.display().to_string());
        }
    }
    missing.sort();
    missing
}

/// A crate called `raft` may contain `mod raft;`. Inside its library, `raft::Role` then refers to the module, and must
/// not be renamed. Returns whether `file` is part of such a library.
pub(super) fn is_crate_name_a_module(root: &Path, stage: &StageCrate, file: &Path) -> bool {
    let is_program = file.starts_with("src/main.rs") || file.starts_with("src/bin");
    let library = read(&root.join(stage.server())).unwrap_or_default();
    let has_module =
        |end: &str| library.contains(&format!("mod {}{end}", crate_name(&stage.package)));
    file.starts_with("src") && !is_program && (has_module(";") || has_module(" {"))
}

/// The type that implements `Workload` in `source`.
fn workload_type(source: &str) -> Option<String> {
    Some(source.split_once("Workload for ")?.1.split_whitespace().next()?.to_owned())
}

/// Returns two code snippets for a generated test: a `mod workload;` declaration and a `.with_workload()` call.
/// Both are empty if the stage in `folder` has no custom workload.
pub fn workload_code(folder: &Path) -> (String, String) {
    let source = fs::read_to_string(folder.join(WORKLOAD_FILE)).unwrap_or_default();
    workload_type(&source).map_or_else(Default::default, |workload| {
        (
            format!("#[path = \"../{WORKLOAD_FILE}\"]\nmod workload;\n\n"),
            format!(".with_workload::<workload::{workload}>()"),
        )
    })
}
