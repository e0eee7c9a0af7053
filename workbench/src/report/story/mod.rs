//! The story of a small run: one line for each fault, request, message and node activity.
//!
//! In virtual time, many events share an instant, so lines are sorted by time and then by [`Rank`]:
//!
//! ```text
//! 0.100 s  n0 saves [0]                   the save happened just before the kill
//! 0.100 s  n0 is killed                   faults come before operations
//! 0.100 s  broadcast 1 at n1: ok
//! 0.100 s  n1 saves [0,1]                 activity follows the message that caused it
//! 0.100 s  n1 -> n0 {…}, n0 is down
//! ```
//!
//! This format works for a dozen messages, but nodes with heartbeats send hundreds even in the smallest run. For such
//! runs, the story *folds* repeated events into one line. If the story is still too long, it is abridged.

pub(crate) mod abridge;
mod activity;
mod attempts;
mod calls;
mod claims;
mod draft;
mod errors;
mod exchanges;
mod final_requests;
mod fold;
mod interruptions;
mod line;
pub(crate) mod logs;
mod messages;
mod operations;
mod overload;
mod period;
mod quote;
mod reconfigurations;
pub(super) mod requests;
mod stored;

pub(super) use activity::disk_notes;
pub use draft::story;
pub(crate) use interruptions::Interruptions;
pub(crate) use stored::{is_small, store_story, story_of};
