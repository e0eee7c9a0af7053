//! The program to which the Makefile passes a goal. Only the Makefile and its scripts call it:
//!
//! ```text
//! workbench-make GOAL 'ALL_GOALS' 'VARIABLES_SET_BY_THE_USER' CALLER_FOLDER [FLAG]…
//! workbench-make --stage-packages  lists the packages of the tutorial's stages, for the contributors' tests
//! workbench-make --last-stage      prints the name of the stage that `make soak` sweeps
//! ```

use std::env;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use workbench_make::build::{self, Profile};
use workbench_make::recipe::{self, Builder, Context, LastStep};
use workbench_make::{Build, Goal, Invocation, MakeArgs, MakeError, Pgo, Workspace, own_stage};

fn main() -> ExitCode {
    follow_arguments().unwrap_or_else(|error| {
        error.print();
        ExitCode::from(error.exit_status())
    })
}

fn follow_arguments() -> Result<ExitCode, MakeError> {
    let arguments: Vec<String> =
        env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let workspace = &Workspace::read(Path::new(""))?;
    match &arguments[..] {
        [flag] if flag == "--stage-packages" => {
            let packages =
                workspace.tutorial_crates().into_iter().map(|stage| stage.package + "\n");
            print(&packages.collect::<String>())?;
        }
        [flag] if flag == "--last-stage" => print(workspace.last_stage().unwrap_or_default())?,
        [goal, call @ ..] => return follow_goal(workspace, Goal::named(goal), &Call::read(call)?),
        [] => return Err(not_from_makefile()),
    }
    Ok(ExitCode::SUCCESS)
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

fn follow_goal(workspace: &Workspace, goal: Goal, call: &Call) -> Result<ExitCode, MakeError> {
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
    finish(make, last_step)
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

fn finish(make: &Context, step: LastStep) -> Result<ExitCode, MakeError> {
    match step {
        LastStep::Start(mut command) => {
            let error = command.exec();
            Err(MakeError::path("run", command.get_program())(error))
        }
        LastStep::Print(text) => print(&text).map(|()| ExitCode::SUCCESS),
        LastStep::RunTests => {
            let (summary, status) = recipe::run_tests(make)?;
            print(&summary).map(|()| ExitCode::from(status))
        }
        LastStep::Nothing => Ok(ExitCode::SUCCESS),
    }
}

fn print(text: &str) -> Result<(), MakeError> {
    match io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.map_err(MakeError::path("write to", "stdout")),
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
        build::update_lock().unwrap_or_else(|error| error.print());
    }
}

fn print_stderr(line: &str) {
    // Continue even if stderr is closed.
    let _ = writeln!(io::stderr(), "{line}");
}
