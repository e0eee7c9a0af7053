//! `workbench new`: starts a stage of your own, as `make new` does.

use std::path::Path;

use clap::Args;
use workbench_make::own_stage::NewStage;
use world::error::Error;

use crate::challenge::with_workspace;

/// Creates your own stage, from scratch or by copying an existing stage
#[derive(Args)]
pub struct NewArguments {
    /// The name of the new stage, which is also its folder
    name: String,
    #[command(flatten)]
    origin: Origin,
}

/// Where the stage and its challenge come from. At least one flag is required.
#[derive(Args)]
#[group(required = true, multiple = true)]
struct Origin {
    /// The stage or solution to copy [default: start from scratch]
    #[arg(long, value_name = "STAGE")]
    from: Option<String>,
    /// The new stage's challenge [default: the challenge of the copied stage]
    #[arg(long, alias = "workload", value_name = "CHALLENGE")]
    challenge: Option<String>,
}

impl NewArguments {
    /// Creates the stage in the workspace of the current folder: see [`NewStage::create`].
    pub fn run(&self) -> Result<String, Error> {
        let Origin { from, challenge } = &self.origin;
        let challenge = challenge.as_ref().or(from.as_ref()).expect("clap demands one of the two");
        let stage = NewStage { name: &self.name, from: from.as_deref(), challenge };
        with_workspace(Path::new(""), |workspace| stage.create(workspace))
    }
}
