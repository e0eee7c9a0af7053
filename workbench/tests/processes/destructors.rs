//! A simulation drops its nodes, but a real run doesn't depend on that. So a server's `Drop` never costs it a pass.

use std::process::ExitCode;
use std::sync::Arc;

use common::{Handler, Node, Result};
use serde_json::{Value, json};

use crate::harness::Finished;
use crate::simulated::{RUN_AS_SIMULATION, simulation};

crate::tests![
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    a_recursive_drop_does_not_overflow_the_stack,
    what_a_drop_prints_reaches_the_log_of_its_node,
    a_drop_that_panics_is_only_logged,
    a_drop_that_ends_the_process_leaves_no_verdict,
    a_drop_that_never_returns_leaves_no_verdict,
];

/// Runs as the simulation of [`Echo`].
pub fn simulate() -> ExitCode {
    workbench::simulate::<Echo>()
}

/// A correct server. The suffix of the simulation's name selects what its `Drop` does.
struct Echo {
    what: String,
    node: Node,
}

impl Handler for Echo {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Echo {
        let what = std::env::var(RUN_AS_SIMULATION).expect("a name").replace("drop:", "");
        Echo { what, node }
    }

    /// A background task is the server's last owner.
    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            let _server = self;
            std::future::pending().await
        });
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

impl Drop for Echo {
    fn drop(&mut self) {
        match self.what.as_str() {
            "recursion" => crate::unsimulated::fill_stack(12_000),
            "print" => eprintln!("goodbye from {}", self.node.id()),
            "panic" => panic!("goodbye from {}", self.node.id()),
            "loop" => loop {
                std::hint::spin_loop();
            },
            _ => std::process::exit(0),
        }
    }
}

const FLAGS: &str = "-w echo --node-count 2 --time-limit 2 --rate 20 --seed 1";

/// This program has statics, so kills would give each node a process, in which nothing is dropped. Pauses need a trial,
/// whose nodes are killed.
const WITH_TRIAL: &str = "--nemesis pause --nemesis-interval 1";

fn dropping(what: &str, arguments: &str) -> Finished {
    let name = format!("drop:{what}");
    simulation(arguments).with(|command, _| command.env(RUN_AS_SIMULATION, name)).run()
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn a_recursive_drop_does_not_overflow_the_stack() {
    for command in ["test", "sweep --seeds 2"] {
        dropping("recursion", &format!("{command} {FLAGS} {WITH_TRIAL}")).fails(0, &[]);
    }
}

fn what_a_drop_prints_reaches_the_log_of_its_node() {
    if runner::system::skip_without_interception() {
        return;
    }
    let finished = dropping("print", &format!("test {FLAGS} {WITH_TRIAL}")).ends(0, &[]);
    let output = format!("{}{}", finished.stdout, finished.stderr);
    assert!(!output.contains("goodbye") && !output.contains("mislead"), "{output}");
    assert_eq!(finished.text("node-logs/n1.log"), "goodbye from n1\n");
}

fn a_drop_that_panics_is_only_logged() {
    let finished = dropping("panic", &format!("test {FLAGS} {WITH_TRIAL}"));
    let finished = finished.ends(0, &["n1: a Drop panicked"]);
    assert!(!finished.stderr.contains("goodbye"), "{}", finished.stderr);
}

fn a_drop_that_ends_the_process_leaves_no_verdict() {
    if runner::system::skip_without_interception() {
        return;
    }
    let finished = dropping("exit", &format!("sweep --seeds 1 {FLAGS}"));
    let finished = finished.fails(255, &["A server's Drop called process::exit(0)", "No verdict."]);
    assert_eq!(runner::system::fatal_seed(&finished.stderr, 1), None);
}

fn a_drop_that_never_returns_leaves_no_verdict() {
    dropping("loop", &format!("test {FLAGS}")).fails(255, &["No verdict."]);
}
