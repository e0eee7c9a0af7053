//! A journal (the record of a run's messages) that is kept in memory.

use std::io::{self, Write};
use std::sync::Arc;

use common::Mutex;
use runner::system::uncounted;

/// The text of a journal. Clones share the same buffer, so one thread can write the text and another can read it.
#[derive(Clone, Default)]
pub struct InMemory(pub Arc<Mutex<Vec<u8>>>);

impl InMemory {
    /// Returns the text that has been written, and empties the buffer.
    pub fn take(&self) -> String {
        String::from_utf8(std::mem::take(&mut *self.0.lock())).expect("a journal is JSON")
    }
}

impl Write for InMemory {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // The journal's memory doesn't count against the nodes.
        uncounted(|| self.0.lock().write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
