//! Reads a history that another tool has recorded, in one of Jepsen's formats.
//!
//! A history is a sequence of events, with or without brackets around it. Each event is an EDN map, a JSON object, or a
//! line as in `history.txt`:
//!
//! ```text
//! {:process 0, :type :invoke, :f :write, :value 3}
//! {"process": 0, "type": "invoke", "f": "write", "value": 3}
//! 0  :invoke  :write  3
//! ```
//!
//! The file is read twice: once to learn what kind of history it is, and once to convert it.

mod convert;
mod edn;
mod event;

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use serde::de::Error as _;
use serde_json::Value as Json;
use world::error::Error;
use world::json::file::{read_lines, read_list, read_text};
use world::workload::WorkloadKind;

pub use self::convert::ImportedHistory;
use self::convert::{Converter, Survey};
use self::event::ForeignEvent;

const MAX_BYTES: usize = 64_000_000;

/// Reads the history in the file `path`. If `workload` is `None`, it is inferred from the operations.
pub fn read(path: &Path, workload: Option<WorkloadKind>) -> Result<ImportedHistory, Error> {
    let mut bytes = vec![];
    let read = |file: File| file.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes);
    File::open(path).and_then(read).map_err(Error::path("read", path))?;
    parse(&bytes, workload).map_err(|why| Error::Asked(format!("{}: {why}", path.display())))
}

fn parse(bytes: &[u8], workload: Option<WorkloadKind>) -> Result<ImportedHistory, String> {
    if bytes.len() > MAX_BYTES {
        let line = String::from_utf8_lossy(bytes).lines().count();
        return Err(format!(
            "line {line} exceeds the limit of {} MB for a history: split it by key, or check its beginning",
            MAX_BYTES / 1_000_000
        ));
    }
    let text = read_text(bytes).map_err(|error| error.to_string())?;
    let mut survey = Survey::default();
    for_each_event(&text, &mut |event| survey.add(&event))?;
    let mut converter = Converter::new(survey, workload)?;
    for_each_event(&text, &mut |event| converter.add(event))?;
    Ok(converter.finish())
}

/// Calls `take` with each client event, and skips other events. Adds the line number to any error.
fn for_each_event(
    text: &str,
    take: &mut dyn FnMut(ForeignEvent) -> Result<(), String>,
) -> Result<(), String> {
    // The JSON readers may retry a rejected item to find its line number. Remember the error, and return it again.
    let mut rejection = Ok(());
    let mut take = |json| {
        rejection.clone()?;
        rejection =
            ForeignEvent::of_client(json).and_then(|event| event.map_or(Ok(()), &mut *take));
        rejection.clone()
    };
    let mut start = text.chars().filter(|character| !character.is_whitespace());
    let read: io::Result<()> = match [start.next(), start.next(), start.next()] {
        [Some('['), Some('{'), Some('"')] => read_list(text.as_bytes(), |item| {
            take(item.parse::<Json>().map_err(|error| error.to_string())?)
        }),
        [Some('{'), Some('"'), _] => read_lines(text.as_bytes(), |item| {
            take(item.parse()?).map_err(serde_json::Error::custom)
        }),
        _ => return edn::for_each_event(text, &mut take),
    };
    read.map_err(|error| error.to_string())
}
