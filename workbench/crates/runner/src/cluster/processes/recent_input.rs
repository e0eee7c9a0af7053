//! The last lines that were sent to a process. They are shown to the user if the process exits.

use std::collections::{BTreeMap, VecDeque};

use world::text::truncate;

/// The longest line that Go's `bufio.Scanner` and Python's `asyncio.StreamReader` accept by default.
const COMMON_LINE_LIMIT: usize = 64 * 1024;

#[derive(Debug, Default)]
pub struct RecentInput {
    /// Oldest first.
    lines: VecDeque<Line>,
    /// Each client's latest request, until the process sends that client a message.
    unanswered: BTreeMap<String, Line>,
    /// How many lines have been sent.
    sent: u64,
    /// The size of the first long line, and the number of lines sent after it. See [`COMMON_LINE_LIMIT`].
    first_long_line: Option<(usize, usize)>,
}

#[derive(Debug, Clone)]
struct Line {
    /// The line's position in the process's input.
    number: u64,
    bytes: usize,
    start: String,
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

    /// Adds a line, without its newline. `client` is the sender's name, if the sender is a client.
    pub fn push(&mut self, line: &str, client: Option<&str>) {
        if self.lines.len() == RecentInput::MAX_LINES {
            self.lines.pop_front();
        }
        let kept = Line { number: self.sent, bytes: line.len(), start: truncate(line, 200) };
        self.sent += 1;
        if let Some(client) = client {
            self.unanswered.insert(client.to_owned(), kept.clone());
        }
        self.lines.push_back(kept);

        match &mut self.first_long_line {
            Some((_, later)) => *later += 1,
            None if line.len() >= COMMON_LINE_LIMIT => self.first_long_line = Some((line.len(), 0)),
            None => {}
        }
    }

    /// Notes that the process has sent a message to `recipient`. It has then survived the earlier requests too.
    pub fn answer(&mut self, recipient: &str) {
        if let Some(answered) = self.unanswered.remove(recipient) {
            self.unanswered.retain(|_, line| line.number > answered.number);
        }
    }

    /// Describes the recent input for an exit report. Each paragraph starts with an empty line.
    pub fn describe(&self) -> String {
        let Some(first) = self.lines.front() else { return String::new() };
        let mut text = "\n\nThe last lines that were sent to its stdin:".to_owned();
        text.extend(self.lines.iter().map(Line::row));
        if let Some(request) = self.unanswered.values().min_by_key(|line| line.number)
            && request.number < first.number
        {
            text += "\n\nBefore those, the first request since its last answer:";
            text += &request.row();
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
    fn the_oldest_unanswered_request_is_shown_whatever_has_followed_it() {
        let mut input = RecentInput::default();
        input.push("ignored", Some("c4"));
        input.push("answered", Some("c1"));
        input.push("request", Some("c3"));
        input.answer("c1");
        input.push("later", Some("c2"));
        (0..5).for_each(|_| input.push("gossip", None));
        assert!(input.describe().ends_with("its last answer:\n  7 bytes: request"));
    }

    #[test]
    fn a_long_line_is_mentioned_until_the_process_has_survived_it() {
        let mut input = RecentInput::default();
        input.push(&"x".repeat(70_000), None);
        (0..5).for_each(|_| input.push("{}", None));
        assert!(input.describe().contains("64 KiB or more (70000 bytes)"));
        (0..RecentInput::LINES_UNTIL_SURVIVED).for_each(|_| input.push("{}", None));
        input.push(&"x".repeat(80_000), None);
        let text = input.describe();
        assert!(
            text.contains("\n  2 bytes: {}\n  80000 bytes: xxx") && !text.contains("64 KiB"),
            "{text}"
        );
    }
}
