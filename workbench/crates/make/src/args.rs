//! Reads make's variables. A variable on the command line takes precedence over the environment.

use crate::error::{MakeError, reject};
use crate::goal::Variable::{
    AllowedHost, At, Bench, Bin, Challenge, Debugger, Draw, Faults, Flags, From, Maelstrom, Port,
    Puzzle, Scenario, Seed, Stage,
};
use crate::goal::{Goal, Variable};
use crate::invocation::Invocation;
use crate::shell;

/// What was typed after `make`.
pub struct MakeArgs<'a> {
    /// The goals.
    pub goals: Vec<&'a str>,
    /// The names of the variables that were set on the command line.
    pub names: Vec<&'a str>,
    /// Looks up an environment variable. This includes variables set on the command line, because `make` exports them.
    pub environment: &'a dyn Fn(&str) -> Option<String>,
}

impl MakeArgs<'_> {
    /// Returns the command for one goal, with only the variables that apply to that goal.
    ///
    /// Fails if a value is invalid, or if a variable on the command line has no effect on any of `goals`. Also fails if
    /// the command line sets both a variable and its alias, such as `MODULE=` and `STAGE=`.
    pub fn invocation(&self, goal: Goal) -> Result<Invocation, MakeError> {
        let mut invocation = Invocation::of(goal);
        for name in &self.names {
            let variable = self.with_effect(name)?;
            if *name != variable.name() && self.names.contains(&variable.name()) {
                return reject(&format!(
                    "{name}= is another name for {}=: set one of them",
                    variable.name()
                ));
            }
            if goal.takes().contains(&variable) {
                invocation = invocation.with(variable, &normalise(variable, &self.value(name))?);
            }
        }
        for variable in self.inherited(goal) {
            invocation = invocation
                .with(variable, &normalise(variable, &self.value(variable.environment_name()))?);
        }
        Ok(invocation)
    }

    /// A note that lists the variables taken from the environment, because the user may have forgotten setting them.
    pub fn note(&self, goal: Goal) -> Option<String> {
        // The choice of debugger doesn't change the run.
        let variables = self.inherited(goal).into_iter().filter(|variable| *variable != Debugger);
        let mut names: Vec<&str> = variables.map(Variable::environment_name).collect();
        names.sort();
        let come = if names.len() == 1 { "comes" } else { "come" };
        let values: String =
            names.iter().map(|name| format!("{name}={} ", self.value(name))).collect();
        (!names.is_empty()).then(|| format!("{values}{come} from the environment"))
    }

    fn value(&self, name: &str) -> String {
        (self.environment)(name).unwrap_or_default()
    }

    pub(crate) fn has(&self, variable: Variable) -> bool {
        self.names.iter().any(|name| Variable::named(name) == Some(variable))
    }

    /// Looks up a variable by name. Fails if none of the goals accepts it.
    fn with_effect(&self, name: &str) -> Result<Variable, MakeError> {
        let (mut command, mut taken) = ("make".to_owned(), String::new());
        for goal in &self.goals {
            command += &format!(" {goal}");
            for &variable in Goal::named(goal).takes() {
                if Variable::named(name) == Some(variable) {
                    return Ok(variable);
                }
                taken += &format!(" {}=", variable.name());
            }
        }
        let taken = if taken.is_empty() { " no variables" } else { &taken };
        let mut message = format!("{name}= has no effect on `{command}`, which takes{taken}");
        if name == Bin.name() {
            message += "\nTo test a program, pass BIN= and CHALLENGE= to `make run` or `make test`";
        }
        reject(&message)
    }

    /// The variables that the goal takes from the environment.
    fn inherited(&self, goal: Goal) -> Vec<Variable> {
        let mut taken = goal.takes().to_vec();
        taken.retain(|&variable| !self.has(variable) && self.applies(goal, variable));
        taken
    }

    /// Whether a variable is set and applies to the goal. If two variables conflict, the one on the command line wins.
    /// For example, `make run MODULE=echo` ignores `BIN` in the environment, which was probably set for another tool.
    fn applies(&self, goal: Goal, variable: Variable) -> bool {
        let is_maelstrom = goal == Goal::Run && self.value(Bench.name()) == "maelstrom";
        let is_overruled = match variable {
            _ if self.has(variable) => false,
            Port | AllowedHost => false,
            // An exported variable with so common a name is probably meant for another program.
            Puzzle | At => true,
            _ if goal == Goal::Lab && self.has(Puzzle) => true,
            Stage => self.has(Bin),
            // An exported seed or flag is probably meant for an experiment, and would change the verdict.
            _ if goal == Goal::Test => true,
            Bin => self.has(Stage) || (goal != Goal::Run && self.applies(goal, Stage)),
            Challenge => self.has(Scenario),
            Scenario => is_maelstrom || self.has(Challenge),
            Draw => is_maelstrom || self.applies(goal, Scenario),
            Seed | Faults => is_maelstrom,
            Maelstrom => !is_maelstrom,
            _ => false,
        };
        goal.takes().contains(&variable)
            && !is_overruled
            && !self.value(variable.environment_name()).trim().is_empty()
    }
}

fn normalise(variable: Variable, value: &str) -> Result<String, MakeError> {
    let value = value.trim_ascii();
    Ok(match variable {
        // Remove the trailing slash that tab completion adds to a folder's name.
        Stage | Challenge | From => value.trim_end_matches('/').to_owned(),
        Bin | Scenario | Maelstrom => shell::with_home(value),
        Flags if !value.contains(['"', '\'', '\\']) => {
            value.split_ascii_whitespace().collect::<Vec<_>>().join(" ")
        }
        Draw => match value.to_ascii_lowercase().as_str() {
            "yes" | "true" | "on" | "1" => "yes".to_owned(),
            "no" | "false" | "off" | "0" => "no".to_owned(),
            _ => return reject(&format!("DRAW={value}: use yes or no")),
        },
        _ => value.to_owned(),
    })
}
