//! Keeps old programs compiling, by providing the paths and names of earlier releases. In this repository, only
//! `tests/released` uses them. New code should import from `world`, `runner` or the item's current module.

#![allow(missing_docs, reason = "each item is documented under its current name")]

mod adapters;
pub mod judge;
pub mod render;

use std::fs;
use std::path::Path;

pub use world::{
    edn, endpoint, error, history_files, json_key, names, network, random, service, time,
};

pub use self::adapters::{conclude_run, not_valid, read_operations, telling};
pub use crate::command::exit::{HELP_WIDTH, usage_error as refuse};
pub use crate::command::shrink as process_shrink;
pub use crate::command::single_run::conclude;
pub use crate::command::subprocess::browser;
pub use crate::output::seed_outcome::PartitionOutcome as CutOutcome;
pub use crate::output::tally;
pub use crate::report::diagram::MAX_MESSAGES as MOST;
use crate::report::message_window::{MessageWindow, Window};
pub use crate::report::operations::ShownOperation as Operation;
use crate::simulation::JudgedRun;
use crate::simulation::stage::Stage;
pub use crate::sweep::comparison;
pub use crate::{shrink, sweep};

/// Checks that are common to several workloads, and code that merges verdicts.
pub mod checker {
    pub use world::checker::*;
    pub use world::workload::set::{
        Element, OddReads, Outcome, SetFullResults, StaleElement, ValuesResults, check as values,
    };
    pub use world::workload::{
        EchoError, EchoResults, Input, Results, UniqueIdsResults, WorkloadKind, WorkloadResults,
        check,
    };
}

/// The record of a run: its operations, messages, partitions and outages.
pub mod record {
    pub use world::edn;
    pub use world::record::*;

    pub use crate::store;

    /// Every message of a run.
    pub mod journal {
        pub use world::record::journal::*;

        /// Renamed to [`Fate`].
        pub type MessageOutcome = Fate<tokio::time::Instant>;
    }

    /// Every operation of a run.
    pub mod history {
        pub use world::record::history::*;
        pub use world::record::invalid_output::{InvalidLine, InvalidOutput, InvalidOutputOf};
        pub use world::record::journal::{MessageCounts, TrafficByKind};
    }
}

/// A run, from `init` to the final read.
pub mod run {
    pub use runner::run::*;
    pub use world::record::partitions::PartitionSpan as Cut;
}

/// The workloads: their requests, their guarantees, and explanations of violations.
pub mod workload {
    pub use world::workload::*;

    /// The requests that a run's clients send.
    pub mod session {
        pub use world::workload::client::{Misfit, is_ready};
        pub use world::workload::session::*;

        pub use crate::compat::adapters::{outcome, timed_out};
    }

    /// Code shared by workloads whose clients add values and read them back.
    pub mod values {
        pub use world::record::journal::Fate as CopyFate;
        pub use world::workload::set::*;
    }
}

/// The nodes of a run.
pub mod cluster {
    pub use runner::cluster::{Backlogged as Unread, NodeEvent as Event, *};

    /// Nodes as child processes.
    pub mod processes {
        pub use runner::cluster::processes::*;
        pub use runner::cluster::program::NodeCommand as Program;
    }

    /// Reads a process's stdout.
    pub mod stdout {
        pub use runner::cluster::stdout::{read_stdout as hear, *};
    }

    /// Moved to [`recent_lines`].
    pub mod tail {
        pub use runner::cluster::recent_lines::RecentLines as Tail;
    }
}

/// Terminal output.
pub mod console {
    pub use runner::console::{print_stderr as tell, *};
}

/// The plan of a run: its operations and faults.
pub mod plan {
    pub use world::plan::*;

    /// Scenarios, which are plans that are read from a file.
    pub mod scenario {
        pub use world::plan::scenario::*;

        /// The flags that a scenario file could set in the first release. Scenario files still accept all of them.
        #[rustfmt::skip]
        pub const FLAGS: [&str; 15] = [
            "workload", "node-count", "nodes", "concurrency", "topology", "latency", "latency-dist", "loss", "duplicate",
            "availability", "strict", "max-msgs-per-op", "max-median-latency", "max-latency", "seed",
        ];
    }
}

/// Moved to `command`.
pub mod conduct {
    pub use crate::command::single_run::conclude::{
        conclude, draw_page, judge_again, print_what_is_left,
    };
}

/// Moved to [`run`](crate::run).
pub mod finished {
    pub use crate::run::{FinishedRun, KeptJournal, check, judge};
}

/// Moved to [`http`](crate::http).
pub mod local_server {
    pub use crate::http::{HttpResponse as WebAnswer, *};
}

/// Moved to `command`.
pub mod bench {
    pub use super::adapters::bench;
}

/// Moved to [`RunInputs`](run::RunInputs).
pub mod event_loop {
    pub use runner::run::RunInputs as Setting;
}

/// Moved to [`cluster::watchdog`].
pub mod heartbeat {
    pub use runner::cluster::watchdog::Watchdog as Heartbeat;
}

