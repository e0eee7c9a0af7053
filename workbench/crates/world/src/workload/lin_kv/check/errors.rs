//! Checks each error 20 (`key-does-not-exist`) and 22 (`precondition-failed`) against the history of its key.
//!
//! To Maelstrom, these errors mean only that the operation had no effect. But each error also makes a claim: the key
//! doesn't exist, or it doesn't hold the expected value. This check doesn't search for a linearization. It only looks
//! for an earlier operation that disproves the claim in every possible order of the operations.

use super::key_history::{KeyAction, KeyOperation};
use crate::error_code::ErrorCode;

/// Yields each operation that got error 20 or 22, paired with an earlier operation that disproves the error, if any.
pub fn judge<'a, 'h>(
    operations: &'a [KeyOperation<'h>],
) -> impl Iterator<Item = (&'a KeyOperation<'h>, Option<&'a KeyOperation<'h>>)> {
    operations.iter().filter_map(move |failed| {
        let code = failed.completion?.failure.as_ref()?.code()?;
        let earlier = operations.iter().rev().filter(|other| other.precedes(failed));
        let mut earlier = earlier.filter(|other| other.action.leaves().is_some());
        let proof = match (code, &failed.action) {
            (ErrorCode::KeyDoesNotExist, KeyAction::Read(_) | KeyAction::Cas { .. }) => {
                earlier.next()
            }
            (ErrorCode::PreconditionFailed, KeyAction::Cas { from, .. }) => {
                let rivals = operations.iter().filter(|other| {
                    other.possible_write(failed.end()).is_some_and(|value| value != from)
                });
                let settled = rivals.map(KeyOperation::end).max();
                let last = earlier.next();
                last.filter(|last| {
                    last.action.leaves() == Some(from) && Some(last.invocation.index) > settled
                })
            }
            _ => return None,
        };
        Some((failed, proof))
    })
}
