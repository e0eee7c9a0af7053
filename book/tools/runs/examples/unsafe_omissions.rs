//! Tests the rule tests: omits each rule of `unsafe_omissions.toml` from every stage that has the rule's test. The test
//! must reach its situation there, and fail.
//!
//! This is an example and not a test, so that only `make soak` has to compile these servers.

use std::process::ExitCode;

use book_rules::{Outcome, Subject, rules_of};
use common::Mutex;

/// A stage without one rule.
struct Case {
    stage: &'static str,
    omission: &'static str,
    /// The name of the rule's test.
    breaks: &'static str,
    /// Whether one of the omission's edits fits the stage.
    is_applied: bool,
    subject: fn() -> Subject,
}

include!(concat!(env!("OUT_DIR"), "/unsafe_omissions.rs"));

/// The name of the omission that is being tested.
static OMISSION: Mutex<&str> = Mutex::new("");

fn is_omitted(name: &str) -> bool {
    *OMISSION.lock() == name
}

fn main() -> ExitCode {
    let (mut caught, mut untested, mut errors) = (0, 0, 0);
    for Case { stage, omission, breaks, is_applied, subject } in ALL {
        let rules = rules_of(stage);
        let Some(rule) = rules.iter().find(|rule| rule.name == *breaks) else { continue };
        *OMISSION.lock() = omission;
        match rule.test(&subject()) {
            _ if !is_applied => {
                eprintln!("error: no edit of {omission} fits {stage}");
                errors += 1;
            }
            Outcome::Broken(_) | Outcome::OtherBug(_) => caught += 1,
            Outcome::NotTested(why) => {
                eprintln!("error: {stage} with {omission} is not tested. {why}");
                untested += 1;
            }
            _ => {
                eprintln!("error: {stage} with {omission} passes `{breaks}`");
                errors += 1;
            }
        }
    }
    eprintln!("Unsafe omissions: {caught} caught, {untested} not tested, {errors} errors.");
    if errors == 0 && untested == 0 && caught > 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
