//! `store/index.html`: a page that lists every stored run and sweep (one test, run with many seeds), newest first.
//!
//! Every update takes a lock, and rebuilds the page from the summary files of all folders.
//! Concurrent writers therefore need no other coordination: the last writer sees every run.

mod row;

use std::path::Path;
use std::{fs, io};

use askama::Template;
use runner::console::print_stderr;
use world::error::Error;

use self::row::IndexRow;
use super::page;
use super::policy::policy;
use crate::store::lock::Lock;
use crate::store::{Store, folders};

/// The name of the page in its store.
pub const INDEX: &str = "index.html";

const STYLE: &str = include_str!("index.css");
const SCRIPT: &str = include_str!("index.js");

#[derive(Template)]
#[template(path = "index.html")]
struct IndexPage {
    policy: String,
    styles: [&'static str; 2],
    scripts: [&'static str; 1],
    runs: usize,
    sweeps: usize,
    rows: Vec<IndexRow>,
}

/// Writes the index of the store `root`, if that folder exists. Errors are printed rather than returned, because no
/// verdict depends on the index.
pub fn update_index(root: &Path) {
    if root.is_dir()
        && let Err(error) = write_index(root)
    {
        print_stderr(&format!("No index of all runs: {error}"));
    }
}

/// Updates the index of the store that contains `run`. Does nothing if that store has no index yet.
pub fn update_index_around(run: &Store) {
    if let Some(root) = run.path().ancestors().nth(2).filter(|root| root.join(INDEX).exists()) {
        update_index(root);
    }
}

/// Writes the index of the store `root`. Fails if the store cannot be read or written. Unreadable runs don't cause a
/// failure: the index lists them and marks them as unreadable.
pub fn write_index(root: &Path) -> Result<(), Error> {
    // On a file system without locks, the index may miss a run until the next update.
    let _alone = Lock::wait(root);
    let stores = folders(root)?;
    let sweeps = stores.iter().filter(|store| store.is_sweep()).count();
    let page = IndexPage {
        policy: policy(&[SCRIPT]),
        styles: [page::STYLE, STYLE],
        scripts: [SCRIPT],
        runs: stores.len() - sweeps,
        sweeps,
        rows: stores.iter().map(|store: &Store| IndexRow::new(root, store)).collect(),
    };
    let (path, unfinished) =
        (root.join(INDEX), root.join(format!("{INDEX}.{}.part", std::process::id())));
    let write = || {
        fs::write(&unfinished, page.render().map_err(io::Error::other)?)?;
        fs::rename(&unfinished, &path)
    };
    write().map_err(|failure| {
        let _ = fs::remove_file(&unfinished);
        Error::path("write", &path)(failure)
    })
}
