//! With `RUST_BACKTRACE=1`, shows which of a server's functions led to its first panic.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::Cell;

/// Parts of the paths of code that isn't the server's.
const LIBRARIES: [&str; 6] =
    ["/rustc/", "/rustlib/", "/registry/src/", "common/src/", "workbench/crates/", "tools/rules/"];

type Receiver = Box<dyn FnOnce(Backtrace)>;

thread_local! {
    static RECEIVER: Cell<Option<Receiver>> = const { Cell::new(None) };
}

/// Passes the backtrace of the next panic that is caught on this thread to `receiver`, if backtraces are enabled.
pub fn on_next_panic(receiver: impl FnOnce(Backtrace) + 'static) {
    RECEIVER.set(Some(Box::new(receiver)));
}

/// Call this from the panic hook, before the stack is unwound.
pub(super) fn capture() {
    let Ok(Some(receiver)) = RECEIVER.try_with(Cell::take) else { return };
    let backtrace = Backtrace::capture();
    if backtrace.status() == BacktraceStatus::Captured {
        receiver(backtrace);
    }
}

/// A paragraph with the server's own frames, or nothing if it has no debug information. Finding the lines is slow.
pub fn own_frames(backtrace: &Backtrace) -> String {
    let text = backtrace.to_string();
    let locations = text.lines().filter_map(|line| line.trim_start().strip_prefix("at "));
    let mut own: Vec<&str> = locations.filter(|location| is_own(location)).collect();
    own.dedup();

    if own.is_empty() {
        return String::new();
    }
    let mut frames = "Backtrace of the first panic (optimisation can hide some calls)\n".to_owned();
    for location in own {
        frames += &format!("  from {}\n", location.trim_start_matches("./"));
    }
    frames
}

fn is_own(location: &str) -> bool {
    location.contains(".rs:") && !LIBRARIES.iter().any(|library| location.contains(library))
}
