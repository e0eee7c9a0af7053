//! Operations on threads that the standard library doesn't offer.

use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::os::unix::thread::JoinHandleExt;
use std::panic::resume_unwind;
use std::thread::JoinHandle;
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

/// Renames the current thread, as a debugger shows it. Linux allows only 15 bytes, so the start of a longer name is kept.
pub fn set_name(name: &str) {
    let mut bytes: Vec<u8> = name.bytes().take(15).collect();
    bytes.push(0);
    // SAFETY: The name ends with a zero byte.
    unsafe {
        #[cfg(target_os = "linux")]
        libc::pthread_setname_np(libc::pthread_self(), bytes.as_ptr().cast());
        #[cfg(target_os = "macos")]
        libc::pthread_setname_np(bytes.as_ptr().cast());
    }
}

/// Makes a debugger stop in `thread`, as after Ctrl-C. Without a debugger, this ends the process.
pub fn interrupt(thread: &JoinHandle<()>) {
    // SAFETY: The handle keeps the thread's ID valid.
    unsafe { libc::pthread_kill(thread.as_pthread_t() as _, libc::SIGINT) };
}

/// The scripts of `make debug` set a breakpoint on this function.
#[unsafe(no_mangle)]
#[inline(never)]
pub extern "C" fn workbench_stop() {
    std::hint::black_box("keeps the call from being optimised away");
}
