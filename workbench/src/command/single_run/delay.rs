//! With real processes, a busy machine can delay the workbench itself and distort a run's results. This module then
//! adjusts the verdict, using the rules in `process_pool::spoiled`.

use runner::cluster::watchdog::Delay;
use world::checker::Verdict;
use world::error::Error;

use crate::output::run_info::RunOutcome;
use crate::process_pool::spoiled::{describe, may_explain, withdrawn_verdict};
use crate::run::FinishedRun;

/// Adds a caveat (a warning that is shown with the verdict) to the run if `delay` may have affected its results.
///
/// If the run is invalid and the delay could be the only cause, removes the verdict and returns an error instead.
pub fn account_for(delay: Delay, run: &mut FinishedRun) -> Result<(), Error> {
    let Some(results) = &run.results else { return Ok(()) };
    if may_explain(delay, results) {
        let error = withdrawn_verdict(delay);
        (run.results, run.info.outcome) = (None, RunOutcome::NoVerdict(error.to_string()));
        return Err(error);
    }
    if results.verdict != Verdict::Valid || !results.targets.is_empty() {
        let (delayed, cause) = describe(delay);
        run.info.caveats.push(format!("The {delayed}. {cause}"));
    }
    Ok(())
}
