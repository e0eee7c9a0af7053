//! The dependencies that the root manifest offers to stages.

use std::fs;

use toml::de::DeTable;

use crate::folder::repository;

/// `cargo add` looks for a feature in the oldest version that a requirement allows.
#[test]
fn a_dependency_with_features_has_a_full_version() {
    let text = fs::read_to_string(repository().join("Cargo.toml")).expect("a manifest");
    let manifest = DeTable::parse(&text).expect("TOML").into_inner();
    let dependencies = manifest["workspace"].get_ref().get("dependencies").expect("a table");
    for (name, entry) in dependencies.get_ref().as_table().expect("a table") {
        if let (Some(_), Some(version)) =
            (entry.get_ref().get("features"), entry.get_ref().get("version"))
        {
            let version = version.get_ref().as_str().expect("a string");
            assert_eq!(version.split('.').count(), 3, "{name} = {version}");
        }
    }
}
