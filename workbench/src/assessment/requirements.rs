//! What an assessment requires, and whether that is the whole challenge.
//!
//! A user can change a challenge, as in `make watch MODULE=mine FLAGS="--node-count 1"`. The server can then still pass
//! every run, but the result must not say that it *meets* the challenge. [`Requirements`] records each such gap.

use std::path::Path;

use workbench_make::own_stage::{OutdatedChecker, has_rule_tests};
use workbench_make::workspace::{FlagsFor, StageCrate};
use workbench_make::{Invocation, Variable};
use world::error::Error;
use world::plan::scenario::ScenarioFile;
use world::text::{counted, joined};

use super::Unmet;
use crate::challenge::{Catalogue, Challenge, challenge_of};
use crate::checkpoint::Checkpoint;
use crate::options::Options;
use crate::options::words::{has, values, without_flags};

/// How many seeds a stage must pass.
const SEEDS: u64 = 100;

/// Challenges with `--churn` need more seeds. Their runs are short, so each run is less likely to expose a bug.
const CHURN_SEEDS: u64 = 1000;

/// With a latency target, every run of real processes lasts for the full time limit, so a sweep has fewer seeds.
const LATENCY_SEEDS: u64 = 10;

/// Flags that add a check and change no run. A server that passes with them also passes without them.
const STRICTER_FLAGS: [&str; 2] = ["--no-services", "--strict"];

/// The number of seeds in a simulated sweep with these flags, unless the user chooses another.
pub fn default_seeds(flags: &[String]) -> u64 {
    if has(flags, "--churn") && !has(flags, "--faults") { CHURN_SEEDS } else { SEEDS }
}

/// The number of seeds in a sweep of real processes, unless the user chooses another.
pub fn default_process_seeds(options: &Options) -> u64 {
    if options.limits_latency() { LATENCY_SEEDS } else { SEEDS }
}

/// What is assessed, and its name.
#[derive(Debug, Clone)]
pub enum Assessed {
    /// A stage in the current folder.
    Stage(String),
    /// A server that a test simulates in its own process.
    Server(String),
    /// A program that runs as real processes.
    Program(String),
}

impl Assessed {
    pub fn name(&self) -> &str {
        let (Assessed::Stage(name) | Assessed::Server(name) | Assessed::Program(name)) = self;
        name
    }

    pub fn stage(&self) -> Option<&str> {
        match self {
            Assessed::Stage(name) => Some(name),
            Assessed::Server(_) | Assessed::Program(_) => None,
        }
    }

    pub fn is_simulated(&self) -> bool {
        !matches!(self, Assessed::Program(_))
    }
}

/// What the user has asked to assess.
#[derive(Debug)]
pub struct Assignment {
    pub subject: Assessed,
    /// The challenge's name, or `None` if only `flags` were given. A stage's own challenge is named after the stage.
    pub challenge: Option<String>,
    /// Flags that the user added to the challenge's flags.
    pub flags: Vec<String>,
    /// Whether each seed randomises the challenge's settings (`--draw`).
    pub draws: bool,
}

/// What a server must pass.
#[derive(Debug)]
pub struct Requirements {
    pub subject: Assessed,
    /// The complete flags of the sweep's runs.
    pub flags: Vec<String>,
    pub checkpoints: Vec<Checkpoint>,
    /// The challenge with any added flags, such as `broadcast-3b with --loss 0.2`. `None` if there are only flags.
    pub title: Option<String>,
    /// The tutorial's challenge that the flags extend, if any. It selects the rule tests.
    pub listed: Option<String>,
    /// Each way in which these requirements fall short of the challenge.
    gaps: Vec<Gap>,
    /// The checks that the stage doesn't get, such as `rule tests`. It can meet its challenge without them, because its
    /// protocol needn't be the chapter's.
    waived: Option<&'static str>,
    /// Whether a checkpoint is omitted because it needs simulated wall clocks.
    skips_clock_faults: bool,
}

#[derive(Debug)]
enum Gap {
    AddedFlags,
    CheckpointsTurnedOff,
    NotRandomised,
    Checker(OutdatedChecker),
}

impl Assignment {
    /// Looks up the challenge. The result may differ between calls, because the user can edit a challenge at any time.
    ///
    /// Fails if there is no such challenge.
    pub fn requirements(&self) -> Result<Requirements, Error> {
        let mut requirements = Requirements {
            subject: self.subject.clone(),
            flags: self.flags.clone(),
            checkpoints: vec![],
            title: None,
            listed: None,
            gaps: vec![],
            waived: None,
            skips_clock_faults: false,
        };
        if let Some(name) = &self.challenge {
            self.add_challenge(&mut requirements, name)?;
        }
        if self.subject.stage().is_some_and(has_workload) {
            Options::declare_workload(&requirements.flags);
        }
        Ok(requirements)
    }

