//! The commands that the workbench suggests: to reproduce a run, shrink it, or render its report.

use std::path::Path;
use std::{env, fmt};

use runner::system::Reproduction;
use workbench_make::shell::quoted;
use workbench_make::{Goal, Invocation, Variable};

use super::words::{add_flags, has, without_flags};
use super::{Drawing, Options};

/// Flags that configure a sweep (a search over many seeds) or `watch`. The command for a single run omits them.
const SEARCH_FLAGS: [&str; 7] =
    ["--seed", "--seeds", "--jobs", "--test-count", "--watch", "--port", "--allowed-host"];

/// Like [`SEARCH_FLAGS`], for flags that take no value.
const SEARCH_SWITCHES: [&str; 2] = ["--no-draw", "--fail-fast"];

/// Switches that a single run accepts, but `shrink` rejects.
const LOG_SWITCHES: [&str; 3] = ["--log-stderr", "--log-net-send", "--log-net-recv"];

impl Options {
    /// The command that shrinks the run with `seed`.
    pub fn shrink_command(&self, seed: u64) -> String {
        let command = self.reproduce(seed);
        match Invocation::read(&command) {
            Some(make) if matches!(make.goal(), Goal::Run | Goal::Simulate) => {
                without_make_flags(make, &[], &LOG_SWITCHES).with_goal(Goal::Shrink).to_string()
            }
            _ if self.reproduced_by.is_some() => command,
            _ => self.own_command("shrink", &LOG_SWITCHES, seed),
        }
    }

    /// The command that opens this run in the lab, if the run came from `make shrink` and has no clock faults.
    pub(crate) fn lab_command(&self) -> Option<Invocation> {
        if self.has_clock_faults() {
            return None;
        }
        let shrink = Invocation::read(self.reproduced_by.as_ref()?)
            .filter(|make| make.goal() == Goal::Shrink && make.get(Variable::Bin).is_none())?;
        let lab = shrink.only(&[Variable::Stage, Variable::Challenge]).with_goal(Goal::Lab);
        Some(lab.with(Variable::Scenario, self.store.join("latest/scenario.toml").to_str()?))
    }

    /// The `make simulate` for the scenario in a run's `folder`, if make has started this command for a stage.
    pub(crate) fn simulate_stored(&self, folder: &Path) -> Option<String> {
        let make = Invocation::read(self.reproduced_by.as_ref().or(self.reproduce_with.as_ref())?)?;
        // The next run moves the link `latest`.
        let scenario = folder.join("scenario.toml").canonicalize().ok()?;
        let scenario = scenario.strip_prefix(env::current_dir().ok()?).unwrap_or(&scenario);
        let simulate =
            Invocation::of(Goal::Simulate).with(Variable::Stage, make.get(Variable::Stage)?);
        Some(simulate.with(Variable::Scenario, scenario.to_str()?).to_string())
    }

    /// The command that reproduces the run with `seed`.
    pub fn reproduce(&self, seed: impl fmt::Display) -> String {
        let command = match (&self.reproduced_by, &self.reproduce_with) {
            (Some(command), _) => return command.clone(),
            (None, Some(command)) => with_seed_variable(command, seed),
            (None, None) => return self.own_command("test", &[], seed),
        };
        match (Invocation::read(&command), &self.resolved_scenario) {
            (Some(make), Some(path)) => make.with(Variable::Scenario, path).to_string(),
            _ => command,
        }
    }

    /// The command that reproduces a run of a search over seeds.
    pub(crate) fn reproduction(&self) -> Reproduction {
        let command = self.reproduce(Reproduction::ANY_SEED);
        Reproduction { command, first_seed: self.seeds(1).start }
    }

