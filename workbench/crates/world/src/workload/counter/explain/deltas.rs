//! Explains a wrong sum in a counter whose nodes forward each `add` operation in a field called `delta`.
//! We compare the forwarded deltas with what the clients added. The *reader* is the node that returned the wrong sum.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::value::RawValue;

use super::adds::{Add, Adds};
use super::clue::Clue;
use super::ledger::Account;
use super::{adds, ledger};
use crate::compact::{CollectCompact, IndexMap};
use crate::json::fields::Fields;
use crate::names::NodeNames;
use crate::record::journal::Fate;
use crate::record::message::MessageRef;
use crate::time::Time;
use crate::workload::counter::check::{in_words, off_by};

/// The adds in the messages between nodes.
#[derive(Default)]
pub struct Deltas {
    /// The messages with a `delta` field, by receiver and sender.
    sent: BTreeMap<(String, String), Vec<SentDelta>>,
    /// The nodes that were sent data without a `delta` field. That data may contain adds that we can't recognise.
    got_other_messages: BTreeSet<String>,
    /// The send time of the last delivered message, by receiver and sender.
    last: IndexMap<(String, String), Time>,
}

struct SentDelta {
    delta: i64,
    sent: Time,
    fate: Fate,
    /// The message's payload apart from `delta`. A receiver could use it as an ID to detect duplicates.
    name: Option<String>,
}

impl Deltas {
    pub fn note(&mut self, message: MessageRef, nodes: &NodeNames) {
        let name = |end| nodes.of_endpoint(end).into_owned();
        let link = (name(message.dest), name(message.src));
        if message.delivered().is_some() {
            let last = self.last.entry(link.clone()).or_insert(message.sent);
            *last = message.sent.max(*last);
        }
        let Ok(body) = Fields::read(message.body.get()) else { return };
        let is_content = |name: &str| !["type", "msg_id", "in_reply_to", "delta"].contains(&name);
        let others = body.iter().filter(|(name, _)| is_content(name));
        let others: Vec<(&str, &RawValue)> = others.collect();
        match body.get("delta").and_then(|delta| delta.get().parse().ok()) {
            Some(delta) => {
                let name = (!others.is_empty()).then(|| format!("{others:?}"));
                let delta = SentDelta { delta, sent: message.sent, fate: message.fate, name };
                self.sent.entry(link).or_default().push(delta);
            }
            None if others.is_empty() || body.is("type", "error") => {}
            None => drop(self.got_other_messages.insert(link.0)),
        }
    }

    /// Explains why the deltas that `reader` received have the wrong total. `answered` is the time of its reply, so
    /// deltas that arrived later are excluded. Set `deduplicates` to assume that the reader ignores duplicate messages.
    pub fn miscounted(
        &self,
        reader: &str,
        answered: Time,
        adds: &Adds,
        deduplicates: bool,
    ) -> Vec<Clue> {
        let links = self.sent.iter().filter(|((to, _), _)| to == reader);
        let sent: BTreeMap<&str, &[SentDelta]> =
            links.map(|((_, from), sent)| (&**from, &**sent)).collect_compact();
        if sent.is_empty() || self.got_other_messages.contains(reader) {
            return vec![];
        }
        let arrived = |sent: &SentDelta| sent.arrived(answered);
        let all = sent.values().copied().flatten().filter(|sent| arrived(sent).is_some());
        let last = all.map(|sent| sent.sent).max();
        let nodes: BTreeSet<&str> = adds.keys().chain(sent.keys()).copied().collect_compact();
        let others = nodes.into_iter().filter(|node| *node != reader);
        let accounts = others.map(|node| {
            let adds = adds.get(node).map_or(&[][..], Vec::as_slice);
            let sent = sent.get(node).copied().unwrap_or_default();
            let received: Vec<(&SentDelta, Time)> =
                sent.iter().filter_map(|sent| Some((sent, arrived(sent)?))).collect();
            let added = total_received(sent, answered, deduplicates);
            let dropped = sent.iter().filter(|sent| arrived(sent).is_none() && sent.delta != 0);
            let dropped = dropped.map(|SentDelta { delta, sent, fate, .. }| Clue::Dropped {
                node: node.to_owned(),
                delta: *delta,
                sent: *sent,
                fate: *fate,
            });
            let (node_name, to) = (node.to_owned(), reader.to_owned());
            let unsent = adds.iter().filter(|add| add.delta != 0 && Some(add.invoked) > last);
            let unsent = unsent.filter_map(|add| {
                let (node, to, delta) = (node_name.clone(), to.clone(), add.delta);
                Some(Clue::Untold { node, to, delta, at: add.acknowledged? })
            });
            let reasons =
                vec![dropped.collect(), unsent.collect(), twice(node, reader, adds, &received)];
            Account { node, adds, added: Some(added), losses: vec![], reasons }
        });
        ledger::balance(reader, accounts.collect())
    }

