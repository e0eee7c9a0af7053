//! The workload `shards`: each key is a linearizable list, and only the owner of its shard serves it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::ErrorCode::{KeyAlreadyExists, PreconditionFailed, TemporarilyUnavailable};
use serde::{Deserialize, Serialize};
use workbench::custom::{Client, History, Operation, Outcome, Random, Violation, Workload};

const KEYS: usize = 4;
const SHARDS: usize = 2;

/// How long a client waits for a reply.
const TIMEOUT: Duration = Duration::from_millis(500);
/// The delay before an attempt that goes to a node for the second time.
const BACKOFF: Duration = Duration::from_millis(50);
const MAX_ATTEMPTS: usize = 20;

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Append { key: usize, value: u64, id: u64 },
    Get { key: usize },
    Move { shard: usize, to: String },
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    AppendOk,
    GetOk { values: Vec<u64> },
    MoveOk,
    Redirect { owner: String },
}

pub struct Shards;

impl Workload for Shards {
    const NAME: &str = "shards";
    const MAY_KEEP_REFUSING: bool = false;
    const FINAL_REQUESTS_COME_LAST: bool = false;
    type Request = Request;
    type Response = Response;

    fn generate(number: u64, random: &mut Random) -> Request {
        let key = random.range(0..KEYS);
        match random.range(0..100) {
            0..15 => Request::Move { shard: key % SHARDS, to: random.node() },
            15..70 => Request::Append { key, value: random.range(0..100), id: number },
            _ => Request::Get { key },
        }
    }

    async fn invoke(client: &mut Client<Self>, request: &Request) {
        // A move has no ID, so a second attempt could undo a later move.
        let mut retries = if let Request::Move { .. } = request { 0 } else { client.retries() };
        let (mut node, mut asked) = (client.node().to_owned(), BTreeSet::new());
        for _ in 0..MAX_ATTEMPTS {
            if !asked.insert(node.clone()) {
                client.back_off(BACKOFF);
            }
            match client.rpc(&node, request, TIMEOUT).await {
                Outcome::Ok(Response::Redirect { owner }) => node = owner,
                Outcome::Failed(TemporarilyUnavailable) => {}
                Outcome::Unknown if retries > 0 => retries -= 1,
                _ => return,
            }
        }
        client.give_up();
    }

    fn final_requests() -> Vec<Request> {
        (0..KEYS).map(|key| Request::Get { key }).collect()
    }

    fn check(history: &History<Self>) -> Result<(), Violation> {
        check_duplicates(history)
            .and_then(|()| check_lists(history))
            .map_err(|violation| with_last_move(violation, history))?;
        check_owners(history)?;
        check_retries(history)?;
        check_lost_shards(history)
    }
}

/// Mentions the shard's last move before a violation, because most bugs are in the handover.
fn with_last_move(violation: Violation, history: &History<Shards>) -> Violation {
    let Some(cited) = history.operations().iter().rfind(|it| violation.cites(it)) else {
        return violation;
    };
    let Some((last, to)) = last_move(history, cited) else { return violation };
    let (shard, at) = (shard_of(&last.request), last.start.as_secs_f64());
    violation
        .with_note(format!("The latest move of shard {shard}, to {to}, was requested at {at:.3} s"))
}

/// The last move that may have affected `operation`, and its destination.
fn last_move<'a>(
    history: &'a History<Shards>,
    operation: &Operation<Shards>,
) -> Option<(&'a Operation<Shards>, &'a String)> {
    let earlier =
        history.operations().iter().filter(|it| !it.has_failed() && !operation.precedes(it));
    let of_shard = earlier.filter(|it| shard_of(&it.request) == shard_of(&operation.request));
    of_shard.rev().find_map(|it| Some((it, destination(it)?)))
}

/// Checks that a node doesn't reject a duplicate, which would keep the client from learning the outcome.
fn check_retries(history: &History<Shards>) -> Result<(), Violation> {
    let rejected = history.operations().iter().find(|it| {
        matches!((&it.request, &it.outcome), (Request::Append { .. }, Outcome::Unknown))
            && matches!(it.error, Some(KeyAlreadyExists | PreconditionFailed))
    });
    let message = "the retry of an append was rejected, but a duplicate must get append_ok";
    rejected.map_or(Ok(()), |append| Err(Violation::new(message).with(append)))
}

/// Checks that a shard that has moved has an owner at the end. The serving check would notice too, but knows no shards.
fn check_lost_shards(history: &History<Shards>) -> Result<(), Violation> {
    for shard in 0..SHARDS {
        let mut gets =
            history.operations().iter().filter(|it| it.is_final && shard_of(&it.request) == shard);
        if let Some(get) = gets.clone().next()
            && gets.all(|it| matches!(it.outcome, Outcome::Failed(TemporarilyUnavailable)))
            && let Some((last, _)) = last_move(history, get)
        {
            let message =
                format!("no final get found an owner of shard {shard} after its last move");
            return Err(Violation::new(message).with(last).with(get));
        }
    }
    Ok(())
}

