//! Judges the transactions of a history that another tool has recorded.
//!
//! A run's verdict must equal Maelstrom's, so the checker passes some runs that it knows to be wrong. Here, every
//! violation counts, and a check that had nothing to judge or didn't finish gives no verdict.

use std::collections::BTreeSet;

use super::check::analysis::Analysis;
use super::check::anomaly::{Anomaly, CycleKind, TransactionOrder};
use super::check::evidence::Evidence;
use super::check::judgement::order;
use super::check::search::{MAX_STEPS, OrderOutcome, search_within};
use super::check::strict::analyse_strictly;
use super::explain::describe::Explainer;
use super::model::Model;
use super::objects::Objects;
use crate::checker::Verdict::{Invalid, Unknown, Valid};
use crate::text::{counted, joined, listed};
use crate::workload::explanation::{Paragraph, Reason, one_of_each_first};
use crate::workload::imported::{Conclusion, Effort, ImportedHistory};
use crate::workload::{WorkloadKind, WorkloadOptions};

/// Checks that the transactions satisfy the consistency models in `options`.
pub fn check_imported(
    imported: &ImportedHistory,
    workload: WorkloadKind,
    options: &WorkloadOptions,
    effort: Effort,
) -> Conclusion {
    let has_lists = workload == WorkloadKind::TxnListAppend;
    let objects = if has_lists { Objects::Lists } else { Objects::Registers };
    let models = options.consistency_models();
    let analysis = analyse_strictly(&imported.history, objects, &models);
    let check = ImportedCheck { imported, objects, models, analysis, effort };
    check.anomalies().unwrap_or_else(|| check.without_anomalies())
}

struct ImportedCheck<'a> {
    imported: &'a ImportedHistory,
    objects: Objects,
    models: Vec<Model>,
    analysis: Analysis,
    effort: Effort,
}

