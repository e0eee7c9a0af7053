//! Small changes to stages that break a promise or cost something. `mutations.toml` lists
//! them, and `build.rs` makes a module of each.

use runner::cluster::tasks::Program;

/// A stage with a change.
pub struct Mutation {
    /// Its name in `mutations.toml`.
    pub name: &'static str,
    /// The stage that is changed.
    pub stage: &'static str,
    /// What the change does, as the book puts it.
    pub says: &'static str,
    /// The command that shows its effect.
    pub run: &'static str,
    /// The changed server.
    pub program: fn() -> Program,
}

/// The server with the mutation of that name.
///
/// Panics if there is none: this is for tests.
#[track_caller]
pub fn named(name: &str) -> Program {
    let mutation = ALL.iter().find(|mutation| mutation.name == name);
    (mutation.unwrap_or_else(|| panic!("there is no mutation {name}")).program)()
}

include!(concat!(env!("OUT_DIR"), "/mutations.rs"));
