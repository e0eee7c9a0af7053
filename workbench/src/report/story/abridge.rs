//! Shortens a long list of lines, and keeps the lines that matter.

/// A line of an abridged list, or a gap in it.
#[derive(Debug, PartialEq, Eq)]
pub enum Part<'a, T> {
    Line(&'a T),
    /// This many lines are omitted.
    Gap(usize),
}

/// Shortens `lines` to at most `max` parts. It first tries to keep every notable line and the lines around it.
/// If the result is still too long, it also omits the middle of the list, including any notable lines there.
pub fn abridge<T>(lines: &[T], max: usize, is_notable: impl Fn(&T) -> bool) -> Vec<Part<'_, T>> {
    let keeping = |ends: usize| {
        let mut parts = vec![];
        for stretch in lines.chunk_by(|one, next| !is_notable(one) && !is_notable(next)) {
            // A gap is printed as a line too, so it only saves space if it replaces at least two lines.
            if let omitted @ 2.. = stretch.len().saturating_sub(2 * ends) {
                parts.extend(stretch[..ends].iter().map(Part::Line));
                parts.push(Part::Gap(omitted));
                parts.extend(stretch[ends + omitted..].iter().map(Part::Line));
            } else {
                parts.extend(stretch.iter().map(Part::Line));
            }
        }
        parts
    };
    (1..=max).rev().map(keeping).find(|parts| parts.len() <= max).unwrap_or_else(|| {
        let mut parts = keeping(1);
        let is_line = |part: &Part<T>| matches!(part, Part::Line(_));
        // The new gap absorbs any adjacent gap.
        let start = parts[..max / 2].iter().rposition(is_line).map_or(0, |last| last + 1);
        let mut end = parts.len() - (max - 1) / 2;
        end += parts[end..].iter().take_while(|part| !is_line(part)).count();
        let size = |part| if let Part::Gap(omitted) = part { omitted } else { 1 };
        let omitted = parts.drain(start..end).map(size).sum();
        parts.insert(start, Part::Gap(omitted));
        parts
    })
}

/// Puts back any essential lines that were omitted. `parts` must be an abridged version of `lines`.
pub fn restore<'a, T>(
    parts: Vec<Part<'a, T>>,
    mut lines: &'a [T],
    is_essential: impl Fn(&T) -> bool,
) -> Vec<Part<'a, T>> {
    let mut restored = vec![];
    for part in parts {
        let length = if let Part::Gap(omitted) = part { omitted } else { 1 };
        let (covered, rest) = lines.split_at(length);
        lines = rest;
        let stretches = covered.chunk_by(|one, next| !is_essential(one) && !is_essential(next));
        restored.extend(stretches.map(|stretch| match stretch {
            [line] => Part::Line(line),
            _ => Part::Gap(stretch.len()),
        }));
    }
    restored
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Capital letters are notable, and `X` is essential.
    fn abridged(lines: &str, max: usize) -> String {
        let lines: Vec<char> = lines.chars().collect();
        let show = |part| match part {
            Part::Line(line) => char::to_string(line),
            Part::Gap(omitted) => omitted.to_string(),
        };
        let parts = abridge(&lines, max, char::is_ascii_uppercase);
        restore(parts, &lines, |line| *line == 'X').into_iter().map(show).collect()
    }

    #[test]
    fn notable_lines_and_their_neighbours_remain() {
        assert_eq!(abridged("abcdefghKij", 11), "abcdefghKij");
        assert_eq!(abridged("abcdefghKij", 8), "ab4ghKij");
        assert_eq!(abridged("abcdefghKij", 6), "a6hKij");
        assert_eq!(abridged("ABCDEFG", 5), "AB3FG");
        assert_eq!(abridged("abcdABCDefgh", 5), "a10h");
    }

    #[test]
    fn an_essential_line_is_never_omitted() {
        assert_eq!(abridged("ABCDXEFGH", 5), "AB2X2GH");
    }
}