    fn add_challenge(&self, requirements: &mut Requirements, name: &str) -> Result<(), Error> {
        let catalogue = Catalogue::open()?;
        let flags = catalogue.flags(name, FlagsFor::Workbench { draws: self.draws })?;
        let challenges = catalogue.challenges()?;
        let Some(asked) = challenges.iter().find(|challenge| challenge.name == name) else {
            return Err(Error::Usage(format!("there is no challenge `{name}`")));
        };

        // The base is the tutorial's challenge that `asked` extends, or else the one that a user has spelt out.
        let listed = challenge_of(&challenges, &asked.flags);
        let base = listed.unwrap_or_else(|| original_of(asked, &challenges, &catalogue));
        let mut added: Vec<&str> = asked.flags[base.flags.len()..].split_whitespace().collect();
        added.extend(self.typed_flags());

        requirements.listed = listed.map(|listed| listed.name.clone());
        requirements.title = Some(match added[..] {
            [] => base.name.clone(),
            _ => format!("{} with {}", base.name, added.join(" ")),
        });

        let is_changed = !added.iter().all(|word| keeps_the_challenge(word, base));
        if is_changed {
            requirements.gaps.push(Gap::AddedFlags);
        }
        // `--draw` varies only the flags before it. It comes first if a stage has merely copied a challenge's flags.
        let randomised = catalogue.flags(&base.name, FlagsFor::Workbench { draws: true })?;
        if !flags.starts_with(&randomised) {
            requirements.gaps.push(Gap::NotRandomised);
        }
        if let Some(listed) = listed {
            requirements.add_checkpoints(&listed.name, is_changed)?;
        }
        if let Some(stage) = self.subject.stage() {
            requirements.gaps.extend(catalogue.outdated_checker(stage, name).map(Gap::Checker));
        }

        let lasting_name = self.lasting_name(asked, listed);
        requirements.flags = flags;
        requirements
            .flags
            .extend(self.flags.iter().map(|word| self.with_challenge(word, lasting_name)));
        Ok(())
    }

    /// The added flags that concern the runs.
    fn typed_flags(&self) -> Vec<&str> {
        let words = self.flags.iter().map(String::as_str);
        without_flags(words, &["--seed", "--reproduce-with"], &[])
    }

    /// The challenge's name in a command that reproduces a run. The user may edit a stage's own challenge later, so this
    /// is the name of the tutorial's challenge if the stage simply refers to that.
    fn lasting_name<'a>(&self, asked: &'a Challenge, listed: Option<&'a Challenge>) -> &'a str {
        let Some(listed) = listed else { return &asked.name };
        let is_alias = listed.flags == asked.flags && asked.began_as.as_ref() == Some(&listed.name);
        // A program has no `workload.rs`, so a custom workload comes from the stage that the challenge is named after.
        // Another name could select a different checker.
        let lends_workload = self.subject.stage().is_none() && has_workload(&asked.name);
        if is_alias && !lends_workload { &listed.name } else { &asked.name }
    }

    /// If `word` is the make command that reproduces a run, adds `challenge` to it. Returns other words unchanged.
    fn with_challenge(&self, word: &str, challenge: &str) -> String {
        match Invocation::read(word) {
            Some(command) if command.get(Variable::Stage) == self.subject.stage() => {
                command.facing(challenge).to_string()
            }
            _ => word.to_owned(),
        }
    }
}

/// The challenge of a user's own, such as a teacher's, that `asked` refers to. That may be `asked` itself.
fn original_of<'a>(
    asked: &'a Challenge,
    challenges: &'a [Challenge],
    catalogue: &Catalogue,
) -> &'a Challenge {
    let name = catalogue.original_of(&asked.name);
    let original = challenges.iter().find(|challenge| challenge.name == name);
    original.filter(|original| asked.flags.starts_with(&original.flags)).unwrap_or(asked)
}

/// Whether a server that passes with this added word would also pass without it.
fn keeps_the_challenge(word: &str, challenge: &Challenge) -> bool {
    let is_repeated_switch =
        word.starts_with("--") && challenge.flags.split(' ').any(|own| own == word);
    is_repeated_switch || STRICTER_FLAGS.contains(&word)
}

