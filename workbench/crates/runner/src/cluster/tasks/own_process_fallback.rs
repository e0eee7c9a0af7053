//! A stub for the `own_process` module on platforms without processes.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use super::inbox::Inbox;
use super::incarnation::StartNode;
use super::ports::Ports;

pub(super) fn is_a_node() -> bool {
    false
}

pub(super) fn live(_: &StartNode) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) async fn stand_in(_: Inbox, _: Arc<Ports>, _: u32, _: u64) {
    unimplemented!("this platform can't run a node in a separate process")
}
