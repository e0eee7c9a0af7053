//! Reads and compares JSON without changing the text that a node wrote.
//!
//! A checker must compare integers of any size, and a report must quote what was sent. A `serde_json::Value` keeps
//! large integers only with the feature `arbitrary_precision`. We can't enable that feature: it would apply to every
//! program that links this crate, and it breaks the parsing of floats in tagged enums. So these modules work on the
//! JSON text itself.

pub mod abridge;
pub mod fields;
pub mod file;
pub(crate) mod tokens;
pub mod value;

/// For serde's `skip_serializing_if`.
pub fn is_zero(count: &usize) -> bool {
    *count == 0
}
