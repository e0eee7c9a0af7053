//! The register model for porcupine-rs.

use porcupine_rs::{Model, Operation};

use crate::histories::EMPTY;
use crate::linearizability::{Call, CallKind};

#[derive(Clone)]
pub struct Register;

impl Model for Register {
    type State = usize;
    type Op = Call;
    type Metadata = ();

    fn init() -> usize {
        EMPTY
    }

    fn step(held: &usize, call: &Call) -> (bool, usize) {
        match call.kind {
            CallKind::Write(value) => (true, value),
            CallKind::Cas { from, to } if from == *held => (true, to),
            // A `cas` with an unknown outcome may have failed.
            kind => (call.is_optional || kind == CallKind::Read(*held), *held),
        }
    }
}

/// Converts a history. An operation with an unknown outcome returns after all others, as in Porcupine's own tests.
pub fn convert(calls: &[Call]) -> Vec<Operation<Register>> {
    let convert = |call: &Call| Operation {
        client_id: None,
        call_time: call.start as i64,
        return_time: i64::try_from(call.end).unwrap_or(i64::MAX),
        op: *call,
        metadata: None,
    };
    calls.iter().filter(|call| call.matters()).map(convert).collect()
}
