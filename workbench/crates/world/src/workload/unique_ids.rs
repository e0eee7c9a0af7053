//! The workload `unique-ids`: no two generated IDs may be equal.
//!
//! This file has the whole workload: its client, checker, results and explanation.
//!
//! The checker collects the ID of every `generate` that ended `ok`, sorts the IDs and looks for equal neighbours. It
//! does not matter which node generated an ID, or when, and IDs need not increase. An operation that failed or timed
//! out returned no ID, and only counts as an attempt.
//!
//! An ID can be any JSON value, and IDs are compared as values, not as text. Integers are exact at
//! any size, an integer never equals a float, and the order of an object's fields is irrelevant:
//!
//! ```text
//! n0 returns          n1 returns          result
//! 1                   "1"                 distinct
//! 2                   2.0                 distinct
//! "n0-3"              "n0-3"              duplicate
//! {"a": 1, "b": 2}    {"b": 2, "a": 1}    duplicate
//! ```
//!
//! One duplicate makes the history invalid.
//!
//! The rules follow Jepsen's `jepsen.checker/unique-ids`, which Maelstrom uses. That checker cannot order IDs of mixed
//! types, and reports an unknown verdict for them; our checker accepts any mix.

use std::cmp::Reverse;
use std::io::{self, BufRead};

use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::json::fields::Fields;
use crate::json::value::{JsonKey, JsonValue};
use crate::names::NodeNames;
use crate::record::history::{Event, History, Kind, Process, Value};
use crate::record::outages::{Outage, outages};
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, cut, listed, prefix};
use crate::time::Time;
use crate::workload::causes::rounding::{LOOK_ROUNDED, is_large, look_rounded};
use crate::workload::client::{fields, read};
use crate::workload::explanation::{
    ENDS, Explained, Focus, FocusMessages, MAX_EXPLAINED, Paragraph, Reason, keep_ends,
};
use crate::workload::session::without_value;
use crate::workload::{
    CheckedWorkload, Client, Exchange, Explanation, Input, MalformedReply, Request, Session,
    SessionOptions, Tile, Workload, WorkloadResults,
};

/// The `unique-ids` workload.
pub struct UniqueIds;

impl Workload for UniqueIds {
    fn name(&self) -> &'static str {
        "unique-ids"
    }

    fn operations(&self) -> &'static [&'static str] {
        &["generate"]
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        JsonValue::read(body.get("id")?).ok()
    }

    fn may_elect_leader(&self) -> bool {
        true
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(IdClient)
    }

    fn check(&self, input: &Input) -> CheckedWorkload {
        CheckedWorkload::new(check(input.history))
    }
}

struct IdClient;

const GENERATE: Request = Request { f: "generate", value: None };

impl Session for IdClient {
    fn next(&mut self, _at: Time, _rng: &mut StdRng) -> Request {
        GENERATE
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        without_value(f, value).map(|()| GENERATE)
    }

    fn probe(&self, _main_phase: &History, _number: usize, _turn: usize) -> Option<Request> {
        Some(GENERATE)
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(IdClient)
    }
}

impl Exchange for IdClient {
    fn body(&self, _request: &Request) -> Json {
        json!({"type": "generate"})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, MalformedReply> {
        let [id] = fields(reply, "generate_ok", ["id"])?;
        read("id", id)
    }
}

/// The results of the unique-ids checker.
#[derive(Debug, Clone, PartialEq)]
pub struct UniqueIdsResults {
    /// Invalid if an ID was returned twice.
    pub verdict: Verdict,
    /// How many IDs were requested.
    pub attempted: usize,
    /// How many IDs were returned.
    pub acknowledged: usize,
    /// Each duplicated ID and its count, in ascending order of ID.
    pub duplicated: Vec<(JsonValue, usize)>,
    /// The smallest and largest ID, if there were any.
    pub range: Option<(JsonValue, JsonValue)>,
}

fn check(history: &History) -> UniqueIdsResults {
    let events = history.events().iter();
    let generated = events.filter(|event| (event.kind, event.f) == (Kind::Ok, "generate"));
    let ids: Vec<JsonValue> = generated.filter_map(|event| event.value.json()).collect();
    let mut sorted: Vec<_> = ids.iter().map(|id| (JsonKey::from(id), id)).collect();
    // Equal IDs may be spelled differently. The sort is stable, so the report shows the first spelling returned.
    sorted.sort_by(|(one, _), (other, _)| one.cmp(other));
    let frequencies =
        || sorted.chunk_by(|one, other| one.0 == other.0).map(|equal| (equal[0].1, equal.len()));
    let ends = frequencies().next().zip(frequencies().next_back());
    let range = ends.map(|((least, _), (greatest, _))| (least.clone(), greatest.clone()));
    let repeated = frequencies().filter(|(_, count)| *count > 1);
    let duplicated: Vec<_> = repeated.map(|(id, count)| (id.clone(), count)).collect();
    UniqueIdsResults {
        verdict: Verdict::from_bool(duplicated.is_empty()),
        attempted: history.operations().len(),
        acknowledged: ids.len(),
        duplicated,
        range,
    }
}

/// `results.edn` lists at most this many duplicates, as in Jepsen. The most frequent duplicates are chosen.
const MAX_DUPLICATES: usize = 48;

impl WorkloadResults for UniqueIdsResults {
    fn verdict(&self) -> Verdict {
        self.verdict
    }

