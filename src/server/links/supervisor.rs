//! Keeps the link runner of a node running until the node stops.

use std::time::{Duration, SystemTime};

use tokio::process::Command;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{Backoff, Clock, Task, sleep, spawn, spawn_blocking};

use super::{Links, child};
use crate::config::Config;

/// The first and the longest step of the pauses before restarts.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// After a runner has lived this long, the pause is the shortest one again.
const STABLE_AFTER: Duration = Duration::from_secs(60);
/// How often the node looks for a new token.
const TOKEN_INTERVAL: Duration = Duration::from_secs(1);

/// The task that starts and restarts the runner.
pub(crate) struct RunnerSupervisor {
    stopping: CancellationToken,
    task: Task<()>,
}

impl RunnerSupervisor {
    /// Starts the runner of the node at `endpoint`.
    pub(crate) fn start(config: &Config, endpoint: &str, clock: Clock) -> RunnerSupervisor {
        let stopping = CancellationToken::new();
        let task = spawn(supervise(child::command(config, endpoint), config.links.clone(), clock, stopping.clone()));
        RunnerSupervisor { stopping, task }
    }

    /// Returns when the runner has ended.
    pub(crate) async fn stop(self) {
        self.stopping.cancel();
        // A task that has failed has killed its process.
        let _ = self.task.await;
    }
}

async fn supervise(mut command: Command, links: Links, clock: Clock, stopping: CancellationToken) {
    let mut pauses = Backoff::new(PAUSE_MIN, PAUSE_MAX);
    while !stopping.is_cancelled() {
        let begun = clock.now();
        let token = token_time(&links).await;
        let interrupted = || async {
            stopping.run_until_cancelled(token_changes(&links, token)).await;
        };

        if let Err(why) = run_once(&mut command, links.clone(), interrupted()).await {
            if clock.now() - begun >= STABLE_AFTER {
                pauses.reset();
            }
            let pause = pauses.next();
            tracing::warn!("the link runner {why}; the node tries again in {pause:.1?}");
            tokio::select! {
                () = sleep(pause) => {}
                () = interrupted() => {}
            }
        }
    }
}

/// Runs one process until `stop` completes. The error says why it does not run.
async fn run_once(command: &mut Command, links: Links, stop: impl Future<Output = ()>) -> Result<(), String> {
    if let Ok(Err(why)) = spawn_blocking(move || links.check_files()).await {
        return Err(format!("cannot start: {why}"));
    }
    let ended = child::run(command, stop).await.map_err(|error| format!("cannot run: {error}"))?;
    ended.map_or(Ok(()), |status| Err(format!("has ended with {status}")))
}

/// When the token was written. `None` without the file.
async fn token_time(links: &Links) -> Option<SystemTime> {
    tokio::fs::metadata(&links.token_file).await.ok()?.modified().ok()
}

/// Waits until the token's file has another time than `known`. A runner reads its token only once.
async fn token_changes(links: &Links, known: Option<SystemTime>) {
    if !links.has_token() {
        return std::future::pending().await;
    }
    while token_time(links).await == known {
        sleep(TOKEN_INTERVAL).await;
    }
    tracing::info!("links.token_file has changed, so the link runner restarts");
}
