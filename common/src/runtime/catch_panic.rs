//! Catches panics, so that a panic in a handler or a background task doesn't crash the node.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::pin::pin;
use std::sync::Once;
use std::task::Poll;

use super::backtrace;

/// A panic that was caught.
pub struct Panic {
    /// The panic's message.
    pub message: String,
    /// The file, line and column of the panic.
    location: Option<String>,
}

/// Formats the panic without a backtrace, as in `panicked at src/lib.rs:7:13: no luck`.
impl fmt::Display for Panic {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let location = self.location.as_deref().unwrap_or("an unknown place");
        // The workbench parses this text. Indentation shows that further lines belong to the message.
        write!(formatter, "panicked at {location}: {}", self.message.replace('\n', "\n  "))
    }
}

thread_local! {
    /// Whether this thread is inside [`catch_panic`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The location of the panic that is about to be caught.
    static LOCATION: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls `function`. If it panics, returns the panic as an error instead of printing it. The caller can then write the
/// panic to the log of the node that panicked.
pub fn catch_panic<T>(function: impl FnOnce() -> T) -> Result<T, Panic> {
    install_hook();
    let was_catching = IS_CATCHING.replace(true);
    let result = catch_unwind(AssertUnwindSafe(function));
    IS_CATCHING.set(was_catching);
    result.map_err(caught)
}

fn caught(payload: Box<dyn Any + Send>) -> Panic {
    Panic { message: message(payload), location: LOCATION.take() }
}

/// Awaits `future`. If it panics, returns the panic, as [`catch_panic`] does.
pub async fn catch_panic_async<F: Future>(future: F) -> Result<F::Output, Panic> {
    let mut future = pin!(future);
    std::future::poll_fn(|context| match catch_panic(|| future.as_mut().poll(context)) {
        Ok(Poll::Pending) => Poll::Pending,
        Ok(Poll::Ready(output)) => Poll::Ready(Ok(output)),
        Err(panic) => Poll::Ready(Err(panic)),
    })
    .await
}

/// Makes panics inside [`catch_panic`] silent. Other panics are printed as usual.
fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            if !keep_location(panic) {
                usual(panic)
            }
        }));
    });
}

/// If this thread is inside [`catch_panic`], records the panic's location and returns true.
fn keep_location(panic: &PanicHookInfo) -> bool {
    if IS_CATCHING.get() {
        LOCATION.set(panic.location().map(ToString::to_string));
        backtrace::capture();
    }
    IS_CATCHING.get()
}

/// The message in a panic's payload. `panic!` always produces a `&str` or a `String`.
fn message(payload: Box<dyn Any + Send>) -> String {
    match payload.downcast::<String>() {
        Ok(message) => *message,
        Err(payload) => payload.downcast_ref::<&str>().unwrap_or(&"without a word").to_string(),
    }
}
