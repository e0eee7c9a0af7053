//! Lays out what `watch` prints. A terminal is cleared between rounds, and gets text that fits its width. A pipe gets the
//! same words, with each headline on a single line that starts with the time.

use std::{env, io};

use anstream::adapter::strip_str;
use anstyle::Style;
use chrono::Local;
use runner::console::{Terminal, print, print_to};
use rustix::termios::tcgetwinsize;
use workbench_make::hints::{Block, Hint};
use world::error::Error;
use world::text::wrap_to;

use super::failed_round::{FailedRound, FailurePart};
use super::round_outcome::RoundOutcome;
use crate::outcome::RunOutcome;

/// How to get a hint. It has to fit beside the page's address.
pub const HINT_KEY: &str = "Hint: h ⏎";

/// The width of prose in a pipe.
const DEFAULT_COLUMNS: usize = 80;

/// The standard output of `watch`.
pub struct Screen {
    pub terminal: Terminal,
    /// The address of the page, with its token.
    pub address: String,
}

/// Everything besides a round's result that its text depends on.
pub struct ScreenLayout<'a> {
    /// The terminal's width, or `None` for a pipe.
    pub columns: Option<usize>,
    /// The terminal's height, or `None` for a pipe.
    pub rows: Option<usize>,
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
        let (columns, rows) = self.size().unzip();
        ScreenLayout {
            columns,
            rows,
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

    /// Prints a line with the time. An `outcome` colours it.
    pub fn headline(&self, outcome: Option<RunOutcome>, headline: &str) -> Result<(), Error> {
        print(&self.layout().headline(outcome, headline))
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
        let hints = hints.map(|location| match self.terminal.has_stdin {
            true => HINT_KEY.to_owned(),
            false => format!("Hints: {location}"),
        });
        print(&self.layout().failure(failed, part, hints.as_deref()))
    }

    pub fn hint(&self, hint: &Hint) -> Result<(), Error> {
        print(&self.layout().hint(hint))
    }

    /// Prints the end of a round that has passed, or whose nodes cannot run.
    pub fn outcome(&self, outcome: &RoundOutcome) -> Result<(), Error> {
        self.headline(Some(outcome.kind.outcome()), &outcome.headline)?;
        if !outcome.text.is_empty() {
            print(&format!("\n{}\n", outcome.text))?;
            print(&self.layout().hidden_error(&outcome.text).unwrap_or_default())?;
        }
        Ok(())
    }
}

impl ScreenLayout<'_> {
    /// The text of one part of a failure. `hints` says how to get the chapter's hints.
    pub fn failure(&self, failed: &FailedRound, part: FailurePart, hints: Option<&str>) -> String {
        match part {
            FailurePart::Evidence => self.prose(&failed.evidence()),
            // The advice may contain commands.
            FailurePart::Clues if !failed.advice.is_empty() => {
                self.prose(&failed.clues()) + &failed.advice + "\n"
            }
            FailurePart::Clues => self.prose(&failed.clues()),
            FailurePart::Footer => self.footer(failed, hints),
        }
    }

    /// One line each for the verdict, the run, the command and the links. The last two are never shortened or wrapped, so
    /// that they can be copied.
    fn footer(&self, failed: &FailedRound, hints: Option<&str>) -> String {
        let headline = match (self.columns, &failed.took) {
            (Some(columns), _) => {
                shortened(&failed.headline(), columns.saturating_sub(self.indent()))
            }
            (None, Some(took)) => format!("{} {took}", failed.headline()),
            (None, None) => failed.headline(),
        };
        let verdict = self.headline(Some(failed.outcome), &headline);
        let links = self.command_and_links(failed, hints);
        let Some(run) = &failed.run else { return verdict + &links };

        let others = [FailurePart::Evidence, FailurePart::Clues];
        let others = others.map(|part| self.failure(failed, part, None)).concat() + &verdict;
        let scrolls = self.rows.is_some_and(|rows| self.height(&(others + &links)) + 1 >= rows);
        // The size says which faults the failure needs, so it matters most when they have scrolled away.
        let advice: &[&str] =
            if scrolls { &[" Scroll up for more.", " Scroll up.", ""] } else { &[""] };
        let mut origins = advice.iter().map(|advice| run.describe() + advice);
        let origin = origins.find(|origin| self.height(origin) == 1);
        verdict + &self.prose(&origin.unwrap_or_else(|| run.size_or_title())) + &links
    }

    fn command_and_links(&self, failed: &FailedRound, hints: Option<&str>) -> String {
        let mut text = String::new();
        if let Some(command) = &failed.command {
            let line = format!("To run it: {command}\n");
            let needs_whole_row = self.height(&line) > self.height(command);
            text += &if needs_whole_row { format!("{command}\n") } else { line };
        }
        let page = format!("Page: {}", self.address);
        if let Some(hints) = hints {
            let fits =
                hints.chars().count() + 2 + page.len() <= self.columns.unwrap_or(DEFAULT_COLUMNS);
            text.extend([hints, if fits { "  " } else { "\n" }]);
        }
        text + &page + "\n"
    }

    fn hint(&self, hint: &Hint) -> String {
        let bold = Style::new().bold();
        let mut text = format!("{bold}{}{bold:#}\n", hint.title);
        for block in &hint.blocks {
            match block {
                Block::Prose(prose) => text += &self.prose(prose),
                Block::Code(code) => text.extend(code.lines().map(|line| format!("  {line}\n"))),
            }
            text.push('\n');
        }
        text
    }

    /// Repeats the first line of the compiler's first error, if that line has scrolled off the screen.
    fn hidden_error(&self, output: &str) -> Option<String> {
        let output = strip_str(output).to_string();
        let is_error = |line: &&str| line.starts_with("error: ") || line.starts_with("error[");
        let first = output.lines().find(is_error)?;
        // An empty row and the cursor's row follow the output.
        let rows = self.height(&output[output.find(first)?..]) + 2;
        (rows > self.rows?).then(|| self.prose(&format!("Scroll up for the first error:\n{first}")))
    }

    /// How many rows a text takes once the terminal has wrapped it.
    fn height(&self, text: &str) -> usize {
        let columns = self.columns.unwrap_or(usize::MAX);
        let rows = |line| strip_str(line).to_string().chars().count().div_ceil(columns).max(1);
        text.lines().map(rows).sum()
    }

    /// The column at which a headline starts.
    fn indent(&self) -> usize {
        self.time.len() + 2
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

    fn headline(&self, outcome: Option<RunOutcome>, headline: &str) -> String {
        let style = outcome.map_or(Style::new(), |outcome| outcome.style().bold());
        let indent = self.indent();
        let width = self.columns.unwrap_or(usize::MAX).saturating_sub(indent);
        let text = headline_rows(headline, width).join(&format!("\n{:indent$}", ""));
        format!("{}  {style}{text}{style:#}\n", self.time)
    }
}

