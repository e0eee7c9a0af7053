//! Shortens a *story*, the list of a run's events, by merging repeated messages. This is called *folding*.
//!
//! An *exchange* is a message together with its reply, if there is one. An exchange is a repeat if it matches the
//! previous exchange of the same type on the same link. Repeats are counted instead of shown. If a node sends the same
//! message to several nodes, the copies are shown as one event:
//!
//! ```text
//! 0.450 s  n0 -> n1, n2 heartbeat term:1
//!            from n1: heartbeat_ok term:1 (11 more times until 1.550 s)
//!            to n2: dropped by partition (11 more times until 1.550 s)
//! 1.600 s  n0 -> n1, n2 heartbeat, as at 0.450 s (4 more times until 2.000 s)
//! ```
//!
//! This module doesn't know any protocol. It relies only on `type`, `msg_id` and `in_reply_to`.

use std::collections::BTreeSet;
use std::time::Duration;

use world::compact::{CollectCompact, IndexMap};
use world::endpoint::Endpoint;
use world::record::journal::Fate;
use world::record::queues::describe_wait;
use world::time::Time;

use super::calls::{self, CallFilter};
use super::fold::{FoldRules, Repeats};
use super::line::{Line, Rank, is_later};
use super::messages::{body, content, quoter};
use super::quote::{Quoter, unquoted};
use crate::report::handling::field;
use crate::report::message_window::{Message, MessageWindow};

/// A message that takes longer than this is shown with its arrival time.
const SLOW: Duration = Duration::from_millis(20);

/// A message counts as delayed if it takes more than this many times the median latency. It must also take longer than
/// `SLOW`. A delayed message is never folded into a message that was on time.
const DELAYED: u32 = 4;

/// How many exchanges at the end are always shown, because they reveal what a stuck node is waiting for.
const LAST_EXCHANGES: usize = 2;

/// A message, its reply, and the later exchanges that repeat them.
struct Exchange<'a> {
    request: &'a Message,
    reply: Option<&'a Message>,
    repeats: Repeats,
}

impl<'a> Exchange<'a> {
    fn messages(&self) -> impl Iterator<Item = &'a Message> + use<'a> {
        [self.request].into_iter().chain(self.reply)
    }
}

/// The story's lines for `messages`, which must be between servers and in the order of sending. Also returns how many
/// service calls the `filter` omitted.
pub fn lines(
    messages: &[&Message],
    window: &MessageWindow,
    rules: &FoldRules,
    filter: Option<&CallFilter>,
) -> (Vec<Line>, usize) {
    let mut exchanges = fold(pair(messages), rules);
    let is_omitted = |exchange: &mut Exchange| {
        filter.is_some_and(|filter| !filter.shows(exchange.request, exchange.reply))
    };
    let earlier = ..exchanges.len().saturating_sub(LAST_EXCHANGES);
    let omitted =
        exchanges.extract_if(earlier, is_omitted).map(|call| 1 + call.repeats.count).sum();
    let quoter = quoter(exchanges.iter().flat_map(Exchange::messages));
    let is_copy = |one: &Exchange, other: &Exchange| {
        let (one, other) = (one.request, other.request);
        (one.src, one.duplicate) == (other.src, other.duplicate)
            && !is_later(other.sent, one.sent)
            && full_content(one) == full_content(other)
    };
    let mut first_seen = IndexMap::default();
    let events = exchanges.chunk_by(is_copy);
    (events.map(|copies| line(copies, window, &quoter, &mut first_seen)).collect(), omitted)
}

/// The `messages` that are relevant, and the replies to them. Otherwise, a request would seem to have got no reply.
pub fn with_replies<'a>(
    messages: &[&'a Message],
    is_relevant: impl Fn(&Message) -> bool,
) -> Vec<&'a Message> {
    let exchanges = pair(messages).into_iter().filter(|exchange| is_relevant(exchange.request));
    let replies: BTreeSet<u64> =
        exchanges.filter_map(|exchange| Some(exchange.reply?.id)).collect_compact();
    let is_reply = |message: &Message| !message.duplicate && replies.contains(&message.id);
    messages.iter().copied().filter(|message| is_relevant(message) || is_reply(message)).collect()
}

