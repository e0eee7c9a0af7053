//! Lays out what `watch` prints. A terminal is cleared between rounds, and gets text that fits its width. A pipe gets the
//! same words, with each headline on a single line that starts with the time.

use std::{env, io};

use anstyle::{AnsiColor, Style};
use chrono::Local;
use runner::console::{Terminal, print, print_to};
use rustix::termios::tcgetwinsize;
use world::error::Error;
use world::text::wrap_to;

use super::failed_round::{FailedRound, FailurePart};
use super::round_outcome::{RoundKind, RoundOutcome};

/// The width of prose in a pipe.
const DEFAULT_COLUMNS: usize = 80;

/// The standard output of `watch`.
pub struct Screen {
    pub terminal: Terminal,
    /// The address of the page, such as `127.0.0.1:3001`.
    pub address: String,
}

/// Everything besides a round's result that its text depends on.
pub struct ScreenLayout<'a> {
    /// The terminal's width, or `None` for a pipe.
    pub columns: Option<usize>,
    /// The time of day.
    pub time: String,
    pub address: &'a str,
}

impl Screen {
    /// The terminal's columns and rows. The user can change them at any time.
    fn size(&self) -> Option<(usize, usize)> {
        let size = tcgetwinsize(io::stdout()).ok().filter(|_| self.terminal.has_stdout)?;
        (size.ws_col > 0 && size.ws_row > 0).then_some((size.ws_col.into(), size.ws_row.into()))
    }

    fn layout(&self) -> ScreenLayout<'_> {
        let columns = self.size().map(|(columns, _)| columns);
        ScreenLayout {
            columns,
            time: Local::now().format("%H:%M:%S").to_string(),
            address: &self.address,
        }
    }

    /// Scrolls everything out of view, and moves the cursor to the top. Some terminals would discard text that is erased.
    pub fn clear(&self) -> Result<(), Error> {
        let can_move_cursor = env::var_os("TERM").is_none_or(|name| name != "dumb");
        match self.size().filter(|_| can_move_cursor) {
            // With `NO_COLOR`, `print` would remove the escape sequence.
            Some((_, rows)) => print_to(io::stdout(), &format!("{}\x1b[H", "\n".repeat(rows))),
            None => print("\n"),
        }
    }

    /// Prints a line with the time. `kind` colours a verdict.
    pub fn headline(&self, kind: Option<RoundKind>, headline: &str) -> Result<(), Error> {
        print(&self.layout().headline(kind, headline))
    }

    /// Prints a part of a failure. The evidence replaces the round's first verdict, whose figures are about a larger run.
    pub fn failure(
        &self,
        failed: &FailedRound,
        part: FailurePart,
        hints: Option<&str>,
    ) -> Result<(), Error> {
        if part == FailurePart::Evidence {
            self.clear()?;
        }
        if part == FailurePart::Footer && self.hides_events(failed, hints) {
            print("The cause may be in the earlier events: scroll up.\n")?;
        }
        print(&self.layout().failure(failed, part, hints))
    }

    /// Whether several lines of the run's story will have scrolled away at the end of the round.
    fn hides_events(&self, failed: &FailedRound, hints: Option<&str>) -> bool {
        const FEW_LINES: usize = 4;
        let (Some((_, rows)), Some(run)) = (self.size(), &failed.run) else { return false };
        let parts = [FailurePart::Evidence, FailurePart::Clues, FailurePart::Footer];
        let text = parts.map(|part| self.layout().failure(failed, part, hints)).concat();
        let lines = text.lines().count().saturating_sub(failed.notes.lines().count());
        !run.diagnosis.story.is_empty() && lines > rows + FEW_LINES
    }

    /// Prints the end of a round that has passed, or whose nodes cannot run.
    pub fn outcome(&self, outcome: &RoundOutcome) -> Result<(), Error> {
        self.headline(Some(outcome.kind), &outcome.headline)?;
        if !outcome.text.is_empty() {
            print(&format!("\n{}\n", outcome.text))?;
        }
        Ok(())
    }
}

