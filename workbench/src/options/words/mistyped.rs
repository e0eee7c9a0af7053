//! Detects flags that were damaged by copying from a web page, for example with an en dash in place of two hyphens.
//!
//! Such a flag would otherwise become an argument of the node, and the run would silently proceed without the flag.

use clap::error::ErrorKind;
use clap::{Command, Error};
use common::is_invisible;
use world::text::escape_control;

use super::node_arguments::{check_node_arguments, make_variable};

/// Fails with advice if a word is a mistyped flag or value. `words` are the arguments after the command's name. Words
/// after `--` belong to the node, and are not checked.
pub fn check_words(command: &Command, words: &[&str]) -> Result<(), Error> {
    let mut own = super::own(words).iter();
    // `watch` would mistake a make variable such as `SEED=1` for the name of a stage, so reject such variables.
    let is_watch = command.get_name() == "watch";
    let variable = |word| make_variable(command, word).filter(|_| is_watch);
    match own.find_map(|word| mistake(word, |flag| has_flag(command, flag)).or(variable(word))) {
        Some(mistake) => Err(Error::raw(ErrorKind::UnknownArgument, mistake + "\n")),
        None => check_node_arguments(command, words),
    }
}

fn has_flag(command: &Command, flag: &str) -> bool {
    command.get_arguments().any(|known| {
        let longs = known.get_long_and_visible_aliases().into_iter().flatten();
        let shorts = known.get_short_and_visible_aliases().into_iter().flatten();
        longs.map(|long| format!("--{long}")).any(|long| long == flag)
            || shorts.map(|short| format!("-{short}")).any(|short| short == flag)
    })
}

/// If `word` is mistyped, returns a message that says what is wrong and what to write instead.
fn mistake(word: &str, is_flag: impl Fn(&str) -> bool) -> Option<String> {
    let (name, value) = word.split_once('=').unwrap_or((word, ""));
    let Some(flag) = flag(name) else { return mistake_in_value(word) };
    match name.chars().find(|character| is_unusual(*character)) {
        Some(odd) => Some(instead(name, odd, &flag)),
        None if flag != name && is_flag(&flag) => {
            Some(format!("there is no flag `{name}`: write `{flag}`"))
        }
        None => mistake_in_value(value),
    }
}

/// If a word starts with any kind of dash, returns the flag that was meant: `--nemesis` for `–nemesis` or `-Nemesis`.
fn flag(name: &str) -> Option<String> {
    let plain = plain(name);
    let letters = plain.trim_start_matches('-');
    let is_number = letters.starts_with(|first: char| first.is_ascii_digit() || first == '.');
    match letters.chars().count() {
        _ if letters == plain || name == "-" || is_number => None,
        1 => Some(format!("-{letters}")),
        _ => Some(format!("--{}", letters.to_lowercase().replace('_', "-"))),
    }
}

/// Like [`mistake`], for a value. Unlike a flag, a value may contain any kind of dash.
fn mistake_in_value(value: &str) -> Option<String> {
    let plain = plain(value);
    if plain.is_empty() && !value.is_empty() {
        let line_end = "a backslash continues a line only if nothing follows it";
        return Some(format!("one of the arguments is blank: {line_end}"));
    }
    let edges = [value.chars().next(), value.chars().last()].into_iter().flatten();
    let mut odd_edges = edges.filter(|edge| is_unusual(*edge) && !is_dash(*edge));
    // The shell doesn't split words at a non-breaking space, so a value and the next flag can arrive as one word. Skip
    // this check if the value contains a plain space, which shows that the user quoted it on purpose.
    let hides_flag = !value.contains(' ') && plain.contains(" -");
    let odd = odd_edges.next().or_else(|| value.chars().find(|one| hides_flag && is_unusual(*one)));
    odd.map(|odd| instead(value, odd, &plain))
}

fn instead(typed: &str, odd: char, meant: &str) -> String {
    let (typed, code) = (escape_control(typed), u32::from(odd));
    let name = match odd {
        '–' => "an en dash",
        '—' => "an em dash",
        '−' => "a minus sign",
        '\r' => "a carriage return from a Windows line ending",
        _ if is_dash(odd) => "a dash that is not a hyphen",
        _ if is_quote(odd) => "a curly quote",
        '\u{a0}' => "a non-breaking space",
        _ if odd.is_whitespace() => "an unusual space",
        _ => "an invisible character",
    };
    format!("`{typed}` has {name} (U+{code:04X}) in it: write `{meant}`")
}

