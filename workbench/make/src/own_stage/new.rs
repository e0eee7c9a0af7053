//! Creates a stage of your own, as a copy of another or from scratch.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::manifest::Manifest;
use super::name::{crate_name, refusal};
use crate::error::{MakeError, refuse};
use crate::workspace::{Workspace, challenges_file};

/// The folders that are copied. A stage's tests and benchmarks are about that stage, not about yours.
const COPIED_FOLDERS: [&str; 2] = ["src", "examples"];

/// What a stage from scratch is a copy of: a crate of the workspace, so that it is compiled and tested.
const STARTER: &str = "starter";
const STARTER_FOLDER: &str = "workbench/templates/starter";

/// A stage that is to be created.
#[derive(Debug, Clone, Copy)]
pub struct NewStage<'a> {
    /// Its name, which is also its folder.
    pub name: &'a str,
    /// The stage to copy. Without one, it starts from scratch.
    pub from: Option<&'a str>,
    /// The challenge that it faces.
    pub challenge: &'a str,
}

impl NewStage<'_> {
    /// Creates the stage. Gives the next steps, a few lines.
    ///
    /// If the name cannot be used, the stage to copy or the challenge does not exist, or a file cannot be
    /// written, it fails and leaves nothing behind.
    pub fn create(&self, workspace: &Workspace) -> Result<String, MakeError> {
        self.check(workspace)?;
        self.copy(workspace.root()).inspect_err(|_| {
            // A stage is created completely, or not at all.
            let _ = fs::remove_dir_all(workspace.root().join(self.name));
        })?;
        Ok(self.next_steps(workspace))
    }

    fn check(&self, workspace: &Workspace) -> Result<(), MakeError> {
        let NewStage { name, from, challenge } = *self;
        if let Some(why) = refusal(name, workspace.root()) {
            return refuse(&format!("a stage cannot be called `{name}`: {why}"));
        }
        let challenges = workspace.challenge_names();
        if challenges.contains(&name) {
            let file = challenges_file(workspace.root());
            return refuse(&format!("`{name}` is a line of {} already", file.display()));
        }
        for (noun, name, known) in
            [("stage", from, workspace.stages()), ("challenge", Some(challenge), challenges)]
        {
            if let Some(name) = name.filter(|name| !known.contains(name)) {
                return refuse(&format!(
                    "there is no {noun} `{name}`. There are: {}",
                    known.join(", ")
                ));
            }
        }
        Ok(())
    }

    fn next_steps(&self, workspace: &Workspace) -> String {
        let NewStage { name, from, challenge } = *self;
        let begins = match from {
            Some(from) => format!("begins as a copy of {from}"),
            None => "answers `init`, and nothing else yet".into(),
        };
        let diff = match from {
            Some(_) => format!("  make diff MODULE={name}\n      See what you have changed.\n"),
            None if workspace.stages().contains(&challenge) => {
                format!("  make diff MODULE={name}\n      Compare it with {challenge}.\n")
            }
            None => String::new(),
        };
        format!(
            "{name}/ {begins}. Next:\n  \
             make watch MODULE={name}\n      See after every save whether it meets the challenge of {challenge}.\n  \
             edit {name}/src/lib.rs\n      The server.\n\
             {diff}  \
             make test MODULE={name}\n      Run its test: the challenge, with a hundred seeds.\n\
             Its challenge is a line of {name}/Cargo.toml.\n"
        )
    }

    fn copy(&self, root: &Path) -> Result<(), MakeError> {
        let (name, package) = (self.name, self.from.unwrap_or(STARTER));
        let source = &root.join(self.from.unwrap_or(STARTER_FOLDER));
        let target = root.join(name);
        for folder in COPIED_FOLDERS {
            for path in files(&source.join(folder))? {
                let inner = path.strip_prefix(source).unwrap_or(&path);
                let text = read(&path)?;
                let renamed = rename(&text, &crate_name(package), &crate_name(name));
                write(&target.join(inner), &renamed)?;
            }
        }
        write(&target.join("Cargo.toml"), &self.manifest(&source.join("Cargo.toml"), package)?)?;
        write(&target.join("tests/challenge.rs"), &test(name))
    }

    /// The manifest of a copy of that package.
    fn manifest(&self, original: &Path, package: &str) -> Result<String, MakeError> {
        let mut manifest = Manifest(read(original)?.replace("\r\n", "\n"));
        let begun = self.from.map(|from| format!(", begun as {from}")).unwrap_or_default();
        manifest.rename(package, self.name, &format!("A stage of your own{begun}."));
        manifest.remove_benches();
        manifest.add_tokio();
        if !manifest.set_challenge(self.challenge) {
            return refuse(&format!(
                "{} cannot be copied: make it valid TOML, with `flags` in [package.metadata.stage]",
                original.display()
            ));
        }
        if let Some(from) = self.from {
            manifest.set_previous(from);
        }
        Ok(manifest.0)
    }
}

