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
    pub next: Option<NextChallenge>,
    /// Where the hints of the challenge's chapter are, if it is part of the course.
    pub hints: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NextChallenge {
    pub name: String,
    /// The command that starts this challenge. `None` if the user keeps their stage or program.
    pub command: Option<String>,
    /// Whether the watched server can continue to it with the page's button, even if the chapter starts another stage.
    pub has_same_workload: bool,
    /// The path of its chapter, if it is part of the course.
    pub chapter: Option<String>,
    /// The path of the book's next page, if that comes before the chapter.
    pub earlier_page: Option<String>,
}

impl Curriculum {
    /// The setup of the next round. Reads the challenges again, because the user may have edited them.
    ///
    /// Fails if there is no such challenge.
    pub fn setup(&self) -> Result<RoundSetup, Error> {
        let requirements = self.0.requirements()?;
        let Some(listed) = &requirements.listed else {
            return Ok(RoundSetup { requirements, next: None, hints: None });
        };
        let catalogue = Catalogue::open()?;
        let course = catalogue.course()?;
        let challenges = catalogue.challenges()?;
        let current = challenges.iter().find(|challenge| challenge.name == *listed);
        let next = current.and_then(|current| self.next(current, &course, &challenges));
        let hints = course.step(listed).map(|step| format!("{}#your-turn", step.chapter));
        Ok(RoundSetup { requirements, next, hints })
    }

    /// The challenge after `met`. A stage follows the course. A program, or a challenge outside the course, continues
    /// with the next line of `challenges.mk`.
    fn next(
        &self,
        met: &Challenge,
        course: &Course,
        challenges: &[Challenge],
    ) -> Option<NextChallenge> {
        if let (Some(stage), Some(step)) = (self.0.subject.stage(), course.step(&met.name)) {
            let next = course.after(&met.name)?;
            let command = course.command(next, Some((stage, &met.name)));
            let listed = challenges.iter().find(|one| one.is_listed() && next.is_for(&one.name))?;
            return Some(NextChallenge {
                name: listed.name.clone(),
                has_same_workload: listed.workload() == met.workload(),
                command: (next.stage != step.stage).then(|| command.to_string()),
                chapter: Some(next.chapter.clone()),
                earlier_page: step.next_page.clone().filter(|page| *page != next.chapter),
            });
        }
        let next = next_challenge(challenges, &met.name)?;
        let has_same_workload = next.workload() == met.workload();
        Some(NextChallenge {
            name: next.name.clone(),
            has_same_workload,
            command: (!has_same_workload).then(|| self.command_for(next, challenges)),
            chapter: course.step(&next.name).map(|step| step.chapter.clone()),
            earlier_page: None,
        })
    }

    /// What the user must type to start `next`: a command for another stage, or the `--challenge` flag for a program.
    fn command_for(&self, next: &Challenge, challenges: &[Challenge]) -> String {
        match self.0.subject.stage() {
            Some(_) => watch_command(next, stages_for(challenges, next).next()),
            None => format!("--challenge {}", next.name),
        }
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

#[cfg(test)]
mod tests {
    use std::fs;

    use workbench_make::Workspace;

    use super::*;
    use crate::assessment::Assessed;

    /// What follows the challenge `met`, for a reader whose only stage is called `stage`.
    fn after(met: &str, stage: &str) -> NextChallenge {
        let folder = tempfile::tempdir().unwrap();
        let manifest = format!("[package.metadata.stage]\nflags = '$({met})'\n");
        for (parent, name, text) in [
            ("workbench", "challenges.mk", "a = -w echo\nb = -w echo --rate 9\nc = -w kafka\n"),
            ("book", "course.toml", "a = {}\nb = { continues = 'a' }\nc = {}\n"),
            ("book/src", "SUMMARY.md", "[A](a.md)\n[B](b.md)\n[Review](review.md)\n[C](c.md)\n"),
            (stage, "Cargo.toml", &manifest),
            (&format!("{stage}/tests"), "challenge.rs", ""),
        ] {
            fs::create_dir(folder.path().join(parent)).unwrap();
            fs::write(folder.path().join(parent).join(name), text).unwrap();
        }
        let workspace = Workspace::read(folder.path()).unwrap();
        let challenges = workspace.challenges().unwrap();
        let met = challenges.iter().find(|one| one.name == met).unwrap();
        let subject = Assessed::Stage(stage.into());
        let curriculum =
            Curriculum(Assignment { subject, challenge: None, flags: vec![], draws: true });
        curriculum.next(met, &Course::read(&workspace).unwrap(), &challenges).unwrap()
    }

    #[test]
    fn a_stage_can_continue_with_its_workload_although_the_chapter_copies_it() {
        let next = after("a", "mine");
        assert_eq!(next.command.unwrap(), "make new MODULE=my-b FROM=mine CHALLENGE=b");
        assert!(next.has_same_workload);
        assert!(!after("b", "mine").has_same_workload);
    }

    #[test]
    fn a_page_between_two_chapters_is_not_skipped() {
        assert_eq!(after("a", "mine").earlier_page, None);
        assert_eq!(after("b", "mine").earlier_page.unwrap(), "book/src/review.md");
    }

    #[test]
    fn a_stage_with_the_name_of_the_next_challenge_does_not_hide_it() {
        let next = after("a", "b");
        assert_eq!(next.name, "stage-b");
        assert_eq!(next.command.unwrap(), "make new MODULE=my-b FROM=b CHALLENGE=b");
    }
}
