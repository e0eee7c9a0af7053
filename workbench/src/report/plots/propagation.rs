//! Plots how long each broadcast value took to reach every node.

use std::io;

use world::record::propagation::Propagation;

use super::Plot;
use super::frame::{Across, Frame, Item, duration, end};
use super::marks::{Mark, MarkShape, colour, thinned};
use crate::output::run_info::RunInfo;
use crate::report::ticks::{Tick, ticks};

const REACHED: Mark = Mark { shape: MarkShape::Dot, colour: colour::BLUE };
const MISSED: Mark = Mark { shape: MarkShape::Cross, colour: colour::VERMILION };

/// Plots the time that each value took to reach every node, against the time of its broadcast.
/// Values that never reached some node appear in a separate row at the top.
pub fn plot(info: &RunInfo, propagation: &Propagation) -> io::Result<Plot> {
    let (mut reached, mut missed) = (vec![], vec![]);
    for value in 0..propagation.values() {
        let Some(started) = propagation.started(value) else { continue };
        match propagation.complete(value) {
            Some(complete) => {
                reached.push((started.seconds(), complete.since(started).as_secs_f64()));
            }
            None => missed.push(started.seconds()),
        }
    }
    let slowest = reached.iter().map(|&(_, took)| took).fold(0.0, f64::max);
    let (unit, factor) = if slowest < 1.0 {
        ("until every node had it (ms)", 1000.0)
    } else {
        ("until every node had it (s)", 1.0)
    };
    reached.iter_mut().for_each(|(_, took)| *took *= factor);
    let mut axis = ticks(slowest * factor);
    let top = end(&axis);
    let lane = top * 1.12;
    let mut legend = vec![(REACHED, format!("on every node: {}", reached.len()))];
    if !missed.is_empty() {
        axis.push(Tick { at: lane, label: "never".into() });
        axis.push(Tick { at: top * 1.2, label: String::new() });
        legend.push((MISSED, format!("never on every node: {}", missed.len())));
    }

    let all = reached.len() + missed.len();
    let missed: Vec<_> = missed.into_iter().map(|started| (started, lane)).collect();
    let mut content = vec![];
    for (mark, points) in [(REACHED, reached), (MISSED, missed)] {
        let points = thinned(points, duration(info), top);
        content.extend(points.into_iter().map(|point| Item::Mark(mark, point)));
    }
    let mut note = match content.len() {
        drawn if drawn == all => {
            "A mark for each value, above the moment it was broadcast.".to_owned()
        }
        drawn => format!(
            "{all} values in {drawn} marks, above the moments they were broadcast: \
             overlapping values share a mark."
        ),
    };
    if info.outages.iter().any(|outage| outage.kind.loses_memory()) {
        note += " A node that was killed may have lost a value after receiving it.";
    }
    let frame = Frame {
        across: Across::Time(info),
        title: "How long each value took to reach every node",
        note,
        unit,
        ticks: axis,
        legend,
        content,
    };
    frame.draw("spread.svg")
}
