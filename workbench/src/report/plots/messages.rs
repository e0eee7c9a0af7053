//! Plots the network's load: how many messages were sent, delivered and dropped per second.

use std::io;

use world::text::counted;

use super::Plot;
use super::frame::{Across, Frame, Item, duration};
use super::marks::{Mark, MarkShape, colour};
use crate::output::run_info::RunInfo;
use crate::report::ticks::ticks;
use crate::report::traffic::Traffic;

const SENT: Mark = Mark { shape: MarkShape::Ring, colour: colour::BLUE };
const DELIVERED: Mark = Mark { shape: MarkShape::Dot, colour: colour::GREEN };
const DROPPED: Mark = Mark { shape: MarkShape::Cross, colour: colour::VERMILION };

pub fn plot(info: &RunInfo, traffic: &Traffic) -> io::Result<Plot> {
    let Traffic { stretch, sent, delivered, dropped, set_up, under_way, duplicates, .. } = traffic;
    let mut content = vec![];
    for (series, mark) in [(sent, SENT), (delivered, DELIVERED), (dropped, DROPPED)] {
        let mut line: Vec<(f64, f64)> = vec![];
        for (index, &count) in series.counts.iter().enumerate() {
            let middle = (index as f64 + 0.5) * stretch;
            line.push((middle.min(duration(info)), count as f64 / stretch));
        }
        let (Some(&(first, _)), Some(&(last, _))) = (line.first(), line.last()) else { continue };
        if mark == SENT {
            let area = [vec![(first, 0.0)], line.clone(), vec![(last, 0.0)]].concat();
            content.push(Item::Area(mark.colour, area));
        }
        content.push(Item::Line(mark.colour, line.clone()));
        let marked = line.into_iter().filter(|&(_, rate)| rate > 0.0);
        content.extend(marked.map(|place| Item::Mark(mark, place)));
    }
    let most = sent.counts.iter().chain(&delivered.counts).chain(&dropped.counts).max();
    let legend = vec![
        (SENT, format!("sent: {}", sent.total)),
        (DELIVERED, format!("delivered: {}", delivered.total)),
        (DROPPED, format!("dropped or lost: {}", dropped.total)),
    ];
    let mut note = format!("Counted in intervals of {stretch} s");
    if *set_up > 0 {
        note += &format!(", excluding {} during set-up", counted(*set_up, "message"));
    }
    if duplicates[0] > 0 {
        note += &format!("; the network added {}", counted(duplicates[0], "duplicate"));
    }
    if *under_way > 0 {
        note += &format!("; {} in flight when the run ended", counted(*under_way, "message"));
    }
    let frame = Frame {
        across: Across::Time(info),
        title: "Messages per second",
        note: note + ".",
        unit: "messages per second",
        ticks: ticks(most.map_or(0.0, |&most| most as f64 / stretch)),
        legend,
        content,
    };
    frame.draw("messages-per-second.svg")
}
