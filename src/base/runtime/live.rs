//! A value that an operator can change while the node runs.
//!
//! A task that works in rounds reads the value in each round. A task that plans ahead starts again when the value
//! changes. Reading takes a shared lock, so code on the path of each call keeps a copy in an atomic instead.

use std::future::pending;

use tokio::sync::watch;

/// A value that can change at any time. Clones refer to the same value.
#[derive(Clone, Debug, Default)]
pub struct Live<T>(watch::Sender<T>);

impl<T: Clone + PartialEq> Live<T> {
    /// Starts with this value.
    pub fn new(value: T) -> Live<T> {
        Live(watch::Sender::new(value))
    }

    /// A copy of the current value. Takes a shared lock.
    pub fn get(&self) -> T {
        self.0.borrow().clone()
    }

    /// Replaces the value. An equal value wakes no task.
    pub fn set(&self, value: T) {
        self.0.send_if_modified(|current| std::mem::replace(current, value) != *current);
    }

    /// Reports each later change.
    pub fn subscribe(&self) -> watch::Receiver<T> {
        self.0.subscribe()
    }

    /// Runs `work` with the current value. At each change, cancels it and runs it with the new value. Never returns.
    pub async fn restart_on_change<F: Future<Output = ()>>(&self, mut work: impl FnMut(T) -> F) {
        let mut changes = self.subscribe();
        loop {
            let value = changes.borrow_and_update().clone();
            let run = work(value);
            tokio::select! {
                biased;
                _ = changes.changed() => {}
                () = async { run.await; pending().await } => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::pin::pin;

    use futures::FutureExt;

    use super::*;

    #[test]
    fn work_starts_again_only_for_another_value() {
        let live = Live::new(1);
        let started = &RefCell::new(Vec::new());
        let mut task = pin!(live.restart_on_change(|value| async move {
            started.borrow_mut().push(value);
            if value == 2 {
                pending::<()>().await;
            }
        }));
        for value in [1, 1, 2, 2, 3] {
            live.set(value);
            assert_eq!((task.as_mut().now_or_never(), live.get()), (None, value));
        }
        assert_eq!(*started.borrow(), [1, 2, 3]);
    }
}
