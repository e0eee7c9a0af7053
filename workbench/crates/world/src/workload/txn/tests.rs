//! Tests the verdicts for imported histories, on the textbook anomalies and against brute force.

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use super::check::tests::random::generate;
use super::check::tests::written::history;
use super::check::transaction::{Access, Transaction, Transactions, ValueId};
use super::imported::check_imported;
use super::objects::Objects;
use crate::checker::Verdict;
use crate::names::NodeNames;
use crate::random;
use crate::record::history::Kind;
use crate::workload::imported::{Conclusion, Effort, ImportedHistory, Notation};
use crate::workload::{WorkloadKind, WorkloadOptions};

fn check(text: &str, objects: Objects, model: &str) -> Conclusion {
    let nodes = NodeNames::try_from(vec!["n0".to_owned()]).unwrap();
    let imported = ImportedHistory::new(nodes, history(text), Notation::default());
    let workload = match objects {
        Objects::Registers => WorkloadKind::TxnRwRegister,
        Objects::Lists => WorkloadKind::TxnListAppend,
    };
    let options = WorkloadOptions::of_models(&[model.parse().unwrap()]);
    check_imported(&imported, workload, &options, Effort::new(None, 1), true)
}

/// Rewrites a history of lists for registers, which keep only the last element.
fn with_registers(text: &str) -> String {
    let parts = text.split(['[', ']']).enumerate();
    let parts = parts
        .map(|(index, part)| if index % 2 == 0 { part } else { part.rsplit(' ').next().unwrap() });
    parts.collect::<String>().replace("a ", "w ")
}

#[test]
fn each_model_rejects_its_textbook_anomalies_by_name() {
    let models = [
        "read-uncommitted",
        "read-committed",
        "snapshot-isolation",
        "repeatable-read",
        "serializable",
        "strict-serializable",
    ];
    // An `x` marks each of the models that forbids the anomaly.
    for (row, name, transactions) in [
        (".xxxxx", "aborted read", "a x 2 (fail) | r x [1 2]"),
        (".xxxxx", "intermediate read", "a x 2, a x 3 | r x [1 2]"),
        (".xxxxx", "inconsistent read", "a x 2, r x [1]"),
        ("..xxxx", "non-repeatable read", "a x 2 | r x [1], r x [1 2]"),
        ("..xxxx", "lost update", "r x [1], a x 2 | r x [1], a x 3"),
        ("..xxxx", "read skew", "a x 2, a y 2 | r x [1], r y [1 2]"),
        ("..xxxx", "long fork", "a x 2 | a y 2 | r x [1 2], r y [1] | r x [1], r y [1 2]"),
        ("...xxx", "write skew", "r x [1], a y 2 | r y [1], a x 2"),
        (".....x", "stale read", "a x 2 ; r x [1]"),
    ] {
        // Without a dependency on the setup, a blind write of a register could come before the setup.
        let transactions = transactions.replace("| a", "| r z [1], a");
        let lists = format!("a x 1, a y 1, a z 1 ; r z [1], {transactions}");
        for (text, objects) in
            [(with_registers(&lists), Objects::Registers), (lists, Objects::Lists)]
        {
            for (model, mark) in models.into_iter().zip(row.chars()) {
                let sentence = &check(&text, objects, model).sentences[0];
                let expected = match mark {
                    'x' => format!("Not {model}: 1 {name}"),
                    _ => format!("the history satisfies {model}"),
                };
                assert!(
                    sentence.contains(&expected) && !sentence.contains(" and 1"),
                    "{text}: {sentence}"
                );
            }
        }
    }
}

/// A history of lists in which each transaction reads each key from one of two recent snapshots.
fn nearly_isolated(rng: &mut StdRng) -> String {
    let mut states = vec![[vec![], vec![]]];
    let mut transactions = vec![];
    for _ in 0..rng.random_range(3..=6) {
        let mut state = states[states.len() - 1].clone();
        let mut view = [0, 1]
            .map(|key| states[states.len().saturating_sub(rng.random_range(1..=2))][key].clone());
        let steps = (0..rng.random_range(1..=3)).map(|_| {
            let key = rng.random_range(0..2);
            let name = ["x", "y"][key];
            if rng.random_bool(0.5) {
                return format!("r {name} {:?}", view[key]).replace(',', "").replace("[]", "-");
            }
            let value = state[key].len() + 1;
            state[key].push(value);
            view[key].push(value);
            format!("a {name} {value}")
        });
        transactions.push(Vec::from_iter(steps).join(", "));
        states.push(state);
    }
    transactions.shuffle(rng);
    transactions.join(" | ")
}

