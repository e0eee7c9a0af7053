//! The world around the nodes of a run: the network between them, the services that they use, the clients that ask
//! them, and the checks of what those saw. It knows nothing of how a node is written or hosted.

#![warn(missing_docs)]

pub mod arrange;
pub mod checker;
pub mod edn;
pub mod encoding;
pub mod endpoint;
pub mod error;
pub mod fields;
pub mod history_files;
pub mod json_file;
pub mod json_key;
pub mod names;
pub mod network;
pub mod numbers;
pub mod plan;
pub mod random;
pub mod record;
mod released;
pub mod service;
pub mod text;
pub mod time;
mod tokens;
pub mod workload;

// Two files of `common`, and not the crate: this one takes longest to optimise, and cargo would do that again after
// every change there.
#[path = "../../../../common/src/protocol/error_code.rs"]
mod error_code;
#[path = "../../../../common/src/protocol/excerpt.rs"]
mod excerpt;
