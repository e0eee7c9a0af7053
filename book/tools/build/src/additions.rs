//! Adds to a rendered page what its Markdown can't have: the stages' source files, pictures with links, and the
//! repository's address. This happens after rendering, so that the search doesn't index the source files.

use std::fmt::Write;
use std::path::Path;

use crate::Error;
use crate::files::read;

/// The command in "Setup", and the sentence that tells a reader of the Markdown how to complete it.
const CLONE: &str = "git clone ADDRESS";
const CLONE_ADVICE: &str = " Replace ADDRESS with the address under its Code button on GitHub.";

/// Completes the HTML of a page. `source` is the folder of the Markdown files, and `repository` is the address that
/// the book was built with, if any.
pub fn complete(html: &str, source: &Path, repository: Option<&str>) -> Result<String, Error> {
    let html = replace_blocks(html, "source", |_, block| folded_files(block, source))?;
    let html = replace_blocks(&html, "picture", |name, block| {
        // The links in an SVG work only if it is part of the page.
        let svg = read(&source.join("pictures").join(name))?;
        Ok(if svg.contains("<a href=") { format!("<div>{svg}</div>") } else { block.to_owned() })
    })?;
    Ok(match repository {
        Some(address) => {
            html.replace(CLONE, &format!("git clone {}", escape(address))).replace(CLONE_ADVICE, "")
        }
        None => html,
    })
}

/// Replaces the paragraph below each comment `<!-- KIND NAME -->`. `replacement` gets the name and the paragraph.
fn replace_blocks(
    html: &str,
    kind: &str,
    replacement: impl Fn(&str, &str) -> Result<String, Error>,
) -> Result<String, Error> {
    let mark = format!("<!-- {kind} ");
    let mut pieces = html.split(&mark);
    let mut replaced = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (name, rest) = piece.split_once(" -->").unwrap_or((piece, ""));
        let Some((paragraph, rest)) = rest.trim_start().split_once("</p>") else {
            return Err(Error::msg(format!("no paragraph follows {mark}{name} -->")));
        };
        let block = replacement(name, &format!("{paragraph}</p>"))?;
        write!(replaced, "{mark}{name} -->\n{block}{rest}")?;
    }
    Ok(replaced)
}

/// Turns a paragraph such as `The source of echo: [lib.rs](../../echo/src/lib.rs)` into a fold with the files.
fn folded_files(paragraph: &str, source: &Path) -> Result<String, Error> {
    let mut pieces = paragraph.trim_start_matches("<p>").split("<a href=\"");
    let title = pieces.next().unwrap_or_default();
    let mut listings = String::new();
    let mut lines = 0;
    for link in pieces.filter_map(|piece| piece.split('"').next()) {
        let code = read(&source.join(link))?;
        lines += code.lines().count();
        // `theme/figures.js` treats this like a listing that the page itself has.
        let path = link.trim_start_matches("../");
        writeln!(
            listings,
            "<!-- listing {path} -->\n<p><code>{path}</code></p>\n\
             <pre><code class=\"language-rust\">{}</code></pre>",
            escape(&code)
        )?;
    }
    Ok(format!(
        "<details class=\"source\"><summary>{title}{lines} lines</summary>\n{listings}</details>"
    ))
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
