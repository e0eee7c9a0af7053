//! Transaction results in Elle's format, and the explanations of cycles.

use serde_json::{Value as Json, json};
use world::checker::Verdict::{Invalid, Unknown, Valid};
use world::edn::Edn;
use world::record::history::Failure;
use world::workload::Results;
use world::workload::WorkloadKind::{self, TxnListAppend, TxnRwRegister};

use crate::checks::run::{Run, nodes};

/// Checks transactions that run one after another. Any that writes or appends 9 fails.
fn check(workload: WorkloadKind, transactions: Json) -> (Run, Results) {
    check_under("strict-serializable", workload, transactions)
}

/// Like `check`, for the given consistency model.
fn check_under(model: &str, workload: WorkloadKind, transactions: Json) -> (Run, Results) {
    let mut run = Run::new();
    run.options = serde_json::from_value(json!({"consistency-models": [model]})).unwrap();
    for (position, transaction) in (0..).zip(transactions.as_array().expect("a list")) {
        let steps = transaction.as_array().expect("a list");
        let mut requested = steps.clone();
        requested.iter_mut().filter(|step| step[0] == "r").for_each(|step| step[2] = Json::Null);
        let operation = run.invoke_json(10 * position, 0, "txn", requested.into());
        match steps.iter().any(|step| step[0] != "r" && step[2] == 9) {
            true => run.fail(10 * position + 5, operation, Failure::Timeout),
            false => run.ok(10 * position + 5, operation, transaction.clone()),
        }
    }
    let results = run.check(workload);
    (run, results)
}

fn entry<'a>(edn: &'a Edn, key: &str) -> &'a Edn {
    let Edn::Map(entries) = edn else { panic!("not a map: {edn}") };
    let found = entries.iter().find(|(name, _)| *name == Edn::keyword(key));
    &found.unwrap_or_else(|| panic!("no {key} in {edn}")).1
}

fn keys(edn: &Edn) -> String {
    let Edn::Map(entries) = edn else { panic!("not a map: {edn}") };
    entries.iter().map(|(name, _)| name.to_string()).collect::<Vec<_>>().join(" ")
}

#[test]
fn each_anomaly_has_elles_keys() {
    for (workload, transactions, anomaly, expected) in [
        (TxnRwRegister, json!([[["w", 1, 9]], [["r", 1, 9]]]), "G1a", ":op :mop :writer"),
        (
            TxnRwRegister,
            json!([[["w", 1, 1], ["w", 1, 2]], [["r", 1, 1]]]),
            "G1b",
            ":op :mop :writer",
        ),
        (TxnRwRegister, json!([[["w", 1, 1], ["r", 1, 2]]]), "internal", ":op :mop :expected"),
        (
            TxnRwRegister,
            json!([[["r", 1, null], ["w", 1, 1]], [["r", 1, null], ["w", 1, 2]]]),
            "lost-update",
            ":key :value :txns",
        ),
        (
            TxnRwRegister,
            json!([[["r", 1, 2], ["w", 1, 1]], [["r", 1, 1], ["w", 1, 2]]]),
            "cyclic-versions",
            ":key :scc :sources",
        ),
        (
            TxnRwRegister,
            json!([[["w", 1, 1]], [["r", 1, null]]]),
            "G-single-item-realtime",
            ":cycle :steps :type",
        ),
        (
            TxnListAppend,
            json!([[["append", 1, 9]], [["r", 1, [9]]]]),
            "G1a",
            ":op :mop :writer :element",
        ),
        (
            TxnListAppend,
            json!([[["append", 1, 9]], [["append", 1, 1]], [["r", 1, [9, 1]]]]),
            "dirty-update",
            ":key :values :txns",
        ),
        (
            TxnListAppend,
            json!([[["append", 1, 1]], [["r", 1, [1, 1]]]]),
            "duplicate-elements",
            ":op :mop :duplicates",
        ),
        (
            TxnListAppend,
            json!([[["append", 1, 1], ["append", 1, 2]], [["r", 1, [1, 2]]], [["r", 1, [2, 1]]]]),
            "incompatible-order",
            ":key :values",
        ),
        (
            TxnListAppend,
            json!([[["r", 1, [1]], ["append", 1, 1]]]),
            "future-read",
            ":op :mop :element",
        ),
    ] {
        let results = check(workload, transactions).1.workload.to_edn();
        assert_eq!(keys(&results), ":valid? :anomaly-types :anomalies :not :also-not", "{anomaly}");
        let Edn::List(found) = entry(entry(&results, "anomalies"), anomaly) else {
            panic!("{results}")
        };
        assert_eq!(keys(&found[0]), expected, "{anomaly}");
    }
}

