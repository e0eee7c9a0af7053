//! Compares the checker with the reference checker on small random histories, valid and invalid.

use clap::ValueEnum;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use super::reference::Reference;
use super::written::history;
use crate::random;
use crate::workload::txn::check::analysis::analyse;
use crate::workload::txn::check::anomaly::{Anomaly, TransactionOrder};
use crate::workload::txn::check::judgement::{judge, order};
use crate::workload::txn::check::strict::StrictAnalysis;
use crate::workload::txn::check::transaction::Transactions;
use crate::workload::txn::model::Model;
use crate::workload::txn::objects::Objects;

const HISTORIES: usize = 500;

/// Generates a random history of up to five transactions, in the notation of `written`.
pub fn generate(rng: &mut StdRng, objects: Objects) -> String {
    let mut written = [0; 3];
    let mut transactions: Vec<Vec<(bool, usize, usize)>> = vec![];
    for _ in 0..rng.random_range(2..=5) {
        let steps = (0..rng.random_range(1..=3)).map(|_| {
            let (is_read, key) = (rng.random_bool(0.5), rng.random_range(0..written.len()));
            written[key] += usize::from(!is_read);
            (is_read, key, written[key])
        });
        transactions.push(steps.collect());
    }
    // Reads usually return a list's elements in the same order, but sometimes shuffle them.
    let mut orders = written.map(|count| (1..=count).collect::<Vec<usize>>());
    let is_serial = rng.random_bool(0.3);
    let mut text = String::new();
    for (index, steps) in transactions.iter().enumerate() {
        let steps = steps.iter().map(|&(is_read, key, value)| {
            let name = ["x", "y", "z"][key];
            if !is_read {
                return format!(
                    "{} {name} {value}",
                    if objects == Objects::Lists { "a" } else { "w" }
                );
            }
            let last = if is_serial { value } else { rng.random_range(0..=written[key]) };
            if !is_serial && rng.random_bool(0.1) {
                orders[key].shuffle(rng);
            }
            let value = match objects {
                _ if last == 0 => "-".to_owned(),
                Objects::Registers => last.to_string(),
                Objects::Lists => format!("{:?}", &orders[key][..last]).replace(',', ""),
            };
            format!("r {name} {value}")
        });
        let steps = steps.collect::<Vec<_>>().join(", ");
        let ending = ["", "", "", "", "", "", " (info)", " (fail)"][rng.random_range(0..8)];
        let between = match index {
            0 => "",
            _ if is_serial || rng.random_bool(0.5) => " ; ",
            _ => " | ",
        };
        text += &format!("{between}{steps}{ending}");
    }
    text
}

/// Asserts that both checkers agree on random histories, for every model. Returns how many
/// histories are not strictly serializable.
fn agree(objects: Objects) -> usize {
    let mut rng = random::generator(1, "histories");
    let mut invalid = 0;
    for _ in 0..HISTORIES {
        let text = generate(&mut rng, objects);
        let history = history(&text);
        let orders = [None, Some(TransactionOrder::Process), Some(TransactionOrder::Realtime)];
        let analyses = orders.map(|order| analyse(&history, objects, order));
        let reference = Reference::new(&analyses[0].transactions, objects);
        for model in Model::value_variants().iter().filter(|model| **model < Model::Causal) {
            let index = orders.iter().position(|other| *other == order(&[*model])).unwrap();
            let judgement = judge(&analyses[index], objects, &[*model], false);
            let found: Vec<_> =
                judgement.reported.iter().filter(|found| **found != Anomaly::EmptyGraph).collect();
            let name = model.name();
            assert_eq!(found.is_empty(), reference.satisfies(&name), "{name}: {text}: {found:?}");
            invalid += usize::from(*model == Model::StrictSerializable && !found.is_empty());
        }
    }
    invalid
}

#[test]
fn verdicts_on_random_histories_match_the_reference() {
    for objects in [Objects::Registers, Objects::Lists] {
        let invalid = agree(objects);
        let share = HISTORIES / 4..HISTORIES * 3 / 4;
        assert!(share.contains(&invalid), "{invalid} of {HISTORIES} are invalid");
    }
}

#[test]
fn a_reused_analysis_finds_the_same_violations_as_a_new_one() {
    let mut rng = random::generator(1, "histories");
    for objects in [Objects::Registers, Objects::Lists] {
        for _ in 0..HISTORIES {
            let text = generate(&mut rng, objects);
            let transactions = Transactions::of(&history(&text), objects == Objects::Lists);
            let new = |model| StrictAnalysis::new(transactions.clone(), objects, model);
            assert!(new(Model::Serializable).for_model(Model::ReadUncommitted).is_none());

            let mut reused = new(Model::StrictSerializable);
            for model in [Model::Serializable, Model::ReadCommitted, Model::StrongReadCommitted] {
                reused = reused.for_model(model).unwrap();
                assert_eq!(reused.observed(), new(model).observed(), "{}: {text}", model.name());
            }
        }
    }
}
