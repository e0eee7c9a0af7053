//! `workbench sweep`, with real processes.

pub fn tests() -> Vec<libtest_mimic::Trial> {
    vec![]
}
