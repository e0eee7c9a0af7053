//! Recognises integers that were rounded by a conversion to a 64-bit float.
//!
//! Above 2^53, a float can't represent every integer. JavaScript's numbers and Go's `float64` silently round these
//! large integers, so distinct IDs or offsets become equal. A rounded integer can be recognised by its digits:
//!
//! ```text
//! 1790000000123456789    the integer
//! 1790000000123456800    the nearest float, printed with the fewest significant digits, as JavaScript and Go do
//! 1790000000123456768    the exact value of that float, as `int(float(x))` gives it in Python
//! ```

use crate::json::value::{JsonKey, JsonValue};

/// 2^53. A float can represent every integer up to this limit.
const MAX_EXACT: f64 = (1_u64 << f64::MANTISSA_DIGITS) as f64;

/// The phrase that explanations use for numbers that look rounded.
pub const LOOK_ROUNDED: &str = "are above 2^53 and look rounded to 64-bit floats";

/// Whether `values` contain at least one number above 2^53, and every such number looks rounded. Returns false if all
/// of these numbers could be exact timestamps.
pub fn look_rounded<'a>(values: impl IntoIterator<Item = &'a JsonValue>) -> bool {
    let numbers: Vec<LargeNumber> = values.into_iter().flat_map(large_numbers).collect();
    if numbers.iter().all(LargeNumber::may_be_timestamp) {
        return false;
    }
    if numbers.iter().all(LargeNumber::is_printed_like_a_float) {
        return true;
    }
    // An ID such as `timestamp << 22` ends in many zero bits, so a float can hold it without any rounding. To exclude
    // such IDs, look at the float's last bit. It is 0 for them, but 1 for about half of all rounded numbers.
    numbers.iter().all(LargeNumber::equals_its_float)
        && numbers.iter().any(LargeNumber::uses_last_bit)
}

/// Whether a value contains a number above 2^53.
pub fn is_large(value: &JsonValue) -> bool {
    !large_numbers(value).is_empty()
}

/// Whether a number above 2^53 was rounded: its digits differ in `sent` and `returned`, but both give the same float.
pub fn was_rounded(sent: &JsonValue, returned: &JsonValue) -> bool {
    let mut pairs = large_numbers(sent).into_iter().zip(large_numbers(returned));
    pairs.any(|(sent, returned)| sent.text != returned.text && sent.float == returned.float)
}

/// A number above 2^53.
struct LargeNumber<'a> {
    /// The number as the node wrote it.
    text: &'a str,
    /// The nearest float.
    float: f64,
}

impl LargeNumber<'_> {
    /// Whether the text has a fraction or an exponent, or is the float with the fewest significant digits.
    fn is_printed_like_a_float(&self) -> bool {
        self.text.contains(['.', 'e', 'E']) || self.text == self.float.to_string()
    }

    fn equals_its_float(&self) -> bool {
        self.text == format!("{:.0}", self.float)
    }

    fn uses_last_bit(&self) -> bool {
        self.float.to_bits() % 2 == 1
    }

    /// A nanosecond timestamp ends in 000 if the clock ticks only once per microsecond or millisecond. It can then look
    /// rounded even though it is exact. Nanosecond timestamps stay below 2^62 until the year 2116.
    fn may_be_timestamp(&self) -> bool {
        self.text.parse::<u64>().is_ok_and(|nanos| nanos < (1 << 62) && nanos.is_multiple_of(1000))
    }
}

/// The numbers above 2^53 anywhere in a value.
fn large_numbers(value: &JsonValue) -> Vec<LargeNumber<'_>> {
    let mut large = vec![];
    let mut unvisited = vec![JsonKey::from(value)];
    while let Some(part) = unvisited.pop() {
        match part {
            JsonKey::Array(items) => unvisited.extend(items),
            JsonKey::Object(fields) => unvisited.extend(fields.into_values()),
            JsonKey::Number(number) => {
                if let Ok(float) = number.text.parse::<f64>()
                    && float.abs() >= MAX_EXACT
                {
                    large.push(LargeNumber { text: number.text, float });
                }
            }
            _ => {}
        }
    }
    large
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_numbers_with_the_digits_of_floats_look_rounded() {
        for (values, expected) in [
            ("[1790000000123456800, 7]", true),
            ("[1790000000123456768, 1790000000123457024]", true),
            (r#"{"time": -1.7900000001234568e18}"#, true),
            ("[1790000000123456800, 1790000000123456789]", false),
            ("[7507804160004194304, 7507804160008388608]", false),
            (r#"[9007199254740991, "1790000000123456800"]"#, false),
        ] {
            let value = JsonValue::read(serde_json::from_str(values).unwrap()).unwrap();
            assert_eq!(look_rounded([&value]), expected, "{values}");
        }
    }

    #[test]
    fn timestamps_from_a_coarse_clock_do_not_look_rounded() {
        for (values, expected) in [
            ("[1893456000123000000, 1893456000123457000]", false),
            // This timestamp is also the exact value of a float.
            ("[1893456000124000000]", false),
            ("[1893456000123000000, 1790000000123456800]", true),
            ("[1.893456000123e18]", true),
            ("[7507804160004194000]", true),
        ] {
            let value = JsonValue::read(serde_json::from_str(values).unwrap()).unwrap();
            assert_eq!(look_rounded([&value]), expected, "{values}");
        }
    }
}
