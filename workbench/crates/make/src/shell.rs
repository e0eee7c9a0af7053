//! Splits and quotes words as a shell does.

/// Splits a text into words, and removes their quotes. If a quote is not closed, splits at whitespace instead.
pub fn words(text: &str) -> Vec<String> {
    shlex::split(&text.replace("\r\n", "\n"))
        .unwrap_or_else(|| text.split_ascii_whitespace().map(str::to_owned).collect())
}

/// Quotes a text if a shell would otherwise split or change it.
pub(crate) fn word(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "-_./,:=@%+".contains(c);
    if text.chars().all(is_plain) { text.to_owned() } else { in_quotes(text) }
}

/// Puts a text in double quotes, or in single quotes if a shell would expand part of it.
pub(crate) fn in_quotes(text: &str) -> String {
    match text.contains(['"', '$', '`', '\\', '!']) {
        true => format!("'{}'", text.replace('\'', r"'\''")),
        false => format!("\"{text}\""),
    }
}

/// Expands a leading `~/` to the home folder, because not every shell does that in `BIN=~/node`.
pub(crate) fn with_home(path: &str) -> String {
    match (path.strip_prefix("~/"), std::env::var("HOME")) {
        (Some(rest), Ok(home)) => format!("{home}/{rest}"),
        _ => path.to_owned(),
    }
}
