//! Histories of transactions.

use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use super::{assert_check, check, in_turn};

const WRITE_SKEW: &str = include_str!("write-skew.edn");

#[test]
fn transactions_are_checked_against_the_given_model() {
    insta::assert_snapshot!("write_skew", check(WRITE_SKEW, "--model list-append").1);
    assert_check(WRITE_SKEW, "--consistency-models snapshot-isolation", 0, "Everything looks good");
}

#[test]
fn without_invocations_transactions_are_concurrent() {
    let history = |read| {
        format!(
            "[{{:process 0 :type :ok :value [[:w :x 1] [:r :y {read}]]}}
              {{:process 1 :type :ok :value [[:w :y 2] [:r :x 1]]}}]"
        )
    };
    assert_check(history("2"), "--consistency-models serializable", 1, "G1c");
    assert_check(history("nil"), "", 0, "A serial order explains the 2 successful transactions");
}

#[test]
fn transactions_need_no_process_and_may_have_any_name() {
    let history = "{:type :invoke :f :write :value [[:append :x :a]]}
        {:type :ok :f :write :value [[:append :x :a]]}
        {:type :invoke :value [[:r :x]]}
        {:type :ok :value [[:r :x LIST]]}";
    assert_check(history.replace("LIST", "[:a]"), "", 0, "txn-list-append: 2 operations");
    assert_check(history.replace("LIST", "[]"), "", 1, "read key :x = [], without the :a");
}

#[test]
fn a_stale_read_of_a_register_violates_the_models_that_order_transactions() {
    let history = in_turn(&[":txn [[:w 7 1]]", ":txn [[:w 7 2]]", ":txn [[:r 7 1]]"]);
    for (model, status, words) in [
        ("strict-serializable", 1, "T1 read key 7 = 1, which T2 overwrote with 2"),
        ("strong-session-snapshot-isolation", 1, "G-single-item-process"),
        ("serializable", 0, "satisfies serializable"),
    ] {
        assert_check(&history, &format!("--consistency-models {model}"), status, words);
    }
}

#[test]
fn a_history_is_invalid_if_every_order_of_its_writes_has_a_cycle() {
    let writes = [":txn [[:w :x 1] [:w :y 1]]", ":txn [[:w :x 2] [:w :y 2]]"];
    let history = in_turn(&writes) + &in_turn(&[":txn [[:r :x 1] [:r :y 2]]"]);
    let flags = "--consistency-models serializable";
    assert_check(&history, flags, 1, "1 read skew (G-single-item). The explanation assumes");
    assert_check(&history, &format!("{flags} --max-search-steps 1"), 2, "raise --max-search-steps");
}

#[test]
fn real_time_guides_the_search_even_if_the_model_does_not_require_it() {
    // Ordering the writes by their invocations is wrong, which shows only after many independent transactions.
    let writes = "1 :invoke :txn [[:w :x 1]]\n2 :invoke :txn [[:w :x 2]]
        2 :ok :txn [[:w :x 2]]\n1 :ok :txn [[:w :x 1]]\n";
    let others: String = (0..30).map(|key| in_turn(&[&format!(":txn [[:w {key} 1]]")])).collect();
    let history = format!("{writes}{others}{}", in_turn(&[":txn [[:r :x 1] [:r 29 1]]"]));
    assert_check(
        history,
        "--consistency-models serializable --max-search-steps 10000",
        0,
        "A serial order",
    );
}

#[test]
fn reads_that_maelstrom_excuses_are_violations() {
    for (transactions, words) in [
        ([":txn [[:w 7 1]]", ":txn [[:r 7 9]]"], "1 unwritten value"),
        ([":txn [[:append 7 1]]", ":txn [[:r 7 [1 9]]]"], "nobody had appended 9"),
        ([":txn [[:r 7 nil] [:r 7 1]]", ":txn [[:w 7 1]]"], "non-repeatable read (internal)"),
        (
            [":txn [[:r 7 nil] [:r 7 [1]]]", ":txn [[:append 7 1]]"],
            "non-repeatable read (internal)",
        ),
    ] {
        assert_check(in_turn(&transactions), "--consistency-models read-atomic", 1, words);
    }
}

