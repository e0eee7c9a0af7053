//! What a run leaves behind: operations, messages, partitions and outages.

pub mod history;
pub mod invalid_output;
pub mod jepsen;
pub mod journal;
pub mod outages;
pub mod partitions;
pub(crate) mod propagation;
pub mod recording;
mod released;
pub mod value_set;
pub(crate) mod values_in;

pub use released::{edn, store};