/// A checkpoint that can't be read is kept, so that its run reports the error.
fn has_clock_faults(checkpoint: &Checkpoint) -> bool {
    let options = ScenarioFile::open(&checkpoint.path).and_then(Options::parse_scenario);
    options.is_ok_and(|options| options.has_clock_faults())
}

fn has_workload(stage: &str) -> bool {
    StageCrate::find(Path::new(""), stage).has_workload(Path::new(""))
}

impl Requirements {
    fn add_checkpoints(&mut self, challenge: &str, is_changed: bool) -> Result<(), Error> {
        if let Some(stage) = self.subject.stage() {
            let root = Path::new("");
            let stage = StageCrate::find(root, stage);
            if has_rule_tests(root, &StageCrate::find(root, challenge))
                && !has_rule_tests(root, &stage)
            {
                self.waived = Some("rule tests");
            }
        }
        if !Checkpoint::exists_for(challenge)? {
            return Ok(());
        }
        if is_changed {
            // With a flag such as `--no-cas`, the user may no longer require what a checkpoint tests.
            self.gaps.push(Gap::CheckpointsTurnedOff);
        } else {
            self.checkpoints = Checkpoint::find(challenge)?;
            if !self.subject.is_simulated() || !runner::system::is_intercepted() {
                let count = self.checkpoints.len();
                self.checkpoints.retain(|checkpoint| !has_clock_faults(checkpoint));
                self.skips_clock_faults = self.checkpoints.len() < count;
            }
        }
        Ok(())
    }

    /// The sweep's first seed.
    pub fn first_seed(&self) -> u64 {
        let flags: Vec<&str> = self.flags.iter().map(String::as_str).collect();
        values(&flags, &["--seed"]).last().and_then(|seed| seed.parse().ok()).unwrap_or(1)
    }

    /// The number of seeds in the sweep, unless the user chooses another.
    pub fn default_seeds(&self) -> u64 {
        match self.process_options() {
            Some(options) => default_process_seeds(&options),
            None => default_seeds(&self.flags),
        }
    }

    /// The sweep's options, if it runs real processes and its flags are valid.
    fn process_options(&self) -> Option<Options> {
        if self.subject.is_simulated() {
            return None;
        }
        Options::parse(self.flags.iter().map(String::as_str)).ok()
    }

    /// What a stage's assessment includes, but a program with these `seeds` hasn't been tested with.
    fn untested_in_real_time(&self, seeds: u64) -> Vec<String> {
        let Some(options) = self.process_options() else { return vec![] };
        let root = Path::new("");
        let mut untested = vec![];
        if let Some(challenge) = &self.listed
            && has_rule_tests(root, &StageCrate::find(root, challenge))
        {
            untested.push("the rule tests".to_owned());
        }
        untested.extend(options.only_simulated().into_iter().map(str::to_owned));
        if self.skips_clock_faults {
            untested.push("wrong clocks".to_owned());
        }
        let simulated_seeds = default_seeds(&self.flags);
        if seeds < simulated_seeds && self.default_seeds() < simulated_seeds {
            untested.push(counted(simulated_seeds, "seed"));
        }
        untested
    }

    /// Whether a server that passes these requirements meets its challenge.
    pub fn are_whole(&self) -> bool {
        self.gaps.is_empty()
    }

    /// What these requirements omit, as in `the added flags change it, and its checkpoints are off`.
    pub fn describe_gaps(&self) -> String {
        joined(self.gaps.iter().map(Gap::in_words), "and")
    }

    /// One or two sentences for a server that has passed, such as `mine meets echo with 100 seeds.`
    pub fn describe_pass(&self, seeds: u64) -> String {
        let name = self.subject.name();
        let Some(challenge) = self.challenge_in_words() else {
            let runs = if seeds == 1 { "The run is valid" } else { "All runs are valid" };
            return format!("{runs}: {}.", counted(seeds, "seed"));
        };
        let untested = self.untested_in_real_time(seeds);
        let seeds = counted(seeds, "seed");
        if !self.are_whole() {
            let gaps = self.describe_gaps();
            return format!(
                "{name} passes {seeds} of {challenge}. That isn't the whole challenge: {gaps}."
            );
        }
        let mut pass = format!("{name} meets {challenge} with {seeds}{}.", self.describe_waiver());
        if self.process_options().is_some_and(|options| options.has_kills()) {
            pass +=
                " Syncing was not tested, because killing a real process loses no unsynced writes.";
        }
        if !untested.is_empty() {
            pass += &format!(" Only a Rust stage also gets {}.", joined(untested.iter(), "and"));
        }
        pass
    }

