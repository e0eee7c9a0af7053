//! Crashes one node that serves a Kafka-style log, and checks its whole state afterwards.
//!
//! A [`Run`] follows the node's disk operations and replies in their true order. So at every [`Point`], it knows what
//! the disk holds, which of those bytes are durable, and what clients have seen. [`try_crashes`] takes that [`State`],
//! damages the disk, and starts a new node on it. The original node isn't affected, and continues afterwards:
//!
//! ```text
//! send 12 ── append ── sync ── reply ── send 24 ── append ── sync ── reply ── …
//!                                                             │
//!                    the power fails, and flips a bit of 24 ──┤
//!                    the power fails, and cuts 24 off ────────┤
//!                    only the process is killed ──────────────┘
//!
//!                    then, for each: restart, read everything, send, lose the power, restart, read everything
//! ```
//!
//! In this example, every read must return 12. It may return 24, but once it has, every later read must too.

mod crash;
mod explore;
mod run;
mod seen;
pub mod workload;

pub use self::explore::{Coverage, Sampler, try_crashes};
pub use self::run::{Bench, Point, Run, State};
pub use self::workload::{Request, Step};
