//! Creates and removes the user's own stages, and keeps them working after their folders are copied or replaced.

mod copies;
mod manifest;
mod modified;
mod name;
mod new;
mod packages;
mod remove;
mod replaced;
mod rule_tests;
mod source;

pub use copies::rename_copies;
pub use name::crate_name;
pub(crate) use new::files;
pub use new::{NewStage, workload_code};
pub use remove::remove;
pub use replaced::touch_replaced_files;
#[doc(hidden)]
pub use rule_tests::{CHALLENGE_VARIABLE, add_rule_tests, has_opted_out, rule_test_command};
pub(crate) use source::rename;
