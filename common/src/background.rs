//! The background tasks of a node, which end with it.

use tokio::task::JoinHandle;

/// Tasks that are stopped when this is dropped. A `JoinSet` does that, too, but it is also told of each task that ends,
/// and a node may spawn one for every message.
#[derive(Default)]
pub struct Background {
    tasks: Vec<JoinHandle<()>>,
    spawned: usize,
}

impl Background {
    /// Starts a task.
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        // Forget finished tasks before the list grows. Then make room, so that this is not done for every task.
        if self.tasks.len() == self.tasks.capacity() {
            self.tasks.retain(|task| !task.is_finished());
            self.tasks.reserve(self.tasks.len());
        }
        self.tasks.push(tokio::spawn(task));
        self.spawned += 1;
    }

    /// How many tasks it has ever started.
    pub fn spawned(&self) -> usize {
        self.spawned
    }

    /// Stops the tasks, and waits until they have been dropped.
    pub async fn shutdown(mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
        for task in &mut self.tasks {
            let _ = task.await;
        }
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn tasks_that_are_done_are_forgotten() {
        let mut background = Background::default();
        for _ in 0..1000 {
            background.spawn(async {});
            tokio::task::yield_now().await;
        }
        assert!(background.tasks.len() < 10, "{} are kept", background.tasks.len());
    }
}
