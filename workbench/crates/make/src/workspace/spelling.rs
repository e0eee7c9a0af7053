//! Detects typos in names.

const MAX_EDITS: usize = 2;

/// The edit distance between two names, ignoring case and punctuation. `None` if it is too large for a typo.
pub(super) fn typos(typed: &str, meant: &str) -> Option<usize> {
    let letters = |name: &str| -> String {
        name.to_lowercase().chars().filter(|letter| letter.is_alphanumeric()).collect()
    };
    let edits = strsim::levenshtein(&letters(typed), &letters(meant));
    (edits <= MAX_EDITS).then_some(edits)
}