/// Checks that no append has taken effect twice. The model would notice too, but couldn't explain it as well.
fn check_duplicates(history: &History<Shards>) -> Result<(), Violation> {
    let mut appends = BTreeMap::<_, Vec<_>>::new();
    for append in history.operations() {
        if let Request::Append { key, value, .. } = append.request {
            appends.entry((Some(key), value)).or_default().push(append);
        }
    }
    for (get, response) in history.responses() {
        let Response::GetOk { values } = response else { continue };
        for value in values {
            let Some(appends) = appends.get(&(key_of(&get.request), *value)) else { continue };
            if values.iter().filter(|other| *other == value).count() > appends.len() {
                let violation =
                    Violation::new(format!("an append of {value} took effect more than once"));
                return Err(appends.iter().fold(violation, |all, it| all.with(it)).with(get));
            }
        }
    }
    Ok(())
}

/// Checks that each key behaves like a single list.
fn check_lists(history: &History<Shards>) -> Result<(), Violation> {
    let mut reads = BTreeSet::new();
    for (get, response) in history.responses() {
        if let Response::GetOk { values } = response {
            reads.insert((key_of(&get.request), values.clone()));
        }
    }
    history.check_model_with_reasons(key_of, Vec::new(), |list, request, response| {
        match (request, response) {
            (&Request::Append { key, value, .. }, _) => {
                // The gets show the order of the appends, which saves the search from trying every order.
                let mut later = reads.range((Some(key), list.clone())..).map_while(|(of, read)| {
                    read.strip_prefix(list.as_slice()).filter(|_| *of == Some(key))
                });
                // After an append that no get has seen, further appends can't affect the verdict.
                if response.is_some() && later.clone().next().is_none() {
                    return Ok(());
                }
                let is_next = later.clone().any(|rest| rest.first() == Some(&value));
                if !is_next && (response.is_none() || later.any(|rest| rest.contains(&value))) {
                    return Err(format!("no get has {value} at index {}", list.len()));
                }
                list.push(value);
                Ok(())
            }
            (_, Some(Response::GetOk { values })) if values != list => {
                Err(difference(list, values))
            }
            (_, Some(_)) => Ok(()),
            (_, None) => Err("it changes no list, so the search can omit it".to_owned()),
        }
    })
}

fn key_of(request: &Request) -> Option<usize> {
    match *request {
        Request::Append { key, .. } | Request::Get { key } => Some(key),
        Request::Move { .. } => None,
    }
}

fn difference(expected: &[u64], found: &[u64]) -> String {
    let same = expected.iter().zip(found).take_while(|(one, other)| one == other).count();
    match (expected.get(same), found.get(same)) {
        (Some(value), _) => format!("the get is missing {value} at index {same}"),
        (None, value) => format!("the get has an extra {} at index {same}", value.unwrap_or(&0)),
    }
}

/// Checks that a node serves a shard only if it may own the shard at that time.
fn check_owners(history: &History<Shards>) -> Result<(), Violation> {
    let nodes = history.nodes();
    for shard in 0..SHARDS {
        let all = history.operations().iter().filter(|operation| !operation.has_failed());
        let all: Vec<_> = all.filter(|operation| shard_of(&operation.request) == shard).collect();
        let moves: Vec<_> = all.iter().filter_map(|it| Some((*it, destination(it)?))).collect();
        for (served, node) in all.iter().filter_map(|it| Some((*it, it.answered_by.as_ref()?))) {
            // Of the moves that ended before this operation, the one that started last supersedes the most others.
            let last = moves.iter().rfind(|(earlier, _)| earlier.precedes(served));
            let is_current = |candidate: &Operation<Shards>| {
                !std::ptr::eq(candidate, served)
                    && !served.precedes(candidate)
                    && last.is_none_or(|(last, _)| !candidate.precedes(last))
            };
            let is_initial_owner = last.is_none() && *node == nodes[shard % nodes.len()];
            if !is_initial_owner && !moves.iter().any(|(it, to)| *to == node && is_current(it)) {
                let mut violation =
                    Violation::new(format!("{node} serves shard {shard}, but doesn't own it"));
                if destination(served) == Some(node) {
                    let note = "An earlier attempt that got a redirect or error 11 must not have moved the shard";
                    violation = violation.with_note(note);
                }
                return Err(last
                    .iter()
                    .fold(violation, |it, (last, _)| it.with(last))
                    .with(served));
            }
        }
    }
    Ok(())
}

fn shard_of(request: &Request) -> usize {
    match *request {
        Request::Append { key, .. } | Request::Get { key } => key % SHARDS,
        Request::Move { shard, .. } => shard,
    }
}

fn destination(operation: &Operation<Shards>) -> Option<&String> {
    if let Request::Move { to, .. } = &operation.request { Some(to) } else { None }
}
