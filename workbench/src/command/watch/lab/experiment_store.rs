//! Stores experiments: runs that the user has built by hand in the lab page. Each is a scenario file in the stage's
//! `experiments` folder.

use std::fs;
use std::path::PathBuf;

use workbench_make::files;
use workbench_make::own_stage::{crate_name, workload_code};
use workbench_make::shell::quoted;
use workbench_make::workspace::StageCrate;
use world::error::Error;

use crate::command::subprocess::stage_program::stage_crate;
use crate::command::watch::subject::EXPERIMENTS;

const MAX_NAME: usize = 60;

#[derive(Debug)]
pub struct ExperimentStore {
    stage: String,
    stage_crate: StageCrate,
    folder: PathBuf,
}

impl ExperimentStore {
    pub fn of(stage: &str) -> ExperimentStore {
        let stage_crate = stage_crate(stage);
        let folder = stage_crate.folder.join(EXPERIMENTS);
        ExperimentStore { stage: stage.to_owned(), stage_crate, folder }
    }

    /// Turns the name that the user typed into a file name: `Late copy` becomes `late-copy`.
    pub fn name(typed: &str) -> Result<String, Error> {
        let words: Vec<&str> = typed.trim().trim_end_matches(".toml").split_whitespace().collect();
        let name = words.join("-").replace('_', "-").to_ascii_lowercase();
        let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        if is_plain && (1..=MAX_NAME).contains(&name.len()) {
            return Ok(name);
        }
        Err(Error::Usage(format!(
            "give it a name such as late-copy: up to {MAX_NAME} letters from a to z, digits and hyphens"
        )))
    }

    pub fn names(&self) -> Vec<String> {
        let files = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let names = files
            .filter_map(|file| Some(file.file_name().to_str()?.strip_suffix(".toml")?.to_owned()));
        // Skip hidden files, such as an editor's swap and lock files.
        let mut names: Vec<String> = names.filter(|name| !name.starts_with('.')).collect();
        names.sort();
        names
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.join(format!("{name}.toml"))
    }

    /// Saves a scenario. If `as_test` is set, also saves a test that runs it. Returns a message for the user.
    ///
    /// Fails without writing anything if one of the files already exists with different contents.
    pub fn save(&self, name: &str, scenario: &str, as_test: bool) -> Result<String, Error> {
        let (stage, path) = (&self.stage, self.path(name));
        let test = self.stage_crate.folder.join(format!("tests/experiment-{name}.rs"));
        let mut files = vec![(&path, scenario.to_owned())];
        files.extend(as_test.then(|| (&test, self.test(name))));
        files.retain(|(path, text)| !fs::read_to_string(path).is_ok_and(|old| old == *text));
        if let Some((taken, _)) = files.iter().find(|(path, _)| path.symlink_metadata().is_ok()) {
            let taken = taken.display();
            return Err(Error::Usage(format!(
                "the file {taken} already exists: choose another name"
            )));
        }
        for (path, text) in files {
            files::replace(path, text).map_err(Error::path("write", path))?;
        }
        Ok(match as_test {
            true => format!(
                "Wrote {}. It passes once the run is valid: make test MODULE={stage}",
                test.display()
            ),
            false => format!(
                "Saved. It runs again whenever you save your code. To run it in a terminal: \
                 make simulate MODULE={stage} SCENARIO={}",
                quoted(path.display())
            ),
        })
    }

    fn test(&self, name: &str) -> String {
        let stage = crate_name(&self.stage_crate.package);
        let (module, with_workload) = workload_code(&self.stage_crate.folder);
        format!(
            r#"//! An experiment from the lab.

{module}use {stage}::Server;
use workbench::{{Stage, Verdict}};

const SCENARIO: &str = include_str!("../experiments/{name}.toml");

#[test]
fn the_run_is_valid() {{
    let stage = Stage::with_flags(env!("CARGO_PKG_NAME"), ""){with_workload};
    let run = stage.scenario::<Server>(SCENARIO);
    assert!(run.results.verdict == Verdict::Valid, "the run is not valid; {{run}}");
}}
"#
        )
    }
}
