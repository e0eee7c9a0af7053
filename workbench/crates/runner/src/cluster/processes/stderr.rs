//! Copies a node's stderr to its log file, and records each line as *activity*, which the replay of the run shows. Some
//! lines are *claims*: facts that the node logs so that the workbench can check them.

use std::fs::File;
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use common::{Lines, Mutex, excerpt_of};
use tokio::process::ChildStderr;
use world::record::activity::{ActivityLog, END_OF_RUN, without_colours};
use world::record::claims::{Claim, ClaimLog};

use super::channel::Sender;
use super::inspected::Inspected;
use crate::cluster::NodeEvent;
use crate::cluster::recent_lines::RecentLines;
use crate::console::Console;

/// At most this many bytes are logged after the run ends. Some programs print errors forever once their stdin closes.
const MAX_BYTES_AFTER_RUN: usize = 64 * 1024;

/// Where a node's stderr goes.
pub struct StderrLog {
    pub node: String,
    pub incarnation: usize,
    pub file: File,
    pub console: Option<Arc<Console>>,
    pub claims: Arc<Mutex<ClaimLog>>,
    pub activity: Arc<Mutex<ActivityLog>>,
    /// Set when the workbench closes the nodes' stdin.
    pub is_run_over: Arc<AtomicBool>,
}

impl StderrLog {
    /// Reads the stderr of node `index` until it closes. Copies the output to the log file and the
    /// console, and records each line as a claim or as activity.
    pub async fn keep(
        self,
        index: usize,
        stderr: ChildStderr,
        recent_lines: RecentLines,
        events: Sender,
        is_killed: Arc<AtomicBool>,
    ) {
        let StderrLog { node, incarnation, file, console, claims, activity, is_run_over } = self;
        let inspect = copy_to(file, is_run_over);
        let mut lines = Lines::new(Inspected { stream: stderr, inspect });
        while let Ok(Some((line, length))) = lines.next().await {
            let excerpt = excerpt_of(&without_colours(line), length);
            recent_lines.push(excerpt.clone());
            if let Some(console) = &console {
                console.line(&format!("{node}: {}", String::from_utf8_lossy(line)));
            }
            match Claim::parse(&without_colours(line)) {
                Ok(Some(claim)) => {
                    activity.lock().add_to_incarnation(index, incarnation, || (&claim).into());
                    claims.lock().add(index, claim);
                }
                Ok(None) => {
                    let mut activity = activity.lock();
                    let detail = activity.detail();
                    activity.add_to_incarnation(index, incarnation, || detail.logged(line));
                }
                // We killed the node, perhaps in the middle of this line, so don't blame it for a malformed claim.
                Err(_) if is_killed.load(Ordering::Relaxed) => {}
                Err(reason) => {
                    let bytes = reason.len() + excerpt.len();
                    events
                        .send(NodeEvent::InvalidLine { node: index, reason, line: excerpt }, bytes)
                        .await;
                }
            }
        }
    }
}

/// Returns a function that appends to a log. If the node prints anything after the run has ended, the function first
/// writes one `END_OF_RUN` line.
fn copy_to(mut file: File, is_run_over: Arc<AtomicBool>) -> impl FnMut(&[u8]) {
    let (mut remaining, mut is_mid_line) = (None, false);
    move |mut bytes| {
        let Some(&last) = bytes.last() else { return };
        if is_run_over.load(Ordering::Relaxed) {
            let remaining = remaining.get_or_insert_with(|| {
                let _ = writeln!(file, "{}{END_OF_RUN}", if is_mid_line { "\n" } else { "" });
                MAX_BYTES_AFTER_RUN
            });
            bytes = &bytes[..bytes.len().min(*remaining)];
            *remaining -= bytes.len();
        }
        is_mid_line = last != b'\n';
        // A full disk must not stop the node.
        let _ = file.write_all(bytes);
    }
}
