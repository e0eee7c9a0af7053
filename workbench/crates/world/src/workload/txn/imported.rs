//! Judges the transactions of a history that another tool has recorded.
//!
//! Every violation counts, and a check that had nothing to judge or didn't finish gives no verdict.

use std::collections::{BTreeMap, BTreeSet};

use super::check::analysis::analyse_with;
use super::check::durability::vanished_writes;
use super::check::evidence::Evidence;
use super::check::judgement::{judge, order};
use super::check::rules::Rules;
use super::check::schedule::Isolation;
use super::check::strict::{OrderDecision, StrictAnalysis, Violations};
use super::check::transaction::{StepId, Transactions};
use super::explain::describe::{Explainer, MAX_TRANSACTIONS};
use super::explain::unexplained::UnexplainedReads;
use super::model::Model::{self, *};
use super::objects::Objects;
use crate::checker::Verdict::{Invalid, Unknown, Valid};
use crate::record::history::History;
use crate::text::{counted, joined};
use crate::workload::explanation::{Paragraph, Reason, one_of_each_first};
use crate::workload::imported::{Conclusion, Effort, ImportedHistory};
use crate::workload::{WorkloadKind, WorkloadOptions};

/// The models to try after a violation, strongest first, each with a remark.
const ALTERNATIVES: [(Model, &str); 3] = [
    (Serializable, ""),
    (SnapshotIsolation, ", which PostgreSQL calls REPEATABLE READ"),
    (ReadCommitted, ""),
];

/// Checks that the transactions satisfy the consistency models in `options`. Unless `is_strict`, a violation that
/// Maelstrom would miss is reported, but passes.
pub fn check_imported(
    imported: &ImportedHistory,
    workload: WorkloadKind,
    options: &WorkloadOptions,
    effort: Effort,
    is_strict: bool,
) -> Conclusion {
    let has_lists = workload == WorkloadKind::TxnListAppend;
    let objects = if has_lists { Objects::Lists } else { Objects::Registers };
    let mut analyses = Analyses { history: &imported.history, objects, latest: None };
    let models = options.consistency_models();
    let mut all =
        Conclusion { verdict: Valid, paragraphs: vec![], unexplained: 0, sentences: vec![] };
    let mut violated = vec![];
    let mut warning = None;
    for &model in &models {
        let explanations = effort.explanations.saturating_sub(all.paragraphs.len());
        let effort = Effort { explanations, ..effort };
        let check = ImportedCheck { imported, strict: analyses.for_model(model), effort };
        let conclusion = check.conclusion();
        if conclusion.verdict == Valid {
            warning = warning.or_else(|| check.durability_warning());
        }
        violated.extend((conclusion.verdict == Invalid).then_some(model));
        all.verdict = all.verdict.max(conclusion.verdict);
        all.paragraphs.extend(conclusion.paragraphs);
        all.unexplained += conclusion.unexplained;
        all.sentences.extend(conclusion.sentences);
    }
    all.sentences.extend(warning);
    let holds = |(model, _): &(Model, &str)| {
        if violated.iter().any(|violated| model.implies(*violated)) {
            return false;
        }
        let effort = Effort { explanations: 0, ..effort };
        let check = ImportedCheck { imported, strict: analyses.for_model(*model), effort };
        check.conclusion().verdict == Valid
    };
    if violated == models
        && let Some((model, remark)) = ALTERNATIVES.into_iter().find(holds)
    {
        all.sentences.push(format!("The history does satisfy {}{remark}", model.name()));
    }
    if all.verdict == Invalid && analyses.maelstrom_accepts(&models) {
        let advice = if is_strict {
            "For its verdict, pass --strict=false"
        } else {
            all.verdict = Valid;
            "The history passes only because of --strict=false"
        };
        all.sentences.push(format!("Maelstrom would not notice this violation. {advice}"));
    }
    all
}

/// Analyses a history for one model after another. Each analysis reuses what it can of the previous one.
struct Analyses<'a> {
    history: &'a History,
    objects: Objects,
    latest: Option<StrictAnalysis>,
}

