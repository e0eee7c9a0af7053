//! Tracks a counter that is stored in a key-value service: each key's values, who wrote them, and what each node saw.
//! The "reader" is the node that returned a wrong sum.

use std::collections::{BTreeMap, BTreeSet};
use std::iter;

use super::adds::{Add, Adds};
use super::clue::Clue;
use super::ledger::{self, Account};
use crate::compact::{CollectCompact, IndexMap};
use crate::json::value::JsonValue;
use crate::text::{ID, cut};
use crate::time::Time;
use crate::workload::causes::duplicated_cas::DuplicatedCas;
use crate::workload::causes::service_requests::{Done, ServiceKey, ServiceRequest};
use crate::workload::counter::check::WrongSum;

/// The history of every key in every service.
#[derive(Default)]
pub struct Keys {
    keys: BTreeMap<ServiceKey, CountedKey>,
    /// The values that each node saw, by key.
    known: BTreeMap<String, BTreeMap<ServiceKey, Vec<KnownNumber>>>,
    /// The keys that some node tried to read or `cas`, successfully or not.
    requested: BTreeSet<ServiceKey>,
    /// Each node's writes, in order.
    changes: BTreeMap<String, Vec<KeyChange>>,
    /// The service and the time of each rejected `cas`, by node.
    rejections: IndexMap<String, Vec<(String, Time)>>,
}

#[derive(Debug, Clone)]
struct HeldNumber {
    /// `None` if the value was not a number, or if the messages don't show it.
    value: Option<i64>,
    by: String,
    since: Time,
}

#[derive(Default)]
struct CountedKey {
    held: Vec<HeldNumber>,
    past: BTreeSet<i64>,
}

/// A value that a node read from a key or wrote to it.
#[derive(Debug, Clone, Copy)]
struct KnownNumber {
    /// `None` if the value was not a number.
    value: Option<i64>,
    sent: Time,
    at: Time,
    replied: Time,
    wrote: bool,
}

struct KeyChange {
    key: ServiceKey,
    sent: Time,
    at: Time,
    wrote: Option<i64>,
    /// The previous value, or `None` if the key did not exist.
    before: Option<HeldNumber>,
    /// Whether this was a plain `write` rather than a `cas`.
    is_blind: bool,
}

/// A write that set a key back: to zero, or to a lower value although no client subtracted.
pub struct Reset<'a> {
    pub node: &'a str,
    pub at: Time,
    /// The previous value minus the written value.
    pub lost: i64,
    pub sentence: String,
}

impl Reset<'_> {
    /// Whether an add in progress at the node asked for exactly this change.
    pub fn was_requested(&self, adds: &Adds) -> bool {
        let mut adds = adds.get(self.node).into_iter().flatten();
        adds.any(|add| add.is_open(self.at, self.at) && -add.delta == self.lost)
    }
}

/// The values that a node had seen when it answered a read.
pub struct ReaderView<'a> {
    keys: Vec<(&'a ServiceKey, KnownNumber, i64)>,
    answered: Time,
}

/// The position of the first reply that arrived, by the ID of its request. If the network duplicates a request, the
/// replies may differ, and the node uses the first.
fn first_replies(requests: &[ServiceRequest]) -> BTreeMap<u64, usize> {
    let mut positions = BTreeMap::new();
    for request in requests.iter().filter(|request| request.replied.is_some()) {
        let first = positions.entry(request.id).or_insert(usize::MAX);
        *first = request.reply_position.min(*first);
    }
    positions
}

impl Keys {
    /// Replays the requests to services, in order.
    pub fn follow(requests: Vec<ServiceRequest>) -> Keys {
        let mut keys = Keys::default();
        let first_replies = first_replies(&requests);
        for request in requests {
            let is_first_reply = first_replies.get(&request.id) == Some(&request.reply_position);
            let ServiceRequest { node, key, is_write, sent, at, replied, done, value, .. } =
                request;
            let replied = replied.filter(|_| is_first_reply);
            if !is_write {
                keys.requested.insert(key.clone());
            }
            // A key that does not exist counts as zero.
            let value = value.as_ref().map_or(Some(0), JsonValue::parse);
            let wrote = matches!(done, Done::Wrote | Done::Swapped);
            if let Some(replied) = replied.filter(|_| wrote || done == Done::Read) {
                let of_node = keys.known.entry(node.clone()).or_default();
                let known = KnownNumber { value, sent, at, replied, wrote };
                of_node.entry(key.clone()).or_default().push(known);
            }
            if done == Done::Rejected {
                keys.rejections.entry(node).or_default().push((key.0, at));
            } else if wrote {
                let is_blind = done == Done::Wrote;
                let counted = keys.keys.entry(key.clone()).or_default();
                let before = counted.write(&key.0, &node, at, value, is_blind);
                let change = KeyChange { key, sent, at, wrote: value, before, is_blind };
                keys.changes.entry(node).or_default().push(change);
            }
        }
        keys
    }

