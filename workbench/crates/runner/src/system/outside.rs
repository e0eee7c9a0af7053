//! Lets a task run code outside the simulation's runtime. This is needed for nodes that have their own runtime. Tokio
//! forbids running one runtime inside another, so such a node can run only while the simulation's runtime is stopped.

use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Poll, Waker};

use tokio::runtime::Runtime;
use tokio::sync::oneshot;

type Job = Box<dyn FnOnce()>;

thread_local! {
    static JOBS: RefCell<Vec<Job>> = const { RefCell::new(vec![]) };
    /// Wakes the future of [`block_on`].
    static WAKER: RefCell<Option<Waker>> = const { RefCell::new(None) };
}

/// Like [`Runtime::block_on`], but also runs the jobs that tasks pass to [`outside_runtime`]. Each job runs outside the
/// runtime, before `future` is polled again, and before virtual time advances.
pub(crate) fn block_on(runtime: &Runtime, mut future: Pin<&mut dyn Future<Output = ()>>) {
    loop {
        let mut has_waker = false;
        let jobs = runtime.block_on(poll_fn(|context| {
            if !std::mem::replace(&mut has_waker, true) {
                WAKER.set(Some(context.waker().clone()));
            }
            match JOBS.with_borrow(Vec::is_empty) {
                true => future.as_mut().poll(context).map(|()| None),
                false => Poll::Ready(Some(JOBS.take())),
            }
        }));
        let Some(jobs) = jobs else { return };
        jobs.into_iter().for_each(|job| job());
    }
}

/// Calls `job` on this thread, outside the runtime. The runtime must be driven by [`block_on`].
pub(crate) fn outside_runtime<T: 'static>(
    job: impl FnOnce() -> T + 'static,
) -> oneshot::Receiver<T> {
    let (sender, result) = oneshot::channel();
    JOBS.with_borrow_mut(|jobs| jobs.push(Box::new(move || drop(sender.send(job())))));
    WAKER.with_borrow(|waker| waker.as_ref().map(Waker::wake_by_ref));
    result
}
