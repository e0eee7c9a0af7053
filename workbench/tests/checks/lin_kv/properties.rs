//! The checker agrees with the definition of linearizability on any small history, valid or not.

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::{Value as Json, json};
use world::checker::Verdict;
use world::record::history::{History, Kind, OperationId};

use crate::checks::lin_kv::histories::{Register, verdict};
use crate::checks::lin_kv::reference::is_linearizable;

/// A process's next step: it starts an operation if it is idle, and otherwise ends its operation.
#[derive(Debug, Clone)]
struct Step {
    worker: usize,
    f: &'static str,
    from: u8,
    to: u8,
    /// Whether the operation takes effect at its start instead of its end.
    is_early: bool,
    end: Kind,
    /// If set, a `cas` succeeds and a read returns `to`, whatever the register holds.
    is_wrong: bool,
}

fn step() -> impl Strategy<Value = Step> {
    let f = prop_oneof![Just("read"), Just("write"), Just("cas")];
    let end = prop_oneof![6 => Just(Kind::Ok), 1 => Just(Kind::Fail), 1 => Just(Kind::Info)];
    let is_wrong = prop_oneof![3 => Just(false), 1 => Just(true)];
    let parts = (0..4_usize, f, 0..3_u8, 0..3_u8, any::<bool>(), end, is_wrong);
    parts.prop_map(|(worker, f, from, to, is_early, end, is_wrong)| Step {
        worker,
        f,
        from,
        to,
        is_early,
        end,
        is_wrong,
    })
}

/// A pending operation, and its result if it has already taken effect.
type Pending = (OperationId, Step, Option<Result<Json, Kind>>);

/// The reply of a register that holds `held`, or an error if it rejects the operation.
fn answer(held: &mut Json, step: &Step) -> Result<Json, Kind> {
    match step.f {
        "read" if step.is_wrong => Ok(json!(step.to)),
        "read" => Ok(held.clone()),
        "cas" if *held != step.from && !step.is_wrong => Err(Kind::Fail),
        _ => {
            *held = json!(step.to);
            Ok(Json::Null)
        }
    }
}

fn history(steps: Vec<Step>) -> History {
    let mut register = Register::default();
    let mut held = Json::Null;
    let mut busy: [Option<Pending>; 4] = Default::default();
    let mut processes = [0, 1, 2, 3];
    for step in steps {
        let worker = step.worker;
        let Some((operation, pending_step, answered)) = busy[worker].take() else {
            let argument = match step.f {
                "read" => Json::Null,
                "write" => json!(step.to),
                _ => json!([step.from, step.to]),
            };
            let operation = register.invoke(processes[worker], step.f, argument);
            let answered = step.is_early.then(|| answer(&mut held, &step));
            busy[worker] = Some((operation, step, answered));
            continue;
        };
        let answered = answered.unwrap_or_else(|| match pending_step.end {
            Kind::Fail => Err(Kind::Fail),
            _ => answer(&mut held, &pending_step),
        });
        let outcome = if pending_step.end == Kind::Ok { answered } else { Err(pending_step.end) };
        register.end(operation, outcome);
        if pending_step.end == Kind::Info {
            processes[worker] += 4;
        }
    }
    register.history
}

#[test]
fn the_check_agrees_with_the_definition() {
    const HISTORIES: u32 = 4_000;
    let config = Config { cases: HISTORIES, failure_persistence: None, ..Config::default() };
    let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let invalid = Cell::new(0);
    let outcome =
        TestRunner::new_with_rng(config, rng).run(&prop::collection::vec(step(), 0..18), |steps| {
            let history = history(steps);
            let is_valid = is_linearizable(&history);
            prop_assert_eq!(verdict(&history), Verdict::from_bool(is_valid));
            invalid.set(invalid.get() + u32::from(!is_valid));
            Ok(())
        });
    outcome.unwrap_or_else(|error| panic!("{error}"));
    let invalid = invalid.get();
    assert!((HISTORIES / 5..HISTORIES / 2).contains(&invalid), "{invalid} are invalid");
}
