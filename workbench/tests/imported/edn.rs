//! The EDN reader, and EDN's equality.

use proptest::prelude::*;

use super::edn_property::{self, edn::Parser};

#[test]
fn values_are_equal_exactly_if_edn_says_so() {
    let groups: &[&[&str]] = &[
        &["1", "+1", "1N", "2/2"],
        &["1.0", "1.00", "1e0"],
        &["1M", "1.0M", "10E-1M"],
        &["0.0", "-0.0"],
        &["3/2", "6/4"],
        &["100000000000000000001", "100000000000000000001N"],
        &["100000000000000000002"],
        &[":a"],
        &["a"],
        &[r#""a""#, r#""\u0061""#, r#""\141""#],
        &[r#"":a""#],
        &[r"\a", r"\u0061"],
        &[r"\;"],
        &[r#""\f""#],
        &[r#""f""#],
        &[r#""😀""#, r#""\ud83d\ude00""#],
        &["[1 2]", "(1, 2)", "[1 #_3 2 #_#_4 5]", "[1 ; one\n 2]"],
        &["[2 1]"],
        &["#{1 2}", "#{2 1}"],
        &["{:a 1 :b 2}", "{:b 2, :a 1}"],
        &[r#"{"a" 1 "b" 2}"#],
        &["#point [1 2]", "#point[1 2]"],
        &[r#"#inst "2025-01-31T12:00:00Z""#, r#"#inst "2025-01-31T13:00:00.000+01:00""#],
    ];
    let all =
        || (0..).zip(groups).flat_map(|(group, texts)| texts.iter().map(move |text| (group, text)));
    for ((group, text), (other_group, other_text)) in
        all().flat_map(|one| all().map(move |other| (one, other)))
    {
        let [one, other] = [text, other_text].map(|text| Parser::only_value(text).unwrap());
        assert_eq!(one == other, group == other_group, "{text} and {other_text}");
    }
}

#[test]
fn the_fuzz_corpus_passes() {
    let folder = concat!(env!("CARGO_WORKSPACE_DIR"), "/workbench/fuzz/corpus/edn");
    let files: Vec<_> = std::fs::read_dir(folder).expect("a corpus").collect();
    assert!(!files.is_empty());
    for file in files {
        edn_property::check(&std::fs::read(file.expect("a file").path()).expect("its bytes"));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_text_is_rejected_or_survives_printing(text in r#"[\[\](){}#_\\":; ,./'+\-0-9eEMNuoaü\n]{0,16}"#) {
        edn_property::check(text.as_bytes());
    }
}
