//! Reports the results of the transaction checker.

use std::collections::BTreeSet;
use std::io::{self, BufRead};

use super::check::TransactionResults;
use super::check::anomaly::Anomaly;
use super::check::evidence::{Contradiction, Evidence};
use super::check::levels::Levels;
use super::check::replication::is_altered;
use super::explain::describe::{Explainer, MAX_TRANSACTIONS};
use super::explain::dropped_write::dropped_writes;
use super::model::Model;
use super::objects::Objects;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::text::{ID, counted, cut, joined};
use crate::workload::explanation::{abridged, one_of_each_first};
use crate::workload::imported::Notation;
use crate::workload::{Explanation, Tile, WorkloadResults};

/// How many pairs of a writer and a reader the summary lists.
const MAX_NODE_PAIRS: usize = 4;

/// A longer list of counts ends with the number of examples that it omits.
const MAX_COUNTS_CHARS: usize = 95;

impl TransactionResults {
    /// The examples of anomalies that deserve an explanation, in the order of `ranked`. A valid run has none.
    fn cases_to_explain(&self) -> Vec<(Anomaly, &Evidence)> {
        if self.verdict() == Verdict::Valid {
            return vec![];
        }
        let mut cases = vec![];
        for anomaly in self.ranked() {
            for evidence in &self.analysis.anomalies[&anomaly] {
                if self.is_explainable(evidence) {
                    cases.push((anomaly, evidence));
                }
            }
        }
        cases
    }

    fn is_explainable(&self, evidence: &Evidence) -> bool {
        match evidence {
            Evidence::Certain => false,
            Evidence::Altered(_) => true,
            Evidence::Cycle(links) if self.analysis.transactions.depends_on_duplicates(links) => {
                false
            }
            _ => !self.involves_altered_reply(evidence),
        }
    }

    /// A reply is altered if its keys or writes differ from its request. The checker trusts replies, so an anomaly that
    /// involves an altered reply may not be real.
    fn involves_altered_reply(&self, evidence: &Evidence) -> bool {
        if !self.analysis.anomalies.contains_key(&Anomaly::AlteredReply) {
            return false;
        }
        let transactions = &self.analysis.transactions;
        transactions.involved(evidence).into_iter().any(|index| {
            let transaction = &transactions.all[index];
            transaction.kind == Kind::Ok && is_altered(transaction)
        })
    }

    /// The kinds of wrong reply that were found, whether or not they affect the verdict. A reply is wrong if it doesn't
    /// match its request, or has a value that no client wrote.
    fn wrong_replies(&self) -> impl Iterator<Item = Anomaly> {
        Anomaly::WRONG_REPLIES
            .into_iter()
            .filter(|wrong| self.analysis.anomalies.contains_key(wrong))
    }

    /// The anomalies to report: first wrong replies, then the anomalies that decided the verdict.
    fn ranked(&self) -> Vec<Anomaly> {
        let mut ranked: Vec<Anomaly> = self.wrong_replies().collect();
        let reported = &self.judgement.reported;
        // `EmptyGraph` only means that there was nothing to check, so omit it if another anomaly is reported.
        let says_more = |anomaly: &Anomaly| *anomaly != Anomaly::EmptyGraph || reported.len() == 1;
        let others = reported.iter().filter(|anomaly| !Anomaly::WRONG_REPLIES.contains(anomaly));
        ranked.extend(others.copied().filter(says_more));
        ranked
    }

    /// Counts the examples of each anomaly: `3 aborted reads (G1a), 1 lost update`.
    fn count(&self, anomalies: impl Iterator<Item = Anomaly>) -> String {
        let examples = anomalies.map(|anomaly| (anomaly, &self.analysis.anomalies[&anomaly][..]));
        let counts = self.analysis.transactions.counts(&Vec::from_iter(examples), self.objects);

        let mut text = String::new();
        let mut omitted = 0;
        for count in counts {
            if text.is_empty() {
                text = count.words;
            } else if omitted == 0 && text.len() + count.words.len() <= MAX_COUNTS_CHARS {
                text += &format!(", {}", count.words);
            } else {
                omitted += count.examples;
            }
        }
        if omitted > 0 {
            text += &format!(" and {omitted} more");
        }
        text
    }

