//! A crowd of one client's callers reads a hot key, so that they share their reads. Another client writes the key.
//!
//! Each read must return at least the newest version that any answer had shown when the read began. Some callers
//! read any replica, so that versions are shown which the leader has not applied yet.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use trivet_base::runtime::{Task, sleep};
use trivet_base::types::{ReadLevel, Reason};
use trivet_wire::admin::NewTable;

use super::entropy::Random;
use super::run::{Clients, Report};

const TABLE: &str = "crowd";
const KEY: &str = "hot";
const READERS: u64 = 16;
/// Further callers that accept any age.
const STALE_READERS: u64 = 2;
/// Maximum number of calls of each caller, and the longest pause between them.
const CALLS_MAX: usize = 300;
const PAUSE_MAX: Duration = Duration::from_millis(20);

/// Starts the writer and the readers. They end at `stop`.
pub fn begin(seed: u64, clients: &Clients, stop: &Arc<AtomicBool>, report: &Report) -> Vec<Task<()>> {
    let newest = Arc::new(AtomicU64::new(0));
    let caller = |number: u64| {
        let is_writer = number == 0;
        let (scope, client) = clients[usize::from(is_writer)].clone();
        let (newest, stop, report) = (newest.clone(), stop.clone(), report.clone());
        scope.spawn(async move {
            let level = if number > READERS { ReadLevel::Any } else { ReadLevel::Linearizable };
            let (table, mut random) = (client.table(TABLE).at(level), Random::new(seed, 500 + number));
            for _ in (0..CALLS_MAX).take_while(|_| !stop.load(Ordering::Relaxed)) {
                sleep(random.span(Duration::ZERO, PAUSE_MAX)).await;
                let known = newest.load(Ordering::Relaxed);
                let version = match is_writer {
                    true => table.put(KEY, "v").await.map(|answer| answer.body.timestamp.0),
                    false => table.get(KEY).await.map(|answer| answer.body.map_or(0, |found| found.timestamp.0)),
                };
                match version {
                    Ok(version) if version < known && level == ReadLevel::Linearizable => {
                        report.violation(format!("a caller of a hot key got version {version} after {known}"));
                    }
                    Ok(version) => {
                        newest.fetch_max(version, Ordering::Relaxed);
                        report.count("calls for a hot key");
                    }
                    Err(error) if is_writer && error.reason == Reason::UnknownTable => {
                        let admin = client.admin().within(Duration::from_secs(5));
                        // After a failure, the next write finds the table missing again.
                        let _ = admin.create_table(NewTable::hash(TABLE, 1)).await;
                    }
                    Err(_) => {}
                }
            }
        })
    };
    (0..=READERS + STALE_READERS).map(caller).collect()
}
