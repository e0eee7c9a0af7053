//! Names a variable that simulated nodes would share.

use std::fmt;

/// A mutable `static` or `thread_local!` that a server's nodes may use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Static {
    /// The variable's name.
    Named(String),
    /// The program has no symbols, so we must assume that it has such a variable.
    Unknown,
}

impl fmt::Display for Static {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Static::Named(name) => write!(f, "the static {name}"),
            Static::Unknown => f.write_str("any static that this stripped program may have"),
        }
    }
}
