//! Checks the numbers in a page's handwritten text, so that they can't go out of date.
//!
//! A number with three or more digits is accepted if:
//! - it also appears in a generated block or a shell command on the page,
//! - it is the result of a calculation in the text, or
//! - `book/numbers.toml` lists it as an exception, with a reason.
//!
//! Years and external links aren't checked.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::captions::caption;
use crate::page::{Fault, Mark, Part, marks};
use crate::repository::{PAGES, PICTURES, Repository};

/// The file of exceptions. Each exception has a page, a number (spelled exactly as on that page), and a reason.
const FILE: &str = "book/numbers.toml";

/// Numbers with fewer digits than this are not checked.
const DIGITS: usize = 3;

/// Returns a page's problems: numbers without a source, wrong arithmetic, and unused exceptions. `page` is the page's
/// file name without its extension.
///
/// # Errors
/// If the file of exceptions is invalid.
pub fn faults(page: &str, parts: &[Part], repository: &Repository) -> Result<Vec<Fault>, String> {
    let excepted = exceptions(page, repository)?;
    let typed = typed(parts);
    let shown = marks(parts).map(|mark| shown_by(mark, repository)).chain(typed.commands);
    let mut known: BTreeSet<String> =
        shown.flat_map(|text| numbers(&text)).map(|number| plain(&number)).collect();
    let mut faults = vec![];
    for (line, text) in &typed.lines {
        for Sum { terms, value, result } in sums(text) {
            let is_known = |number: &String| {
                digits(number) < DIGITS
                    || known.contains(&plain(number))
                    || excepted.contains(number)
            };
            if !is_about(value, &result) {
                faults.push((*line, format!("this sum is {value}, not {result}")));
            } else if terms.iter().all(is_known) {
                known.insert(plain(&result));
            }
        }
    }
    let mut unused = excepted.clone();
    for (line, text) in typed.lines {
        let large = numbers(&text).into_iter().filter(|number| digits(number) >= DIGITS);
        let large = large.filter(|number| !is_year(number));
        for number in large.filter(|number| !known.contains(&plain(number))) {
            unused.remove(&number);
            if !excepted.contains(&number) {
                let advice = format!("show what it comes from, or add it to {FILE} with a reason");
                faults.push((line, format!("the page shows {number} nowhere else: {advice}")));
            }
        }
    }
    let needless = |number| (1, format!("{number} needs no exception: remove it from {FILE}"));
    faults.extend(unused.into_iter().map(needless));
    Ok(faults)
}

fn exceptions(page: &str, repository: &Repository) -> Result<BTreeSet<String>, String> {
    let mut pages: BTreeMap<String, BTreeMap<String, String>> =
        toml::from_str(&repository.read(FILE)?).map_err(|error| format!("{FILE}: {error}"))?;
    let is_gone = |page: &&String| !repository.root.join(format!("{PAGES}{page}.md")).exists();
    if let Some(gone) = pages.keys().find(is_gone) {
        return Err(format!("{FILE}: there is no page {gone}.md: remove its exceptions"));
    }
    Ok(pages.remove(page).unwrap_or_default().into_keys().collect())
}

/// The text that readers see in a generated block.
fn shown_by(mark: &Mark, repository: &Repository) -> String {
    match mark.kind.as_str() {
        "picture" => {
            text_of(&repository.read(&format!("{PICTURES}{}", mark.source())).unwrap_or_default())
        }
        "replay" | "lab" => String::new(),
        _ => mark.block.clone(),
    }
}

/// The handwritten parts of a page.
#[derive(Default)]
struct Typed {
    /// Text and captions, with their line numbers.
    lines: Vec<(usize, String)>,
    /// Shell commands. Tests run them, so their numbers count as tested.
    commands: Vec<String>,
}

fn typed(parts: &[Part]) -> Typed {
    let mut typed = Typed::default();
    let mut is_command = false;
    for part in parts {
        match part {
            Part::Line { text, code: true, .. } if text.trim_start().starts_with("```") => {
                is_command = text.trim() == "```sh";
            }
            Part::Line { text, code: true, .. } if is_command => typed.commands.push(text.clone()),
            Part::Line { line, text, .. } => {
                // Don't check the timestamp of a replay's caption, which only says when to show the caption.
                let text = caption(text).map_or(text.as_str(), |(_, words)| words);
                typed.lines.push((*line, text.to_owned()));
            }
            Part::Mark(_) => {}
        }
    }
    // Remove links and RFC numbers from all lines at once, because a link's text may span lines.
    let texts: Vec<&str> = typed.lines.iter().map(|(_, text)| text.as_str()).collect();
    let prose = without_references(&texts.join("\n"));
    for ((_, text), line) in typed.lines.iter_mut().zip(prose.split('\n')) {
        line.clone_into(text);
    }
    typed
}

/// Removes the address of every link, the text of every external link, and RFC numbers. Preserves line breaks.
fn without_references(text: &str) -> String {
    static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
        let patterns = [r"\[[^\[\]]*\]\(https?:\S*\)", r"\]\([^)]*\)", r"https://\S+", r"RFC\s\d+"];
        Regex::new(&patterns.join("|")).expect("an expression")
    });
    let line_breaks = |found: &Captures<'_>| found[0].replace(|sign| sign != '\n', "");
    REFERENCE.replace_all(text, line_breaks).into_owned()
}

