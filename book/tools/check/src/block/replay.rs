//! Embeds a recorded run, called a *trace*, below a `<!-- replay NAME -->` or `<!-- lab NAME -->` comment.
//!
//! A page opened from `file://` can't fetch a file, so the trace has to be inside the built page. To keep the trace out
//! of the Markdown, we generate only the line `<!-- {{#include traces/NAME}} -->`. When mdBook builds the page, it
//! replaces the `#include` with the trace.

use crate::page::Mark;

/// The start of the generated line. This `#include` is the only mdBook directive that a page may contain.
pub const INCLUDE_TRACE: &str = "<!-- {{#include traces/";

/// Validates the mark's options, and returns the HTML comment that includes the trace's file.
pub fn replay(mark: &Mark) -> Result<String, String> {
    for option in mark.words.iter().skip(1) {
        match option.split_once('=') {
            Some(("at", seconds)) if seconds.parse::<f64>().is_ok() => {}
            Some(("clock", _) | ("controls", "open")) => {}
            _ => {
                return Err(format!(
                    "{option}: only at=SECONDS, clock=NAME and controls=open may follow the name"
                ));
            }
        }
    }
    Ok([INCLUDE_TRACE, mark.source(), "}} -->\n"].concat())
}

/// The contents of a trace's file.
pub fn trace_file(trace: &str) -> String {
    // In JSON, `<` and `>` occur only in strings. Escape them, so they can't end the HTML comment.
    format!("{}\n", trace.trim().replace('<', "\\u003c").replace('>', "\\u003e"))
}