    /// Words to append to "meets", such as `, without its rule tests`. They are usually empty.
    pub fn describe_waiver(&self) -> String {
        self.waived.map(|checks| format!(", without its {checks}")).unwrap_or_default()
    }

    /// Whether a pass shows nothing, because a teacher has replaced the checker that judged it.
    pub fn has_wrong_checker(&self) -> bool {
        self.gaps
            .iter()
            .any(|gap| matches!(gap, Gap::Checker(outdated) if !outdated.is_from_course()))
    }

    /// A sentence for a server that doesn't meet its challenge.
    pub fn describe_unmet(&self, unmet: &Unmet) -> String {
        let challenge = self.challenge_in_words().unwrap_or("its challenge");
        let verb = if unmet.outcome().is_failed() { "fails" } else { "has no verdict for" };
        format!("{} {verb} {challenge}.", self.subject.name())
    }

    /// Lines that tell the user how to close a gap. Most gaps need none.
    pub fn advice(&self) -> String {
        let mut advice = String::new();
        for gap in &self.gaps {
            if let Gap::Checker(outdated) = gap {
                advice += &format!("{outdated}\n");
            }
        }
        advice
    }

    fn challenge_in_words(&self) -> Option<&str> {
        let title = self.title.as_deref()?;
        let is_named_after_subject = title == self.subject.name();
        Some(if is_named_after_subject { "its challenge" } else { title })
    }
}

impl Gap {
    fn in_words(&self) -> &'static str {
        match self {
            Gap::AddedFlags => "the added flags change its runs or checks",
            Gap::CheckpointsTurnedOff => "they turn off its checkpoints",
            Gap::NotRandomised => "the seeds run no races or randomised conditions",
            Gap::Checker(_) => "the stage's checker differs from the challenge's",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn program_with(challenge: &str, flags: &str, draws: bool) -> String {
        let assignment = Assignment {
            subject: Assessed::Program("node".into()),
            challenge: Some(challenge.into()),
            flags: flags.split_whitespace().map(str::to_owned).collect(),
            draws,
        };
        assignment.requirements().unwrap().describe_pass(5)
    }

    #[test]
    fn churn_needs_more_seeds_unless_other_faults_replace_it() {
        let seeds =
            |flags: &str| default_seeds(&flags.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(seeds("-w lin-kv --draw"), 100);
        assert_eq!(seeds("-w lin-kv --churn --draw"), 1000);
        assert_eq!(seeds("-w lin-kv --churn --draw --faults=any"), 100);
    }

    #[test]
    fn stricter_or_repeated_switches_keep_the_challenge() {
        assert_eq!(program_with("echo", "--seed 7", true), "node meets echo with 5 seeds.");
        assert!(program_with("echo", "--no-services", true).contains(" meets "));
        assert!(program_with("kafka-5a", "--committed-offsets", true).contains(" meets "));
    }

    #[test]
    fn a_programs_pass_names_what_only_a_simulation_tests() {
        for (challenge, untested) in [
            ("percolator", "clock skew"),
            ("ids-restart", "wrong clocks"),
            ("broadcast-3c", "stretched partitions"),
            ("broadcast-3d", "stretched partitions and 100 seeds"),
            ("raft-kv", "1000 seeds"),
        ] {
            let pass = program_with(challenge, "", true);
            assert!(pass.starts_with(&format!("node meets {challenge} with 5 seeds. ")), "{pass}");
            assert!(pass.ends_with(&format!("Only a Rust stage also gets {untested}.")), "{pass}");
        }
    }

    #[test]
    fn a_programs_pass_with_kills_says_that_syncing_was_not_tested() {
        assert!(program_with("ids-restart", "", true).contains("Syncing was not tested"));
        assert!(!program_with("unique-ids", "", true).contains("Syncing"));
    }

    #[test]
    fn a_pass_with_a_gap_names_it_and_does_not_meet_the_challenge() {
        for (challenge, flags, draws, gap) in [
            ("broadcast-3c", "--node-count 1", true, "the added flags change"),
            ("broadcast-3c", "--rate 10", true, "the added flags change"),
            ("broadcast-3c", "--reset-races", true, "the added flags change"),
            ("broadcast-3c", "", false, "no races"),
            ("paxos", "--no-cas", true, "turn off its checkpoints"),
        ] {
            let pass = program_with(challenge, flags, draws);
            assert!(pass.contains(gap) && !pass.contains("meets"), "{pass}");
        }
    }
}
