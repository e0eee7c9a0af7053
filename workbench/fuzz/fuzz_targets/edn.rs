//! Any bytes as the EDN of an imported history.

#![no_main]

#[path = "../../tests/imported/edn_property.rs"]
mod edn_property;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| edn_property::check(bytes));
