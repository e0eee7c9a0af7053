//! Detects changes to a program, or to the files that a stage is built from, by polling.
//!
//! We poll because the operating system's file notifications are unreliable: they don't work on network drives or on
//! Windows drives under WSL, and the number of watched folders is limited.
//!
//! A stage's files are found in two ways. First, we search the stage's folders, which finds new files and works before
//! the first build. Second, we read the *dep-info* file that cargo writes next to the program. That file lists
//! everything that the compiler read, including path dependencies, modules with a `#[path]`, and `include_str!` files.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{self, Path, PathBuf};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use workbench_make::dep_info::build_inputs;
use workbench_make::shell::quoted;
use workbench_make::walk::walk;

use super::authors::{Authors, Change};
use super::script::is_script;
use crate::challenge::challenges_file;

/// The time between two polls. A change is reported only once two polls in a row agree, because an editor writes a file
/// in several steps, and a formatter may then write it again.
const INTERVAL: Duration = Duration::from_millis(50);

/// Limits the load on a slow drive. For example, if a poll takes 10 ms, we wait 200 ms before the next poll.
const IDLE_FACTOR: u32 = 20;

/// A poll can seem to take hours, if the process is suspended in the middle of it.
const MAX_INTERVAL: Duration = Duration::from_secs(2);

/// The workspace's configuration files. `Cargo.lock` is omitted, because a build writes it.
const SETTINGS: [&str; 3] = ["Cargo.toml", ".cargo/config.toml", "rust-toolchain.toml"];

/// How many levels to search below a script's folder. The limit matters because that folder may be a home directory.
const SCRIPT_DEPTH: usize = 2;

pub struct FileChanges {
    /// The folders to search and the files to watch. The files may not exist yet.
    roots: Vec<PathBuf>,
    /// Decides which files and subfolders to watch inside the folders in `roots`.
    counts: Filter,
    /// Folders in which only scripts are watched, so that files written by a node don't count as changes.
    script_folders: Vec<PathBuf>,
    /// Individual files to watch: the workspace's settings and the inputs of the last build.
    files: BTreeSet<OsString>,
    dep_info: Option<PathBuf>,
    dep_info_stamp: Option<Stamp>,
    /// Files that receive the output of `watch`, for example through `tee`. They are not watched.
    transcripts: BTreeSet<OsString>,
    /// The folder whose subfolders' manifests are watched, because an invalid manifest stops every build.
    workspace: Option<PathBuf>,
    /// Tells the user's changes from the nodes'. `None` for a stage, because only its sources are watched.
    authors: Option<Authors>,
    /// Whether a round was running at the last poll.
    was_running: bool,
    seen: SourceFiles,
}

type Filter = fn(&Path, &Metadata) -> bool;

/// Identifies a version of a file. The modification time alone isn't enough: it can stay the same after `chmod +x`, or
/// when a rename replaces the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Stamp {
    modified: (i64, i64),
    length: u64,
    inode: u64,
    mode: u32,
}

type SourceFiles = BTreeMap<OsString, Stamp>;

impl FileChanges {
    /// Starts to watch the crates in `folders`, and any other files that cargo reads to build `program`.
    pub fn of_stage(folders: &[&str], program: &Path) -> FileChanges {
        let settings =
            SETTINGS.map(PathBuf::from).into_iter().chain([challenges_file(Path::new(""))]);
        let mut changes = FileChanges {
            roots: folders.iter().map(PathBuf::from).collect(),
            counts: |path, metadata| metadata.is_dir() || is_source(path),
            files: settings.map(OsString::from).collect(),
            dep_info: path::absolute(program).ok().map(|program| program.with_extension("d")),
            workspace: Some(".".into()),
            authors: None,
            ..FileChanges::of_program(vec![], vec![], vec![])
        };
        changes.seen = changes.poll();
        changes
    }

