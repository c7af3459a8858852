//! Clients that follow the changes of one table of transactions, from its beginning and through any node.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{Answer, ChangesRequest, Kind, Request, Response, Timestamp};

use super::writer::Caller;
use super::{ChangesReading, micros};

/// Maximum number of changes of one shard in a page. Small pages end between the versions of one timestamp.
const PAGE_MAX: u64 = 8;

impl Caller {
    /// Follows a table until a page proves that it has all changes from before `quiet` was set.
    pub async fn follow(mut self, table: &'static str, quiet: Arc<AtomicBool>) {
        let (mut cursor, mut quiet_since) = (None, None);
        loop {
            sleep(self.random.span(Duration::from_millis(1), Duration::from_millis(20))).await;
            if quiet.load(Ordering::Relaxed) {
                quiet_since.get_or_insert_with(|| self.report.micros());
            }
            let request = ChangesRequest {
                cursor: cursor.clone(),
                after: cursor.is_none().then_some(Timestamp::ZERO),
                with_previous: self.random.per_mille(300),
                changes_max: usize::try_from(self.random.within(1, PAGE_MAX)).expect("small"),
                wait: self.random.span(Duration::ZERO, Duration::from_millis(300)),
                ..ChangesRequest::default()
            };
            let connection = self.random.pick(&self.connections).clone();
            let (from, deadline) = (self.report.micros(), Clock::system().now() + Duration::from_millis(600));
            match connection.call(table, &Request::Changes(request), deadline, false).await {
                Ok(Response::Changes(Answer { header, body })) => {
                    cursor = Some(body.cursor);
                    let proven = header.age.and_then(|age| from.checked_sub(micros(age)));
                    let page = ChangesReading { changes: body.changes, proven };
                    self.report.event(format_args!("changes of {table}: {page:?}"));
                    self.history.lock().changes.entry(table).or_default().push(page);
                    if quiet_since.is_some() && proven > quiet_since {
                        return self.report.count("followers that received all transactions");
                    }
                }
                Err(error) if !matches!(error.kind(), Kind::Invalid | Kind::Corrupt) => {}
                other => return self.report.violation(format!("the follower of {table} got {other:?}")),
            }
        }
    }
}
