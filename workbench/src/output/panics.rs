//! Panics in the logs of a run's nodes. Of a task in the background, no message tells that it panicked.

use std::io::{BufRead, Read};

use world::names::NodeNames;
use world::text::counted;

use crate::store::Store;

/// How much of a node's log is searched, in bytes.
const MAX_SEARCHED: u64 = 10_000_000;

/// `n2: a background task panicked at src/lib.rs:31:18: no luck`, and how often more, for each node that panicked.
pub fn panics(store: &Store, nodes: &NodeNames) -> Vec<String> {
    nodes.iter().filter_map(|node| of_node(store, node)).collect()
}

fn of_node(store: &Store, node: &str) -> Option<String> {
    let name = format!("node-logs/{node}.log");
    let (first, more) = store.read(&name, |log| Ok(search(log.take(MAX_SEARCHED)))).ok()??;
    let more = match more {
        0 => String::new(),
        more => format!(" ({}, in {name})", counted(more, "more panic")),
    };
    Some(format!("{node}: {first}{more}"))
}

/// The first panic in a log, and how many more there are.
fn search(log: impl BufRead) -> Option<(String, usize)> {
    let mut lines = log.split(b'\n').map_while(Result::ok);
    let text = |line: Vec<u8>| String::from_utf8_lossy(&line).trim().to_owned();
    let mut is_panic = |line: &String| line.contains(" panicked at ");
    let mut first = lines.by_ref().map(text).find(&mut is_panic)?;
    // Where nobody catches a panic, Rust prints its message on the next line.
    if first.ends_with(':') {
        let message = lines.next().map(text).unwrap_or_default();
        first = format!("{first} {message}");
    }
    Some((first, lines.map(text).filter(is_panic).count()))
}

#[cfg(test)]
mod tests {
    use super::search;

    #[test]
    fn the_first_panic_is_told_and_the_others_are_counted() {
        let caught = "hello\na background task panicked at src/lib.rs:7:13: no luck\n";
        let first = "a background task panicked at src/lib.rs:7:13: no luck".to_owned();
        assert_eq!(search(caught.as_bytes()), Some((first.clone(), 0)));
        assert_eq!(search(caught.repeat(3).as_bytes()), Some((first, 2)));
        let uncaught = "thread 'main' panicked at src/main.rs:3:5:\nno luck\nnote: run with\n";
        let joined = "thread 'main' panicked at src/main.rs:3:5: no luck".to_owned();
        assert_eq!(search(uncaught.as_bytes()), Some((joined, 0)));
        assert_eq!(search("nobody panicked\n\u{fffd}".as_bytes()), None);
    }
}
