//! Creates, advances and removes the user's own stages, and keeps them working after their folders are copied or replaced.

mod checker;
mod copies;
mod detach;
mod manifest;
mod modified;
mod move_on;
mod name;
mod new;
mod packages;
mod remove;
mod replaced;
mod rule_tests;
mod source;

pub use checker::{OutdatedChecker, checker_fingerprint, outdated_checker};
pub use copies::rename_copies;
pub use move_on::move_on;
pub use name::crate_name;
pub(crate) use new::files;
pub use new::{NewStage, workload_code};
pub use remove::remove;
pub use replaced::{touch_after_other_clone, touch_replaced_files};
pub use rule_tests::{CHALLENGE_VARIABLE, has_rule_tests, rule_test_command};
pub(crate) use source::rename;
