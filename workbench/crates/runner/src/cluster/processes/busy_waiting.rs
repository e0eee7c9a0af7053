//! Detects a node that *busy-waits*: it polls for input in a loop, instead of sleeping until there is some.
//!
//! Such a node is running or ready to run in nearly every sample. So is a correct node under heavy load or on a busy
//! machine, but that node uses little processor time per message.

use std::time::Duration;

use world::names::NodeNames;
use world::text::listed;

const MIN_SAMPLES: u32 = 4;
const MIN_TIME_PER_MESSAGE: Duration = Duration::from_micros(200);

/// What a node has done since the start of the main phase.
#[derive(Debug, Clone, Default)]
pub struct NodeLoad {
    /// The messages to and from the node.
    pub messages: u64,
    samples: u32,
    runnable_samples: u32,
    ran: Duration,
}

impl NodeLoad {
    /// `ran` is the node's processor time since the previous sample.
    pub fn add_sample(&mut self, is_runnable: bool, ran: Duration) {
        self.samples += 1;
        self.runnable_samples += u32::from(is_runnable);
        self.ran += ran;
    }

    fn is_busy_waiting(&self) -> bool {
        self.samples >= MIN_SAMPLES
            && 10 * self.runnable_samples >= 9 * self.samples
            && self.ran > MIN_TIME_PER_MESSAGE.mul_f64(self.messages as f64)
    }
}

/// A paragraph about the nodes that seem to busy-wait, if there are any.
pub fn describe(loads: &[NodeLoad], names: &NodeNames) -> Option<String> {
    let busy: Vec<usize> = (0..loads.len()).filter(|&node| loads[node].is_busy_waiting()).collect();
    let first = *busy.first()?;
    let all = listed(busy.iter().map(|&node| &names[node]));
    let seem = if busy.len() == 1 { "seems" } else { "seem" };
    Some(format!(
        "{all} {seem} to busy-wait: {} hardly ever slept, and used {:.1} s of processor time for {} messages. \
         That takes processors from the other nodes. Look for a loop that polls without blocking or sleeping, \
         or else for a slow handler.",
        &names[first],
        loads[first].ran.as_secs_f64(),
        loads[first].messages
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(runnable_samples: u32, millis: u64, messages: u64) -> NodeLoad {
        NodeLoad { messages, samples: 10, runnable_samples, ran: Duration::from_millis(millis) }
    }

    #[test]
    fn a_polling_node_is_named_but_a_loaded_starved_or_slow_node_is_not() {
        let loaded = load(10, 5000, 100_000);
        let starved = load(10, 20, 100);
        let slow = load(5, 2500, 100);
        let polling = load(10, 5000, 100);
        let note = describe(&[loaded, starved, slow, polling], &NodeNames::numbered(4)).unwrap();
        assert!(note.starts_with("n3 seems to busy-wait"), "{note}");
        assert!(note.contains("5.0 s of processor time for 100 messages"), "{note}");
    }
}
