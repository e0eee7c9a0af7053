//! Parses numeric flags within their limits, and serialises durations in the units of their flags.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::time::Duration;

use serde::{Serialize, Serializer};

/// About 11 days: longer than any run, but too short to overflow a clock.
const MAX_SECONDS: f64 = 1e6;

const MAX_RATE: f64 = 1e6;

/// The longest mean latency, in milliseconds.
const MAX_MILLIS: u64 = 1_000_000;

/// The shortest interval, in seconds. Faults are timed in whole milliseconds, so with a shorter interval, every gap
/// between faults could round down to zero.
const MIN_INTERVAL: f64 = 0.001;

/// Returns a parser for an integer in `range`.
pub fn whole<N>(
    range: RangeInclusive<N>,
) -> impl Fn(&str) -> Result<N, String> + Clone + Send + Sync + 'static
where
    N: FromStr + PartialOrd + Display + Clone + Send + Sync + 'static,
{
    move |text| {
        let number = text.parse().ok().filter(|number| range.contains(number));
        let numbers = || format!("an integer from {} to {}", range.start(), range.end());
        number.ok_or_else(|| give(&numbers(), text))
    }
}

/// Formats an error such as "expected a fraction from 0 to 1". The argument `numbers` describes the valid values.
/// Adds a hint if the user's `text` seems to have a unit or a comma, as in `20s` or `1,000`.
pub fn give(numbers: &str, text: &str) -> String {
    let begins_as_number = text.starts_with(|first: char| first.is_ascii_digit());
    let has_more = begins_as_number && text.parse::<f64>().is_err();
    let alone = if has_more { ", without a unit or a comma" } else { "" };
    format!("expected {numbers}{alone}")
}

fn float(text: &str, is_valid: impl Fn(f64) -> bool, numbers: String) -> Result<f64, String> {
    let number = text.parse().ok().filter(|number| is_valid(*number));
    number.ok_or_else(|| give(&numbers, text))
}

/// Parses a rate in operations per second.
pub fn rate(text: &str) -> Result<f64, String> {
    let is_valid = |rate| (0.0..=MAX_RATE).contains(&rate);
    float(text, is_valid, format!("a number from 0 to {MAX_RATE}"))
}

/// Parses a number from 0 to 1.
pub fn fraction(text: &str) -> Result<f64, String> {
    float(text, |fraction| (0.0..=1.0).contains(&fraction), "a fraction from 0 to 1".into())
}

/// Parses a positive duration in seconds.
pub fn seconds(text: &str) -> Result<Duration, String> {
    let is_valid = |seconds| seconds > 0.0 && seconds <= MAX_SECONDS;
    let seconds = float(text, is_valid, format!("a number above 0 and up to {MAX_SECONDS}"));
    seconds.map(Duration::from_secs_f64)
}

/// Parses a duration in seconds, which must be at least one millisecond.
pub fn interval(text: &str) -> Result<Duration, String> {
    let is_valid = |seconds| (MIN_INTERVAL..=MAX_SECONDS).contains(&seconds);
    let seconds = float(text, is_valid, format!("a number from {MIN_INTERVAL} to {MAX_SECONDS}"));
    seconds.map(Duration::from_secs_f64)
}

/// Parses a duration in whole milliseconds.
pub fn millis(text: &str) -> Result<Duration, String> {
    let millis = text.parse().ok().filter(|millis| *millis <= MAX_MILLIS);
    let numbers = format!("an integer number of milliseconds from 0 to {MAX_MILLIS}");
    millis.map(Duration::from_millis).ok_or_else(|| give(&numbers, text))
}

/// Serialises a duration as whole milliseconds.
pub(crate) fn in_millis<S: Serializer>(time: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    time.as_millis().serialize(serializer)
}

/// Stores an optional duration as a number of seconds.
pub(crate) mod optional_seconds {
    use std::time::Duration;

    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<S: Serializer>(
        time: &Option<Duration>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        time.map(|time| time.as_secs_f64()).serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Duration>, D::Error> {
        let seconds = Option::<f64>::deserialize(deserializer)?;
        seconds.map(Duration::try_from_secs_f64).transpose().map_err(D::Error::custom)
    }
}