impl ScreenLayout<'_> {
    /// The text of one part of a failure. `hints` is the location of the chapter's hints.
    pub fn failure(&self, failed: &FailedRound, part: FailurePart, hints: Option<&str>) -> String {
        match part {
            FailurePart::Evidence => self.prose(&failed.evidence()),
            FailurePart::Clues => self.prose(&failed.clues()),
            FailurePart::Footer => self.footer(failed, hints),
        }
    }

    /// Commands and addresses are never wrapped, so that they can be copied.
    fn footer(&self, failed: &FailedRound, hints: Option<&str>) -> String {
        let mut text = failed.advice.clone();
        let headline = match (&failed.took, self.columns) {
            (Some(took), None) => format!("{} {took}", failed.headline),
            _ => failed.headline.clone(),
        };
        text += &self.headline(Some(RoundKind::Invalid), &headline);
        if let Some(run) = &failed.run {
            text += &self.prose(&run.describe_search().unwrap_or_default());
            text += &self.prose(&run.verdict());
        }
        if let Some(command) = &failed.command {
            text += &format!("To run it: {command}\n");
        }

        let page = format!("Page: http://{}", self.address);
        if let Some(hints) = hints {
            let hints = format!("Hints: {hints}");
            let fits = hints.len() + 2 + page.len() <= self.columns.unwrap_or(DEFAULT_COLUMNS);
            text.extend([hints.as_str(), if fits { "  " } else { "\n" }]);
        }
        text + &page + "\n"
    }

    /// Wraps each line that is too long, and keeps its indentation.
    fn prose(&self, text: &str) -> String {
        let columns = self.columns.unwrap_or(DEFAULT_COLUMNS);
        let mut wrapped = String::new();
        for line in text.lines() {
            let words = line.trim_start_matches(' ');
            let indent = &line[..line.len() - words.len()];
            let hanging = if indent.is_empty() { "" } else { &format!("{indent}  ") };
            wrapped += &wrap_to(columns, indent, hanging, words);
        }
        wrapped
    }

    fn headline(&self, kind: Option<RoundKind>, headline: &str) -> String {
        let style = match kind {
            Some(RoundKind::Valid) => AnsiColor::Green.on_default().bold(),
            Some(RoundKind::Invalid | RoundKind::Broken) => AnsiColor::Red.on_default().bold(),
            None => Style::new(),
        };
        let indent = self.time.len() + 2;
        let width = self.columns.unwrap_or(usize::MAX).saturating_sub(indent);
        let text = headline_rows(headline, width).join(&format!("\n{:indent$}", ""));
        format!("{}  {style}{text}{style:#}\n", self.time)
    }
}

/// Wraps a headline between words, but not inside parentheses, which may hold a command.
fn headline_rows(headline: &str, width: usize) -> Vec<String> {
    let mut is_in_parentheses = false;
    let parts = headline.split(|character| {
        if matches!(character, '(' | ')') {
            is_in_parentheses = character == '(';
        }
        character == ' ' && !is_in_parentheses
    });

    let mut rows: Vec<String> = vec![];
    for part in parts {
        match rows.last_mut() {
            Some(row) if row.chars().count() + part.chars().count() < width => {
                row.extend([" ", part])
            }
            _ => rows.push(part.to_owned()),
        }
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_headline_wraps_between_words_but_not_inside_a_command() {
        let rows =
            headline_rows("Next: b, with another stage (make new MODULE=my-b). Read it.", 20);
        assert_eq!(rows, ["Next: b, with", "another stage", "(make new MODULE=my-b).", "Read it."]);
    }

    #[test]
    fn a_narrow_terminal_wraps_prose_but_not_the_command() {
        let layout =
            ScreenLayout { columns: Some(20), time: "10:24:31".into(), address: "localhost:1" };
        let failed = FailedRound {
            notes: "All nodes restart after a write.".into(),
            command: Some("make simulate MODULE=mine SEED=1".into()),
            ..FailedRound::default()
        };
        assert_eq!(
            layout.failure(&failed, FailurePart::Evidence, None),
            "All nodes restart\nafter a write.\n\n"
        );
        let footer = layout.failure(&failed, FailurePart::Footer, None);
        assert!(footer.contains(": make simulate MODULE=mine SEED=1\n"), "{footer}");
    }
}
