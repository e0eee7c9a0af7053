//! A mutex without poisoning. `parking_lot` has such a mutex too, but we don't want the stages to depend on that crate.

use std::panic::Location;
use std::sync::{MutexGuard, PoisonError, TryLockError};

use crate::runtime::monitor::{MonitorEvent, report};
use crate::view::check_effect;

/// The standard library's mutex, except that [`lock`](Mutex::lock) returns the guard instead of a `Result`.
///
/// If a handler panics while it holds the lock, the value stays usable. The standard mutex would be poisoned instead,
/// and every later `lock` would fail. The node would keep running, but could no longer serve requests.
///
/// Never hold the lock across an `.await`. Another handler that wanted the lock would block the node's only thread, so
/// the first handler could never continue and release it. A handler's future must be `Send`, and the guard isn't, so
/// the compiler rejects this mistake:
///
/// ```compile_fail
/// # use common::{Handler, Mutex, Node, Result};
/// # use serde_json::Value;
/// # use std::time::Duration;
/// # struct Server { node: Node, count: Mutex<u64> }
/// # impl Handler for Server {
/// #     type Request = Value;
/// #     type Response = Value;
/// #     fn init(node: Node) -> Self { Server { node, count: Mutex::new(0) } }
/// async fn handle(&self, request: Value) -> Result<Value> {
///     let mut count = self.count.lock();
///     let reply = self.node.rpc("n2", &request, Duration::from_secs(1)).await?;
///     *count += 1; // error: `MutexGuard` cannot be sent between threads safely
///     Ok(reply)
/// }
/// # }
/// ```
///
/// Instead, lock after the `.await`:
///
/// ```
/// # use common::{Handler, Mutex, Node, Result};
/// # use serde_json::Value;
/// # use std::time::Duration;
/// # struct Server { node: Node, count: Mutex<u64> }
/// # impl Handler for Server {
/// #     type Request = Value;
/// #     type Response = Value;
/// #     fn init(node: Node) -> Self { Server { node, count: Mutex::new(0) } }
/// async fn handle(&self, request: Value) -> Result<Value> {
///     let reply = self.node.rpc("n2", &request, Duration::from_secs(1)).await?;
///     *self.count.lock() += 1;
///     Ok(reply)
/// }
/// # }
/// ```
#[derive(Debug, Default)]
pub struct Mutex<T>(std::sync::Mutex<T>);

impl<T> Mutex<T> {
    /// A mutex around `value`.
    pub const fn new(value: T) -> Mutex<T> {
        Mutex(std::sync::Mutex::new(value))
    }

    /// Blocks until the mutex is free, and locks it until the guard is dropped. Never fails.
    ///
    /// A thread that already holds the guard must not lock again: it would deadlock. A simulation then names the
    /// line of the second call.
    #[track_caller]
    pub fn lock(&self) -> MutexGuard<'_, T> {
        match self.0.try_lock() {
            Ok(guard) => guard,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => self.wait_for_lock(Location::caller()),
        }
    }

    #[cold]
    fn wait_for_lock(&self, caller: &'static Location) -> MutexGuard<'_, T> {
        check_effect("lock a mutex twice");
        report(MonitorEvent::WaitForLock(caller));
        let guard = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        report(MonitorEvent::Locked);
        guard
    }
}