    /// Counts the anomalies that decided the verdict, in two groups: anomalies that a consistency model forbids, and
    /// anomalies that only a flag such as `--strict` forbids.
    fn reported(&self) -> [String; 2] {
        let mut reported = self.ranked();
        reported.retain(|anomaly| self.judgement.reported.contains(anomaly));
        let (by_flags, by_models): (Vec<_>, Vec<_>) =
            reported.into_iter().partition(|anomaly| anomaly.is_forbidden_only_by_flags());
        [by_models, by_flags].map(|group| self.count(group.into_iter()))
    }

    /// Whether the keys hold lists, and the absence of anomalies in them is evidence enough for `model`.
    pub(super) fn lists_show(&self, model: Model) -> bool {
        self.objects == Objects::Lists
            && model.blind_spot().is_none()
            && !self.levels().is_unexplained(model)
    }

    /// Describes the parts of the required models that the checker could not verify, if any.
    fn unchecked(&self) -> Option<String> {
        let mut gaps: Vec<String> =
            self.models.iter().filter_map(|model| self.gap(*model)).collect();
        gaps.dedup();
        (!gaps.is_empty()).then(|| joined(gaps.iter(), "and"))
    }

    fn gap(&self, model: Model) -> Option<String> {
        if model.is_unchecked() {
            return Some(format!("{} is not checked at all for transactions", model.name()));
        }
        // To fully check a model stronger than cursor stability, we need the order of all writes. Registers reveal
        // only part of that order. Serializable models are an exception: we can search for a serial order instead.
        let needs_write_order = self.objects == Objects::Registers
            && model.implies(Model::CursorStability)
            && model != Model::CursorStability
            && !model.implies(Model::Serializable);
        let gap = match model.blind_spot() {
            Some(blind_spot) => format!("{blind_spot} is not checked"),
            None if needs_write_order => "registers show only part of the order of writes".into(),
            None => return None,
        };
        (!self.levels().satisfies(model)).then_some(gap)
    }

    pub(super) fn levels(&self) -> &Levels {
        self.levels
            .get_or_init(|| Levels::of(&self.analysis, self.objects, &self.models, self.strict))
    }

    /// The summary text for a run in which no forbidden anomaly was found.
    fn kept(&self) -> String {
        match self.is_proven {
            Some(true) => return "no anomalies found".into(),
            Some(false) => return "no anomaly that Maelstrom would find".into(),
            None => {}
        }
        if self.models.iter().any(|model| self.levels().is_unexplained(*model)) {
            return "no order of the transactions explains what they read, which Maelstrom does not detect".into();
        }
        match self.unchecked() {
            Some(gap) => format!("not verified, because {gap}, as in Maelstrom"),
            None => "no anomalies found".into(),
        }
    }

    fn contradiction(&self) -> Option<String> {
        let known = &self.analysis.transactions.known;
        let value = |value: usize| cut(&known.values[value].name, ID);
        let key = |key: usize| cut(&known.keys[key].name, ID);
        Some(match self.analysis.contradiction? {
            Contradiction::WrittenTwice { value: twice } => {
                let key = key(known.values[twice].key);
                format!("two transactions say that they wrote {} to key {key}", value(twice))
            }
            Contradiction::NeverAppended { element } => {
                let key = key(known.values[element].key);
                format!(
                    "the list of key {key} has {}, which no reply says was appended",
                    value(element)
                )
            }
            Contradiction::OddKey { key: odd } => {
                format!("a reply names the key {}, and all keys are whole numbers", key(odd))
            }
        })
    }

