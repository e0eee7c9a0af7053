//! Checks the sentences about a `cas` that the network duplicated.

use known_bad::counters::{AtService, ReadsThePresent};
use known_bad::logs::at_service::{Compares, Lists};
use runner::cluster::tasks::Program;

use super::journal::{Facts, Message};
use super::{check, scan};

const SENTENCE: &str = "the network duplicated {}'s cas of {} from {} to {}: {} applied one copy at {} and \
                        rejected the other, whose error 22 reached {} first, at {}";

/// Whether a sentence about a duplicated `cas` is true, or `None` if it is about something else.
pub fn is_true(facts: &Facts, line: &str) -> Option<bool> {
    let line = line.split_once("; ").map_or(line, |(first, _)| first);
    let [node, key, _, to, service, applied, _, rejected] = scan(SENTENCE, line)?;
    let duplicates = facts.messages.iter().filter(|cas| {
        let [its_key, its_to] = ["key", "to"].map(|field| cas.body[field].to_string());
        cas.duplicate
            && cas.src == node
            && cas.dest == service
            && its_key == key
            && its_to.starts_with(to.trim_end_matches('…'))
    });
    let was_overtaken = |cas: &Message| {
        let replies = || {
            facts.messages.iter().filter(|reply| {
                reply.dest == node
                    && reply.src == service
                    && reply.body["in_reply_to"] == cas.body["msg_id"]
            })
        };
        let first = replies().find_map(|reply| Some((reply, reply.delivered?)));
        replies().any(|reply| reply.body["type"] == "cas_ok" && reply.sent.to_string() == applied)
            && first
                .is_some_and(|(reply, at)| reply.body["code"] == 22 && at.to_string() == rejected)
    };
    Some(duplicates.into_iter().any(was_overtaken))
}

const FAULTS: &str =
    "--node-count 2 --time-limit 2 --duplicate 0.5 --latency 5 --latency-dist exponential";

#[test]
fn an_add_that_a_duplicated_cas_doubled_is_explained() {
    let counter = Program::of::<AtService<ReadsThePresent>>();
    let lines = check(&counter, &format!("-w g-counter --rate 30 {FAULTS}"), 1..=10);
    assert!(
        lines.iter().any(|line| line.contains("error 22") && line.ends_with(" twice")),
        "{lines:#?}"
    );
}

#[test]
fn a_message_that_a_duplicated_cas_doubled_is_explained() {
    let lines =
        check(&Program::of::<Lists<Compares>>(), &format!("-w kafka --rate 50 {FAULTS}"), 1..=3);
    assert!(lines.iter().any(|line| line.contains("error 22")), "{lines:#?}");
}
