//! Keeps a panic or a rejection from appearing twice: in a run's story or error, and again in a row below it.

use runner::cluster::log_line::panicked;

/// Output that the user has already seen.
pub(crate) struct ShownText(String);

impl ShownText {
    pub fn new(text: &str) -> ShownText {
        ShownText(letters_and_digits(text))
    }

    /// Whether the output has the start of `quote`. Wrapping and escaping change only white space and punctuation, so
    /// those are ignored.
    pub fn has(&self, quote: &str) -> bool {
        /// A longer quote may have been truncated.
        const COMPARED_CHARS: usize = 120;
        let start: String = letters_and_digits(quote).chars().take(COMPARED_CHARS).collect();
        !start.is_empty() && self.0.contains(&start)
    }

    /// Whether the output has the whole message of a logged `panic`, as the handler's error reply quotes it.
    pub fn has_reply_to(&self, panic: &str) -> bool {
        let Some((_, location)) = panicked(panic) else { return false };
        let reply = panic.replace(&format!(" at {location}"), "");
        self.0.contains(&letters_and_digits(&reply))
    }
}

fn letters_and_digits(text: &str) -> String {
    let text = text.replace(r"\n", "").replace(r"\r", "").replace(r"\t", "");
    text.chars().filter(|character| character.is_alphanumeric()).collect()
}
