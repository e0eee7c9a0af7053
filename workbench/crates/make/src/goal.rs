//! Make's goals, and the variables that each goal accepts.

/// Declares an enum with a command-line name for each variant.
macro_rules! named {
    ($(#[$doc:meta])* $type:ident { $($variant:ident = $name:literal,)* }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum $type {
            $(#[doc = concat!("\"", $name, "\"")] $variant,)*
        }

        impl $type {
            pub(crate) const ALL: &[$type] = &[$($type::$variant),*];

            /// The name on the command line.
            pub fn name(self) -> &'static str {
                [$($name),*][self as usize]
            }
        }
    };
}

named! {
    /// A make goal. `Other` is any goal that takes no variables and is handled entirely by the Makefile.
    Goal {
        Run = "run",
        Simulate = "simulate",
        Debug = "debug",
        Sweep = "sweep",
        Shrink = "shrink",
        Watch = "watch",
        Lab = "lab",
        Progress = "progress",
        Report = "report",
        Diff = "diff",
        Compare = "compare",
        New = "new",
        Remove = "remove",
        Prune = "prune",
        Test = "test",
        TestBrowser = "test-browser",
        BookServe = "book-serve",
        BenchSweeps = "bench-sweeps",
        Fuzz = "fuzz",
        Soak = "soak",
        Other = "",
    }
}

named! {
    /// A make variable. A displayed command lists its variables in this order.
    Variable {
        Puzzle = "PUZZLE",
        Stage = "MODULE",
        Bin = "BIN",
        From = "FROM",
        Challenge = "CHALLENGE",
        Scenario = "SCENARIO",
        Faults = "FAULTS",
        Flags = "FLAGS",
        Draw = "DRAW",
        Seed = "SEED",
        Seeds = "SEEDS",
        At = "AT",
        Debugger = "DEBUGGER",
        Bench = "BENCH",
        Maelstrom = "MAELSTROM",
        Port = "PORT",
        AllowedHost = "ALLOWED_HOST",
        Keep = "KEEP",
        Chromium = "CHROMIUM",
        FuzzSeconds = "FUZZ_SECONDS",
        FuzzTargets = "FUZZ_TARGETS",
    }
}

impl Goal {
    /// Looks up a goal by name. An unknown name gives `Other`.
    pub fn named(name: &str) -> Goal {
        Goal::ALL.iter().copied().find(|goal| goal.name() == name).unwrap_or(Goal::Other)
    }

    /// Whether this goal uses `--draw` by default. `workbench sweep`, `workbench shrink` etc. have the same defaults.
    ///
    /// With `--draw`, each seed also randomises the challenge's flags. Goals that search for a failing seed use
    /// `--draw` by default, with two exceptions:
    /// - `sweep` and `shrink` with a scenario, because a scenario is one fixed run.
    /// - `shrink` with a seed, because that seed must select the same run as it does in `workbench test`.
    pub fn implies_draw(self, has_seed: bool, has_scenario: bool) -> bool {
        match self {
            Goal::Watch | Goal::Lab | Goal::Progress => true,
            Goal::Sweep => !has_scenario,
            Goal::Shrink => !has_scenario && !has_seed,
            _ => false,
        }
    }

    /// The variables that have an effect on this goal.
    pub fn takes(self) -> &'static [Variable] {
        use Variable::*;
        match self {
            Goal::Run => {
                &[Stage, Challenge, Seed, Flags, Faults, Scenario, Bin, Bench, Maelstrom, Draw]
            }
            Goal::Simulate => &[Stage, Challenge, Seed, Flags, Faults, Scenario, Draw],
            Goal::Debug => &[Stage, Challenge, Seed, Flags, Faults, Scenario, Draw, At, Debugger],
            Goal::Shrink => &[Stage, Challenge, Seed, Flags, Faults, Scenario, Draw, Bin],
            Goal::Sweep => &[Stage, Challenge, Seed, Seeds, Flags, Faults, Scenario, Draw, Bin],
            Goal::Watch => {
                &[Stage, Challenge, Seed, Seeds, Flags, Faults, Port, AllowedHost, Draw, Bin]
            }
            Goal::Lab => &[
                Stage,
                Challenge,
                Seed,
                Seeds,
                Flags,
                Faults,
                Port,
                AllowedHost,
                Draw,
                Scenario,
                Puzzle,
            ],
            Goal::Progress => &[Seeds, Draw],
            Goal::Diff => &[Stage, From],
            Goal::Compare => &[Stage, From, Challenge, Seed, Seeds, Flags, Faults, Draw],
            Goal::New => &[Stage, From, Challenge],
            Goal::Remove => &[Stage],
            Goal::Test => &[Stage, Challenge, Seed, Seeds, Flags, Bin],
            Goal::Prune => &[Keep],
            Goal::TestBrowser => &[Chromium],
            Goal::BookServe => &[Port, AllowedHost],
            Goal::BenchSweeps => &[From],
            Goal::Fuzz => &[FuzzSeconds, FuzzTargets],
            Goal::Soak => &[Seeds],
            Goal::Report | Goal::Other => &[],
        }
    }
}

impl Variable {
    /// The name of this variable in the environment. Other programs may set `STAGE` or `CHALLENGE` for their own use,
    /// so we read `MODULE` and `WORKLOAD` instead.
    pub(crate) fn environment_name(self) -> &'static str {
        if self == Variable::Challenge { "WORKLOAD" } else { self.name() }
    }

    /// Looks up a name that was typed after `make`. `STAGE` and `WORKLOAD` are aliases of `MODULE` and `CHALLENGE`.
    pub fn named(name: &str) -> Option<Variable> {
        match name {
            "STAGE" => Some(Variable::Stage),
            "WORKLOAD" => Some(Variable::Challenge),
            _ => Variable::ALL.iter().copied().find(|variable| variable.name() == name),
        }
    }
}
