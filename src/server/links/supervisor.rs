//! Keeps the link runner of a node running until the node stops.

use std::time::{Duration, SystemTime};

use tokio::process::Command;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{Clock, Task, sleep, spawn, spawn_blocking};

use super::{Links, child};
use crate::config::Config;

/// The pause before a restart doubles within these bounds.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// After a runner has lived this long, the pause is the shortest one again.
const STABLE_AFTER: Duration = Duration::from_secs(60);
/// How often the node looks for a new token.
const TOKEN_INTERVAL: Duration = Duration::from_secs(1);

/// The task that starts and restarts the runner.
pub(crate) struct Supervisor {
    stopping: CancellationToken,
    task: Task<()>,
}

impl Supervisor {
    /// Starts the runner of the node at `endpoint`.
    pub(crate) fn start(config: &Config, endpoint: &str, clock: Clock) -> Supervisor {
        let stopping = CancellationToken::new();
        let task = spawn(supervise(child::command(config, endpoint), config.links.clone(), clock, stopping.clone()));
        Supervisor { stopping, task }
    }

    /// Returns when the runner has ended.
    pub(crate) async fn stop(self) {
        self.stopping.cancel();
        // A task that has failed has killed its process.
        let _ = self.task.await;
    }
}

async fn supervise(mut command: Command, links: Links, clock: Clock, stopping: CancellationToken) {
    let mut pause = Duration::ZERO;
    while !stopping.is_cancelled() {
        let (begun, token) = (clock.now(), token_time(&links).await);
        let interrupted = || async {
            stopping.run_until_cancelled(token_changes(&links, token)).await;
        };
        if let Err(why) = run_once(&mut command, links.clone(), interrupted()).await {
            pause = next_pause(pause, clock.now() - begun);
            tracing::warn!("the link runner {why}; the node tries again in {pause:?}");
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

fn next_pause(last: Duration, lived: Duration) -> Duration {
    if lived >= STABLE_AFTER { PAUSE_MIN } else { (2 * last).clamp(PAUSE_MIN, PAUSE_MAX) }
}

/// When the token was written. `None` without the file.
async fn token_time(links: &Links) -> Option<SystemTime> {
    tokio::fs::metadata(&links.token_file).await.ok()?.modified().ok()
}

/// Waits for another token than the one written at `known`. A runner reads its token only once.
async fn token_changes(links: &Links, known: Option<SystemTime>) {
    if !links.has_token() {
        return std::future::pending().await;
    }
    while token_time(links).await == known {
        sleep(TOKEN_INTERVAL).await;
    }
    tracing::info!("links.token_file has changed, so the link runner restarts");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_up_to_their_bound_until_a_runner_is_stable() {
        let pauses = std::iter::successors(Some(Duration::ZERO), |last| Some(next_pause(*last, Duration::ZERO)));
        let pauses_ms: Vec<u128> = pauses.skip(1).take(8).map(|pause| pause.as_millis()).collect();
        assert_eq!(pauses_ms, [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000]);
        assert_eq!(next_pause(PAUSE_MAX, STABLE_AFTER), PAUSE_MIN);
    }
}
