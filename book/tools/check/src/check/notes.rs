//! Checks that the callouts (①, ②, …) in each code listing match the numbered notes below the listing.

use crate::callout::numbered;
use crate::page::{Fault, Part};

/// The numbers of a listing's callouts, and the numbers of the notes below it.
struct Listing {
    line: usize,
    callouts: String,
    notes: String,
}

/// What is wrong with the numbers of a page's callouts.
pub fn faults(parts: &[Part]) -> Vec<Fault> {
    let mut faults = Vec::new();
    let mut listings: Vec<Listing> = Vec::new();
    for part in parts {
        match part {
            Part::Mark(mark) if !mark.callouts.is_empty() => {
                let numbers = mark.callouts.iter().filter_map(|(_, text)| Some(numbered(text)?.0));
                listings.push(Listing {
                    line: mark.line,
                    callouts: numbers.collect(),
                    notes: String::new(),
                });
            }
            Part::Line { line, text, code: false } => {
                let note = text.trim_start().strip_prefix("- ").and_then(numbered);
                match (note, listings.last_mut()) {
                    (Some((number, _)), Some(listing)) => listing.notes.push(number),
                    (Some((number, _)), None) => {
                        faults.push((*line, format!("no listing above has the callout {number}")))
                    }
                    (None, _) => {}
                }
            }
            _ => {}
        }
    }

    let mut numbers = '①'..;
    for Listing { line, callouts, notes } in listings {
        // A listing starts at ①, or continues the numbering of the previous listing.
        if callouts.starts_with('①') {
            numbers = '①'..;
        }
        if !callouts.chars().all(|number| numbers.next() == Some(number)) {
            faults.push((line, format!("{callouts} is out of order: callouts count ①, ②, ③")));
        } else if callouts != notes {
            let notes = if notes.is_empty() { "none" } else { &notes };
            let why = format!("the callouts are {callouts}, but the list below explains {notes}");
            faults.push((line, format!("{why}: write an item `- ① …` for each")));
        }
    }
    faults
}