/// Pairs each delivered request with its reply. Any other message is an exchange by itself.
fn pair<'a>(messages: &[&'a Message]) -> Vec<Exchange<'a>> {
    let mut exchanges: Vec<Exchange> = vec![];
    // Keyed by sender, receiver and `msg_id`. A request that the network duplicated has two entries.
    let mut unanswered: IndexMap<_, Vec<usize>> = IndexMap::default();
    for &message in messages {
        let answered =
            field(message, "in_reply_to").filter(|_| !message.duplicate).and_then(|id| {
                let copies = unanswered.get_mut(&(message.dest, message.src, id))?;
                let first = (0..copies.len())
                    .min_by_key(|&copy| exchanges[copies[copy]].request.delivered())?;
                Some(copies.remove(first))
            });
        if let Some(index) = answered {
            exchanges[index].reply = Some(message);
            continue;
        }
        if let (Some(id), Some(_)) = (field(message, "msg_id"), message.delivered()) {
            let copies = unanswered.entry((message.src, message.dest, id)).or_default();
            // A restarted node may reuse a `msg_id` for a different request. If the old request has already arrived,
            // assume that it will never get a reply.
            if let Some(old) = copies.last().map(|&copy| exchanges[copy].request)
                && old.delivered() <= Some(message.sent)
                && full_content(old) != full_content(message)
            {
                copies.clear();
            }
            copies.push(exchanges.len());
        }
        exchanges.push(Exchange { request: message, reply: None, repeats: Repeats::default() });
    }
    exchanges
}

/// Folds each repeat into the previous exchange of the same type on the same link. Calls to a service are folded
/// separately for each key, because a node may poll several keys in turn.
fn fold<'a>(exchanges: Vec<Exchange<'a>>, rules: &FoldRules) -> Vec<Exchange<'a>> {
    let overtaken = overtaken(&exchanges);
    let latency = |message: &Message| Some(message.delivered()?.since(message.sent));
    let mut latencies: Vec<Duration> =
        exchanges.iter().flat_map(Exchange::messages).filter_map(latency).collect();
    latencies.sort();
    let usual =
        latencies.get(latencies.len() / 2).map_or(SLOW, |median| SLOW.max(*median * DELAYED));
    let describe = |message: &Message| {
        let delay = (latency(message) > Some(usual)).then_some("delayed");
        format!("{} {}", full_content(message), loss(message).or(delay).unwrap_or_default())
    };
    let folded = rules.fold(exchanges, |exchange| {
        let request = exchange.request;
        let link = (request.src, request.dest, field(request, "type"), request.duplicate);
        let text = exchange.messages().map(describe).collect::<Vec<_>>().join(" ");
        ((link, calls::key(request), overtaken.get(&request.id).copied()), request.sent, text)
    });
    folded.into_iter().map(|(exchange, repeats)| Exchange { repeats, ..exchange }).collect()
}

/// The IDs of the overtaken requests. A request is overtaken if a later request with different content arrives first on
/// the same link. An overtaken request may be stale, so it is never folded.
fn overtaken(exchanges: &[Exchange]) -> BTreeSet<u64> {
    let mut arrivals: Vec<&Message> = exchanges.iter().map(|exchange| exchange.request).collect();
    arrivals.retain(|request| request.delivered().is_some());
    arrivals.sort_by_key(|request| request.delivered());
    let mut newest: IndexMap<(Endpoint, Endpoint), &Message> = IndexMap::default();
    let mut overtaken = BTreeSet::new();
    for request in arrivals {
        let newest = newest.entry((request.src, request.dest)).or_insert(request);
        if newest.id <= request.id {
            *newest = request;
        } else if full_content(newest) != full_content(request) {
            overtaken.insert(request.id);
        }
    }
    overtaken
}

/// Describes the copies of one message as one event. Receivers with the same outcome are listed together.
/// An event that has occurred before may be shortened to a reference, such as `as at 0.450 s`.
fn line(
    copies: &[Exchange],
    window: &MessageWindow,
    quoter: &Quoter,
    first_seen: &mut IndexMap<Vec<String>, Time>,
) -> Line {
    let (first, nodes) = (copies[0].request, &window.info.nodes);
    let name = |exchange: &Exchange| nodes.of_endpoint(exchange.request.dest).to_string();
    let mut outcomes: Vec<(Vec<String>, Delivery)> = vec![];
    for exchange in copies {
        let outcome = Delivery::of(exchange, window, quoter);
        match outcomes.iter_mut().find(|(_, other)| *other == outcome) {
            Some((names, _)) => names.push(name(exchange)),
            None => outcomes.push((vec![name(exchange)], outcome)),
        }
    }
    let receivers = copies.iter().map(name).collect::<Vec<_>>().join(", ");
    let route = format!("{} -> {receivers}", nodes.of_endpoint(first.src));
    let (body, duplicate) = (body(first, quoter), if first.duplicate { ", duplicate" } else { "" });
    let text = format!("{route} {body}{duplicate}");
    let rows = |with_repeats: bool| -> Vec<String> {
        let rows =
            outcomes.iter().map(|(names, outcome)| outcome.rows(&names.join(", "), with_repeats));
        rows.flatten().collect()
    };
    let contents = copies.iter().flat_map(Exchange::messages).map(full_content);
    let event = contents.chain([text.clone()]).chain(rows(false)).collect();
    let earlier = *first_seen.entry(event).or_insert(first.sent);
    let repeats = &outcomes[0].1.repeats;
    let has_same_repeats = outcomes.iter().all(|(_, outcome)| outcome.repeats == *repeats);
    let line = |text| Line::new(first.sent, Rank::Message(first.id), text);
    match &outcomes[..] {
        [(_, Delivery { request: None, reply: None, .. })] => line(text + repeats),
        [(_, Delivery { request: Some(mishap), reply: None, .. })] => {
            line(format!("{text}, {mishap}{repeats}"))
        }
        _ if is_later(first.sent, earlier) && has_same_repeats => {
            let kind = body.split(' ').next().unwrap_or_default();
            let key = calls::key(first).map(|key| format!(" key:{}", unquoted(&quoter.quote(key))));
            let key = key.unwrap_or_default();
            line(format!("{route} {kind}{key}, as at {earlier}{repeats}"))
        }
        _ => Line { details: rows(true), ..line(text) },
    }
}