impl ImportedCheck<'_> {
    /// The conclusion if the history has an anomaly that a required model forbids.
    fn anomalies(&self) -> Option<Conclusion> {
        let forbids = |model: Model, anomaly: Anomaly| {
            anomaly == Anomaly::UnwrittenValue || anomaly.is_forbidden_by(model)
        };
        let mut found: Vec<(Anomaly, &Vec<Evidence>)> =
            self.analysis.anomalies.iter().map(|(anomaly, cases)| (*anomaly, cases)).collect();
        found.retain(|(anomaly, _)| self.models.iter().any(|model| forbids(*model, *anomaly)));
        let violated = self.models.iter().copied();
        let violated: Vec<Model> = violated
            .filter(|model| found.iter().any(|(found, _)| forbids(*model, *found)))
            .collect();
        if violated.is_empty() {
            return None;
        }
        let counts = found.iter().map(|(anomaly, cases)| {
            counted(cases.len(), anomaly.noun()) + &anomaly.name_in_brackets()
        });
        let sentence = format!("Not {}: {}", names(&violated), joined(counts, "and"));

        let cases =
            found.iter().flat_map(|(anomaly, cases)| cases.iter().map(|case| (*anomaly, case)));
        let cases = cases.filter(|(_, case)| **case != Evidence::Certain).collect();
        let cases = one_of_each_first(cases, |(anomaly, _)| anomaly.noun());
        let mut explainer = self.explainer();
        let stories = cases.iter().filter_map(|(anomaly, case)| explainer.describe(*anomaly, case));
        let paragraphs: Vec<Paragraph> =
            stories.take(self.effort.explanations).map(|story| story.in_words(&[])).collect();
        let unexplained = cases.len() - paragraphs.len();
        Some(Conclusion { paragraphs, unexplained, ..Conclusion::new(Invalid, sentence) })
    }

    /// Finding no anomaly doesn't prove a model, but finding a serial order does. So this searches for one.
    fn without_anomalies(&self) -> Conclusion {
        let Analysis { transactions, anomalies, contradiction } = &self.analysis;
        let no_verdict = |why: &str| Conclusion::new(Unknown, format!("No verdict: {why}"));
        let (count, models) = (transactions.ok().count(), names(&self.models));
        if count == 0 {
            return no_verdict("no transaction succeeded, so there is nothing to check");
        } else if contradiction.is_some() {
            return no_verdict("two transactions wrote the same value to the same key");
        } else if let Some(model) = self.models.iter().find(|model| model.is_unchecked()) {
            let name = model.name();
            return no_verdict(&format!(
                "{name} is not a model for transactions. Choose one such as strict-serializable"
            ));
        } else if anomalies.contains_key(&Anomaly::EmptyGraph) {
            return no_verdict("no transaction depends on another, so there is nothing to check");
        }

        let mut serializable = self.models.clone();
        serializable.retain(|model| model.implies(Model::Serializable));
        // Lists reveal the order of their versions, so for them, the absence of cycles is enough.
        let needs_search = self.objects == Objects::Registers && !serializable.is_empty();
        let max_steps = match needs_search {
            true => self.effort.step_limit(transactions.all.len()),
            false => self.effort.max_steps.unwrap_or(MAX_STEPS),
        };
        let successful = counted(count, "successful transaction");
        // A stricter order leaves fewer choices, so its search is much faster, and it proves the weaker models too.
        let orders = [Some(TransactionOrder::Realtime), Some(TransactionOrder::Process), None];
        let weakest = order(if serializable.is_empty() { &self.models } else { &serializable });
        for tried in orders.into_iter().filter(|tried| *tried >= weakest) {
            match search_within(transactions, self.objects, tried, max_steps) {
                (OrderOutcome::Explained, _) if tried >= order(&self.models) => {
                    let sentence = format!(
                        "A serial order explains the {successful}: the history satisfies {models}"
                    );
                    return Conclusion::new(Valid, sentence);
                }
                (OrderOutcome::Explained, _) => break,
                _ if tried != weakest => {}
                (OrderOutcome::Unexplained, obstacle) if !serializable.is_empty() => {
                    return self.without_serial_order(&serializable, obstacle);
                }
                (OrderOutcome::GivenUp, _) if needs_search => {
                    return no_verdict(&format!(
                        "no anomaly was found, but the search for a serial order stopped after {}: raise \
                         --max-search-steps",
                        counted(max_steps, "step")
                    ));
                }
                _ => {}
            }
        }

        let is_forbidden =
            |anomaly: Anomaly| self.models.iter().any(|model| anomaly.is_forbidden_by(*model));
        let forbids_read_skew = is_forbidden(Anomaly::Cycle(CycleKind::OneOverwritten, None));
        if forbids_read_skew && anomalies.contains_key(&Anomaly::SearchLimit) {
            return no_verdict(
                "the search for dependency cycles reached its limit: check a shorter history",
            );
        }
        let blind_spots: BTreeSet<&str> =
            self.models.iter().filter_map(|model| model.blind_spot()).collect();
        if !blind_spots.is_empty() {
            let gaps = listed(blind_spots.iter());
            return no_verdict(&format!(
                "no anomaly was found, but {models} needs a check that is missing: {gaps}"
            ));
        }
        let mut conclusion = Conclusion::new(
            Valid,
            format!("No violation of {models} was found in the {successful}"),
        );
        if forbids_read_skew && self.objects == Objects::Registers {
            let caveat = "Registers show only part of the order of writes, so lists can reveal more violations";
            conclusion.sentences.push(caveat.to_owned());
        }
        conclusion
    }

    /// The conclusion if no serial order exists. `obstacle` is the transaction that no order gets past.
    fn without_serial_order(&self, models: &[Model], obstacle: usize) -> Conclusion {
        let sentence = format!(
            "Not {}: no serial order of the transactions explains their reads",
            names(models)
        );
        let obstacle = self.explainer().transaction(obstacle, 1);
        let mut paragraph = Paragraph::new("Why no serial order exists".to_owned(), obstacle.asked);
        paragraph.line(
            "No order explains both T1 and all the transactions that began before it, whatever else it includes"
                .to_owned(),
        );
        paragraph.line(obstacle.in_words());
        Conclusion { paragraphs: vec![paragraph], ..Conclusion::new(Invalid, sentence) }
    }

    fn explainer(&self) -> Explainer<'_> {
        let ImportedHistory { nodes, history, notation } = self.imported;
        let (transactions, objects) = (&self.analysis.transactions, self.objects);
        Explainer { nodes, history, notation, transactions, objects, decisive: BTreeSet::new() }
    }
}

fn names(models: &[Model]) -> String {
    joined(models.iter().map(|model| model.name()), "and")
}
