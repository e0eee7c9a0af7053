//! Reads a history of EDN maps, with or without a list around them, as in Jepsen's `history.edn`.

use super::line_counter::LineCounter;
use crate::import::edn::{Parser, SyntaxError};
use crate::import::event::{Events, Fields};

pub fn read(text: &str) -> Result<Events<'_>, String> {
    let locate = |SyntaxError { offset, message }| {
        format!("line {}: {message}", LineCounter::new(text).line_at(offset))
    };
    let (mut parser, mut lines) = (Parser::new(text), LineCounter::new(text));
    let mut events = Events::default();
    let mut close = match parser.peek().map_err(locate)? {
        Some(b'[') => Some(b']'),
        Some(b'(') => Some(b')'),
        _ => None,
    };
    let is_list = close.is_some();
    if is_list {
        parser.skip_bracket();
    }
    while let Some(next) = parser.peek().map_err(locate)? {
        let line = lines.line_at(parser.offset());
        if is_list && close.is_none() {
            return Err(format!("line {line}: there is more text after the history"));
        } else if close.take_if(|close| *close == next).is_some() {
            parser.skip_bracket();
        } else {
            events.add(line, Fields::of(parser.value().map_err(locate)?))?;
        }
    }
    match close.map(char::from) {
        Some(close) => Err(format!("the history has no closing `{close}`: is the file truncated?")),
        None => Ok(events),
    }
}
