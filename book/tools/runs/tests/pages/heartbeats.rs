//! What the chapters on failure detection show.

use std::collections::BTreeMap;

use book_runs::make::leave_out_set_up;
use book_runs::servers::named;
use workbench::report::message_window::Window;
use workbench::report::replay::trace;
use world::endpoint::Endpoint;
use world::time::Time;

use crate::keep;
use crate::line_chart::{Axis, LineChart};
use crate::small_runs::{run, shrunk};

pub const SHRINK: &str = "make shrink MODULE=my-heartbeat CHALLENGE=heartbeat-gossip SEED=9";

#[test]
fn direct_heartbeats_suspect_a_node_behind_a_cut_link() {
    let (_, run, printed) = shrunk(&named("heartbeat"), SHRINK);
    assert!(run.printed().contains("accuracy: "), "{printed}");
    keep("turn-heartbeat-gossip.txt", printed.split_once("The scenario\n").expect("a scenario").1);
}

#[test]
fn gossiped_counters_travel_around_a_cut_link() {
    let scenario = "workload = 'failure-detector'\nnode-count = 3\nlatency = 30\nsteps = [\
                    { at = 0, partition = ['n0 <-> n2'] }, { at = 9, node = 'n0', op = 'suspects' }]";
    let run = run(named("heartbeat-gossip"), scenario);
    assert_eq!(run.results.verdict, workbench::Verdict::Valid);
    let mut window = run.window(Window { from: Time::ZERO, to: Time::from_millis(590) });
    leave_out_set_up(&mut window);
    keep("trace-heartbeat-gossip.json", &trace(&window));
}

/// The timeout doesn't affect any message, so one run's heartbeats show what every timeout would have done.
#[test]
fn a_longer_timeout_detects_later_and_is_wrong_less_often() {
    let kills: Vec<f64> = (1..=20).map(|number| f64::from(number * 2873) / 100.0).collect();
    let outage = |at: &f64| {
        format!("{{ at = {at}, kill = 'n0' }}, {{ at = {}, start = 'n0' }}", at.ceil() + 5.0)
    };
    let scenario = format!(
        "workload = 'failure-detector'\nnode-count = 5\nloss = 0.2\nlatency = 100\nlatency-dist = 'exponential'\n\
         time-limit = 600\nsteps = [{{ at = 0, node = 'n1', op = 'suspects' }}, {}]",
        kills.iter().map(outage).collect::<Vec<_>>().join(", ")
    );
    let ten_minutes = Window { from: Time::ZERO, to: Time::from_millis(600_000) };
    let mut arrivals = BTreeMap::<_, Vec<f64>>::new();
    for message in run(named("heartbeat"), &scenario).window(ten_minutes).messages {
        if let (Endpoint::Node(src), Endpoint::Node(dest @ 1..), Some(at)) =
            (message.src, message.dest, message.delivered())
        {
            arrivals.entry((src, dest)).or_default().push(at.seconds());
        }
    }
    let (from_victim, healthy): (Vec<_>, Vec<_>) =
        arrivals.iter().partition(|((src, _), _)| *src == 0);
    let measure = |timeout: f64| {
        let mut delays = vec![];
        for (_, times) in &from_victim {
            for kill in &kills {
                let last = times.iter().rfind(|at| **at < kill + 5.0).expect("a heartbeat");
                delays.push((last + timeout - kill).max(0.0));
            }
        }
        let gaps = healthy.iter().flat_map(|(_, times)| times.array_windows());
        let mistakes = gaps.filter(|&&[last, next]| next - last > timeout).count();
        (delays.iter().sum::<f64>() / delays.len() as f64, mistakes as f64 / 10.0)
    };
    let timeouts = [1.0, 1.25, 1.5, 2.0, 3.0, 4.0];
    let points = timeouts.map(measure);
    assert!(points.is_sorted_by(|short, long| short.0 < long.0 && short.1 >= long.1), "{points:?}");
    let mut chart = LineChart::new(
        Axis { title: "mean time to detect a crash (s)", max: 4, step: 1 },
        Axis { title: "false suspicions per minute", max: 200, step: 50 },
    );
    chart.line("one point for each timeout", points);
    for (timeout, point) in timeouts.into_iter().zip(points) {
        chart.labelled_point(point, &format!("{timeout} s"));
    }
    keep(
        "plot-timeouts.svg",
        &chart.svg(
            "As the timeout grows, detection takes longer, and false suspicions fall steeply.",
        ),
    );
}