#[test]
fn a_check_with_nothing_to_judge_has_no_verdict() {
    assert_check("0 :invoke :txn [[:w 7 1]]", "", 2, "no transaction succeeded");
    let independent = in_turn(&[":txn [[:w 7 1]]", ":txn [[:w 8 1]]"]);
    assert_check(independent, "--consistency-models read-committed", 2, "no read succeeded");
    assert_check(WRITE_SKEW, "--consistency-models sequential", 2, "not a model for transactions");
    assert_check(WRITE_SKEW, "--consistency-models update-serializable", 2, "missing: write skew");
}

#[test]
fn one_transaction_with_two_incompatible_reads_is_shown_once() {
    let history =
        in_turn(&[":txn [[:append 1 1] [:append 1 2]]", ":txn [[:r 1 [1 2]] [:r 1 [2 1]]]"]);
    assert_check(history, "--explain-all", 1, "T1 read key 1 = [1, 2] and also read [2, 1]");
}

#[test]
fn every_violation_can_be_explained() {
    let aborted_read = |key| {
        let write = format!(":txn [[:w {key} 1]]");
        format!(
            "0 :invoke {write}\n0 :fail {write}\n{}",
            in_turn(&[&format!(":txn [[:r {key} 1]]")])
        )
    };
    let history: String = (0..5).map(aborted_read).collect();
    assert_check(
        &history,
        "",
        1,
        "5 aborted reads (G1a). Pass --explain-all for 2 more explanations",
    );
    assert_eq!(check(&history, "--explain-all").1.matches("but had failed").count(), 5);
}

#[test]
fn the_registers_of_transactions_can_start_with_a_value() {
    let history = |last| in_turn(&[":txn [[:r 0 0] [:w 0 1]]", last]);
    assert_check(history(":txn [[:r 0 1]]"), "", 1, "pass --initial-value");
    for (last, status, words) in [
        (":txn [[:r 0 1] [:r 1 0]]", 0, "A serial order"),
        (":txn [[:r 0 0]]", 1, "read key 0 = 0, which T2 overwrote with 1"),
        (":txn [[:r 1 nil]]", 1, "read key 1 = nil, which nobody had written"),
        (":txn [[:w 1 0]]", 254, "line 4: this transaction writes the initial value"),
    ] {
        assert_check(history(last), "--initial-value 0", status, words);
    }
}

#[test]
fn a_cycle_through_real_time_is_not_a_stale_read_if_every_snapshot_is_up_to_date() {
    let long = ":txn [[:r :x nil] [:w :y 1]]";
    let short = in_turn(&[":txn [[:w :x 1]]", ":txn [[:r :y nil]]"]);
    assert_check(
        format!("1 :invoke {long}\n{short}1 :ok {long}"),
        "",
        1,
        "1 dependency cycle (G2-item-realtime)",
    );
}

#[test]
fn a_list_must_keep_the_appends_of_one_transaction_in_order() {
    for list in ["[2 3]", "[2 1 3]"] {
        let appends = ":txn [[:append :x 1] [:append :x 2] [:append :x 3]]";
        let history = in_turn(&[appends, &format!(":txn [[:r :x {list}]]")]);
        let words = "the element that T2 appended before 2 is missing or comes later";
        assert_check(history, "--consistency-models read-committed", 1, words);
    }
}

#[test]
fn under_read_uncommitted_a_timeout_may_have_aborted_although_its_write_was_read() {
    let timeout = "1 :invoke :txn [[:append :x 1] [:append :y 1]]\n";
    let others =
        in_turn(&[":txn [[:r :x [1]]]", ":txn [[:append :x 2] [:append :y 2] [:r :y [2]]]"]);
    let history = format!("{timeout}{others}");
    assert_check(&history, "--consistency-models read-uncommitted", 0, "satisfies");
    assert_check(&history, "--consistency-models read-committed", 1, "Not read-committed");
}

