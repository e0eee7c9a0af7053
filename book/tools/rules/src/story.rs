//! The steps of a test, which a failure prints.

use std::fmt;
use std::sync::Arc;

use common::Mutex;

/// Clones share the steps, so another thread can print them if a node hangs.
#[derive(Clone, Default)]
pub struct Story(pub Arc<Mutex<Vec<String>>>);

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