    /// Names the required models that the reported anomalies violate. If they violate none, names all required models.
    fn models(&self) -> String {
        let reported = &self.judgement.reported;
        let is_violated =
            |model: &&Model| reported.iter().any(|anomaly| anomaly.is_forbidden_by(**model));
        let mut models: Vec<&Model> = self.models.iter().filter(is_violated).collect();
        if models.is_empty() {
            models.extend(&self.models);
        }
        joined(models.into_iter().map(|model| model.name()), "and")
    }
}

/// The models as a sorted set, named as in Elle, Jepsen's transaction checker.
fn names<'a>(models: impl IntoIterator<Item = &'a Model>) -> Edn {
    let name = |model: &Model| match model {
        Model::StrictSerializable => "strong-serializable".to_owned(),
        other => other.name(),
    };
    let mut names: Vec<String> = models.into_iter().map(name).collect();
    names.sort();
    Edn::Set(names.iter().map(|name| Edn::keyword(name)).collect())
}

impl WorkloadResults for TransactionResults {
    fn verdict(&self) -> Verdict {
        self.judgement.verdict
    }

    fn findings(&self) -> Vec<Finding> {
        let names = self.ranked().into_iter().map(Anomaly::name);
        let others = [
            ("contradiction", self.analysis.contradiction.is_some()),
            ("never-shown", !self.never_shown.is_empty()),
        ];
        let others = others.into_iter().filter(|(_, found)| *found).map(|(name, _)| name);
        names.chain(others).map(Finding).collect()
    }

    fn to_edn(&self) -> Edn {
        let verdict = Edn::map([("valid?", Edn::from(self.verdict()))]);
        if let Some(contradiction) = self.contradiction()
            && self.verdict() == Verdict::Unknown
        {
            return verdict.with([("error", Edn::from(&*contradiction))]);
        }
        if self.judgement.reported.is_empty() {
            return match self.objects {
                Objects::Lists => verdict,
                Objects::Registers => {
                    verdict.with([("anomaly-types", Edn::List(vec![])), ("anomalies", Edn::Nil)])
                }
            };
        }
        let mut types: Vec<&str> =
            self.judgement.reported.iter().map(|anomaly| anomaly.name()).collect();
        types.sort();
        verdict.with([
            ("anomaly-types", Edn::list(types.into_iter().map(Edn::keyword))),
            ("anomalies", self.entries.clone()),
            ("not", names(&self.judgement.ruled_out)),
            ("also-not", names(&self.judgement.also_ruled_out)),
        ])
    }

    fn more_edn(&self) -> Vec<(&'static str, Edn)> {
        let never_shown = self.never_shown.iter().map(|(writer, reader)| {
            Edn::map([("writer", Edn::from(&**writer)), ("reader", Edn::from(&**reader))])
        });
        vec![
            ("strongest-models", names(&self.levels().kept)),
            ("staleness", Edn::Float(self.staleness.as_secs_f64())),
            ("never-shown", Edn::list(never_shown)),
        ]
    }

    fn success(&self, stats: &StatsResults) -> String {
        let (transactions, models) = (counted(stats.total.ok, "transaction"), self.models());
        let is_unexplained = |model: &Model| self.levels().is_unexplained(*model);
        if self.models.iter().any(is_unexplained) {
            return format!("{transactions}. Maelstrom passes them, though they are not {models}");
        }
        match self.unchecked().filter(|_| self.is_proven.is_none()) {
            Some(gap) => format!("{transactions}. Maelstrom passes them, but {gap}"),
            None => format!("{transactions}, and no violation of {models} found"),
        }
    }

    fn failure(&self) -> Option<String> {
        if let Some(contradiction) = self.contradiction()
            && self.verdict() == Verdict::Unknown
        {
            return Some(format!("No verdict: {contradiction}"));
        }
        let [by_models, by_flags] = self.reported();
        let wrong = self.count(self.wrong_replies());
        let models = self.models();
        let is_inconclusive =
            self.judgement.reported.iter().all(|found| found.is_about_the_check());
        match (by_models.is_empty(), by_flags.is_empty()) {
            (true, true) => None,
            (true, false) => Some(by_flags),
            (false, _) if !wrong.is_empty() => {
                let outcome = if is_inconclusive { "could not check" } else { "not" };
                Some(format!("{wrong}, and {outcome} {models}: {by_models}"))
            }
            (false, _) if is_inconclusive => Some(format!("Could not check {models}: {by_models}")),
            (false, true) => Some(format!("Not {models}: {by_models}")),
            (false, false) => Some(format!("Not {models}: {by_models}, {by_flags}")),
        }
    }

