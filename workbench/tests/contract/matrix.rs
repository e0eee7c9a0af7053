//! The test matrix: all combinations of a subject, a command, a host and a variation.

use std::collections::BTreeSet;

use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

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

const HOSTS: [Host; 3] = [Host::Simulated, Host::Processes, Host::MakeProcesses];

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

    fn values(&self) -> [String; 4] {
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

    /// The pairs of values that this case covers, each with the indices of its two dimensions.
    fn pairs(&self) -> Vec<(usize, usize, String)> {
        // A stage's runs are long, so sample only the plain run, which also tests `make shrink`.
        let is_plain_run = (self.command, self.host, self.variation)
            == (Command::Run, Host::Simulated, Variation::Fixed);
        if self.subject.stage.is_some() && !is_plain_run {
            return vec![];
        }
        let values = self.values();
        let dimensions = (0..4).flat_map(|second| (0..second).map(move |first| (first, second)));
        let required =
            dimensions.filter(|&(first, second)| first > 0 || self.is_sampled_with(second));
        required.map(|(i, j)| (i, j, format!("{} {}", values[i], values[j]))).collect()
    }

    /// Whether the sample must pair the subject with this case's value in `dimension`. There are many subjects, so each
    /// gets the first value of a dimension, and every other one of the rest. Neighbouring subjects get opposite halves.
    fn is_sampled_with(&self, dimension: usize) -> bool {
        let subject = SUBJECTS.iter().position(|subject| subject.name == self.subject.name);
        let value = match dimension {
            1 => COMMANDS.iter().position(|command| *command == self.command),
            2 => HOSTS.iter().position(|host| *host == self.host),
            _ => VARIATIONS.iter().position(|variation| *variation == self.variation),
        };
        subject.zip(value).is_some_and(|(subject, value)| value == 0 || (subject + value) % 2 == 0)
    }

    /// Roughly how long the case takes. Real processes are slow, especially in a search.
    fn cost(&self) -> usize {
        let is_quick = ["echo", "unique-ids", "lin-kv"].contains(&self.subject.workload)
            && !self.subject.flags.contains("--liveness")
            && self.variation != Variation::Churn;
        match (self.host, self.command) {
            (Host::Simulated, _) => 1,
            (_, Command::Run) => 4,
            _ if is_quick => 16,
            _ => MAX_COST,
        }
    }
}

const MAX_COST: usize = 128;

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

/// The indexes of some `cases` that together cover all their [`Case::pairs`]. Repeatedly takes the case that adds the most
/// pairs for its cost.
pub fn pairwise_sample(cases: &[Case]) -> BTreeSet<usize> {
    let pairs: Vec<_> = cases.iter().map(Case::pairs).collect();
    let all: Vec<_> = pairs.iter().flatten().collect::<BTreeSet<_>>().into_iter().collect();
    let number = |pair| all.binary_search(&pair).expect("one of all pairs");
    let pairs: Vec<Vec<usize>> = pairs.iter().map(|of| of.iter().map(number).collect()).collect();
    let (mut is_covered, mut sample) = (vec![false; all.len()], BTreeSet::new());
    // Shuffle to break ties, which would otherwise all favour the same subject.
    let mut order: Vec<usize> = (0..cases.len()).collect();
    order.shuffle(&mut StdRng::seed_from_u64(1));
    while is_covered.contains(&false) {
        let gain = |index: &usize| {
            let new = pairs[*index].iter().filter(|pair| !is_covered[**pair]).count();
            new * MAX_COST / cases[*index].cost()
        };
        let best = order.iter().copied().max_by_key(gain).expect("a case");
        pairs[best].iter().for_each(|pair| is_covered[*pair] = true);
        sample.insert(best);
    }
    sample
}