/// Tries every order of the commits, and every snapshot for each transaction.
struct BruteForce<'a> {
    transactions: &'a Transactions,
    objects: Objects,
    model: &'a str,
}

impl BruteForce<'_> {
    fn explains(&self, done: &[&Transaction], left: &[&Transaction]) -> bool {
        let may_come_next = |index: usize| {
            let next = left[index];
            let rest = [&left[..index], &left[index + 1..]].concat();
            let oldest = if self.model.ends_with("serializable") { done.len() } else { 0 };
            !rest.iter().any(|other| self.must_see(next, other))
                && (oldest..=done.len()).any(|snapshot| self.fits(next, done.split_at(snapshot)))
                && self.explains(&[done, &[next]].concat(), &rest)
        };
        left.iter().all(|other| other.kind != Kind::Ok) || (0..left.len()).any(may_come_next)
    }

    fn must_see(&self, next: &Transaction, other: &Transaction) -> bool {
        self.model.starts_with("str")
            && other.is_before(next)
            && (!self.model.contains("session") || other.process == next.process)
    }

    fn fits(&self, next: &Transaction, (seen, missed): (&[&Transaction], &[&Transaction])) -> bool {
        let known = &self.transactions.known;
        let key = |value: ValueId| known.values[value].key;
        let conflicts = |other: &Transaction| {
            other.writes().any(|theirs| next.writes().any(|ours| key(ours) == key(theirs)))
        };
        let mut written: Vec<ValueId> = seen.iter().flat_map(|other| other.writes()).collect();
        let reads_match = next.steps().iter().all(|step| {
            written.extend(step.written());
            let (Access::Read(shown), Kind::Ok) = (&step.access, next.kind) else { return true };
            let list =
                Vec::from_iter(written.iter().copied().filter(|value| key(*value) == step.key));
            let is_whole = self.objects == Objects::Lists && !list.is_empty();
            *shown == if is_whole { list } else { vec![known.version(step.key, &list)] }
        });
        reads_match && !missed.iter().any(|other| conflicts(other) || self.must_see(next, other))
    }
}

#[test]
fn every_small_history_with_a_read_gets_the_verdict_of_brute_force() {
    let models = [
        "serializable",
        "snapshot-isolation",
        "strict-serializable",
        "strong-session-snapshot-isolation",
    ];
    let rng = &mut random::generator(1, "histories");
    let mut refuted_by_search = 0;
    for round in 0..1_000 {
        let lists =
            if round % 2 == 0 { generate(rng, Objects::Lists) } else { nearly_isolated(rng) };
        for (text, objects) in
            [(with_registers(&lists), Objects::Registers), (lists, Objects::Lists)]
        {
            let transactions = &Transactions::of(&history(&text), objects == Objects::Lists);
            let possible =
                Vec::from_iter(transactions.all.iter().filter(|one| one.kind != Kind::Fail));
            for model in models.into_iter().filter(|_| transactions.reads().next().is_some()) {
                let is_valid = BruteForce { transactions, objects, model }.explains(&[], &possible);
                let Conclusion { verdict, paragraphs, sentences, .. } =
                    check(&text, objects, model);
                assert_eq!(
                    verdict,
                    if is_valid { Verdict::Valid } else { Verdict::Invalid },
                    "{model}: {text}"
                );
                assert_eq!(paragraphs.is_empty(), is_valid, "{model}: {text}");
                assert!(!sentences[0].contains("cycle-exists"), "{model} has no example: {text}");
                refuted_by_search += usize::from(sentences.concat().contains("every other order"));
            }
        }
    }
    assert!(refuted_by_search > 20, "only {refuted_by_search} violations needed the search");
}
