//! Detects typos in names.

const MAX_EDITS: usize = 2;

/// The edit distance between two names, ignoring case and punctuation. `None` if it is too large for a typo.
pub(super) fn typos(typed: &str, meant: &str) -> Option<usize> {
    let letters = |name: &str| -> Vec<char> {
        name.to_lowercase().chars().filter(|letter| letter.is_alphanumeric()).collect()
    };
    let (typed, meant) = (letters(typed), letters(meant));
    // Compute the Levenshtein distance, keeping only the latest row of the table.
    let mut row: Vec<usize> = (0..=meant.len()).collect();
    for letter in typed {
        let mut next = vec![row[0] + 1];
        for (index, other) in meant.iter().enumerate() {
            let replaced = row[index] + usize::from(letter != *other);
            next.push(replaced.min(row[index + 1] + 1).min(next[index] + 1));
        }
        row = next;
    }
    row.pop().filter(|edits| *edits <= MAX_EDITS)
}
