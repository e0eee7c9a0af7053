//! Tells a simulator what a node is doing, so that it can explain a run that hangs or grows without end. A real process
//! has no monitor, so nothing is reported there.

use std::cell::Cell;
use std::panic::Location;

/// Something that a node does. A location is a line of the server's code.
#[derive(Debug, Clone, Copy)]
pub enum MonitorEvent {
    /// It spawns a background task.
    Spawn(&'static Location<'static>),
    /// It starts to wait for a mutex that is already locked.
    WaitForLock(&'static Location<'static>),
    /// That wait has ended.
    Locked,
    /// It drops a reply, because no RPC is waiting for it any more.
    LateReply,
}

type Monitor = Box<dyn Fn(MonitorEvent)>;

thread_local! {
    static MONITOR: Cell<Option<Monitor>> = const { Cell::new(None) };
}

/// Passes the events of all nodes on this thread to `monitor`.
pub fn set_monitor(monitor: impl Fn(MonitorEvent) + 'static) {
    MONITOR.set(Some(Box::new(monitor)));
}

pub(crate) fn report(event: MonitorEvent) {
    // The monitor is taken out while it runs, so its own locks aren't reported to it.
    if let Ok(Some(monitor)) = MONITOR.try_with(Cell::take) {
        monitor(event);
        MONITOR.set(Some(monitor));
    }
}
