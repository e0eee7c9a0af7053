//! Profile-guided optimisation builds a simulation twice. The first program records which code a sweep executes, and
//! the compiler optimises the second program for that profile.

use std::env;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::build::{Build, Profile, modified, simulation_of};
use crate::error::MakeError;
use crate::toml_path::value_at;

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

/// Reads the user's `build.rustflags`. Cargo ignores them once we set `SETTING`, so we have to pass them ourselves.
///
/// As in cargo, the arrays of all config files are joined, starting with the most distant file. A string replaces the
/// strings of more distant files. The environment's flags come last.
fn build_rustflags() -> Vec<String> {
    let words = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
    let mut flags = vec![];
    for text in config_files().iter().rev().filter_map(|path| fs::read_to_string(path).ok()) {
        let (config, _) = DeTable::parse_recoverable(&text);
        match value_at(config.get_ref(), "build.rustflags").map(Spanned::get_ref) {
            Some(DeValue::String(text)) => flags = words(text),
            Some(DeValue::Array(list)) => {
                flags.extend(
                    list.iter().filter_map(|flag| flag.get_ref().as_str().map(str::to_owned)),
                );
            }
            _ => {}
        }
    }
    flags.extend(words(&env::var("CARGO_BUILD_RUSTFLAGS").unwrap_or_default()));
    flags
}

/// Cargo's config files, nearest first.
fn config_files() -> Vec<PathBuf> {
    let here = env::current_dir().unwrap_or_default();
    let mut folders: Vec<PathBuf> = here.ancestors().map(|folder| folder.join(".cargo")).collect();
    let home = env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(Path::new(&env::var_os("HOME")?).join(".cargo")));
    let home =
        home.and_then(|home| home.canonicalize().ok()).filter(|home| !folders.contains(home));
    folders.extend(home);
    let file_in = |folder: &PathBuf| {
        ["config", "config.toml"]
            .map(|name| folder.join(name))
            .into_iter()
            .find(|path| path.is_file())
    };
    folders.iter().filter_map(file_in).collect()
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
