//! Plots the latency and outcome of every operation.

use std::collections::BTreeMap;
use std::io;

use world::text::counted;

use super::Plot;
use super::frame::{Across, Frame, Item, duration, end};
use super::marks::{Mark, MarkShape, colour, thinned};
use crate::output::run_info::RunInfo;
use crate::report::operations::ShownOperation;
use crate::report::ticks::Tick;

/// The shortest time that the axis distinguishes from zero, in milliseconds.
const SHORTEST: f64 = 0.01;

/// Plots each operation's latency against its invocation time, on a logarithmic axis.
pub fn plot(info: &RunInfo, operations: &[ShownOperation]) -> io::Result<Plot> {
    let mut groups: BTreeMap<(&str, &str), Vec<(f64, f64)>> = BTreeMap::new();
    let mut unanswered = 0;
    for operation in operations.iter().filter(|operation| !operation.is_nemesis()) {
        let (Some(latency), Some(outcome)) = (operation.latency(), operation.outcome) else {
            unanswered += 1;
            continue;
        };
        let point = (operation.invoked.seconds(), height(latency.as_secs_f64() * 1000.0));
        groups.entry((operation.f, outcome)).or_default().push(point);
    }

    let highest = groups.values().flatten().map(|&(_, height)| height).fold(0.0, f64::max);
    let axis = axis(highest);
    let (width, top) = (duration(info), end(&axis));
    let (mut all, mut content, mut legend) = (0, vec![], vec![]);
    // A built-in workload declares its operation names. For a custom workload, use the names that occur in the run.
    let mut names: Vec<&str> = groups.keys().map(|(f, _)| *f).collect();
    names.dedup();
    if let Some(workload) = info.workload.built_in()
        && names.iter().all(|f| workload.operation(f).is_some())
    {
        names = workload.operations().to_vec();
    }
    for (f, marks) in names.iter().zip(MARKS.into_iter().cycle()) {
        for (outcome, mark) in OUTCOMES.into_iter().zip(marks) {
            let Some(points) = groups.remove(&(*f, outcome)) else { continue };
            legend.push((mark, format!("{f} {outcome}: {}", points.len())));
            all += points.len();
            let points = thinned(points, width, top);
            content.extend(points.into_iter().map(|point| Item::Mark(mark, point)));
        }
    }
    let mut note = match content.len() {
        drawn if drawn == all => {
            "A mark for each operation, above the moment it was invoked.".to_owned()
        }
        drawn => format!(
            "{all} operations in {drawn} marks: overlapping marks of the same kind are merged."
        ),
    };
    if unanswered > 0 {
        let open = counted(unanswered, "operation");
        note += &format!(" Not shown: {open} still open when the run ended.");
    }
    let frame = Frame {
        across: Across::Time(info),
        title: "How long clients waited for a reply",
        note,
        unit: "latency",
        ticks: axis,
        legend,
        content,
    };
    frame.draw("latency.svg")
}

const OUTCOMES: [&str; 3] = ["ok", "fail", "info"];

/// The plot symbols: one row per kind of operation, one column per outcome. Rows are reused if there are more kinds.
const MARKS: [[Mark; 3]; 4] = [
    [
        Mark { shape: MarkShape::Dot, colour: colour::BLUE },
        Mark { shape: MarkShape::Cross, colour: colour::VERMILION },
        Mark { shape: MarkShape::Triangle, colour: colour::PURPLE },
    ],
    [
        Mark { shape: MarkShape::Ring, colour: colour::GREEN },
        Mark { shape: MarkShape::Plus, colour: colour::VERMILION },
        Mark { shape: MarkShape::Diamond, colour: colour::PURPLE },
    ],
    [
        Mark { shape: MarkShape::Square, colour: colour::INK },
        Mark { shape: MarkShape::Star, colour: colour::VERMILION },
        Mark { shape: MarkShape::Box, colour: colour::PURPLE },
    ],
    [
        Mark { shape: MarkShape::Box, colour: colour::INK },
        Mark { shape: MarkShape::Dash, colour: colour::VERMILION },
        Mark { shape: MarkShape::Square, colour: colour::PURPLE },
    ],
];

/// Whether any operation had a measurable latency. In a simulation without latency, every reply is instant.
pub fn any_wait(operations: &[ShownOperation]) -> bool {
    let mut latencies = operations.iter().filter_map(ShownOperation::latency);
    latencies.any(|latency| latency.as_secs_f64() * 1000.0 > SHORTEST)
}

/// A latency's position on the logarithmic axis, in powers of ten above [`SHORTEST`].
pub fn height(millis: f64) -> f64 {
    libm::log10(millis.max(SHORTEST) / SHORTEST)
}

/// The ticks of the latency axis, one at each power of ten. `highest` is the [`height`] of the largest latency.
/// For example, if that latency is 30 ms, the axis ends at 100 ms. The axis always ends between 1 ms and 100 s.
pub fn axis(highest: f64) -> Vec<Tick> {
    let labels = ["≤ 0.01 ms", "0.1 ms", "1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s"];
    let count = (highest.floor() as usize + 2).clamp(3, labels.len());
    let ticks = labels.into_iter().enumerate().take(count);
    ticks.map(|(index, label)| Tick { at: index as f64, label: label.into() }).collect()
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;
    use world::workload::WorkloadKind;

    use super::*;

    #[test]
    fn each_operation_and_outcome_has_a_distinct_mark() {
        let marks = MARKS.as_flattened();
        for (index, mark) in marks.iter().enumerate() {
            assert!(!marks[..index].contains(mark), "{mark:?} has two meanings");
        }
        for workload in WorkloadKind::value_variants() {
            assert!(workload.operations().len() <= MARKS.len(), "{}", workload.name());
        }
    }
}
