//! Mutations: small changes to stages that break a guarantee or hurt performance. `mutations.toml`
//! lists them, and `build.rs` generates a module for each.

use runner::cluster::tasks::Program;

/// A stage with a change.
pub struct Mutation {
    /// The name in `mutations.toml`.
    pub name: &'static str,
    /// The stage that is changed.
    pub stage: &'static str,
    /// The book's description of the change.
    pub says: &'static str,
    /// The command that shows the effect of the change.
    pub run: &'static str,
    /// The changed server.
    pub program: fn() -> Program,
}

/// The server with the mutation called `name`.
///
/// Panics if there is no such mutation. Only tests call this.
#[track_caller]
pub fn named(name: &str) -> Program {
    let mutation = ALL.iter().find(|mutation| mutation.name == name);
    (mutation.unwrap_or_else(|| panic!("there is no mutation {name}")).program)()
}

include!(concat!(env!("OUT_DIR"), "/mutations.rs"));
