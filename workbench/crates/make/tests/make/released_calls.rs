//! Each goal accepts its documented variables. Removing one from these tables needs a row in the changelog.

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
fn each_goal_accepts_its_variables() {
    let folder = workspace();
    for (goal, needed, others) in CALLS {
        for other in others.split(' ').chain([""]) {
            folder.does(&format!("make {goal} {}", with_values(&format!("{needed} {other}"))));
        }
    }
}

/// These goals change or compare files, so only their variables are checked here.
#[test]
fn the_goals_for_stages_accept_their_variables() {
    for (goal, names) in
        [("new", "MODULE FROM CHALLENGE"), ("diff", "MODULE FROM"), ("remove", "STAGE")]
    {
        let line = format!("make {goal} {}", with_values(names));
        with_typed(&line, |typed, goal| typed.invocation(goal)).expect(&line);
    }
}

#[test]
fn make_test_accepts_the_starter() {
    assert_eq!(workspace().does("make test MODULE=starter"), "");
}