/// Replaces unusual dashes and spaces with plain ones, and removes curly quotes and invisible characters.
fn plain(word: &str) -> String {
    let plain = word.chars().filter_map(|character| match character {
        _ if is_dash(character) => Some('-'),
        _ if character.is_whitespace() => Some(' '),
        _ if is_unusual(character) => None,
        _ => Some(character),
    });
    plain.collect::<String>().trim().to_owned()
}

fn is_unusual(character: char) -> bool {
    let is_space = character.is_whitespace() && character != ' ';
    is_dash(character) || is_quote(character) || is_space || is_invisible(character)
}

fn is_dash(character: char) -> bool {
    matches!(character, '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{fe58}' | '\u{fe63}' | '\u{ff0d}')
}

fn is_quote(character: char) -> bool {
    matches!(character, '\u{2018}'..='\u{201f}')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instead_of(word: &str) -> Option<String> {
        let known = ["--nemesis", "--node-count", "--rate", "--consistency-models", "-w"];
        let mistake = mistake(word, |flag| known.contains(&flag))?;
        let meant = mistake.rsplit_once(": write `").expect("what to write").1;
        Some(meant.trim_end_matches('`').to_owned())
    }

    #[test]
    fn a_flag_with_another_dash_is_rejected_with_the_one_that_was_meant() {
        for dashes in ["–-", "-–", "–", "—", "−−", "‐‐", "‑-", "﹣﹣", "－－", "―"]
        {
            let word = format!("{dashes}nemesis");
            assert_eq!(instead_of(&word).as_deref(), Some("--nemesis"), "{word}");
            assert_eq!(instead_of(&(word + "=partition")).as_deref(), Some("--nemesis"));
        }
        for (word, meant) in [
            ("–w", "-w"),
            ("—", "--"),
            ("--node‐count", "--node-count"),
            ("–verbose", "--verbose"),
            ("-nemesis", "--nemesis"),
            ("--Nemesis", "--nemesis"),
            ("--node_count", "--node-count"),
            ("--w", "-w"),
        ] {
            assert_eq!(instead_of(word).as_deref(), Some(meant), "{word}");
        }
        let named = mistake("–-nemesis", |_| true).unwrap();
        assert_eq!(named, "`–-nemesis` has an en dash (U+2013) in it: write `--nemesis`");
    }

    #[test]
    fn quotes_spaces_and_invisible_characters_from_a_page_are_rejected() {
        for (word, meant) in [
            ("“read-committed”", "read-committed"),
            ("--consistency-models=“read-committed”", "read-committed"),
            ("“--nemesis", "--nemesis"),
            ("partition”", "partition"),
            ("--nemesis\u{a0}partition", "--nemesis partition"),
            ("\u{a0}--nemesis", "--nemesis"),
            ("10\u{a0}--nemesis", "10 --nemesis"),
            ("\u{200b}--nemesis", "--nemesis"),
            ("--nemesis\u{200b}", "--nemesis"),
            ("\u{feff}--nemesis", "--nemesis"),
            ("./node\r", "./node"),
        ] {
            assert_eq!(instead_of(word).as_deref(), Some(meant), "{word}");
        }
        for blank in [" ", "\r", "\u{a0}"] {
            assert!(mistake(blank, |_| true).unwrap().contains("a backslash"), "{blank:?}");
        }
    }

    #[test]
    fn ordinary_flags_and_values_are_accepted() {
        for word in [
            "--nemesis",
            "-w",
            "-wecho",
            "-",
            "-5",
            "−5",
            "",
            "--rte",
            "--store=runs–2",
            "runs – 2",
            "größe–2",
            "two words",
            "make run MODULE=echo FLAGS=\"--rate 5\u{a0}–-nemesis\"",
        ] {
            assert_eq!(mistake(word, |flag| flag == "--nemesis"), None, "{word}");
        }
    }
}
