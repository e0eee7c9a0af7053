//! Replaces `own_thread` on a platform without threads. Stalls aren't detected there, so the caller
//! has to end the program if a node blocks.

use std::io;

use world::error::Error;
use world::names::NodeNames;

use crate::cluster::watchdog::Watchdog;

pub(super) fn run(
    _nodes: &NodeNames,
    simulation: impl FnOnce(Watchdog) -> io::Result<()>,
) -> Result<(), Error> {
    simulation(Watchdog::default()).map_err(Error::system("start a simulation"))
}
