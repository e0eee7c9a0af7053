//! Finds out whether some code would end the process, by running it in a copy of the process first.
//!
//! Intercepting `exit` can't do that. The call must not return or unwind, and if its thread merely sleeps, the standard
//! library blocks every later exit, including the end of `main`.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The status of a copy in which the work has returned.
const RETURNED: i32 = 213;

/// A copy has only the calling thread, so it hangs if it needs a lock that another thread held. It gets this many
/// seconds, and then a new copy tries again.
const SECONDS: u32 = 1;
const ATTEMPTS: usize = 3;

/// Whether `work` exits or aborts. It runs only in a copy of this process, so it changes nothing in memory, and prints
/// nothing. Work that never ends doesn't exit.
pub fn ends_process(work: impl Fn()) -> bool {
    for _ in 0..ATTEMPTS {
        let status = wait_for(start_copy(&work));
        if libc::WIFEXITED(status) {
            return libc::WEXITSTATUS(status) != RETURNED;
        }
        if libc::WTERMSIG(status) != libc::SIGALRM {
            return true;
        }
    }
    false
}

fn start_copy(work: &impl Fn()) -> libc::pid_t {
    // SAFETY: The copy never returns from this function, and its alarm ends it if it waits for a missing thread.
    let copy = unsafe { libc::fork() };
    assert!(copy >= 0, "cannot copy the process: {}", io::Error::last_os_error());
    if copy > 0 {
        return copy;
    }

    let no_core_dump = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: The limit is initialised. The standard library discards what is written to a closed stream.
    unsafe {
        libc::alarm(SECONDS);
        libc::setrlimit(libc::RLIMIT_CORE, &no_core_dump);
        libc::close(libc::STDOUT_FILENO);
        libc::close(libc::STDERR_FILENO);
    }
    let _ = catch_unwind(AssertUnwindSafe(work));
    // SAFETY: This function has no preconditions.
    unsafe { libc::_exit(RETURNED) }
}

/// Returns the status with which a child process has ended.
fn wait_for(child: libc::pid_t) -> i32 {
    let mut status = 0;
    // SAFETY: `status` is writable.
    while unsafe { libc::waitpid(child, &mut status, 0) } < 0 {
        let error = io::Error::last_os_error();
        assert!(error.kind() == io::ErrorKind::Interrupted, "cannot wait for a process: {error}");
    }
    status
}
