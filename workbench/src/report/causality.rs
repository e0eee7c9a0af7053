//! The happens-before relation of a run: which events can have led to a violation.
//!
//! An event can influence a later event only at the same node, or through a chain of messages. So each node has a
//! *horizon*: the last moment at which it could still influence the violation. The events up to the horizons form the
//! violation's *causal past*. One backward pass through the messages finds the horizons, whatever the protocol:
//!
//! ```text
//! n0  ──●───────────────x   the violation, at 5 s, which is n0's horizon
//!        ╲           ╱
//! n1  ────●─────────●───●   n1's horizon is 4 s: its later message can't affect n0
//!                        ╲
//! n2  ────────────────────● n2 has no horizon, so nothing that it does matters
//! ```

use world::compact::IndexMap;
use world::endpoint::Endpoint;
use world::record::message::Message;
use world::time::Time;

use super::violation::Symptom;

pub(crate) struct CausalPast {
    horizons: IndexMap<Endpoint, Time>,
}

impl CausalPast {
    /// The causal past of `symptoms`. `messages` must be in sending order.
    pub fn of(messages: &[&Message], symptoms: &[Symptom]) -> CausalPast {
        let mut past = CausalPast { horizons: IndexMap::default() };
        symptoms.iter().for_each(|symptom| past.extend(Endpoint::Node(symptom.node), symptom.at));
        for message in messages.iter().rev() {
            if message.delivered().is_some_and(|arrival| past.contains(message.dest, arrival)) {
                past.extend(message.src, message.sent);
            }
        }
        past
    }

    fn extend(&mut self, endpoint: Endpoint, time: Time) {
        let horizon = self.horizons.entry(endpoint).or_insert(time);
        *horizon = time.max(*horizon);
    }

    /// Whether an event at `endpoint` and `time` is in the violation's causal past.
    pub fn contains(&self, endpoint: Endpoint, time: Time) -> bool {
        self.horizons.get(&endpoint).is_some_and(|horizon| time <= *horizon)
    }

    /// Whether a message can help to explain the violation. That includes a message that arrived too late or never,
    /// because its absence may be the cause.
    pub fn involves(&self, message: &Message) -> bool {
        self.contains(message.src, message.sent) || self.contains(message.dest, message.sent)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;
    use world::record::journal::Fate;

    use super::*;

    #[test]
    fn influence_follows_chains_of_messages_that_arrive_in_time() {
        let message = |src, dest, sent, arrival| Message {
            id: 0,
            src: Endpoint::Node(src),
            dest: Endpoint::Node(dest),
            sent: Time::from_millis(sent),
            fate: Fate::Delivered { at: Time::from_millis(arrival) },
            duplicate: false,
            queued: None,
            body: RawValue::NULL.to_owned(),
        };
        let messages =
            [message(2, 1, 1, 2), message(3, 1, 2, 4), message(1, 0, 3, 4), message(2, 3, 4, 5)];
        let symptom = Symptom { node: 0, invoked: None, at: Time::from_millis(5), operation: None };
        let past = CausalPast::of(&messages.each_ref(), &[symptom]);
        let at_start = [0, 1, 2, 3].map(|node| past.contains(Endpoint::Node(node), Time::ZERO));
        assert_eq!(at_start, [true, true, true, false]);
        assert_eq!(
            messages.each_ref().map(|message| past.involves(message)),
            [true, true, true, false]
        );
    }
}
