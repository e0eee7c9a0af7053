//! Operations on threads that the standard library doesn't offer.

use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::panic::resume_unwind;
use std::{ptr, thread};

/// Calls `work` on a thread whose `eprintln!` reaches the C library, even in a test.
///
/// The test harness captures the output of a test's thread, and of each thread that it spawns. So we start a thread
/// that the standard library doesn't know about, and spawn from there.
pub fn without_capture<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    extern "C" fn start(task: *mut c_void) -> *mut c_void {
        // SAFETY: This is the pointer to `task` below, which nothing else uses until this thread has ended.
        unsafe { (*task.cast::<&mut dyn FnMut()>())() };
        ptr::null_mut()
    }

    let mut work = Some(work);
    let mut result = None;
    let mut task: &mut dyn FnMut() = &mut || {
        result = work.take().map(|work| thread::scope(|scope| scope.spawn(work).join()));
    };
    let mut id = MaybeUninit::uninit();
    // SAFETY: The closure captures only `Send` values, and the thread is joined before they are dropped. `id` is
    // initialised if the thread has started.
    unsafe {
        if libc::pthread_create(id.as_mut_ptr(), ptr::null(), start, (&raw mut task).cast()) == 0 {
            libc::pthread_join(id.assume_init(), ptr::null_mut());
        }
    }
    result.expect("a new thread").unwrap_or_else(|panic| resume_unwind(panic))
}
