//! `workbench check` judges histories that other tools have recorded.

use std::fs;

use crate::command::workbench;

/// The exit status and the output of `workbench check FLAGS FILE`.
fn check(history: impl AsRef<[u8]>, flags: &str) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("history"), history).unwrap();
    let mut command = workbench();
    let output = command
        .current_dir(&folder)
        .args(["check", "history"])
        .args(flags.split_whitespace())
        .output()
        .unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8([output.stderr, output.stdout].concat()).unwrap(),
    )
}

#[track_caller]
fn assert_check(history: impl AsRef<[u8]>, flags: &str, status: i32, words: &str) {
    let (found, output) = check(history, flags);
    let text = output.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(found == status && text.contains(words), "exit status {found}:\n{output}");
}

/// One register, in Knossos's form. `LAST` is the result of the last read.
const REGISTER: &str = r#"[{:process 0, :type :invoke, :f :write, :value 1}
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
    for (last, status) in [("1", 0), ("2", 0), ("nil", 0), ("3", 1)] {
        assert_check(
            REGISTER.replace("LAST", last),
            "--model cas-register",
            status,
            "lin-kv: 4 operations",
        );
    }
    insta::assert_snapshot!(check(REGISTER.replace("LAST", "3"), "").1);
}

/// A stale read of key 7, as columns: process, type, name and value.
const STALE_READ: [(u8, &str, &str, &str); 6] = [
    (0, "invoke", "write", "[7, 1]"),
    (0, "ok", "write", "[7, 1]"),
    (0, "invoke", "write", "[7, 2]"),
    (0, "ok", "write", "[7, 2]"),
    (1, "invoke", "read", "[7, nil]"),
    (1, "ok", "read", "[7, 1]"),
];

#[test]
fn every_notation_gives_the_same_output() {
    let events =
        |form: fn(u8, &str, &str, &str) -> String| STALE_READ.map(|(p, t, f, v)| form(p, t, f, v));
    let edn = events(|p, t, f, v| format!("{{:process {p} :type :{t} :f :{f} :value {v}}}"));
    let text = events(|p, t, f, v| format!("{p}\t:{t}\t:{f}\t{v}"));
    let json = events(|p, t, f, v| {
        format!(
            r#"{{"process": {p}, "type": "{t}", "f": "{f}", "value": {}}}"#,
            v.replace("nil", "null")
        )
    });
    let expected = check(edn.join("\n"), "");
    assert!(expected.0 == 1 && expected.1.contains("key 7"), "{}", expected.1);
    for history in [
        format!("({})", edn.join(",")),
        format!("\u{feff}{}\r\n\r\n", edn.join("\r\n")),
        edn.map(|event| format!("#jepsen.history.Op{event}\n")).concat(),
        text.join("\r\n"),
        json.join("\n"),
        format!("[{}]", json.join(",\n")),
        format!("[\n  {}\n]", json.join(",\n  ").replace("{", "{\n")),
    ] {
        assert_eq!(check(&history, ""), expected, "{history}");
    }
}

#[test]
fn named_keys_are_checked_even_without_invocations() {
    let history = "0 :ok :write [:x 1]\n1 :ok :read [:x LAST]";
    assert_check(history.replace("LAST", "1"), "", 0, "on 1 key");
    assert_check(history.replace("LAST", "2"), "", 1, "");
}

/// The pairs could be two keys with their values, or two values of one register. The verdicts would differ.
#[test]
fn a_read_without_a_key_is_rejected_if_the_other_operations_seem_to_have_keys() {
    let history = "0 :invoke :write [0 1]\n0 :ok :write [0 1]
        0 :invoke :write [1 2]\n0 :ok :write [1 2]
        0 :invoke :read nil\n0 :ok :read [0 1]";
    assert_check(history, "", 254, "line 5: this read has no key");
    assert_check(history.replace("nil", "[0 nil]"), "", 0, "on 2 keys");
}

#[test]
fn a_single_register_can_hold_pairs() {
    for overwrite in [":write 3", ":cas [[0 1] [1 2]]"] {
        let history = format!(
            "0 :invoke :write [0 1]\n0 :ok :write [0 1]
            0 :invoke {overwrite}\n0 :ok {overwrite}
            0 :invoke :read nil\n0 :ok :read [0 1]"
        );
        assert_check(history, "", 1, "The history has one register");
    }
}

