//! Locks on files and folders. A lock is released when the process that holds it exits, even if it crashes.

use std::fs::File;
use std::io;
use std::path::Path;

#[derive(Debug)]
pub struct Lock(File);

impl Lock {
    /// Waits for an exclusive lock on `path`. Fails if the file system doesn't support locks.
    pub fn wait(path: &Path) -> io::Result<Lock> {
        let file = File::open(path)?;
        file.lock()?;
        Ok(Lock(file))
    }

    pub(super) fn share(path: &Path) -> io::Result<Lock> {
        let file = File::open(path)?;
        file.try_lock_shared()?;
        Ok(Lock(file))
    }

    /// Takes an exclusive lock on `path`. Fails with `WouldBlock` if it is already locked.
    pub fn try_alone(path: &Path) -> io::Result<Lock> {
        let file = File::open(path)?;
        file.try_lock()?;
        Ok(Lock(file))
    }
}

impl Drop for Lock {
    /// Unlocks explicitly, because closing the file is not enough. If another thread is starting a process, the child
    /// has a copy of the file descriptor between `fork` and `exec`. That copy would keep the file locked.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dropped_lock_is_released_even_if_a_child_process_has_inherited_it() -> io::Result<()> {
        let folder = tempfile::tempdir()?;
        let lock = Lock::share(folder.path())?;
        // A copy of the descriptor, like the one that `fork` makes.
        let _inherited = lock.0.try_clone()?;
        assert!(Lock::try_alone(folder.path()).is_err());
        drop(lock);
        Lock::try_alone(folder.path()).map(drop)
    }
}
