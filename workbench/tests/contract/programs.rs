//! The programs of the sandbox's two stages: the suite's own server, or a stage of the book.

use std::process::ExitCode;

use common::Handler;
use known_bad::tickets::Tickets;

use crate::server::{Bug, Server};
use crate::subjects::Subject;

/// A server's `main` functions.
pub struct Programs {
    pub node: fn() -> ExitCode,
    pub simulation: fn() -> ExitCode,
}

impl Programs {
    /// The server that has the subject's bug.
    pub fn wrong() -> Programs {
        match Subject::of_environment().bug {
            Bug::EarlierStage(stage) => Programs::of_stage(stage),
            _ => Programs::of::<Server<true>>(),
        }
    }

    /// The server that meets the subject's challenge.
    pub fn right() -> Programs {
        Subject::of_environment().stage.map_or(Programs::of::<Server<false>>(), Programs::of_stage)
    }

    fn of_stage(stage: &str) -> Programs {
        match stage {
            "raft-dedup" => Programs::of::<stage_raft_dedup::Server>(),
            "raft-leadership" => Programs::of::<stage_raft_leadership::Server>(),
            "raft-reads" => Programs::of::<stage_raft_reads::Server>(),
            "raft-snapshots" => Programs::of::<stage_raft_snapshots::Server>(),
            "raft-membership" => Programs::of::<stage_raft_membership::Server>(),
            "two-phase-commit" => Programs::of::<stage_two_phase_commit::Server>(),
            "commit-record" => Programs::of::<stage_commit_record::Server>(),
            "percolator" => Programs::of::<stage_percolator::Server>(),
            _ => panic!("add the stage {stage} to this list"),
        }
    }

    fn of<H: Handler>() -> Programs {
        let simulation = match Subject::of_environment().is_custom() {
            true => workbench::simulate_with::<H, Tickets>,
            false => workbench::simulate::<H>,
        };
        Programs { node: common::run::<H>, simulation }
    }
}
