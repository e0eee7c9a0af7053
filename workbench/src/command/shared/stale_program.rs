//! Rejects a program that cargo has built from older sources. The workbench never builds the program of `--bin`, and a
//! verdict on old code would be taken for a verdict on the new code.

#![expect(
    clippy::disallowed_types,
    reason = "files have wall-clock times, and nothing here is simulated"
)]

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use workbench_make::dep_info;
use workbench_make::shell::quoted;
use world::error::Error;

/// Fails if a source has changed since `program` was built.
pub fn reject(program: &Path) -> Result<(), Error> {
    let Some(source) = changed_source(program) else { return Ok(()) };
    let (source, program) = (quoted(source.display()), quoted(program.display()));
    Err(Error::Usage(format!(
        "{source} has changed since {program} was built, so a run would test the old code. Rebuild it first"
    )))
}

fn changed_source(program: &Path) -> Option<PathBuf> {
    let built = modified(program)?;
    let program = program.canonicalize().ok()?;
    let rule = fs::read_to_string(program.with_extension("d")).ok()?;
    // `node.d` may describe another file, such as `node.o`, or `node` beside `node.py`.
    let target = rule.split_once(": ")?.0.replace("\\ ", " ");
    if Path::new(&target).file_name() != program.file_name() {
        return None;
    }
    // No rebuild could catch up with a source whose time is in the future.
    let now = SystemTime::now();
    let has_changed =
        |source: &PathBuf| modified(source).is_some_and(|time| built < time && time <= now);
    dep_info::listed_in(&rule).into_iter().find(has_changed)
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().ok()?.modified().ok()
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_program_is_stale_once_a_listed_source_is_newer() {
        let folder = tempfile::tempdir().unwrap();
        let save = |name: &str, seconds| {
            let path = folder.path().join(name);
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
            File::create(&path).unwrap().set_modified(time).unwrap();
            path.display().to_string().replace(' ', "\\ ")
        };
        let program = folder.path().join("node");
        let rule =
            format!("{}: {} {}\n", save("node", 20), save("main.rs", 10), save("my rpc.rs", 10));
        assert!(reject(&program).is_ok());

        fs::write(folder.path().join("node.d"), rule).unwrap();
        save("unused.rs", 30);
        assert!(reject(&program).is_ok());

        save("my rpc.rs", 30);
        assert!(reject(&program).unwrap_err().to_string().contains("my rpc.rs' has changed"));
        save("node.py", 20);
        assert!(reject(&folder.path().join("node.py")).is_ok());

        save("my rpc.rs", u32::MAX.into());
        assert!(reject(&program).is_ok());
    }
}
