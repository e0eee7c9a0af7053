//! Decides the registers that need no explanation, straight from their numbered operations.
//!
//! An explanation needs a full history, which takes far more time and memory to build than most searches do. So that
//! history gets only the registers that will be explained, and those that need a longer search.

use std::collections::BTreeMap;

use world::checker::Verdict;
use world::checker::linearizability::{
    Call, CallKind, Decision, default_step_limit, search_register,
};
use world::record::history::Kind;
use world::workload::imported::{Effort, Notation};

use super::operation::ClientOperation;
use super::order::Occurrence;
use super::registers::{RegisterAccess, RegisterAction};

const NIL_READ: RegisterAction = RegisterAction::Read(Some(Notation::NIL));

#[derive(Default)]
pub struct Triage {
    /// The verdicts of the decided registers, sorted by key.
    pub decided: Vec<(i64, Verdict)>,
    /// Whether some register isn't linearizable, but all are known to be linearizable without their reads of nil.
    pub only_nil_reads_fail: bool,
}

/// Decides what it can, and removes the `occurrences` of the decided registers.
pub fn decide(
    operations: &[ClientOperation],
    accesses: &[RegisterAccess],
    occurrences: &mut Vec<Occurrence>,
    initial: Option<i64>,
    effort: Effort,
) -> Triage {
    let observes_anything = operations.iter().zip(accesses).any(|(operation, access)| {
        operation.ok().is_some() && !matches!(access.action, RegisterAction::Write(_))
    });
    if !observes_anything {
        // The checker explains why such a history proves nothing.
        return Triage::default();
    }

    let registers = Registers::new(operations, accesses, occurrences, initial);
    let mut verdicts = vec![];
    let mut is_decided = vec![false; operations.len()];
    let mut explanations_left = effort.explanations;
    let mut has_violation = false;
    let mut holds_without_nil = true;
    for (&key, indexes) in &registers.operations_by_key {
        let max_steps = default_step_limit(indexes.len()).min(effort.max_steps.unwrap_or(u64::MAX));
        let decision = search_register(&registers.calls(indexes, NilReads::Checked), 0, max_steps);
        has_violation |= matches!(decision, Decision::Stuck { .. });
        if holds_without_nil && !matches!(decision, Decision::Linearizable(_)) {
            holds_without_nil = registers.holds_without_nil(indexes, max_steps);
        }
        let verdict = match decision {
            Decision::Linearizable(_) => Verdict::Valid,
            Decision::Stuck { .. } if explanations_left == 0 => Verdict::Invalid,
            // This register will be explained, so it stays in the history.
            Decision::Stuck { .. } => {
                explanations_left -= 1;
                continue;
            }
            // This register needs a longer search.
            _ => continue,
        };

        verdicts.push((key, verdict));
        for &index in indexes {
            is_decided[index as usize] = true;
        }
    }

    occurrences.retain(|occurrence| !is_decided[occurrence.operation as usize]);
    Triage { decided: verdicts, only_nil_reads_fail: has_violation && holds_without_nil }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum NilReads {
    Checked,
    Omitted,
}

/// A history's operations, grouped by register.
struct Registers<'a> {
    operations: &'a [ClientOperation<'a>],
    accesses: &'a [RegisterAccess],
    initial: i64,
    /// The indexes of each key's operations, in the order of their invocations.
    operations_by_key: BTreeMap<i64, Vec<u32>>,
    /// For each operation, the position of its invocation in the history.
    starts: Vec<u32>,
    /// For each operation, the position of its completion, if it has one.
    ends: Vec<u32>,
}

impl<'a> Registers<'a> {
    fn new(
        operations: &'a [ClientOperation<'a>],
        accesses: &'a [RegisterAccess],
        occurrences: &[Occurrence],
        initial: Option<i64>,
    ) -> Registers<'a> {
        let mut operations_by_key: BTreeMap<i64, Vec<u32>> = BTreeMap::new();
        let mut starts = vec![0; operations.len()];
        let mut ends = vec![0; operations.len()];
        for (position, occurrence) in (0..).zip(occurrences) {
            let index = occurrence.operation as usize;
            if occurrence.is_completion {
                ends[index] = position;
            } else {
                starts[index] = position;
                operations_by_key
                    .entry(accesses[index].key)
                    .or_default()
                    .push(occurrence.operation);
            }
        }

        let initial = initial.unwrap_or(Notation::NIL);
        Registers { operations, accesses, initial, operations_by_key, starts, ends }
    }

    /// Whether a register has reads of nil, and is linearizable without them.
    fn holds_without_nil(&self, indexes: &[u32], max_steps: u64) -> bool {
        if !indexes.iter().any(|&index| self.accesses[index as usize].action == NIL_READ) {
            return false;
        }
        let calls = self.calls(indexes, NilReads::Omitted);
        matches!(search_register(&calls, 0, max_steps), Decision::Linearizable(_))
    }

    /// Converts one register's operations for the search, in which the initial value is 0. Omits the operations that
    /// failed, and reads with an unknown result.
    fn calls(&self, indexes: &[u32], nil_reads: NilReads) -> Vec<Call> {
        let mut calls = vec![];
        let mut values = BTreeMap::from([(self.initial, 0)]);
        for &index in indexes {
            let index = index as usize;
            let operation = &self.operations[index];
            let end = match operation.completion.map(|event| event.kind) {
                Some(Kind::Fail) => continue,
                Some(Kind::Ok) => Some(self.ends[index] as usize),
                _ => None,
            };
            let action = self.accesses[index].action;
            if action == NIL_READ && nil_reads == NilReads::Omitted {
                continue;
            }
            let Some(kind) = call_kind(action, &mut values) else { continue };

            let mut call = Call::new(self.starts[index] as usize, end, kind);
            call.client = operation.process.try_into().ok();
            calls.push(call);
        }
        calls
    }
}

/// The search needs consecutive numbers for a key's `values`. Returns `None` for a read with an unknown result.
fn call_kind(action: RegisterAction, values: &mut BTreeMap<i64, usize>) -> Option<CallKind> {
    let mut number = |value| {
        let next = values.len();
        *values.entry(value).or_insert(next)
    };
    Some(match action {
        RegisterAction::Read(value) => CallKind::Read(number(value?)),
        RegisterAction::Write(value) => CallKind::Write(number(value)),
        RegisterAction::Cas(from, to) => CallKind::Cas { from: number(from), to: number(to) },
    })
}
