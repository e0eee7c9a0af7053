//! Words as a shell reads them.

/// The words of a text, without their quotes. If a quote is not closed, quotes are characters like any other.
pub fn words(text: &str) -> Vec<String> {
    shlex::split(&text.replace("\r\n", "\n"))
        .unwrap_or_else(|| text.split_ascii_whitespace().map(str::to_owned).collect())
}

/// A text as one word, in quotes only if it needs them.
pub(crate) fn word(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "-_./,:=@%+".contains(c);
    if text.chars().all(is_plain) { text.to_owned() } else { in_quotes(text) }
}

/// A text in double quotes, or in single ones if a shell would change it there.
pub(crate) fn in_quotes(text: &str) -> String {
    match text.contains(['"', '$', '`', '\\', '!']) {
        true => format!("'{}'", text.replace('\'', r"'\''")),
        false => format!("\"{text}\""),
    }
}

/// A path with the home folder in place of a leading `~`. Only some shells replace that of `BIN=~/node`.
pub(crate) fn with_home(path: &str) -> String {
    match (path.strip_prefix("~/"), std::env::var("HOME")) {
        (Some(rest), Ok(home)) => format!("{home}/{rest}"),
        _ => path.to_owned(),
    }
}
