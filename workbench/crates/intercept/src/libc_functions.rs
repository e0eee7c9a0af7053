//! Our definitions of C functions. Each has the signature and the safety contract of the function
//! that it replaces, and forwards the call unchanged unless the thread's `System` handles it.

#![allow(
    unknown_lints,
    invalid_runtime_symbol_definitions,
    suspicious_runtime_symbol_definitions,
    reason = "the compiler expects a variadic `open64` and `syscall`, but `replace!` forwards named arguments"
)]

use std::ffi::{CStr, OsStr, c_char, c_int, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::{mem, ptr, slice};

use libc::{clockid_t, mode_t, pid_t, pthread_attr_t, pthread_t, timespec};

use crate::{Call, STATE, State, System, with_system};

/// Defines C functions. Each body returns `Some` to answer the call, or `None` to pass it on to the C library.
macro_rules! replace {
    ($($(#[$platform:meta])? fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty $body:block)*) => {$(
        $(#[$platform])?
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());
            let answer: Option<$result> = $body;
            answer.unwrap_or_else(|| {
                type Original = unsafe extern "C" fn($($type),*) -> $result;
                let address = original(&ORIGINAL, concat!(stringify!($name), "\0"));
                // SAFETY: The C library's function has this signature, and our caller upholds its contract.
                unsafe { mem::transmute::<*mut c_void, Original>(address)($($argument),*) }
            })
        }
    )*};
}

/// The clock that `Instant` reads.
#[cfg(target_os = "linux")]
const INSTANT_CLOCK: clockid_t = libc::CLOCK_MONOTONIC;
#[cfg(target_os = "macos")]
const INSTANT_CLOCK: clockid_t = libc::CLOCK_UPTIME_RAW;

replace! {
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
        let now = match clock {
            INSTANT_CLOCK => with_system(|system| system.monotonic_time()),
            libc::CLOCK_REALTIME => with_system(|system| system.wall_time()),
            _ => None,
        };
        now.map(|now| {
            let (tv_sec, tv_nsec) = (now.as_secs() as i64, now.subsec_nanos().into());
            // SAFETY: The caller provides a writable `timespec`.
            unsafe { time.write(timespec { tv_sec, tv_nsec }) };
            0
        })
    }

    #[cfg(target_os = "linux")]
    fn getrandom(buffer: *mut c_void, length: usize, _flags: libc::c_uint) -> isize {
        // SAFETY: The caller provides `length` bytes.
        unsafe { fill_random(buffer, length) }.map(|()| length as isize)
    }

    // `rand` 0.8 gets its random bytes through `syscall` instead of `getrandom`. In C, `syscall` is variadic. Linux
    // passes variadic and ordinary arguments in the same way, so we can declare six ordinary arguments instead.
    #[cfg(target_os = "linux")]
    fn syscall(
        number: libc::c_long,
        first: *mut c_void,
        second: usize,
        _third: usize,
        _fourth: usize,
        _fifth: usize,
        _sixth: usize
    ) -> libc::c_long {
        match number {
            // SAFETY: For this call, the caller provides a buffer and its length.
            libc::SYS_getrandom => unsafe { fill_random(first, second) }.map(|()| second as libc::c_long),
            _ => None,
        }
    }

    // On macOS, the standard library gets its random bytes from this function.
    #[cfg(target_os = "macos")]
    fn CCRandomGenerateBytes(buffer: *mut c_void, length: usize) -> c_int {
        // SAFETY: The caller provides `length` bytes.
        unsafe { fill_random(buffer, length) }.map(|()| 0)
    }

    // On macOS, the `getrandom` crate gets its random bytes from this function.
    #[cfg(target_os = "macos")]
    fn getentropy(buffer: *mut c_void, length: usize) -> c_int {
        // SAFETY: The caller provides `length` bytes.
        unsafe { fill_random(buffer, length) }.map(|()| 0)
    }

    fn write(file: c_int, bytes: *const c_void, length: usize) -> isize {
        let is_stdout = file == libc::STDOUT_FILENO;
        let discards = |system: &dyn System| if is_stdout { system.discards_stdout() } else { system.discards_stderr() };
        let is_discarded = (is_stdout || file == libc::STDERR_FILENO) && with_system(discards) == Some(true);
        if is_discarded && length > 0 {
            // SAFETY: The caller provides `length` bytes.
            let bytes = unsafe { slice::from_raw_parts(bytes.cast(), length) };
            let call = if is_stdout { Call::DiscardedStdout(bytes) } else { Call::DiscardedStderr(bytes) };
            with_system(|system| system.observe(call));
        }
        is_discarded.then_some(length as isize)
    }

    fn pthread_create(
        _thread: *mut pthread_t,
        _attributes: *const pthread_attr_t,
        _start: *mut c_void,
        _argument: *mut c_void
    ) -> c_int {
        with_system(|system| system.observe(Call::StartThread));
        None
    }

    fn getpid() -> pid_t {
        with_system(|system| system.observe(Call::ProcessId));
        None
    }

    // In C, `mode` is a variadic argument, but we have to declare it as an ordinary argument. That works on Linux,
    // which passes both kinds in the same way. Apple silicon doesn't, so we replace `open64` only on Linux.
    #[cfg(target_os = "linux")]
    fn open64(path: *const c_char, flags: c_int, _mode: mode_t) -> c_int {
        if flags & libc::O_ACCMODE != libc::O_RDONLY {
            // SAFETY: The caller provides a C string.
            unsafe { observe_write(path) };
        }
        None
    }

    fn mkdir(path: *const c_char, _mode: mode_t) -> c_int {
        // SAFETY: The caller provides a C string.
        unsafe { observe_write(path) };
        None
    }

    fn rename(from: *const c_char, to: *const c_char) -> c_int {
        with_system(|system| {
            // SAFETY: The caller provides two C strings.
            let (from, to) = unsafe { (as_path(from), as_path(to)) };
            system.observe(Call::Rename { from, to });
        });
        None
    }
}

