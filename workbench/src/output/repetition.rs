//! Keeps a panic or a rejection from appearing twice: in a run's story or error, and again in a row below it.

/// Output that the user has already seen.
pub(crate) struct ShownText(String);

impl ShownText {
    pub fn new(text: &str) -> ShownText {
        ShownText(letters_and_digits(text).collect())
    }

    /// Whether the output has the start of `quote`. Wrapping and escaping change only spaces and punctuation, so those
    /// are ignored.
    pub fn has(&self, quote: &str) -> bool {
        /// A longer quote may have been truncated.
        const COMPARED_CHARS: usize = 120;
        let start: String = letters_and_digits(quote).take(COMPARED_CHARS).collect();
        !start.is_empty() && self.0.contains(&start)
    }
}

fn letters_and_digits(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|character| character.is_alphanumeric())
}
