//! Runs code on a second, much larger stack of the same thread.
//!
//! A new thread would do too, but it would have other thread-locals, and its memory would be counted separately.

use std::cell::Cell;
use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::ptr::null_mut;

/// The stack takes only address space until it is used.
const STACK_BYTES: usize = 2 << 30;

/// The stack's far end is inaccessible, so that an overflow can't overwrite other memory. This covers any size of page.
const GUARD_BYTES: usize = 64 << 10;

thread_local! {
    /// This thread's stack, unless it is in use, or has never been needed.
    static IDLE: Cell<Option<Stack>> = const { Cell::new(None) };
    /// The work that is running on this thread's stack, if any.
    static WORK: Cell<Option<*mut dyn FnMut()>> = const { Cell::new(None) };
}

/// Calls `work` on a large stack. If the system has no room for one, calls it on the current stack.
pub fn on_large_stack(work: &mut dyn FnMut()) {
    if WORK.get().is_some() {
        return work();
    }
    let idle = IDLE.try_with(Cell::take).ok().flatten();
    let Some(stack) = idle.or_else(Stack::new) else { return work() };

    // A panic can't unwind from one stack to another.
    let mut result = Ok(());
    stack.run(&mut || result = catch_unwind(AssertUnwindSafe(&mut *work)));
    let _ = IDLE.try_with(|idle| idle.set(Some(stack)));
    if let Err(panic) = result {
        resume_unwind(panic);
    }
}

/// A mapping of `STACK_BYTES`.
struct Stack(*mut c_void);

impl Stack {
    fn new() -> Option<Stack> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let kind = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE | libc::MAP_STACK;
        // SAFETY: a new anonymous mapping overlaps no existing memory.
        let start = unsafe { libc::mmap(null_mut(), STACK_BYTES, access, kind, -1, 0) };
        if start == libc::MAP_FAILED {
            return None;
        }
        let stack = Stack(start);
        // SAFETY: both ranges are in the new mapping, which nothing uses yet.
        let is_guarded = unsafe {
            // Most work needs a few kilobytes, and clearing a huge page would slow down every simulation.
            libc::madvise(start, STACK_BYTES, libc::MADV_NOHUGEPAGE);
            libc::mprotect(start, GUARD_BYTES, libc::PROT_NONE) == 0
        };
        is_guarded.then_some(stack)
    }

    /// Calls `work` on this stack. `work` must not panic.
    fn run(&self, work: &mut dyn FnMut()) {
        extern "C" fn call_work() {
            if let Some(work) = WORK.get() {
                // SAFETY: `run` has set the pointer, and waits for this function without using `work`.
                unsafe { (*work)() };
            }
        }

        // SAFETY: this only erases the lifetime. The pointer is removed before this function returns.
        WORK.set(Some(unsafe { std::mem::transmute::<&mut dyn FnMut(), *mut dyn FnMut()>(work) }));
        let mut contexts = [MaybeUninit::<libc::ucontext_t>::zeroed(); 2];
        let [caller, callee] = contexts.each_mut().map(MaybeUninit::as_mut_ptr);
        // SAFETY: `getcontext` initialises `callee`, which is never resumed at that point, because `makecontext` redirects
        // it. When `call_work` returns, `uc_link` makes `swapcontext` return, once. Both contexts stay in place until
        // then, and nothing else uses this stack.
        unsafe {
            libc::getcontext(callee);
            (*callee).uc_stack = libc::stack_t { ss_sp: self.0, ss_flags: 0, ss_size: STACK_BYTES };
            (*callee).uc_link = caller;
            libc::makecontext(callee, call_work, 0);
            libc::swapcontext(caller, callee);
        }
        WORK.set(None);
    }
}

impl Drop for Stack {
    fn drop(&mut self) {
        // SAFETY: this value owns the mapping, and no code is running on it.
        unsafe { libc::munmap(self.0, STACK_BYTES) };
    }
}
