//! JSON exactly as a node wrote it.
//!
//! A checker must compare integers of any size, and a report must quote what was sent. A
//! `serde_json::Value` keeps such integers only with the feature `arbitrary_precision`, which breaks
//! floats in the tagged enums of every program that links this crate. So these modules work on the
//! text itself.

pub mod abridge;
pub mod fields;
pub mod file;
pub(crate) mod tokens;
pub mod value;
