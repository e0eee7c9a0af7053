//! The experiment on the page about epidemics.

use book_check::Book;
use book_runs::make::leave_out_set_up;
use book_runs::servers::named;
use runner::cluster::tasks::Program;
use workbench::Verdict;
use workbench::report::message_window::Window;
use workbench::report::replay::trace;
use workbench::simulation::JudgedRun;
use world::endpoint::Endpoint;
use world::time::Time;

use crate::line_chart::{Axis, LineChart};
use crate::{keep, small_runs};

include!(concat!(env!("OUT_DIR"), "/epidemics.rs"));

pub const COMMANDS: [&str; 6] = [
    "make simulate MODULE=epidemic SCENARIO=book/scenarios/one-value.toml",
    "make simulate MODULE=epidemic SCENARIO=book/scenarios/one-value.toml FLAGS=\"--node-count 1000\"",
    "make simulate MODULE=epidemic SCENARIO=book/scenarios/one-value.toml FLAGS=\"--loss 0.3\"",
    "make simulate MODULE=broadcast-3d SCENARIO=book/scenarios/one-value.toml",
    "make simulate MODULE=broadcast-3d SCENARIO=book/scenarios/root-cut-off.toml",
    "make simulate MODULE=epidemic SCENARIO=book/scenarios/root-cut-off.toml",
];

const ROUND_MILLIS: i64 = 100;

/// How the value of one run spread.
struct Spreading {
    run: JudgedRun,
    /// When each node first had the value, in milliseconds.
    informed_at: Vec<i64>,
    /// How many messages each node sent to its peers in the first second.
    sent: Vec<usize>,
}

impl Spreading {
    fn of(program: Program, scenario: &str, nodes: usize, loss: f64) -> Spreading {
        let text = Book::here().read(&format!("book/scenarios/{scenario}.toml")).expect(scenario);
        let settings = format!("node-count = {nodes}\nloss = {loss}");
        let run = small_runs::run(program, &text.replace("node-count = 100", &settings));
        let (mut informed_at, mut sent) = (vec![i64::MAX; nodes], vec![0; nodes]);
        informed_at[1] = 0;
        let read = run.finished().messages(|message| {
            let (Endpoint::Node(src), Endpoint::Node(dest)) = (message.src, message.dest) else {
                return;
            };
            sent[src] += usize::from(message.sent.millis() < 1000);
            if let Some(at) = message.delivered().filter(|_| message.body.get().contains("[0]")) {
                informed_at[dest] = informed_at[dest].min(at.millis());
            }
        });
        read.expect("a journal");
        Spreading { run, informed_at, sent }
    }

    fn informed_before(&self, millis: i64) -> usize {
        self.informed_at.iter().filter(|at| **at < millis).count()
    }

    fn rounds(&self) -> i64 {
        assert_eq!(self.run.results.verdict, Verdict::Valid);
        self.informed_at.iter().max().expect("a node") / ROUND_MILLIS
    }

    /// The summary's row, which must agree with the messages.
    fn row(&self) -> String {
        let printed = self.run.printed();
        let row = printed.lines().find(|line| line.starts_with("Propagation")).expect(&printed);
        let last = self.informed_at.iter().max().expect("a node");
        assert!(row.ends_with(&format!(" {last} ms")), "{row}");
        format!("{row}\n")
    }
}

#[test]
fn push_and_pull_together_are_faster_than_either() {
    let [push, pull, both] =
        [Program::of::<push_only::Server>(), Program::of::<pull_only::Server>(), named("epidemic")]
            .map(|program| Spreading::of(program, "one-value", 100, 0.0));
    keep("epidemic-push.txt", &push.row());
    keep("epidemic-pull.txt", &pull.row());
    keep("epidemic-both.txt", &both.row());
    let mut chart = LineChart::new(
        Axis { title: "rounds", max: 16, step: 2 },
        Axis { title: "informed nodes", max: 100, step: 25 },
    );
    for (name, run) in [("push-pull", &both), ("pull", &pull), ("push", &push)] {
        let informed = |round| run.informed_before((round + 1) * ROUND_MILLIS) as f64;
        chart.line(name, (0..=run.rounds()).map(|round| (round as f64, informed(round))));
    }
    keep(
        "plot-epidemic.svg",
        &chart.svg(
            "Informed nodes against rounds. Each curve is S-shaped, and push-pull finishes first.",
        ),
    );
    assert!(both.rounds() < pull.rounds() && pull.rounds() < push.rounds());
}

#[test]
fn the_replay_of_push_has_the_counts_of_its_captions() {
    let push = Spreading::of(Program::of::<push_only::Server>(), "one-value", 100, 0.0);
    let informed =
        [1, 3, 5, 7, 10, 11, 12].map(|round| push.informed_before((round + 1) * ROUND_MILLIS));
    assert_eq!(informed, [2, 8, 25, 58, 98, 99, 100]);
    let mut window = push.run.window(Window { from: Time::ZERO, to: Time::from_millis(1290) });
    leave_out_set_up(&mut window);
    keep("trace-epidemic.json", &trace(&window));
}

#[test]
fn pushing_to_a_fixed_peer_informs_few_nodes() {
    let fixed = Spreading::of(Program::of::<fixed_peer::Server>(), "one-value", 100, 0.0);
    assert_eq!(fixed.informed_before(i64::MAX), 18, "the number in the exercise's solution");
    assert_eq!(fixed.run.results.verdict, Verdict::Invalid);
}

#[test]
fn more_nodes_and_lost_messages_cost_only_a_few_rounds() {
    let rounds = |nodes, loss| Spreading::of(named("epidemic"), "one-value", nodes, loss).rounds();
    let [small, medium, large] = [25, 100, 1000].map(|nodes| rounds(nodes, 0.0));
    let table = format!(
        "| nodes | rounds |\n|--:|--:|\n| 25 | {small} |\n| 100 | {medium} |\n| 1,000 | {large} |\n"
    );
    keep("epidemic-sizes.md", &table);
    let lossy = Spreading::of(named("epidemic"), "one-value", 100, 0.3);
    keep("epidemic-loss.txt", &lossy.row());
    assert!(large <= medium + 4 && lossy.rounds() <= medium + 4);
}

#[test]
fn a_star_is_cheaper_than_gossip_but_depends_on_its_root() {
    let both = |scenario, loss| {
        ["broadcast-3d", "epidemic"].map(|name| Spreading::of(named(name), scenario, 100, loss))
    };
    let (healthy, cut) = (both("one-value", 0.0), both("root-cut-off", 0.0));
    let time =
        healthy.each_ref().map(|run| *run.informed_at.iter().max().expect("a node") as usize);
    let total = healthy.each_ref().map(|run| run.sent.iter().sum());
    let busiest = healthy.each_ref().map(|run| *run.sent.iter().max().expect("a node"));
    let informed = cut.each_ref().map(|run| run.informed_before(1000));
    let mut table = "| measure | star | push-pull |\n|---|--:|--:|\n".to_owned();
    for (label, [star, gossip]) in [
        ("time to inform every node, in ms", time),
        ("messages between nodes in the first second", total),
        ("of those, sent by the busiest node", busiest),
        ("informed nodes after one second, if n0 is cut off", informed),
    ] {
        table += &format!("| {label} | {star} | {gossip} |\n");
    }
    keep("epidemic-star.md", &table);
    assert!(time[0] < time[1] && total[0] < total[1] && busiest[0] > busiest[1]);
    assert_eq!(informed, [1, 99]);
    assert!(cut.iter().all(|run| run.run.results.verdict == Verdict::Valid));
}
