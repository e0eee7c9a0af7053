//! A test bench for Maelstrom nodes: it starts a cluster, sends it requests, partitions its network,
//! and judges its replies, as Maelstrom would.
//!
//! The stages need what is at the top: [`Stage`] and [`Transcript`] in their tests, [`simulate()`] in
//! their examples. `ARCHITECTURE.md` has the map of the rest.

#![warn(missing_docs)]

pub mod challenge;
pub mod checker;
pub mod cluster;
pub mod command;
pub mod console;
pub mod edn;
pub mod endpoint;
pub mod error;
mod fields;
pub mod json_key;
pub mod judge;
pub mod lab;
pub mod local_server;
pub mod names;
pub mod network;
mod numbers;
pub mod options;
pub mod output;
pub mod plan;
pub mod random;
pub mod record;
mod released;
pub mod report;
pub mod run;
pub mod service;
pub mod simulation;
pub mod store;
mod text;
pub mod time;
pub mod workload;

pub use checker::{Availability, Finding, Verdict};
pub use command::simulate::simulate;
pub use common::Transcript;
/// A fast allocator, for programs that simulate: set it as their `#[global_allocator]`. A run of 25 nodes
/// then takes less than three quarters of the time. It needs the feature `allocator`.
#[cfg(feature = "allocator")]
pub use mimalloc::MiMalloc as Allocator;
pub use released::{elements, history, journal, partition, simulate, spread, stage};
pub use simulation::stage::{Simulated, Stage};
