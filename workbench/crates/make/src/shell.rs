//! Splits and quotes words as a shell does.

use std::fmt::Display;

/// Splits a text into words, and removes their quotes. If a quote is not closed, splits at whitespace instead.
pub fn words(text: &str) -> Vec<String> {
    shlex::split(&text.replace("\r\n", "\n"))
        .unwrap_or_else(|| text.split_ascii_whitespace().map(str::to_owned).collect())
}

/// Quotes a word if a shell would otherwise split or change it. Unlike `shlex`, this leaves `SEED=1` as it is.
pub fn quoted(word: impl Display) -> String {
    let word = word.to_string();
    let is_plain = |c: char| c.is_alphanumeric() || "-_./,:=@%+".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word;
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// Puts a text in double quotes, as the book writes `FLAGS="…"`, unless a shell would then expand part of it.
pub(crate) fn in_quotes(text: &str) -> String {
    if text.contains(['"', '$', '`', '\\', '!']) { quoted(text) } else { format!("\"{text}\"") }
}

/// Expands a leading `~/` to the home folder, because not every shell does that in `BIN=~/node`.
pub(crate) fn with_home(path: &str) -> String {
    match (path.strip_prefix("~/"), std::env::var("HOME")) {
        (Some(rest), Ok(home)) => format!("{home}/{rest}"),
        _ => path.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_words_with_special_characters_are_quoted() {
        for (word, typed) in [
            ("--nemesis=partition", "--nemesis=partition"),
            ("../my node", "'../my node'"),
            ("", "''"),
            ("it's", r"'it'\''s'"),
            ("$HOME", "'$HOME'"),
            ("größe", "größe"),
        ] {
            assert_eq!(quoted(word), typed);
        }
    }
}
