//! The challenges on quorums and Paxos fail a server that omits one of their chapters' rules. The bugs that need a race
//! are in `races`.

use super::consensus::WATCHED;
use super::design::twisted;
use super::registers::Server;
use super::registers::Twist::{self, *};
use super::{Is, Solution};

const BUGS: [(&str, &[Twist]); 10] = [
    ("quorum", &[Abd, AlwaysOverwrites]),
    ("quorum", &[Abd, ReportsDefiniteFailure]),
    ("quorum", &[Abd, SkipsUnchanged]),
    ("quorum", &[Abd, MinoritySuffices]),
    ("quorum", &[Abd, WaitsForAll]),
    ("paxos", &[Paxos, ReportsDefiniteFailure]),
    ("paxos", &[Paxos, SkipsUnchanged]),
    ("paxos", &[Paxos, MinoritySuffices]),
    ("paxos", &[Paxos, WaitsForAll]),
    // This one compares between the phases, but makes no promises.
    ("paxos", &[Abd]),
];

#[test]
fn a_register_that_omits_a_rule_fails_its_challenge() {
    for (challenge, twists) in BUGS {
        let program = twisted::<Server, _>(twists);
        let wrong = Solution { challenge, does: "omits a rule", program, is: Is::Wrong };
        assert!(wrong.is_found(WATCHED), "{challenge}: {twists:?}");
    }
}
