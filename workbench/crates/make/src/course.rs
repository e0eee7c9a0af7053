//! The course in `book/course.toml`: the order of the challenges, and each one's chapter and starting point.
//!
//! The file describes a reader who uses the book's names. This module adapts it to the stages that really exist. If
//! the step `log` continues `election`, and the reader has solved `election` in a stage called `mine`, then `log`
//! starts with `make new MODULE=my-log FROM=mine CHALLENGE=log`. A reader who has skipped `election` gets our stage.

use std::path::Path;
use std::{fs, io};

use toml::de::{DeTable, DeValue};

use crate::error::{MakeError, reject};
use crate::goal::{Goal, Variable};
use crate::invocation::Invocation;
use crate::workspace::{PACKAGE_PREFIX, Solution, Workspace};

const COURSE_FILE: &str = "book/course.toml";
const CONTENTS_FILE: &str = "book/src/SUMMARY.md";
const KEYS: [&str; 6] = ["stage", "chapter", "continues", "copies", "part", "idea"];

/// The steps of the course, and the reader's stages.
#[derive(Debug)]
pub struct Course<'a> {
    workspace: &'a Workspace,
    steps: Vec<CourseStep>,
    solutions: Vec<Solution>,
}

/// One challenge of the course.
#[derive(Debug)]
pub struct CourseStep {
    /// The name of the challenge.
    pub challenge: String,
    /// The path of its chapter.
    pub chapter: String,
    /// What the chapter calls the reader's stage.
    pub stage: String,
    /// The earlier challenge whose server the reader extends.
    pub continues: Option<String>,
    /// Our stage or solution, if the reader starts from that instead.
    pub copies: Option<String>,
    /// The title of the part that starts with this step.
    pub part: Option<String>,
    /// What our stage adds, for the book's map.
    pub idea: Option<String>,
    /// The path of the page that follows its chapter in the book's contents. That page may have no challenge.
    pub next_page: Option<String>,
}

/// How far the reader has come with a step.
#[derive(Debug, PartialEq, Eq)]
pub enum StepStatus<'a> {
    /// No stage has reached it.
    NotStarted,
    /// This stage faces it, and completes it by meeting its challenge.
    Faced(&'a str),
    /// A stage has moved on from it, and now faces a later challenge.
    MovedOn {
        /// The stage's name.
        stage: &'a str,
        /// The later challenge.
        challenge: &'a str,
    },
}

impl<'a> Course<'a> {
    /// Reads the course, which is empty in a workspace without the book. Fails if the file is invalid.
    pub fn read(workspace: &'a Workspace) -> Result<Course<'a>, MakeError> {
        let text = read_if_present(&workspace.root().join(COURSE_FILE))?;
        let mut steps = parse(&text).or_else(|why| reject(&format!("{COURSE_FILE}: {why}")))?;
        let contents = read_if_present(&workspace.root().join(CONTENTS_FILE))?;
        for step in &mut steps {
            step.next_page = page_after(&step.chapter, &contents);
        }
        Ok(Course { workspace, steps, solutions: workspace.solutions()? })
    }

    /// All steps, in order.
    pub fn steps(&self) -> &[CourseStep] {
        &self.steps
    }

    /// The step of a challenge, if the challenge is part of the course.
    pub fn step(&self, challenge: &str) -> Option<&CourseStep> {
        self.steps.get(self.position(challenge)?)
    }

    /// The step after a challenge.
    pub fn after(&self, challenge: &str) -> Option<&CourseStep> {
        self.steps.get(self.position(challenge)? + 1)
    }

    /// The stage that counts for a step. If several could, the one with the chapter's name does.
    ///
    /// A stage never counts for a step that it hasn't reached. It might happen to pass, but the reader would miss a chapter.
    pub fn status(&self, step: &CourseStep) -> StepStatus<'_> {
        self.candidates(step).into_iter().next().unwrap_or(StepStatus::NotStarted)
    }

    /// The stages that can complete a step, starting with that of [`Course::status`]. One is enough, so an experiment
    /// in a copy takes nothing away. But a stage that has moved on doesn't hide a failure of the chapter's own stage.
    pub fn candidates(&self, step: &CourseStep) -> Vec<StepStatus<'_>> {
        let mut reached = self.own_stages();
        reached.retain(|(stage, faced)| self.has_reached(stage, faced, step));
        reached
            .sort_by_key(|(stage, faced)| (*stage != step.stage, self.position(&faced.challenge)));

