//! A challenge: a named list of workbench flags. References to other challenges, such as `$(echo)`, are expanded.

/// A challenge, as defined by a line of `challenges.mk` such as `broadcast-3c = -w broadcast --node-count 5 …`.
/// A user's stage defines its challenge with the `flags` key under `[package.metadata.stage]` in its `Cargo.toml`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Challenge {
    /// The name before the `=`. A stage with the same name uses this challenge.
    pub name: String,
    /// The flags of `workbench test`, separated by spaces. Performance targets, such as `--max-latency`, come last.
    pub flags: String,
    /// What a user's stage is based on. `None` for the tutorial's challenges.
    /// If the stage's flags refer to another challenge, as in `flags = "$(echo)"`, this is `echo`. Otherwise it is the
    /// value of `previous` in the stage's `Cargo.toml`. If that key is missing too, it is the stage's name.
    pub began_as: Option<String>,
}

impl Challenge {
    /// Its workload: the value of `-w` or `--workload`.
    pub fn workload(&self) -> &str {
        let words = self.flags.split(|c: char| c.is_whitespace() || c == '=');
        let mut words = words.filter(|word| !word.is_empty());
        words.find(|word| matches!(*word, "-w" | "--workload"));
        words.next().unwrap_or_default()
    }

    /// Whether it belongs to the tutorial, rather than to a stage that the user created.
    pub fn is_listed(&self) -> bool {
        self.began_as.is_none()
    }
}
