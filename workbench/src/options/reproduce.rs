//! The commands that the workbench tells people to type: to see a run again, to shrink it, to draw its report.

use std::fmt;
use std::path::Path;

use workbench_make::{Goal, Invocation, Variable};
use world::text::quoted;

use super::{Drawing, Options};

impl Options {
    /// The command that finds the smallest run that fails as the run with that seed does.
    pub fn shrink_command(&self, seed: u64) -> String {
        let command = self.command_for("shrink", seed);
        match Invocation::read(&command) {
            Some(make) if make.goal() == Goal::Simulate || make.get(Variable::Bin).is_some() => {
                make.with_goal(Goal::Shrink).to_string()
            }
            _ => command,
        }
    }

    /// The command that opens a smallest run in the lab, once it is stored. None unless `make shrink` has found it,
    /// and the lab can show it.
    pub(crate) fn lab_command(&self) -> Option<Invocation> {
        if self.has_clock_faults() {
            return None;
        }
        let shrink = Invocation::read(self.reproduced_by.as_ref()?)
            .filter(|make| make.goal() == Goal::Shrink && make.get(Variable::Bin).is_none())?;
        let lab = shrink.only(&[Variable::Stage, Variable::Challenge]).with_goal(Goal::Lab);
        Some(lab.with(Variable::Scenario, self.store.join("latest/scenario.toml").to_str()?))
    }

    /// The command that reproduces the run with that seed.
    pub fn reproduce(&self, seed: impl fmt::Display) -> String {
        self.command_for("test", seed)
    }

    /// The command that was given for that seed, or else this program's own, with that subcommand.
    fn command_for(&self, subcommand: &str, seed: impl fmt::Display) -> String {
        match (&self.reproduced_by, &self.reproduce_with) {
            (Some(command), _) => command.clone(),
            (None, Some(command)) => format!("{command} SEED={seed}"),
            (None, None) => {
                let words = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
                with_seed(self.with_explicit_draw(words.collect()).into_iter(), subcommand, seed)
            }
        }
    }

    /// A sweep of real processes implies `--draw`, and a command for one seed doesn't, so it must say what was meant.
    fn with_explicit_draw(&self, mut words: Vec<String>) -> Vec<String> {
        let of_node = words.split_off(words.iter().take_while(|word| *word != "--").count());
        words.retain(|word| word != "--no-draw");
        if self.drawing != Drawing::Off && !words.iter().any(|word| word == "--draw") {
            words.push("--draw".into());
        }
        [words, of_node].concat()
    }

    /// A command that draws the report of a run again.
    pub fn draw_report(&self, store: &Path) -> String {
        format!("{} report {}", self.workbench(), quoted(store.display()))
    }

    /// A command that prunes the store.
    pub fn prune(&self) -> String {
        if self.is_of_make() && self.store == Path::new("store") {
            return Invocation::of(Goal::Prune).to_string();
        }
        format!("{} prune --store {}", self.workbench(), quoted(self.store.display()))
    }

    /// How to run the workbench itself: who has the tutorial need not have it on the PATH.
    fn workbench(&self) -> &'static str {
        if self.is_of_make() { "cargo run --package workbench --" } else { "workbench" }
    }

    /// Whether this run was started with the tutorial's Makefile. Elsewhere, there may be none.
    pub(crate) fn is_of_make(&self) -> bool {
        self.reproduce_with.as_deref().and_then(Invocation::read).is_some()
    }
}

/// The command with those arguments, with that subcommand and that one seed. What follows `--` belongs to
/// the node.
pub(crate) fn with_seed(
    mut arguments: impl Iterator<Item = String>,
    subcommand: &str,
    seed: impl fmt::Display,
) -> String {
    let (mut words, mut of_node) = (vec![], vec![]);
    while let Some(word) = arguments.next() {
        match word.split_once('=').map_or(word.as_str(), |(name, _)| name) {
            "--" => of_node.extend([word].into_iter().chain(arguments.by_ref())),
            "--seed" | "--seeds" | "--test-count" if word.contains('=') => {}
            "--seed" | "--seeds" | "--test-count" => drop(arguments.next()),
            "test" | "sweep" | "shrink" if words.len() == 1 => words.push(subcommand.into()),
            _ => words.push(word),
        }
    }
    words.extend(["--seed".into(), seed.to_string()]);
    words.into_iter().chain(of_node).map(quoted).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::{Options, with_seed};

    #[test]
    fn the_store_is_pruned_by_what_is_there() {
        for (store, command, typed) in [
            ("store", Some("make run MODULE=echo"), "make prune"),
            (
                "my runs",
                Some("make run MODULE=echo"),
                "cargo run --package workbench -- prune --store 'my runs'",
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
        ] {
            assert_eq!(with_seed(typed.split(' ').map(str::to_owned), "test", 7), expected);
        }
    }

    #[test]
    fn only_the_subcommand_is_replaced_and_not_a_folder_of_that_name() {
        let typed = ["my test bench/stage", "test", "-w", "echo"].map(str::to_owned);
        let command = with_seed(typed.into_iter(), "shrink", 7);
        assert_eq!(command, "'my test bench/stage' shrink -w echo --seed 7");
    }
}