        let mut candidates = vec![];
        for (stage, faced) in reached {
            if faced.challenge == step.challenge {
                candidates.push(StepStatus::Faced(stage));
            } else if !candidates.contains(&StepStatus::Faced(&step.stage)) {
                candidates.push(StepStatus::MovedOn { stage, challenge: &faced.challenge });
            }
        }
        candidates
    }

    /// The step whose challenge a stage faces. A stage for an exercise has none.
    pub fn step_of(&self, stage: &str) -> Option<&CourseStep> {
        if self.is_exercise(stage) {
            return None;
        }
        self.step(self.workspace.lineage(stage).last()?)
    }

    /// Whether a stage is for an exercise or an experiment. The book names those after their solutions.
    pub fn is_exercise(&self, stage: &str) -> bool {
        self.exercise_of(stage).is_some()
    }

    /// Whether a stage is named after a solution that can't meet its challenge.
    pub fn fails_on_purpose(&self, stage: &str) -> bool {
        let Some(solution) = self.exercise_of(stage) else { return false };
        // A name such as `my-snowflake-ids` may be the reader's attempt at a correct server.
        let is_meant = solution.name == stage || !solution.is_wrong;
        let has_its_challenge =
            self.workspace.lineage(stage).contains(&self.ours(&solution.challenge));
        solution.fails && is_meant && has_its_challenge
    }

    fn exercise_of(&self, stage: &str) -> Option<&Solution> {
        if self.steps.iter().any(|step| step.stage == stage) {
            return None;
        }
        let name = stage.strip_prefix("my-").unwrap_or(stage);
        self.solutions.iter().find(|solution| solution.name == name)
    }

    /// Whether `challenge` is a later step than the stage's own, and its chapter keeps using this stage.
    pub fn is_later_step_for(&self, stage: &str, challenge: &str) -> bool {
        let (Some(faced), Some(asked)) = (self.step_of(stage), self.step(challenge)) else {
            return false;
        };
        let is_later = self.position(&asked.challenge) > self.position(&faced.challenge);
        is_later && (asked.stage == faced.stage || asked.stage == stage)
    }

    /// The stage that the book means by `name`, if the reader has kept an earlier stage instead of creating that one.
    pub fn substitute_for(&self, name: &str) -> Option<&str> {
        if self.workspace.stages().contains(&name) {
            return None;
        }
        let step = self.steps.iter().find(|step| step.stage == name)?;
        self.own_stage(step)
    }

    /// Whether a stage that moves from `passed` to `next` would lose its credit for `passed`.
    pub(crate) fn would_forget(&self, passed: &str, next: &str) -> bool {
        match (self.step(passed), self.step(next)) {
            (Some(passed), Some(next)) => !self.builds_on(next, passed),
            _ => false,
        }
    }

    /// The command that starts or resumes a step. `just_met` is a stage, and the challenge that it has just met.
    pub fn command(&self, step: &CourseStep, just_met: Option<(&str, &str)>) -> Invocation {
        if let Some(own) = self.own_stage(step) {
            let watch = Invocation::of(Goal::Watch).with(Variable::Stage, own);
            let faces_it = self.step_of(own).is_some_and(|faced| faced.challenge == step.challenge);
            return if faces_it { watch } else { watch.facing(self.ours(&step.challenge)) };
        }
        let new = Invocation::of(Goal::New).with(Variable::Stage, &step.stage);
        match self.starting_point(step, just_met) {
            // A solution brings its challenge with it.
            Some(from) if step.copies.as_ref().is_some_and(|name| self.is_solution(name)) => {
                new.with(Variable::From, &from)
            }
            Some(from) => new.with(Variable::From, &from).facing(&step.challenge),
            None => new.facing(&step.challenge),
        }
    }

    /// The stage or solution to copy for a step, or `None` if the step starts with an empty server.
    pub(crate) fn starting_point(
        &self,
        step: &CourseStep,
        just_met: Option<(&str, &str)>,
    ) -> Option<String> {
        if let Some(original) = &step.copies {
            return Some(self.ours(original).to_owned());
        }
        let earlier = self.step(step.continues.as_ref()?)?;
        let stage = match (just_met, self.own_stage(earlier)) {
            (Some((stage, met)), _) if earlier.is_for(met) && !self.workspace.is_listed(stage) => {
                stage
            }
            (_, Some(own)) => own,
            (_, None) => self.ours(&earlier.challenge),
        };
        Some(stage.to_owned())
    }

    /// The reader's stages that face a step, each with that step.
    fn own_stages(&self) -> Vec<(&str, &CourseStep)> {
        let stages = self.workspace.own_stages().into_iter();
        stages.filter_map(|stage| Some((stage, self.step_of(stage)?))).collect()
    }

    /// The reader's stage for a step: it has the chapter's name, or else one of that name's challenges.
    fn own_stage(&self, step: &CourseStep) -> Option<&str> {
        if let Some(named) = self.workspace.own_stages().into_iter().find(|own| *own == step.stage)
        {
            return Some(named);
        }
        if let StepStatus::Faced(faced) = self.status(step) {
            return Some(faced);
        }
        let namesakes =
            self.own_stages().into_iter().filter(|(_, faced)| faced.stage == step.stage);
        let (stage, _) = namesakes.max_by_key(|(_, faced)| self.position(&faced.challenge))?;
        Some(stage)
    }

    /// Whether a stage, which now faces the step `faced`, is at `step` or has come through it.
    fn has_reached(&self, stage: &str, faced: &CourseStep, step: &CourseStep) -> bool {
        let passed = self.workspace.passed_by(stage).iter().filter_map(|name| self.step(name));
        passed.chain([faced]).any(|later| self.builds_on(later, step))
    }

    /// Whether `later` is `earlier`, or continues it, directly or through other steps.
    fn builds_on(&self, later: &CourseStep, earlier: &CourseStep) -> bool {
        let previous = later.continues.as_ref().and_then(|name| self.step(name));
        later.challenge == earlier.challenge
            || previous.is_some_and(|previous| self.builds_on(previous, earlier))
    }

    fn is_solution(&self, name: &str) -> bool {
        self.solutions.iter().any(|solution| solution.name == name)
    }

    fn position(&self, challenge: &str) -> Option<usize> {
        self.steps.iter().position(|step| step.is_for(challenge))
    }

    /// The name of our stage or challenge, even if a reader's stage has taken the usual one.
    fn ours<'b>(&'b self, name: &'b str) -> &'b str {
        self.workspace.shadowed(name).unwrap_or(name)
    }
}

