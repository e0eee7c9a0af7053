//! A watched program in any language. `watch` runs it by passing `--bin` to `workbench outcomes`, `shrink` and `test`.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File};
use std::io::Read;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::{env, process};

use chrono::Local;
use runner::cluster::program::NodeCommand;
use runner::console::Terminal;
use tokio::process::Command;
use workbench_make::shell::quoted;
use world::compact::CollectCompact;
use world::error::Error;

use super::script::is_script;
use crate::command::subprocess::child;
use crate::options::words::has;

/// A watched program, and a temporary folder for its runs. The runs are removed when this value is dropped.
#[derive(Debug)]
pub struct WatchedProgram {
    pub node: NodeCommand,
    /// The paths that were passed to `--watch`.
    watched: Vec<PathBuf>,
    workbench: PathBuf,
    folder: PathBuf,
    terminal: Terminal,
}

impl WatchedProgram {
    /// Fails if the program is a folder, a `watched` path doesn't exist, or the temporary folder cannot be created.
    pub fn new(
        mut node: NodeCommand,
        watched: Vec<PathBuf>,
        terminal: Terminal,
    ) -> Result<WatchedProgram, Error> {
        if node.file.is_dir() {
            let folder = quoted(node.file.display());
            return Err(Error::Asked(format!(
                "--bin {folder} is a folder: name the program in it"
            )));
        }
        if let Some(missing) = watched.iter().find(|path| !path.exists()) {
            return Err(Error::Asked(format!(
                "--watch {}: there is no such file or folder",
                quoted(missing.display())
            )));
        }
        if node.file.exists() && node.file.components().count() == 1 {
            // Prefix the name with `./`, so that the PATH isn't searched if a build briefly removes the file.
            node.file = Path::new(".").join(node.file);
        }
        let workbench = env::current_exe().map_err(Error::system("find the workbench"))?;
        let name = format!("workbench-watch-{}-{}", process::id(), Local::now().format("%f"));
        let folder = env::temp_dir().join(name);
        DirBuilder::new().mode(0o700).create(&folder).map_err(Error::path("create", &folder))?;
        Ok(WatchedProgram { node, watched, workbench, folder, terminal })
    }

    /// The program's short name, as shown on the web page and in the terminal: `java -jar node.jar`.
    pub fn name(&self) -> String {
        let arguments = self.node.arguments.iter().map(Path::new);
        let words = [self.node.file.as_path()].into_iter().chain(arguments);
        let names =
            words.map(|word| quoted(word.file_name().unwrap_or(word.as_os_str()).display()));
        names.collect::<Vec<_>>().join(" ")
    }

    /// The paths to watch: the program, any files in its arguments, and the `--watch` paths. Some may not exist yet.
    pub fn paths(&self) -> Vec<PathBuf> {
        let arguments = self.node.arguments.iter().flat_map(|argument| files_in(argument));
        self.candidates().into_iter().chain(arguments).chain(self.watched.clone()).collect()
    }

    /// The folders of the scripts on the node's command line. They are watched because scripts may import nearby files.
    pub fn script_folders(&self) -> Vec<PathBuf> {
        let arguments = self.node.arguments.iter().flat_map(|argument| files_in(argument));
        // Don't search the PATH here: a script there, such as a wrapper for `python3`, isn't part of the node.
        let files = [self.node.file.clone()].into_iter().chain(arguments);
        let scripts = files.filter(|file| file.is_file() && (is_script(file) || has_shebang(file)));
        let folders = scripts.filter_map(|script| {
            let script = if script.is_symlink() { fs::canonicalize(script).ok()? } else { script };
            let folder = script.parent()?;
            Some(if folder.as_os_str().is_empty() { ".".into() } else { folder.to_owned() })
        });
        folders.collect()
    }

    /// A message for the user if the program is missing, as it may be in the middle of a build.
    pub fn missing(&self) -> Option<String> {
        let is_missing = !self.candidates().iter().any(|path| path.is_file());
        let file = quoted(self.node.file.display());
        is_missing.then(|| {
            format!("There is no file {file}. The sweep starts as soon as you build it.\n")
        })
    }

    /// The program's path. If the file is missing, returns all paths where it may appear, including those on the PATH.
    pub fn candidates(&self) -> Vec<PathBuf> {
        let file = &self.node.file;
        let path = env::var_os("PATH").filter(|_| file.components().count() == 1);
        let on_path = path.iter().flat_map(env::split_paths).map(|folder| folder.join(file));
        let all: Vec<PathBuf> = [file.clone()].into_iter().chain(on_path).collect();
        all.iter().find(|path| path.is_file()).map(|found| vec![found.clone()]).unwrap_or(all)
    }

    /// The folder for the runs that the web page shows.
    pub fn store(&self) -> PathBuf {
        self.folder.join("store")
    }

    /// Prepares for the next sweep. Removes the `latest` link, and any temporary files left by killed commands.
    /// Keeps the stored runs, so that the user can test a fix with an earlier scenario.
    pub fn clean(&self) -> Result<(), Error> {
        // Ignore the error, because the link doesn't exist before the first sweep.
        let _ = fs::remove_file(self.store().join("latest"));
        let temporary = self.temporary();
        // This can fail if a dying node is still creating files. The next call then removes those files.
        let _ = fs::remove_dir_all(&temporary);
        fs::create_dir_all(&temporary).map_err(Error::path("create", &temporary))
    }

    fn temporary(&self) -> PathBuf {
        self.folder.join("tmp")
    }

    /// Builds the command `workbench NAME FLAGS --bin PROGRAM`.
    pub fn command(&self, name: &str, flags: &[String]) -> Command {
        let mut command = child::in_colour(&self.workbench, self.terminal);
        // The child prints `workbench` commands for the user to copy. Make it spell `workbench` as the user typed it.
        command.arg0(env::args_os().next().unwrap_or("workbench".into()));
        command.env("TMPDIR", self.temporary());
        command.arg(name).args(flags);
        if name == "outcomes" && !has(flags, "--draw") {
            // `outcomes` implies `--draw`. Turn it off, so that a seed gives the same run as in `test` and `shrink`.
            command.arg("--no-draw");
        }
        command.arg("--bin").arg(&self.node.file);
        if !self.node.arguments.is_empty() {
            command.arg("--").args(&self.node.arguments);
        }
        command
    }
}

impl Drop for WatchedProgram {
    fn drop(&mut self) {
        // Errors are harmless, because this is all in the system's temporary folder.
        for folder in [self.store(), self.temporary()] {
            let _ = fs::remove_dir_all(folder);
        }
        // This folder may still hold the scenario of the smallest failing run. We have printed a command that uses that
        // file, so the file must stay. `remove_dir` ensures this, because it only removes an empty folder.
        let _ = fs::remove_dir(&self.folder);
    }
}

/// Finds possible file names in an argument such as `node.py`, `--config=node.toml` or `node.jar:json.jar`.
/// Skips folders and logs, because the nodes probably write to them.
fn files_in(argument: &str) -> impl Iterator<Item = PathBuf> {
    let parts: BTreeSet<&str> = argument.split(['=', ':']).chain([argument]).collect_compact();
    parts
        .into_iter()
        .map(PathBuf::from)
        .filter(|path| !path.is_dir() && path.extension().is_none_or(|end| end != "log"))
}

fn has_shebang(file: &Path) -> bool {
    let mut start = [0; 2];
    File::open(file).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == *b"#!"
}