    fn findings(&self) -> Vec<Finding> {
        (!self.duplicated.is_empty()).then_some(Finding("duplicated-ids")).into_iter().collect()
    }

    fn to_edn(&self) -> Edn {
        let mut listed: Vec<_> = self.duplicated.iter().enumerate().collect();
        listed.sort_by_key(|(index, (_, count))| Reverse((*count, *index)));
        listed.truncate(MAX_DUPLICATES);
        listed.sort_by_key(|(index, _)| *index);
        let listed = listed.into_iter().map(|(_, (id, count))| (Edn::from(id), Edn::from(*count)));
        let range = match &self.range {
            Some((least, greatest)) => vec![Edn::from(least), Edn::from(greatest)],
            None => vec![Edn::Nil, Edn::Nil],
        };
        Edn::map([
            ("valid?", Edn::from(self.verdict)),
            ("attempted-count", Edn::from(self.attempted)),
            ("acknowledged-count", Edn::from(self.acknowledged)),
            ("duplicated-count", Edn::from(self.duplicated.len())),
            ("duplicated", Edn::Map(listed.collect())),
            ("range", Edn::Vector(range)),
        ])
    }

    fn success(&self, _stats: &StatsResults) -> String {
        match self.acknowledged {
            1 => "1 ID".to_owned(),
            ids => format!("{ids} IDs, all unique"),
        }
    }

    fn failure(&self) -> Option<String> {
        let duplicated = self.duplicated.len();
        let were = if duplicated == 1 { "was" } else { "were" };
        let ids = counted(duplicated, "ID");
        (duplicated > 0).then(|| format!("{ids} {were} returned more than once"))
    }

    fn tiles(&self) -> Vec<Tile> {
        let words = format!("{} duplicated", self.duplicated.len());
        vec![Tile { label: "IDs", number: self.acknowledged.to_string(), words }]
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let (requests, acknowledged) = (counted(self.attempted, "request"), self.acknowledged);
        let duplicated = match self.duplicated.len() {
            0 => "all unique".to_owned(),
            count => format!("{} returned more than once", counted(count, "ID")),
        };
        let mut rows = vec![("IDs", format!("{acknowledged} from {requests}, {duplicated}"))];
        if !self.duplicated.is_empty() {
            let times = self.duplicated.iter();
            let times =
                times.map(|(id, count)| format!("{} ({})", shown(id), counted(*count, "time")));
            rows.push(("", listed(times)));
        }
        rows.extend(self.range_in_words().map(|range| ("", range)));
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let duplicates: Vec<DuplicatedId> = explain(nodes, history, &self.duplicated);
        let range = self.range.iter().flat_map(|(least, greatest)| [least, greatest]);
        let is_rounded = look_rounded(self.duplicated.iter().map(|(id, _)| id).chain(range));
        let reasons = duplicates.into_iter().map(|duplicate| {
            let cause = (is_rounded && is_large(&duplicate.id))
                .then(|| format!("the IDs {LOOK_ROUNDED}: send them as strings"));
            Explained::new(duplicate, cause)
        });
        Ok(Explanation::new(reasons, [("duplicated id", self.duplicated.len())]))
    }
}

impl UniqueIdsResults {
    /// Describes the smallest and the largest ID. Numbers are presented as a range. Other IDs are presented as
    /// examples, because their order would surprise the user: `"n0-999"` sorts after `"n0-1333"`.
    fn range_in_words(&self) -> Option<String> {
        let (least, greatest) = self.range.as_ref()?;
        let is_number = |id| matches!(JsonKey::from(id), JsonKey::Number(_));
        let [first, last] = [least, greatest].map(shown);
        Some(if least == greatest {
            format!("only {first}")
        } else if is_number(least) && is_number(greatest) {
            format!("from {first} to {last}")
        } else {
            format!("such as {first} and {last}")
        })
    }
}

/// Formats an ID. A long ID is shortened in the middle, because IDs often differ only in a counter at the end.
fn shown(id: impl ToString) -> String {
    let id = id.to_string();
    match id.chars().count() {
        ..ID => cut(id, ID),
        length => {
            let (skipped, _) = prefix(&id, length + 1 - ID / 2);
            cut(&id, ID / 2) + &cut(&id[skipped.len()..], ID)
        }
    }
}

/// An ID that was returned more than once.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DuplicatedId {
    /// The ID.
    pub id: JsonValue,
    /// How often the ID was returned.
    pub count: usize,
    /// The replies that returned the ID, in order. Only the first four and the last four are kept.
    pub issues: Vec<Issued>,
}