    /// The values that the reader added up: the *fresh* ones, which it read while handling the client's request. If there
    /// are none, it is the last value that the reader saw in each key.
    ///
    /// Returns `None` if there are no values, or if one is not a number. So it does if a key has several fresh values,
    /// because the messages don't show which of them was for this client.
    pub fn view(&self, wrong: &WrongSum) -> Option<ReaderView<'_>> {
        let (invoked, answered) = (wrong.invocation.time, wrong.completion.time);
        let is_fresh = |known: &KnownNumber| !known.wrote && known.sent >= invoked;
        let mut seen = vec![];
        for (key, values) in self.known.get(&wrong.node)? {
            let values = values.iter().copied().filter(|known| known.replied <= answered);
            // A read that timed out may be answered after its retry, so go by the time of the request.
            let Some(last) = values.clone().max_by_key(|known| known.sent) else { continue };
            seen.push((key, last, values.filter(is_fresh)));
        }
        let any_fresh = seen.iter().any(|(_, last, _)| is_fresh(last));
        seen.retain(|(_, last, _)| !any_fresh || is_fresh(last));

        let mut keys = vec![];
        for (key, last, mut fresh) in seen {
            if fresh.any(|known| known.value != last.value) {
                return None;
            }
            keys.push((key, last, last.value?));
        }
        (!keys.is_empty()).then_some(ReaderView { keys, answered })
    }

    pub fn stale(&self, view: &ReaderView) -> Vec<Clue> {
        let stale = view.keys.iter().filter_map(|(key, known, value)| {
            let held = self.keys.get(key)?.at(view.answered)?;
            let newest = held.value.filter(|newest| newest != value)?;
            Some(Clue::Stale {
                service: key.0.clone(),
                key: key.1.to_string(),
                value: *value,
                at: known.at,
                wrote: known.wrote,
                newest,
                since: held.since,
            })
        });
        stale.collect()
    }

    /// The keys that nodes write only to make their reads fresh. If the keys in `view` change only by `cas`, we assume
    /// that nodes store every add with `cas`. So a key that is only ever written holds no adds.
    fn sync_keys(&self, view: &ReaderView) -> BTreeSet<&ServiceKey> {
        let changes =
            || self.changes.values().flatten().filter(|change| view.contains(&change.key));
        if changes().next().is_none() || changes().any(|change| change.is_blind) {
            return BTreeSet::new();
        }
        self.keys.keys().filter(|key| !self.requested.contains(key)).collect_compact()
    }

    /// Finds clues to why the keys in `view` don't hold the total that clients added.
    pub fn miscounted(&self, view: &ReaderView, adds: &Adds) -> Vec<Clue> {
        let keys: BTreeSet<&ServiceKey> = view.keys.iter().map(|(key, ..)| *key).collect_compact();
        let services: BTreeSet<&str> = keys.iter().map(|key| &*key.0).collect_compact();
        let Some(service) = services.first().filter(|_| services.len() == 1) else { return vec![] };
        let names: BTreeSet<&str> =
            adds.keys().copied().chain(self.changes.keys().map(String::as_str)).collect_compact();
        let sync_keys = self.sync_keys(view);
        let accounts = names.into_iter().map(|node| {
            let changes = self.changes.get(node).map_or(&[][..], Vec::as_slice);
            let adds = adds.get(node).map_or(&[][..], Vec::as_slice);
            // If a key is not in the reader's view, we can't tell whether the key is part of the sum.
            let is_seen =
                |change: &KeyChange| keys.contains(&change.key) || change.key.0 != *service;
            let stored = changes.iter().filter(|change| !sync_keys.contains(&change.key));
            let mut added = stored.map(|change| change.difference().filter(|_| is_seen(change)));
            let added = added.try_fold(0_i64, |sum, change| sum.checked_add(change?));
            let of_keys = changes.iter().filter(|change| keys.contains(&change.key));
            // Changes and adds are both sorted by time, so one pass finds the adds in progress.
            let (mut later, mut open) = (adds.iter().copied().peekable(), vec![]);
            let overwritten = of_keys.filter_map(|change| {
                open.extend(iter::from_fn(|| later.next_if(|add| add.invoked <= change.at)));
                open.retain(|add| add.is_open(change.at, change.at));
                self.overwritten(node, change, &open)
            });
            let unstored = self.unstored(node, service, changes, adds);
            Account { node, adds, added, losses: overwritten.collect(), reasons: vec![unstored] }
        });
        ledger::balance(service, accounts.collect())
    }

    /// The resets of the keys in `view`, in order.
    pub fn resets(&self, view: &ReaderView, only_grows: bool) -> Vec<Reset<'_>> {
        let all = self.changes.iter().flat_map(|(node, all)| iter::repeat(node).zip(all));
        let seen =
            all.filter(|(_, change)| view.contains(&change.key) && change.at <= view.answered);
        let resets = seen.filter_map(|(node, change)| {
            let KeyChange { key: (service, key), at, wrote, before, is_blind, .. } = change;
            let HeldNumber { value, by, since } = before.as_ref()?;
            let (value, wrote) = value.zip(*wrote)?;
            let lost = value.checked_sub(wrote).filter(|lost| *lost != 0)?;
            (only_grows && lost > 0 || *is_blind && wrote == 0).then(|| {
                let key = cut(key.to_string(), ID);
                let sentence = format!(
                    "{node} wrote {wrote} to {key} in {service} at {at}, overwriting the {value} that {by} had \
                     written at {since}"
                );
                Reset { node, at: *at, lost, sentence }
            })
        });
        let mut resets: Vec<_> = resets.collect();
        resets.sort_by_key(|reset| reset.at);
        resets
    }

    /// Whether the node retried a `cas` that had already taken effect, and so added `delta` twice for a single add.
    pub fn was_retried(&self, cas: &DuplicatedCas, delta: i64, adds: &Adds) -> bool {
        let changes = self.changes.get(&cas.node).into_iter().flatten();
        let mut later =
            changes.filter(|change| change.key == cas.key && change.sent >= cas.rejected);
        later.find(|change| change.difference() == Some(delta)).is_some_and(|retry| {
            let mut adds = adds.get(cas.node.as_str()).into_iter().flatten();
            adds.any(|add| {
                add.delta == delta && add.invoked <= cas.sent && add.acknowledged >= Some(retry.at)
            })
        })
    }

    /// Returns a clue if `node` based this write on a stale read, and overwrote a newer value.
    fn overwritten(&self, node: &str, change: &KeyChange, adds: &[Add]) -> Option<Clue> {
        let KeyChange { key, sent, at, wrote, before, is_blind: true } = change else {
            return None;
        };
        let (HeldNumber { value, by, since }, wrote) = (before.as_ref()?, (*wrote)?);
        let value = (*value)?;
        let open = || adds.iter().filter(|add| add.is_open(*sent, *at));
        // Suppose that this write replaced 5 with 7 while an add of 2 was in progress. The node probably computed
        // 5 + 2, so nothing was lost. Such an add is a *rival* explanation that needs no bug, so we report nothing.
        //
        // There is one exception. If there is only one rival, and this node wrote the 5 after that rival started, the 5
        // may already include the rival's 2. In that case, keep looking.
        let mut on_top = open().filter(|add| value.checked_add(add.delta) == Some(wrote));
        let (rival, has_more) = (on_top.next(), on_top.next().is_some());
        if has_more || rival.is_some_and(|add| by != node || add.invoked > *since) {
            return None;
        }
        let (known, first) = (self.known.get(node)?.get(key)?, open().next()?.invoked);
        let known = known[..known.partition_point(|known| known.at <= *sent)].iter().rev();
        let known = known.take_while(|known| known.at >= first);
        let mut read = known.filter(|known| !known.wrote && known.replied <= *sent);
        let (read, read_at) = read.find_map(|known| {
            let read = known.value.filter(|read| *read != value)?;
            let is_based_on_it =
                |add: &Add| add.invoked <= known.sent && read.checked_add(add.delta) == Some(wrote);
            open().any(is_based_on_it).then_some((read, known.sent))
        })?;
        // A rival is ruled out only if the overwritten value already included it. For example, an add of 1 and an add
        // of 2 both read 0. The first writes 1, and the second then writes 2. That looks like 1 + 1, but it is 0 + 2.
        if rival.is_some_and(|add| read.checked_add(add.delta) != Some(value)) {
            return None;
        }
        Some(Clue::Overwritten {
            node: node.to_owned(),
            service: key.0.clone(),
            read,
            read_at,
            wrote,
            at: *at,
            value,
            by: by.clone(),
            by_at: *since,
        })
    }

    /// A clue for each add that `node` acknowledged without writing anything to the service.
    fn unstored(
        &self,
        node: &str,
        service: &str,
        changes: &[KeyChange],
        adds: &[Add],
    ) -> Vec<Clue> {
        let changes: Vec<Time> =
            changes.iter().filter(|change| change.key.0 == service).map(|c| c.at).collect();
        let rejections = self.rejections.get(node).map_or(&[][..], Vec::as_slice);
        let unstored = adds.iter().filter(|add| add.delta != 0).filter_map(|add| {
            let (invoked, at) = (add.invoked, add.acknowledged?);
            let next = changes.partition_point(|change| *change < invoked);
            if changes.get(next).is_some_and(|change| *change <= at) {
                return None;
            }
            let refused = &rejections[..rejections.partition_point(|(_, refused)| *refused <= at)];
            let refused = refused.iter().rev().take_while(|(_, refused)| *refused >= invoked);
            let refused = refused.map(|(by, refused)| (by == service).then_some(*refused));
            Some(Clue::Unstored {
                node: node.to_owned(),
                service: service.to_owned(),
                delta: add.delta,
                asked: invoked,
                at,
                refused: refused.flatten().next(),
            })
        });
        unstored.collect()
    }
}

