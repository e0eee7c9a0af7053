//! The checks and the results of hand-made runs.

mod any_numbers;
mod counter;
mod examples;
mod explanations;
mod findings;
mod history_files;
mod kafka;
mod lin_kv;
mod reference;
mod results;
mod rules;
mod run;
mod set_full;
mod small_scenarios;
mod strict;
mod summary;
mod transactions;
