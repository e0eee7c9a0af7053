//! Callouts are numbers such as ① at the ends of lines in a listing. A list below the listing explains each number.

use crate::page::{Fault, Mark};

/// Appends the callouts in `mark` to the listing's lines. For example, if `comment` is `//`, the callout `① node.rpc`
/// appends `// ①` to the line that contains `node.rpc`.
///
/// # Errors
/// If a callout is malformed, or doesn't match exactly one line. Only lines that `may_hold` accepts are searched.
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

/// Splits `① some text` into `①` and `some text`. Returns `None` if the text doesn't start with a circled number.
pub fn numbered(text: &str) -> Option<(char, &str)> {
    let number = text.chars().next().filter(|first| ('①'..='⑳').contains(first))?;
    Some((number, text[number.len_utf8()..].trim()))
}
