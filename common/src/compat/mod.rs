//! Names from earlier releases. They keep old stages compiling, and new code should not use them.

use std::time::Duration;

use crate::Transcript;

impl Transcript {
    /// The same as [`send`](Transcript::send).
    #[doc(hidden)]
    pub fn tell(self, lines: &str) -> Transcript {
        self.send(lines)
    }

    /// The same as [`advance`](Transcript::advance).
    #[doc(hidden)]
    pub fn wait(self, time: Duration) -> Transcript {
        self.advance(time)
    }

    /// The same as [`finish`](Transcript::finish).
    #[doc(hidden)]
    pub fn end(self) -> String {
        self.finish()
    }
}