#[test]
fn a_cycle_is_named_by_what_its_reader_did() {
    let final_read = in_turn(&[":txn [[:r :x [1 2]]]"]);
    for (long, words) in [
        ("[[:r :x []] [:append :x 2]]", "1 lost update (G-single-item)"),
        ("[[:r :z []] [:r :y [1]] [:append :x 2]]", "1 dependency cycle (G-single-item-realtime)"),
    ] {
        let short =
            in_turn(&[":txn [[:append :x 1]]", ":txn [[:append :z 1]]", ":txn [[:append :y 1]]"]);
        let history = format!("1 :invoke :txn {long}\n{short}1 :ok :txn {long}\n{final_read}");
        assert_check(history, "", 1, words);
    }
}

#[test]
fn initial_values_are_suggested_only_if_they_would_explain_the_reads() {
    for (steps, hint) in [
        ("[:r :x 7] [:r :y 7]", Some("If every key starts at 7")),
        ("[:r :x 7] [:r :y 8]", Some("If the keys had values")),
        ("[:append :x 1] [:r :x [7 1]]", Some("If the keys had values")),
        ("[:append :x 1] [:r :x [1 7]]", None),
        ("[:r :x nil] [:r :x 7]", None),
    ] {
        let (_, output) = check(in_turn(&[&format!(":txn [{steps}]")]), "");
        assert_eq!(output.contains(hint.unwrap_or("If ")), hint.is_some(), "{output}");
    }
}

#[test]
fn writes_that_appear_only_in_the_completion_count_whatever_its_type() {
    for (kind, status, words) in [("info", 0, "The completions count"), ("fail", 1, "aborted read")]
    {
        let writer =
            format!("1 :invoke :txn [[:r :x nil]]\n1 :{kind} :txn [[:r :x nil] [:w :x 1]]\n");
        assert_check(writer + &in_turn(&[":txn [[:r :x 1]]"]), "", status, words);
    }
}

#[test]
fn a_cycle_that_is_found_with_and_without_real_time_is_not_shown_twice() {
    let history = in_turn(&[
        ":txn [[:r :x []] [:append :y 1]]",
        ":txn [[:append :x 1] [:append :y 2]]",
        ":txn [[:r :y [2 1]]]",
    ]);
    assert_check(
        history,
        "",
        1,
        "1 misordered write (G0-realtime) and 1 dependency cycle (G-single-item).",
    );
}

/// A history in which all `transactions` are concurrent.
fn at_once(transactions: &[impl AsRef<str>]) -> String {
    let events = |kind| {
        let numbered = transactions.iter().map(AsRef::as_ref).enumerate();
        numbered.map(move |(process, steps)| format!("{process} :{kind} :txn [{steps}]\n"))
    };
    events("invoke").chain(events("ok")).collect()
}

#[test]
fn a_cycle_is_not_a_long_fork_unless_its_readers_saw_the_writes() {
    let history = at_once(&[
        "[:append :a 1]",
        "[:append :b 1]",
        "[:r :a []] [:append :b 2]",
        "[:r :b []] [:append :a 2]",
        "[:r :a [1 2]] [:r :b [1 2]]",
    ]);
    assert_check(history, "", 1, "1 dependency cycle (G-nonadjacent-item)");
}

#[test]
fn a_long_cycle_is_shown_in_full_on_request() {
    let link = |key| format!("[:r {key} []] [:append {} 1]", (key + 1) % 12);
    let history = at_once(&Vec::from_iter((0..12).map(link)));
    assert_check(&history, "", 1, "not shown: 4 more transactions");
    let (_, output) =
        check(history, "--explain-all --consistency-models serializable,repeatable-read");
    assert_eq!(output.matches("T12, ").count(), 2, "{output}");
}

#[test]
fn a_lost_append_is_named_whether_or_not_the_model_forbids_it() {
    let history =
        in_turn(&[":txn [[:append :k 7]]", ":txn [[:append :k 8]]", ":txn [[:r :k [8]]]"]);
    assert_check(&history, "", 1, "1 lost write (G0-realtime)");
    for model in ["serializable", "snapshot-isolation", "read-committed"] {
        let warning = "lost 1 acknowledged write. For example, p0 appended 7 to key :k at line 1";
        assert_check(&history, &format!("--consistency-models {model}"), 0, warning);
    }
}

