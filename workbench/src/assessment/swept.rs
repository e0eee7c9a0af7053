//! The runs of an assessment's sweep, which stops at the first failure.

use std::time::Duration;

use crate::output::tally::Tally;

#[derive(Debug, Default)]
pub struct Swept {
    pub tally: Tally,
    /// Lines about what the server does that a simulation may not test, such as reading the wall clock.
    pub warnings: String,
    pub took: Duration,
}
