//! The test matrix: all combinations of a subject, a command, a host and a variation.

use crate::server::Bug;
use crate::subjects::{SUBJECTS, Subject, Symptom};

/// What a user does. `exercise.rs` has a function for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Command {
    /// One run, and the commands that read a stored run.
    Run,
    /// `make compare` and `make progress`.
    Compare,
    Shrink,
    Sweep,
    /// A long sweep, ended with Ctrl-C.
    Interrupt,
    /// `watch`, and its lab.
    Watch,
}

/// Where the nodes run, and how the user starts them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Host {
    /// `make simulate MODULE=…`
    Simulated,
    /// `workbench test --bin …`
    Processes,
    /// `make run BIN=…`
    MakeProcesses,
}

/// An option that changes a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Variation {
    /// The challenge as it is.
    Fixed,
    Draw,
    Churn,
    /// The `scenario.toml` of a failing run.
    Scenario,
    /// A value of `--faults`.
    Faults(&'static str),
}

pub const COMMANDS: [Command; 6] = {
    use Command::*;
    [Run, Compare, Shrink, Sweep, Interrupt, Watch]
};

pub const HOSTS: [Host; 3] = [Host::Simulated, Host::Processes, Host::MakeProcesses];

pub const VARIATIONS: [Variation; 8] = {
    use Variation::*;
    let network = Faults("loss,duplicate,partition");
    [Fixed, Draw, Churn, Scenario, network, Faults("kill,pause"), Faults("clock"), Faults("any")]
};

/// One combination.
#[derive(Debug, Clone, Copy)]
pub struct Case {
    pub subject: &'static Subject,
    pub command: Command,
    pub host: Host,
    pub variation: Variation,
}

impl Case {
    /// The name of the case's test, such as `keys::sweep::simulated::churn`.
    pub fn name(&self) -> String {
        self.values().join("::")
    }

    /// Whether the case needs interception, which this system doesn't support.
    pub fn is_skipped(&self) -> bool {
        let needs_interception = self.subject.fault == Some("clock")
            || self.variation == Variation::Faults("clock")
            || (self.host == Host::Simulated && matches!(self.subject.symptom, Symptom::Abort(_)));
        needs_interception && !runner::system::is_intercepted()
    }

    /// The case in which to run a scenario. With `BIN=`, make finds a custom workload through its challenge, and a
    /// scenario has none.
    pub fn for_scenario(self) -> Case {
        let needs_program = self.subject.is_custom() && self.host == Host::MakeProcesses;
        Case { host: if needs_program { Host::Processes } else { self.host }, ..self }
    }

    /// The names of the subject, the command, the host and the variation.
    pub fn values(&self) -> [String; 4] {
        let variation = match self.variation {
            Variation::Faults(faults) => faults.replace(',', "_"),
            other => format!("{other:?}"),
        };
        let (command, host) = (format!("{:?}", self.command), format!("{:?}", self.host));
        [self.subject.name, &command, &host, &variation].map(str::to_lowercase)
    }

    /// Whether the workbench supports this combination, and the bug can show in it.
    fn is_possible(&self) -> bool {
        let Case { subject, command, host, variation } = *self;
        let is_real = host != Host::Simulated;
        let has_clock_faults =
            subject.fault == Some("clock") || variation == Variation::Faults("clock");
        let variation_fits = match variation {
            Variation::Fixed | Variation::Draw => true,
            Variation::Scenario => !matches!(command, Command::Watch | Command::Compare),
            // A stage is correct only under the faults of its challenge, which may include churn.
            _ if subject.stage.is_some() => false,
            // `--faults clock` would replace churn, and during churn any operation may fail.
            Variation::Churn => {
                let has_liveness = ["unique-ids", "lin-kv", "txn-list-append", "tickets"]
                    .contains(&subject.workload);
                has_liveness && !has_clock_faults && subject.bug != Bug::RejectsEveryOther
            }
            // Downtime is not checked while messages are lost.
            Variation::Faults(faults) if subject.bug == Bug::DisruptsPeers => {
                !faults.contains("loss") && faults != "any"
            }
            // `any` is not combined with other faults, and targets don't apply with `--faults`.
            Variation::Faults(faults) => {
                !(subject.misses_targets() || faults == "any" && has_clock_faults)
            }
        };
        // With real processes, whether a storm is detected depends on the machine's speed.
        let needs_simulation =
            has_clock_faults || command == Command::Compare || subject.bug == Bug::Storms;
        variation_fits && !(is_real && needs_simulation)
    }
}

/// Every possible combination.
pub fn all_cases() -> Vec<Case> {
    let mut cases = vec![];
    for subject in SUBJECTS {
        for command in COMMANDS {
            for host in HOSTS {
                cases.extend(VARIATIONS.map(|variation| Case {
                    subject,
                    command,
                    host,
                    variation,
                }));
            }
        }
    }
    cases.retain(Case::is_possible);
    cases
}
