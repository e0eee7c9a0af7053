//! The challenge in virtual time, as `make test` checks it in the repository.

use elsewhere::Server;
use workbench::Stage;

#[test]
fn the_challenge_is_met() {
    Stage::with_challenge("elsewhere", "echo").assert_meets_challenge::<Server>();
}
