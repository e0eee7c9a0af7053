//! Runs the destructors of simulated nodes.
//!
//! A real node's memory is freed by the operating system. A kill runs no `Drop`, and what happens after a run isn't
//! judged. A simulation has to drop its nodes, so it keeps their destructors from affecting the verdict:
//!
//! ```text
//! recursion, as in a long linked list    gets a large stack
//! a panic                                is caught
//! stdout and stderr                      belong to the node, which discards them after a kill
//! abort, process::exit                   end the program without a verdict
//! ```

use common::catch_panic;

use super::{CURRENT_NODE, with};

/// Calls `work`, which drops tasks of `node`, or of no particular node. Returns the panic of a destructor as an error.
pub(crate) fn dropping(node: Option<usize>, work: &mut dyn FnMut()) -> Result<(), String> {
    let previous_node = CURRENT_NODE.replace(node);
    let was_dropping = with(|system| system.is_dropping.replace(true));

    let mut result = Ok(());
    intercept::on_large_stack(&mut || result = catch_panic(&mut *work));

    with(|system| system.is_dropping.set(was_dropping == Some(true)));
    CURRENT_NODE.set(previous_node);
    result.map_err(|panic| panic.to_string())
}
