//! Plots an overload (`--capacity`): the length of each node's queue, and how much of the nodes' work was repeated.

use std::io;

use world::record::load::Load;
use world::time::Time;

use super::Plot;
use super::frame::{Across, Frame, Item, duration, end};
use super::marks::{Mark, MarkShape, colour};
use crate::output::run_info::RunInfo;
use crate::report::ticks::{round_up, ticks};
use crate::report::traffic::stretches;

const MAX_INTERVALS: f64 = 60.0;

/// One mark for each node that has its own entry in the legend.
const NODES: [Mark; 5] = [
    Mark { shape: MarkShape::Dot, colour: colour::BLUE },
    Mark { shape: MarkShape::Triangle, colour: colour::GREEN },
    Mark { shape: MarkShape::Cross, colour: colour::VERMILION },
    Mark { shape: MarkShape::Diamond, colour: colour::PURPLE },
    Mark { shape: MarkShape::Square, colour: colour::INK },
];
const OTHER_NODES: Mark = Mark { shape: MarkShape::Dash, colour: colour::MUTED };
const NEW: Mark = Mark { shape: MarkShape::Dot, colour: colour::GREEN };
const REPEATED: Mark = Mark { shape: MarkShape::Cross, colour: colour::VERMILION };

/// Draws both plots. The faults and the clients' requests ended at `healed`. Fails only if plotters does.
pub fn plots(info: &RunInfo, capacity: u32, healed: Time, mut load: Load) -> io::Result<[Plot; 2]> {
    let interval = round_up(duration(info) / MAX_INTERVALS).max(0.5);
    let count = stretches(info.end, interval);
    let index = |at: Time| ((at.seconds() / interval) as usize).min(count - 1);
    let mut lengths = vec![vec![0.0; count]; info.nodes.count()];
    let (mut new, mut repeated) = (vec![0.0; count], vec![0.0; count]);
    for (node, message) in &load.arrivals {
        if let Some(queued) = message.queued {
            let left = message.fate.time().map_or(count, index);
            lengths[*node][index(queued).min(left)..left].iter_mut().for_each(|sum| *sum += 1.0);
        }
        if let Some(at) = message.handled().filter(|at| *at >= Time::ZERO) {
            new[index(at)] += 1.0 / interval;
        }
    }
    for at in load.take_series().iter().flat_map(|series| series.repeated_work()) {
        new[index(at)] -= 1.0 / interval;
        repeated[index(at)] += 1.0 / interval;
    }
    // The last interval may be incomplete, and would show a rate that is too low.
    for rates in [&mut new, &mut repeated] {
        rates.truncate((duration(info) / interval) as usize);
    }

    let frame = |title, note: String, unit, series: Vec<(Mark, &str, Vec<f64>)>| {
        let most = series.iter().flat_map(|(.., values)| values).fold(1.0, |most, it| it.max(most));
        let mut legend: Vec<_> = series.iter().map(|it| (it.0, it.1.to_owned())).collect();
        legend.dedup();
        let note = format!("{note} The grey vertical line marks the end of the clients' load.");
        let ticks = ticks(most);
        let end_of_load = [0.0, end(&ticks)].map(|height| (healed.seconds(), height));
        let mut content = vec![Item::Line(colour::MUTED, end_of_load.into())];
        for (mark, _, values) in series {
            let ends = (1..).map(|index| (f64::from(index) * interval).min(duration(info)));
            let line: Vec<(f64, f64)> = ends.zip(values).collect();
            content
                .extend(line.iter().step_by(count / 8 + 1).map(|point| Item::Mark(mark, *point)));
            content.push(Item::Line(mark.colour, line));
        }
        Frame { across: Across::Time(info), title, note, unit, ticks, legend, content }
    };
    let nodes = lengths.into_iter().enumerate().map(|(node, lengths)| match NODES.get(node) {
        Some(mark) => (*mark, &info.nodes[node], lengths),
        None => (OTHER_NODES, "other nodes", lengths),
    });
    let note = format!("Each node handles {capacity} messages per second. The others wait.");
    let queues = frame("The nodes' queues", note, "waiting messages", nodes.collect());
    let note = "The messages that all nodes handled. A request is repeated if its receiver has handled an equal one \
                from the same sender.";
    let series =
        vec![(NEW, "new", new), (REPEATED, "repeated requests and their replies", repeated)];
    let work = frame("New and repeated messages", note.to_owned(), "messages per second", series);
    Ok([queues.draw("queues.svg")?, work.draw("work.svg")?])
}