    /// Starts to watch the files and folders in `roots`, and the scripts in `script_folders`. `program` has the possible
    /// paths of the node's executable.
    pub fn of_program(
        program: Vec<PathBuf>,
        roots: Vec<PathBuf>,
        script_folders: Vec<PathBuf>,
    ) -> FileChanges {
        let mut changes = FileChanges {
            roots,
            counts: |path, _| !is_by_product(path),
            script_folders,
            files: BTreeSet::new(),
            dep_info: None,
            dep_info_stamp: None,
            transcripts: BTreeSet::new(),
            workspace: None,
            authors: None,
            was_running: true,
            seen: SourceFiles::new(),
        };
        changes.seen = changes.poll();
        let known = changes.seen.keys().map(PathBuf::from).collect();
        changes.authors = Some(Authors::new(program, known));
        changes
    }

    /// Waits for the next change or burst of changes, and returns one of the changed files. `is_running` says whether
    /// a round is in progress. This method is cancel safe.
    pub async fn next(&mut self, is_running: &Cell<bool>) -> Change {
        let mut last = None;
        loop {
            let start = Instant::now();
            let found = self.poll();
            let interval = (start.elapsed() * IDLE_FACTOR).clamp(INTERVAL, MAX_INTERVAL);
            let mut changed = differences(&found, &self.seen);
            let was_running = std::mem::replace(&mut self.was_running, is_running.get());
            if let Some(authors) = &mut self.authors {
                self.seen = found;
                for transcript in changed.extract_if(.., |file| is_transcript(file)) {
                    self.seen.remove(transcript.as_os_str());
                    self.transcripts.insert(transcript.into());
                }
                if let Some(change) = authors.judge(changed, was_running || is_running.get()) {
                    return change;
                }
            } else if last.as_ref() == Some(&found) && !changed.is_empty() {
                self.seen = found;
                return Change::Edit(changed.remove(0));
            } else {
                last = Some(found);
            }
            sleep(interval).await;
        }
    }

    /// The current state of all source files. A file that cannot be read counts as absent.
    fn poll(&mut self) -> SourceFiles {
        self.follow_dep_info();
        let mut found = search(&self.roots, self.counts, usize::MAX);
        found.extend(search(&self.script_folders, may_hold_scripts, SCRIPT_DEPTH));
        found.extend(self.files.iter().filter_map(|file| Some((file.clone(), stamp_of(file)?))));
        let members = self.workspace.iter().flat_map(fs::read_dir).flatten().flatten();
        let manifests = members.map(|member| member.path().join("Cargo.toml"));
        found.extend(manifests.filter_map(|file| Some((file.clone().into(), stamp_of(file)?))));
        found.retain(|file, _| !self.transcripts.contains(file));
        found
    }

    /// Starts to watch the files that the last build read. Discovering such a file isn't reported as a change.
    fn follow_dep_info(&mut self) {
        let Some(dep_info) = &self.dep_info else { return };
        let stamp = stamp_of(dep_info);
        if stamp == self.dep_info_stamp {
            return;
        }
        self.dep_info_stamp = stamp;
        for file in build_inputs(std::slice::from_ref(dep_info)).into_iter().map(OsString::from) {
            if self.files.insert(file.clone())
                && let Some(stamp) = stamp_of(&file)
            {
                self.seen.entry(file).or_insert(stamp);
            }
        }
    }
}

/// The line that `watch` prints when `file` has changed.
pub fn announcement(file: &Path) -> String {
    format!("{} has changed.", quoted(file.display()))
}

/// Whether `file` receives the output of `watch`. We can tell because such a file contains the message about its own
/// change. For example, `out.txt` contains `out.txt has changed.`
fn is_transcript(file: &Path) -> bool {
    const MAX_BYTES: u64 = 10_000_000;
    let is_small = stamp_of(file).is_some_and(|stamp| stamp.length <= MAX_BYTES);
    is_small && fs::read_to_string(file).is_ok_and(|text| text.contains(&announcement(file)))
}

fn differences(new: &SourceFiles, old: &SourceFiles) -> Vec<PathBuf> {
    let changed = new.keys().filter(|file| new.get(*file) != old.get(*file));
    changed.chain(old.keys().filter(|file| !new.contains_key(*file))).map(PathBuf::from).collect()
}

