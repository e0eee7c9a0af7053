//! Helpers that read and edit a command line without clap.
//!
//! A word is a flag (`--rate`), a flag with its value (`--rate=5`, `-wecho`), or any other argument. The words after
//! `--` belong to the node, so these functions ignore them and leave them unchanged.

pub(super) mod mistyped;
pub(super) mod node_arguments;

/// The workbench's own arguments: the words before `--`.
pub(crate) fn own<W: AsRef<str>>(words: &[W]) -> &[W] {
    words.split(|word| word.as_ref() == "--").next().unwrap_or_default()
}

/// Whether a flag such as `--seed` is present, with or without a value.
pub(crate) fn has(words: &[impl AsRef<str>], flag: &str) -> bool {
    own(words).iter().any(|word| word.as_ref().split('=').next() == Some(flag))
}

/// All values given to a flag, in order. `spellings` lists the flag's names, such as `-w` and `--workload`.
pub(crate) fn values<'a>(words: &[&'a str], spellings: &[&str]) -> Vec<&'a str> {
    let words = own(words);
    let value_at = |index: usize, flag: &str| match words[index].strip_prefix(flag)? {
        "" => words.get(index + 1).copied().filter(|next| !next.starts_with('-')),
        rest => rest.strip_prefix('=').or((!flag.starts_with("--")).then_some(rest)),
    };
    let value = |index| spellings.iter().find_map(|flag| value_at(index, flag));
    (0..words.len()).filter_map(value).collect()
}

/// Removes the `flags` with their values, and the `switches`, which take no value.
pub(crate) fn without_flags<'a>(
    words: impl IntoIterator<Item = &'a str>,
    flags: &[&str],
    switches: &[&str],
) -> Vec<&'a str> {
    let (mut words, mut kept) = (words.into_iter().peekable(), vec![]);
    while let Some(word) = words.next() {
        match word.split_once('=') {
            _ if word == "--" => kept.extend([word].into_iter().chain(words.by_ref())),
            Some((name, _)) if flags.contains(&name) => {}
            _ if flags.contains(&word) => {
                words.next();
                // `--watch` is the only flag that takes several values, so skip its remaining values too.
                while words.next_if(|next| word == "--watch" && !next.starts_with('-')).is_some() {}
            }
            _ if switches.contains(&word) => {}
            _ => kept.push(word),
        }
    }
    kept
}

/// Inserts `flags` after the existing flags, but before the node's arguments.
pub(crate) fn add_flags<'a>(words: &mut Vec<&'a str>, flags: &[&'a str]) {
    let end = own(words).len();
    words.splice(end..end, flags.iter().copied());
}
