//! The names and places that earlier versions had for what is here, for the stages that use them.

mod adapters;
pub mod judge;
pub mod render;

use std::fs;
use std::path::Path;

pub use world::history_files;

pub use self::adapters::{read_operations, telling};
pub use crate::command::exit::{HELP_WIDTH, usage_error as refuse};
pub use crate::output::tally;
pub use crate::report::diagram::MAX_MESSAGES as MOST;
use crate::report::message_window::{MessageWindow, Window};
pub use crate::report::operations::ShownOperation as Operation;
use crate::simulation::JudgedRun;
use crate::simulation::stage::Stage;

/// The checks that workloads share, and how verdicts merge into one.
pub mod checker {
    pub use world::checker::*;
    pub use world::workload::values::{
        Element, OddReads, Outcome, SetFullResults, StaleElement, ValuesResults, check as values,
    };
    pub use world::workload::{
        EchoError, EchoResults, Input, Results, UniqueIdsResults, WorkloadKind, WorkloadResults,
        check,
    };
}

/// What a run leaves behind: operations, messages, partitions and outages.
pub mod record {
    pub use world::edn;
    pub use world::record::*;

    pub use crate::store;

    /// Every message of a run.
    pub mod journal {
        pub use world::record::journal::*;

        /// The name of [`Fate`] then.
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
    pub use world::record::recording::Recording;

    pub use crate::finished::check;
}

/// The workloads: what clients ask, what must hold, and why it did not.
pub mod workload {
    pub use world::workload::*;

    /// What the clients of a run ask.
    pub mod session {
        pub use world::workload::client::{Misfit, is_ready};
        pub use world::workload::session::*;

        pub use crate::released::adapters::{outcome, timed_out};
    }

    /// What the workloads share whose clients hand values to the cluster and read them back.
    pub mod values {
        pub use world::record::journal::Fate as CopyFate;
        pub use world::workload::values::*;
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

    /// What a process writes to stdout.
    pub mod stdout {
        pub use runner::cluster::stdout::{read_stdout as hear, *};
    }

    /// The place of [`recent_lines`] then.
    pub mod tail {
        pub use runner::cluster::recent_lines::RecentLines as Tail;
    }
}

/// What a person sees during a run.
pub mod console {
    pub use runner::console::{print_stderr as tell, *};
}

/// What will happen in a run.
pub mod plan {
    pub use world::plan::*;

    /// Plans from a file.
    pub mod scenario {
        pub use world::plan::scenario::*;

        /// The flags that could be keys of a scenario then. They still can.
        #[rustfmt::skip]
        pub const FLAGS: [&str; 15] = [
            "workload", "node-count", "nodes", "concurrency", "topology", "latency", "latency-dist", "loss", "duplicate",
            "availability", "strict", "max-msgs-per-op", "max-median-latency", "max-latency", "seed",
        ];
    }
}

/// The place of [`conduct`](crate::conduct) then.
pub mod bench {
    pub use super::adapters::bench;
}

/// The place of [`RunInputs`](run::RunInputs) then.
pub mod event_loop {
    pub use runner::run::RunInputs as Setting;
}

/// The place of [`cluster::watchdog`] then.
pub mod heartbeat {
    pub use runner::cluster::watchdog::Watchdog as Heartbeat;
}

/// The place of [`run::ctrl_c`] then.
pub mod interrupt {
    pub use runner::run::ctrl_c::CtrlC as Interrupt;
}

/// The modules that were in [`report`](crate::report) then.
#[allow(missing_docs, reason = "each item is documented under its present name")]
pub mod report {
    pub mod command {
        pub use crate::command::diagram::DiagramArguments as Diagram;
    }

    pub mod facts {
        pub use world::record::partitions::PartitionRecord as Partition;

        pub use crate::output::run_info::{RunInfo as Facts, RunOutcome as Outcome};
    }

    pub mod history {
        pub use crate::released::adapters::{write_json, write_text};
    }

    pub mod illustrate {
        pub use crate::report::draw::render_report as illustrate;
    }

    pub mod printed {
        pub use crate::released::adapters::printed;
    }

    pub mod summary {
        pub use crate::released::adapters::summary;
    }

    pub mod visible {
        pub use common::is_invisible;
        pub use world::text::{
            escape_control as visible, prefix as beginning, truncate as shortened,
        };
    }
}

/// The place of [`simulate`](crate::simulate()) then.
pub mod simulate {
    pub use crate::command::simulate::simulate;
}

/// The place of [`Stage`] then.
pub mod stage {
    pub use crate::simulation::stage::{Simulated, Stage};
}

/// The place of [`record::history`](crate::record::history) then.
pub mod history {
    pub use crate::record::history::{
        InvalidLine as Fault, InvalidOutput as Faults, MessageCounts as Traffic, *,
    };
}

/// What reads returned, as a set.
pub mod elements {
    pub use crate::record::value_set::ValueSet as Elements;
}

/// The place of [`record::journal`](crate::record::journal) then.
pub mod journal {
    pub use crate::record::journal::{JournalLine as Line, *};
}

/// The place of [`network::partition`](crate::network::partition) then.
pub mod partition {
    pub use crate::network::partition::{PartitionShape as Shape, *};
}

/// The place of [`network`](crate::network) then.
pub mod net {
    pub use world::endpoint::Endpoint;
    pub use world::network::{Disposition as Luck, Distribution, Envelope as Flight, Network};

    pub use super::adapters::node_name;
}

/// The values that a message carries.
pub mod carried {
    pub use world::record::values_in::values_in as carried;
}

/// Why promises were broken.
pub mod explain {
    pub use world::record::journal::Fate;
    pub use world::workload::values::{
        MissingOn as Lacking, MissingValue, NodeAt as Deed, Proof, SentCopy,
    };
    pub use world::workload::{DuplicatedId, Explanation, Issued as Issue, Paragraph, WrongEcho};

    pub use super::adapters::explain;
}

/// What nodes are told of their neighbours.
pub mod topology {
    pub use world::workload::broadcast::topology::Topology;
}

/// The place of [`simulation::sweep`](crate::simulation::sweep) then.
pub mod sweep {
    pub use crate::output::seed_outcome::{PartitionOutcome as CutOutcome, SeedOutcome};
    pub use crate::simulation::sweep::{Next, Sweep, judge_seed};
}

/// The place of [`message_window`](crate::report::message_window) then.
pub mod scene {
    pub use crate::report::message_window::{
        Fate, Message, MessageWindow as Scene, StateBefore as Past, Window,
    };
}

/// The name of [`JudgedRun`] then.
pub type Judged = JudgedRun;

/// How values spread over the nodes.
pub mod spread {
    pub use crate::record::propagation::Propagation as Spread;
}

/// What a run is called.
pub mod title {
    use workbench_make::Invocation;

    /// The [`title`](Invocation::title) of a command; none if it is not one of make.
    pub fn title(command: &str) -> Option<String> {
        Invocation::read(command)?.title()
    }
}

impl JudgedRun {
    /// The same as [`whole_window`](JudgedRun::whole_window).
    pub fn scene_of_all(&self) -> MessageWindow {
        self.whole_window()
    }

    /// The same as [`window`](JudgedRun::window).
    pub fn scene(&self, window: Window) -> MessageWindow {
        self.window(window)
    }
}

impl Stage {
    /// The stage in `folder`, which is its `env!("CARGO_MANIFEST_DIR")`, with the flags that its `Cargo.toml`
    /// has under `[package.metadata.stage]`.
    ///
    /// Panics if there are none: this is for tests.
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
