//! The challenges, the stages and the solutions in a clone of the tutorial. A challenge is a named set of workbench
//! flags. A stage is a crate that is tested against the challenge of the same name.

mod challenge;
mod definition;
mod detached;
mod lines;
mod manifest;
mod solution;
mod spelling;
mod stage_crate;
mod unused;

use std::path::{Path, PathBuf};

pub use self::challenge::Challenge;
pub(crate) use self::challenge::workload_in;
use self::definition::Definition;
use self::lines::TARGETS;
pub use self::lines::challenges_file;
pub(crate) use self::lines::remove_targets;
pub use self::manifest::set_challenge;
pub(crate) use self::manifest::{
    CHALLENGE_COMMENT, OWN_DESCRIPTION, STAGE_TABLE, challenge_comment,
};
pub use self::solution::Solution;
use self::stage_crate::BOOK_STAGES;
pub use self::stage_crate::StageCrate;
pub(crate) use self::stage_crate::{PACKAGE_PREFIX, STARTER, WORKLOAD_FILE, declared_package};
use crate::error::{MakeError, one_of, reject};

/// The challenges and stages of a clone of the tutorial.
#[derive(Debug)]
pub struct Workspace {
    root: PathBuf,
    /// First the definitions from `challenges.mk`, in file order. Then the definitions from stages, sorted by name.
    definitions: Vec<Definition>,
}

/// The program that receives a challenge's flags.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FlagsFor {
    /// The real Maelstrom. Performance targets such as `--max-latency` are omitted, because it doesn't support them.
    Maelstrom,
    /// The workbench.
    Workbench {
        /// Whether each seed also randomises the challenge's flags (`--draw`).
        draws: bool,
    },
}