fn stamp_of(path: impl AsRef<Path>) -> Option<Stamp> {
    fs::metadata(path).ok().as_ref().map(stamp)
}

fn stamp(metadata: &Metadata) -> Stamp {
    Stamp {
        modified: (metadata.mtime(), metadata.mtime_nsec()),
        length: metadata.len(),
        inode: metadata.ino(),
        mode: metadata.mode(),
    }
}

/// Collects the files in `roots`, and in `depth` levels of subfolders. Follows links.
fn search(roots: &[PathBuf], counts: Filter, depth: usize) -> SourceFiles {
    let roots: Vec<_> = roots.iter().filter(|root| !is_target_folder(root)).collect();
    let is_watched =
        |path: &Path, metadata: &Metadata| counts(path, metadata) && !is_target_folder(path);
    let files = walk(&roots, depth, is_watched).files;
    files.into_iter().map(|(path, metadata)| (path.into(), stamp(&metadata))).collect()
}

fn is_target_folder(path: &Path) -> bool {
    path.join("CACHEDIR.TAG").exists()
}

/// Whether a file is a manifest or Rust code. Ignores hidden files and generated tests (`experiment-*.rs`).
fn is_source(path: &Path) -> bool {
    let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
    let is_rust =
        name.ends_with(".rs") && !name.starts_with('.') && !name.starts_with("experiment-");
    is_rust || name == "Cargo.toml"
}

/// Whether a path is a script, or a folder to search for scripts. Excludes generated files and installed packages.
fn may_hold_scripts(path: &Path, metadata: &Metadata) -> bool {
    !is_by_product(path)
        && if metadata.is_dir() { !path.ends_with("node_modules") } else { is_script(path) }
}

/// Whether a file or folder is written by an editor, an interpreter or a run, and so is not part of a program.
fn is_by_product(path: &Path) -> bool {
    let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
    name.starts_with(['.', '#'])
        || name.ends_with('~')
        || name.ends_with(".log")
        || name == "__pycache__"
        || name == "store" && path.join("latest").is_symlink()
}

