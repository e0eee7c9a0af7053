//! The files of a run or a sweep. Each has a temporary name until it is complete, so readers never see a partial file.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use common::Mutex;
use serde::Serialize;
use world::error::Error;

use super::Store;

#[derive(Debug, Default)]
pub(super) struct Writing {
    /// Whether further writes are rejected.
    is_closed: AtomicBool,
    /// During [`Store::replace`], the new files that are waiting to replace the old files.
    replacement: Mutex<Option<Replacement>>,
}

/// Complete files that still have their temporary names.
#[derive(Debug, Default)]
struct Replacement {
    names: Vec<String>,
    /// Why a file could not be written.
    failure: Option<io::ErrorKind>,
}

impl Store {
    /// Whether the folder contains a file, a folder or a link called `name`.
    pub fn has(&self, name: &str) -> bool {
        self.path.join(name).symlink_metadata().is_ok()
    }

    /// The size of a file; 0 if there is none.
    pub fn bytes(&self, name: &str) -> u64 {
        fs::metadata(self.path.join(name)).map_or(0, |file| file.len())
    }

    /// Creates a file that grows during the run. It has a temporary name until it is [complete](Store::complete).
    pub fn stream(&self, name: &str) -> Result<BufWriter<File>, Error> {
        let path = self.unfinished(name);
        self.create_file(&path).map(BufWriter::new).map_err(Error::path("create", &path))
    }

    /// Renames a file that `stream` created to its final name.
    pub fn complete(&self, name: &str) -> Result<(), Error> {
        let path = self.path.join(name);
        fs::rename(self.unfinished(name), &path).map_err(Error::path("write", &path))
    }

    /// Writes a file under a temporary name, and then renames it.
    pub fn write(
        &self,
        name: &str,
        content: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
    ) -> Result<(), Error> {
        let unfinished = self.unfinished(name);
        let write = || {
            let mut file = BufWriter::new(self.create_file(&unfinished)?);
            content(&mut file)?;
            file.flush()
        };
        let written = write();
        let mut replacement = self.writing.replacement.lock();
        if let Err(failure) = written {
            // Remove the partial file, since the disk may be full.
            let _ = fs::remove_file(&unfinished);
            if let Some(replacement) = &mut *replacement {
                replacement.failure = Some(failure.kind());
            }
            return Err(Error::path("write", self.path.join(name))(failure));
        }
        match &mut *replacement {
            Some(replacement) => {
                replacement.names.push(name.to_owned());
                Ok(())
            }
            None => self.complete(name),
        }
    }

    /// Writes `content` as pretty-printed JSON.
    pub fn write_pretty(&self, name: &str, content: &impl Serialize) -> Result<(), Error> {
        self.write(name, |file| {
            serde_json::to_writer_pretty(&mut *file, content)?;
            writeln!(file)
        })
    }

    /// Replaces several files together. The closure `write` writes the new files, which keep their temporary names
    /// until all of them are complete. If a write fails, or the program exits before then, the old files stay.
    pub fn replace<T>(&self, write: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
        *self.writing.replacement.lock() = Some(Replacement::default());
        let written = write();
        let Replacement { names, failure } =
            self.writing.replacement.lock().take().unwrap_or_default();
        let failed = |kind: io::ErrorKind| {
            Error::path("replace the files (they are unchanged) in", &self.path)(kind.into())
        };
        let written =
            written.and_then(|written| failure.map_or(Ok(written), |kind| Err(failed(kind))));
        if written.is_err() {
            names.iter().for_each(|name| drop(fs::remove_file(self.unfinished(name))));
            return written;
        }
        names.iter().try_for_each(|name| self.complete(name))?;
        written
    }

    /// Tries to remove the incomplete files, and makes all further writes fail.
    pub fn close(&self) {
        self.writing.is_closed.store(true, Ordering::SeqCst);
        let files = fs::read_dir(&self.path).into_iter().flatten().flatten();
        let is_unfinished = |path: &PathBuf| path.extension().is_some_and(|part| part == "part");
        for path in files.map(|file| file.path()).filter(is_unfinished) {
            let _ = fs::remove_file(path);
        }
    }

