//! Histories of reads, writes and compare-and-sets.

use super::{assert_check, check, in_turn};

/// One register, in Knossos's form. `LAST` is the result of the last read.
pub const REGISTER: &str = r#"[{:process 0, :type :invoke, :f :write, :value 1}
 {:process 0, :type :ok, :f :write, :value 1}
 {:process :nemesis, :type :info, :f :start, :value [:isolated {"n1" #{"n2"}}]}
 {:process 1, :type :invoke, :f :cas, :value [1 2]}
 {:process 1, :type :info, :f :cas, :value :timed-out} ; It may still take effect.
 {:process 0, :type :invoke, :f :write, :value 3}
 {:process 0, :type :fail, :f :write, :value 3, :error [:busy "try \"later\""]}
 {:process 0, :type :invoke, :f :read, :value nil}
 {:process 0, :type :ok, :f :read, :value LAST}]
"#;

#[test]
fn a_register_may_show_an_indeterminate_write_but_not_a_failed_one() {
    for (last, status) in [("1", 0), ("2", 0), ("3", 1)] {
        let history = REGISTER.replace("LAST", last);
        assert_check(history, "--model cas-register", status, "lin-kv: 4 operations");
    }
    let failure = r#"write 3 at p0, invoked at line 6, got [:busy "try \"later\""]"#;
    assert_check(REGISTER.replace("LAST", "3"), "", 1, failure);
}

#[test]
fn a_replica_keeps_its_name_in_an_explanation() {
    for name in ["localhost:2380", "http://db/1", "eu west", "c1"] {
        let read = format!(":f :read, :node \"{name}\"");
        let history = REGISTER.replace("LAST", "3").replace(":f :read", &read);
        assert_check(history, "", 1, &format!("read 3 at {name}"));
    }
}

#[test]
fn the_guides_example_is_explained() {
    insta::assert_snapshot!("stale_read", check(include_str!("stale-read.edn"), "").1);
}

#[test]
fn a_read_of_nil_means_that_the_register_was_empty() {
    let lost_write = in_turn(&[":write 1", ":read nil"]);
    for flags in ["", "--strict-nil", "--strict=false --strict-nil=true"] {
        assert_check(&lost_write, flags, 1, "and read nil at p0 (line 3 to line 4)");
    }
    for flags in ["--strict-nil=false", "--strict=false"] {
        assert_check(
            &lost_write,
            flags,
            0,
            "Not checked: 1 read of nil from a register that had a value",
        );
    }
    let deletion = in_turn(&[":read nil", ":write 1", ":write nil", ":read nil"]);
    assert_check(deletion, "", 0, "linearizable");
    let timeout = in_turn(&[":write 1", ":read 1"]) + "0 :invoke :read nil\n0 :info :read nil";
    assert_check(timeout, "", 0, "linearizable");
}

#[test]
fn the_way_back_is_offered_only_if_knossos_would_accept_the_history() {
    let lost_write = in_turn(&[":write [0 1]", ":read [0 nil]"]);
    assert_check(&lost_write, "", 1, "For their verdict, pass --strict-nil=false");
    for also in [":read [0 2]", ":read [1 2]"] {
        let (status, output) = check(lost_write.clone() + &in_turn(&[also]), "");
        assert!(status == 1 && !output.contains("Knossos"), "{output}");
    }
}

#[test]
fn a_read_that_returns_only_its_key_has_found_no_value() {
    let read = "0 :invoke :read [0 nil]\n0 :ok :read [0]\n";
    let write = in_turn(&[":write [0 1]"]);
    assert_check(format!("{read}{write}"), "", 0, "linearizable");
    assert_check(format!("{write}{read}"), "", 1, "read nil");
}

#[test]
fn values_in_another_field_are_rejected() {
    let history = |write: &str, read: &str| {
        format!(
            "{{:process 0 :type :ok :f :write {write}}}\n{{:process 0 :type :ok :f :read {read}}}\n"
        )
    };
    for flags in ["", "--strict=false"] {
        for read in [":result 1", ":value nil :result 1", ""] {
            assert_check(
                history(":value 1", read),
                flags,
                254,
                "line 2: no successful read has a result",
            );
        }
        assert_check(
            history(":input 1", ":value nil"),
            flags,
            254,
            "line 1: no write has an argument",
        );
    }
    assert_check(history(":value 1", ":result 1"), "", 254, "these fields: :result (line 2)");
    let omitted_once = history("", "") + &history(":value 1", ":value 1");
    assert_check(omitted_once, "", 0, "linearizable");
}

#[test]
fn a_register_can_start_with_a_value() {
    let history = in_turn(&[":read -1", ":cas [-1 2]"]);
    assert_check(&history, "", 1, "pass --initial-value=-1");
    assert_check(&history, "--initial-value -1", 0, "linearizable");
    assert_check(&history, "--initial-value 2", 1, "no client had written -1");
    assert_check(in_turn(&[":write 1", ":read 0"]), "--initial-value 0", 1, "cannot all be true");
}

#[test]
fn a_search_that_gives_up_has_no_verdict() {
    let (status, output) =
        check(in_turn(&[":write 1", ":write 2", ":read 1"]), "--max-search-steps 1");
    assert!(status == 2 && output.contains("--max-search-steps"), "{output}");
    assert!(!output.contains("linearizable"), "{output}");
}

#[test]
fn a_history_without_a_success_has_no_verdict() {
    assert_check("0 :invoke :write 1", "", 2, "no operation succeeded");
    assert_check("0 :invoke :write 1\n0 :info :write 1", "", 2, "no operation succeeded");
    assert_check("0 :invoke :write 1\n0 :fail :write 1", "", 2, "no operation succeeded");
}

#[test]
fn a_stale_read_at_the_end_of_a_long_history_is_explained_with_the_last_operations() {
    let writes = in_turn(&[":write 1", ":write 2", ":write 3"]).repeat(1_000);
    let words =
        "true: write 3 at p0 (line 5999 to line 6000) and read 2 at p0 (line 6001 to line 6002)";
    assert_check(writes + &in_turn(&[":read 2"]), "", 1, words);
}

#[test]
fn named_keys_are_checked_even_without_invocations() {
    let history = "0 :ok :write [:x 1]\n1 :ok :read [:x LAST]";
    assert_check(history.replace("LAST", "1"), "", 0, "on 1 key");
    assert_check(history.replace("LAST", "2"), "", 1, "Why key :x is not linearizable");
}

#[test]
fn a_key_field_selects_the_register() {
    let history = "{:process 0 :type :ok :f :write :key :a :value 1}
        {:process 1 :type :ok :f :read KEY :value 1}";
    assert_check(history.replace("KEY", ":key :a"), "", 0, "on 1 key");
    assert_check(history.replace("KEY", r#":key "a""#), "", 1, "1 of 2 keys is not linearizable");
    assert_check(history.replace("KEY", ""), "", 254, "line 2: this read has no key");
}

/// The pairs could be two keys with their values, or two values of one register. The verdicts would differ.
#[test]
fn a_read_without_a_key_is_rejected_if_the_other_operations_seem_to_have_keys() {
    let writes = in_turn(&[":write [0 1]", ":cas [0 1 3]", ":write [1 2]"]);
    let history =
        |invoked, returned| format!("{writes}0 :invoke :read {invoked}\n0 :ok :read {returned}");
    assert_check(history("[0 nil]", "[0 3]"), "", 0, "on 2 keys");
    assert_check(history("nil", "[0 3]"), "", 254, "line 7: this read has no key");
    assert_check(history("[0 nil]", "3"), "", 254, "line 8: this read has no key");
    assert_check(
        history("[0 nil]", "[1 2]"),
        "",
        254,
        "has the key 1, but had the key 0 at line 7",
    );
}

#[test]
fn a_single_register_can_hold_pairs() {
    for overwrite in [":write 3", ":cas [[0 1] [1 2]]"] {
        let history =
            in_turn(&[":write [0 1]", overwrite]) + "0 :invoke :read nil\n0 :ok :read [0 1]";
        assert_check(history, "", 1, "The register is not linearizable");
    }
}

#[test]
fn a_value_may_be_in_the_invocation_or_the_completion_but_must_not_differ() {
    let history = |invoked, completed| {
        format!("0 :invoke :write {invoked}\n0 :ok :write {completed}\n{}", in_turn(&[":read 3"]))
    };
    assert_check(history("nil", "3"), "", 0, "linearizable");
    assert_check(history("3", "nil"), "", 0, "linearizable");
    assert_check(
        history("2", "3"),
        "",
        254,
        "line 2: this write completes with 3, but was invoked with 2",
    );
}

#[test]
fn a_cas_from_nil_succeeds_only_on_an_empty_register() {
    let cas = in_turn(&[":cas [nil 1]"]);
    assert_check(&cas, "", 0, "Everything looks good");
    assert_check(cas.repeat(2), "", 1, "these cannot all be true");
}

#[test]
fn a_history_without_a_successful_read_has_no_verdict() {
    let history = in_turn(&[":write 1"]) + "0 :invoke :read nil\n0 :fail :read nil";
    assert_check(history, "", 2, "no read or cas succeeded");
}

#[test]
fn keys_are_counted_whether_or_not_they_are_explained() {
    let key = |key| in_turn(&[&format!(":write [{key} 0]"), &format!(":read [{key} {key}]")]);
    let words = "5 of 6 keys are not linearizable: 1, 2, 3, 4, 5. Pass --explain-all for 2 more";
    assert_check(String::from_iter((0..6).map(key)), "", 1, words);
}

#[test]
fn a_long_contradiction_can_be_shown_in_full() {
    // Each timed-out write explains only one change of the value, so the last read is one too many.
    let writes = (1..=6).map(|process| format!("{process} :invoke :write {}\n", process % 2));
    let history = String::from_iter(writes) + &in_turn(&[":read 0", ":read 1"]).repeat(4);
    assert_check(&history, "", 1, "--explain-all lists all 7 operations");
    assert_check(&history, "--explain-all", 1, "cannot all be true: read 0 at p0 (line 7");
}
