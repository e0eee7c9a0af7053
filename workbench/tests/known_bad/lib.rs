//! Nodes that each violate one guarantee, unusual but correct nodes, and a custom workload for tests.

pub mod broadcast;
pub mod counters;
pub mod echo;
pub mod hub;
pub mod ids;
pub mod logs;
pub mod outages;
pub mod packed;
pub mod protocol;
pub mod registers;
pub mod steady_state;
pub mod tickets;
pub mod totals;
pub mod transactions;
pub mod unavailable;