#[derive(PartialEq)]
struct Delivery {
    /// What went wrong with the request. `None` if it arrived on time.
    request: Option<String>,
    reply: Option<String>,
    repeats: String,
}

impl Delivery {
    fn of(
        Exchange { request, reply, repeats }: &Exchange,
        window: &MessageWindow,
        quoter: &Quoter,
    ) -> Delivery {
        let reply = reply.map(|reply| {
            let is_late =
                request.delivered().is_some_and(|arrival| reply.sent.since(arrival) > SLOW);
            let mut parts = vec![body(reply, quoter)];
            parts.extend(is_late.then(|| format!("sent at {}", reply.sent)));
            parts.extend(mishap(reply, window));
            parts.join(", ")
        });
        Delivery { request: mishap(request, window), reply, repeats: repeats.in_words() }
    }

    /// Formats rows such as `to n1: arrives at 1.200 s` or `from n1: vote_ok granted:true, dropped by partition`.
    fn rows(&self, receivers: &str, with_repeats: bool) -> Vec<String> {
        let Delivery { request, reply, repeats } = self;
        let repeats = if with_repeats { repeats.as_str() } else { "" };
        let Some(reply) = reply else {
            let fate = request.as_deref().unwrap_or("delivered");
            return vec![format!("to {receivers}: {fate}{repeats}")];
        };
        let request = request.iter().map(|mishap| format!("to {receivers}: {mishap}"));
        request.chain([format!("from {receivers}: {reply}{repeats}")]).collect()
    }
}

/// Describes a message's delay or loss. Returns `None` if the message arrived on time.
fn mishap(message: &Message, window: &MessageWindow) -> Option<String> {
    match (message.fate, message.queued) {
        (Fate::Delivered { at }, _) if at.since(message.sent) <= SLOW => None,
        (Fate::Delivered { .. } | Fate::UnderWay, Some(queued)) => {
            let receiver = window.info.nodes.of_endpoint(message.dest);
            Some(format!("waits {}", describe_wait(&receiver, queued, message.fate)))
        }
        (Fate::Delivered { at }, None) => Some(format!("arrives at {at}")),
        _ => loss(message).map(str::to_owned),
    }
}

fn loss(message: &Message) -> Option<&'static str> {
    match message.fate {
        Fate::Delivered { .. } => None,
        Fate::Dropped { .. } => Some("dropped by partition"),
        Fate::Lost { .. } => Some("lost by network"),
        Fate::Missed { .. } => Some("dropped, receiver is down"),
        Fate::UnderWay => Some("still in flight at the end"),
    }
}

fn full_content(message: &Message) -> String {
    content(message, unquoted)
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;

    use super::*;

    #[test]
    fn a_relevant_request_keeps_its_reply() {
        let message = |id, [src, dest]: [usize; 2], body: &str| Message {
            id,
            src: Endpoint::Node(src),
            dest: Endpoint::Node(dest),
            sent: Time::ZERO,
            fate: Fate::Delivered { at: Time::ZERO },
            duplicate: false,
            queued: None,
            body: RawValue::from_string(body.to_owned()).unwrap(),
        };
        let messages = [
            message(0, [0, 1], r#"{"msg_id":1}"#),
            message(1, [0, 2], r#"{"msg_id":2}"#),
            message(2, [1, 0], r#"{"in_reply_to":1}"#),
            message(3, [2, 0], r#"{"in_reply_to":2}"#),
        ];
        let kept = with_replies(&messages.each_ref(), |message| message.id == 1);
        assert_eq!(kept.iter().map(|message| message.id).collect::<Vec<_>>(), [1, 3]);
    }
}
