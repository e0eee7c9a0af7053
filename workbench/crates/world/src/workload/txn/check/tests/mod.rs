//! Tests of the checks: what Elle says of small histories, and a slow and plain check of random ones.

mod final_state;
mod levels;
mod random;
mod reference;
mod tables;
mod written;
