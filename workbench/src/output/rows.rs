//! Labelled rows for the summary of a run or a sweep, wrapped to fit a terminal.

use std::fmt::{self, Display, Write};

use world::text::wrap;

const LABELS: usize = 16;

/// The text of the rows that have been added.
#[derive(Debug, Default)]
pub struct Rows(String);

impl Rows {
    /// Adds a row. An empty label continues the row above.
    pub fn add(&mut self, label: &str, words: impl Display) {
        self.0 += &wrap(&format!("{label:<LABELS$}"), &" ".repeat(LABELS), &words.to_string());
    }

    /// Adds indented details under the previous row.
    pub fn add_under(&mut self, words: &str) {
        let indent = " ".repeat(LABELS + 2);
        self.0 += &wrap(&indent, &indent, words);
    }

    /// Adds a row without wrapping it, so that a path or a command can be copied or clicked.
    pub fn add_whole(&mut self, label: &str, words: impl Display) {
        let _ = writeln!(self.0, "{label:<LABELS$}{words}");
    }
}

/// Writes the rows, each followed by a newline.
impl Display for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
