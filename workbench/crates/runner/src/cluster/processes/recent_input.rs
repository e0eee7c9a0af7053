//! The last lines that were sent to a process. They are shown to the user if the process exits.

use std::collections::VecDeque;

use world::text::truncate;

/// The longest line that Go's `bufio.Scanner` and Python's `asyncio.StreamReader` accept by default.
const COMMON_LINE_LIMIT: usize = 64 * 1024;

#[derive(Debug, Default)]
pub struct RecentInput {
    /// Oldest first.
    lines: VecDeque<Line>,
    /// The last client request that was dropped from `lines`.
    earlier_request: Option<Line>,
    /// The size of the first long line, and the number of lines sent after it. See [`COMMON_LINE_LIMIT`].
    first_long_line: Option<(usize, usize)>,
}

#[derive(Debug)]
struct Line {
    bytes: usize,
    start: String,
    is_from_client: bool,
}

impl Line {
    fn row(&self) -> String {
        format!("\n  {} bytes: {}", self.bytes, self.start)
    }
}

impl RecentInput {
    /// How many lines are kept. One isn't enough, because more lines may be sent before an exit is noticed.
    const MAX_LINES: usize = 3;

    /// A long line is blamed for an exit only if fewer than this many lines were sent after it.
    const LINES_UNTIL_SURVIVED: usize = 32;

    /// Adds a line, without its newline.
    pub fn push(&mut self, line: &str, is_from_client: bool) {
        if self.lines.len() == RecentInput::MAX_LINES {
            let oldest = self.lines.pop_front().filter(|line| line.is_from_client);
            self.earlier_request = oldest.or(self.earlier_request.take());
        }
        self.lines.push_back(Line {
            bytes: line.len(),
            start: truncate(line, 200),
            is_from_client,
        });
        match &mut self.first_long_line {
            Some((_, later)) => *later += 1,
            None if line.len() >= COMMON_LINE_LIMIT => self.first_long_line = Some((line.len(), 0)),
            None => {}
        }
    }

    /// Describes the recent input for an exit report. Each paragraph starts with an empty line.
    pub fn describe(&self) -> String {
        if self.lines.is_empty() {
            return String::new();
        }
        let mut text = "\n\nThe last lines that were sent to its stdin:".to_owned();
        text.extend(self.lines.iter().map(Line::row));
        if let Some(request) = &self.earlier_request
            && !self.lines.iter().any(|line| line.is_from_client)
        {
            text += &format!("\n\nBefore those, the last request from a client:{}", request.row());
        }
        if let Some((bytes, ..RecentInput::LINES_UNTIL_SURVIVED)) = self.first_long_line {
            text += &format!(
                "\n\nIt had just been sent its first line of 64 KiB or more ({bytes} bytes). Some line\n\
                 readers, such as Go's bufio.Scanner, stop there unless you raise their limit."
            );
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_request_is_shown_even_if_gossip_has_followed_it() {
        let mut input = RecentInput::default();
        input.push("request", true);
        (0..5).for_each(|_| input.push("gossip", false));
        assert!(input.describe().ends_with("from a client:\n  7 bytes: request"));
    }

    #[test]
    fn a_long_line_is_mentioned_until_the_process_has_survived_it() {
        let mut input = RecentInput::default();
        input.push(&"x".repeat(70_000), false);
        (0..5).for_each(|_| input.push("{}", false));
        assert!(input.describe().contains("64 KiB or more (70000 bytes)"));
        (0..RecentInput::LINES_UNTIL_SURVIVED).for_each(|_| input.push("{}", false));
        input.push(&"x".repeat(80_000), false);
        let text = input.describe();
        assert!(
            text.contains("\n  2 bytes: {}\n  80000 bytes: xxx") && !text.contains("64 KiB"),
            "{text}"
        );
    }
}