/// Every file in `folder` and below it, without hidden ones, which are an editor's or
/// the system's, and without snapshots, which show what the original does.
fn files(folder: &Path) -> Result<Vec<PathBuf>, MakeError> {
    let mut files = vec![];
    let mut entries: Vec<_> = match fs::read_dir(folder) {
        Ok(entries) => {
            entries.collect::<io::Result<_>>().map_err(MakeError::path("read", folder))?
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => vec![],
        Err(error) => return Err(MakeError::path("read", folder)(error)),
    };
    entries.retain(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
    for entry in entries {
        let path = entry.path();
        if path.is_dir() && entry.file_name() != "snapshots" {
            files.extend(self::files(&path)?);
        } else if path.is_file() {
            files.push(path);
        }
    }
    Ok(files)
}

/// Renames paths that begin with the crate's name: `echo::Server`, not `workload::echo::Check`.
fn rename(source: &str, old: &str, new: &str) -> String {
    let path = format!("{old}::");
    let is_part = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
    let mut renamed = String::with_capacity(source.len());
    let mut rest = source;
    while let Some(at) = rest.find(&path) {
        let (before, after) = rest.split_at(at);
        renamed.push_str(before);
        let is_inside = renamed.ends_with(is_part);
        renamed.push_str(if is_inside { old } else { new });
        rest = &after[old.len()..];
    }
    renamed + rest
}

/// The test of a new stage.
fn test(name: &str) -> String {
    let name = crate_name(name);
    format!(
        "//! The stage's challenge in virtual time, with many seeds.

use {name}::Server;
use workbench::{{Stage, Verdict}};

#[test]
fn the_challenge_is_met_with_every_seed() {{
    let stage = Stage::named(env!(\"CARGO_PKG_NAME\"));
    for seed in 0..100 {{
        let run = stage.simulate::<Server>(&stage.flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, \"{{run}}\");
    }}
}}
"
    )
}

fn read(path: &Path) -> Result<String, MakeError> {
    fs::read_to_string(path).map_err(MakeError::path("read", path))
}

fn write(path: &Path, text: &str) -> Result<(), MakeError> {
    let folder = path.parent().unwrap_or(Path::new(""));
    fs::create_dir_all(folder)
        .and_then(|()| fs::write(path, text))
        .map_err(MakeError::path("write", path))
}

#[cfg(test)]
mod tests {
    use super::rename;

    #[test]
    fn only_paths_that_begin_with_the_crate_are_renamed() {
        let source = "use echo::Server;\nuse workload::echo::Check;\nrun::<echo::Server>(\"echo\");\n\
                      my_echo::x(echo::y);\n";
        let renamed = "use mine::Server;\nuse workload::echo::Check;\nrun::<mine::Server>(\"echo\");\n\
                       my_echo::x(mine::y);\n";
        assert_eq!(rename(source, "echo", "mine"), renamed);
    }
}