    /// This process's command line, changed to use `subcommand` and `seed`, and with the `switches` removed.
    fn own_command(&self, subcommand: &str, switches: &[&str], seed: impl fmt::Display) -> String {
        let typed: Vec<String> = env::args_os().map(|word| word.display().to_string()).collect();
        let mut words = without_flags(typed.iter().map(String::as_str), &[], switches);
        if let Some(path) = &self.resolved_scenario {
            words = without_flags(words, &["--scenario", "--resolved-scenario"], &[]);
            add_flags(&mut words, &["--scenario", path]);
        }
        // A sweep implies `--draw`, but a single run needs the flag explicitly.
        if self.drawing != Drawing::Off && !has(&words, "--draw") {
            add_flags(&mut words, &["--draw"]);
        }
        with_seed(words.into_iter().map(str::to_owned), subcommand, seed)
    }

    /// The command that renders a run's report again.
    pub fn report_command(&self, store: &Path) -> String {
        format!("{} report {}", self.workbench(), quoted(store.display()))
    }

    /// A command that prunes the store.
    pub fn prune(&self) -> String {
        if self.is_of_make() && self.store == Path::new("store") {
            return Invocation::of(Goal::Prune).to_string();
        }
        format!("{} prune --store {}", self.workbench(), quoted(self.store.display()))
    }

    /// The command that starts the workbench, which may not be on the PATH.
    fn workbench(&self) -> String {
        let path = own_path();
        if Path::new(&path).ends_with("workbench") {
            quoted(path)
        } else if self.is_of_make() {
            // With this feature, cargo reuses the libraries of the running simulation.
            "cargo run --package workbench --features allocator --".to_owned()
        } else {
            cargo_run(&path).unwrap_or_else(|| "workbench".to_owned())
        }
    }

    /// Whether this project's Makefile started the run. If it didn't, a suggested make command might not work.
    pub(crate) fn is_of_make(&self) -> bool {
        let mut commands = self.reproduce_with.iter().chain(&self.reproduced_by);
        commands.any(|command| Invocation::read(command).is_some())
    }
}

/// The path by which this program was started.
fn own_path() -> String {
    env::args_os().next().map_or("workbench".to_owned(), |path| path.display().to_string())
}

/// The start of a command that runs this program again.
pub(crate) fn this_program() -> String {
    program_command(&own_path())
}

fn program_command(path: &str) -> String {
    cargo_run(path).unwrap_or_else(|| quoted(path))
}

/// An example contains the user's code. After an edit, only `cargo run` would test the new code.
fn cargo_run(path: &str) -> Option<String> {
    let example = path.strip_prefix("target/debug/examples/")?;
    Some(format!("cargo run --example {} --", quoted(example)))
}

pub(crate) fn with_seed(
    arguments: impl Iterator<Item = String>,
    subcommand: &str,
    seed: impl fmt::Display,
) -> String {
    let (arguments, seed) = (arguments.collect::<Vec<_>>(), seed.to_string());
    let mut words =
        without_flags(arguments.iter().map(String::as_str), &SEARCH_FLAGS, &SEARCH_SWITCHES);
    if let Some(name @ &mut ("test" | "sweep" | "shrink" | "outcomes")) = words.get_mut(1) {
        *name = subcommand;
    }
    add_flags(&mut words, &["--seed", &seed]);
    let mut words = words.into_iter();
    let program = words.next().map(program_command);
    program.into_iter().chain(words.map(quoted)).collect::<Vec<_>>().join(" ")
}

/// Rewrites the command given to `--reproduce-with` so that it runs only `seed`.
pub(crate) fn with_seed_variable(command: &str, seed: impl fmt::Display) -> String {
    let Some(mut make) = Invocation::read(command) else { return format!("{command} SEED={seed}") };
    let flags = shell_words(make.get_or(Variable::Flags, "")).collect::<Vec<_>>();
    if has(&flags, "--no-draw") {
        make = make.without(Variable::Draw);
    }
    let make = without_make_flags(make, &SEARCH_FLAGS, &SEARCH_SWITCHES);
    make.with(Variable::Seed, &seed.to_string()).to_string()
}

/// Applies [`without_flags`] to the make variable `FLAGS`. Quotes and shell variables in the value are preserved.
fn without_make_flags(make: Invocation, flags: &[&str], switches: &[&str]) -> Invocation {
    let Some(text) = make.get(Variable::Flags) else { return make };
    let text = without_flags(shell_words(text), flags, switches).join(" ");
    make.with(Variable::Flags, &text)
}

