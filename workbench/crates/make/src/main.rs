//! The program to which the Makefile passes a goal. Only the Makefile and its scripts call it:
//!
//! ```text
//! workbench-make GOAL 'ALL_GOALS' 'VARIABLES_SET_BY_THE_USER' CALLER_FOLDER [FLAG]…
//! workbench-make --assess STAGE …            decides whether a stage meets its challenge, for `make test`;
//!                                            with BIN=, STAGE is empty; the other arguments are those that follow a GOAL
//! workbench-make --own-stages                lists the stages that the user has created
//! workbench-make --failing-stages            lists the names of the stages that the book makes fail on purpose
//! workbench-make --stage-packages            lists the packages of the tutorial's stages
//! workbench-make --package STAGE             prints the name of a stage's package
//! workbench-make --folder STAGE              prints a stage's folder
//! workbench-make --last-stage                prints the name of the stage that `make soak` sweeps
//! workbench-make --build-simulation PACKAGE  builds a stage's simulation, as `make simulate` does
//! ```

use std::env;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use workbench_make::build::{self, Profile};
use workbench_make::course::Course;
use workbench_make::recipe::{self, Builder, Context, LastStep};
use workbench_make::workspace::StageCrate;
use workbench_make::{
    Build, Goal, Invocation, MakeArgs, MakeError, Pgo, Variable, Workspace, own_stage,
};

fn main() -> ExitCode {
    let Err(error) = follow_arguments().and_then(finish) else { return ExitCode::SUCCESS };
    print_error(&error);
    ExitCode::from(error.exit_status())
}

fn follow_arguments() -> Result<LastStep, MakeError> {
    let arguments: Vec<String> =
        env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let workspace = &Workspace::read(Path::new(""))?;
    match &arguments[..] {
        [flag] if flag == "--own-stages" => Ok(LastStep::Print(workspace.own_stages().join("\n"))),
        [flag] if flag == "--failing-stages" => {
            let course = Course::read(workspace)?;
            let mut stages = workspace.own_stages();
            stages.retain(|stage| course.fails_on_purpose(stage));
            Ok(LastStep::Print(stages.join("\n")))
        }
        [flag] if flag == "--stage-packages" => {
            let stages = workspace.stages().into_iter().filter(|stage| workspace.is_listed(stage));
            let packages = stages.map(|stage| workspace.stage_crate(stage).package + "\n");
            Ok(LastStep::Print(packages.collect()))
        }
        [flag, package] if flag == "--build-simulation" => {
            Build::simulation(package, Profile::Dev).run(&[]).map(|_| LastStep::Nothing)
        }
        [flag, stage] if flag == "--package" => {
            Ok(LastStep::Print(crate_of(workspace, stage).package))
        }
        [flag, stage] if flag == "--folder" => {
            Ok(LastStep::Print(crate_of(workspace, stage).folder.display().to_string()))
        }
        [flag] if flag == "--last-stage" => {
            Ok(LastStep::Print(workspace.last_stage().unwrap_or_default().to_owned()))
        }
        [flag, stage, call @ ..] if flag == "--assess" => {
            assess(workspace, stage, &Call::read(call)?)
        }
        [goal, call @ ..] => follow_goal(workspace, Goal::named(goal), &Call::read(call)?),
        [] => Err(not_from_makefile()),
    }
}

fn crate_of(workspace: &Workspace, typed: &str) -> StageCrate {
    workspace.stage_crate(&recipe::stage_meant_by(workspace, typed.trim_end_matches('/')))
}

/// How the user called `make`.
struct Call<'a> {
    typed: MakeArgs<'a>,
    folder: &'a Path,
    more_flags: &'a [String],
}

