//! The explanations of wrong echoes.

use serde_json::json;
use world::workload::WorkloadKind::Echo;

use super::{ROUNDED, printed};
use crate::checks::run::Run;

#[test]
fn a_rounded_echo_gets_a_hint() {
    for (returned, is_rounded) in [(ROUNDED, true), (ROUNDED / 2, false)] {
        let mut run = Run::new();
        let echo = run.invoke_json(0, 0, "echo", json!(ROUNDED - 11));
        run.ok(1, echo, json!(returned));
        assert_eq!(printed(&run, Echo).contains("was rounded"), is_rounded, "{returned}");
    }
}