    /// Totals the adds that `reader` got from clients and other nodes. Returns a clue if the reader returned a
    /// different sum. Returns `None` if the reader may also have received adds in a form that we don't recognise.
    pub fn disregarded(
        &self,
        reader: &str,
        answered: Time,
        returned: i64,
        adds: &Adds,
        deduplicates: bool,
    ) -> Option<Clue> {
        let received = self.sent.iter().filter(|((to, _), _)| to == reader);
        let received = received.map(|(_, sent)| total_received(sent, answered, deduplicates));
        let received = received.fold(0, i64::saturating_add);
        let own = adds::due(adds.get(reader).map_or(&[][..], Vec::as_slice));
        let off = i64::try_from(off_by(returned.checked_sub(received)?, &own)).ok()?;
        let is_known = !self.got_other_messages.contains(reader) && off != 0;
        let asked = in_words(&own);
        is_known.then_some(Clue::Disregarded { asked, told: received, returned, off })
    }

    /// Looks for a node whose messages stopped reaching `reader`, so that the reader missed that node's later adds.
    /// Returns a clue if there is exactly one node whose missed adds sum to `shortfall`.
    pub fn cut_off(&self, reader: &str, shortfall: i128, adds: &Adds) -> Option<Clue> {
        let others = adds.iter().filter(|(node, _)| **node != reader);
        let mut fitting = others.filter_map(|(node, adds)| {
            let last = self.last.get(&(reader.to_owned(), (*node).to_owned())).copied();
            let since = adds.iter().filter(|add| add.delta != 0 && Some(add.invoked) > last);
            let since = since.filter_map(|add| Some((add.delta, add.acknowledged?)));
            let at = since.clone().map(|(_, at)| at).min()?;
            let sum = since.map(|(delta, _)| delta).fold(0, i64::saturating_add);
            let node = (*node).to_owned();
            (i128::from(sum) == shortfall).then_some(Clue::CutOff { node, last, sum, at })
        });
        let first = fitting.next()?;
        fitting.next().is_none().then_some(first)
    }
}

impl SentDelta {
    fn arrived(&self, by: Time) -> Option<Time> {
        match self.fate {
            Fate::Delivered { at } if at <= by => Some(at),
            _ => None,
        }
    }
}

/// Sums the deltas that had arrived by the given time. If `deduplicates` is true, duplicate messages are skipped.
fn total_received(sent: &[SentDelta], by: Time, deduplicates: bool) -> i64 {
    let mut names = BTreeSet::new();
    let arrived = sent.iter().filter(|sent| sent.arrived(by).is_some());
    let new = arrived.filter(|sent| match &sent.name {
        Some(name) if deduplicates => names.insert(name),
        _ => true,
    });
    new.fold(0, |sum: i64, sent| sum.saturating_add(sent.delta))
}

/// Finds the deltas that `reader` received twice from `node`. Clients may add the same amount twice, so two equal
/// deltas aren't proof. The total received from `node` must also exceed the total that its clients had added.
fn twice(node: &str, reader: &str, adds: &[Add], received: &[(&SentDelta, Time)]) -> Vec<Clue> {
    let mut received = received.to_vec();
    received.sort_by_key(|(sent, at)| (sent.sent, *at));
    let mut later = adds.iter().peekable();
    let (mut due, mut sum, mut excess) = (0, 0, 0);
    let mut before: IndexMap<i64, Time> = IndexMap::default();
    let mut twice = vec![];
    for (SentDelta { delta, sent, .. }, at) in received {
        while let Some(add) = later.next_if(|add| add.invoked <= *sent) {
            due += i128::from(add.delta);
        }
        sum += i128::from(*delta);
        let first = before.insert(*delta, at);
        let now = (sum - due).max(0);
        if let Some(first) = first.filter(|_| now - excess == i128::from(*delta) && *delta > 0) {
            let (node, to) = (node.to_owned(), reader.to_owned());
            twice.push(Clue::ToldTwice { node, to, delta: *delta, at, first });
        }
        excess = now;
    }
    twice
}