impl<'a> Call<'a> {
    fn read(arguments: &'a [String]) -> Result<Call<'a>, MakeError> {
        let [goals, names, folder, more_flags @ ..] = arguments else {
            return Err(not_from_makefile());
        };
        let typed = MakeArgs {
            goals: goals.split_ascii_whitespace().collect(),
            names: names.split_ascii_whitespace().collect(),
            environment: &environment_variable,
        };
        Ok(Call { typed, folder: Path::new(folder), more_flags })
    }

    fn context(&'a self, asked: &'a Invocation, workspace: &'a Workspace) -> Context<'a> {
        Context {
            asked,
            typed: &self.typed,
            more_flags: self.more_flags,
            typed_in: self.folder,
            workspace,
            builder: &Cargo,
        }
    }
}

fn environment_variable(name: &str) -> Option<String> {
    Some(env::var_os(name)?.to_string_lossy().into_owned())
}

fn not_from_makefile() -> MakeError {
    MakeError::Usage("this program is for the Makefile: type `make`".to_owned())
}

fn follow_goal(workspace: &Workspace, goal: Goal, call: &Call) -> Result<LastStep, MakeError> {
    if let Some(note) = call.typed.note(goal) {
        print_stderr(&note);
    }
    let asked = &call.typed.invocation(goal)?;
    let workspace = &prepare_stages(workspace)?;
    recipe::notes(asked, workspace).iter().for_each(|note| print_stderr(note));

    let make = &call.context(asked, workspace);
    let last_step = recipe::follow(make)?;
    if let Some(note) = recipe::borrowing_note(make) {
        print_stderr(&note);
    }
    Ok(last_step)
}

/// `make test` has already followed its goal, so this prints no notes.
fn assess(workspace: &Workspace, stage: &str, call: &Call) -> Result<LastStep, MakeError> {
    let asked =
        call.typed.invocation(Goal::Test)?.with(Variable::Stage, stage.trim_end_matches('/'));
    recipe::assess(&call.context(&asked, workspace))
}

/// Lets cargo build the code that is now in each stage's folder. Returns the workspace as it is afterwards.
fn prepare_stages(workspace: &Workspace) -> Result<Workspace, MakeError> {
    own_stage::rename_copies(workspace).iter().for_each(|note| print_stderr(note));
    // This program is in the real target folder, wherever cargo's settings have put that.
    if let Ok(program) = env::current_exe().and_then(|path| path.canonicalize()) {
        own_stage::touch_after_other_clone(workspace, &program.with_file_name("last-clone"));
        own_stage::touch_replaced_files(workspace, program.ancestors().nth(2).unwrap_or(&program));
    }
    Workspace::read(workspace.root())
}

fn finish(step: LastStep) -> Result<(), MakeError> {
    match step {
        LastStep::Start(mut command) => {
            let error = command.exec();
            Err(MakeError::path("run", command.get_program())(error))
        }
        LastStep::Print(text) => match io::stdout().write_all(text.as_bytes()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            written => written.map_err(MakeError::path("write to", "stdout")),
        },
        LastStep::Nothing => Ok(()),
    }
}

struct Cargo;

impl Builder for Cargo {
    fn build(&self, build: &Build) -> Result<PathBuf, MakeError> {
        if self.last_built().is_none() {
            print_stderr(
                "The first build takes a minute or two, and so does the first simulation.",
            );
        }
        build.run(&[])
    }

    fn build_for_high_rate(&self, packages: &[&str]) -> Result<PathBuf, MakeError> {
        if self.last_built().is_none() {
            print_stderr("The first build takes a few minutes.");
        }
        build::optimised_workbench(packages)
    }

    fn build_for_long_sweep(&self, stage: &str, flags: &[String]) -> Result<PathBuf, MakeError> {
        print_stderr("A sweep this long uses a fully optimised build, which takes a few minutes.");
        if let Some(pgo) = Pgo::find() {
            print_stderr(
                "The build is profile-guided: it compiles, profiles the first seeds, and compiles again.",
            );
            if let Some(folder) = pgo.build(stage, flags)? {
                return Ok(folder);
            }
            print_stderr(
                "No profile was recorded, so the build continues without one. Is RUSTFLAGS set?",
            );
        } else {
            print_stderr(
                "For a faster, profile-guided build, run `rustup component add llvm-tools`.",
            );
        }
        Build::simulation(stage, Profile::LongSweep).run(&[])
    }

    fn last_built(&self) -> Option<PathBuf> {
        build::last_built()
    }

    fn update_lock(&self) {
        build::update_lock().unwrap_or_else(|error| print_error(&error));
    }
}

fn print_error(error: &MakeError) {
    if !matches!(error, MakeError::Failed(_)) {
        print_stderr(&error.to_string());
    }
}

fn print_stderr(line: &str) {
    // Continue even if stderr is closed.
    let _ = writeln!(io::stderr(), "{line}");
}