#[test]
fn a_cycle_names_its_steps_as_elle_does() {
    let (_, results) = check(TxnRwRegister, json!([[["w", 1, 1]], [["r", 1, null]]]));
    insta::assert_snapshot!(results.workload.to_edn().pretty());
}

#[test]
fn valid_results_have_elles_format() {
    let registers = json!([[["w", 1, 1]], [["r", 1, 1]]]);
    let results = check(TxnRwRegister, registers).1.workload.to_edn();
    assert_eq!(results.to_string(), "{:valid? true, :anomaly-types (), :anomalies nil}");
    let lists = json!([[["append", 1, 1]], [["r", 1, [1]]]]);
    assert_eq!(check(TxnListAppend, lists).1.workload.to_edn().to_string(), "{:valid? true}");
}

#[test]
fn a_cycle_is_a_box_for_each_transaction_and_an_arrow_for_each_step() {
    let (run, results) = check(TxnRwRegister, json!([[["w", 1, 1]], [["r", 1, null]]]));
    let explanation = results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
    let paragraph = explanation.paragraphs(&[]).next().expect("a reason");
    let boxes = paragraph.boxes.iter().map(|item| {
        format!(
            "{}: {} -> {}",
            item.title,
            item.lines.join(", "),
            item.arrow.clone().unwrap_or_default()
        )
    });
    assert_eq!(
        boxes.collect::<Vec<_>>(),
        [
            "T1, n0 at 0.010 s: read key 1 = null -> T1 read key 1 = null, which T2 overwrote with 1",
            "T2, n0 at 0.000 s: wrote key 1 = 1 -> T2 had ended before T1 began",
        ]
    );
}

#[test]
fn a_cycle_may_lead_through_a_transaction_that_did_nothing() {
    let transactions = json!([[["w", 1, 1]], [], [["r", 1, null]]]);
    let (run, results) = check_under("strong-session-serializable", TxnRwRegister, transactions);
    let explanation = results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
    let told = explanation.in_words(&[]);
    assert!(told.contains("The same client asked for T3 first"), "{told}");
    assert!(told.contains("T3, n0 at 0.010 s: the reply was empty"), "{told}");
}

/// The client that wrote 1 then reads null, so this history also violates the session models.
#[test]
fn a_realtime_cycle_is_not_reported_to_satisfy_session_models() {
    let (run, results) = check(TxnRwRegister, json!([[["w", 1, 1]], [["r", 1, null]]]));
    let rows = results.rows();
    let holding = "at least serializable";
    assert!(rows.iter().any(|(_, words)| words == holding), "{rows:?}");
    let explanation = results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
    let told = explanation.in_words(&[]);
    assert!(told.contains(": strict-serializable forbids this\n"), "{told}");
}

/// Builds two chains of transactions. Each transaction reads its predecessor's write, and misses the other chain's
/// first write. So there are many long paths to search, but every cycle needs two such missed writes.
#[test]
fn a_search_for_cycles_that_is_cut_short_leaves_lists_undecided_and_registers_valid() {
    for (workload, write, found, verdict) in
        [(TxnRwRegister, "w", json!(1), Valid), (TxnListAppend, "append", json!([1]), Unknown)]
    {
        let transactions = (0..1_200).map(|position| {
            let chain = position % 2;
            let mut steps = vec![json!(["r", chain, null]), json!([write, position + 2, 1])];
            steps.push(match position {
                0 | 1 => json!([write, 1 - chain, 1]),
                _ => json!(["r", position, found]),
            });
            Json::from(steps)
        });
        let mut run = Run::new();
        let models = json!({"consistency-models": ["consistent-view"]});
        run.options = serde_json::from_value(models).unwrap();
        for (process, transaction) in (0..).zip(transactions) {
            let operation = run.invoke_json(0, process, "txn", transaction.clone());
            run.ok(0, operation, transaction);
        }
        let results = run.check(workload);
        assert_eq!(results.guarantee_verdict(), verdict, "{workload:?}");
        let rows = results.rows();
        assert!(rows.iter().any(|(_, words)| words.contains("was cut short")), "{rows:?}");
    }
}

