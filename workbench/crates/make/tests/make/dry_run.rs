//! Dry runs of recipes, without make or cargo.

use std::cell::RefCell;
use std::path::PathBuf;
use std::process::Command;

use workbench_make::build::Profile;
use workbench_make::recipe::{self, Builder, Context, LastStep};
use workbench_make::{Build, Goal, MakeArgs, MakeError, Variable, shell};

use crate::folder::Folder;

/// A fake builder. It records each request, and reports that the programs are in `built`.
#[derive(Default)]
pub struct DryRun {
    pub builds: RefCell<Vec<Build>>,
    pub lock_updates: RefCell<usize>,
    pub last_built: Option<PathBuf>,
}

impl Builder for DryRun {
    fn build(&self, build: &Build) -> Result<PathBuf, MakeError> {
        self.builds.borrow_mut().push(build.clone());
        Ok("built".into())
    }

    fn build_for_high_rate(&self, packages: &[&str]) -> Result<PathBuf, MakeError> {
        self.build(&Build::programs(&[&["workbench"], packages].concat()))
    }

    fn build_for_long_sweep(&self, stage: &str, _flags: &[String]) -> Result<PathBuf, MakeError> {
        self.build(&Build::simulation(stage, Profile::LongSweep))
    }

    fn last_built(&self) -> Option<PathBuf> {
        self.last_built.clone()
    }

    fn update_lock(&self) {
        *self.lock_updates.borrow_mut() += 1;
    }
}

impl DryRun {
    /// The command that a line such as `make run MODULE=echo` would start, or the text it would print.
    pub fn follow(&self, folder: &Folder, line: &str) -> Result<String, MakeError> {
        with_typed(line, |typed, goal| {
            let asked = &typed.invocation(goal)?;
            let more_flags = &shell::words(asked.get_or(Variable::Flags, ""));
            let (workspace, typed_in) = (&folder.workspace(), &folder.path(""));
            let make = Context { asked, typed, more_flags, typed_in, workspace, builder: self };
            Ok(match recipe::follow(&make)? {
                LastStep::Start(command) => shown(&command),
                LastStep::Print(text) => text,
                LastStep::RunTests | LastStep::Nothing => String::new(),
            })
        })
    }
}

impl Folder {
    #[track_caller]
    pub fn does(&self, line: &str) -> String {
        DryRun::default().follow(self, line).expect(line)
    }

    /// Asserts that the line is rejected before anything is built, and returns the error.
    #[track_caller]
    pub fn rejects(&self, line: &str) -> String {
        let dry_run = DryRun::default();
        let error = dry_run.follow(self, line).expect_err(line);
        assert_eq!(dry_run.builds.take(), [], "{line}");
        error.to_string()
    }
}

/// Parses a line such as `SEED=1 make run MODULE=echo` as make would. Passes the result and the first goal to `action`.
pub fn with_typed<T>(line: &str, action: impl FnOnce(&MakeArgs, Goal) -> T) -> T {
    let words = shell::words(line);
    let typed = words.iter().map(String::as_str).skip_while(|word| *word != "make").skip(1);
    let goals: Vec<&str> = typed.clone().filter(|word| !word.contains('=')).collect();
    let names = typed.filter_map(|word| Some(word.split_once('=')?.0)).collect();
    let environment = &|name: &str| {
        words
            .iter()
            .rev()
            .find_map(|word| Some(word.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
    };
    let goal = goals.first().map_or(Goal::Other, |name| Goal::named(name));
    action(&MakeArgs { goals, names, environment }, goal)
}

/// Formats a command on one line, with angle brackets around arguments that contain spaces.
pub fn shown(command: &Command) -> String {
    let words = [command.get_program()].into_iter().chain(command.get_args());
    let words = words.map(|word| word.display().to_string());
    words
        .map(|word| if word.contains(' ') { format!("<{word}>") } else { word })
        .collect::<Vec<_>>()
        .join(" ")
}