impl CountedKey {
    /// Records a write by `node`, and returns the previous value.
    fn write(
        &mut self,
        service: &str,
        node: &str,
        since: Time,
        wrote: Option<i64>,
        is_blind: bool,
    ) -> Option<HeldNumber> {
        let before = self.held.last().cloned();
        let is_same = before.as_ref().is_some_and(|held| wrote.is_some() && held.value == wrote);
        // If a write repeats an old value, seq-kv may order it in the past, where it changes nothing. We then can't
        // tell which value the key holds.
        let is_past = wrote.is_some_and(|wrote| !self.past.insert(wrote));
        let is_in_doubt = is_blind && is_past && !is_same && service == "seq-kv";
        if !is_same {
            let value = wrote.filter(|_| !is_in_doubt);
            self.held.push(HeldNumber { value, by: node.to_owned(), since });
        }
        before
    }

    fn at(&self, time: Time) -> Option<&HeldNumber> {
        self.held[..self.held.partition_point(|held| held.since <= time)].last()
    }
}

impl KeyChange {
    /// How much the write changed the key's value, if the messages show it.
    fn difference(&self) -> Option<i64> {
        let before = self.before.as_ref().map_or(Some(0), |held| held.value);
        self.wrote?.checked_sub(before?)
    }
}

impl ReaderView<'_> {
    /// Whether the reader's answer is based on `key`.
    pub fn contains(&self, key: &ServiceKey) -> bool {
        self.keys.iter().any(|(other, ..)| *other == key)
    }

    /// A clue if the sum that the reader returned differs from the sum that it had read.
    pub fn altered(&self, returned: i64) -> Option<Clue> {
        let read = self.keys.iter().try_fold(0_i64, |sum, (.., value)| sum.checked_add(*value))?;
        if read == returned || self.keys.iter().any(|(_, known, _)| known.wrote) {
            return None;
        }
        let at = self.keys.iter().map(|(_, known, _)| known.replied).max()?;
        let services: BTreeSet<&str> = self.keys.iter().map(|(key, ..)| &*key.0).collect_compact();
        let [service] = Vec::from_iter(services)[..] else { return None };
        Some(Clue::Altered { service: service.to_owned(), read, at, returned })
    }
}