impl Workspace {
    /// Reads the workspace in `root`.
    ///
    /// Fails if `challenges.mk` is missing or has an invalid line. Valid lines are blank, comments, or `NAME = FLAGS`.
    pub fn read(root: &Path) -> Result<Workspace, MakeError> {
        let mut definitions = lines::read(root)?;
        let folder = root.join(".");
        let entries = folder.read_dir().map_err(MakeError::path("read", &folder))?;
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok()).collect();
        names.retain(|name| {
            !name.starts_with('.') && definitions.iter().all(|line| line.name != *name)
        });
        names.sort();
        for line in &mut definitions {
            line.previous = manifest::read(root, &line.name).and_then(|stage| stage.previous);
        }
        definitions.extend(names.iter().filter_map(|name| manifest::read(root, name)));
        let mut workspace = Workspace { root: root.to_owned(), definitions };
        workspace.resolve_names();
        unused::reject_misspelt(&mut workspace.definitions, root);
        Ok(workspace)
    }

    /// A workspace with only the challenges in `text`, the contents of a `challenges.mk`. It reads no file.
    ///
    /// Fails on an invalid line. Valid lines are blank, comments, or `NAME = FLAGS`.
    pub fn from_challenges(text: &str) -> Result<Workspace, MakeError> {
        let root = PathBuf::new();
        let mut definitions = lines::parse(text, &challenges_file(&root), &|_| false)?;
        unused::reject_misspelt(&mut definitions, &root);
        Ok(Workspace { root, definitions })
    }

    /// A note for each unused line of `challenges.mk`: the line defines no challenge, and no challenge uses it.
    pub fn notes_on_unused_lines(&self) -> Vec<String> {
        unused::notes(&self.definitions, &self.root)
    }

    /// Makes the definitions refer to the book's stages by their canonical names.
    ///
    /// For example, `stage-counter` normally becomes `counter`. If the user has also created a stage called `counter`,
    /// the book's stage keeps its long name. We then rewrite references to `counter` as `stage-counter` wherever they
    /// mean the book's stage: in the tutorial's definitions, and in the user's `counter` itself.
    fn resolve_names(&mut self) {
        let names: Vec<String> = self.definitions.iter().map(|one| one.name.clone()).collect();
        for name in &names {
            let package = &StageCrate::in_book(name).package;
            let is_shadowed = self.shadowed(name).is_some();
            if !is_shadowed && (!self.is_listed(name) || names.contains(package)) {
                continue;
            }
            for one in &mut self.definitions {
                if !is_shadowed {
                    one.rename(package, name);
                } else if one.name == *name || !one.is_own() {
                    one.rename(name, package);
                }
            }
        }
    }

    /// If one of the user's stages has taken the name of a challenge of the tutorial, returns that challenge's other
    /// name, such as `stage-counter`.
    pub fn shadowed(&self, name: &str) -> Option<&str> {
        self.find(name)?;
        let ours = self.find(&StageCrate::in_book(name).package)?;
        (!ours.is_own()).then_some(&ours.name)
    }

    /// The user's stage whose package has this name. The two names differ if the stage's folder was renamed.
    pub fn own_stage_of(&self, package: &str) -> Option<&str> {
        self.own_stages().into_iter().find(|stage| self.stage_crate(stage).package == package)
    }

    /// Normalises a stage or challenge name. For example, `stage-counter` and `book/stages/counter` become `counter`.
    pub fn canonical_name(&self, typed: &str) -> String {
        let typed = typed.trim_start_matches("./");
        let in_book = typed.strip_prefix(BOOK_STAGES).and_then(|name| name.strip_prefix('/'));
        let name = in_book.map_or(typed.to_owned(), |name| StageCrate::in_book(name).package);
        match name.strip_prefix(PACKAGE_PREFIX) {
            Some(short) if self.find(&name).is_none() && self.is_listed(short) => short.to_owned(),
            _ => name,
        }
    }

    /// The crate of a stage: see [`StageCrate::find`].
    pub fn stage_crate(&self, stage: &str) -> StageCrate {
        StageCrate::find(&self.root, stage)
    }

    /// The solutions to the book's exercises, sorted by name.
    ///
    /// Fails if their index cannot be read.
    pub fn solutions(&self) -> Result<Vec<Solution>, MakeError> {
        solution::read_all(&self.root)
    }

    /// Finds a solution by its name or file path. Returns `None` if a stage has the same name, because stages take
    /// precedence. Fails if [`solutions`](Workspace::solutions) fails.
    pub fn solution(&self, name: &str) -> Result<Option<Solution>, MakeError> {
        if self.stages().contains(&name) {
            return Ok(None);
        }
        let file = name.rsplit('/').next().unwrap_or(name);
        let name = file.trim_end_matches(".rs").replace('_', "-");
        Ok(self.solutions()?.into_iter().find(|solution| solution.name == name))
    }

    /// The workspace's folder.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The names of all challenges, including the challenges that the user's stages define.
    pub fn challenge_names(&self) -> Vec<&str> {
        self.names(&|_| true)
    }

    /// The names of all stages.
    pub fn stages(&self) -> Vec<&str> {
        self.names(&|one| self.has_folder(one))
    }

    /// The names of the stages that the user has created.
    pub fn own_stages(&self) -> Vec<&str> {
        self.names(&|one| self.has_folder(one) && one.is_own())
    }

    /// The crates of the tutorial's stages.
    pub fn tutorial_crates(&self) -> Vec<StageCrate> {
        let listed = self.stages().into_iter().filter(|stage| self.is_listed(stage));
        listed.map(|stage| self.stage_crate(stage)).collect()
    }

    /// The stage that `make soak` tests under heavy message loss. We pick the last stage before the tutorial starts to
    /// use `--liveness`, because no server reliably passes a liveness check under such loss. A stage with its own
    /// workload doesn't qualify, because its checker may assume that loss is rare. Nor does a single node, which has no
    /// messages to lose.
    pub fn last_stage(&self) -> Option<&str> {
        let flags =
            |name| self.flags(name, FlagsFor::Workbench { draws: false }).unwrap_or_default();
        let stages = self.names(&|one| self.has_folder(one) && !one.is_own());
        let stages = stages
            .into_iter()
            .take_while(|name| !flags(*name).iter().any(|flag| flag == "--liveness"));
        stages
            .filter(|name| !flags(*name).windows(2).any(|pair| pair == ["--node-count", "1"]))
            .filter(|name| !self.root.join(self.stage_folder(name)).join(WORKLOAD_FILE).exists())
            .last()
    }

    /// Whether the tutorial has a challenge with this name.
    pub fn is_listed(&self, name: &str) -> bool {
        self.find(name).is_some_and(|one| !one.is_own())
    }

    /// A challenge's flags, split into words.
    ///
    /// Fails if there is no such challenge, or if it or a challenge that it refers to is invalid.
    pub fn flags(&self, name: &str, receiver: FlagsFor) -> Result<Vec<String>, MakeError> {
        let mut flags = self.flags_within(name, receiver, 0)?;
        // Add `--draw` if it's missing. It randomises the flags before it, so put it first to keep the user's values.
        if matches!(receiver, FlagsFor::Workbench { draws: true })
            && !flags.iter().any(|flag| flag == "--draw")
        {
            flags.insert(0, "--draw".to_owned());
        }
        // `--churn` and `--races` control how a seed randomises the challenge, so drop them if `--draw` is off.
        if matches!(receiver, FlagsFor::Workbench { draws: false }) {
            flags.retain(|flag| flag != "--churn" && !flag.starts_with("--races="));
            while let Some(index) = flags.iter().position(|flag| flag == "--races") {
                flags.drain(index..flags.len().min(index + 2));
            }
        }
        Ok(flags)
    }

    fn flags_within(
        &self,
        name: &str,
        receiver: FlagsFor,
        depth: usize,
    ) -> Result<Vec<String>, MakeError> {
        let definition = match self.find(name) {
            None => return reject(&format!("there is no challenge `{name}`")),
            Some(Definition { mistake: Some(why), .. }) => return reject(why),
            Some(_) if depth > self.definitions.len() => {
                return reject(&format!(
                    "the flags of {name} refer to themselves: name another challenge in their $(…)"
                ));
            }
            Some(definition) => definition,
        };
        self.reject_stray_word(definition)?;
        let mut flags = vec![];
        for other in &definition.references {
            if self.find(other).is_none() {
                one_of(name, Some(other), "challenge", &self.challenge_names())?;
            }
            flags.append(&mut self.flags_within(other, receiver, depth + 1)?);
        }
        flags.extend_from_slice(&definition.flags);
        let FlagsFor::Workbench { draws } = receiver else { return Ok(flags) };
        if let Some(targets) = self.find(&format!("{name}{TARGETS}")) {
            flags.append(&mut self.flags_within(&targets.name, FlagsFor::Maelstrom, depth + 1)?);
        }
        // `--draw` randomises only the flags before it, so put it after the tutorial's flags and before the user's.
        // A line that names no workload, such as `slow = --latency 200`, is a helper that the user wrote.
        if draws && !definition.is_own() && !workload_in(&definition.flags.join(" ")).is_empty() {
            flags.push("--draw".to_owned());
        }
        Ok(flags)
    }

    /// The workbench would pass such a word to the node, and run without the flags that it was meant to add.
    fn reject_stray_word(&self, definition: &Definition) -> Result<(), MakeError> {
        let Some(word) = definition.stray_word() else { return Ok(()) };
        let name = &definition.name;
        let location = match definition.line {
            Some(line) => format!("{}:{line}", challenges_file(&self.root).display()),
            None => format!("{name}/Cargo.toml"),
        };
        let advice = if definition.is_own() && self.find(word).is_some() {
            format!("to include that challenge, write `$({word})`")
        } else if word.contains(' ') {
            "remove the quotes around it".to_owned()
        } else {
            "a flag starts with `--`, and commas alone separate the items of a list".to_owned()
        };
        reject(&format!(
            "{location}: `{}` is neither a flag nor a flag's value: {advice}",
            word.escape_debug()
        ))
    }

    /// All challenges with their flags: first from `challenges.mk`, then from the user's stages.
    ///
    /// A stage can include another challenge's flags with `$(name)`. The stage is then listed after that challenge.
    /// If that challenge no longer exists, the stage's flags are just the text `$(name)`.
    ///
    /// Fails with a line number if a line sets targets for an unknown challenge.
    pub fn challenges(&self) -> Result<Vec<Challenge>, MakeError> {
        let mut left: Vec<&Definition> =
            self.definitions.iter().filter(|one| one.mistake.is_none()).collect();
        let mut challenges: Vec<Challenge> = vec![];
        while !left.is_empty() {
            let is_known = |name: &String| challenges.iter().any(|known| known.name == *name);
            let is_ready = |one: &&Definition| one.references.iter().all(is_known);
            let next = left.remove(left.iter().position(is_ready).unwrap_or(0));
            self.check_targets(next)?;
            if !next.name.ends_with(TARGETS) {
                challenges.push(self.spell_out(next));
            }
        }
        Ok(challenges)
    }

    /// Rejects a line of targets whose challenge doesn't exist, unless a stage includes that line by name.
    fn check_targets(&self, definition: &Definition) -> Result<(), MakeError> {
        let Definition { name, line: Some(line), .. } = definition else { return Ok(()) };
        let Some(challenge) = name.strip_suffix(TARGETS) else { return Ok(()) };
        let is_helper = self.definitions.iter().any(|other| other.references.contains(name));
        if is_helper || self.find(challenge).is_some() {
            return Ok(());
        }
        reject(&format!(
            "{}:{line}: no challenge is called `{challenge}`",
            challenges_file(&self.root).display()
        ))
    }

    fn spell_out(&self, definition: &Definition) -> Challenge {
        let Definition { name, references, previous, .. } = definition;
        let began_as = references.first().or(previous.as_ref()).unwrap_or(name);
        let flags = self.flags_within(name, FlagsFor::Workbench { draws: false }, 0);
        Challenge {
            name: name.clone(),
            flags: flags.map_or_else(|_| format!("$({began_as})"), |flags| flags.join(" ")),
            began_as: definition.is_own().then(|| began_as.clone()),
        }
    }

    /// The stage that defines a custom workload: the first stage whose challenge uses it, if it is in that stage's
    /// `workload.rs`. Returns `None` for a built-in workload.
    pub(crate) fn stage_defining(&self, workload: &str) -> Option<String> {
        let challenges = self.challenges().unwrap_or_default();
        let first = challenges.into_iter().find(|challenge| challenge.workload() == workload)?;
        self.stage_crate(&first.name).may_define(&self.root, workload).then_some(first.name)
    }

    /// A challenge, followed by the challenges that it extends with `$(…)`, down to one of the tutorial's, or one that
    /// spells out its flags. If `mine` has the flags `$(echo) --rate 5`, the result is `mine` and `echo`.
    pub fn lineage<'a>(&'a self, name: &'a str) -> Vec<&'a str> {
        let mut lineage = vec![name];
        let mut current = name;
        while let Some(definition) = self.find(current)
            && let Some(base) = definition.references.first()
            && !lineage.contains(&base.as_str())
        {
            lineage.push(base);
            current = base;
        }
        lineage
    }

    /// The challenges that a stage's `Cargo.toml` lists as `passed`.
    pub(crate) fn passed_by(&self, stage: &str) -> &[String] {
        self.find(stage).map_or(&[], |stage| &stage.passed)
    }

    /// Resolves an alias. For example, if the stage `mine` has only the flags `$(echo)`, then `mine` becomes `echo`.
    /// Unlike the alias, the result keeps its meaning if the user later edits `mine`. Other names are unchanged.
    pub fn lasting_name<'a>(&'a self, name: &'a str) -> &'a str {
        let has_targets = self.find(&format!("{name}{TARGETS}")).is_some();
        match self.find(name).map(|one| (&one.references[..], &one.flags[..])) {
            Some(([other], [])) if !has_targets => other,
            _ => name,
        }
    }

    /// The baseline for comparisons with `stage`. By default, this is the preceding stage of the tutorial. A stage can
    /// choose another baseline with the `previous` key in its `Cargo.toml`, or else with a `$(name)` in its flags.
    pub fn stage_before(&self, stage: &str) -> Result<&str, MakeError> {
        let Some(own) = self.find(stage) else {
            return reject(&format!("there is no stage `{stage}`"));
        };
        let advice = "use FROM= to name the stage to compare it with";
        let no_baseline = |why: &str| MakeError::Usage(format!("{stage} {why}: {advice}"));
        let named: Vec<&str> =
            own.previous.iter().chain(&own.references).map(String::as_str).collect();
        if let Some(last) = named.last() {
            let before =
                named.iter().copied().find(|name| *name == STARTER || self.stages().contains(name));
            let why = format!("has the challenge {last}, which has no stage here");
            return before.ok_or_else(|| no_baseline(&why));
        }
        if own.mistake.is_some() {
            return Err(no_baseline("names no challenge in its Cargo.toml"));
        }
        let stages = self.names(&|one| !one.is_own() && self.has_folder(one));
        let before = stages.into_iter().take_while(|name| *name != stage).last();
        before.ok_or_else(|| no_baseline("is the first stage"))
    }

    fn find(&self, name: &str) -> Option<&Definition> {
        self.definitions.iter().find(|one| one.name == name)
    }

    fn names(&self, is_wanted: &dyn Fn(&Definition) -> bool) -> Vec<&str> {
        let wanted =
            self.definitions.iter().filter(|one| !one.name.ends_with(TARGETS) && is_wanted(one));
        wanted.map(|one| one.name.as_str()).collect()
    }

    fn has_folder(&self, definition: &Definition) -> bool {
        StageCrate::locate(&self.root, &definition.name).exists(&self.root)
    }

    pub(crate) fn stage_folder(&self, stage: &str) -> PathBuf {
        StageCrate::locate(&self.root, stage).folder
    }
}
