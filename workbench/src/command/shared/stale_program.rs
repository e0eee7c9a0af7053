//! Notices a program that cargo has built from older sources. The workbench never builds the program of `--bin`.
//!
//! Cargo lists a program's sources in a file beside it, in the notation of make. For `node`, that is `node.d`:
//!
//! ```text
//! /my\ node/target/debug/node: /my\ node/src/main.rs /my\ node/src/rpc.rs
//! ```

#![expect(
    clippy::disallowed_types,
    reason = "files have wall-clock times, and nothing here is simulated"
)]

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use runner::console::print_stderr;
use workbench_make::shell::quoted;
use world::text::wrap;

/// A sentence that names a source which has changed since `program` was built, if there is one.
pub fn describe(program: &Path) -> Option<String> {
    let built = modified(program)?;
    let rule = fs::read_to_string(program.canonicalize().ok()?.with_extension("d")).ok()?;
    let source = sources(&rule).into_iter().find(|source| modified(source) > Some(built))?;
    let (source, program) = (quoted(source.display()), quoted(program.display()));
    Some(format!(
        "{source} has changed since {program} was built, so this tests the old code. Rebuild it first."
    ))
}

/// Prints a warning if `program` is stale.
pub fn warn(program: &Path) {
    if let Some(warning) = describe(program) {
        print_stderr(wrap("warning: ", "  ", &warning).trim_end());
    }
}

/// The inputs listed in a dep-info file. The format is `PROGRAM: a.rs with\ space.rs`.
pub fn sources(rule: &str) -> Vec<PathBuf> {
    let Some((_, list)) = rule.lines().next().unwrap_or_default().split_once(": ") else {
        return vec![];
    };
    // No path contains a NUL, so it can stand in for the escaped spaces.
    list.replace("\\ ", "\0").split(' ').map(|path| path.replace('\0', " ").into()).collect()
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
        assert_eq!(describe(&program), None);

        fs::write(folder.path().join("node.d"), rule).unwrap();
        save("unused.rs", 30);
        assert_eq!(describe(&program), None);

        save("my rpc.rs", 30);
        assert!(describe(&program).unwrap().contains("my rpc.rs' has changed"));
    }
}
