//! Checks the label and captions of each replay, which is a recorded run embedded in a page. They are written as a
//! Markdown block quote below the replay, where the book's JavaScript reads them.

use crate::page::{Fault, Part};

/// What is wrong with the captions of a page's replays.
pub fn faults(parts: &[Part]) -> Vec<Fault> {
    let mut faults = Vec::new();
    for (index, part) in parts.iter().enumerate() {
        let Part::Mark(mark) = part else { continue };
        if mark.kind != "replay" {
            continue;
        }
        // Skip the `<!-- replay … -->` comment and the empty line after it.
        let mut quoted = parts.iter().skip(index + 2).map_while(|part| match part {
            Part::Line { line, text, .. } if text.starts_with('>') => Some((*line, text)),
            _ => None,
        });
        if !quoted.next().is_some_and(|(_, label)| label.starts_with("> **Replay.** ")) {
            faults
                .push((mark.line, "write a label below: `> **Replay.** A value is lost.`".into()));
        }
        let mut latest = f64::MIN;
        for (line, text) in quoted.filter(|(_, text)| text.starts_with("> -")) {
            match caption(text) {
                Some((at, _)) if at >= latest => latest = at,
                Some(_) => faults.push((line, "captions must be in order of time".into())),
                None => {
                    faults.push((line, "write a caption as `> - **4.060 s** n0 retries.`".into()))
                }
            }
        }
    }
    faults
}

/// Parses a caption line into its time in seconds and its text.
pub fn caption(line: &str) -> Option<(f64, &str)> {
    let (at, words) = line.strip_prefix("> - **")?.split_once(" s** ")?;
    Some((at.parse().ok()?, words))
}
