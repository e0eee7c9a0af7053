//! Profile-guided optimisation builds a simulation twice. The first program records which code a sweep executes, and
//! the compiler optimises the second program for that profile.

use std::env;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use toml::de::DeTable;

use crate::build::{Build, Profile, modified, simulation_of};
use crate::error::MakeError;

/// How many seeds are run to record the profile.
const SEEDS: &str = "100";

/// The cargo setting that carries our compiler flags. We can't use `build.rustflags`, because cargo ignores it if the
/// user has set any `target.….rustflags`.
/// The condition `cfg(not(any()))` is always true. Its unusual spelling avoids a clash with the user's config: if both
/// of us set the same key, cargo might fail to merge the two values.
const SETTING: &str = r#"target."cfg(not(any()))".rustflags"#;

/// What profile-guided optimisation needs besides cargo.
pub struct Pgo {
    /// The target triple of this machine.
    host: String,
    /// `llvm-profdata`, which converts a raw profile for the compiler.
    profdata: PathBuf,
}

impl Pgo {
    /// Finds the tools. Returns `None` if the profiler runtime or a matching `llvm-profdata` is missing.
    pub fn find() -> Option<Pgo> {
        let libraries = PathBuf::from(stdout_of("rustc", "--print=target-libdir")?.trim_end());
        let mut names = libraries.read_dir().ok()?.flatten().map(|entry| entry.file_name());
        names.find(|name| name.to_string_lossy().starts_with("libprofiler_builtins"))?;
        let (platform, version) = (libraries.parent()?, llvm_version("rustc", "-vV")?);
        let profdata = [platform.join("bin/llvm-profdata"), "llvm-profdata".into()]
            .into_iter()
            .find(|profdata| llvm_version(profdata, "--version") == Some(version))?;
        Some(Pgo { host: platform.file_name()?.to_str()?.to_owned(), profdata })
    }

    /// Builds a stage's simulation, optimised for a sweep with `flags`, and returns the output folder. Returns `None`
    /// if no profile was recorded, which happens if `RUSTFLAGS` overrides `-Cprofile-generate`.
    ///
    /// Fails if the stage does not compile, or the simulation rejects the flags.
    pub fn build(&self, stage: &str, flags: &[String]) -> Result<Option<PathBuf>, MakeError> {
        let folder = self.build_with(stage, "-Cprofile-generate")?;
        let program = folder.join(simulation_of(stage));
        // The path must be absolute, because cargo starts the compiler in other folders.
        let profile = std::path::absolute(program.with_extension("profdata"));
        let profile = profile.map_err(MakeError::path("find", &folder))?;
        // Reuse the profile unless the program is newer, because a new profile makes cargo rebuild everything.
        if modified(&profile) < modified(&program) && !self.record(&program, flags, &profile)? {
            return Ok(None);
        }
        self.build_with(stage, &format!("-Cprofile-use={}", profile.display())).map(Some)
    }

    /// Builds with an extra compiler flag. Passing `--target` keeps that flag away from macros and build scripts.
    fn build_with(&self, stage: &str, flag: &str) -> Result<PathBuf, MakeError> {
        let mut flags = build_rustflags();
        flags.push(flag.to_owned());
        let in_quotes =
            |flag: &String| format!(r#""{}""#, flag.replace('\\', r"\\").replace('"', r#"\""#));
        let flags: Vec<String> = flags.iter().map(in_quotes).collect();
        let setting = format!("{SETTING}=[{}]", flags.join(","));
        let build = Build::simulation(stage, Profile::LongSweep);
        build.run(&["--target", &self.host, "--config", &setting])
    }

    /// Runs the first seeds, and writes their profile. Returns whether a profile was written.
    fn record(&self, program: &Path, flags: &[String], profile: &Path) -> Result<bool, MakeError> {
        let raw = program.with_extension("counts");
        let mut sweep = Command::new(program);
        sweep.arg("outcomes").args(flags).args(["--seeds", SEEDS]).stdout(Stdio::null());
        // `%m` makes LLVM merge the counts of all processes into one file, which matters if nodes are processes.
        let swept = sweep.env("LLVM_PROFILE_FILE", raw.join("%m.profraw")).status();
        let swept = swept.map_err(MakeError::path("run", program))?;
        let mut merge = Command::new(&self.profdata);
        merge.arg("merge").arg(&raw).arg("-o").arg(profile);
        let is_merged =
            swept.success() && raw.exists() && merge.status().is_ok_and(|status| status.success());
        let _ = fs::remove_dir_all(raw);
        if swept.success() { Ok(is_merged) } else { Err(MakeError::Failed(swept)) }
    }
}

/// Reads the user's `build.rustflags` from the environment, or else from the nearest config file. Cargo ignores
/// `build.rustflags` once we set `SETTING`, so we have to pass those flags ourselves.
fn build_rustflags() -> Vec<String> {
    let words = |text: &str| text.split_whitespace().map(str::to_owned).collect();
    let in_file = |path: PathBuf| {
        let text = fs::read_to_string(path).ok()?;
        let config = DeTable::parse(&text).ok()?;
        let value = config.get_ref().get("build")?.get_ref().get("rustflags")?.get_ref();
        let Some(list) = value.as_array() else { return value.as_str().map(words) };
        list.iter().map(|flag| flag.get_ref().as_str().map(str::to_owned)).collect()
    };
    let here = env::current_dir().unwrap_or_default();
    let home = env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(Path::new(&env::var_os("HOME")?).join(".cargo")));
    let folders = here.ancestors().map(|folder| folder.join(".cargo")).chain(home);
    let mut files =
        folders.flat_map(|folder| ["config", "config.toml"].map(|name| folder.join(name)));
    let in_environment = env::var("CARGO_BUILD_RUSTFLAGS").ok().as_deref().map(words);
    in_environment.or_else(|| files.find_map(in_file)).unwrap_or_default()
}

/// Runs `program`, and parses the major version from output such as `LLVM version: 22.1.2` or `LLVM version 22.1.2`.
fn llvm_version(program: impl AsRef<OsStr>, flag: &str) -> Option<u32> {
    let text = stdout_of(program, flag)?;
    let (_, version) = text.split_once("LLVM version")?;
    version.trim_start_matches([':', ' ']).split('.').next()?.parse().ok()
}

fn stdout_of(program: impl AsRef<OsStr>, flag: &str) -> Option<String> {
    String::from_utf8(Command::new(program).arg(flag).output().ok()?.stdout).ok()
}
