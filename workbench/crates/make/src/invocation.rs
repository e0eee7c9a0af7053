//! A parsed make command. It represents either a command that the user typed, or a command that reproduces a run.

use std::fmt;
use std::path::Path;

use crate::goal::Variable::{Bin, Challenge, Draw, Faults, Flags, Scenario, Seed, Stage};
use crate::goal::{Goal, Variable};
use crate::shell;

/// A command such as `make simulate MODULE=echo SEED=1`. Its `Display` output can be pasted into a shell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invocation {
    goal: Goal,
    values: [Option<String>; Variable::ALL.len()],
    other_words: Vec<String>,
}

impl Invocation {
    /// A command with this goal and no variables.
    pub fn of(goal: Goal) -> Invocation {
        Invocation { goal, values: Default::default(), other_words: vec![] }
    }

    /// Parses a command such as `make run MODULE=echo`. Returns `None` if `text` isn't a make command.
    pub fn read(text: &str) -> Option<Invocation> {
        let mut read = Invocation::of(Goal::Other);
        for word in shell::words(text.strip_prefix("make ")?) {
            if let Some((name, value)) = word.split_once('=')
                && let Some(variable) = Variable::named(name)
            {
                read = read.with(variable, &value.replace("$$", "$"));
            } else if read.goal == Goal::Other && Goal::named(&word) != Goal::Other {
                read.goal = Goal::named(&word);
            } else {
                read.other_words.push(word);
            }
        }
        Some(read)
    }

    /// The command's goal.
    pub fn goal(&self) -> Goal {
        self.goal
    }

    /// The value of a variable, unless it is empty.
    pub fn get(&self, variable: Variable) -> Option<&str> {
        Some(self.get_or(variable, "")).filter(|value| !value.is_empty())
    }

    /// The variable's value, or `default` if it is unset. An empty value stays empty, so that a mistake such as
    /// `KEEP=$unset` doesn't silently select the default.
    pub fn get_or<'a>(&'a self, variable: Variable, default: &'a str) -> &'a str {
        self.values[variable as usize].as_deref().unwrap_or(default)
    }

    /// The words that are neither a goal nor a variable.
    pub fn other_words(&self) -> &[String] {
        &self.other_words
    }

    /// Replaces the goal.
    pub fn with_goal(self, goal: Goal) -> Invocation {
        Invocation { goal, ..self }
    }

    /// Sets a variable.
    pub fn with(mut self, variable: Variable, value: &str) -> Invocation {
        self.values[variable as usize] = Some(value.to_owned());
        self
    }

    /// Unsets a variable.
    pub fn without(mut self, variable: Variable) -> Invocation {
        self.values[variable as usize] = None;
        self
    }

    /// Keeps only these variables.
    pub fn only(&self, variables: &[Variable]) -> Invocation {
        let mut kept = Invocation::of(self.goal);
        for &variable in variables {
            kept.values[variable as usize] = self.get(variable).map(str::to_owned);
        }
        kept
    }

    /// Sets `CHALLENGE=`. Omits it if `challenge` equals `MODULE=`, because the challenge defaults to the stage's name.
    pub fn facing(self, challenge: &str) -> Invocation {
        match self.get(Stage) == Some(challenge) {
            true => self.without(Challenge),
            false => self.with(Challenge, challenge),
        }
    }

    /// Whether the challenge's flags are randomised for each seed. If `DRAW=` is unset, [`Goal::implies_draw`] decides.
    pub fn draws(&self) -> bool {
        let implied =
            self.goal.implies_draw(self.get(Seed).is_some(), self.get(Scenario).is_some());
        self.get(Draw).map_or(implied, |answer| answer == "yes")
    }

    /// The command for a single run with the same settings. To reproduce one run of a sweep, add `SEED=` to the result.
    pub fn single_run(&self) -> Invocation {
        let has_processes = self.goal == Goal::Run || self.get(Bin).is_some();
        let goal = if has_processes { Goal::Run } else { Goal::Simulate };
        let run = self.only(&[Stage, Bin, Challenge, Scenario, Faults, Flags]).with_goal(goal);
        if self.draws() { run.with(Draw, "yes") } else { run }
    }

    /// Converts `SEED=` and `FAULTS=` to flags, and then appends `more`, which holds the words of `FLAGS=`.
    /// The order matters: `FLAGS=` may contain `--`, and everything after `--` goes to the node.
    pub fn added_flags(&self, more: &[String]) -> Vec<String> {
        let mut flags = vec![];
        for (flag, variable) in [("--seed", Seed), ("--faults", Faults)] {
            if let Some(value) = self.get(variable) {
                flags.extend([flag.to_owned(), value.to_owned()]);
            }
        }
        flags.extend_from_slice(more);
        flags
    }

    /// A title such as `broadcast-3b under broadcast-3c with --loss 0.2`. None if no stage or program is set.
    pub fn title(&self) -> Option<String> {
        let program = || Path::new(self.get(Bin)?).file_name()?.to_str();
        let mut title = self.get(Stage).or_else(program)?.to_owned();
        for (word, variable) in [("under", Challenge), ("in", Scenario), ("with", Flags)] {
            if let Some(value) = self.get(variable) {
                title += &format!(" {word} {value}");
            }
        }
        Some(title)
    }
}

impl fmt::Display for Invocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("make {}", self.goal.name()).trim_end())?;
        for word in &self.other_words {
            write!(f, " {}", shell::quoted(word))?;
        }
        for &variable in Variable::ALL {
            let Some(value) = self.get(variable) else { continue };
            // Double each `$`, because make would expand a single one.
            let value = value.replace('$', "$$");
            let value =
                if variable == Flags { shell::in_quotes(&value) } else { shell::quoted(value) };
            write!(f, " {}={value}", variable.name())?;
        }
        Ok(())
    }
}
