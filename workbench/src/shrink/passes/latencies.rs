//! Shrinks latencies: from a random latency for every message to the few slow messages that matter.

use std::time::Duration;

use world::network::delays::Delay;
use world::network::faults::{MessageFault, MessagePlace};

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::minimize::{minimize, thin_out};
use crate::shrink::search::{Over, Search};

/// The latency of a slow message. It is long enough for other operations to run while the message is in flight.
const SLOW: Duration = Duration::from_millis(100);

impl Case {
    /// Removes all latency, except the explicit latencies that the scenario gives to single messages.
    pub(crate) fn without_latency(&self) -> Case {
        let mut case = self.clone();
        case.options.network.latency = Duration::ZERO;
        (case.options.network.latency_dist, case.options.network.latency_until) = (None, None);
        case
    }

    /// Replaces the scenario's explicit latencies with `delays`.
    pub(crate) fn with_delays(&self, delays: &[Delay]) -> Case {
        let mut case = self.clone();
        case.scenario
            .message_faults
            .set_latencies(delays.iter().map(|delay| (delay.place, delay.latency)));
        case
    }

    fn with_latency_of(&self, place: MessagePlace, latency: Duration) -> Case {
        let faults = self.scenario.message_faults.iter();
        self.with_faults(faults.map(|(other, fault)| match other == place {
            true => (place, MessageFault { latency: Some(latency), ..fault }),
            false => (other, fault),
        }))
    }
}

impl<J: Judge> Search<J> {
    /// Tries to give a [chaotic](Case::is_chaotic) run a constant latency, which makes its timing less fragile.
    ///
    /// Outages make shrinking slow. If the failure is that too few requests succeeded, we first try without outages.
    pub fn make_latency_constant(&mut self) -> Result<(), Over> {
        if !self.best.is_chaotic() {
            return Ok(());
        }
        let mut constant = self.best.with_operations_at_nodes();
        (constant.options.network.latency_dist, constant.options.network.latency_until) =
            (None, None);
        let calm =
            self.failure.is_statistical().then(|| constant.with(&constant.operations(), &[]));
        self.keep_first_that_fails(calm.into_iter().chain([constant]))
    }

    /// Tries to replace random latencies with explicit latencies for as few messages as possible.
    ///
    /// The last resort is to give every message an explicit latency. Such a run is hard to shrink, because removing one
    /// operation changes the timing of the other operations.
    pub fn name_latencies(&mut self) -> Result<(), Over> {
        const ONE_IN: [usize; 4] = [101, 31, 11, 5];
        const TRIES: usize = 5;
        if !self.best.options.network.conditions().draws_latencies() {
            return Ok(());
        }
        let (case, sampled) = (self.best.without_latency(), self.delays.clone());
        let longest = sampled.iter().map(|delay| delay.latency).max().unwrap_or_default();
        let longest =
            if self.failure.is_independent_of_latency() { longest.max(SLOW / 2) } else { longest };
        let samples =
            ONE_IN.into_iter().flat_map(|step| (0..TRIES).map(move |first| (first, step)));
        let few = samples.map(|(first, step)| {
            let sample = sampled.iter().skip(first).step_by(step);
            sample.map(|delay| Delay { latency: longest, ..*delay }).collect()
        });
        let all: Vec<Vec<Delay>> =
            [vec![]].into_iter().chain(few).chain([sampled.clone()]).collect();
        self.keep_first_that_fails(all.iter().map(|delays| case.with_delays(delays)))
    }

    /// The explicit latencies of the smallest failing run so far. Empty if that run still uses random latencies.
    ///
    /// A random latency can't be reused in another run. It belongs to the nth message on a link, and the other run may
    /// send a different message at that position.
    pub fn named_delays(&self) -> Vec<Delay> {
        if self.best.options.network.conditions().draws_latencies() {
            vec![]
        } else {
            self.delays.clone()
        }
    }

    /// Runs `case` with the same slow messages as the best run, and keeps the case if it fails.
    ///
    /// The two runs may send different messages, so we have to guess which ones to delay. First we match messages by
    /// link and send time. For a small run, we then try other messages that were sent at that instant, and finally
    /// match messages by their position on the link.
    pub fn keep_if_fails_as_slow(&mut self, case: Case) -> Result<bool, Over> {
        const FEW: usize = 12;
        let mut delays = self.named_delays();
        if delays.is_empty() || case == self.best {
            return self.keep_if_fails(case);
        }
        let is_small = self.best.operations().len() <= FEW;
        while !self.keep_if_fails_with(&case, &delays)? {
            if !is_small || delays.iter().all(|delay| delay.departure.rank == 0) {
                return Ok(is_small && self.keep_if_fails(case)?);
            }
            for Delay { departure, .. } in &mut delays {
                departure.rank = departure.rank.saturating_sub(1);
            }
        }
        Ok(true)
    }

    pub fn keep_if_fails_with(&mut self, case: &Case, delays: &[Delay]) -> Result<bool, Over> {
        Ok(self.attempt(case.with_delays(&[]), delays)? == Some(self.failure))
    }

    /// Removes message delays. Thins out a long list first, because `minimize` would spend the whole budget on it.
    pub fn drop_delays(&mut self) -> Result<(), Over> {
        const MANY: usize = 32;
        let case = self.best.clone();
        if self.named_delays().len() > MANY && !self.keep_if_fails_with(&case, &[])? {
            thin_out(self.named_delays(), |left| self.keep_if_fails_with(&case, left))?;
        }
        if self.named_delays().len() <= MANY {
            minimize(self.named_delays(), |left| self.keep_if_fails_with(&case, left))?;
        }
        Ok(())
    }

    /// Tries to replace each slow message's latency with a round number.
    pub fn round_latencies(&mut self) -> Result<(), Over> {
        for Delay { place, latency, .. } in self.named_delays() {
            let case = self.best.clone();
            let near = [100, 10].map(|unit| (latency.as_millis() as u64).next_multiple_of(unit));
            let round = [SLOW, SLOW / 10].into_iter().chain(near.map(Duration::from_millis));
            let may_slow_down = self.failure.is_independent_of_latency();
            let round = round.filter(|round| may_slow_down || *round <= latency);
            self.keep_first_that_fails(round.map(|latency| case.with_latency_of(place, latency)))?;
        }
        Ok(())
    }
}
