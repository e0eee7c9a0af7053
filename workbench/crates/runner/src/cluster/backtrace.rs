//! Recognises the backtraces that follow their error message, as in Rust, Go, Java, JavaScript and Ruby. Whatever keeps
//! only the end of a log must allow for them, or it loses the message. Python prints its message last, so it needs no rule.
//!
//! ```text
//! Error: can't save
//! Caused by:
//!     0: disk is full          not a frame, because no backtrace has started
//! Stack backtrace:             starts a backtrace
//!    0: node::save             continues it
//! ```

use std::ops::Range;

use world::text::counted;

/// The first frames are usually in libraries, so this many lines are needed to reach the node's own code.
const MAX_BACKTRACE_LINES: usize = 24;

/// How many lines before a backtrace count as its message.
const MESSAGE_LINES: usize = 8;

/// The start of the line that replaces the omitted frames.
const OMISSION: &str = "  … and ";

/// The last `count` lines of a log, with long backtraces abridged. If the first of those lines is in a backtrace, the result
/// starts earlier, with that backtrace's message.
pub(super) fn tail(mut lines: Vec<String>, count: usize) -> Vec<String> {
    for backtrace in backtraces(&lines).into_iter().rev() {
        let omitted = backtrace.start + MAX_BACKTRACE_LINES..backtrace.end;
        if omitted.len() > 1 {
            let mark =
                format!("{OMISSION}{} of this backtrace", counted(omitted.len(), "more line"));
            lines.splice(omitted, [mark]);
        }
    }

    let mut start = lines.len().saturating_sub(count);
    if let Some(cut) = backtraces(&lines).iter().find(|backtrace| backtrace.contains(&start)) {
        start = cut.start.saturating_sub(MESSAGE_LINES);
    }
    lines.split_off(start)
}

/// The lines of a log that aren't part of a backtrace.
pub fn without_backtraces(lines: &[String]) -> Vec<&str> {
    let mut kept: Vec<&str> = lines.iter().map(String::as_str).collect();
    for backtrace in backtraces(lines).into_iter().rev() {
        kept.drain(backtrace);
    }
    kept
}

fn backtraces(lines: &[String]) -> Vec<Range<usize>> {
    let mut backtraces = vec![];
    let mut index = 0;
    while index < lines.len() {
        let start = index;
        index += 1;
        if starts_backtrace(&lines[start]) {
            while continues_backtrace(&lines[index..]) {
                index += 1;
            }
            backtraces.push(start..index);
        }
    }
    backtraces
}

/// Rust and Go print a heading. The other languages start with a frame.
fn starts_backtrace(line: &str) -> bool {
    let text = line.trim_start();
    let is_frame = is_indented(line) && (text.starts_with("at ") || text.starts_with("from "));
    is_frame || line.eq_ignore_ascii_case("stack backtrace:") || is_goroutine(line)
}

/// Whether the first of these lines belongs to the backtrace that precedes them.
fn continues_backtrace(lines: &[String]) -> bool {
    match lines {
        [line, ..] if is_indented(line) || is_goroutine(line) => true,
        [_, next, ..] if next.starts_with(OMISSION) => true,
        // Go indents only the location of each function, and leaves an empty line before the next goroutine.
        [_, next, ..] if next.starts_with('\t') && next.contains(".go:") => true,
        [line, next, ..] => line.is_empty() && is_goroutine(next),
        _ => false,
    }
}

fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

fn is_goroutine(line: &str) -> bool {
    line.starts_with("goroutine ") && line.ends_with("]:")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        text.lines().map(str::to_owned).collect()
    }

    #[test]
    fn a_long_backtrace_does_not_displace_its_message() {
        let rust = "  12: node::main\n             at ./src/main.rs:3:5\n";
        let go = "\ngoroutine 7 [select]:\nmain.(*Node).run(0x1)\n\t/node/main.go:3 +0x1d\n";
        for frames in [
            format!("Stack backtrace:\n{}", rust.repeat(29)),
            "\tat Node.main(Node.java:3)\n".repeat(59),
            go.repeat(15),
        ] {
            let tail = tail(lines(&format!("Error: first\n{frames}Error: second\n{frames}")), 32);
            assert_eq!(tail.last().unwrap(), "  … and 35 more lines of this backtrace");
            assert_eq!(without_backtraces(&tail).concat(), "Error: firstError: second");
        }
    }

    #[test]
    fn ordinary_lines_are_not_taken_for_frames() {
        let log = lines(&("store.put(3)\n".repeat(40) + "Caused by:\n    0: disk is full"));
        assert_eq!(without_backtraces(&log), log);
        assert_eq!(tail(log.clone(), 32), log[10..]);
    }
}
