//! The stages in which a node stops.

use tokio::sync::watch;

use crate::types::Error;

/// Signals the stages of a node's shutdown to its background tasks.
///
/// First the node begins to stop: it starts nothing new and transfers its leaderships, while its replicas still serve.
/// Then it stops the replicas.
#[derive(Debug)]
pub struct Lifecycle {
    stopping: watch::Sender<bool>,
    stopped: watch::Sender<bool>,
    failed: watch::Sender<Option<Error>>,
}

impl Default for Lifecycle {
    fn default() -> Lifecycle {
        Lifecycle {
            stopping: watch::Sender::new(false),
            stopped: watch::Sender::new(false),
            failed: watch::Sender::new(None),
        }
    }
}

impl Lifecycle {
    /// Marks the node as stopping. This ends the tasks that [`Lifecycle::run_until_stopping`] runs.
    pub fn begin_to_stop(&self) {
        self.stopping.send_replace(true);
    }

    /// Whether the node is stopping.
    pub fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }

    /// Waits until the node begins to stop.
    pub async fn stopping(&self) {
        // This cannot fail: `self` owns the sender.
        let _ = self.stopping.subscribe().wait_for(|&stopping| stopping).await;
    }

    /// Marks the replicas as stopped.
    pub fn stop(&self) {
        self.begin_to_stop();
        self.stopped.send_replace(true);
    }

    /// Whether the replicas are stopped.
    pub fn is_stopped(&self) -> bool {
        *self.stopped.borrow()
    }

    /// Waits until the replicas are stopped.
    pub async fn stopped(&self) {
        let _ = self.stopped.subscribe().wait_for(|&stopped| stopped).await;
    }

    /// Runs a task until it ends or the node begins to stop.
    pub async fn run_until_stopping(&self, task: impl Future<Output = ()>) {
        tokio::select! {
            biased;
            () = self.stopping() => {}
            () = task => {}
        }
    }

    /// Reports an error after which the node cannot go on. The process then ends.
    pub fn fail(&self, error: Error) {
        self.failed.send_replace(Some(error));
    }

    /// A receiver that contains the error once the node cannot go on.
    pub fn failure(&self) -> watch::Receiver<Option<Error>> {
        self.failed.subscribe()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_ends_when_the_node_begins_to_stop() {
        let life = Lifecycle::default();
        life.run_until_stopping(async {}).await;
        let endless = life.run_until_stopping(std::future::pending());
        let ((), ()) = tokio::join!(endless, async { life.begin_to_stop() });
        assert!(life.is_stopping() && !life.is_stopped());
        life.stop();
        life.stopped().await;
    }
}
