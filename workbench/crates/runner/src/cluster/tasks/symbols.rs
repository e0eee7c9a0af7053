//! Finds statics in the running program's symbol table.

use std::fs::File;

use rustc_demangle::demangle;

use super::local_crates::{Crates, Origin};
use super::shared_static::Static;
use super::writable_symbols::writable_symbols;
use crate::cluster::processes::reaper::this_program;

/// Statics declared by `tracing` macros. We ignore them, because they only cache whether a log call is enabled.
const CALLSITES: [&str; 2] = ["__CALLSITE", "CALLSITE"];

/// The modules in which `common` has statics of its own. They hold no state of a node.
const RUNTIME: [&str; 2] = ["common::runtime::", "common::view::"];

/// A mutable `static` or `thread_local!` in the server's crate, or else in a local library. Without `crates`, no library
/// is known to be local.
pub fn changeable_static(server_crate: &str, crates: Option<&Crates>) -> Option<Static> {
    let variables = variables().unwrap_or_default();
    // The standard library has statics in every program.
    if !variables.iter().any(|path| path.starts_with("std::")) {
        return Some(Static::Unknown);
    }
    first_suspect(&variables, server_crate, crates).map(|name| Static::Named(name.to_owned()))
}

fn first_suspect<'a>(
    variables: &'a [String],
    server_crate: &str,
    crates: Option<&Crates>,
) -> Option<&'a str> {
    let origin = |name: &str| match crates {
        _ if name == server_crate => Origin::Local,
        Some(crates) => crates.origin(name),
        None => Origin::External,
    };
    let mut suspects = vec![];
    for path in variables {
        let is_runtime =
            RUNTIME.iter().any(|module| path.trim_start_matches('<').starts_with(module));
        // A crate may implement its own trait for an external type, so the first name need not be the owner's.
        let owner = crates_in(path).find(|name| origin(name) != Origin::External);
        if let Some(owner) = owner
            && origin(owner) == Origin::Local
            && !is_runtime
            && !CALLSITES.contains(&name(path))
        {
            suspects.push((owner != server_crate, name(path)));
        }
    }
    suspects.into_iter().min().map(|(_, name)| name)
}

/// The crates that a path names: `stage` and `common` in `<stage::Server as common::Handler>::init::COUNT`.
fn crates_in(path: &str) -> impl Iterator<Item = &str> {
    let words = path.split(|c: char| !c.is_alphanumeric() && !"_:{}#".contains(c));
    words.filter_map(|word| Some(word.split_once("::")?.0)).filter(|name| !name.is_empty())
}

/// The paths of all variables that this program can write to.
fn variables() -> Option<Vec<String>> {
    let executable = File::open(this_program().ok()?).ok()?;
    let symbols = writable_symbols(&executable)?;
    Some(symbols.iter().map(|symbol| format!("{:#}", demangle(symbol))).collect())
}

/// The variable's name: the last upper-case segment of `path`, as in `stage::KV::next::COUNT`.
fn name(path: &str) -> &str {
    // Remove what the compiler appends: a suffix such as `.0`, or the internals of a `thread_local!`.
    let ends = [".", "::{{constant}}", "::{K#"].into_iter().filter_map(|suffix| path.find(suffix));
    let is_name = |part: &&str| part.chars().all(|c| matches!(c, 'A'..='Z' | '0'..='9' | '_'));
    path[..ends.min().unwrap_or(path.len())].rsplit("::").find(is_name).unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_mutable_statics_of_the_given_crate_are_found() {
        static A_CONSTANT: [&str; 2] = ["first", "in the alphabet"];
        static B_COUNT: common::Mutex<u64> = common::Mutex::new(0);
        std::hint::black_box((&A_CONSTANT, &B_COUNT));
        let crates = Crates::of_this_program().expect("a lock file");
        let found = |of_crate: &str| changeable_static(of_crate, Some(&crates));
        assert!(found("tokio").is_some());
        assert_eq!(found("toki"), None);
        assert_eq!(found(env!("CARGO_CRATE_NAME")), Some(Static::Named("B_COUNT".into())));
    }

    #[test]
    fn a_static_is_found_in_any_local_library_whatever_its_name() {
        let lock = "[[package]]\nname = \"my-state\"\n\n[[package]]\nname = \"common\"\n\n\
                    [[package]]\nname = \"tokio-util\"\nsource = \"registry\"\n";
        let workspace = tempfile::tempdir().unwrap();
        std::fs::write(workspace.path().join("Cargo.toml"), "[lib]\nname = 'renamed'").unwrap();
        let crates = Crates::new(workspace.path(), lock, "deps/my_test-0123456789abcdef".as_ref());
        let is_found = |path: &str| first_suspect(&[path.into()], "stage", Some(&crates)).is_some();
        for path in [
            "stage::SEEN",
            "my_state::SEEN",
            "renamed::SEEN::{{constant}}::{{closure}}::VAL",
            "<&renamed::Set as core::default::Default>::default::SEEN",
            "<alloc::vec::Vec<u8> as renamed::Remember>::remember::SEEN",
        ] {
            assert!(is_found(path), "{path}");
        }
        for path in [
            "std::io::stdio::STDOUT",
            "compiler_builtins::math::libm_math::arch::x86::detect::CACHE",
            "tokio_util::SEEN",
            "library_of_a_downloaded_package::SEEN",
            "workbench_runner::SEEN",
            "common::runtime::SEEN",
            "simulate_stage::SEEN",
            "<my_test::Server as common::Handler>::init::SEEN",
            "a_variable_of_a_c_library",
        ] {
            assert!(!is_found(path), "{path}");
        }
    }

    #[test]
    fn a_static_is_named_without_its_type_or_the_internals_of_std() {
        for path in [
            "stage::KV::next::COUNT",
            "<stage::KV as common::Handler>::handle::{{closure}}::COUNT.0",
            "stage::COUNT::{{constant}}::{{closure}}::VAL",
            "stage::COUNT::{K#0}::{closure#1}::__RUST_STD_INTERNAL_VAL",
        ] {
            assert_eq!(name(path), "COUNT", "{path}");
        }
    }
}