#[test]
fn with_max_staleness_a_read_must_return_its_own_transactions_write() {
    let verdict = |mut options: Json, last: Json| {
        // Without a read of another transaction's write, the empty graph would make every history invalid.
        let transactions = json!([[["w", 1, 1]], [["r", 1, 1], ["w", 1, 2]], last]);
        let (mut run, _) = check(TxnRwRegister, transactions);
        options["consistency-models"] = json!(["read-committed"]);
        run.options = serde_json::from_value(options).unwrap();
        run.check(TxnRwRegister).guarantee_verdict()
    };
    let strict = || json!({"max-staleness": 0});
    assert_eq!(verdict(strict(), json!([["w", 1, 3], ["r", 1, 2]])), Invalid);
    assert_eq!(verdict(strict(), json!([["w", 1, 3], ["r", 1, 3]])), Valid);
    assert_eq!(
        verdict(strict(), json!([["r", 1, 1], ["r", 1, 2]])),
        Valid,
        "a non-repeatable read"
    );
    assert_eq!(verdict(json!({}), json!([["w", 1, 3], ["r", 1, 2]])), Valid, "as in Maelstrom");
}

/// n1 reads its own write a hundred times, and never returns a value from n0.
#[test]
fn nodes_that_never_showed_a_write_are_named() {
    let mut run = Run::new();
    run.options = serde_json::from_value(json!({"max-staleness": 10})).unwrap();
    let mut transaction = |ms, process, step: Json| {
        let operation = run.invoke_json(ms, process, "txn", json!([step]));
        run.ok(ms, operation, json!([step]));
    };
    transaction(0, 0, json!(["w", 0, 1]));
    transaction(0, 1, json!(["w", 1, 1]));
    (0..100).for_each(|position| transaction(100 + position, 1, json!(["r", 1, 1])));
    let results = run.check(TxnRwRegister).workload.to_edn().to_string();
    assert!(results.contains(r#":missing-write ({:writer "n0", :reader "n1"})"#), "{results}");
}

#[test]
fn an_unwritten_list_element_is_invalid_only_with_strict() {
    let (mut run, results) = check(TxnListAppend, json!([[["append", 1, 1]], [["r", 1, [1, 7]]]]));
    assert_eq!(results.guarantee_verdict(), Unknown);
    assert_eq!(keys(&results.workload.to_edn()), ":valid? :error");
    run.strict = true;
    let results = run.check(TxnListAppend);
    assert_eq!(results.guarantee_verdict(), Invalid);
    assert_eq!(results.failure().as_deref(), Some("1 unwritten value"));
    assert_eq!(keys(entry(&results.workload.to_edn(), "anomalies")), ":unwritten-value");
}

#[test]
fn an_inconclusive_check_does_not_claim_that_the_model_was_violated() {
    for (read, expected) in [
        (json!(null), "Could not check serializable: 1 empty history"),
        (json!(7), "1 unwritten value, and could not check serializable: 1 empty history"),
    ] {
        let (_, results) = check_under("serializable", TxnRwRegister, json!([[["r", 1, read]]]));
        let failure = results.failure().expect("a failure");
        assert!(failure.starts_with(expected), "{failure}");
    }
}

#[test]
fn an_append_is_called_lost_only_if_its_list_continues_without_it() {
    let append = |element: u64| json!([["append", 1, element]]);
    let read = |list: &[u64]| json!([["r", 1, list]]);
    let explain = |transactions| {
        let (run, results) = check(TxnListAppend, transactions);
        assert_eq!(results.guarantee_verdict(), Invalid);
        let explanation =
            results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
        results.failure().unwrap() + &explanation.in_words(&[])
    };
    let unread = explain(json!([append(7), append(8), read(&[8])]));
    assert!(unread.contains("1 lost write (G0-realtime)"), "{unread}");
    assert!(unread.contains("The lost write (G0-realtime)"), "{unread}");
    let read_once = explain(json!([append(7), read(&[7]), append(8), read(&[8])]));
    assert!(read_once.contains("A lost write: the append of 7 to key 1"), "{read_once}");
    let healed = explain(json!([append(7), append(8), read(&[8]), read(&[7]), read(&[8])]));
    assert!(healed.contains("A lost write: the append of 7 to key 1"), "{healed}");

    let stale = json!([append(7), append(8), read(&[7])]);
    let misordered = json!([append(7), append(8), read(&[8, 7])]);
    let split_brain = json!([append(7), append(8), read(&[8]), read(&[7])]);
    for text in [stale, misordered, split_brain].map(explain) {
        assert!(!text.contains("lost write"), "{text}");
    }
}

#[test]
fn a_duplicated_element_is_counted_and_explained_once_however_often_it_is_read() {
    let transactions = json!([
        [["append", 1, 1]],
        [["r", 1, [1, 1]]],
        [["r", 1, [1, 1]]],
        [["append", 1, 2]],
        [["r", 1, [1, 1, 2, 2]]],
    ]);
    let (run, results) = check(TxnListAppend, transactions);
    let failure = results.workload.failure().unwrap();
    assert!(failure.contains("2 duplicated elements"), "{failure}");
    let explanation = results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
    let text = explanation.in_words(&[]);
    for element in [1, 2] {
        assert_eq!(text.matches(&format!("has {element} more than once")).count(), 1, "{text}");
    }
}

#[test]
fn a_list_that_ends_with_a_duplicate_is_not_explained_as_a_stale_read() {
    let transactions = json!([[["append", 1, 2]], [["append", 1, 1]], [["r", 1, [2, 1, 2]]]]);
    let (run, results) = check(TxnListAppend, transactions);
    let explanation = results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
    let text = explanation.in_words(&[]);
    assert!(text.contains("duplicate-elements") && !text.contains("last element"), "{text}");
}

#[test]
fn the_explanation_of_a_duplicate_names_its_writer() {
    let transactions = json!([[["append", 1, 2]], [["append", 1, 1]], [["r", 1, [2, 1, 2]]]]);
    let (run, results) = check(TxnListAppend, transactions);
    let explanation = results.explain_guarantees(&nodes(), &run.history, std::io::empty()).unwrap();
    let text = explanation.in_words(&[]);
    assert!(text.contains("appended 2 to key 1") && !text.contains("appended 1"), "{text}");
}

#[test]
fn a_run_uses_the_same_names_as_an_imported_history() {
    for (transactions, words) in [
        (
            json!([[["append", 1, 1]], [["r", 1, []], ["r", 1, [1]]]]),
            "2 non-repeatable reads (internal, G-single-item)",
        ),
        (
            json!([[["append", 1, 1]], [["r", 1, []], ["append", 1, 2]], [["r", 1, [1, 2]]]]),
            "1 lost update (G-single-item)",
        ),
    ] {
        let (_, results) = check_under("serializable", TxnListAppend, transactions);
        let failure = results.failure().unwrap();
        assert!(failure.contains(words), "{failure}");
    }
}

#[test]
fn the_headline_names_only_the_violated_model_and_counts_lost_updates_once() {
    let mut run = Run::new();
    let models = json!({"consistency-models": ["read-committed", "serializable"]});
    run.options = serde_json::from_value(models).unwrap();
    for value in [1, 2] {
        let transaction = json!([["r", 1, null], ["w", 1, value]]);
        let operation = run.invoke_json(10 * value, 0, "txn", transaction.clone());
        run.ok(10 * value + 5, operation, transaction);
    }
    let headline = run.check(TxnRwRegister).failure().unwrap();
    assert_eq!(headline, "Not serializable: 2 lost updates (lost-update, G2-item)");
}
