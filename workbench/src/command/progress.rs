//! `workbench progress`: which challenges the stages of your own meet.
//!
//! Nothing is remembered, so nothing can be out of date: each stage is built, and sweeps every challenge in which
//! clients ask what it answers.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use clap::Args;

use super::runtime::until_ctrl_c;
use super::stage_program::{EXAMPLES, StageProgram};
use crate::challenge::{Challenge, read_challenges, stages_for, watch_command};
use crate::console::{print, progress_bar};
use crate::error::Error;
use crate::numbers::whole;
use crate::text::{counted, truncate, wrap};

/// How much of the reason for a failure is shown.
const MAX_REASON_CHARS: usize = 60;

/// Says which challenges the stages of your own meet
#[derive(Args)]
pub struct ProgressArguments {
    /// How many seeds have to be valid, from 1 on
    #[arg(long, value_name = "NUMBER", default_value_t = 100, value_parser = whole(1..=u64::MAX))]
    seeds: u64,

    /// Let each seed draw the conditions of a challenge
    #[arg(long)]
    draw: bool,

    /// The folder in which cargo puts examples
    #[arg(long, value_name = "FOLDER", default_value = EXAMPLES)]
    programs: PathBuf,
}

/// What became of the challenges: by their names, each stage that was tried.
type Tried = BTreeMap<String, Vec<TriedStage>>;

/// A stage that has faced a challenge.
struct TriedStage {
    name: String,
    /// Why it does not meet the challenge, if it does not: what it does instead.
    result: Result<(), String>,
}

/// `my-echo meets it`
impl fmt::Display for TriedStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let does = self.result.as_ref().map_or_else(String::as_str, |()| "meets it");
        write!(f, "{} {does}", self.name)
    }
}

impl ProgressArguments {
    /// Tries every challenge with every stage that it could be for, and prints a list.
    ///
    /// Fails if a program cannot be started.
    pub fn run(&self) -> Result<u8, Error> {
        let challenges = read_challenges(Path::new(""))?;
        let tried = until_ctrl_c(self.try_all(&challenges))?;
        print(&self.in_words(&challenges, &tried)).map(|()| 0)
    }

    async fn try_all(&self, challenges: &[Challenge]) -> Result<Tried, Error> {
        let mut tried = Tried::new();
        let progress = progress_bar(None, "{wide_msg}");
        let own = challenges.iter().filter(|challenge| !challenge.is_listed());
        for stage in own.filter(|stage| Path::new(&stage.name).is_dir()) {
            let simulate = self.programs.join(format!("simulate-{}", stage.name));
            let program = StageProgram { stage: stage.name.clone(), simulate };
            progress.set_message(format!("building {} …", stage.name));
            let compiles = program.build().await?.status.success();
            let faced = challenges.iter().filter(|challenge| challenge.is_listed());
            for challenge in faced.filter(|challenge| challenge.workload() == stage.workload()) {
                progress.set_message(format!("{} under {} …", stage.name, challenge.name));
                let result = match compiles {
                    true => self.face(&program, challenge).await?,
                    false => Err("does not compile".to_owned()),
                };
                let stages = tried.entry(challenge.name.clone()).or_default();
                stages.push(TriedStage { name: stage.name.clone(), result });
            }
        }
        progress.finish_and_clear();
        Ok(tried)
    }

    /// Whether a stage meets a challenge, and why not. The first seed that fails is enough.
    async fn face(
        &self,
        program: &StageProgram,
        challenge: &Challenge,
    ) -> Result<Result<(), String>, Error> {
        let flags: Vec<String> = challenge
            .flags
            .split_whitespace()
            .chain(self.draw.then_some("--draw"))
            .map(str::to_owned)
            .collect();
        let mut failing = None;
        let ended = program.sweep(&flags, self.seeds, |outcome| {
            if outcome.is_valid() {
                return ControlFlow::Continue(());
            }
            let reason = truncate(&outcome.reason(), MAX_REASON_CHARS);
            failing = Some(format!("fails with seed {}: {reason}", outcome.seed));
            ControlFlow::Break(())
        });
        let ended = ended.await?;
        Ok(match (failing, ended) {
            (Some(failing), _) => Err(failing),
            (None, Ok(())) => Ok(()),
            (None, Err(why)) => {
                let why = truncate(why.lines().next().unwrap_or_default(), MAX_REASON_CHARS);
                Err(format!("cannot run: {why}"))
            }
        })
    }

