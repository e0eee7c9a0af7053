//! Detects words that would otherwise become arguments of the node, so that the run would proceed without a flag.

use clap::error::ErrorKind;
use clap::{Command, Error};
use world::text::escape_control;

use super::node_arguments::{check_node_arguments, make_variable};

/// Fails with advice if a word is a mistyped flag or value. `words` are the arguments after the command's name. Words
/// after `--` belong to the node, and are not checked.
pub fn check_words(command: &Command, words: &[&str]) -> Result<(), Error> {
    // `watch` would mistake a make variable such as `SEED=1` for the name of a stage, so reject such variables.
    let is_watch = command.get_name() == "watch";
    let variable = |word| make_variable(command, word).filter(|_| is_watch);
    match super::own(words).iter().find_map(|word| pasted_symbol(word).or(variable(word))) {
        Some(mistake) => Err(Error::raw(ErrorKind::UnknownArgument, mistake + "\n")),
        None => check_node_arguments(command, words),
    }
}

/// A web page may replace the hyphens of a flag with a dash, or put an invisible character before them.
fn pasted_symbol(word: &str) -> Option<String> {
    let first = word.trim_start_matches('-').chars().next()?;
    if first.is_ascii() || first.is_alphanumeric() {
        return None;
    }
    let (word, code) = (escape_control(word), u32::from(first));
    Some(format!(
        "`{word}` starts with U+{code:04X}, which is not an ASCII character. If you have pasted it, type it again: \
         a flag starts with `--`"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flag_with_another_dash_or_an_invisible_character_is_rejected() {
        for start in ["–-", "-–", "–", "—", "−−", "－－", "“--", "\u{a0}--", "\u{200b}--"]
        {
            assert!(pasted_symbol(&format!("{start}nemesis")).is_some(), "{start}");
        }
        assert!(pasted_symbol("–-nemesis").unwrap().starts_with("`–-nemesis` starts with U+2013"));
    }

    #[test]
    fn ordinary_flags_and_values_are_accepted() {
        for word in ["--nemesis", "-w", "-", "-5", "", "--store=runs–2", "größe–2", "über"] {
            assert_eq!(pasted_symbol(word), None, "{word}");
        }
    }
}
