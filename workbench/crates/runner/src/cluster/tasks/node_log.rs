//! The log of a simulated node.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::sync::Arc;

use common::{Mutex, excerpt};
use world::error::Error;
use world::record::activity::without_colours;

use crate::cluster::recent_lines::RecentLines;
use crate::cluster::vitals::Vitals;
use crate::console::Console;

pub struct NodeLog {
    node: String,
    file: Option<Mutex<BufWriter<File>>>,
    recent_lines: RecentLines,
    console: Option<Arc<Console>>,
    vitals: Arc<Vitals>,
}

impl NodeLog {
    /// Creates a log. Lines are written to `<node>.log` if `folder` is given, and printed if `console` is given.
    pub fn create(
        node: &str,
        folder: Option<&Path>,
        console: Option<Arc<Console>>,
        vitals: Arc<Vitals>,
    ) -> Result<NodeLog, Error> {
        let create = |folder: &Path| {
            let path = folder.join(format!("{node}.log"));
            File::create(&path).map_err(Error::path("create", &path))
        };
        let file = folder.map(create).transpose()?.map(|file| Mutex::new(BufWriter::new(file)));
        Ok(NodeLog {
            node: node.to_owned(),
            file,
            recent_lines: RecentLines::default(),
            console,
            vitals,
        })
    }

    /// The node's name.
    pub fn node(&self) -> &str {
        &self.node
    }

    pub fn recent_lines(&self) -> Vec<String> {
        self.recent_lines.lines()
    }

    pub fn keep(&self, line: &str) {
        if let Some(file) = &self.file {
            // A full disk must not stop the node.
            let _ = writeln!(file.lock(), "{line}");
        }
        self.recent_lines.push(excerpt(without_colours(line.as_bytes())));
        if let Some(console) = &self.console {
            let time = self.vitals.now().map_or("set-up".to_owned(), |time| time.to_string());
            intercept::suspended(|| console.line(&format!("{time:>12}  {}: {line}", self.node)));
        }
    }

    /// Writes the buffered lines to the file. Like [`keep`](Self::keep), it ignores errors.
    pub fn flush(&self) {
        if let Some(file) = &self.file {
            let _ = file.lock().flush();
        }
    }
}
