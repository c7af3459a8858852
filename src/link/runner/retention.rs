//! Watches and removes what a link occupies on its sources, such as replication slots.

use std::convert::Infallible;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::runtime::{Backoff, sleep};
use trivet_base::types::{LinkCause, RetainedLog};
use trivet_client::Client;

use crate::context::{Context, Failure};
use crate::progress::Saver;
use crate::source::{Scope, Sources};

/// How often the retained log is measured.
const MEASURE_EVERY: Duration = Duration::from_secs(5);
/// How often a runner tries to clean up after a dropped link, and its first and longest pause.
const REMOVALS_MAX: usize = 20;
const PAUSE_FIRST: Duration = Duration::from_millis(200);
const PAUSE_LONGEST: Duration = Duration::from_secs(30);

/// Reports the retained log of the server that is closest to its limit. An unreachable server keeps its last value.
pub async fn keep_measuring(sources: &dyn Sources, context: &Context, saver: &Saver) -> Infallible {
    let scopes = Scope::all(context);
    let mut known = vec![saver.progress.lock().retained; scopes.len()];
    let share = |log: &RetainedLog| (log.bytes.saturating_mul(1_000).checked_div(log.bytes_max), log.bytes);
    loop {
        let calls: Vec<_> = scopes.iter().map(|scope| sources.retained(scope.clone())).collect();
        let mut lost = None;
        for (measured, known) in join_all(calls).await.into_iter().zip(&mut known) {
            match measured {
                Ok(log) => *known = log,
                Err(failure) if failure.cause == LinkCause::PositionLost => {
                    *known = None;
                    lost = Some(failure);
                }
                Err(_) => {}
            }
        }

        saver.progress.lock().retained = known.iter().flatten().copied().max_by_key(share);
        saver.progress.lock().lost_log = lost;
        sleep(MEASURE_EVERY).await;
    }
}

/// Cleans up the sources if the catalog no longer has the link.
pub async fn remove_if_dropped(client: &Client, sources: &dyn Sources, context: &Context) {
    let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
    for attempt in 1..=REMOVALS_MAX {
        let Err(Failure { text: why, .. }) = try_remove(client, sources, context).await else {
            return;
        };
        if attempt == 1 || attempt == REMOVALS_MAX {
            tracing::warn!(link = context.name, attempt, "the runner cannot clean up after the link: {why}");
        }
        sleep(pauses.next()).await;
    }
}

async fn try_remove(client: &Client, sources: &dyn Sources, context: &Context) -> Result<(), Failure> {
    if client.admin().links().await?.iter().any(|link| link.row.id == context.id) {
        return Ok(());
    }
    let calls: Vec<_> = Scope::all(context).into_iter().map(|scope| sources.remove(scope)).collect();
    join_all(calls).await.into_iter().collect()
}