/// Whether a number looks like a year. The book writes quantities with a comma, so `2,000` doesn't count as a year.
fn is_year(number: &str) -> bool {
    number.parse().is_ok_and(|year: u16| (1900..2100).contains(&year))
}

fn text_of(svg: &str) -> String {
    let texts = svg.split('<').filter_map(|piece| Some(piece.split_once('>')?.1));
    texts.collect::<Vec<_>>().join(" ")
}

/// The numbers in a text, as they are written: `7`, `3.25`, `10,000`. Digits in names such as `n0` are skipped. A comma
/// that is followed by exactly three digits counts as a thousands separator.
fn numbers(text: &str) -> Vec<String> {
    static NUMBER_OR_NAME: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"[\pL_]\d[\d.,]*|\d+(,\d{3}\b)*(\.\d+)*").expect("an expression")
    });
    let found = NUMBER_OR_NAME.find_iter(text).map(|found| found.as_str());
    let numbers = found.filter(|found| found.starts_with(|first: char| first.is_ascii_digit()));
    // Anything with two dots is a version or an IP address.
    numbers.filter(|number| number.matches('.').count() < 2).map(str::to_owned).collect()
}

/// A calculation in the text, such as `5 · 4 · 2 = 40`.
struct Sum {
    /// The numbers on the left of `=`.
    terms: Vec<String>,
    /// The value of the left side.
    value: f64,
    /// The number on the right of `=`.
    result: String,
}

/// The calculations in a line. Calculations with brackets are skipped.
fn sums(line: &str) -> Vec<Sum> {
    let equals = line.match_indices(" = ");
    equals.filter_map(|(place, sign)| sum(&line[..place], &line[place + sign.len()..])).collect()
}

fn sum(before: &str, after: &str) -> Option<Sum> {
    let is_part = |c: char| c.is_ascii_digit() || " ,.+−·/".contains(c);
    let left_side = before.rsplit(|c| !is_part(c)).next()?;
    let words = left_side.trim_start_matches([' ', ',', '.']).split_whitespace();
    let words: Vec<&str> = words.collect();
    let result =
        after.starts_with(|c: char| c.is_ascii_digit()).then(|| numbers(after))?.first()?.clone();
    let number = |word: &str| plain(word).parse::<f64>().ok();
    let (mut total, mut product) = (0.0, number(words.first()?)?);
    for pair in words.get(1..)?.chunks(2) {
        let [operator, word] = pair else { return None };
        let term = number(word)?;
        match *operator {
            "·" => product *= term,
            "/" => product /= term,
            "+" => (total, product) = (total + product, term),
            "−" => (total, product) = (total + product, -term),
            _ => return None,
        }
    }
    let terms = words.iter().step_by(2).map(|word| (*word).to_owned()).collect();
    (words.len() > 1).then_some(Sum { terms, value: total + product, result })
}

/// Whether `value` rounds to `number`. For example, 2.0566 rounds to `2.06` and to `2`.
fn is_about(value: f64, number: &str) -> bool {
    let decimals = number.split_once('.').map_or(0, |(_, decimals)| decimals.len());
    let unit = 10_f64.powi(-(decimals as i32));
    plain(number).parse::<f64>().is_ok_and(|number| (value - number).abs() <= 0.5001 * unit)
}

fn plain(number: &str) -> String {
    number.replace(',', "")
}

fn digits(number: &str) -> usize {
    number.chars().filter(char::is_ascii_digit).count()
}

#[cfg(test)]
mod tests {
    use super::{is_about, numbers, sums, without_references};

    #[test]
    fn numbers_are_found_as_they_are_written() {
        assert_eq!(numbers("Of 2,642, 0.05 s (n100, 3c)."), ["2,642", "0.05", "3"]);
        assert_eq!(
            numbers("[0,1,2] 1..14 1,234,567.5, 12."),
            ["0", "1", "2", "1", "14", "1,234,567.5", "12"]
        );
        assert_eq!(numbers("\"message\":17,\"at\":-2.5}"), ["17", "2.5"]);
    }

    #[test]
    fn sums_are_calculated() {
        let found = |line: &str| {
            let sums = sums(line).into_iter();
            sums.map(|sum| (sum.value, is_about(sum.value, &sum.result))).collect::<Vec<_>>()
        };
        assert_eq!(
            found("So 5 · 4 · 2 = 40, and 40 · 110 = 4,401."),
            [(40.0, true), (4400.0, false)]
        );
        assert_eq!(found("are 2,200 + 2 · 211 − 20 = 2,602"), [(2602.0, true)]);
        assert_eq!(found("in total—2 + 2 = 5"), [(4.0, false)]);
        assert_eq!(found("109 / 53 = 2.0566 and n = 5 and x (1 + 2) = 3"), [(109.0 / 53.0, true)]);
    }

    #[test]
    fn where_a_link_leads_is_not_typed_text() {
        assert_eq!(without_references("See [3b](08-b.md#at-100), 200."), "See [3b, 200.");
    }
}
