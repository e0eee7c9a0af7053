//! Splits a page into handwritten lines and marks. A mark is an HTML comment with a generated block below it.

use std::ops::Range;

/// The start of the block of a `source` mark. It is the only line of a chapter that may link to code.
pub const SOURCE_LINKS: &str = "The whole source of ";

/// A part of a page.
pub enum Part {
    /// A handwritten line. `code` is true inside a fenced code block, including the fences.
    Line { line: usize, text: String, code: bool },
    /// A mark and its block.
    Mark(Mark),
}

/// A comment such as `<!-- listing echo/src/lib.rs -->`, and the block below it.
pub struct Mark {
    /// The number of the comment's first line, counting from 1.
    pub line: usize,
    /// The comment's first word, such as `listing`.
    pub kind: String,
    /// The remaining words of the first line.
    pub words: Vec<String>,
    /// Labels for lines of code, such as `① node.rpc`. These are the comment's other lines, with their line numbers.
    pub callouts: Vec<(usize, String)>,
    /// The generated text below the comment. It ends at the first empty line that isn't inside a code block.
    pub block: String,
    /// The indices of the block's lines.
    pub place: Range<usize>,
}

impl Mark {
    /// The name of what the mark shows, such as a file's path.
    pub fn source(&self) -> &str {
        self.words.first().map_or("", String::as_str)
    }
}

/// A line number, and a description of the problem there.
pub type Fault = (usize, String);

pub fn marks(parts: &[Part]) -> impl DoubleEndedIterator<Item = &Mark> {
    parts.iter().filter_map(|part| match part {
        Part::Mark(mark) => Some(mark),
        Part::Line { .. } => None,
    })
}

/// A page's parts, in order.
///
/// # Errors
/// If it is unclear where a block ends. Guessing could delete handwritten text when the block is regenerated.
pub fn parts(page: &str) -> Result<Vec<Part>, Fault> {
    let lines: Vec<&str> = page.lines().collect();
    let mut parts = Vec::new();
    let mut next = 0;
    while let Some(text) = lines.get(next) {
        if text.trim_start().starts_with("<!--") {
            let mark = mark(&lines, next)?;
            next = mark.place.end;
            parts.push(Part::Mark(mark));
        } else {
            let end = end_of_code(&lines, next)?;
            let (code, end) = (end.is_some(), end.unwrap_or(next + 1));
            let line =
                |index: usize| Part::Line { line: index + 1, text: lines[index].into(), code };
            parts.extend((next..end).map(line));
            next = end;
        }
    }
    Ok(parts)
}

fn mark(lines: &[&str], first: usize) -> Result<Mark, Fault> {
    let line = first + 1;
    let is_filled = |index: &usize| lines.get(*index).is_some_and(|text| !text.trim().is_empty());
    let last = (first..).take_while(is_filled).find(|index| lines[*index].contains("-->"));
    let last = last.unwrap_or(first);
    let comment = lines[first..=last].join("\n");
    let inside = comment.strip_prefix("<!--").and_then(|rest| rest.trim_end().strip_suffix("-->"));
    let inside =
        inside.ok_or((line, "a mark begins a line with <!-- and ends one with -->".into()))?;
    let mut inside = inside.trim_end().lines().map(|text| text.trim().to_owned());
    let head = inside.next().unwrap_or_default();
    let mut words = head.split_whitespace().map(str::to_owned);

    let is_table = head.starts_with("table ");
    let mut place = last + 1..last + 1;
    while is_filled(&place.end) {
        let (index, text) = (place.end, lines[place.end]);
        // A block may start with one line that isn't code: a caption, a picture, links to source files, or an mdBook
        // `#include` comment. The rest of the block must be fenced code, except in a table.
        let is_caption = lines.get(index + 1).is_some_and(|next| fence(next).is_some());
        let is_own = is_caption
            || ["![", SOURCE_LINKS, "<!-- {"].iter().any(|start| text.starts_with(start));
        place.end = match end_of_code(lines, index)? {
            Some(end) => end,
            None if is_table && text.starts_with('|') => index + 1,
            None if is_own && place.is_empty() => index + 1,
            None => {
                return Err((index + 1, "leave an empty line after a mark and its block".into()));
            }
        };
    }
    Ok(Mark {
        line,
        kind: words.next().unwrap_or_default(),
        words: words.collect(),
        callouts: (line + 1..).zip(inside).collect(),
        block: lines[place.clone()].iter().map(|text| format!("{text}\n")).collect(),
        place,
    })
}

/// If a fenced code block starts at `lines[first]`, returns the index of the line after the block.
fn end_of_code(lines: &[&str], first: usize) -> Result<Option<usize>, Fault> {
    let Some(fence) = fence(lines[first]) else { return Ok(None) };
    let next = (first + 1..lines.len()).find(|index| lines[*index].trim_start().starts_with(fence));
    match next {
        // A closing fence names no language. If the next fence names a language, this block was never closed.
        Some(last) if lines[last].trim().chars().all(|sign| fence.contains(sign)) => {
            Ok(Some(last + 1))
        }
        _ => Err((first + 1, format!("this code is not closed: end it with {fence}"))),
    }
}

fn fence(line: &str) -> Option<&str> {
    let line = line.trim_start();
    let language = line.trim_start_matches(['`', '~']);
    let fence = &line[..line.len() - language.len()];
    (fence.len() >= 3 && !language.contains('`')).then_some(fence)
}
