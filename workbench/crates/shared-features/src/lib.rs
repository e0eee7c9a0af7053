//! Lets builds without the workbench reuse the libraries that were compiled for it.
//!
//! Cargo enables only the features that the selected packages ask for. If `make book` needs fewer features of `syn` than
//! `make run` does, cargo compiles `syn` again, and every crate that depends on it. This crate has no code. It only asks
//! for the same features as the workbench, a technique that is known as a *workspace hack*.

use {
    clap as _, errno as _, indicatif as _, memchr as _, rand as _, rustix as _, serde as _,
    serde_json as _, unicode_ident as _,
};
