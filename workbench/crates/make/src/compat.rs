//! Names from earlier releases. They keep old programs compiling; new code does not use them.

pub use crate::args::MakeArgs as Typed;
pub use crate::pgo::Pgo as Trainer;
