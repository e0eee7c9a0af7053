//! Types keep the auto traits that they had in a release, although their private fields have changed.

use std::panic::{RefUnwindSafe, UnwindSafe};

use workbench::cluster::Cluster;
use workbench::cluster::tasks::Tasks;
use workbench::local_server::LocalServer;

#[test]
fn clusters_and_servers_can_be_used_in_catch_unwind() {
    fn assert_unwind_safe<T: UnwindSafe + RefUnwindSafe>() {}

    assert_unwind_safe::<Cluster>();
    assert_unwind_safe::<Tasks>();
    assert_unwind_safe::<LocalServer>();
}