#[cfg(test)]
mod tests {
    use std::fs::{File, Permissions};
    use std::io;
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    fn edit(root: &Path, file: &str) {
        let path = root.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, fs::read_to_string(&path).unwrap_or_default() + "\n").unwrap();
    }

    fn watch(root: &Path) -> FileChanges {
        let program = root.join("target/debug/examples/simulate-stage");
        FileChanges::of_stage(&[root.join("stage").to_str().unwrap()], &program)
    }

    async fn has_changed(changes: &mut FileChanges) -> bool {
        changes.was_running = false;
        tokio::time::timeout(INTERVAL * 5, changes.next(&Cell::new(false))).await.is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn linked_folders_are_watched_even_if_they_form_a_loop() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        for file in ["stage/Cargo.toml", "elsewhere/lib.rs", "stage/target/CACHEDIR.TAG"] {
            edit(root, file);
        }
        symlink("../elsewhere", root.join("stage/src")).unwrap();
        symlink("../stage", root.join("elsewhere/back")).unwrap();
        let mut changes = watch(root);
        for (file, counts) in
            [("elsewhere/lib.rs", true), ("elsewhere/new.rs", true), ("stage/target/out.rs", false)]
        {
            edit(root, file);
            assert_eq!(has_changed(&mut changes).await, counts, "{file}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn files_that_the_last_build_read_are_watched() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path();
        let generated = "target/debug/build/stage-1/out/table.rs";
        let inputs = ["stage/peers.json", "my library/src/lib.rs", generated];
        let dep_info = "target/debug/examples/simulate-stage.d";
        for file in inputs.iter().chain(&["my library/Cargo.toml", dep_info]) {
            edit(root, file);
        }
        let mut changes = watch(root);
        let listed = inputs.map(|file| root.join(file).display().to_string().replace(' ', "\\ "));
        fs::write(root.join(dep_info), format!("simulate-stage: {}\n", listed.join(" "))).unwrap();
        assert!(!has_changed(&mut changes).await, "a build is not a change");
        for file in inputs.iter().chain(&["my library/Cargo.toml"]) {
            edit(root, file);
            assert_eq!(has_changed(&mut changes).await, *file != generated, "{file}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_program_is_followed_through_links_renames_and_rebuilds() {
        let folder = tempfile::tempdir().unwrap();
        let [link, program, new] = ["link", "node", "new"].map(|name| folder.path().join(name));
        symlink("node", &link).unwrap();
        let mut changes = FileChanges::of_program(vec![], vec![link], vec![]);
        let rename = || {
            fs::copy(&program, &new)?;
            File::open(&new)?.set_modified(program.metadata()?.modified()?)?;
            fs::rename(&new, &program)
        };
        let steps: [(&str, &dyn Fn() -> io::Result<()>); 4] = [
            ("built", &|| fs::write(&program, "1")),
            ("made executable", &|| fs::set_permissions(&program, Permissions::from_mode(0o755))),
            ("replaced by a file of the same time and length", &rename),
            ("removed", &|| fs::remove_file(&program)),
        ];
        for (what, step) in steps {
            assert!(!has_changed(&mut changes).await, "before it is {what}");
            step().unwrap();
            assert!(has_changed(&mut changes).await, "{what}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn by_products_in_a_watched_folder_are_not_changes() {
        let folder = tempfile::tempdir().unwrap();
        let mut changes = FileChanges::of_program(vec![], vec![folder.path().to_owned()], vec![]);
        for file in ["__pycache__/peers.pyc", ".git/index", ".peers.py.swp", "peers.py~", "n1.log"]
        {
            edit(folder.path(), file);
            assert!(!has_changed(&mut changes).await, "{file}");
        }
        edit(folder.path(), "store/disk.py");
        assert!(has_changed(&mut changes).await, "a package may be called store");
    }

    #[tokio::test(start_paused = true)]
    async fn a_copy_of_the_output_of_watch_is_not_watched() {
        let folder = tempfile::tempdir().unwrap();
        let mut changes = FileChanges::of_program(vec![], vec![folder.path().to_owned()], vec![]);
        edit(folder.path(), "out.txt");
        let Change::Edit(copy) = changes.next(&Cell::new(true)).await else { panic!("an edit") };
        fs::write(&copy, announcement(&copy)).unwrap();
        assert!(!has_changed(&mut changes).await);
        edit(folder.path(), "settings.txt");
        assert!(has_changed(&mut changes).await);
    }

    #[tokio::test(start_paused = true)]
    async fn scripts_near_a_script_are_changes_and_a_nodes_data_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let mut changes = FileChanges::of_program(vec![], vec![], vec![folder.path().to_owned()]);
        for (file, counts) in [
            ("peers.py", true),
            ("lib/raft/log.js", true),
            ("state.json", false),
            ("node_modules/uuid/index.js", false),
            ("a/b/c/far.py", false),
        ] {
            edit(folder.path(), file);
            assert_eq!(has_changed(&mut changes).await, counts, "{file}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_manifest_of_another_stage_is_watched_but_not_its_code() {
        let folder = tempfile::tempdir().unwrap();
        let mut changes =
            FileChanges { workspace: Some(folder.path().into()), ..watch(folder.path()) };
        changes.seen = changes.poll();
        for (file, counts) in [("other/Cargo.toml", true), ("other/src/lib.rs", false)] {
            edit(folder.path(), file);
            assert_eq!(has_changed(&mut changes).await, counts, "{file}");
        }
    }

    #[test]
    fn only_rust_and_manifests_are_source() {
        let source = ["my-stage/src/lib.rs", "my-stage/Cargo.toml", "my-stage/src/peers/retry.rs"];
        assert_eq!(source.map(|path| is_source(Path::new(path))), [true; 3]);
        let other = [
            "src/.lib.rs.swp",
            "src/.#lib.rs",
            "src/lib.rs~",
            "src/4913",
            "src/snapshots/a.snap",
            "src",
            "tests/experiment-late-copy.rs",
        ];
        assert_eq!(other.map(|path| is_source(Path::new(path))), [false; 7]);
    }
}
