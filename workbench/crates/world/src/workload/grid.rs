//! A small table that illustrates an explanation, in the terminal or on a page.

use std::fmt;

use unicode_width::UnicodeWidthStr;

use crate::text::cut;

/// How many characters of a cell are shown.
const CELL: usize = 12;

/// The maximum line width: 80 columns, minus the indentation under a heading.
const WIDTH: usize = 76;

/// At least this many columns are shown, however wide they are.
const MIN_COLUMNS: usize = 3;

/// A table with labelled rows and columns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grid {
    /// The label of the header row, such as `offset`.
    pub corner: String,
    /// The column headers.
    pub columns: Vec<String>,
    /// The rows, each with its label.
    pub rows: Vec<(String, Vec<GridCell>)>,
}

/// One cell of a [`Grid`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GridCell {
    /// The content; empty if there is none.
    pub text: String,
    /// Whether the cell is highlighted as wrong.
    pub is_odd: bool,
}

impl GridCell {
    /// The text, truncated to fit. An empty cell is shown as a dot.
    pub fn shown(&self) -> String {
        if self.text.is_empty() { "·".to_owned() } else { cut(&self.text, CELL) }
    }
}

/// Writes one aligned line per row, with as many columns as fit. A `!` marks a wrong cell.
impl fmt::Display for Grid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let header =
            (&self.corner, self.columns.iter().map(|column| last_digits(column)).collect());
        let cell = |cell: &GridCell| cell.shown() + if cell.is_odd { "!" } else { "" };
        let rows = self.rows.iter().map(|(label, cells)| (label, cells.iter().map(cell).collect()));
        let lines: Vec<(&String, Vec<String>)> = std::iter::once(header).chain(rows).collect();
        let labels = lines.iter().map(|(label, _)| label.width()).max().unwrap_or(0);
        let widest = |column: usize| {
            let cells = lines.iter().filter_map(|(_, cells)| cells.get(column));
            cells.map(|cell| cell.width()).max().unwrap_or(0)
        };
        let mut widths: Vec<usize> = (0..self.columns.len()).map(widest).collect();
        // Columns are two spaces apart, since a cell may contain spaces.
        while widths.len() > MIN_COLUMNS
            && labels + widths.iter().map(|width| 2 + width).sum::<usize>() > WIDTH
        {
            widths.pop();
        }
        for (label, line) in &lines {
            write!(f, "{label}{:1$}", "", labels - label.width())?;
            for (cell, width) in line.iter().zip(&widths) {
                write!(f, "{:1$}{cell}", "", 2 + width - cell.width())?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

/// Shortens a long number to its last digits, because consecutive numbers differ in those digits.
fn last_digits(number: &str) -> String {
    match number.char_indices().nth_back(CELL - 2) {
        Some((start, _)) if number.len() > CELL => format!("…{}", &number[start..]),
        _ => number.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_row(columns: &[&str], texts: &[&str], odd: usize) -> String {
        let cells = texts.iter().enumerate();
        let cells =
            cells.map(|(index, text)| GridCell { text: text.to_string(), is_odd: index == odd });
        let columns = columns.iter().map(|column| column.to_string()).collect();
        let rows = vec![("n0".to_owned(), cells.collect())];
        Grid { corner: "offset".to_owned(), columns, rows }.to_string()
    }

    #[test]
    fn cells_are_aligned_and_wrong_ones_are_marked() {
        // Each character in the last cell is two columns wide.
        let expected = "offset     9  10            11    12\n\
                        n0      1, 2  ·!  a long mess…  日本\n";
        let texts = ["1, 2", "", "a long message", "日本"];
        assert_eq!(of_row(&["9", "10", "11", "12"], &texts, 1), expected);
    }

    #[test]
    fn a_grid_fits_the_terminal_and_keeps_the_last_digits_of_numbers() {
        let columns = ["1766419200123456789", "1766419200123456790", "1766419200123456791"];
        let columns = [&columns[..], &["1766419200123456792"; 5]].concat();
        let picture = of_row(&columns, &["1"; 8], 9);
        let first = "offset  …00123456789  …00123456790  …00123456791  ";
        assert!(picture.starts_with(first), "{picture}");
        assert!(picture.lines().all(|line| line.chars().count() <= WIDTH), "{picture}");
    }
}
