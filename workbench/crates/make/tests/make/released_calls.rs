//! A call of make that a release accepted is still accepted. Rows and values here may be added, but never removed.

use workbench_make::Goal;

use crate::dry_run::with_typed;
use crate::folder::Folder;

/// Each goal, the variables that it needs, and the others that it accepts, one at a time.
const CALLS: [(&str, &str, &str); 21] = [
    ("run", "MODULE", "CHALLENGE WORKLOAD SEED FLAGS FAULTS SCENARIO BENCH MAELSTROM DRAW"),
    ("run", "BIN CHALLENGE", "SEED FLAGS FAULTS BENCH DRAW"),
    ("simulate", "MODULE", "CHALLENGE WORKLOAD SEED FLAGS FAULTS SCENARIO DRAW"),
    ("sweep", "MODULE", "CHALLENGE WORKLOAD SEED SEEDS FLAGS FAULTS SCENARIO DRAW"),
    ("sweep", "BIN CHALLENGE", "SEED SEEDS FLAGS FAULTS DRAW"),
    ("shrink", "MODULE", "CHALLENGE WORKLOAD SEED FLAGS FAULTS SCENARIO DRAW"),
    ("shrink", "BIN CHALLENGE", "SEED FLAGS FAULTS DRAW"),
    ("watch", "MODULE", "CHALLENGE WORKLOAD SEED SEEDS FLAGS FAULTS PORT ALLOWED_HOST DRAW"),
    ("watch", "BIN CHALLENGE", "SEED SEEDS FLAGS FAULTS PORT ALLOWED_HOST DRAW"),
    ("lab", "MODULE", "CHALLENGE WORKLOAD SEED SEEDS FLAGS FAULTS PORT ALLOWED_HOST DRAW SCENARIO"),
    ("compare", "MODULE", "FROM CHALLENGE WORKLOAD SEED SEEDS FLAGS FAULTS DRAW"),
    ("progress", "", "SEEDS DRAW"),
    ("report", "", ""),
    ("prune", "", "KEEP"),
    ("test", "", "MODULE STAGE"),
    ("test", "MODULE", "CHALLENGE WORKLOAD SEED SEEDS FLAGS"),
    ("test-browser", "", "CHROMIUM"),
    ("book-serve", "", "PORT ALLOWED_HOST"),
    ("bench-sweeps", "", "FROM"),
    ("fuzz", "", "FUZZ_SECONDS FUZZ_TARGETS"),
    ("soak", "", "SEEDS"),
];

const VALUES: &str = "MODULE=second-stage STAGE=second-stage BIN=node.py FROM=echo CHALLENGE=echo WORKLOAD=echo \
    SCENARIO=cut.toml FAULTS=kill FLAGS=--strict DRAW=yes SEED=7 SEEDS=5 BENCH=workbench MAELSTROM=here PORT=0 \
    ALLOWED_HOST=devbox KEEP=3 CHROMIUM=chrome FUZZ_SECONDS=1 FUZZ_TARGETS=edn";

fn workspace() -> Folder {
    let folder = Folder::new();
    folder.write("store/index.html", "");
    folder
}

/// Turns `MODULE SEED` into `MODULE=second-stage SEED=7`.
fn with_values(names: &str) -> String {
    let is_named = |word: &&str| names.split(' ').any(|name| word.starts_with(&format!("{name}=")));
    VALUES.split(' ').filter(is_named).collect::<Vec<_>>().join(" ")
}

#[test]
fn each_goal_accepts_its_variables_alone_and_beside_a_goal_that_needs_none() {
    let folder = workspace();
    let companions = CALLS.iter().filter(|(_, needed, _)| needed.is_empty());
    for (goal, needed, others) in CALLS {
        for other in others.split(' ').chain([""]) {
            let variables = with_values(&format!("{needed} {other}"));
            folder.does(&format!("make {goal} {variables}"));
            for (companion, ..) in companions.clone() {
                folder.does(&format!("make {goal} {companion} {variables}"));
                folder.does(&format!("make {companion} {goal} {variables}"));
            }
        }
    }
}

#[test]
fn each_goal_accepts_any_exported_variable() {
    let folder = workspace();
    for (goal, needed, _) in CALLS {
        for exported in VALUES.split(' ') {
            folder.does(&format!("{exported} make {goal} {}", with_values(needed)));
        }
    }
}

/// These goals change or compare files, so only their variables are checked here.
#[test]
fn the_goals_for_stages_accept_their_variables_beside_any_other_goal() {
    for (goal, names) in
        [("new", "MODULE FROM CHALLENGE"), ("diff", "MODULE FROM"), ("remove", "STAGE")]
    {
        for (other, ..) in CALLS {
            let line = format!("make {goal} {other} {}", with_values(names));
            for name in [goal, other] {
                with_typed(&line, |typed, _| typed.invocation(Goal::named(name))).expect(&line);
            }
        }
    }
}

#[test]
fn make_test_accepts_the_starter() {
    assert_eq!(workspace().does("make test MODULE=starter"), "");
}
