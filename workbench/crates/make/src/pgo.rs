//! Builds a simulation twice: the first program counts which code a sweep takes, and the compiler arranges the second
//! one by those counts. Rust calls that profile-guided optimisation.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::build::{Build, Profile, modified, simulation_of};
use crate::error::MakeError;

/// How many seeds the first program runs.
const SEEDS: &str = "100";

/// What profile-guided optimisation needs besides cargo.
pub struct Pgo {
    /// The name of this platform.
    host: String,
    /// `llvm-profdata`, which turns counts into what the compiler reads.
    merger: PathBuf,
}

impl Pgo {
    /// None unless this Rust can count, and has `llvm-profdata` or finds one of its own version of LLVM.
    pub fn find() -> Option<Pgo> {
        let libraries = PathBuf::from(printed("rustc", "--print=target-libdir")?.trim_end());
        let mut names = libraries.read_dir().ok()?.flatten().map(|entry| entry.file_name());
        names.find(|name| name.to_string_lossy().starts_with("libprofiler_builtins"))?;
        let (platform, version) = (libraries.parent()?, llvm_version("rustc", "-vV")?);
        let merger = [platform.join("bin/llvm-profdata"), "llvm-profdata".into()]
            .into_iter()
            .find(|merger| llvm_version(merger, "--version") == Some(version))?;
        Some(Pgo { host: platform.file_name()?.to_str()?.to_owned(), merger })
    }

    /// Builds the simulation of a stage for sweeps with these flags, and gives its folder. None if nothing could be
    /// counted, as when `RUSTFLAGS` takes the place of the flag that asks for it.
    ///
    /// Fails if the stage does not compile, or the simulation refuses the flags.
    pub fn build(&self, stage: &str, flags: &[String]) -> Result<Option<PathBuf>, MakeError> {
        let folder = self.build_with(stage, "-Cprofile-generate")?;
        let program = folder.join(simulation_of(stage));
        // Cargo starts the compiler in other folders.
        let counts = std::path::absolute(program.with_extension("profdata"));
        let counts = counts.map_err(MakeError::path("find", &folder))?;
        // New counts make cargo build everything again.
        if modified(&counts) < modified(&program) && !self.count(&program, flags, &counts)? {
            return Ok(None);
        }
        self.build_with(stage, &format!("-Cprofile-use={}", counts.display())).map(Some)
    }

    /// With `--target`, the flag stays away from macros and build scripts.
    fn build_with(&self, stage: &str, flag: &str) -> Result<PathBuf, MakeError> {
        let flag = flag.replace('\\', r"\\").replace('"', r#"\""#);
        let setting = format!(r#"build.rustflags=["{flag}"]"#);
        let build = Build::simulation(stage, Profile::LongSweep);
        build.run(&["--target", &self.host, "--config", &setting])
    }

    /// Runs the first seeds, and writes their counts. Gives whether there are any.
    fn count(&self, program: &Path, flags: &[String], counts: &Path) -> Result<bool, MakeError> {
        let raw = program.with_extension("counts");
        let mut sweep = Command::new(program);
        sweep.arg("outcomes").args(flags).args(["--seeds", SEEDS]).stdout(Stdio::null());
        // With `%m`, nodes that have processes of their own add to one file.
        let swept = sweep.env("LLVM_PROFILE_FILE", raw.join("%m.profraw")).status();
        let swept = swept.map_err(MakeError::path("run", program))?;
        let mut merge = Command::new(&self.merger);
        merge.arg("merge").arg(&raw).arg("-o").arg(counts);
        let is_merged =
            swept.success() && raw.exists() && merge.status().is_ok_and(|status| status.success());
        let _ = fs::remove_dir_all(raw);
        if swept.success() { Ok(is_merged) } else { Err(MakeError::Failed(swept)) }
    }
}

/// The first number of the version, from `LLVM version: 22.1.2` or the same without a colon.
fn llvm_version(program: impl AsRef<OsStr>, flag: &str) -> Option<u32> {
    let text = printed(program, flag)?;
    let (_, version) = text.split_once("LLVM version")?;
    version.trim_start_matches([':', ' ']).split('.').next()?.parse().ok()
}

fn printed(program: impl AsRef<OsStr>, flag: &str) -> Option<String> {
    String::from_utf8(Command::new(program).arg(flag).output().ok()?.stdout).ok()
}