/// Splits a text at the spaces that are neither quoted nor escaped.
fn shell_words(text: &str) -> impl Iterator<Item = &str> {
    let (mut quote, mut is_escaped) = (None, false);
    let is_separator = move |character: char| {
        match (quote, character) {
            _ if is_escaped => is_escaped = false,
            (None | Some('"'), '\\') => is_escaped = true,
            (None, '"' | '\'') => quote = Some(character),
            (None, _) => return character.is_ascii_whitespace(),
            _ => quote = quote.filter(|open| *open != character),
        }
        false
    };
    text.split(is_separator).filter(|word| !word.is_empty())
}

#[cfg(test)]
mod tests {
    use super::{Options, with_seed};

    #[test]
    fn the_prune_command_matches_how_the_run_was_started() {
        for (store, command, typed) in [
            ("store", Some("make run MODULE=echo"), "make prune"),
            (
                "my runs",
                Some("make run MODULE=echo"),
                "cargo run --package workbench --features allocator -- prune --store 'my runs'",
            ),
            ("store", None, "workbench prune --store store"),
        ] {
            let mut options: Options = "-w echo".parse().unwrap();
            options.store = store.into();
            options.reproduce_with = command.map(str::to_owned);
            assert_eq!(options.prune(), typed);
        }
    }

    #[test]
    fn a_command_that_reproduces_a_run_names_its_seed_only() {
        for (typed, expected) in [
            ("bench test -w echo --bin a", "bench test -w echo --bin a --seed 7"),
            ("bench test --seed 3 --bin a --test-count 9", "bench test --bin a --seed 7"),
            ("bench test --test-count=9 --bin a b", "bench test --bin a b --seed 7"),
            ("bench test --bin a -- --seed 3 b", "bench test --bin a --seed 7 -- --seed 3 b"),
            ("stage sweep --seeds 9 -w echo", "stage test -w echo --seed 7"),
            ("target/debug/examples/bank sweep", "cargo run --example bank -- test --seed 7"),
        ] {
            assert_eq!(with_seed(typed.split(' ').map(str::to_owned), "test", 7), expected);
        }
    }

    fn reproduced_with(command: &str) -> Options {
        Options::parse(["-w", "echo", "--reproduce-with", command]).unwrap()
    }

    #[test]
    fn a_make_command_for_one_run_omits_the_flags_of_the_search() {
        for (variables, expected) in [
            (r#"FLAGS="--seed 3""#, "SEED=7"),
            (r#"FLAGS="--seeds=9 --rate 1 --test-count 2""#, r#"FLAGS="--rate 1" SEED=7"#),
            (r#"FLAGS="--watch 'my lib' a.py --no-draw" DRAW=yes"#, "SEED=7"),
            (
                r#"FLAGS="-- --seed 3 --no-draw" DRAW=yes"#,
                r#"FLAGS="-- --seed 3 --no-draw" DRAW=yes SEED=7"#,
            ),
            (
                r#"FLAGS='--seed 3 --store "$$HOME/a  b"'"#,
                r#"FLAGS='--store "$$HOME/a  b"' SEED=7"#,
            ),
        ] {
            let options = reproduced_with(&format!("make run BIN=node {variables}"));
            assert_eq!(options.reproduce(7), format!("make run BIN=node {expected}"));
        }
    }

    #[test]
    fn a_shrink_command_omits_the_flags_that_shrink_rejects() {
        let options = reproduced_with(r#"make simulate MODULE=a FLAGS="--log-stderr --rate 1""#);
        assert_eq!(options.shrink_command(7), r#"make shrink MODULE=a FLAGS="--rate 1" SEED=7"#);
    }

    #[test]
    fn only_the_subcommand_is_replaced_and_not_a_folder_of_that_name() {
        let typed = ["my test bench/stage", "test", "-w", "echo"].map(str::to_owned);
        let command = with_seed(typed.into_iter(), "shrink", 7);
        assert_eq!(command, "'my test bench/stage' shrink -w echo --seed 7");
    }
}
