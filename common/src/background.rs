//! The background tasks of a node, which end with it.

use tokio::task::JoinHandle;

/// Tasks that are stopped when this is dropped. A `JoinSet` does that, too, but it is also told of each task that ends,
/// and a node may spawn one for every message.
#[derive(Default)]
pub struct Background(Vec<JoinHandle<()>>);

impl Background {
    /// Starts a task.
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        // Forget finished tasks before the list grows. Then make room, so that this is not done for every task.
        if self.0.len() == self.0.capacity() {
            self.0.retain(|task| !task.is_finished());
            self.0.reserve(self.0.len());
        }
        self.0.push(tokio::spawn(task));
    }

    /// Stops the tasks, and waits until they have been dropped.
    pub async fn shutdown(mut self) {
        self.0.iter().for_each(JoinHandle::abort);
        for task in &mut self.0 {
            let _ = task.await;
        }
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        self.0.iter().for_each(JoinHandle::abort);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn tasks_that_are_done_are_forgotten() {
        let mut tasks = Background::default();
        for _ in 0..1000 {
            tasks.spawn(async {});
            tokio::task::yield_now().await;
        }
        assert!(tasks.0.len() < 10, "{} are kept", tasks.0.len());
    }
}
