//! A test bench for Maelstrom nodes: it starts a cluster, sends it requests, partitions its network,
//! and judges its replies, as Maelstrom would.
//!
//! The stages need what is at the top: [`Stage`] and [`Transcript`] in their tests, [`simulate()`] in
//! their examples. `ARCHITECTURE.md` has the map of the rest.

#![warn(missing_docs)]

pub mod challenge;
pub mod command;
pub mod conduct;
pub mod finished;
pub mod lab;
pub mod local_server;
pub mod options;
pub mod output;
mod released;
pub mod report;
pub mod simulation;
pub mod store;

pub use checker::{Availability, Finding, Verdict};
pub use command::simulate::simulate;
pub use common::Transcript;
/// A fast allocator, for programs that simulate: set it as their `#[global_allocator]`. A run of 25 nodes
/// then takes less than three quarters of the time. It needs the feature `allocator`.
#[cfg(feature = "allocator")]
pub use mimalloc::MiMalloc as Allocator;
pub use released::{
    bench, carried, checker, cluster, console, elements, event_loop, explain, heartbeat, history,
    interrupt, journal, judge, net, partition, plan, record, run, simulate, spread, stage, sweep,
    topology, workload,
};
pub use simulation::stage::{Simulated, Stage};
pub use world::{edn, endpoint, error, json_key, names, network, random, service, time};
