//! Creates and removes the user's own stages.

mod manifest;
mod name;
mod new;
mod remove;

pub use name::crate_name;
pub(crate) use name::is_in_lock;
pub use new::{NewStage, workload_code};
pub(crate) use new::{files, rename};
pub use remove::remove;