#[unsafe(no_mangle)]
extern "C" fn abort() -> ! {
    static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());
    let call = if STATE.get() != State::Disabled && is_on_signal_stack() {
        STATE.set(State::Enabled);
        Call::StackOverflow
    } else {
        Call::Abort
    };
    with_system(|system| system.observe(call));
    // SAFETY: The C library's function has this signature.
    unsafe { mem::transmute::<*mut c_void, extern "C" fn() -> !>(original(&ORIGINAL, "abort\0"))() }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn exit(status: c_int) -> ! {
    static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());
    let status = with_system(|system| system.exit_status(status)).unwrap_or(status);
    type Original = unsafe extern "C" fn(c_int) -> !;
    // SAFETY: The C library's function has this signature, and our caller upholds its contract.
    unsafe { mem::transmute::<*mut c_void, Original>(original(&ORIGINAL, "exit\0"))(status) }
}

/// Whether this thread is running on its alternate signal stack, as Rust's handler for a stack overflow does.
fn is_on_signal_stack() -> bool {
    let mut stack = libc::stack_t { ss_sp: ptr::null_mut(), ss_flags: 0, ss_size: 0 };
    // SAFETY: With a null pointer as the new stack, the call only fills in `stack`.
    unsafe { libc::sigaltstack(ptr::null(), &mut stack) };
    stack.ss_flags & libc::SS_ONSTACK != 0
}

/// Looks up a function in the C library. `name` must be zero-terminated. The cache is an atomic instead of a mutex,
/// because signal handlers call `write`, and taking a lock in a signal handler could deadlock.
fn original(cache: &AtomicPtr<c_void>, name: &str) -> *mut c_void {
    let mut address = cache.load(Ordering::Relaxed);
    if address.is_null() {
        // SAFETY: The name is zero-terminated.
        address = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast()) };
        assert!(!address.is_null(), "the C library has no function {name}");
        cache.store(address, Ordering::Relaxed);
    }
    address
}

/// # Safety
/// `buffer` must be valid for writes of `length` bytes.
unsafe fn fill_random(buffer: *mut c_void, length: usize) -> Option<()> {
    with_system(|system| {
        // An empty buffer may be a null pointer.
        if length > 0 {
            let buffer = buffer.cast::<u8>();
            // SAFETY: The caller provides `length` writable bytes, and they are initialised before they are borrowed.
            system.fill_random(unsafe {
                buffer.write_bytes(0, length);
                slice::from_raw_parts_mut(buffer, length)
            });
        }
    })
}

/// # Safety
/// `path` must be a C string.
unsafe fn observe_write(path: *const c_char) {
    // SAFETY: The caller provides a C string that lives long enough.
    with_system(|system| system.observe(Call::Write(unsafe { as_path(path) })));
}

/// # Safety
/// `path` must be a C string that outlives the result.
unsafe fn as_path<'a>(path: *const c_char) -> &'a Path {
    // SAFETY: The caller provides a C string that lives long enough.
    Path::new(OsStr::from_bytes(unsafe { CStr::from_ptr(path) }.to_bytes()))
}
