//! The plots of a simulated run, which must be byte-for-byte reproducible.

use std::time::Duration;

use broadcast_3b::{Request, Response, Server};
use common::{Handler, Node, Result};
use runner::cluster::tasks::Program;
use workbench::report::operations::operations;
use workbench::report::plots::{Plot, plots};
use workbench::simulation::{JudgedRun, judge_run};
use world::time::Time;

use crate::support::traffic_of;

/// A server whose reads take 5 ms.
struct SlowReads(Server);

impl Handler for SlowReads {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        SlowReads(Server::init(node))
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        if let Request::Read = request {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        self.0.handle(request).await
    }
}

fn simulated<H: Handler>(flags: &str) -> JudgedRun {
    let flags = format!("-w broadcast {flags}");
    judge_run(Program::of::<H>(), &flags.parse().unwrap(), 2).unwrap()
}

fn drawn(run: &JudgedRun) -> Vec<Plot> {
    let operations = operations(&run.recording.history, &run.info.nodes);
    let traffic = traffic_of(run);
    plots(&run.info, &operations, &traffic).unwrap()
}

#[test]
fn plots_of_a_run_that_loses_values() {
    let flags = "--time-limit 10 --rate 5 --nemesis partition --nemesis-interval 3 --latency 50";
    let plots = drawn(&simulated::<SlowReads>(flags));
    assert_eq!(plots, drawn(&simulated::<SlowReads>(flags)), "the same seed, the same pictures");
    for plot in plots {
        insta::assert_snapshot!(plot.file, plot.svg);
    }
}

#[test]
fn many_marks_are_thinned_out_and_the_plot_says_so() {
    let plots = drawn(&simulated::<SlowReads>(
        "--time-limit 30 --rate 300 --latency 5 --latency-dist uniform",
    ));
    for plot in &plots {
        assert!(plot.svg.len() < 200_000, "{}: {} bytes", plot.file, plot.svg.len());
    }
    let says = |plot: &Plot, words: &str| plot.svg.contains(words) && plot.svg.contains(" marks");
    assert!(says(&plots[0], " values in ") && says(&plots[1], " operations in "));
}

#[test]
fn without_latency_the_latency_plots_are_omitted() {
    let plots = drawn(&simulated::<Server>("--time-limit 3"));
    let files: Vec<&str> = plots.iter().map(|plot| plot.file).collect();
    assert_eq!(files, ["spread.svg", "messages-per-second.svg"]);
}

#[test]
fn the_time_axis_ends_with_the_run_and_titles_do_not_overlap_numbers() {
    let run = simulated::<Server>("--time-limit 3 --rate 300 --latency 5");
    let end = run.info.end.seconds();
    assert!((13.0..13.5).contains(&end), "{end}");
    let plots = drawn(&run);
    assert!(plots.iter().all(|plot| !plot.svg.contains("\n14\n")), "beyond the end of the run");
    // The axis title is rotated at the left, and the tick labels are right-aligned.
    let svg = &plots.iter().find(|plot| plot.file == "messages-per-second.svg").unwrap().svg;
    let x = |tag: &str| -> f64 {
        let (_, rest) = tag.split_once(" x=\"").unwrap();
        rest.split('"').next().unwrap().parse().unwrap()
    };
    let labels = || svg.split("<text").filter(|tag| tag.contains("text-anchor=\"end\""));
    let title = svg.split("<text").find(|tag| tag.contains("rotate")).unwrap();
    let widest = labels().map(|tag| {
        let words = tag.split_once('>').unwrap().1.trim();
        let words = words.split('<').next().unwrap().trim();
        x(tag) - 7.0 * words.chars().count() as f64
    });
    let left = widest.fold(f64::INFINITY, f64::min);
    assert!(labels().count() > 3 && left > x(title) + 12.0, "{left} and {}", x(title));
}

#[test]
fn propagation_read_from_the_journal_equals_that_of_the_run() {
    let run =
        simulated::<Server>("--time-limit 10 --rate 5 --nemesis partition --loss 0.1 --latency 20");
    let traffic = traffic_of(&run);
    let (read, live) = (&traffic.propagation, &run.recording.propagation);
    assert!(live.values() > 10);
    assert_eq!(read.values(), live.values());
    for value in 0..live.values() {
        assert_eq!(read.complete(value), live.complete(value), "value {value}");
        assert_eq!(read.started(value), live.started(value), "value {value}");
    }
    assert_eq!(traffic.sent.total, run.recording.traffic.all.sent);
}

#[test]
fn duplicates_are_counted_apart_from_the_messages_that_were_sent() {
    let run = simulated::<Server>("--time-limit 5 --rate 5 --duplicate 0.3 --loss 0.1");
    let (traffic, all) = (traffic_of(&run), run.recording.traffic.all);
    assert_eq!(traffic.sent.total + traffic.set_up, all.sent);
    assert!(traffic.duplicates[0] > 0);
    assert_eq!(all.sent + traffic.duplicates[0], all.received + traffic.undelivered[0]);
}

#[test]
fn messages_after_the_last_operation_are_plotted_at_their_times() {
    let mut run = simulated::<Server>("--time-limit 20 --rate 5 --latency 50");
    let last_operation = run.info.end;
    // Pretend that the history ends early. The journal then continues far beyond it.
    run.info.end = Time::from_millis(700);
    let traffic = traffic_of(&run);
    assert_eq!(traffic.end, last_operation);

    let mut expected = vec![0; traffic.sent.counts.len()];
    let last_interval = expected.len() - 1;
    run.finished()
        .messages(|message| {
            if message.sent >= Time::ZERO {
                let interval = (message.sent.seconds() / traffic.stretch) as usize;
                expected[interval.min(last_interval)] += 1;
            }
        })
        .unwrap();
    assert_eq!(traffic.sent.counts, expected);
    assert!((60..=120).contains(&expected.len()), "{} intervals", expected.len());
    assert!(drawn(&run).iter().all(|plot| plot.svg.contains("\n20\n")), "the axis ends early");
}
