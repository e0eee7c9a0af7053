//! Searches for a linearization: an order of the operations that respects real time, and that a model accepts.
//!
//! The search is depth-first, and visits the responses in order of arrival. An operation must take effect before its
//! response. So at each response, the search first tries the operation that has just ended. If that fails, it applies
//! a concurrent operation, and tries again. In this example, a register starts at 0:
//!
//! ```text
//! write 1   |------------------|
//! read: 1       |-------|
//!                       ^ the first response. The model rejects the read, so the write is applied before it.
//! ```
//!
//! This is the just-in-time algorithm from Lowe, "Testing for Linearizability" (2017). An operation with an unknown
//! outcome, such as a write that timed out, has no response. It may be applied at any later time, or never.
//!
//! The problem is NP-complete, so the search has a step limit. Three techniques keep most histories far below it:
//!
//! - Different orders often reach the same *configuration*, which is explored only once (`configuration`).
//! - On a register, most orders of concurrent operations are equivalent, and only one of them is tried (`moves`).
//! - Most violations can be proved from the last few operations, without going back through all the others (`search`).

mod call;
mod configuration;
mod moves;
mod order_tree;
mod register;
mod search;
#[cfg(test)]
mod tests;
mod timeline;

pub use self::call::{Call, CallKind};
pub use self::register::search_register;
pub use self::search::{Decision, MAX_ORDERS, Specification, default_step_limit, search};
