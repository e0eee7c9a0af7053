//! `make diff`: what a stage or a solution changes in another.

use std::process::{Command, Stdio};

use super::context::Context;
use crate::error::MakeError;
use crate::goal::Variable::{From, Stage};

/// Lets git print the difference, and gives a line that sums it up.
pub(super) fn diff(make: &Context) -> Result<String, MakeError> {
    let stage = |name: &str| (name.to_owned(), make.workspace.stage_crate(name).server());
    let solution = make.solution_in(Stage)?;
    let (to, new) = match &solution {
        Some(solution) => (solution.name.clone(), solution.server.clone()),
        None => stage(make.stage()?),
    };
    let (from, old) = match (make.solution_in(From)?, solution) {
        (Some(named), _) => (named.name, named.server),
        (None, Some(solution)) if make.asked.get(From).is_none() => stage(&solution.previous),
        (None, _) => stage(make.other_stage()?),
    };
    let git = |flags: &[&str], stdout: Stdio| {
        let mut git = Command::new("git");
        git.args(["--no-pager", "diff", "--no-index"]).args(flags);
        git.args([&old, &new].map(|file| make.workspace.root().join(file)));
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
