//! `output NAME` and `file PATH`: what a test has printed, or what a file holds.

use super::fenced;
use crate::page::Mark;
use crate::repository::Repository;

/// The text as code in the language `lang=`: all of it, or its `lines=`.
pub fn output(mark: &Mark, text: &str) -> Result<String, String> {
    let all: Vec<&str> = text.trim_end().lines().collect();
    let (mut language, mut shown) = ("text", &all[..]);
    for option in mark.words.iter().skip(1) {
        match option.split_once('=') {
            Some(("lang", name)) => language = name,
            Some(("lines", range)) => {
                let wrong =
                    format!("{option}: give the first and the last line, within 1..{}", all.len());
                shown = lines(&all, range).ok_or(wrong)?;
            }
            _ => return Err(format!("{option}: only lang=… and lines=… may follow the name")),
        }
    }
    Ok(fenced(language, shown))
}

/// The same for a file. The header of one of insta's snapshots is left out.
pub fn file(mark: &Mark, repository: &Repository) -> Result<String, String> {
    let file = repository.read(mark.source())?;
    let snapshot = file.strip_prefix("---\nsource:").and_then(|rest| rest.split_once("\n---\n"));
    output(mark, snapshot.map_or(&file, |(_, content)| content))
}

/// The lines `first..last`, both counted from 1 and both shown.
fn lines<'a>(all: &'a [&str], range: &str) -> Option<&'a [&'a str]> {
    let (first, last) = range.split_once("..")?;
    let (first, last): (usize, usize) = (first.parse().ok()?, last.parse().ok()?);
    all.get(first.checked_sub(1)?..last).filter(|lines| !lines.is_empty())
}
