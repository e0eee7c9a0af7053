//! Tracks which features of the operating system the simulated nodes have used.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};

/// A system feature that a simulated node used. The workbench may need to warn the node's author about it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Use {
    /// The node read the wall clock.
    WallClock,
    /// A task from `tokio::spawn` read the wall clock during clock faults. The simulator can't tell which node such a
    /// task belongs to, so the task saw the true time.
    WallClockInStrayTask,
    /// The node started a thread.
    Thread,
    /// The node wrote to its simulated disk from another thread.
    DiskInThread,
    /// The node wrote to a file.
    File,
    /// The node read the process ID.
    ProcessId,
    /// A task from `tokio::spawn` wrote to stderr. The task's node is unknown, so the text isn't in any node's log.
    Stderr,
    /// The node ran in a separate process.
    OwnProcess,
    /// The node sent a message to a service.
    Service,
    /// The node called `tokio::spawn`. This is detected only in a short trial (see `stray_tasks`), and by `make debug`.
    StrayTask,
    /// The node wrote to stdout, which a real node must reserve for its messages.
    Stdout,
    /// A task from `tokio::spawn` panicked. The task's node is unknown, so the panic isn't in any node's log.
    StrayPanic,
}

/// A set of [`Use`]s. Clones share the same set, so one set can collect the uses of all runs of a server, on all
/// threads.
#[derive(Debug, Clone, Default)]
pub struct Uses(Arc<AtomicU16>);

impl Uses {
    pub fn add(&self, used: Use) {
        self.add_bits(1 << used as u16);
    }

    pub fn contains(&self, used: Use) -> bool {
        self.bits() & (1 << used as u16) != 0
    }

    /// The set as a number, which can be sent to another process.
    pub fn bits(&self) -> u16 {
        self.0.load(Ordering::Relaxed)
    }

    pub fn add_bits(&self, bits: u16) {
        // Skip needless writes, which would make parallel simulations compete for the cache line.
        if bits & !self.bits() != 0 {
            self.0.fetch_or(bits, Ordering::Relaxed);
        }
    }
}
