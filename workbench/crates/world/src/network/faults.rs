//! Faults that affect one message, such as "the third message from n0 to n1 is lost".

use std::collections::BTreeMap;
use std::time::Duration;

use crate::compact::CollectCompact;
use crate::endpoint::Endpoint;

/// Identifies a message by its position on its link. Neither the sender nor the receiver is a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessagePlace {
    /// The sender.
    pub src: Endpoint,
    /// The receiver.
    pub dest: Endpoint,
    /// The message's position among all messages from `src` to `dest`, counted from 1.
    pub nth: u64,
}

/// The faults of one message. They apply in addition to the network's usual latency, loss and duplication.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct MessageFault {
    /// The message is dropped.
    pub is_lost: bool,
    /// The message is delivered twice.
    pub is_duplicated: bool,
    /// Overrides the network's latency for this message.
    pub latency: Option<Duration>,
    /// The latency of the second copy, if the message is duplicated. The default is `latency`.
    pub duplicate_latency: Option<Duration>,
}

/// The faults of individual messages.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct MessageFaults {
    messages: BTreeMap<MessagePlace, MessageFault>,
}

impl MessageFaults {
    /// Whether no message has a fault.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    /// Sets a message's fault, and returns its previous fault.
    pub(crate) fn insert(
        &mut self,
        place: MessagePlace,
        fault: MessageFault,
    ) -> Option<MessageFault> {
        self.messages.insert(place, fault)
    }

    /// Removes and returns the message's fault, or a harmless default if it has none.
    pub(super) fn take(&mut self, place: MessagePlace) -> MessageFault {
        self.messages.remove(&place).unwrap_or_default()
    }

    /// Records the fault if the message is lost or duplicated.
    pub(super) fn add(&mut self, place: MessagePlace, fault: MessageFault) {
        if fault.is_lost || fault.is_duplicated {
            self.messages.insert(place, fault);
        }
    }

    /// Replaces all latency overrides with `latencies`. A lost message never arrives, so it gets no latency.
    pub fn set_latencies(&mut self, latencies: impl Iterator<Item = (MessagePlace, Duration)>) {
        self.messages.values_mut().for_each(|fault| fault.latency = None);
        self.messages.retain(|_, fault| *fault != MessageFault::default());
        for (place, latency) in latencies {
            let fault = self.messages.entry(place).or_default();
            fault.latency = (!fault.is_lost).then_some(latency);
        }
    }

    /// The messages that have a fault, and the fault of each.
    pub fn iter(&self) -> impl Iterator<Item = (MessagePlace, MessageFault)> {
        self.messages.iter().map(|(place, fault)| (*place, *fault))
    }

    /// The messages that have a fault.
    pub fn places(&self) -> impl Iterator<Item = MessagePlace> {
        self.messages.keys().copied()
    }
}

impl FromIterator<(MessagePlace, MessageFault)> for MessageFaults {
    fn from_iter<I: IntoIterator<Item = (MessagePlace, MessageFault)>>(faults: I) -> MessageFaults {
        MessageFaults { messages: faults.into_iter().collect_compact() }
    }
}
