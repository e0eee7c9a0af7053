//! A challenge: a named list of workbench flags. References to other challenges, such as `$(echo)`, are expanded.

/// A challenge, as defined by a line of `challenges.mk` such as `broadcast-3c = -w broadcast --node-count 5 …`.
/// A user's stage defines its challenge with the `flags` key under `[package.metadata.stage]` in its `Cargo.toml`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Challenge {
    /// The name before the `=`. A stage with the same name uses this challenge.
    pub name: String,
    /// The flags of `workbench test`, separated by spaces. Performance targets, such as `--max-latency`, come last.
    pub flags: String,
    /// The name of the challenge that a user's stage is based on. `None` for the tutorial's challenges.
    ///
    /// For example, a stage with `flags = "$(echo)"` is based on `echo`. If the flags don't mention a challenge, we use
    /// the `previous` key in the stage's `Cargo.toml`. Without that key, we use the stage's own name.
    pub began_as: Option<String>,
}

impl Challenge {
    /// Its workload: the value of the last `-w` or `--workload`.
    pub fn workload(&self) -> &str {
        workload_in(&self.flags)
    }

    /// Whether it belongs to the tutorial, rather than to a stage that the user created.
    pub fn is_listed(&self) -> bool {
        self.began_as.is_none()
    }
}

/// The value of the last `-w` or `--workload` in `flags`. It is empty if there is no such flag.
pub(crate) fn workload_in(flags: &str) -> &str {
    let words = flags.split(|c: char| c.is_whitespace() || c == '=');
    let (mut words, mut workload) = (words.filter(|word| !word.is_empty()), "");
    while let Some(word) = words.next().filter(|word| *word != "--") {
        workload = match word {
            "-w" | "--workload" => words.next().unwrap_or_default(),
            _ => word.strip_prefix("-w").unwrap_or(workload),
        };
    }
    workload
}
