//! Compares the search with brute force on random histories of a register.

use std::assert_matches;

use rand::RngExt;
use rand::rngs::StdRng;

use super::register::Register;
use super::search::{Optional, Search};
use super::timeline::Timeline;
use super::{Call, CallKind, Decision, Specification, default_step_limit, search, search_register};
use crate::random;

/// How a random history is generated.
struct Shape {
    operations: usize,
    clients: usize,
    values: usize,
    unknown_outcomes: f64,
    wrong_results: f64,
}

/// Clients take turns at random to invoke an operation, have it executed, or receive its response.
fn history(shape: &Shape, rng: &mut StdRng) -> Vec<Call> {
    let (mut calls, mut held) = (vec![], 0);
    let mut running: Vec<Option<(usize, bool)>> = vec![None; shape.clients];
    for time in 0..3 * shape.operations {
        let number = rng.random_range(0..shape.clients);
        let client = &mut running[number];
        let [from, to] = [(); 2].map(|()| rng.random_range(0..shape.values));
        *client = match *client {
            None => {
                let kinds = [CallKind::Read(to), CallKind::Write(to), CallKind::Cas { from, to }];
                let call = Call::new(time, None, kinds[rng.random_range(0..3)]);
                calls.push(Call { client: Some(number as u32), ..call });
                Some((calls.len() - 1, false))
            }
            Some(_) if rng.random_bool(shape.unknown_outcomes / 2.0) => None,
            Some((index, false)) => {
                let kind = &mut calls[index].kind;
                if !rng.random_bool(shape.wrong_results)
                    && let CallKind::Read(value) | CallKind::Cas { from: value, .. } = kind
                {
                    *value = held;
                }
                held = kind.writes().unwrap_or(held);
                Some((index, true))
            }
            Some((index, true)) => {
                calls[index] = Call { end: time, is_optional: false, ..calls[index] };
                None
            }
        };
    }
    calls
}

fn small_history(seed: u64) -> Vec<Call> {
    let rng = &mut random::generator(seed, "test");
    let shape = Shape {
        operations: rng.random_range(1..=10),
        clients: rng.random_range(1..=5),
        values: rng.random_range(2..=4),
        unknown_outcomes: rng.random_range(0.0..0.4),
        wrong_results: 0.4,
    };
    history(&shape, rng)
}

/// Tries every order of the operations in `left`. Returns the latest response that any order waits for, or
/// `usize::MAX` if an order explains all responses.
fn brute_force(calls: &[Call], left: &mut Vec<usize>, held: usize) -> usize {
    let deadline = left.iter().map(|index| calls[*index].end).min().unwrap_or(usize::MAX);
    let mut furthest = deadline;
    for position in 0..left.len() {
        let call = calls[left[position]];
        let is_possible = call.kind.needs().is_none_or(|value| value == held);
        let is_own =
            |earlier: &usize| calls[*earlier].client == call.client && !calls[*earlier].is_optional;
        let is_next = call.start < deadline && !left[..position].iter().any(is_own);
        if furthest < usize::MAX && is_next && is_possible {
            let index = left.remove(position);
            furthest = furthest.max(brute_force(calls, left, call.kind.writes().unwrap_or(held)));
            left.insert(position, index);
        }
    }
    furthest
}

/// Checks that `order` is a linearization of everything that ended before the time `end`.
fn assert_valid_until(end: usize, order: &[usize], calls: &[Call]) {
    let mut held = 0;
    for (position, &index) in order.iter().enumerate() {
        held = Register(calls).apply(&held, index).expect("a possible result");
        let may_follow = |later: &usize| *later != index && calls[index].start < calls[*later].end;
        assert!(order[position + 1..].iter().all(may_follow), "{order:?} of {calls:?}");
    }
    assert!((0..calls.len()).all(|index| calls[index].end >= end || order.contains(&index)));
}

/// A register about which the search knows nothing, like a user's model.
struct Opaque<'a>(Register<'a>);

impl Specification for Opaque<'_> {
    type State = usize;

    fn apply(&self, held: &usize, call: usize) -> Option<usize> {
        self.0.apply(held, call)
    }

    fn fingerprint(&self, held: &usize) -> u128 {
        self.0.fingerprint(held)
    }
}

