//! `workbench challenges`: lists the challenges, or shows one.

use clap::{Args, ValueEnum};
use runner::console::print_stderr;
use workbench_make::shell::quoted;
use workbench_make::workspace::FlagsFor;
use world::error::Error;

use super::exit::{HELP_WIDTH, print};
use crate::challenge::{CONSENSUS_CHALLENGES, Catalogue};
use crate::options::Options;

const HEADINGS: [&str; 6] = ["CHALLENGE", "WORKLOAD", "NODES", "RATE", "LATENCY", "FAULTS"];

/// Lists the challenges, or shows one challenge's flags and targets
#[derive(Args)]
pub struct ChallengesArguments {
    /// The challenge to show [default: list them all]
    name: Option<String>,
}

impl ChallengesArguments {
    /// Prints the list of challenges, or the details of one challenge. Returns the exit status.
    pub fn run(self) -> Result<u8, Error> {
        let catalogue = Catalogue::open()?;
        print(&match &self.name {
            Some(name) => details(&catalogue, name)?,
            None => list(&catalogue),
        })?;
        catalogue.notes().iter().for_each(|note| print_stderr(note));
        Ok(0)
    }
}

fn list(catalogue: &Catalogue) -> String {
    let mut rows = vec![HEADINGS.map(str::to_owned)];
    rows.extend(catalogue.names().into_iter().map(|name| row(catalogue, name)));
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max();
    let widths: Vec<usize> = (0..HEADINGS.len()).filter_map(width).collect();
    let mut text = String::new();
    for row in &rows {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}  "));
        text += cells.collect::<String>().trim_end();
        text.push('\n');
    }
    format!(
        "{text}\nFlags and targets:  workbench challenges NAME\n\
         Judge a node:       workbench test --challenge NAME --bin PROGRAM\n\
         Sweep a Raft or Paxos key-value store with:\n{CONSENSUS_CHALLENGES}\n"
    )
}

/// A challenge's row in the list. If the challenge's flags are invalid, the row says so, and the listing continues.
fn row(catalogue: &Catalogue, name: &str) -> [String; HEADINGS.len()] {
    let Some(options) = options(catalogue, name) else {
        return [name, "(invalid flags)", "", "", "", ""].map(str::to_owned);
    };
    let faults = options.nemesis.iter().filter_map(ValueEnum::to_possible_value);
    let faults: Vec<String> = faults.map(|fault| fault.get_name().to_owned()).collect();
    [
        name.to_owned(),
        options.workload.name().to_owned(),
        options.nodes.count().to_string(),
        options.rate.to_string(),
        format!("{} ms", options.network.latency.as_millis()),
        if faults.is_empty() { "none".to_owned() } else { faults.join(",") },
    ]
}

/// A challenge's options, unless its flags are invalid.
fn options(catalogue: &Catalogue, name: &str) -> Option<Options> {
    let flags = catalogue.flags(name, FlagsFor::Workbench { draws: false }).ok()?;
    Options::declare_workload(&flags);
    Options::parse(flags.iter().map(String::as_str)).ok()
}

fn details(catalogue: &Catalogue, name: &str) -> Result<String, Error> {
    let flags = catalogue.flags(name, FlagsFor::Maelstrom)?;
    let mut targets = catalogue.flags(name, FlagsFor::Workbench { draws: true })?;
    // Keep only the targets: remove `--draw` and the words in `flags`. Both lists have those words in the same order.
    let mut shared = flags.iter().peekable();
    targets.retain(|word| shared.next_if_eq(&word).is_none() && word != "--draw");
    // Only a stage's program has the code of a custom workload, and make finds that stage.
    let is_custom = options(catalogue, name).is_some_and(|options| options.workload.is_custom());
    let name = quoted(name);
    let advice = match is_custom {
        true => format!(", in a clone:\n  make run CHALLENGE={name} BIN=PROGRAM"),
        false => format!(":\n  workbench test --challenge {name} --bin PROGRAM"),
    };
    Ok(format!(
        "{}{}\n`workbench test --help` explains each flag. To judge a node{advice}\n",
        wrap_flags("Flags:", &flags),
        wrap_flags("Targets:", &targets),
    ))
}

/// Formats a label and its flags. A line never breaks between a flag and its value.
fn wrap_flags(label: &str, words: &[String]) -> String {
    const INDENT: usize = 9;
    let mut lines = vec![format!("{label:INDENT$}")];
    for flag in words.chunk_by(|_, next| !next.starts_with('-')) {
        let flag: String = flag.iter().map(|word| format!(" {}", quoted(word))).collect();
        match lines.last_mut() {
            Some(line) if line.len() + flag.len() <= HELP_WIDTH => *line += &flag,
            _ => lines.push(" ".repeat(INDENT) + &flag),
        }
    }
    lines.join("\n") + if words.is_empty() { " none\n" } else { "\n" }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether Maelstrom has this flag, and can parse its value. Release 0.2.4 has only the first of the faults.
    fn suits_maelstrom(flag: &str, value: &str) -> bool {
        match flag {
            "--time-limit"
            | "--latency"
            | "--node-count"
            | "--key-count"
            | "--max-txn-length"
            | "--max-writes-per-key" => value.parse::<u32>().is_ok(),
            "--rate" | "--nemesis-interval" => value.parse::<f64>().is_ok(),
            "--concurrency" => value.trim_end_matches('n').parse::<u32>().is_ok(),
            "--availability" => value == "total" || value.parse::<f64>().is_ok(),
            "--latency-dist" => ["constant", "uniform", "exponential"].contains(&value),
            "--nemesis" => value.split(',').all(|it| ["partition", "kill", "pause"].contains(&it)),
            "-w" | "--nodes" | "--consistency-models" => true,
            _ => false,
        }
    }

    #[test]
    fn the_flags_of_every_challenge_have_the_types_that_maelstrom_accepts() {
        let catalogue = Catalogue::open().unwrap();
        assert!(catalogue.names().contains(&"backup-async"));
        for name in catalogue.names() {
            for pair in catalogue.flags(name, FlagsFor::Maelstrom).unwrap().chunks(2) {
                assert!(suits_maelstrom(&pair[0], &pair[1]), "{name}: {pair:?}");
            }
        }
    }
}
