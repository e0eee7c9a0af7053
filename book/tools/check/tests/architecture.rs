//! Checks the module map in workbench/ARCHITECTURE.md: every module is on it, and imports only lower modules.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The modules of a workload that has its own folder, from the top layer down.
const WORKLOAD_MODULES: [&str; 4] = ["results", "explain", "check", "client"];

/// A module's path within its crate.
type Module = Vec<String>;

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_WORKSPACE_DIR")).join("workbench").join(name)
}

/// Each crate's folder and its modules, in the map's order.
fn map() -> impl Iterator<Item = (&'static str, Vec<&'static str>)> {
    let page = include_str!("../../../../workbench/ARCHITECTURE.md");
    let map = page.split("```text\n").nth(1).and_then(|rest| rest.split("```").next());
    map.expect("a map").split("\n\n").map(|part| {
        let mut names = part.lines().filter_map(|line| line.split_whitespace().next());
        (names.next().expect("a folder"), names.collect())
    })
}

/// The code of every module in the folder of `parent`, without its tests.
fn modules(folder: &Path, parent: &[String]) -> BTreeMap<Module, String> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let module = match name {
            "lib" | "main" | "tests" => continue,
            "mod" => parent.to_vec(),
            _ => [parent, &[name.to_owned()]].concat(),
        };
        if path.is_dir() {
            found.extend(modules(&path, &module));
        } else if path.extension() == Some("rs".as_ref()) {
            let source = fs::read_to_string(&path).unwrap();
            let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap();
            found.insert(module, code.to_owned());
        }
    }
    found
}

/// The modules that `code` imports from its own crate.
fn imports(module: &[String], code: &str) -> Vec<Module> {
    let statements = code.split("use ").skip(1).filter_map(|rest| rest.split(';').next());
    let paths = statements.flat_map(|statement| {
        let (start, ends) = statement.split_once('{').unwrap_or((statement, ""));
        ends.split([',', '}']).map(move |end| format!("{start}{}", end.trim()))
    });
    let own = paths.filter_map(|path| {
        let (from, rest) = match path.split_once("::")? {
            ("crate", rest) => (&[][..], rest),
            ("super", rest) => (&module[..module.len() - 1], rest),
            _ => return None,
        };
        Some(from.iter().cloned().chain(rest.split("::").map(str::to_owned)).collect())
    });
    own.collect()
}

/// The edges of the import graph, between sibling files and folders.
fn arrows(modules: &BTreeMap<Module, String>) -> BTreeSet<(Module, Module)> {
    let all = modules.iter().flat_map(|(module, code)| {
        imports(module, code).into_iter().filter_map(move |imported| {
            let fork = module.iter().zip(&imported).position(|(one, other)| one != other)?;
            Some((module[..=fork].to_vec(), imported[..=fork].to_vec()))
        })
    });
    all.filter(|(_, to)| modules.contains_key(to)).collect()
}

/// Panics if a submodule of `parent` imports from a module that comes earlier in `order`.
fn assert_downwards(modules: &BTreeMap<Module, String>, parent: &[String], order: &[&str]) {
    let position = |module: &Module| match module.strip_prefix(parent)? {
        [name] => order.iter().position(|other| other == name),
        _ => None,
    };
    for (from, to) in arrows(modules) {
        let is_upwards = position(&from).zip(position(&to)).is_some_and(|(from, to)| to < from);
        assert!(!is_upwards, "{from:?} imports {to:?}, which is above it");
    }
}

#[test]
fn every_module_is_on_the_map_and_imports_only_lower_modules() {
    for (src, order) in map() {
        let modules = modules(&folder(src), &[]);
        let names: BTreeSet<&str> = modules.keys().map(|module| &*module[0]).collect();
        assert_eq!(names, order.iter().copied().collect(), "{src} and its map");
        assert_downwards(&modules, &[], &order);
    }
}

#[test]
fn the_files_that_the_map_and_the_index_name_exist() {
    for page in ["ARCHITECTURE.md", "docs/where-things-are.md"] {
        let text = fs::read_to_string(folder(page)).unwrap();
        let is_path =
            |word: &&str| ["src/", "crates/", "tests/"].iter().any(|top| word.starts_with(top));
        for path in text.split('`').filter(is_path) {
            assert!(folder(path).exists(), "{page} names {path}");
        }
    }
}

#[test]
fn imports_have_no_cycles() {
    let mut sources: Vec<PathBuf> = map().map(|(src, _)| folder(src)).collect();
    sources.push(folder("../common/src"));
    let tools = fs::read_dir(folder("../book/tools")).unwrap();
    sources.extend(tools.map(|tool| tool.unwrap().path().join("src")).filter(|src| src.is_dir()));

    for src in sources {
        let modules = modules(&src, &[]);
        let mut arrows = arrows(&modules);
        assert!(modules.len() < 10 || !arrows.is_empty(), "imports are found in {src:?}");
        // Repeatedly remove edges without a predecessor or a successor. Only cycles survive this.
        while !arrows.is_empty() {
            let (starts, ends): (BTreeSet<_>, BTreeSet<_>) = arrows.iter().cloned().unzip();
            let before = arrows.len();
            arrows.retain(|(from, to)| ends.contains(from) && starts.contains(to));
            assert!(arrows.len() < before, "a cycle in {src:?}: {arrows:?}");
        }
    }
}

#[test]
fn every_large_workload_has_the_same_modules() {
    let modules = modules(&folder("crates/world/src"), &[]);
    let workloads = modules.iter().filter(|(_, code)| code.contains("impl Workload for"));
    let is_folder = |module: &Module| folder("crates/world/src").join(module.join("/")).is_dir();
    let workloads = workloads.filter(|(module, _)| is_folder(module));
    assert!(workloads.clone().count() > 3, "workloads are found");
    for (workload, _) in workloads {
        for name in WORKLOAD_MODULES {
            let module = [&workload[..], &[name.to_owned()]].concat();
            assert!(modules.contains_key(&module), "{workload:?} has no {name}");
        }
        assert_downwards(&modules, workload, &WORKLOAD_MODULES);
    }
}

#[test]
fn no_two_types_of_a_crate_have_the_same_name() {
    for (src, _) in map() {
        let mut seen = BTreeMap::new();
        for (module, code) in modules(&folder(src), &[]) {
            // A fallback repeats the types of the module that it replaces.
            if module.last().is_some_and(|name| name.ends_with("_fallback")) {
                continue;
            }
            for line in code.lines() {
                let mut words = line.split_whitespace().skip_while(|word| word.starts_with("pub"));
                let Some("struct" | "enum" | "trait") = words.next() else { continue };
                let name = words.next().unwrap().split(['<', '(', ':', ';']).next().unwrap();
                let other = seen.insert(name.to_owned(), module.clone());
                assert_eq!(other, None, "{name} is defined in {module:?}, too");
            }
        }
        assert!(seen.len() > 5, "types are found in {src}");
    }
}

#[test]
fn the_copies_of_files_from_common_equal_their_originals() {
    for copy in fs::read_dir(folder("crates/world/from-common")).expect("a folder") {
        let copy = copy.expect("an entry");
        let original = folder("../common/src/protocol").join(copy.file_name());
        let is_equal = fs::read(&original).ok() == fs::read(copy.path()).ok();
        assert!(is_equal, "copy {} to {}", original.display(), copy.path().display());
    }
}
