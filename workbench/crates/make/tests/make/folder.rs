//! A small workspace in a temporary folder.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use tempfile::TempDir;
use workbench_make::Workspace;

/// The only variables that programs inherit from the tests, so that make, cargo and git settings can't leak in.
const INHERITED: [&str; 5] = ["HOME", "TMPDIR", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN", "SDKROOT"];

/// A script that writes its arguments, one per line, to NAME.args next to itself.
pub const RECORDER: &str = "#!/bin/sh\nprintf '%s\\n' \"$@\" >\"$0.args\"\n";

/// A fake cargo. It appends its arguments, except the message format, to a file and prints an executable's path.
pub const CARGO: &str = r#"#!/bin/sh
printf '%s\n' "$@" | grep -v -e message-format -e json >>"$0.args"
printf '{"executable":"%s/target/debug/workbench"}\n' "$(pwd -P)"
"#;

/// A workspace in a temporary folder.
pub struct Folder {
    folder: TempDir,
}

impl Folder {
    /// An empty folder.
    pub fn bare() -> Folder {
        Folder { folder: TempDir::new().expect("a temporary folder") }
    }

    /// A workspace with two stages.
    pub fn new() -> Folder {
        let folder = Folder::bare();
        folder.write("workbench/challenges.mk", "# The challenges.\n\n");
        folder.stage("echo", "-w echo --node-count 1");
        folder.stage("second-stage", "-w broadcast --rate 10");
        folder
    }

    /// Like `new`, plus the Makefile, a freshly built `workbench-make`, and scripts that replace
    /// cargo and the workbench.
    pub fn with_makefile() -> Folder {
        let folder = Folder::new();
        for path in [
            "Makefile",
            "workbench/scripts",
            "workbench/crates/make/start.sh",
            "workbench/crates/make/Cargo.toml",
        ] {
            folder.copy(path);
        }
        folder.write("workbench/crates/make/src/main.rs", "");
        folder.program("bin/cargo", CARGO);
        folder.program("target/debug/workbench", RECORDER);
        let program = env!("CARGO_BIN_EXE_workbench-make");
        folder
            .shell(&format!("mkdir target/make && cp '{program}' target/make/program"))
            .succeeds();
        folder
    }

    /// Puts a recorder where the fake cargo claims to have built a package's simulation, and returns its path.
    pub fn simulation(&self, package: &str) -> String {
        let path = format!("target/debug/simulate-{package}");
        self.program(&path, RECORDER);
        path
    }

    pub fn workspace(&self) -> Workspace {
        Workspace::read(self.folder.path()).expect("a workspace")
    }

    /// Copies a file or folder from this repository to the same relative path.
    pub fn copy(&self, path: &str) {
        let source = repository().join(path);
        if source.is_dir() {
            for entry in fs::read_dir(&source).expect("a folder") {
                let name = entry.expect("an entry").file_name();
                self.copy(&format!("{path}/{}", name.to_str().expect("a plain name")));
            }
        } else {
            let target = self.path(path);
            fs::create_dir_all(target.parent().expect("a folder")).expect("a new folder");
            fs::copy(&source, target).expect("a readable file");
        }
    }

    /// Writes a stage's Cargo.toml, an empty server, and the stage's line in `challenges.mk`.
    pub fn stage(&self, name: &str, flags: &str) {
        let manifest =
            format!("[package]\nname = \"{name}\"\nversion = \"0.1.0\"\nedition = \"2024\"\n");
        self.write(&format!("{name}/Cargo.toml"), &manifest);
        self.write(&format!("{name}/src/lib.rs"), "//! A server.\n");
        self.line(&format!("{name} = {flags}"));
    }

    /// Writes a reader's stage, which has its flags in its Cargo.toml.
    pub fn own_stage(&self, name: &str, flags: &str) {
        let manifest = format!(
            "[package]\nname = \"{name}\"\n\n[package.metadata.stage]\nflags = \"{flags}\"\n"
        );
        self.write(&format!("{name}/Cargo.toml"), &manifest);
        self.write(&format!("{name}/src/lib.rs"), "//! A server.\n");
    }

    /// Like `stage`, for a book stage that is compared with `previous`.
    pub fn book_stage(&self, name: &str, flags: &str, previous: &str) {
        let manifest = format!(
            "[package]\nname = \"stage-{name}\"\n\n[package.metadata.stage]\nprevious = \"{previous}\"\n"
        );
        self.write(&format!("book/stages/{name}/Cargo.toml"), &manifest);
        self.write(&format!("book/stages/{name}/src/lib.rs"), &format!("//! Our {name}.\n"));
        self.line(&format!("{name} = {flags}"));
    }

    /// Appends a line to `challenges.mk`.
    pub fn line(&self, line: &str) {
        let challenges = self.read("workbench/challenges.mk");
        self.write("workbench/challenges.mk", &format!("{challenges}{line}\n"));
    }

    pub fn path(&self, path: &str) -> PathBuf {
        self.folder.path().join(path)
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
    }

    pub fn write(&self, path: &str, text: &str) {
        let path = self.path(path);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
        fs::write(path, text).expect("a writable file");
    }

    /// Writes an executable file.
    pub fn program(&self, path: &str, text: &str) {
        self.write(path, text);
        let mode = fs::Permissions::from_mode(0o755);
        fs::set_permissions(self.path(path), mode).expect("a file of ours");
    }

    /// The sorted paths of all files and folders.
    pub fn listing(&self) -> Vec<String> {
        let mut paths = vec![];
        let mut folders = vec![PathBuf::new()];
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(self.folder.path().join(&folder)).expect("a folder") {
                let entry = entry.expect("an entry");
                let path = folder.join(entry.file_name());
                paths.push(path.to_str().expect("a plain name").to_owned());
                if entry.file_type().expect("a type").is_dir() {
                    folders.push(path);
                }
            }
        }
        paths.sort();
        paths
    }

    /// Runs a shell command, with bin/ first on the PATH.
    pub fn shell(&self, line: &str) -> ShellOutput {
        let path = std::env::var("PATH").expect("a PATH");
        let mut shell = Command::new("sh");
        shell
            .args(["-c", line])
            .current_dir(self.folder.path())
            .env_clear()
            .envs(INHERITED.iter().filter_map(|name| Some((name, std::env::var_os(name)?))))
            .env("CARGO_HOME", self.path("cargo-home"))
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_EDITOR", "true")
            .env("PATH", format!("{}:{path}", self.path("bin").display()));
        for person in ["AUTHOR", "COMMITTER"] {
            shell.env(format!("GIT_{person}_NAME"), "A reader");
            shell.env(format!("GIT_{person}_EMAIL"), "reader@localhost");
        }
        ShellOutput(shell.output().expect("sh starts"))
    }

    /// Removes and returns the arguments that the recorder at `path` saved, joined by spaces.
    /// Returns `None` if it wasn't called.
    pub fn called(&self, path: &str) -> Option<String> {
        let record = self.path(&format!("{path}.args"));
        let text = fs::read_to_string(&record).ok()?;
        fs::remove_file(record).expect("a file of ours");
        Some(text.trim_end().replace('\n', " "))
    }
}

/// The output and exit status of a shell command.
pub struct ShellOutput(Output);

impl ShellOutput {
    /// Asserts that the command succeeded, and returns its output.
    #[track_caller]
    pub fn succeeds(self) -> String {
        let text = self.text();
        assert!(self.0.status.success(), "it failed:\n{text}");
        text
    }

    /// Asserts that the command failed, and returns its output.
    #[track_caller]
    pub fn fails(self) -> String {
        let text = self.text();
        assert!(!self.0.status.success(), "it did not fail:\n{text}");
        text
    }

    fn text(&self) -> String {
        let Output { stdout, stderr, .. } = &self.0;
        String::from_utf8_lossy(stdout).into_owned() + &String::from_utf8_lossy(stderr)
    }
}

pub fn repository() -> &'static Path {
    Path::new(env!("CARGO_WORKSPACE_DIR"))
}

#[track_caller]
pub fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in:\n{text}");
}
