//! The exercise that edits a scenario, and the command with which a teacher grades a stage.

use book_runs::servers::named;

use crate::small_runs::run;
use crate::{keep, make};

const DUEL: &str = "make simulate MODULE=paxos SCENARIO=book/scenarios/duel.toml";
const GRADE: &str =
    "make test MODULE=my-quorum CHALLENGE=quorum SEED=740001 FLAGS=\"--no-services\"";

pub fn commands() -> Vec<&'static str> {
    vec![DUEL, GRADE]
}

#[test]
fn a_proposer_that_waits_lets_its_rival_finish() {
    let duel = include_str!("../../../../scenarios/duel.toml");
    let printed = run(named("paxos"), duel).printed();
    assert!(printed.contains("4: 1 ok"), "{printed}");
    let printed = run(named("paxos"), &duel.replace("at = 0.45", "at = 0.55")).printed();
    assert!(printed.contains("4: 2 ok"), "{printed}");
    keep("exercise-single-decree-paxos.txt", printed.trim_start());
}

#[test]
fn grading_uses_the_private_seeds_and_ignores_the_flags_of_the_student() {
    // The book's tests can't start a stage's simulation, so this runs the start of the command's sweep.
    let grade = make(&GRADE.replace("make test", "make sweep SEEDS=3")).with_own_flags("-w echo");
    let printed = |stage| grade.prints(&named(stage), "my-quorum");
    assert!(printed("quorum").contains("3: 3 valid"));
    let failed = printed("echo");
    assert!(
        failed.contains("CHALLENGE=quorum FLAGS=\"--no-services\" DRAW=yes SEED=740001"),
        "{failed}"
    );
}
