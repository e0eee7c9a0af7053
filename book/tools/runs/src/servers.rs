//! The servers of all stages and solutions, by name.

use runner::cluster::tasks::Program;

use crate::solutions;

/// A server's name and constructor.
pub type Named = (&'static str, fn() -> Program);

// Defines `STAGES` and `SOLUTIONS`. Each is a `static`, because a `const` would make each crate that uses the list compile
// all the servers again.
include!(concat!(env!("OUT_DIR"), "/servers.rs"));

/// The server of the stage or solution called `name`.
///
/// Panics if there is no such server. Only tests call this.
#[track_caller]
pub fn named(name: &str) -> Program {
    crate::workloads::define_all();
    let found = STAGES.iter().chain(SOLUTIONS).find(|(known, _)| *known == name);
    let (_, program) = found.unwrap_or_else(|| panic!("there is no stage or solution {name}"));
    program()
}
