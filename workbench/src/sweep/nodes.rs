//! The two kinds of nodes: simulated nodes and real processes. Sweeps and shrinking work with both.

use std::thread;

use runner::cluster::tasks::Program;
use runner::system::Use;

use crate::process_pool::ProcessPool;

#[derive(Clone)]
pub(crate) enum Nodes {
    /// A Rust server, simulated in virtual time. A seed determines the whole run.
    Simulated(Program),
    /// Any program, in real time. A seed determines only the operations and the faults.
    Processes(ProcessPool),
}

impl Nodes {
    /// Whether a node has called a service in any run so far.
    pub fn have_called_service(&self) -> bool {
        match self {
            Nodes::Simulated(program) => program.has_used(Use::Service),
            Nodes::Processes(pool) => pool.has_called_service(),
        }
    }

    /// How many threads are needed to keep the machine busy with runs.
    pub fn parallelism(&self) -> usize {
        match self {
            Nodes::Simulated(_) => thread::available_parallelism().map_or(1, usize::from),
            Nodes::Processes(pool) => pool.max_runs(),
        }
    }

    /// The number of threads that a sweep keeps using while a failure is being shrunk. Shrinking a simulation needs one
    /// core, and shrinking real processes needs most of the pool.
    pub fn parallelism_while_shrinking(&self) -> usize {
        match self {
            Nodes::Simulated(_) => self.parallelism() - 1,
            Nodes::Processes(_) => self.parallelism() / 8,
        }
        .max(1)
    }

    pub fn pool(&self) -> Option<&ProcessPool> {
        match self {
            Nodes::Simulated(_) => None,
            Nodes::Processes(pool) => Some(pool),
        }
    }

    /// A copy whose runs can be cancelled without affecting other runs: see [`ProcessPool::scope`].
    pub fn scope(&self) -> Nodes {
        self.pool().map_or_else(|| self.clone(), |pool| Nodes::Processes(pool.scope()))
    }
}