    /// Reads a file of the run.
    pub fn read<T>(
        &self,
        name: &str,
        content: impl FnOnce(BufReader<File>) -> io::Result<T>,
    ) -> Result<T, Error> {
        let path = self.path.join(name);
        let read = File::open(&path).map(BufReader::new).and_then(content);
        read.map_err(Error::path("read", &path))
    }

    /// Wraps `error`, which says why the contents of the file `name` are invalid.
    pub fn unreadable(&self, name: &str, error: impl Into<io::Error>) -> Error {
        Error::path("read", self.path.join(name))(error.into())
    }

    fn create_file(&self, path: &Path) -> io::Result<File> {
        let file = File::create(path)?;
        if self.writing.is_closed.load(Ordering::SeqCst) {
            fs::remove_file(path)?;
            return Err(io::ErrorKind::Interrupted.into());
        }
        Ok(file)
    }

    fn unfinished(&self, name: &str) -> PathBuf {
        self.path.join(format!("{name}.part"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_file_does_not_have_its_final_name() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::create(root.path(), "echo").unwrap();
        let failed = store.write("results.edn", |file| {
            file.write_all(b"{:valid? true")?;
            Err(std::io::ErrorKind::StorageFull.into())
        });
        assert!(failed.unwrap_err().to_string().contains("results.edn"));
        assert!(!store.path().join("results.edn").exists());
        store.write("results.edn", |file| file.write_all(b"{}")).unwrap();
        assert_eq!(fs::read(store.path().join("results.edn")).unwrap(), b"{}");
    }

    #[test]
    fn a_closed_store_has_no_incomplete_files_and_accepts_no_more() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::create(root.path(), "echo").unwrap();
        store.write("run.json", |file| file.write_all(b"{}")).unwrap();
        let _journal = store.stream("journal.jsonl").unwrap();
        let unfinished = store.write("history.txt", |_| {
            store.close();
            Ok(())
        });
        assert!(unfinished.is_err() && store.write("results.edn", |_| Ok(())).is_err());
        let mut names: Vec<_> =
            fs::read_dir(store.path()).unwrap().map(|file| file.unwrap().file_name()).collect();
        names.sort();
        assert_eq!(names, ["node-logs", "run.json"]);
    }

    #[test]
    fn files_are_replaced_together_or_not_at_all() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::create(root.path(), "echo").unwrap();
        let write =
            |name: &str, text: &str| store.write(name, |file| file.write_all(text.as_bytes()));
        let names = || {
            let entries =
                fs::read_dir(store.path()).unwrap().map(|entry| entry.unwrap().file_name());
            entries.filter(|name| name != "node-logs").count()
        };
        let read = |name: &str| fs::read_to_string(store.path().join(name)).unwrap();
        write("run.json", "old").unwrap();
        write("results.json", "old").unwrap();
        // `replace` must fail even if the closure ignores a failed write, as real callers do for the report.
        for is_error in [true, false] {
            let replaced = store.replace(|| {
                write("run.json", "new")?;
                assert_eq!(read("run.json"), "old");
                let failed = store.write("report.html", |_| Err(io::ErrorKind::StorageFull.into()));
                if is_error { failed } else { Ok(()) }
            });
            assert!(replaced.is_err());
            assert_eq!((read("run.json"), names()), ("old".to_owned(), 2));
        }
        store
            .replace(|| write("run.json", "new").and_then(|()| write("results.json", "new")))
            .unwrap();
        assert_eq!(
            (read("run.json"), read("results.json"), names()),
            ("new".into(), "new".into(), 2)
        );
        write("run.json", "newer").unwrap();
        assert_eq!(read("run.json"), "newer", "without the others again");
    }
}
