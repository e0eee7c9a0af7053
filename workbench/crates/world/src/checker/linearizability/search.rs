//! The depth-first search, and its shortcut for proving a violation.
//!
//! To prove a violation, a depth-first search must try every alternative back to the start of the history, although
//! the cause is usually a few operations old. So when the search stops making progress, it starts a second exploration
//! shortly before the obstacle, in a *wildcard* state that accepts any result. If even that exploration can't pass the
//! obstacle, no choice of earlier operations can. It first runs without counting how often each optional operation has
//! been used. That allows even more, and avoids trying every combination of the writes that have timed out.

use super::call::{Call, CallKind};
use super::configuration::{Configuration, DeadEnds};
use super::moves::{Choices, Move};
use super::order_tree::{OrderTree, Tip};
use super::timeline::Timeline;

/// How many orders a stuck search reports. Knossos, Jepsen's linearizability checker, has the same limit.
pub const MAX_ORDERS: usize = 10;

/// After this many steps without progress, the search first tries the shortcut.
const PATIENCE: u64 = 1_000;

/// Looking at this many running operations counts as one step, so that a step takes a bounded time.
const CALLS_PER_STEP: usize = 16;

/// The sequential specification of an object.
pub trait Specification {
    /// The object's state.
    type State: Clone;

    /// The state after the operation with the index `call`, or `None` if its result is impossible in `state`.
    fn apply(&self, state: &Self::State, call: usize) -> Option<Self::State>;

    /// Identifies a state. States with the same fingerprint must behave alike.
    fn fingerprint(&self, state: &Self::State) -> u128;

    /// A state that accepts every operation, and that only a [`CallKind::Write`] changes, if the model has one.
    fn wildcard(&self) -> Option<Self::State> {
        None
    }
}

/// The result of a search. Operations are identified by their index in the list of calls.
#[derive(Debug)]
pub enum Decision<State> {
    /// A linearization exists, and ends in this state.
    Linearizable(State),
    /// No linearization exists.
    Stuck {
        /// The first operation whose result is impossible in every order.
        rejected: usize,
        /// From 1 to [`MAX_ORDERS`] orders that are valid until the response of `rejected`.
        orders: Vec<Vec<usize>>,
    },
    /// The search reached its step limit.
    GivenUp,
}

/// The step limit for a history of this many operations, unless the user sets one.
pub fn default_step_limit(operations: usize) -> u64 {
    1_000_000 + 100 * operations as u64
}

/// Searches for a linearization of `calls`, which must be sorted by `start`.
pub fn search<M: Specification>(
    calls: &[Call],
    model: &M,
    initial: M::State,
    max_steps: u64,
) -> Decision<M::State> {
    let mut search = Search::new(calls, model, initial);
    if search.timeline.has_client_order() {
        // Aiming at the last response abandons an order as soon as it overwrites a value that is still needed. That
        // finds a linearization much sooner, but doesn't show which result is the first impossible one.
        let last = Some(search.timeline.last_position() - 1);
        let mut direct = search.explore(0, search.initial.clone(), last, Optional::Once);
        if let Progress::Reached(state) = search.resume(&mut direct, max_steps / 2) {
            return Decision::Linearizable(state);
        }
    }
    let mut exploration = search.explore(0, search.initial.clone(), None, Optional::Once);
    let mut patience = PATIENCE;
    loop {
        let furthest = exploration.furthest;
        match search.resume(&mut exploration, max_steps.min(search.steps + patience)) {
            Progress::Reached(state) => return Decision::Linearizable(state),
            Progress::Exhausted => break,
            Progress::Paused if search.steps >= max_steps => return Decision::GivenUp,
            Progress::Paused if exploration.furthest > furthest => patience = PATIENCE,
            Progress::Paused => {
                let is_proof = |optional| {
                    search.is_impassable(
                        furthest,
                        optional,
                        max_steps.min(search.steps + patience / 2),
                    )
                };
                if [Optional::Reusable, Optional::Once].into_iter().any(is_proof) {
                    break;
                }
                patience *= 2;
            }
        }
    }
    let orders = exploration.furthest_orders.iter().map(|tip| search.order_tree.order(*tip, calls));
    let rejected = search.timeline.ending_at(exploration.furthest);
    Decision::Stuck { rejected, orders: orders.collect() }
}

/// How often an exploration may apply an optional operation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Optional {
    Once,
    Reusable,
}

/// What all explorations of one history share.
pub(super) struct Search<'a, M: Specification> {
    model: &'a M,
    initial: M::State,
    timeline: Timeline<'a>,
    order_tree: OrderTree,
    steps: u64,
}

/// A depth-first search that starts at one configuration. It ends once it has passed the position `obstacle` or, if
/// there is none, the whole history.
struct Exploration<State> {
    obstacle: Option<usize>,
    optional: Optional,
    stack: Vec<Branch<State>>,
    dead_ends: DeadEnds,
    /// The furthest position so far, and the first few orders that reached it.
    furthest: usize,
    furthest_orders: Vec<Tip>,
}