/// The response at which each kind of search gets stuck, or `usize::MAX` if it finds a linearization.
fn obstacles(calls: &[Call]) -> [usize; 2] {
    let opaque: Vec<Call> =
        calls.iter().map(|call| Call { kind: CallKind::Opaque, ..*call }).collect();
    let opaque = search(&opaque, &Opaque(Register(calls)), 0, u64::MAX);
    [search_register(calls, 0, u64::MAX), opaque].map(|outcome| match outcome {
        Decision::Stuck { rejected, orders } => {
            assert!(!orders.is_empty());
            orders.iter().for_each(|order| assert_valid_until(calls[rejected].end, order, calls));
            calls[rejected].end
        }
        Decision::Linearizable(_) => usize::MAX,
        Decision::GivenUp => panic!("the search has no limit"),
    })
}

#[test]
fn the_search_gets_as_far_as_brute_force() {
    const HISTORIES: u64 = 20_000;
    let mut invalid = 0;
    for seed in 0..HISTORIES {
        let calls = small_history(seed);
        let expected = brute_force(&calls, &mut (0..calls.len()).collect(), 0);
        assert_eq!(obstacles(&calls), [expected; 2], "seed {seed}: {calls:?}");
        invalid += u64::from(expected < usize::MAX);
    }
    assert!((HISTORIES / 5..HISTORIES / 2).contains(&invalid), "{invalid} are invalid");
}

#[test]
fn the_shortcuts_for_registers_do_not_change_the_result_of_a_longer_history() {
    let shape =
        Shape { operations: 60, clients: 6, values: 4, unknown_outcomes: 0.05, wrong_results: 0.1 };
    for seed in 0..300 {
        let [register, opaque] = obstacles(&history(&shape, &mut random::generator(seed, "test")));
        assert_eq!(register, opaque, "seed {seed}");
    }
}

#[test]
fn no_response_of_a_valid_history_is_impassable() {
    let shape =
        Shape { operations: 20, clients: 5, values: 4, unknown_outcomes: 0.1, wrong_results: 0.0 };
    for seed in 0..1_000 {
        let calls = history(&shape, &mut random::generator(seed, "test"));
        let register = Register(&calls);
        let mut search = Search::new(&calls, &register, 0);
        for position in 0..Timeline::new(&calls).last_position() {
            for optional in [Optional::Once, Optional::Reusable] {
                assert!(
                    !search.is_impassable(position, optional, u64::MAX),
                    "seed {seed} at {position}"
                );
            }
        }
    }
}

#[test]
fn a_stale_read_after_many_concurrent_writes_is_found() {
    for writes in [16, 64] {
        let write = |value| Call::new(value, Some(writes + value), CallKind::Write(value));
        let mut calls: Vec<Call> = (1..=writes).map(write).collect();
        calls.push(Call::new(3 * writes, Some(4 * writes), CallKind::Read(0)));
        let outcome = search_register(&calls, 0, default_step_limit(calls.len()));
        assert_matches!(outcome, Decision::Stuck { rejected, .. } if rejected == writes);
    }
}

#[test]
fn a_long_history_needs_few_steps_per_operation_even_if_its_last_read_is_wrong() {
    let (operations, values) = (20_000, 5);
    let shape =
        Shape { operations, clients: 10, values, unknown_outcomes: 0.01, wrong_results: 0.0 };
    let mut calls = history(&shape, &mut random::generator(1, "test"));
    let max_steps = 20 * operations as u64;
    assert_matches!(search_register(&calls, 0, max_steps), Decision::Linearizable(_));
    calls.push(Call::new(3 * operations, Some(4 * operations), CallKind::Read(values)));
    assert_matches!(search_register(&calls, 0, max_steps), Decision::Stuck { .. });
}

#[test]
fn a_clients_order_holds_when_coarse_times_make_its_operations_overlap() {
    for seed in 0..10_000 {
        let mut calls = small_history(seed);
        let tick = 2 + seed as usize % 20;
        for call in &mut calls {
            call.start += call.start / tick * tick;
            call.end = call.end.saturating_add(call.end / tick * tick).saturating_add(tick);
        }
        let is_valid = brute_force(&calls, &mut (0..calls.len()).collect(), 0) == usize::MAX;
        let decision = search_register(&calls, 0, u64::MAX);
        assert_eq!(
            matches!(decision, Decision::Linearizable(_)),
            is_valid,
            "seed {seed}: {calls:?}"
        );
    }
}

#[test]
fn a_long_history_with_many_values_and_timeouts_is_decided() {
    let shape = Shape {
        operations: 10_000,
        clients: 10,
        values: 20,
        unknown_outcomes: 0.05,
        wrong_results: 0.0,
    };
    let calls = history(&shape, &mut random::generator(1, "test"));
    assert_matches!(search(&calls, &Register(&calls), 0, 100_000), Decision::GivenUp);
    assert_matches!(
        search_register(&calls, 0, default_step_limit(calls.len())),
        Decision::Linearizable(_)
    );
}
