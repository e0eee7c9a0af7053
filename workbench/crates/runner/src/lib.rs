//! Hosts the nodes of a run, as processes or as tasks in virtual time, and drives the run from `init` to its end.

#![warn(missing_docs)]

pub mod cluster;
pub mod console;
pub mod debugger;
pub mod run;
pub mod system;
pub mod virtual_time;