    fn tiles(&self) -> Vec<Tile> {
        let found = || self.judgement.reported.iter().filter(|found| !found.is_about_the_check());
        let number: usize = found().map(|anomaly| self.analysis.anomalies[anomaly].len()).sum();
        let has_flags = found().any(|anomaly| anomaly.is_forbidden_only_by_flags());
        let or_flag = if has_flags { " or a flag" } else { "" };
        let words = format!("that {}{or_flag} forbids", self.models());
        vec![Tile { label: "Anomalies", number: number.to_string(), words }]
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let models = self.models();
        let [by_models, by_flags] = self.reported();
        let kept = match (self.contradiction(), by_models.is_empty()) {
            (Some(contradiction), _) => format!("{models}: no verdict, because {contradiction}"),
            (None, true) => format!("{models}: {}", self.kept()),
            (None, false) => format!("{models}: {by_models}"),
        };
        let mut rows = vec![("Models", kept)];
        let wrong = self.count(self.wrong_replies());
        if !wrong.is_empty() && !by_models.is_empty() {
            rows.insert(
                0,
                ("Wrong replies", format!("{wrong}, which may cause the anomalies below")),
            );
        } else if self.wrong_replies().any(|wrong| !self.judgement.reported.contains(&wrong)) {
            rows.insert(0, ("Wrong replies", format!("{wrong} (not checked by Maelstrom)")));
        }
        let levels = self.levels().for_summary(&self.models);
        let is_redundant = !levels.is_least && levels.kept.iter().eq(&self.models);
        if !is_redundant && self.analysis.contradiction.is_none() {
            rows.push(("Strongest level", levels.to_string()));
        }
        if self.analysis.anomalies.contains_key(&Anomaly::SearchLimit) {
            let words = "the search for cycles was cut short, and may have missed some";
            rows.push(("", words.to_owned()));
        }
        if !by_flags.is_empty() {
            rows.push(("Other checks", by_flags));
        }
        rows.extend(self.final_reads.clone().map(|words| ("Final reads", words)));
        if !self.staleness.is_zero() {
            let staleness = self.staleness.as_secs_f64();
            rows.push((
                "Staleness",
                format!("a key was read as null up to {staleness:.3} s after a write"),
            ));
        }
        let pairs = self.never_shown.iter();
        let pairs = pairs
            .map(|(writer, reader)| format!("{reader} never returned a value written at {writer}"));
        rows.extend(
            abridged(pairs, MAX_NODE_PAIRS, "more such pair").into_iter().map(|row| ("", row)),
        );
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let transactions = &self.analysis.transactions;
        let noun = |&(anomaly, evidence): &(Anomaly, &Evidence)| {
            transactions.noun(anomaly, evidence, self.objects)
        };
        let cases = one_of_each_first(self.cases_to_explain(), noun);
        let evidence = cases.iter().map(|(_, evidence)| *evidence);
        let dropped = dropped_writes(evidence, transactions, nodes, history, journal)?;

        let mut explainer = Explainer {
            nodes,
            history,
            notation: &Notation::default(),
            transactions,
            objects: self.objects,
            models: &self.models,
            max_transactions: MAX_TRANSACTIONS,
            decisive: BTreeSet::new(),
        };
        let stories = cases.iter().enumerate().filter_map(|(index, (anomaly, evidence))| {
            let mut story = explainer.describe(*anomaly, evidence)?;
            story.dropped_write = dropped.get(index).cloned().flatten();
            Some(story)
        });
        Ok(Explanation::new(stories, cases.iter().map(|case| (noun(case), 1))))
    }
}
