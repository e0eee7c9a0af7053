//! The unit of time in a trace (the input of the replay player): 100 µs.

use world::time::Time;

/// The length of one unit, in nanoseconds.
const UNIT: i64 = 100_000;

/// A time in whole units, rounded down.
pub(super) fn units(time: Time) -> i64 {
    time.nanos().div_euclid(UNIT)
}
