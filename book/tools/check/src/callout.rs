//! Callouts: numbers at the ends of lines of code, which a list below explains.

use crate::page::{Fault, Mark};

/// The lines with the mark's callouts, such as `① while node.rpc`, in comments that begin with `comment`.
///
/// # Errors
/// The first callout whose piece of code is not in exactly one of the lines that `may_hold` one.
pub fn place(
    mark: &Mark,
    lines: &[String],
    comment: &str,
    may_hold: impl Fn(&str) -> bool,
) -> Result<Vec<String>, Fault> {
    let mut placed = lines.to_vec();
    for (line, text) in &mark.callouts {
        let Some((number, piece)) = numbered(text) else {
            let why = "is not a callout: write a number and a piece of the code's line";
            return Err((*line, format!("`{text}` {why}, such as `① while node.rpc`")));
        };
        let holds = |index: &usize| may_hold(&lines[*index]) && lines[*index].contains(piece);
        let found: Vec<_> = (0..lines.len()).filter(holds).collect();
        let [index] = found[..] else {
            let why = "of the lines shown here have this piece of code; exactly one must";
            return Err((*line, format!("{text}: {} {why}", found.len())));
        };
        if placed[index] == lines[index] {
            placed[index] += &format!(" {comment}");
        }
        placed[index] += &format!(" {number}");
    }
    Ok(placed)
}

/// A text that begins with the number of a callout: the number, and the rest.
pub fn numbered(text: &str) -> Option<(char, &str)> {
    let number = text.chars().next().filter(|first| ('①'..='⑳').contains(first))?;
    Some((number, text[number.len_utf8()..].trim()))
}
