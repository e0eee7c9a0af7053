//! Shrinking latencies: from a network that draws one for every message to the few slow messages that matter.

use std::time::Duration;

use super::case::Case;
use super::minimize::minimize;
use super::search::{Over, Search};
use crate::network::delays::Delay;
use crate::network::faults::{MessageFault, MessagePlace};

/// Round latencies, the most readable first. Few nodes give up on a message within the first two.
const ROUND: [Duration; 4] = [
    Duration::from_millis(100),
    Duration::from_millis(10),
    Duration::from_millis(500),
    Duration::from_secs(1),
];

impl Case {
    /// The same where messages take no time, except for those that the scenario names.
    pub(super) fn without_latency(&self) -> Case {
        let mut case = self.clone();
        case.options.latency = Duration::ZERO;
        (case.options.latency_dist, case.options.latency_until) = (None, None);
        case
    }

    /// The same where the scenario names those latencies, and no others.
    pub(super) fn with_delays(&self, delays: &[Delay]) -> Case {
        let mut case = self.clone();
        case.scenario.faults.set_latencies(delays.iter().map(|delay| (delay.place, delay.latency)));
        case
    }

    fn with_latency_of(&self, place: MessagePlace, latency: Duration) -> Case {
        let faults = self.scenario.faults.iter();
        self.with_faults(faults.map(|(other, fault)| match other == place {
            true => (place, MessageFault { latency: Some(latency), ..fault }),
            false => (other, fault),
        }))
    }
}

impl<G: FnMut(&Case, usize) -> bool> Search<'_, G> {
    /// Replaces drawn latencies by named ones: by none, by a few, or else by all that were drawn. With all of them,
    /// every operation has a part in when the others happen, and little can be left out.
    pub(super) fn name_latencies(&mut self) -> Result<(), Over> {
        const ONE_IN: [usize; 4] = [101, 31, 11, 5];
        const TRIES: usize = 5;
        if !self.best.options.conditions().draws_latencies() {
            return Ok(());
        }
        let (case, drawn) = (self.best.without_latency(), self.delays.clone());
        let longest = drawn.iter().map(|delay| delay.latency).max().unwrap_or_default();
        let samples =
            ONE_IN.into_iter().flat_map(|step| (0..TRIES).map(move |first| (first, step)));
        let few = samples.map(|(first, step)| {
            let sample = drawn.iter().skip(first).step_by(step);
            sample.map(|delay| Delay { latency: longest.max(ROUND[0] / 2), ..*delay }).collect()
        });
        let all: Vec<Vec<Delay>> = [vec![]].into_iter().chain(few).chain([drawn.clone()]).collect();
        self.keep_first_that_fails(all.iter().map(|delays| case.with_delays(delays)))
    }

    /// The latencies that the scenario names. None while others are drawn, which go by place in any case.
    pub(super) fn named_delays(&self) -> Vec<Delay> {
        if self.best.options.conditions().draws_latencies() { vec![] } else { self.delays.clone() }
    }

    /// Leaves out as many latencies as it can.
    pub(super) fn drop_delays(&mut self) -> Result<(), Over> {
        let case = self.best.clone();
        minimize(self.named_delays(), |left| self.keep_if_fails_with(case.clone(), left))?;
        Ok(())
    }

    /// Tries a round latency for each slow message.
    pub(super) fn round_latencies(&mut self) -> Result<(), Over> {
        for Delay { place, latency, .. } in self.named_delays() {
            let case = self.best.clone();
            let near = [100, 10].map(|unit| (latency.as_millis() as u64).next_multiple_of(unit));
            let round = ROUND.into_iter().chain(near.map(Duration::from_millis));
            self.keep_first_that_fails(round.map(|latency| case.with_latency_of(place, latency)))?;
        }
        Ok(())
    }
}