impl CourseStep {
    /// Whether this is the step of a challenge, given its short name or its name with `stage-`.
    pub fn is_for(&self, challenge: &str) -> bool {
        self.challenge == challenge.strip_prefix(PACKAGE_PREFIX).unwrap_or(challenge)
    }
}

/// The text of a file, which is empty if the file doesn't exist.
fn read_if_present(path: &Path) -> Result<String, MakeError> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        text => text.map_err(MakeError::path("read", path)),
    }
}

/// The path of the page after `chapter`, in `contents` with lines such as `- [Echo](echo.md)`.
fn page_after(chapter: &str, contents: &str) -> Option<String> {
    let files =
        contents.lines().filter_map(|line| line.rsplit_once("](")?.1.trim_end().strip_suffix(')'));
    let pages = files.map(|file| format!("book/src/{file}"));
    pages.skip_while(|page| page != chapter).nth(1)
}

fn parse(text: &str) -> Result<Vec<CourseStep>, String> {
    let file = DeTable::parse(text).map_err(|error| error.to_string())?;
    let mut entries: Vec<_> = file.get_ref().iter().collect();
    entries.sort_by_key(|(challenge, _)| challenge.span().start);
    let mut steps: Vec<CourseStep> = vec![];
    for (challenge, value) in entries {
        let challenge = challenge.get_ref();
        let step = parse_step(challenge, value.get_ref()).ok_or_else(|| {
            format!("{challenge} must be a table of strings, with keys from: {}", KEYS.join(", "))
        })?;
        if let Some(earlier) = &step.continues
            && !steps.iter().any(|step| step.is_for(earlier))
        {
            return Err(format!("{challenge} continues {earlier}, so list {earlier} above it"));
        }
        steps.push(step);
    }
    Ok(steps)
}

fn parse_step(challenge: &str, value: &DeValue) -> Option<CourseStep> {
    let fields = KEYS.map(|key| value.get(key)?.get_ref().as_str());
    let are_all_known = fields.iter().flatten().count() == value.as_table()?.len();
    let [stage, chapter, continues, copies, part, idea] = fields;
    are_all_known.then(|| CourseStep {
        challenge: challenge.to_owned(),
        chapter: format!("book/src/{}.md", chapter.unwrap_or(challenge)),
        stage: stage.map_or_else(|| format!("my-{challenge}"), str::to_owned),
        continues: continues.map(str::to_owned),
        copies: copies.map(str::to_owned),
        part: part.map(str::to_owned),
        idea: idea.map(str::to_owned),
        next_page: None,
    })
}