#[test]
fn a_cas_from_nil_succeeds_only_on_an_empty_register() {
    let cas = "0 :invoke :cas [nil 1]\n0 :ok :cas [nil 1]\n";
    assert_check(cas, "", 0, "Everything looks good");
    assert_check(cas.repeat(2), "", 1, "these cannot all be true");
}

#[test]
fn the_last_item_of_a_list_can_be_discarded() {
    let write = "{:process 0 :type :ok :f :write :value [7 1 #_2] #_#_ :time 5}";
    let read = "#_{:process 1 :type :ok :f :read :value [7 3]}";
    for history in [format!("{write} {read}"), format!("[{write} {read}]")] {
        assert_check(history, "", 0, "1 operation");
    }
}

#[test]
fn transactions_are_checked_against_the_given_model() {
    // Write skew: each transaction misses the other's append.
    let history =
        "{:index 0 :time 1000 :type :invoke :f :txn :process 0 :value [[:r :a nil] [:append :b 1]]}
        {:index 1 :time 2000 :type :invoke :f :txn :process 1 :value [[:r :b nil] [:append :a 1]]}
        {:index 2 :time 3000 :type :ok :f :txn :process 0 :value [[:r :a []] [:append :b 1]]}
        {:index 3 :time 4000 :type :ok :f :txn :process 1 :value [[:r :b nil] [:append :a 1]]}
        {:index 4 :time 5000 :type :invoke :f :txn :process 0 :value [[:r :a nil] [:r :b nil]]}
        {:index 5 :time 6000 :type :ok :f :txn :process 0 :value [[:r :a [1]] [:r :b [1]]]}";
    assert_check(history, "--model list-append", 1, "G2-item");
    assert_check(history, "--consistency-models snapshot-isolation", 0, "Everything looks good");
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
    assert_check(history("nil"), "", 0, "txn-rw-register: 2 operations");
}

#[test]
fn a_malformed_history_is_rejected_with_its_line() {
    let first = "{:process 0 :type :invoke :f :write :value 1}\n";
    for (second, error) in [
        ("{:process 0 :type :ok", "`{` has no closing `}`"),
        ("{:process 0 :type}", "a map has a key without a value"),
        ("{:process 0 :type :done :f :write}", "`type` must be invoke, ok, fail or info"),
        ("{:type :ok :f :write}", "the event has no `process`"),
        ("{:process 1 :type :invoke :f :enqueue}", "`f` must be read, write or cas"),
        (
            "{:process 1 :type :ok :f :read}",
            "process 1 completes an operation that it hasn't invoked",
        ),
        ("{:process 0 :type :ok :f :read}", "process 0 completes a read, but has invoked a write"),
        (first, "process 0 invokes an operation before its previous one"),
        ("{:process 1 :type :invoke :f :cas :value 3}", "the value of a cas must be [from to]"),
        ("{:process 1 :type :invoke :f :txn :value []}", "the history mixes transactions"),
        ("INFO starting", "expected an event such as"),
        (
            &format!("{{:value {}", "[".repeat(100_000)),
            "a value is nested more than 100 levels deep",
        ),
    ] {
        assert_check(format!("{first}{second}"), "", 254, &format!("history: line 2: {error}"));
    }
    let write = r#"{"process":0,"type":"ok","value":[["w",1,1]]}"#;
    assert_check(format!("[{write},\n{write}]"), "", 254, "line 2: 1 is written to key 1 again");
    assert_check(format!("{write}\n{write}"), "", 254, "line 2: 1 is written to key 1 again");
    assert_check(format!("{write}\n{{\"process\" 0}}"), "", 254, "line 2: expected `:`");
    assert_check("[]", "", 254, "it has no operations");
    assert_check(b"\xff\xfe{\0", "", 254, "UTF-16");
    assert_check(
        format!("\n{}", " ".repeat(64_000_000)),
        "",
        254,
        "line 2 exceeds the limit of 64 MB",
    );
}

#[test]
fn a_flag_that_does_not_fit_the_history_is_rejected() {
    let history = REGISTER.replace("LAST", "1");
    assert_check(&history, "-w txn-list-append", 254, "this is a history of lin-kv");
    assert_check(&history, "--consistency-models serializable", 254, "has no effect on lin-kv");
}
