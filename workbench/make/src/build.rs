//! How programs are built, and where they are afterwards.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::error::{MakeError, refuse};

/// The crates in which a simulation spends its time.
const SIMULATOR: [&str; 2] = ["workbench-world", "workbench-runner"];

/// What the name of a stage's simulation begins with.
pub const SIMULATION_PREFIX: &str = "simulate-";

/// The name of the example that simulates a stage, and of its program.
pub fn simulation_of(stage: &str) -> String {
    format!("{SIMULATION_PREFIX}{stage}")
}

/// How much a build optimises.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Profile {
    /// As `Dev`, but not the simulator: that takes longer than all the rest, and pays only for simulations.
    Quick,
    /// Cargo's profile `dev`, which the tests use, too.
    Dev,
    /// As `Dev`, with the stage compiled in one piece: that takes seconds longer, and every run is faster.
    Sweep,
    /// The profile `sweep`: the fastest simulation, and minutes to build.
    LongSweep,
}

/// One call of `cargo build`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Build {
    packages: Vec<String>,
    /// Whether it builds their simulations, in place of their own programs.
    simulates: bool,
    profile: Profile,
}

impl Build {
    /// The programs of these packages: the workbench, or a stage's node.
    pub fn programs(packages: &[&str]) -> Build {
        let packages = packages.iter().map(|&name| name.to_owned()).collect();
        Build { packages, simulates: false, profile: Profile::Quick }
    }

    /// The programs that simulate these stages.
    pub fn simulations(stages: &[&str], profile: Profile) -> Build {
        Build { simulates: true, profile, ..Build::programs(stages) }
    }

    /// How much it optimises.
    pub fn profile(&self) -> Profile {
        self.profile
    }

    /// The call of cargo.
    pub fn command(&self) -> Command {
        let mut command = cargo();
        command.arg("build");
        for package in &self.packages {
            command.args(["--package", package]);
            if self.simulates {
                command.args(["--example", &simulation_of(package)]);
            }
        }
        if !self.simulates {
            command.arg("--bins");
        }
        match self.profile {
            Profile::Quick => {
                for package in SIMULATOR {
                    command
                        .args(["--config", &format!("profile.dev.package.{package}.opt-level=0")]);
                }
            }
            Profile::Dev => {}
            Profile::Sweep => {
                for stage in &self.packages {
                    command.args([
                        "--config",
                        &format!("profile.dev.package.{stage}.codegen-units=1"),
                    ]);
                }
            }
            Profile::LongSweep => {
                command.args(["--profile", "sweep"]);
            }
        }
        command
    }

    /// Builds, with cargo's messages on stderr. Gives the folder of the programs, which cargo's settings may move.
    pub fn run(&self) -> Result<PathBuf, MakeError> {
        let mut command = self.command();
        command.args(["--message-format", "json-render-diagnostics"]).stderr(Stdio::inherit());
        let output = command.output().map_err(MakeError::path("run", command.get_program()))?;
        if !output.status.success() {
            return Err(MakeError::Failed(output.status));
        }
        let messages = String::from_utf8_lossy(&output.stdout);
        let Some(folder) = last_program(&messages).and_then(Path::parent) else {
            return refuse(&format!(
                "cargo has built no program of {}: a stage needs a src/main.rs",
                self.packages.join(" and ")
            ));
        };
        let here = std::env::current_dir().unwrap_or_default();
        Ok(folder.strip_prefix(here).unwrap_or(folder).to_owned())
    }
}

/// The last program that cargo names in its lines of JSON.
fn last_program(messages: &str) -> Option<&Path> {
    let (_, rest) = messages.rsplit_once(r#""executable":""#)?;
    rest.split('"').next().map(Path::new)
}

/// The workbench or the simulation that was built last, found without cargo. It looks next to the folder of the
/// running program, and leaves out simulations that are older than that, which may lack commands.
pub fn last_built() -> Option<PathBuf> {
    let modified = |path: &Path| path.metadata().ok()?.modified().ok();
    let running = std::env::current_exe().ok()?.canonicalize().ok()?;
    let mut programs = vec![];
    for profile in running.parent()?.parent()?.read_dir().ok()?.flatten() {
        programs.push(profile.path().join("workbench"));
        let Ok(examples) = profile.path().join("examples").read_dir() else { continue };
        for example in examples.flatten() {
            let (name, path) = (example.file_name(), example.path());
            let is_simulation =
                name.to_string_lossy().starts_with(SIMULATION_PREFIX) && path.extension().is_none();
            if is_simulation && modified(&path) >= modified(&running) {
                programs.push(path);
            }
        }
    }
    programs.into_iter().filter(|path| path.is_file()).max_by_key(|path| modified(path))
}

/// Makes `Cargo.lock` list the stages that there are now. It uses the network only if it has to.
pub fn update_lock() -> Result<(), MakeError> {
    let update = ["update", "--workspace", "--quiet"];
    let offline = cargo().args(update).arg("--offline").stderr(Stdio::null()).status();
    if offline.is_ok_and(|status| status.success()) {
        return Ok(());
    }
    let status = cargo().args(update).status().map_err(MakeError::path("run", "cargo"))?;
    if status.success() { Ok(()) } else { Err(MakeError::Failed(status)) }
}

/// Cargo tells the programs that it runs its own path, which may have spaces. Make takes another one, which may have
/// arguments: CARGO="cargo +nightly".
fn cargo() -> Command {
    let cargo = std::env::var("CARGO").unwrap_or_default();
    let mut words = cargo.split_whitespace();
    match words.next() {
        None => Command::new("cargo"),
        Some(_) if Path::new(&cargo).is_file() => Command::new(cargo),
        Some(program) => {
            let mut command = Command::new(program);
            command.args(words);
            command
        }
    }
}
