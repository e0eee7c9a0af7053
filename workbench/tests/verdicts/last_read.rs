//! Whether Maelstrom notices a node's missing values depends on which node is read last, and so on
//! the seed.

use known_bad::broadcast::{NeverDeliversToOneNode, Server};
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::simulation::judge_run;
use world::checker::Verdict::{Invalid, Valid};

use crate::table::{INCOMPLETE, LOST};

/// One node has only its own values. A value is stable if the read that started last contains it,
/// so values count as lost only if that node is read last.
#[test]
fn the_read_that_started_last_decides_the_verdict() {
    let flags = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --strict=false";
    let options: Options = flags.parse().expect("flags");
    let mut hidden = 0;
    for seed in 0..40 {
        let program = Program::of::<Server<NeverDeliversToOneNode>>();
        let judged = judge_run(program, &options, seed).expect("a verdict");
        let last = judged.recording.history.operations().last().expect("operations").node;
        let expected = if last == NeverDeliversToOneNode::DEPRIVED {
            (Invalid, vec![LOST, INCOMPLETE])
        } else {
            hidden += 1;
            (Valid, vec![INCOMPLETE])
        };
        let results = judged.results;
        assert_eq!((results.verdict, results.findings()), expected, "seed {seed}");
        let values = results.workload.values().expect("values");
        let incomplete_nodes: Vec<&str> =
            values.incomplete.iter().map(|(node, _)| node.as_str()).collect();
        assert_eq!(incomplete_nodes, ["n4"], "seed {seed}");
    }
    assert!((26..=38).contains(&hidden), "four of five read last have it all: {hidden} of 40");
}
