//! Tests a run's report and pictures, rendered from stored files.

mod hostile;
pub mod index;
mod plots;
pub mod stored;
mod sweep;
mod verdicts;
mod violations;
