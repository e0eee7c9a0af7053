//! Tracks the current and the next *challenge* of a watched stage or program. A challenge is a named set of test flags.

use runner::console::print_stderr;
use workbench_make::course::{Course, StepStatus};
use world::error::Error;

use crate::assessment::{Assignment, Requirements, default_seeds};
use crate::challenge::{Catalogue, Challenge, next_challenge, stages_for, watch_command};

/// What `watch` assesses, which changes when the user moves on to the next challenge.
#[derive(Debug)]
pub struct Curriculum(pub Assignment);

/// What one round requires, and what follows it. A round is the work that `watch` does after each change.
#[derive(Debug)]
pub struct RoundSetup {
    pub requirements: Requirements,
    /// What to do after a pass, in a sentence or two.
    pub next_step: Option<String>,
    pub next: Option<NextChallenge>,
    /// The path of the challenge's chapter, if it is part of the course.
    pub chapter: Option<String>,
}

/// The next challenge, if it has the same workload. The page's button then gives it to the watched server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NextChallenge {
    pub name: String,
    pub enter: EnterKey,
}

/// Whether Enter continues to the next challenge, like the page's button.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EnterKey {
    /// The next chapter starts another stage.
    Ignored,
    /// The next chapter keeps the stage, and tells the reader to press Enter.
    ForNextChapter,
    /// The server follows no chapters, so it can continue at once.
    Offered,
}

impl Curriculum {
    /// The setup of the next round. Reads the challenges again, because the user may have edited them.
    ///
    /// Fails if there is no such challenge.
    pub fn setup(&self) -> Result<RoundSetup, Error> {
        let requirements = self.0.requirements()?;
        let mut setup = RoundSetup { requirements, next_step: None, next: None, chapter: None };
        let Some(listed) = &setup.requirements.listed else { return Ok(setup) };
        let catalogue = Catalogue::open()?;
        let course = catalogue.course()?;
        let challenges = catalogue.challenges()?;
        setup.chapter = course.step(listed).map(|step| step.chapter.clone());
        let Some(met) = challenges.iter().find(|challenge| challenge.name == *listed) else {
            return Ok(setup);
        };

        if let (Some(stage), Some(step)) = (self.0.subject.stage(), course.step(listed)) {
            // Most of a chapter comes after its task, and its last line links to the next page. An exercise may be anywhere.
            if !course.is_exercise(stage) {
                setup.next_step = Some(format!("Next: read the rest of {}.", step.chapter));
            }
            setup.next = next_in_course(met, &course, &challenges);
        } else if let Some(next) = next_challenge(&challenges, listed) {
            // A program, or a challenge outside the course, continues with the next line of `challenges.mk`.
            let name = next.name.clone();
            let mut next_step = format!("Next: {name}");
            if next.workload() == met.workload() {
                setup.next = Some(NextChallenge { name, enter: EnterKey::Offered });
            } else {
                next_step += &self.how_to_start(next, &challenges);
            }
            if let Some(step) = course.step(&next.name) {
                next_step += &format!(". Read {}", step.chapter);
            }
            setup.next_step = Some(next_step + ".");
        }
        Ok(setup)
    }

    /// A clause with what the user must type to start `next`, which has another workload.
    fn how_to_start(&self, next: &Challenge, challenges: &[Challenge]) -> String {
        if self.0.subject.stage().is_none() {
            return format!(", with another workload (--challenge {})", next.name);
        }
        let command = watch_command(next, stages_for(challenges, next).next());
        format!(", with another stage ({command})")
    }

    /// Gives a chapter's own `make watch` command the same effect as Enter. If the stage has another name, or another
    /// stage has reached the step, the command may be an experiment. The stage then has to wait for [`Curriculum::record_pass`].
    ///
    /// Fails if the stage's `Cargo.toml` cannot be read or written.
    pub fn catch_up(&mut self) -> Result<(), Error> {
        let Some((stage, challenge)) = self.later_step()? else { return Ok(()) };
        let catalogue = Catalogue::open()?;
        let course = catalogue.course()?;
        if let Some(step) = course.step(&challenge)
            && step.stage == stage
            && course.status(step) == StepStatus::NotStarted
        {
            self.move_on(&challenge, None)?;
        }
        Ok(())
    }