/// A partial linearization that is waiting at a response whose operation it hasn't applied.
struct Branch<State> {
    configuration: Configuration,
    state: State,
    order: Tip,
    /// Whether the last move only serves to prepare the state for another operation. A write would waste that move.
    is_preparation: bool,
    untried: Untried,
}

/// The moves that remain at a branch. The first move usually works, so the alternatives are computed only if it fails.
enum Untried {
    All,
    Alternatives,
    These(Vec<Move>),
}

enum Progress<State> {
    Reached(State),
    Exhausted,
    Paused,
}

impl<'a, M: Specification> Search<'a, M> {
    pub(super) fn new(calls: &'a [Call], model: &'a M, initial: M::State) -> Search<'a, M> {
        Search {
            model,
            initial,
            timeline: Timeline::new(calls),
            order_tree: OrderTree::default(),
            steps: 0,
        }
    }

    /// Whether no order gets past `obstacle`, whatever happened before the last 2, 4, 8, … ends. Returns false if that
    /// can't be shown before the step count reaches `max_steps`.
    pub(super) fn is_impassable(
        &mut self,
        obstacle: usize,
        optional: Optional,
        max_steps: u64,
    ) -> bool {
        // Starting in the middle relies on backdating.
        let wildcard = self.model.wildcard().filter(|_| !self.timeline.has_client_order());
        let Some(wildcard) = wildcard else { return false };
        let mut distance = 2;
        loop {
            let start = obstacle.saturating_sub(distance);
            let state = if start == 0 { self.initial.clone() } else { wildcard.clone() };
            let mut exploration = self.explore(start, state, Some(obstacle), optional);
            match self.resume(&mut exploration, max_steps) {
                Progress::Reached(_) if start > 0 => distance *= 2,
                Progress::Reached(_) | Progress::Paused => return false,
                Progress::Exhausted => return true,
            }
        }
    }

    /// Prepares an exploration from the position `start`.
    fn explore(
        &mut self,
        start: usize,
        state: M::State,
        obstacle: Option<usize>,
        optional: Optional,
    ) -> Exploration<M::State> {
        let mut root = Branch::new(Configuration::default(), state, Tip::default());
        if start > 0 {
            self.timeline.seek(start);
            root.configuration.position = start;
            // Any running write may have taken effect already.
            root.configuration.before_last_write = self.timeline.started();
        }
        self.advance(&mut root);
        let (furthest, furthest_orders) = (root.configuration.position, vec![root.order]);
        let dead_ends = DeadEnds::default();
        Exploration { obstacle, optional, stack: vec![root], dead_ends, furthest, furthest_orders }
    }

    /// Continues an exploration until it ends, or until the step count reaches `max_steps`.
    fn resume(
        &mut self,
        exploration: &mut Exploration<M::State>,
        max_steps: u64,
    ) -> Progress<M::State> {
        let goal =
            exploration.obstacle.map_or(self.timeline.last_position(), |position| position + 1);
        while let Some(branch) = exploration.stack.last_mut() {
            if branch.configuration.position >= goal {
                return Progress::Reached(branch.state.clone());
            }
            if self.steps >= max_steps {
                return Progress::Paused;
            }
            self.steps += 1;
            self.timeline.seek(branch.configuration.position);
            let obstacle = exploration.obstacle.unwrap_or(exploration.furthest);
            match self.next_move(branch, obstacle) {
                Some(step) => {
                    if let Some(next) = self.make(step, branch, exploration.optional) {
                        exploration.push(next);
                    }
                }
                None => exploration.backtrack(),
            }
        }
        Progress::Exhausted
    }

    /// The next move to try at `branch`. A branch is only of interest if it may get past the position `obstacle`.
    fn next_move(&mut self, branch: &mut Branch<M::State>, obstacle: usize) -> Option<Move> {
        let Branch { configuration, state, untried, .. } = branch;
        if let Untried::These(moves) = untried {
            return moves.pop();
        }
        let timeline = &self.timeline;
        let accepts = |call| self.model.apply(state, call).is_some();
        let choices = Choices { timeline, configuration, accepts };
        self.steps += (timeline.running().len() / CALLS_PER_STEP) as u64;
        if configuration.position < obstacle && choices.is_doomed(timeline.ending_at(obstacle)) {
            return None;
        }
        if let Untried::All = untried {
            *untried = Untried::Alternatives;
            return Some(choices.first());
        }
        let mut moves = choices.alternatives();
        let next = moves.pop();
        *untried = Untried::These(moves);
        next
    }

    /// The branch that a move leads to, or `None` if the move is impossible or pointless.
    fn make(
        &mut self,
        step: Move,
        from: &Branch<M::State>,
        optional: Optional,
    ) -> Option<Branch<M::State>> {
        let Call { kind, is_optional, .. } = self.timeline.calls[step.call];
        if self.timeline.is_blocked(step.call, &from.configuration) {
            return None;
        }
        let can_backdate = kind.is_write() && !self.timeline.has_client_order();
        let state = match step.is_backdated {
            true => from.state.clone(),
            false if from.is_preparation && kind.is_write() => return None,
            false => self.model.apply(&from.state, step.call)?,
        };
        let mut next = Branch::new(from.configuration.clone(), state, from.order);
        let configuration = &mut next.configuration;
        let mut applied = step.call;
        if is_optional {
            applied = configuration.next_in_queue(step.call)?;
            if optional == Optional::Once {
                configuration.set_next_in_queue(step.call, self.timeline.successor(applied));
            }
        } else if step.call == self.timeline.ending_at(configuration.position) && !step.is_backdated
        {
            configuration.position += 1;
        } else {
            insert(&mut configuration.updates, applied);
        }
        self.order_tree.extend(&mut next.order, applied, step.is_backdated);
        match kind {
            CallKind::Write(value) if step.is_backdated => self.backdate_reads(value, &mut next),
            _ if can_backdate => configuration.before_last_write = self.timeline.started(),
            _ => {}
        }
        self.advance(&mut next);
        next.is_preparation = (is_optional || can_backdate)
            && next.configuration.position == from.configuration.position
            && next.configuration.reads.len() == from.configuration.reads.len();
        Some(next)
    }

    fn backdate_reads(&mut self, value: usize, branch: &mut Branch<M::State>) {
        let count = self.timeline.rank(branch.configuration.before_last_write);
        for &call in &self.timeline.running()[..count] {
            if self.timeline.calls[call].kind == CallKind::Read(value)
                && insert(&mut branch.configuration.reads, call)
            {
                self.order_tree.extend(&mut branch.order, call, true);
            }
        }
    }

    /// Moves past every end that needs no decision. On the way, applies each read as soon as it matches the state. A
    /// read changes nothing, so postponing it never helps.
    fn advance(&mut self, branch: &mut Branch<M::State>) {
        let Branch { configuration, state, order, .. } = branch;
        let (calls, timeline) = (self.timeline.calls, &mut self.timeline);
        configuration.state = self.model.fingerprint(state);
        let (mut examined, mut work) = (0, 0);
        while configuration.position < timeline.last_position() {
            timeline.seek(configuration.position);
            for &call in &timeline.running()[timeline.rank(examined)..] {
                work += 1;
                if matches!(calls[call].kind, CallKind::Read(_))
                    && self.model.apply(state, call).is_some()
                    && !timeline.is_blocked(call, configuration)
                    && insert(&mut configuration.reads, call)
                {
                    self.order_tree.extend(order, call, false);
                }
            }
            examined = timeline.started();
            let ending = timeline.ending_at(configuration.position);
            if calls[ending].is_optional {
                configuration.forget_queue(ending);
            } else if !remove(&mut configuration.reads, ending)
                && !remove(&mut configuration.updates, ending)
            {
                break;
            }
            configuration.position += 1;
        }
        self.steps += (work / CALLS_PER_STEP) as u64;
    }
}