impl Analyses<'_> {
    fn for_model(&mut self, model: Model) -> &StrictAnalysis {
        let reused = self.latest.take().and_then(|latest| latest.for_model(model));
        let fresh = || StrictAnalysis::new(self.parse(), self.objects, model);
        self.latest.insert(reused.unwrap_or_else(fresh))
    }

    fn maelstrom_accepts(mut self, models: &[Model]) -> bool {
        let reused = self.latest.take().and_then(StrictAnalysis::into_transactions);
        let transactions = reused.unwrap_or_else(|| self.parse());
        let (analysis, _) =
            analyse_with(Rules::Maelstrom, transactions, self.objects, order(models));
        judge(&analysis, self.objects, models, false).verdict == Valid
    }

    fn parse(&self) -> Transactions {
        Transactions::of(self.history, self.objects == Objects::Lists)
    }
}

/// The check of one model.
struct ImportedCheck<'a> {
    imported: &'a ImportedHistory,
    strict: &'a StrictAnalysis,
    effort: Effort,
}

impl ImportedCheck<'_> {
    fn conclusion(&self) -> Conclusion {
        let StrictAnalysis { analysis, model, .. } = self.strict;
        let name = model.name();
        let observed = self.strict.observed();
        if !observed.is_empty() {
            self.invalid(&observed, self.initial_value_hint())
        } else if analysis.transactions.ok().next().is_none() {
            no_verdict("no transaction succeeded, so there is nothing to check")
        } else if analysis.contradiction.is_some() {
            no_verdict("two transactions wrote the same value to the same key")
        } else if model.is_unchecked() {
            no_verdict(&format!(
                "{name} is not a model for transactions. Choose one such as strict-serializable"
            ))
        } else if analysis.transactions.reads().next().is_none() {
            no_verdict("no read succeeded, so there is nothing to check")
        } else if self.strict.needs_order() {
            self.with_ordered_writes()
        } else {
            self.valid("No forbidden anomaly occurs in")
        }
    }

    fn with_ordered_writes(&self) -> Conclusion {
        let StrictAnalysis { analysis, model, .. } = self.strict;
        let name = model.name();
        let max_steps = self.effort.step_limit(analysis.transactions.all.len());
        match self.strict.order_writes(max_steps) {
            OrderDecision::Satisfied(Isolation::Serial) => self.valid("A serial order explains"),
            OrderDecision::Satisfied(Isolation::Snapshot) => {
                self.valid("An order of snapshots and commits explains")
            }
            OrderDecision::Inferred(violations) => {
                let remark = format!(
                    "The order of the writes was inferred from the order of transactions that {name} requires"
                );
                self.invalid(&violations, Some(remark))
            }
            OrderDecision::GivenUp => no_verdict(&format!(
                "no violation of {name} was found, but the search for an order of the writes stopped after {}: raise \
                 --max-search-steps",
                counted(max_steps, "step")
            )),
            OrderDecision::Unchecked => no_verdict(&format!(
                "no violation of {name} was found, but it needs a check that is missing: {}",
                model.blind_spot().unwrap_or("the order of writes")
            )),
            OrderDecision::Assumed(violations) => {
                let remark = format!(
                    "The explanation assumes a likely order of the writes, but every other order violates {name} too. \
                     The search stops at the first violation"
                );
                self.invalid(&violations, Some(remark))
            }
            OrderDecision::Unexplained(reader) => self.unexplained(reader),
        }
    }

    /// Advice for reads of values that nobody wrote, if the keys can have started with those values.
    fn initial_value_hint(&self) -> Option<String> {
        let transactions = &self.strict.analysis.transactions;
        let known = &transactions.known;
        let is_unwritten = |value: &usize| known.values[*value].writer.is_none();
        let has_lists = self.strict.objects == Objects::Lists;
        let mut initial = BTreeMap::new();
        for (_, key, shown) in transactions.reads() {
            let (start, rest) =
                shown.split_at(shown.iter().take_while(|value| is_unwritten(value)).count());
            let shows_start = has_lists || rest.is_empty();
            let start = start.strip_prefix(&[known.keys[key].initial]).unwrap_or(start);
            if rest.iter().any(is_unwritten)
                || shows_start && *initial.entry(key).or_insert(start) != start
            {
                return None;
            }
        }
        let name = |start: &&[usize]| Some(&known.values[*start.first()?].name);
        let first = initial.values().find_map(name)?;
        Some(if has_lists || initial.values().any(|start| name(start) != Some(first)) {
            "If the keys had values at the start, record those as a first transaction".to_owned()
        } else {
            let value = self.imported.notation.value(first);
            format!("If every key starts at {value}, pass --initial-value with that value")
        })
    }

    /// Warns of acknowledged writes that have disappeared without violating the model.
    fn durability_warning(&self) -> Option<String> {
        let StrictAnalysis { analysis, objects, model, .. } = self.strict;
        let vanished = vanished_writes(&analysis.transactions, *objects);
        let example = vanished.iter().find(|write| write.is_lost).or(vanished.first())?;
        let explainer = self.explainer();
        let [write, read] = [example.write, example.read].map(|step: StepId| {
            let transaction = explainer.transaction(step.transaction, 1);
            format!("{} {} at {}", transaction.node, explainer.did(step), transaction.when)
        });
        let writes = |count: usize| counted(count, "acknowledged write");
        let loss = match vanished.iter().filter(|write| write.is_lost).count() {
            0 => format!("either served stale reads or lost {}", writes(vanished.len())),
            lost if lost < vanished.len() => format!("lost at least {}", writes(lost)),
            lost => format!("lost {}", writes(lost)),
        };
        // A model with more isolation would also reject a database that loses nothing.
        let advice = if model.implies(RepeatableRead) {
            ". To require that, pass --consistency-models=strict-serializable"
        } else if model.implies(SnapshotIsolation) {
            ". To require that, pass --consistency-models=strong-snapshot-isolation"
        } else if *model == ReadCommitted && example.is_lost {
            ". To forbid lost appends, pass --consistency-models=strong-read-committed"
        } else {
            ""
        };
        let name = model.name();
        Some(format!(
            "Warning: the database {loss}. For example, {write}, but {read}. The model {name} doesn't require a \
             read to see completed writes{advice}"
        ))
    }

    fn valid(&self, evidence: &str) -> Conclusion {
        let successful =
            counted(self.strict.analysis.transactions.ok().count(), "successful transaction");
        let name = self.strict.model.name();
        Conclusion::new(Valid, format!("{evidence} the {successful}: the history satisfies {name}"))
    }

    fn invalid(&self, found: &Violations, remark: Option<String>) -> Conclusion {
        let name = self.strict.model.name();
        let (transactions, objects) = (&self.strict.analysis.transactions, self.strict.objects);
        let examples = found.iter().map(|(anomaly, cases)| (*anomaly, &cases[..]));
        let counts = transactions.counts(&Vec::from_iter(examples), objects);
        let counts = joined(counts.into_iter().map(|count| count.words), "and");
        let sentence = format!("Not {name}: {counts}");

        let cases =
            found.iter().flat_map(|(anomaly, cases)| cases.iter().map(|case| (*anomaly, case)));
        let cases = cases.filter(|(_, case)| **case != Evidence::Certain).collect();
        let cases =
            one_of_each_first(cases, |&(anomaly, case)| transactions.noun(anomaly, case, objects));
        let mut explainer = self.explainer();
        let paragraphs = cases
            .iter()
            .filter_map(|&(anomaly, case)| Some(explainer.describe(anomaly, case)?.in_words(&[])));
        let paragraphs: Vec<Paragraph> = paragraphs.take(self.effort.explanations).collect();
        let sentences = [sentence].into_iter().chain(remark).collect();
        Conclusion {
            verdict: Invalid,
            unexplained: cases.len() - paragraphs.len(),
            paragraphs,
            sentences,
        }
    }

    fn unexplained(&self, reader: usize) -> Conclusion {
        let paragraph = UnexplainedReads::new(reader, &self.explainer()).in_words(&[]);
        let sentence = format!(
            "Not {}: no order of the transactions explains their reads",
            self.strict.model.name()
        );
        Conclusion { paragraphs: vec![paragraph], ..Conclusion::new(Invalid, sentence) }
    }

    fn explainer(&self) -> Explainer<'_> {
        let ImportedHistory { nodes, history, notation, .. } = self.imported;
        let transactions = &self.strict.analysis.transactions;
        let objects = self.strict.objects;
        let models = std::slice::from_ref(&self.strict.model);
        let max_transactions =
            if self.effort.is_unabridged { usize::MAX } else { MAX_TRANSACTIONS };
        Explainer {
            nodes,
            history,
            notation,
            transactions,
            objects,
            models,
            max_transactions,
            decisive: BTreeSet::new(),
        }
    }
}

fn no_verdict(why: &str) -> Conclusion {
    Conclusion::new(Unknown, format!("No verdict: {why}"))
}
