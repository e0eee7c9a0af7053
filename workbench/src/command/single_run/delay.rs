//! Adjusts a run's verdict if a busy machine delayed the workbench. With real processes, such a delay can distort the
//! results. The rules are in `process_pool::spoiled`.

use runner::cluster::watchdog::Delay;
use world::checker::Verdict;
use world::error::Error;

use crate::process_pool::spoiled::{describe, may_explain, withdrawn_verdict};
use crate::run::FinishedRun;

/// Adds a warning to the run's verdict if the delay may have affected the results.
///
/// Fails if the delay could be the only cause of the verdict.
pub fn account_for(
    delay: Delay,
    busy_waiting: Option<&str>,
    run: &mut FinishedRun,
) -> Result<(), Error> {
    let Some(results) = &run.results else { return Ok(()) };
    if may_explain(delay, results) {
        return Err(withdrawn_verdict(delay, busy_waiting));
    }
    if results.verdict != Verdict::Valid || !results.targets.is_empty() {
        let (delayed, cause) = describe(delay, busy_waiting);
        run.info.caveats.push(format!("The {delayed}. {cause}"));
    }
    Ok(())
}