/// One reply that returned an ID.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Issued {
    /// When the reply arrived.
    pub at: Time,
    /// The node that replied.
    pub node: String,
    /// The client process that requested the ID.
    pub process: u64,
    /// The node's latest outage since the previous reply with this ID. A kill takes priority over a pause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
    /// Set if the node's IDs started over after `outage`, which suggests that the node lost its counter on restart.
    /// The value is the node's first ID, as JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_again: Option<String>,
}

/// Finds the replies that returned each of the first [`MAX_EXPLAINED`] IDs. `duplicated` must be sorted by ID.
fn explain(
    nodes: &NodeNames,
    history: &History,
    duplicated: &[(JsonValue, usize)],
) -> Vec<DuplicatedId> {
    let first = &duplicated[..duplicated.len().min(MAX_EXPLAINED)];
    let keys: Vec<JsonKey> = first.iter().map(|(id, _)| JsonKey::from(id)).collect();
    let mut issues = vec![vec![]; first.len()];
    let mut by_node: Vec<Vec<&Event>> = vec![vec![]; nodes.count()];
    // Skip the operations if there are no duplicates, as in most runs.
    let operations = history.pairs().filter(|_| !first.is_empty());
    for (operation, invocation, completion) in operations {
        let Some(event) = completion.filter(|event| event.kind == Kind::Ok) else { continue };
        let ("generate", Some(id), Process::Client(process)) =
            (invocation.f, event.value.json(), event.process)
        else {
            continue;
        };
        by_node[operation.node].push(event);
        if let Ok(index) = keys.binary_search(&JsonKey::from(&id)) {
            keep_ends(&mut issues[index], (event.time, operation.node, process));
        }
    }
    by_node.iter_mut().for_each(|given| given.sort_by_key(|event| event.index));
    let outages = outages(history);
    let issue = |before: &mut Option<Time>, (at, node, process): (Time, usize, u64)| {
        let outage = before.replace(at).and_then(|before| {
            let of_node = outages.iter().filter(|outage| outage.node == nodes[node]);
            let between = of_node.filter(|outage| outage.meets(before, at) && outage.from < at);
            between.max_by_key(|outage| outage.kind.loses_memory()).cloned()
        });
        let began_again = outage.as_ref().and_then(|outage| began_again(&by_node[node], outage));
        Some(Issued { at, node: nodes[node].to_owned(), process, outage, began_again })
    };
    let explain = |((id, count), issues): (&(JsonValue, usize), Vec<_>)| DuplicatedId {
        id: id.clone(),
        count: *count,
        issues: issues.into_iter().scan(None, issue).collect(),
    };
    first.iter().zip(issues).map(explain).collect()
}

/// Computes `Issued::began_again`. `given` holds all of the node's successful replies, in order.
fn began_again(given: &[&Event], outage: &Outage) -> Option<String> {
    let (before, after) = given.split_at(given.partition_point(|event| event.time <= outage.from));
    let first = &before.first()?.value;
    (outage.kind.loses_memory() && *first == after.first()?.value).then(|| first.to_string())
}

impl Reason for DuplicatedId {
    fn noun(&self) -> &'static str {
        "duplicated id"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let DuplicatedId { id, count, issues } = self;
        let first = issues.first().map_or(Time::ZERO, |issue| issue.at);
        let heading = format!("ID {} was returned {count} times", shown(id));
        let mut paragraph = Paragraph::new(heading, first);
        // Each outage adds up to two lines, so show fewer replies if there are many outages.
        let outages = issues.iter().filter(|issue| issue.outage.is_some()).count();
        let ends = if outages > 2 { ENDS / 2 } else { ENDS };
        let (start, rest) = issues.split_at(ends.min(issues.len()));
        let end = &rest[rest.len().saturating_sub(ends)..];
        let omitted = count.saturating_sub(start.len() + end.len());
        for (index, issue) in start.iter().chain(end).enumerate() {
            if index == ends && omitted > 0 {
                paragraph.line(counted(omitted, "more time"));
            }
            let Issued { at, node, outage, began_again, .. } = issue;
            paragraph.lines.extend(outage.iter().map(Outage::in_words));
            if let Some(first) = began_again {
                paragraph.line(format!("{node} then started again from {}", shown(first)));
            }
            paragraph.line(format!("{node} returned it at {at}"));
        }
        paragraph
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        vec![]
    }

    fn described_outages(&self) -> Vec<(String, Time)> {
        self.issues.iter().filter_map(|issue| Some(issue.outage.as_ref()?.start())).collect()
    }

    fn focus(&self) -> Focus {
        let words = format!("who returned ID {}", shown(&self.id));
        let issues = self.issues.iter().map(|issue| (issue.node.clone(), issue.at));
        Focus { words, messages: FocusMessages::Replies(self.id.clone(), issues.collect()) }
    }
}
