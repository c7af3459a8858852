//! The watcher of the views: it requests their state, compares them with their sources, and sometimes pauses the view
//! of sums.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::types::Error;
use trivet_client::Admin;

use super::super::Context;
use super::super::access::{Lost, TableAccess};
use super::super::worker::{lose, until_read, with};
use super::{BY_USER, MERGED, SUMS};
use crate::history::{Extra, Process};

const VIEWS: [&str; 3] = [BY_USER, SUMS, MERGED];
/// Timeout of one request.
const TIMEOUT: Duration = Duration::from_secs(6);
/// Interval between two turns.
const LOOK: Duration = Duration::from_millis(700);
/// Every [`COMPARE_EVERY`] turns the watcher compares a view with its sources. Every [`REST_EVERY`] turns it pauses the
/// view of sums until the next turn.
const COMPARE_EVERY: usize = 8;
const REST_EVERY: usize = 20;

/// Runs the watcher until the stop signal.
pub(super) async fn run(context: &Context, table_access: &TableAccess) -> anyhow::Result<()> {
    let (admin, mut process, mut stop) = (table_access.admin(TIMEOUT), context.history.process(), context.stop.clone());
    let mut rests = false;
    for turn in 0_usize.. {
        if tokio::time::timeout(LOOK, stop.wait_for(|stop| *stop)).await.is_ok() {
            break;
        }
        let view = VIEWS[turn % VIEWS.len()];
        if rests {
            rests = !pause(&mut process, &admin, false).await;
        } else if turn % REST_EVERY == REST_EVERY - 1 {
            rests = pause(&mut process, &admin, true).await;
        } else if turn % COMPARE_EVERY == COMPARE_EVERY - 1 {
            verify(&mut process, &admin, VIEWS[turn / COMPARE_EVERY % VIEWS.len()], Extra::new()).await;
        } else {
            describe(&mut process, &admin, view).await;
        }
    }
    Ok(())
}

/// Resumes the view of sums, if it is paused.
pub(super) async fn resume(context: &Context, table_access: &TableAccess) -> anyhow::Result<()> {
    let (admin, process) = (table_access.admin(TIMEOUT), tokio::sync::Mutex::new(context.history.process()));
    until_read("the result of resuming a view", || async { pause(&mut *process.lock().await, &admin, false).await })
        .await
}

/// Compares every view with its sources, when there are no writes.
pub(super) async fn verify_all(context: &Context, table_access: &TableAccess) -> anyhow::Result<()> {
    let (admin, process) = (table_access.admin(TIMEOUT), tokio::sync::Mutex::new(context.history.process()));
    for view in VIEWS {
        until_read("a comparison", || async {
            verify(&mut *process.lock().await, &admin, view, with(Extra::new(), "quiet", 1)).await
        })
        .await?;
    }
    Ok(())
}

fn refused(error: Error) -> Lost {
    Lost { error, unknown: false }
}

async fn describe(process: &mut Process, admin: &Admin, view: &str) {
    let pending = process.invoke("describe", view, Value::Null);
    match admin.view(view).await {
        Ok(reported) => {
            let lags = reported.lags.into_iter().flatten();
            let lags: Vec<Value> = lags.map(|lag| json!({"table": lag.table, "building": lag.building})).collect();
            pending.ok(json!({"state": reported.state.as_str(), "lags": lags}));
        }
        Err(error) => lose(pending, &refused(error)),
    }
}

async fn verify(process: &mut Process, admin: &Admin, view: &str, extra: Extra) -> bool {
    let pending = process.invoke_with("verify", view, Value::Null, extra);
    match admin.verify_view(view, None, false).await {
        Ok(found) => {
            let samples = found.samples.iter().take(5);
            let samples: Vec<String> = samples
                .map(|(key, difference)| format!("{} {}", difference.as_str(), String::from_utf8_lossy(key)))
                .collect();
            let reported = json!({
                "rows": found.rows, "missing": found.missing, "invented": found.invented, "other": found.other,
                "unfit": found.unfit, "samples": samples,
            });
            pending.ok(reported);
            true
        }
        Err(error) => {
            lose(pending, &refused(error));
            false
        }
    }
}

/// Pauses or resumes the view of sums. Returns false only if resuming failed. A pause that fails counts as done,
/// because it may still have taken effect.
async fn pause(process: &mut Process, admin: &Admin, paused: bool) -> bool {
    let pending = process.invoke_with("pause", SUMS, json!(paused), with(Extra::new(), "paused", paused));
    match admin.pause_view(SUMS, paused).await {
        Ok(_) => {
            pending.ok(json!(paused));
            true
        }
        Err(error) => {
            let unknown = error.kind().leaves_open();
            lose(pending, &Lost { error, unknown });
            // After a failed pause, the watcher resumes the view later, in case the pause took effect.
            paused
        }
    }
}
