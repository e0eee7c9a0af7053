//! `replay NAME at=4.06 clock=name` and `lab NAME`: runs that a test has recorded, for the book's scripts to play.

use crate::page::Mark;

/// The trace as a comment.
pub fn replay(mark: &Mark, trace: &str) -> Result<String, String> {
    for option in mark.words.iter().skip(1) {
        match option.split_once('=') {
            Some(("at", seconds)) if seconds.parse::<f64>().is_ok() => {}
            Some(("clock", _)) => {}
            _ => {
                return Err(format!(
                    "{option}: only at=SECONDS and clock=NAME may follow the name"
                ));
            }
        }
    }
    // JSON has these signs in strings alone. Written like this, they can't end the comment.
    Ok(format!("<!-- {} -->\n", trace.trim().replace('<', "\\u003c").replace('>', "\\u003e")))
}
