//! Creates the `Host` for a node that runs as a process. A `Host` is the node's environment, such as its disk.

use std::env;
use std::sync::Arc;

use super::disk_file::DiskFile;
use super::host::{Host, msg_id_base_after};

impl Host {
    /// A restarted node must not reuse message IDs, so each restart gets a new range of IDs. The workbench passes the
    /// restart count in an environment variable. If that variable is missing, IDs start at a random number for a node
    /// in a cluster, and at 1 for a node that is run by hand.
    pub(crate) fn of_process(is_in_cluster: bool) -> Host {
        let restarts = env::var(Host::RESTARTS_VARIABLE).ok().and_then(|text| text.parse().ok());
        let msg_id_base = match restarts {
            Some(restarts) => msg_id_base_after(restarts),
            // IDs stay below 2^53, so a peer that reads JSON numbers as doubles returns them unchanged.
            None if is_in_cluster => rand::random_range(0..1 << 52),
            None => 0,
        };
        Host::with(Box::new(|id| Arc::new(DiskFile::of_node(id))), msg_id_base)
    }
}