/// Omits the last clauses, or else the last words, of a sentence that is wider than `width`.
fn shortened(sentence: &str, width: usize) -> String {
    let fits = |text: &str| text.chars().count() <= width;
    if fits(sentence) {
        return sentence.to_owned();
    }
    let words = sentence.rmatch_indices(' ').map(|(end, _)| sentence.split_at(end));
    // A clause that ends early would waste most of the row.
    let clauses = words.clone().filter(|(start, rest)| {
        start.len() > width / 2 && (start.ends_with([',', ';', ':']) || rest.starts_with(" ("))
    });
    let mut starts = clauses
        .chain(words)
        .map(|(start, _)| format!("{} …", start.trim_end_matches([',', ';', ':'])));
    starts.find(|start| fits(start)).unwrap_or_else(|| sentence.to_owned())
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
    use crate::assessment::Diagnosis;
    use crate::command::subprocess::updates::ShrinkResult;
    use crate::command::watch::failed_round::ShownRun;

    fn layout(columns: usize) -> ScreenLayout<'static> {
        let time = "10:24:31".into();
        ScreenLayout { columns: Some(columns), rows: Some(24), time, address: "http://localhost:1" }
    }

    #[test]
    fn the_footer_has_four_rows_and_keeps_the_size() {
        let footer = |events: usize| {
            let diagnosis = Diagnosis {
                problem: "n0 panicked: ".to_owned() + &"no luck ".repeat(20),
                story: "an event\n".repeat(events),
                ..Diagnosis::default()
            };
            let size = "3 operations, 3 nodes, 1 partition and 2 kills".into();
            let search = Some(ShrinkResult { size, is_cut_short: false, reliability: None });
            let failed =
                FailedRound { command: Some("make".into()), ..FailedRound::default() }.with_run(
                    ShownRun { origin: "seed 1".into(), is_checkpoint: false, search, diagnosis },
                );
            strip_str(&layout(80).footer(&failed, Some(HINT_KEY))).to_string()
        };
        let expected = "\
            10:24:31  No verdict: n0 panicked: no luck no luck no luck no luck no luck no …\n\
            Smallest run of seed 1: 3 operations, 3 nodes, 1 partition and 2 kills.\n\
            To run it: make\n\
            Hint: h ⏎  Page: http://localhost:1\n";
        assert_eq!(footer(17), expected);
        assert_eq!(footer(18), expected, "the size matters more than the advice to scroll");
    }

    #[test]
    fn a_command_gets_its_own_row_if_that_keeps_it_whole() {
        let command = "make simulate MODULE=my-broadcast SCENARIO=target/watch/my-broadcast.toml";
        let failed = FailedRound { command: Some(command.into()), ..FailedRound::default() };
        assert!(layout(80).footer(&failed, None).lines().any(|row| row == command));
        assert!(layout(90).footer(&failed, None).contains(&format!("To run it: {command}\n")));
    }

    #[test]
    fn a_compile_error_is_repeated_once_it_has_scrolled_away() {
        let output =
            |notes| format!("warning: unused\nerror: not `Send`\n{}", "note\n".repeat(notes));
        assert_eq!(layout(80).hidden_error(&output(21)), None);
        assert!(layout(80).hidden_error(&output(22)).unwrap().ends_with("\nerror: not `Send`\n"));
    }

    #[test]
    fn a_shortened_sentence_does_not_end_in_a_colon() {
        let sentence = "write cycle (G0): read-committed forbids this";
        assert_eq!(shortened(sentence, 30), "write cycle (G0) …");
    }

    #[test]
    fn a_headline_wraps_between_words_but_not_inside_a_command() {
        let rows =
            headline_rows("Next: b, with another stage (make new MODULE=my-b). Read it.", 20);
        assert_eq!(rows, ["Next: b, with", "another stage", "(make new MODULE=my-b).", "Read it."]);
    }

    #[test]
    fn a_narrow_terminal_wraps_prose_but_not_the_command() {
        let layout = layout(20);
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
        assert!(footer.contains("make simulate MODULE=mine SEED=1\n"), "{footer}");
    }
}
