//! `--max-bytes-per-op`: a limit on the bytes that servers deliver to each other.

use world::checker::Verdict;

use super::{explanation, findings};
use crate::support::run_scenario;
use crate::support::servers::NeedsMajority;

/// Two operations, each of which delivers one ping and its reply. The pings to n2 are dropped.
fn scenario(limit: usize) -> String {
    format!(
        "workload = 'unique-ids'\nnode-count = 3\nmax-bytes-per-op = {limit}\nsteps = [
        {{ at = 0, partition = 'n0 n1 | n2' }},
        {{ at = 0, node = 'n0', op = 'generate' }}, {{ at = 0, node = 'n1', op = 'generate' }}]"
    )
}

#[test]
fn only_bodies_delivered_between_servers_count_towards_the_limit() {
    let bytes = r#"{"type":"ping","msg_id":1}{"type":"ping_ok","in_reply_to":1}"#.len();
    assert_eq!(run_scenario::<NeedsMajority>(&scenario(bytes)).results.verdict, Verdict::Valid);
    let run = run_scenario::<NeedsMajority>(&scenario(bytes - 1));
    assert_eq!((run.results.verdict, findings(&run)), (Verdict::Invalid, vec!["missed-targets"]));
}

#[test]
fn the_explanation_names_the_types_with_the_most_bytes() {
    insta::assert_snapshot!(explanation(&run_scenario::<NeedsMajority>(&scenario(10))));
}
