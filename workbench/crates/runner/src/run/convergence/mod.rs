//! Shows nodes falling behind and catching up while a run is in progress.
//!
//! It sends no requests, and has no effect on the verdict. All that it knows about a node is the last read that the node
//! answered. This file decides when to print something.

mod bars;
mod lines;
mod reads;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use world::record::history::Event;
use world::time::Time;

use self::reads::Reads;
use crate::console::{Console, Phase, Status};
use crate::run::settings::RunSettings;

pub(super) struct Convergence<'a> {
    reads: Reads<'a>,
    console: Arc<Console>,
    /// The partition that was printed last.
    partition: Option<String>,
    /// The nodes that were reported as behind, and not yet as caught up.
    reported: BTreeSet<usize>,
    /// Whether a read has completed since the last report.
    has_new_read: bool,
}

impl<'a> Convergence<'a> {
    /// Prints what "behind" means. Returns `None` instead if the workload's reads don't show that.
    pub fn start(settings: &'a RunSettings, console: Arc<Console>) -> Option<Convergence<'a>> {
        let reads = Reads::new(settings.workload.built_in()?, &settings.nodes)?;
        console.line(lines::legend(&reads));
        Some(Convergence {
            reads,
            console,
            partition: None,
            reported: BTreeSet::new(),
            has_new_read: false,
        })
    }

    /// Records an operation that succeeded at `node`.
    pub fn record(&mut self, node: usize, invocation: &Event, completion: &Event) {
        if invocation.f != "read" {
            return self.reads.acknowledge(completion);
        }
        self.reads.record(node, invocation, completion);
        self.has_new_read = true;
        if !self.reported.is_empty() && self.reads.behind().next().is_none() {
            let nodes = Vec::from_iter(std::mem::take(&mut self.reported));
            self.print(completion.time.since(Time::ZERO), &lines::caught_up(&self.reads, &nodes));
        }
    }

    /// Accompanies each update of the status.
    pub fn show(&mut self, status: &Status) {
        if !self.console.is_live() {
            return self.report_behind(status.elapsed);
        }
        // The live line and the bars are overwritten, so each partition also leaves permanent lines.
        if self.partition != status.partition {
            if self.partition.is_some() {
                self.report_behind(status.elapsed);
            }
            self.partition.clone_from(&status.partition);
            self.print(status.elapsed, &lines::network(self.partition.as_deref()));
        }
        let heading = match status.phase {
            Phase::Recovery => {
                "Each node's last read (clients wait, and read again after the recovery):"
            }
            _ => "Each node's last read:",
        };
        self.console.set_panel(&bars::panel(heading, &self.reads));
    }

    /// Prints what the final reads returned.
    pub fn finish(mut self, now: Duration) {
        self.console.set_panel("");
        self.reads.keep_final_reads();
        self.report_behind(now);
        if let Some(line) = lines::complete(&self.reads) {
            self.print(now, &line);
        }
        if self.console.is_live() {
            self.console.line(&bars::panel("Each node's final read:", &self.reads));
        }
    }

    fn report_behind(&mut self, now: Duration) {
        if std::mem::take(&mut self.has_new_read)
            && let Some(line) = lines::behind(&self.reads)
        {
            self.reported.extend(self.reads.behind().map(|(node, _)| node));
            self.print(now, &line);
        }
    }

    fn print(&self, time: Duration, line: &str) {
        self.console.line(&format!("{:5.1} s  {line}", time.as_secs_f64()));
    }
}
