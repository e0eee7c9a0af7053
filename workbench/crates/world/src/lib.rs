//! The world that the nodes run in: the network, the services, the clients, and the checkers that
//! judge the clients' history. This crate doesn't know how a node is written or hosted.

#![warn(missing_docs)]

pub mod checker;
pub mod clock;
pub mod compact;
mod compat;
pub mod edn;
pub mod encoding;
pub mod endpoint;
pub mod error;
pub mod history_files;
pub mod json;
pub mod names;
pub mod network;
pub mod numbers;
pub mod plan;
pub mod random;
pub mod record;
pub mod service;
pub mod text;
pub mod time;
pub mod workload;

// A dependency only to unify features (see the workspace's manifest). Newer versions of cargo warn about unused ones.
use unicode_ident as _;

#[doc(hidden)]
pub use compat::{arrange, fields, json_file, json_key};

// These two files are copied from `common`. With a dependency, every change to `common` would
// rebuild this crate, which is the slowest to optimise. A package can't include files from outside
// its folder, so `.ci/packages` checks that the copies match.
#[path = "../from-common/error_code.rs"]
mod error_code;
#[path = "../from-common/excerpt.rs"]
mod excerpt;