#[test]
fn a_warning_suggests_a_model_that_adds_only_real_time() {
    let history =
        in_turn(&[":txn [[:append :k 7]]", ":txn [[:append :k 8]]", ":txn [[:r :k [8]]]"]);
    for suggested in ["strict-serializable", "strong-snapshot-isolation", "strong-read-committed"] {
        let (_, model) = suggested.split_once('-').unwrap();
        assert_check(&history, &format!("--consistency-models {model}"), 0, suggested);
        assert_check(&history, &format!("--consistency-models {suggested}"), 1, "1 lost write");
    }
}

#[test]
fn a_pass_warns_only_of_writes_that_were_missed_and_never_seen_again() {
    for (steps, warns) in [
        ("w 0 1, r 0 nil", true),
        ("w 0 1, w 0 2, r 0 2, r 0 1, w 0 3, r 0 3", true),
        ("w 0 1, w 0 2, r 0 2", false),
        ("w 0 1, r 0 nil, r 0 1", false),
        ("append 0 1, r 0 []", true),
        ("append 0 1, r 0 [], r 0 [1], append 0 2", false),
    ] {
        let transactions = steps.split(", ").map(|step| in_turn(&[&format!(":txn [[:{step}]]")]));
        let (status, output) =
            check(String::from_iter(transactions), "--consistency-models serializable");
        assert_eq!((status, output.contains("stale reads or lost 1 ")), (0, warns), "{steps}");
    }
}

#[test]
fn the_longest_list_is_not_said_to_order_an_element_that_it_omits() {
    let history = in_turn(&[
        ":txn [[:append :k 7] [:r :k [7]]]",
        ":txn [[:append :k 8] [:append :k 9] [:r :k [8 9]]]",
    ]);
    assert_check(history, "--explain-all", 1, "the longest list that was read omits it");
}

#[test]
fn reads_from_a_lagging_replica_need_only_a_short_search() {
    let rng = &mut StdRng::seed_from_u64(1);
    let (mut states, mut history) = (vec![[0; 30]], String::new());
    for _ in 0..300 {
        let mut batch = vec![];
        for _ in 0..8 {
            let [one, other, written] = [(); 3].map(|()| rng.random_range(0..30));
            let lag = if rng.random_bool(0.3) { rng.random_range(1..20) } else { 0 };
            let mut state = states[states.len().saturating_sub(1 + lag)];
            let mut steps = format!("[:r {one} {}] [:r {other} {}]", state[one], state[other]);
            if lag == 0 {
                state[written] = states.len();
                steps += &format!(" [:w {written} {}]", state[written]);
                states.push(state);
            }
            batch.push(steps);
        }
        batch.shuffle(rng);
        history += &at_once(&batch);
    }
    let flags = "--consistency-models serializable --initial-value 0 --max-search-steps 100000";
    assert_check(history, flags, 0, "A serial order");
}

#[test]
fn results_in_another_field_are_rejected() {
    for read in [":value [[:r :x nil]] :result [[:r :x 2]]", ":value [[:r :x]]"] {
        let history = format!("{{:type :ok :value [[:w :x 1]]}}\n{{:type :ok {read}}}");
        let flags = "--consistency-models read-committed";
        assert_check(history, flags, 254, "line 2: no successful read has a result");
    }
}

#[test]
fn a_violation_that_maelstrom_misses_passes_only_on_request() {
    let history = super::in_turn(&[":txn [[:w :x 1]]", ":txn [[:r :x 1] [:r :y 7]]"]);
    assert_check(&history, "", 1, "For its verdict, pass --strict=false");
    assert_check(&history, "--strict=false", 0, "passes only because of --strict=false");
    assert_check(include_str!("write-skew.edn"), "--strict=false", 1, "Not strict-serializable");
}
