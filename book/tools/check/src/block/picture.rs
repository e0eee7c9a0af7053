//! Generates the Markdown below a `<!-- picture NAME -->` comment. The picture is an SVG that a test has drawn.

use crate::page::Mark;
use crate::repository::{PAGES, PICTURES};

/// A Markdown image whose alt text is the SVG's `aria-label`.
pub fn picture(mark: &Mark, page: &str, svg: &str) -> Result<String, String> {
    let [name] = &mark.words[..] else {
        return Err("give only the file name, and put the caption in the next paragraph".into());
    };
    let label = svg.split_once("aria-label=\"").and_then(|(_, rest)| rest.split('"').next());
    let label = label.ok_or(format!("{name} needs an aria-label that describes it"))?;
    let folder = if page.starts_with(PAGES) { &PICTURES[PAGES.len()..] } else { PICTURES };
    Ok(format!("![{label}]({folder}{name})\n"))
}
