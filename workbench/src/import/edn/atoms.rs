//! Converts the spelling of a single EDN value, such as a number or a string, to its normal form.

use chrono::{DateTime, SecondsFormat};

use super::value::Value;

/// The value of a word: `nil`, a boolean, a number, a keyword or a symbol.
pub fn word(word: &str) -> Value<'_> {
    match word.as_bytes() {
        [b':', ..] => Value::Keyword(&word[1..]),
        b"nil" => Value::Nil,
        b"true" => Value::Boolean(true),
        b"false" => Value::Boolean(false),
        [b'0'..=b'9', ..] | [b'+' | b'-', b'0'..=b'9', ..] => {
            number(word).unwrap_or(Value::Symbol(word))
        }
        _ => Value::Symbol(word),
    }
}

/// The value of a number in EDN or JSON. As in Clojure, `1` equals `1N`, but differs from `1.0` and from `1M`.
pub fn number(text: &str) -> Option<Value<'static>> {
    let integer = text.strip_suffix('N').unwrap_or(text);
    if let Ok(integer) = integer.parse() {
        return Some(Value::Integer(integer));
    }
    let spelling = if let Some((sign, digits)) = sign_and_digits(integer) {
        format!("{sign}{digits}")
    } else if let Some(decimal) = text.strip_suffix('M') {
        normal_decimal(decimal)?
    } else if let Some((numerator, denominator)) = text.split_once('/') {
        return ratio(numerator.parse().ok()?, denominator.parse().ok()?);
    } else {
        match text.parse::<f64>().ok()? {
            f64::INFINITY => return Some(Value::Symbol("##Inf")),
            f64::NEG_INFINITY => return Some(Value::Symbol("##-Inf")),
            // Adding zero turns -0.0 into 0.0.
            float => format!("{:?}", float + 0.0),
        }
    };
    Some(Value::Number(spelling.into()))
}

/// Splits an integer into its sign and its digits, without a plus sign or leading zeros.
fn sign_and_digits(integer: &str) -> Option<(&str, &str)> {
    let digits = integer.strip_prefix(['+', '-']).unwrap_or(integer);
    let sign = if integer.starts_with('-') { "-" } else { "" };
    let is_integer = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_integer.then_some((sign, digits.trim_start_matches('0')))
}

/// Spells an exact decimal without redundant zeros: `1.50` becomes `1.5M`, and `1500` becomes `15E2M`.
fn normal_decimal(text: &str) -> Option<String> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all_digits = format!("{whole}{fraction}");
    let (sign, digits) = sign_and_digits(&all_digits)?;
    let significant = digits.trim_end_matches('0');
    let shift = (digits.len() - significant.len()) as i64 - fraction.len() as i64;
    let exponent = exponent.parse::<i64>().ok()?.checked_add(shift)?;
    let point = usize::try_from(exponent.saturating_add(significant.len() as i64)).unwrap_or(0);
    Some(match exponent {
        _ if significant.is_empty() => "0M".to_owned(),
        0 => format!("{sign}{significant}M"),
        ..0 if point > 0 => format!("{sign}{}.{}M", &significant[..point], &significant[point..]),
        _ => format!("{sign}{significant}E{exponent}M"),
    })
}

/// A ratio in its lowest terms.
fn ratio(numerator: i64, denominator: i64) -> Option<Value<'static>> {
    if denominator <= 0 {
        return None;
    }
    let (mut divisor, mut remainder) = (denominator, numerator.rem_euclid(denominator));
    while remainder != 0 {
        (divisor, remainder) = (remainder, divisor % remainder);
    }
    Some(match (numerator / divisor, denominator / divisor) {
        (integer, 1) => Value::Integer(integer),
        (numerator, denominator) => Value::Number(format!("{numerator}/{denominator}").into()),
    })
}

/// The character that `name` stands for after a backslash: `a`, `newline` or `u00fc`.
pub fn character(name: &str) -> Option<char> {
    let code = |digits, radix| char::from_u32(u32::from_str_radix(digits, radix).ok()?);
    match name {
        "newline" => Some('\n'),
        "return" => Some('\r'),
        "space" => Some(' '),
        "tab" => Some('\t'),
        "formfeed" => Some('\u{c}'),
        "backspace" => Some('\u{8}'),
        _ if name.len() == 5 && name.starts_with('u') => code(&name[1..], 16),
        _ if name.len() > 1 && name.starts_with('o') => code(&name[1..], 8),
        _ => name.parse().ok(),
    }
}

/// Replaces the escapes in the text between a string's quotes. Returns `None` if an escape is invalid.
pub fn unescape(text: &str) -> Option<Box<str>> {
    if !text.contains('\\') {
        return Some(text.into());
    }
    // `\u` denotes a UTF-16 code unit, so two escapes may form one character.
    let (mut units, mut rest) = (vec![], text);
    while let Some((plain, escape)) = rest.split_once('\\') {
        units.extend(plain.encode_utf16());
        let is_octal = |byte: &u8| (b'0'..=b'7').contains(byte);
        let (unit, length) = match *escape.as_bytes().first()? {
            b'u' => (u16::from_str_radix(escape.get(1..5)?, 16).ok()?, 5),
            b'0'..=b'7' => {
                let length = escape.bytes().take(3).take_while(is_octal).count();
                (u16::from_str_radix(&escape[..length], 8).ok()?, length)
            }
            b'n' => (b'\n'.into(), 1),
            b't' => (b'\t'.into(), 1),
            b'r' => (b'\r'.into(), 1),
            b'f' => (0xc, 1),
            b'b' => (0x8, 1),
            itself @ (b'"' | b'\\' | b'/') => (itself.into(), 1),
            _ => return None,
        };
        units.push(unit);
        rest = &escape[length..];
    }
    units.extend(rest.encode_utf16());
    String::from_utf16(&units).ok().map(Box::from)
}

/// A tagged value. Two spellings of one instant or UUID become equal.
pub fn tagged<'a>(tag: &'a str, mut value: Value<'a>) -> Value<'a> {
    match (tag, &mut value) {
        ("uuid", Value::String(text)) => text.make_ascii_lowercase(),
        ("inst", Value::String(text)) => {
            if let Ok(instant) = DateTime::parse_from_rfc3339(text) {
                *text = instant.to_utc().to_rfc3339_opts(SecondsFormat::AutoSi, true).into();
            }
        }
        _ => {}
    }
    Value::Tagged(Box::new((tag, value)))
}
