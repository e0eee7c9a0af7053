//! Finds statics in the running program's symbol table.

use std::fs::File;

use object::{Object, ObjectSection, ObjectSymbol, ReadCache, SectionKind};
use rustc_demangle::demangle;

use super::shared_static::Static;
use crate::cluster::processes::reaper::this_program;

/// Statics declared by `tracing` macros. We ignore them, because they only cache whether a log call is enabled.
const CALLSITES: [&str; 2] = ["__CALLSITE", "CALLSITE"];

/// The modules in which `common` has statics of its own. They hold no state of a node.
const RUNTIME: [&str; 2] = ["common::runtime::", "common::view::"];

/// A mutable `static` or `thread_local!` in the first of these `crates` that has one.
pub fn changeable_static(crates: &[String]) -> Option<Static> {
    let variables = variables().unwrap_or_default();
    // The standard library has statics in every program.
    if !variables.iter().any(|path| path.starts_with("std::")) {
        return Some(Static::Unknown);
    }
    crates.iter().find_map(|of_crate| first_in(&variables, of_crate)).map(Static::Named)
}

fn first_in(variables: &[String], of_crate: &str) -> Option<String> {
    let prefix = format!("{of_crate}::");
    // A static inside a trait method has a path such as `<stage::Server as common::Handler>::init::COUNT`.
    let paths = variables.iter().map(|path| path.trim_start_matches('<'));
    let is_runtime = |path: &str| RUNTIME.iter().any(|module| path.starts_with(module));
    let own = paths.filter(|path| path.starts_with(&prefix) && !is_runtime(path));
    own.map(name).filter(|name| !CALLSITES.contains(name)).min().map(str::to_owned)
}

/// The paths of all variables that this program can write to.
fn variables() -> Option<Vec<String>> {
    let file = ReadCache::new(File::open(this_program().ok()?).ok()?);
    let program = object::File::parse(&file).ok()?;
    let writable: Vec<_> =
        program.sections().filter(is_writable).map(|section| section.index()).collect();
    let variables = program
        .symbols()
        .filter(|symbol| symbol.section_index().is_some_and(|index| writable.contains(&index)));
    let paths = variables.filter_map(|symbol| Some(format!("{:#}", demangle(symbol.name().ok()?))));
    Some(paths.collect())
}

/// The variable's name: the last upper-case segment of `path`, as in `stage::KV::next::COUNT`.
fn name(path: &str) -> &str {
    // Remove what the compiler appends: a suffix such as `.0`, or the internals of a `thread_local!`.
    let ends = [".", "::{{constant}}", "::{K#"].into_iter().filter_map(|suffix| path.find(suffix));
    let is_name = |part: &&str| part.chars().all(|c| matches!(c, 'A'..='Z' | '0'..='9' | '_'));
    path[..ends.min().unwrap_or(path.len())].rsplit("::").find(is_name).unwrap_or(path)
}

/// Whether the program can write to a section. `.data.rel.ro` doesn't count, because only the loader writes to it.
fn is_writable<'a>(section: &impl ObjectSection<'a>) -> bool {
    use SectionKind::{Common, Data, Tls, TlsVariables, UninitializedData, UninitializedTls};
    matches!(
        section.kind(),
        Data | UninitializedData | Common | Tls | UninitializedTls | TlsVariables
    ) && section.name() != Ok(".data.rel.ro")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_mutable_statics_of_the_given_crate_are_found() {
        static A_CONSTANT: [&str; 2] = ["first", "in the alphabet"];
        static B_COUNT: common::Mutex<u64> = common::Mutex::new(0);
        std::hint::black_box((&A_CONSTANT, &B_COUNT));
        let found = |of_crate: &str| changeable_static(&["common".into(), of_crate.into()]);
        assert!(found("tokio").is_some());
        assert_eq!(found("toki"), None);
        assert_eq!(found(env!("CARGO_CRATE_NAME")), Some(Static::Named("B_COUNT".into())));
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
