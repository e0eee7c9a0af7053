//! `make diff`: what a stage's server adds to that of another.

use std::process::{Command, Stdio};

use super::context::Context;
use crate::error::MakeError;

/// Lets git print the difference, and gives a line that sums it up.
pub(super) fn diff(make: &Context) -> Result<String, MakeError> {
    let (to, from) = (make.stage()?, make.other_stage()?);
    let git = |flags: &[&str], stdout: Stdio| {
        let mut git = Command::new("git");
        git.args(["--no-pager", "diff", "--no-index"]).args(flags);
        git.args([from, to].map(|stage| make.workspace.root().join(stage).join("src/lib.rs")));
        let output = git
            .stdout(stdout)
            .stderr(Stdio::inherit())
            .output()
            .map_err(MakeError::path("run", "git"))?;
        match output.status.code() {
            Some(0) => Ok(" no difference\n".to_owned()),
            Some(1) => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            _ => Err(MakeError::Failed(output.status)),
        }
    };
    git(&[], Stdio::inherit())?;
    Ok(format!("{from} -> {to}:{}", git(&["--shortstat"], Stdio::piped())?))
}