impl<State> Exploration<State> {
    /// Continues with `branch`, unless a dead end or one of its own ancestors covers it.
    fn push(&mut self, branch: Branch<State>) {
        let new = &branch.configuration;
        if new.position > self.furthest {
            self.furthest = new.position;
            self.furthest_orders.clear();
        } else {
            let ancestors = self.stack.iter().rev().map(|ancestor| &ancestor.configuration);
            let mut ancestors = ancestors.take_while(|ancestor| ancestor.position == new.position);
            if ancestors.any(|ancestor| ancestor.covers(new)) || self.dead_ends.cover(new) {
                return;
            }
        }
        if new.position == self.furthest && self.furthest_orders.len() < MAX_ORDERS {
            self.furthest_orders.push(branch.order);
        }
        self.stack.push(branch);
    }

    fn backtrack(&mut self) {
        if let Some(branch) = self.stack.pop() {
            self.dead_ends.insert(branch.configuration);
        }
    }
}

impl<State> Branch<State> {
    fn new(configuration: Configuration, state: State, order: Tip) -> Branch<State> {
        Branch { configuration, state, order, is_preparation: false, untried: Untried::All }
    }
}

/// Adds `call` to a sorted list. Returns false if it was there already.
fn insert(list: &mut Vec<usize>, call: usize) -> bool {
    list.binary_search(&call).map_err(|index| list.insert(index, call)).is_err()
}

/// Removes `call` from a sorted list. Returns false if it wasn't there.
fn remove(list: &mut Vec<usize>, call: usize) -> bool {
    list.binary_search(&call).map(|index| list.remove(index)).is_ok()
}
