//! Explains why a simulation has stalled or halted. Each explanation suggests only the causes that fit the figures.

use std::sync::atomic::Ordering;

use world::error::Runaway;
use world::text::size;

use super::stall::PATIENCE;
use crate::cluster::vitals::{Halt, MemoryUse, Vitals};

/// What a stalled simulation is doing.
pub(super) enum Stall {
    /// It waits for a `common::Mutex`, at this file and line.
    Lock(String),
    Asleep,
    /// One poll of a task doesn't end.
    Computing,
    /// Tasks are polled again and again, so virtual time can't advance.
    AlwaysReady,
    /// Virtual time advances, but too slowly to reach the next event.
    SlowTimers,
    /// The system doesn't say whether the thread is asleep or computing.
    Unknown,
}

/// Only the tasks from `tokio::spawn` belong to no known node.
const UNKNOWN_NODE: &str = "a task from tokio::spawn";

const MISSING_AWAIT: &str =
    "Look for a loop that never waits, for example because a sleep is missing its .await.";

pub(super) fn of_stall(stall: Stall, node: Option<&str>) -> Runaway {
    let who = node.unwrap_or(UNKNOWN_NODE);
    let seconds = PATIENCE.as_secs();
    let what = match &stall {
        Stall::Lock(line) => format!("{who} is stuck on a locked mutex at {line}"),
        _ => format!("hardly anything happened for {seconds} s: {who} is blocking the thread"),
    };
    let details = match stall {
        Stall::Lock(_) => {
            "The mutex is probably locked twice. Drop the first guard before this line, or pass that guard \
             to this function. A guard in the head of a `match`, `if let` or `for` lives until the end of the block."
        }
        Stall::Asleep => {
            "The simulation's thread is asleep. Look for a blocking call such as std::thread::sleep \
             (use tokio::time::sleep), a channel from std, or a std::sync::Mutex that is locked twice."
        }
        // The polls of such a task aren't counted, so we can't tell one endless poll from many.
        Stall::Computing if node.is_none() => &format!(
            "{MISSING_AWAIT} It may also await only what is ready at once, such as yield_now."
        ),
        Stall::Computing => &format!("It is computing without a pause. {MISSING_AWAIT}"),
        Stall::AlwaysReady => {
            "A task is always ready to run, so virtual time can't advance. Look for a loop that awaits only \
             what is ready at once: a deadline in the past, a closed channel, or yield_now."
        }
        Stall::SlowTimers => {
            "Timers still fire, but their tasks take so long that virtual time hardly advances. Look for \
             periodic work that keeps growing, or for more and more periodic tasks."
        }
        Stall::Unknown => {
            "Look for an infinite loop, or a blocking call such as std::thread::sleep (use tokio::time::sleep)."
        }
    };
    Runaway::new(node, what, details.to_owned())
}

pub(super) fn of_halt(halt: Halt, node: Option<&str>, vitals: &Vitals) -> Runaway {
    match halt {
        Halt::Spawns(line) => {
            let who = node.unwrap_or(UNKNOWN_NODE);
            let what =
                format!("{who} spawned more than {} tasks without waiting", vitals.max_spawns());
            let details = format!("The last task was spawned at {line}. {MISSING_AWAIT}");
            Runaway::new(node, what, details)
        }
        Halt::Memory(used) => of_memory(used, node, vitals),
    }
}

fn of_memory(used: MemoryUse, node: Option<&str>, vitals: &Vitals) -> Runaway {
    /// If there is a task for every so many bytes, the tasks are a large part of the memory.
    const BYTES_PER_TASK: u64 = 10_000;
    /// In bytes per simulated second.
    const HEAVY_TRAFFIC: u64 = 100_000;
    let MemoryUse { bytes, in_this_step, alive_tasks } = used;
    let sent = vitals.recent_bytes.get();

    let mut what = format!("the nodes need more than {} of memory", size(vitals.max_memory()));
    // If memory grows slowly, the node that crosses the limit needn't be the one that leaks.
    let is_gradual = in_this_step < bytes / 2;
    if let Some(node) = node.filter(|_| !is_gradual) {
        what += &format!(", and {node} is asking for more");
    }
    let mut details = if vitals.is_in_set_up.load(Ordering::Relaxed) {
        let buffers = "Look for a large buffer that a node creates when it starts, as with_capacity or a channel does.";
        if is_gradual { buffers.to_owned() } else { format!("{buffers} {MISSING_AWAIT}") }
    } else if !is_gradual {
        format!(
            "One task asked for {} without waiting. {MISSING_AWAIT} Otherwise, look for a collection that \
             keeps doubling.",
            size(in_this_step)
        )
    } else if alive_tasks >= bytes / BYTES_PER_TASK {
        let causes = if sent >= HEAVY_TRAFFIC {
            "Does a node forward values that it has already seen, or start more and more retries?"
        } else {
            "Look for a loop or a timer that keeps spawning tasks which don't end."
        };
        format!("{alive_tasks} tasks are alive. {causes}")
    } else if sent >= bytes / 4 {
        format!(
            "The messages of the last simulated second have {}. Look for a list that collects duplicates, \
             and is sent whole.",
            size(sent)
        )
    } else {
        format!(
            "The memory grew over time (live tasks: {alive_tasks}). Look for a collection or a channel that \
             only grows, such as a list that collects duplicates. Reserved capacity counts too."
        )
    };
    if let Some(node) = node.filter(|_| is_gradual) {
        details += &format!(" {node} was running, but any node may hold the memory.");
    }
    Runaway::new(node, what, details)
}

/// Explains that nodes in separate processes exceed the `limit` on memory. `node` is the largest, with so many `bytes`.
pub(super) fn of_large_process(node: &str, bytes: u64, limit: u64) -> Runaway {
    let what = format!("the nodes need more than {} of memory", size(limit));
    let details = format!(
        "The largest is {node}, whose process has {}. Look for a loop that allocates or spawns tasks without \
         end, or for a collection that only grows.",
        size(bytes)
    );
    Runaway::new(Some(node), what, details)
}
