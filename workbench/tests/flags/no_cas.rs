//! `--no-cas`: `lin-kv` with only reads and writes, in which reads of a missing key are checked too.

use world::checker::Verdict;

use super::{explanation, findings, rejection, run};
use crate::support::servers::{ReadsNull, WithoutCas};
use crate::support::{parse_scenario, run_scenario};

/// A write at n0, and then a read at n1, which has not seen the write.
const MISSED_WRITE: &str = "workload = 'lin-kv'\nnode-count = 2\nsteps = [
    { at = 0, node = 'n1', op = 'read', value = [0] }, { at = 0.1, node = 'n0', op = 'write', value = [0, 3] },
    { at = 0.2, node = 'n0', op = 'read', value = [0] }, { at = 0.3, node = 'n1', op = 'read', value = [0] }]";

#[test]
fn clients_only_read_and_write() {
    let run = run::<WithoutCas>(
        "-w lin-kv --node-count 1 --time-limit 5 --rate 50 --no-cas --liveness 1",
        1,
    );
    assert_eq!(Vec::from_iter(run.results.stats.by_f.keys().copied()), ["read", "write"]);
    assert_eq!((run.results.verdict, findings(&run)), (Verdict::Valid, vec![]));
}

#[test]
fn a_missing_key_after_an_acknowledged_write_is_a_violation_only_with_the_flag() {
    assert_eq!(
        run_scenario::<WithoutCas>(&format!("strict = false\n{MISSED_WRITE}")).results.verdict,
        Verdict::Valid
    );
    let run = run_scenario::<WithoutCas>(&format!("strict = false\nno-cas = true\n{MISSED_WRITE}"));
    assert_eq!(findings(&run), ["not-linearizable"]);
    insta::assert_snapshot!(explanation(&run));
}

#[test]
fn a_read_of_null_counts_as_a_missing_key() {
    assert_eq!(
        run_scenario::<ReadsNull>(&format!("strict = false\n{MISSED_WRITE}")).results.verdict,
        Verdict::Valid
    );
    let run = run_scenario::<ReadsNull>(&format!("strict = false\nno-cas = true\n{MISSED_WRITE}"));
    assert_eq!(findings(&run), ["not-linearizable"]);
}

#[test]
fn the_flag_is_rejected_for_other_workloads_and_with_a_cas() {
    assert!(rejection("-w echo --no-cas").starts_with("--no-cas is for lin-kv"));
    let text = "workload = 'lin-kv'\nno-cas = true\nsteps = [{ at = 0, node = 'n1', op = 'cas', value = [0, [1, 2]] }]";
    let why = parse_scenario(text).unwrap_err();
    assert!(why.to_string().starts_with("the scenario has a cas"), "{why}");
}
