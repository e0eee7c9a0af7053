//! The table of findings, and the book's page "Findings", have a row for everything that the workbench can report.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use walkdir::WalkDir;
use world::checker::FINDINGS;

/// The text of a file, or of all files in a folder, except for the table itself.
fn text_of(path: &str) -> String {
    let entries = WalkDir::new(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).into_iter();
    entries
        .map(Result::unwrap)
        .filter(|entry| entry.file_type().is_file() && entry.file_name() != "finding_table.rs")
        .filter_map(|entry| fs::read_to_string(entry.path()).ok())
        .collect()
}

/// The string literals in the parts of `source` from each `begin` to the next `end`.
fn literals<'a>(source: &'a str, begin: &str, end: &str) -> Vec<&'a str> {
    let parts = source.split(begin).skip(1).filter_map(|rest| rest.split(end).next());
    parts.flat_map(|part| part.split('"').skip(1).step_by(2)).collect()
}

#[test]
fn the_table_has_exactly_the_findings_that_the_checkers_name() {
    let all = text_of("crates/world/src");
    let anomalies = text_of("crates/world/src/workload/kafka/check/anomaly.rs")
        + &text_of("crates/world/src/workload/txn/check/anomaly.rs");
    let named = [
        literals(&all, "Finding(", ")"),
        literals(&all, "    fn findings(", "\n    }"),
        literals(&anomalies, "fn name(", "\n    }"),
    ];
    let named: BTreeSet<&str> = named.into_iter().flatten().collect();
    let listed: BTreeSet<&str> = FINDINGS.iter().map(|known| known.finding.name()).collect();

    let differences: Vec<_> = named.symmetric_difference(&listed).collect();
    assert!(differences.is_empty(), "finding_table.rs and the checkers differ in {differences:?}");
    assert_eq!(listed.len(), FINDINGS.len(), "a finding has two rows");
}

#[test]
fn the_book_explains_every_finding() {
    let page = text_of("../book/src/findings.md");
    let is_explained = |name: &str| {
        let endings = ["-process", "-realtime", "-cycle-exists"];
        let ending = endings.iter().find(|ending| name.ends_with(*ending));
        page.contains(&ending.map_or(format!("| `{name}`"), |ending| format!("| `…{ending}`")))
    };
    let names = FINDINGS.iter().map(|known| known.finding.name());
    let missing: Vec<_> = names.filter(|name| !is_explained(name)).collect();
    assert!(missing.is_empty(), "book/src/findings.md needs a line for each of {missing:?}");
}
