//! What the nodes of a test print and log. Only a failing run's lines are shown.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, mem};

use common::Mutex;
use runner::system::{RecentPrints, test_log_file};
use world::text::truncate;
use world::time::Time;

const MAX_BYTES: usize = 1_000_000;
const SHOWN_LINES: usize = 6;
const SHOWN_CHARS: usize = 160;

thread_local! {
    static OF_THIS_THREAD: RefCell<Option<Logs>> = const { RefCell::new(None) };
}

/// Clones share the lines, so another thread can show them if a node hangs.
#[derive(Clone)]
pub struct Logs(Arc<Mutex<RecentPrints>>);

impl Logs {
    pub fn new() -> Logs {
        Logs(Arc::new(Mutex::new(RecentPrints::with_capacity(MAX_BYTES))))
    }

    pub fn collect_on_this_thread(self) {
        OF_THIS_THREAD.set(Some(self));
    }

    /// A paragraph with the last lines, which is empty if there are none. Writes the others to a file.
    pub fn excerpt(&self) -> String {
        let lines = self.0.lock().take_lines();
        if lines.is_empty() {
            return String::new();
        }
        // A test may repeat a step many times. If there isn't room for all lines, only the last of a node's identical
        // lines is shown.
        let mut seen = BTreeSet::new();
        let distinct = lines.iter().rev().filter(|line| {
            lines.len() <= SHOWN_LINES || seen.insert(line.split_once(" s  ").map(|(_, text)| text))
        });
        let shown: Vec<&String> = distinct.take(SHOWN_LINES).collect();

        let mut text = "Logs of this test, by each node's own clock\n".to_owned();
        text.extend(shown.iter().rev().map(|line| truncate(line, SHOWN_CHARS) + "\n"));
        if shown.len() < lines.len() {
            let file = test_log_file();
            let _ = fs::write(&file, lines.join("\n") + "\n");
            text += &format!("  … and {} more in {}\n", lines.len() - shown.len(), file.display());
        }
        text
    }
}

/// Adds text from the node with this index, whose clock has run for `age`.
pub fn add(node: usize, age: Duration, text: &[u8]) {
    OF_THIS_THREAD.with_borrow(|logs| {
        if let Some(Logs(prints)) = logs {
            prints.lock().add(Some(Time::ZERO + age), &format!("n{node}"), text);
        }
    });
}

/// Discards what nodes print during `work`, which runs another cluster than the test's own. Until `work` returns, the
/// logs have only those lines, in case a node hangs.
pub fn discarding<T>(work: impl FnOnce() -> T) -> T {
    let Some(Logs(prints)) = OF_THIS_THREAD.with_borrow(Clone::clone) else { return work() };
    let own = mem::replace(&mut *prints.lock(), RecentPrints::with_capacity(MAX_BYTES));
    let done = work();
    *prints.lock() = own;
    done
}