    fn in_words(&self, challenges: &[Challenge], tried: &Tried) -> String {
        let listed: Vec<&Challenge> = challenges.iter().filter(|one| one.is_listed()).collect();
        let width =
            listed.iter().map(|challenge| challenge.name.len()).max().unwrap_or_default() + 3;
        let mut text = String::new();
        for Challenge { name, .. } in &listed {
            let stages = tried.get(name).map_or(&[][..], |stages| stages);
            let mut label = name.as_str();
            for stage in stages {
                let line = stage.to_string();
                text += &wrap(&format!("{label:width$}"), &" ".repeat(width + 2), &line);
                label = "";
            }
            if stages.is_empty() {
                text += &format!("{name:width$}-\n");
            }
        }
        text += &format!(
            "\nTo meet a challenge is to be valid with {}.\n",
            counted(self.seeds, "seed")
        );
        let is_open = |challenge: &&&Challenge| {
            let mut stages = tried.get(&challenge.name).into_iter().flatten();
            !stages.any(|stage| stage.result.is_ok())
        };
        text + &match listed.iter().find(is_open) {
            None => "You have met them all.\n".to_owned(),
            Some(next) => format!("Next: {}\n", command(next, challenges, tried)),
        }
    }
}

/// What to type to face a challenge: with the stage that has come furthest of those that answer what clients ask in
/// it, or with a new one.
fn command(next: &Challenge, challenges: &[Challenge], tried: &Tried) -> String {
    let furthest = stages_for(challenges, next).max_by_key(|stage| {
        let faced = tried.values().flatten().filter(|tried| tried.name == stage.name);
        faced.filter(|tried| tried.result.is_ok()).count()
    });
    watch_command(next, furthest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn challenge(name: &str, workload: &str, began_as: Option<&str>) -> Challenge {
        let began_as = began_as.map(str::to_owned);
        Challenge { name: name.into(), flags: format!("-w {workload}"), began_as }
    }

    #[test]
    fn the_next_challenge_is_for_the_stage_that_has_come_furthest() {
        let challenges = [
            challenge("echo", "echo", None),
            challenge("broadcast-3a", "broadcast", None),
            challenge("broadcast-3b", "broadcast", None),
            challenge("counter", "pn-counter", None),
            challenge("mine", "broadcast", Some("broadcast-3a")),
            challenge("other", "broadcast", Some("broadcast-3a")),
        ];
        let progress = ProgressArguments { seeds: 10, programs: PathBuf::new() };
        let fails = || Err("fails with seed 3".to_owned());
        let stage = |name: &str, result| TriedStage { name: name.to_owned(), result };
        let said = |in_3b, echo| {
            let tried = Tried::from([
                ("echo".to_owned(), vec![stage("my-echo", echo)]),
                ("broadcast-3a".to_owned(), vec![stage("mine", Ok(())), stage("other", fails())]),
                ("broadcast-3b".to_owned(), vec![stage("mine", in_3b), stage("other", fails())]),
            ]);
            progress.in_words(&challenges, &tried)
        };
        insta::assert_snapshot!(said(fails(), Ok(())), @r"
        echo           my-echo meets it
        broadcast-3a   mine meets it
                       other fails with seed 3
        broadcast-3b   mine fails with seed 3
                       other fails with seed 3
        counter        -

        To meet a challenge is to be valid with 10 seeds.
        Next: make watch MODULE=mine WORKLOAD=broadcast-3b
        ");
        let next = |text: String| text.lines().last().map(str::to_owned);
        assert_eq!(
            next(said(Ok(()), Ok(()))).as_deref(),
            Some("Next: make new MODULE=my-counter WORKLOAD=counter")
        );
        assert_eq!(
            next(said(Ok(()), fails())).as_deref(),
            Some("Next: make new MODULE=my-echo WORKLOAD=echo")
        );
    }
}
