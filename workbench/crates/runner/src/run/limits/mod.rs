//! The limits that end a run without a verdict. `docs/limits.md` has their values.
//!
//! - A *storm* is far more messages than the workload can explain. It is cheap to repeat, so it is shrunk. Its error is
//!   `Error::Storm`.
//! - A *runaway* is nodes that hang, or that exceed a limit on traffic, memory or processor time. It is too expensive to
//!   repeat. Its error is `Error::Runaway`.
//! - A *stall* is a runaway that the event loop can't end, because a simulated node keeps the thread. Another thread
//!   then abandons the simulation, so the run loses its history.
//!
//! A run with any of them is *endless*. Each limit stops a different mistake, and the event loop checks those in this
//! folder. The others need a view of the nodes: see `cluster::processes::memory_limit` for the memory of real nodes,
//! `cluster::vitals` for what is counted about simulated ones, and `virtual_time::stall` for the thread that watches them.

pub mod message_limits;
pub mod pace;
pub mod traffic;
pub mod traffic_limits;
