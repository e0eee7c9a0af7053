//! The record of a run: its operations, messages and faults, and what each node logged, stored and reported.

#[doc(hidden)]
pub mod absences;
pub mod activity;
pub mod bytes;
pub mod claims;
#[doc(hidden)]
pub mod classification;
pub mod clocks;
#[doc(hidden)]
pub mod closed_client;
pub mod description;
pub mod final_reader;
pub mod history;
pub mod holds;
pub mod hottest_key;
pub mod invalid_output;
pub mod jepsen;
pub mod journal;
pub mod judgement;
pub mod liveness;
pub mod load;
pub mod membership;
pub mod message;
pub mod outages;
pub mod partitions;
pub mod propagation;
pub mod queues;
mod receipts;
pub mod recording;
pub mod serving;
pub mod shown;
pub mod states;
pub mod steady_state;
pub mod value_set;
pub mod values_in;
