//! Checks the fraction of operations that succeeded (Maelstrom's `availability`).
//!
//! With `--excuse-outages`, some failed operations are *excused*, which means that they aren't counted at all. An
//! operation is excused if its node was down or paused, or had only just come back.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::Verdict;
use super::stats::WorkloadCounts;
use crate::record::history::History;

/// The share of operations that must succeed. It is serialised as a string, using [`Display`](fmt::Display).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Availability {
    /// Every operation must succeed.
    Total,
    /// At least this fraction, from 0 to 1.
    Fraction(f64),
}

/// Parses `total`, or a fraction from 0 to 1: `0.5` or `1/2`.
impl FromStr for Availability {
    type Err = String;

    fn from_str(text: &str) -> Result<Availability, String> {
        let fraction = match text.split_once('/') {
            Some((part, whole)) => whole_number(part).zip(whole_number(whole)).map(|(p, w)| p / w),
            None => text.parse().ok(),
        };
        match (text, fraction) {
            ("total", _) => Ok(Availability::Total),
            // 0/0 is NaN, which is outside every range.
            (_, Some(fraction @ 0.0..=1.0)) => Ok(Availability::Fraction(fraction)),
            _ => Err("expected `total`, or a fraction from 0 to 1 such as 0.9 or 9/10".into()),
        }
    }
}

fn whole_number(text: &str) -> Option<f64> {
    text.parse::<u32>().ok().map(f64::from)
}

/// Writes `total`, or the fraction as a decimal.
impl fmt::Display for Availability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Availability::Total => f.write_str("total"),
            Availability::Fraction(fraction) => write!(f, "{fraction}"),
        }
    }
}

impl TryFrom<String> for Availability {
    type Error = String;

    fn try_from(text: String) -> Result<Availability, String> {
        text.parse()
    }
}

impl From<Availability> for String {
    fn from(availability: Availability) -> String {
        availability.to_string()
    }
}

/// The results of the availability check.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct AvailabilityResults {
    /// Invalid if `ok_fraction` is below the required availability.
    pub verdict: Verdict,
    /// The fraction of operations that succeeded, ignoring excused failures. It is 1 if no operation was counted.
    pub ok_fraction: f64,
    /// The required availability, if any.
    pub demanded: Option<Availability>,
}

/// Compares the fraction of successful operations with the `demanded` availability. Probes don't count, and neither do
/// the `excused` failures.
pub fn check(
    history: &History,
    demanded: Option<Availability>,
    excused: usize,
) -> AvailabilityResults {
    let WorkloadCounts { invoked, ok, .. } = WorkloadCounts::of(history);
    let invoked = invoked.saturating_sub(excused);
    let ok_fraction = if invoked == 0 { 1.0 } else { ok as f64 / invoked as f64 };
    let valid = match demanded {
        None => true,
        Some(Availability::Total) => ok == invoked,
        Some(Availability::Fraction(least)) => ok_fraction >= least,
    };
    AvailabilityResults { verdict: Verdict::from_bool(valid), ok_fraction, demanded }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fraction_is_a_decimal_or_a_ratio_from_0_to_1() {
        for (text, expected) in [
            ("total", Availability::Total),
            ("0.9", Availability::Fraction(0.9)),
            ("1/2", Availability::Fraction(0.5)),
            ("1/3", Availability::Fraction(1.0 / 3.0)),
            ("0/7", Availability::Fraction(0.0)),
            ("1", Availability::Fraction(1.0)),
        ] {
            let read: Availability = text.parse().unwrap();
            assert_eq!(read, expected, "{text}");
            assert_eq!(read.to_string().parse(), Ok(read), "{text} is written as it is read");
        }
        for text in
            ["2", "-0.5", "3/2", "-1/2", "1/-2", "1/0", "0/0", "1/", "/2", "1/2/3", "NaN", "half"]
        {
            assert!(text.parse::<Availability>().is_err(), "{text}");
        }
    }
}
