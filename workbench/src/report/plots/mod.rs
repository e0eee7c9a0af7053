//! The plots of a run or a sweep, as SVG. The same run always produces the same bytes.
//!
//! The plots are drawn with the `plotters` crate. Its SVG backend only positions text, and leaves the rendering to the
//! viewer. The layout never measures text, so no fonts need to be installed.

mod frame;
pub(super) mod histogram;
mod latency;
mod load;
mod marks;
mod messages;
mod propagation;
mod quantiles;

use std::io;

pub(crate) use latency::any_wait;
use world::error::Error;
use world::record::load::Load;
use world::record::queues::Queues;

use super::operations::ShownOperation;
use super::traffic::Traffic;
use crate::output::run_info::RunInfo;
use crate::run::FinishedRun;

/// A plot, and the name of its file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plot {
    /// The name of the plot's file in the folder of the run or sweep.
    pub file: &'static str,
    /// The plot's description, for screen readers.
    pub label: &'static str,
    /// The picture.
    pub svg: String,
}

/// Draws a run's plots, omitting empty ones. Only runs with broadcast values get the propagation plot.
///
/// Fails only if plotters does, which should not happen.
pub fn plots(
    info: &RunInfo,
    operations: &[ShownOperation],
    traffic: &Traffic,
) -> io::Result<Vec<Plot>> {
    // The plots share a time axis, which includes the messages after the last operation.
    let info = &RunInfo { end: traffic.end, ..info.clone() };
    let mut plots = vec![];
    if traffic.propagation.values() > 0 {
        plots.push(propagation::plot(info, &traffic.propagation)?);
    }
    if any_wait(operations) {
        plots.push(latency::plot(info, operations)?);
        plots.push(quantiles::plot(info, operations)?);
    }
    if traffic.sent.total > 0 {
        plots.push(messages::plot(info, traffic)?);
    }
    Ok(plots)
}

/// Draws the plots of the nodes' queues and their work. There are none if the nodes' capacity was unlimited.
///
/// Fails if the journal cannot be read.
pub fn load_plots(run: &FinishedRun) -> Result<Vec<Plot>, Error> {
    let Some(&Queues { capacity, healed, .. }) = run.history.measured::<Queues>() else {
        return Ok(vec![]);
    };
    run.journal.read(|journal| {
        let load = Load::read(&run.info.nodes, journal)?;
        load::plots(&run.info, capacity, healed, load).map(Vec::from)
    })
}
