//! The steps of a test, which a failure prints.

use std::fmt;
use std::sync::Arc;

use common::Mutex;

/// Clones share the steps, so another thread can print them if a node hangs.
#[derive(Clone, Default)]
pub struct Story(pub Arc<Mutex<Vec<String>>>);

impl Story {
    pub fn note(&self, step: impl Into<String>) {
        self.0.lock().push(step.into());
    }

    pub fn clear(&self) {
        self.0.lock().clear();
    }

    /// Omits all but the last few steps.
    pub fn shorten(&self) {
        const KEPT: usize = 6;
        let mut steps = self.0.lock();
        if let omitted @ 2.. = steps.len().saturating_sub(KEPT) {
            steps.splice(..omitted, ["(Earlier steps are omitted.)".to_owned()]);
        }
    }

    /// Omits all but the first and the last few steps.
    pub fn omit_middle(&self) {
        const FIRST: usize = 12;
        const LAST: usize = 4;
        let mut steps = self.0.lock();
        let end = steps.len().saturating_sub(LAST);
        if end > FIRST + 1 {
            steps.splice(FIRST..end, ["(Some steps are omitted.)".to_owned()]);
        }
    }

    /// Runs several steps, and lists them only if the test ends in one of them.
    pub fn list_only_on_failure<T>(&self, steps: impl FnOnce() -> T) -> T {
        let length = self.0.lock().len();
        let result = steps();
        self.0.lock().truncate(length);
        result
    }
}

/// Formats the steps as a numbered list.
impl fmt::Display for Story {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        const WIDTH: usize = 160;
        for (number, step) in (1..).zip(self.0.lock().iter()) {
            let ellipsis = if step.chars().count() > WIDTH { "…" } else { "" };
            writeln!(formatter, "{number:4}. {step:.WIDTH$}{ellipsis}")?;
        }
        Ok(())
    }
}
