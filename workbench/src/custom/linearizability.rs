//! Searches for a linearization: an order of the operations that respects real time, and that a model accepts.
//!
//! The search is depth-first, and visits the responses in order of arrival. An operation must take effect before its
//! response. So at each response, the search first tries the operation that has just ended. If the model rejects that
//! operation, the search applies a concurrent operation, and tries again. In this example, a register starts at 0:
//!
//! ```text
//! write 1   |------------------|
//! read: 1       |-------|
//!                       ^ the first response. The model rejects the read, so the write is applied before it.
//! ```
//!
//! Different orders often reach the same *configuration*: the same applied operations and model state. The search
//! explores it only once. This is the just-in-time algorithm from Lowe, "Testing for linearizability" (2017).
//!
//! An operation with an unknown outcome, such as a write that timed out, may be applied at any later time, or never.
//! Suppose that two orders reach the same point in the history with the same state, but only the second order has
//! applied that write. The first order can still apply the write later, so it has all the options of the second.
//! If the search has already explored the first order, it skips the second.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// How many state-changing operations to report when the search gets stuck.
const MAX_CHANGES: usize = 3;

/// The positions of an operation's request and response in the history. `end` is `None` if the outcome is unknown.
#[derive(Debug, Clone, Copy)]
pub struct Call {
    pub start: usize,
    pub end: Option<usize>,
}

/// The result of [`search`]. Operations are identified by their index in the list of calls.
pub enum SearchResult<State> {
    Linearizable,
    /// No order gets past the response of the operation `rejected`. The other fields describe one order that got stuck
    /// there: `state` is the model's last state, and `changes` lists the last few operations that changed the state.
    Stuck {
        changes: Vec<usize>,
        state: State,
        rejected: usize,
    },
    Unfinished,
}

/// How far the search has advanced in the history.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Frontier {
    /// How many responses the search has moved past.
    responses: usize,
    /// The operations that have been applied, but whose responses come later. Sorted.
    early: Vec<usize>,
}

/// One level of the depth-first search.
struct Branch<State> {
    frontier: Frontier,
    /// The operations with an unknown outcome that have been applied. Sorted.
    used: Vec<usize>,
    state: State,
    /// The operation that was applied to reach this branch. `None` if that operation left the state unchanged.
    change: Option<usize>,
    /// How many of the candidates for the next operation have been tried.
    tried: usize,
}

struct Timeline {
    /// For each response, the operations that are in progress when it arrives. The response's own operation comes
    /// first. Operations with an unknown outcome are not included.
    open: Vec<Vec<usize>>,
    /// The operations with an unknown outcome, in order of their requests.
    unknown: Vec<usize>,
}

/// Searches for a linearization of `calls`, which must be sorted by `start`. `step` applies the operation with a given
/// index, and returns whether the model accepts it.
pub fn search<State: Clone + Hash>(
    calls: &[Call],
    initial: State,
    step: impl Fn(&mut State, usize) -> bool,
    max_steps: u64,
) -> SearchResult<State> {
    let timeline = Timeline::new(calls);
    let mut visited = Visited::default();
    visited.insert(&Frontier::default(), fingerprint(&initial), &[]);
    let frontier = Frontier::default();
    let mut stack = vec![Branch { frontier, used: vec![], state: initial, change: None, tried: 0 }];
    // The dead end that is furthest into the history, with the number of responses before it.
    let mut furthest: Option<(usize, SearchResult<State>)> = None;
    while let Some(branch) = stack.last_mut() {
        let responses = branch.frontier.responses;
        let Some(open) = timeline.open.get(responses) else { return SearchResult::Linearizable };
        let Some(operation) = timeline.candidate(calls, open, branch.tried) else {
            stack.pop();
            continue;
        };
        branch.tried += 1;
        visited.work += 1;
        if visited.work > max_steps {
            return SearchResult::Unfinished;
        }
        if branch.frontier.early.contains(&operation) || branch.used.contains(&operation) {
            continue;
        }
        let mut state = branch.state.clone();
        if step(&mut state, operation) {
            let (mut frontier, mut used) = (branch.frontier.clone(), branch.used.clone());
            let applied =
                if calls[operation].end.is_some() { &mut frontier.early } else { &mut used };
            applied.insert(applied.partition_point(|other| *other < operation), operation);
            timeline.pass_responses(&mut frontier);
            let print = fingerprint(&state);
            let change = (print != fingerprint(&branch.state)).then_some(operation);
            if visited.insert(&frontier, print, &used) {
                stack.push(Branch { frontier, used, state, change, tried: 0 });
            }
        } else if operation == open[0]
            && furthest.as_ref().is_none_or(|(most, _)| responses > *most)
        {
            let state = branch.state.clone();
            let recent = stack.iter().rev().filter_map(|branch| branch.change).take(MAX_CHANGES);
            let mut changes: Vec<usize> = recent.collect();
            changes.reverse();
            furthest =
                Some((responses, SearchResult::Stuck { changes, state, rejected: operation }));
        }
    }
    furthest.map_or(SearchResult::Unfinished, |(_, stuck)| stuck)
}

impl Timeline {
    fn new(calls: &[Call]) -> Timeline {
        let ends = calls.iter().enumerate().filter_map(|(index, call)| Some((call.end?, index)));
        let (mut known, unknown): (Vec<usize>, _) =
            (0..calls.len()).partition(|index| calls[*index].end.is_some());
        known.reverse();
        let (mut open, mut running) = (vec![], vec![]);
        for (end, ending) in ends.collect::<BTreeMap<_, _>>() {
            while let Some(next) = known.pop_if(|next| calls[*next].start < end) {
                running.push(next);
            }
            running.retain(|operation| *operation != ending);
            open.push([&[ending], &running[..]].concat());
        }
        Timeline { open, unknown }
    }

    fn candidate(&self, calls: &[Call], open: &[usize], tried: usize) -> Option<usize> {
        let has_started = |operation: &&usize| Some(calls[**operation].start) < calls[open[0]].end;
        open.get(tried)
            .or_else(|| self.unknown.get(tried - open.len()).filter(has_started))
            .copied()
    }

    /// Moves past every response whose operation has been applied.
    fn pass_responses(&self, frontier: &mut Frontier) {
        while let Some(open) = self.open.get(frontier.responses)
            && let Ok(index) = frontier.early.binary_search(&open[0])
        {
            frontier.early.remove(index);
            frontier.responses += 1;
        }
    }
}

/// The configurations that the search has reached, and the work that it has done.
#[derive(Default)]
struct Visited {
    /// The recorded visits to each frontier and state hash. Each visit is stored as its `Branch::used` set.
    used: BTreeMap<(Frontier, u64), Vec<Vec<usize>>>,
    work: u64,
}

impl Visited {
    /// Records a visit. Returns false instead if this frontier and state were already reached with a subset of `used`.
    fn insert(&mut self, frontier: &Frontier, state: u64, used: &[usize]) -> bool {
        let earlier = self.used.entry((frontier.clone(), state)).or_default();
        let is_subset = |set: &Vec<usize>| set.iter().all(|one| used.binary_search(one).is_ok());
        let subset = earlier.iter().position(is_subset);
        self.work += subset.unwrap_or(earlier.len()) as u64;
        earlier.extend(subset.is_none().then(|| used.to_vec()));
        subset.is_none()
    }
}

/// A 64-bit hash that stands in for a state, so that a long search doesn't keep a copy of every state.
fn fingerprint(state: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    state.hash(&mut hasher);
    hasher.finish()
}
