//! A stub for the `own_process` module on platforms without processes.

use std::io::{self, ErrorKind};

use super::inbox::Inbox;
use super::incarnation::{NodeEnv, StartNode};
use crate::cluster::watchdog::Watchdog;

pub(super) fn is_a_node() -> bool {
    false
}

pub(super) fn live(_: &StartNode) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) async fn stand_in(_: usize, _: Inbox, _: NodeEnv, _: u64, _: Watchdog) {
    unimplemented!("this platform can't run a node in a separate process")
}