    /// Call this when a round has passed. If the stage has met a later step than its own, moves it on to that step.
    /// `seeds` is the value of `--seeds`. The round must include the seeds that `make test` will run.
    ///
    /// Fails if the stage's `Cargo.toml` cannot be read or written.
    pub fn record_pass(&self, seeds: Option<u64>) -> Result<(), Error> {
        if let Ok(Some((stage, challenge))) = self.later_step()
            && let Ok(requirements) = self.0.requirements()
            && requirements.are_whole()
            && requirements.first_seed() == 1
            && seeds.is_none_or(|seeds| seeds >= default_seeds(&requirements.flags))
            && let Some(note) = Catalogue::open()?.move_on(stage, &challenge, None)?
        {
            print_stderr(&note);
        }
        Ok(())
    }

    /// The stage and the challenge, if the user has asked for a later challenge whose chapter keeps the stage.
    fn later_step(&self) -> Result<Option<(&str, String)>, Error> {
        let (Some(stage), Some(challenge)) = (self.0.subject.stage(), &self.0.challenge) else {
            return Ok(None);
        };
        let is_later = Catalogue::open()?.course()?.is_later_step_for(stage, challenge);
        Ok(is_later.then(|| (stage, challenge.clone())))
    }

    /// Switches to `challenge`, after the current one has been passed.
    ///
    /// Fails if the stage's `Cargo.toml` cannot be read or written.
    pub fn continue_to(&mut self, challenge: &str) -> Result<(), Error> {
        let passed = self.0.requirements().ok().and_then(|requirements| requirements.listed);
        self.move_on(challenge, passed.as_deref())
    }

    /// If the stage's `Cargo.toml` refers to a challenge, also edits that file, so that other commands follow.
    fn move_on(&mut self, challenge: &str, just_passed: Option<&str>) -> Result<(), Error> {
        self.0.challenge = Some(challenge.to_owned());
        if let Some(stage) = self.0.subject.stage()
            && let Some(note) = Catalogue::open()?.move_on(stage, challenge, just_passed)?
        {
            print_stderr(&note);
            self.0.challenge = Some(stage.to_owned());
        }
        Ok(())
    }
}

/// The course's step after `met`, if it has the same workload.
fn next_in_course(
    met: &Challenge,
    course: &Course,
    challenges: &[Challenge],
) -> Option<NextChallenge> {
    let (step, next) = (course.step(&met.name)?, course.after(&met.name)?);
    let listed = challenges.iter().find(|one| one.is_listed() && next.is_for(&one.name))?;
    let enter = if next.stage == step.stage { EnterKey::ForNextChapter } else { EnterKey::Ignored };
    (listed.workload() == met.workload())
        .then(|| NextChallenge { name: listed.name.clone(), enter })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use workbench_make::Workspace;

    use super::*;

    /// What follows the challenge `met`, for a reader whose only stage is called `stage`.
    fn after(met: &str, stage: &str) -> Option<NextChallenge> {
        let folder = tempfile::tempdir().unwrap();
        let manifest = format!(
            "package.description = 'Your own stage'\npackage.metadata.stage.flags = '$({met})'"
        );
        for (parent, name, text) in [
            ("workbench", "challenges.mk", "a = -w echo\nb = -w echo --rate 9\nc = -w kafka\n"),
            ("book", "course.toml", "a = {}\nb = { continues = 'a' }\nc = {}\n"),
            (stage, "Cargo.toml", &manifest),
        ] {
            fs::create_dir(folder.path().join(parent)).unwrap();
            fs::write(folder.path().join(parent).join(name), text).unwrap();
        }
        let workspace = Workspace::read(folder.path()).unwrap();
        let challenges = workspace.challenges().unwrap();
        let met = challenges.iter().find(|one| one.name == met).unwrap();
        next_in_course(met, &Course::read(&workspace).unwrap(), &challenges)
    }

    #[test]
    fn a_stage_can_continue_with_its_workload_although_the_chapter_copies_it() {
        let next = NextChallenge { name: "b".into(), enter: EnterKey::Ignored };
        assert_eq!(after("a", "mine"), Some(next));
        assert_eq!(after("b", "mine"), None);
    }

    #[test]
    fn a_stage_with_the_name_of_the_next_challenge_does_not_hide_it() {
        assert_eq!(after("a", "b").unwrap().name, "stage-b");
    }
}