/// Moved to [`run::ctrl_c`].
pub mod interrupt {
    pub use runner::run::ctrl_c::CtrlC as Interrupt;
}

/// Former submodules of [`report`](crate::report).
pub mod report {
    pub mod command {
        pub use crate::command::diagram::DiagramArguments as Diagram;
    }

    pub mod draw {
        pub use crate::report::render::{render as draw, render_report};
    }

    pub mod facts {
        pub use world::record::partitions::PartitionRecord as Partition;

        pub use crate::output::run_info::{RunInfo as Facts, RunOutcome as Outcome};
    }

    pub mod history {
        pub use crate::compat::adapters::{write_json, write_text};
    }

    pub mod illustrate {
        pub use crate::report::render::render_report as illustrate;
    }

    pub mod printed {
        pub use crate::compat::adapters::printed;
    }

    pub mod summary {
        pub use crate::compat::adapters::summary;
    }

    pub mod visible {
        pub use common::is_invisible;
        pub use world::text::{
            escape_control as visible, prefix as beginning, truncate as shortened,
        };
    }
}

/// Moved to [`simulate`](crate::simulate()).
pub mod simulate {
    pub use crate::command::stage::simulate;
}

/// Moved to [`Stage`].
pub mod stage {
    pub use crate::simulation::stage::{Simulated, Stage};
}

/// Moved to [`record::history`](crate::record::history).
pub mod history {
    pub use crate::record::history::{
        InvalidLine as Fault, InvalidOutput as Faults, MessageCounts as Traffic, *,
    };
}

/// The set of values that a read returned.
pub mod elements {
    pub use crate::record::value_set::ValueSet as Elements;
}

/// Moved to [`record::journal`](crate::record::journal).
pub mod journal {
    pub use crate::record::journal::{JournalLine as Line, *};
}

/// Moved to [`network::partition`](crate::network::partition).
pub mod partition {
    pub use crate::network::partition::{PartitionShape as Shape, *};
}

/// Moved to [`network`](crate::network).
pub mod net {
    pub use world::endpoint::Endpoint;
    pub use world::network::{Disposition as Luck, Distribution, Envelope as Flight, Network};

    pub use super::adapters::node_name;
}

/// Finds the broadcast values that a message carries.
pub mod carried {
    pub use world::record::values_in::values_in as carried;
}

/// Explanations of violated guarantees.
pub mod explain {
    pub use world::record::journal::Fate;
    pub use world::workload::set::{
        MissingOn as Lacking, MissingValue, NodeAt as Deed, Proof, SentCopy,
    };
    pub use world::workload::{DuplicatedId, Explanation, Issued as Issue, Paragraph, WrongEcho};

    pub use super::adapters::explain;
}

/// The neighbours that each node is given.
pub mod topology {
    pub use world::workload::broadcast::topology::Topology;
}

/// Moved to [`message_window`](crate::report::message_window).
pub mod scene {
    pub use crate::report::message_window::{
        Fate, Message, MessageWindow as Scene, StateBefore as Past, Window,
    };
}

/// No longer used. Shrinking is now limited by an amount of work instead of by time.
pub const MAX_SHRINKING_TIME: std::time::Duration = std::time::Duration::from_secs(30);

/// Renamed to [`JudgedRun`].
pub type Judged = JudgedRun;

/// How values spread over the nodes.
pub mod spread {
    pub use crate::record::propagation::Propagation as Spread;
}

/// The title of a run.
pub mod title {
    use workbench_make::Invocation;

    /// The [`title`](Invocation::title) of a `make` command, or `None` for any other command.
    pub fn title(command: &str) -> Option<String> {
        Invocation::read(command)?.title()
    }
}

impl JudgedRun {
    /// Renamed to [`whole_window`](JudgedRun::whole_window).
    pub fn scene_of_all(&self) -> MessageWindow {
        self.whole_window()
    }

    /// Renamed to [`window`](JudgedRun::window).
    pub fn scene(&self, window: Window) -> MessageWindow {
        self.window(window)
    }
}

impl Stage {
    /// Reads the stage in `folder`, which is usually `env!("CARGO_MANIFEST_DIR")`. The flags come from
    /// `[package.metadata.stage]` in its `Cargo.toml`.
    ///
    /// Panics if the stage has no flags, since this function is meant for tests.
    pub fn read(folder: &str) -> Stage {
        let path = Path::new(folder).join("Cargo.toml");
        let text = fs::read_to_string(&path);
        let text = text.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let manifest: toml::Table =
            text.parse().unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let package = manifest.get("package");
        let name = package.and_then(|package| package.get("name")?.as_str());
        let stage = package.and_then(|package| package.get("metadata")?.get("stage"));
        let flags = stage.and_then(|stage| stage.get("flags")?.as_str());
        let name = name.unwrap_or_else(|| panic!("{}: it names no package", path.display()));
        match flags {
            Some(flags) if !flags.starts_with("$(") => {
                Stage { name: name.to_owned(), flags: flags.to_owned() }
            }
            _ => Stage::named(name),
        }
    }
}
