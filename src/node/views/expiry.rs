//! Deletes the expired rows of the sources of views, so that views see each expiry as an ordinary change.
//!
//! Before a view reads a source shard, its worker makes the shard keep expired values until they are deleted
//! ([`Shard::keep_expired`]). So a view stays equal to the stored rows of its sources however late a deletion comes.
//! This module only decides when an expired row leaves the views.
//!
//! The leader of such a shard runs one task. It knows the next expiries from a scan of the shard and from the changes
//! since ([`Expiries`]). It scans again after a change of the leader or the range, and when it has used up the expiries
//! that fit into its memory. The task also runs while views are paused or after they were dropped, because nothing else
//! frees the space of these rows.
//!
//! A mirror receives the deletions of its primary. It deletes only the rows that remain although they expired before
//! its cut. The other roles without writes delete nothing, because their changes would count as lost writes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Instant, Task, sleep, spawn, yield_now};
use trivet_base::types::{Epoch, MirrorRole, Position, ReadLevel, Result, ShardId};
use trivet_shard::{FollowRequest, PageRequest, Shard};
use trivet_storage::budget::{self, Budgeted};
use trivet_storage::changes::{ChangedVersion, PageLimits};

use super::expiries::Expiries;
use crate::membership::Member;
use crate::peers::ask::ASK_TIMEOUT;
use crate::replicas::Fitness;

/// Interval at which a task without work looks for changes and expired rows.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Pause after a failure.
const RETRY_WAIT: Duration = Duration::from_millis(500);
/// How long the deletion of a foreign row is put off while its permit is requested.
const PERMIT_WAIT_MS: u64 = 300;
/// Maximum number of rows that one batch deletes.
const BATCH_ROWS: usize = 64;
/// Maximum number of rows or changes read at once.
const PAGE_ROWS: usize = 1_024;
/// Bytes read at once.
const PAGE_BYTES: usize = 1 << 20;
/// After a page, a scan pauses for this many times as long as the page took.
const SCAN_PAUSE_FACTOR: u32 = 4;
/// Memory for the next expiries of one shard, in bytes.
const EXPIRIES_BYTES_MAX: usize = 4 << 20;

/// The tasks of this node, each with its replica.
#[derive(Default)]
pub(super) struct Deleters(BTreeMap<ShardId, (Arc<Shard>, Task<()>)>);

impl Deleters {
    /// Starts the tasks that are missing and stops those that are not needed.
    pub fn arrange(&mut self, member: &Arc<Member>, fitness: &Arc<Fitness>) {
        self.0.retain(|id, (replica, task)| {
            let is_hosted = member.replicas().get(*id).is_some_and(|hosted| Arc::ptr_eq(&hosted, replica));
            let is_needed = is_hosted && replica.is_leader() && !task.is_finished();
            if !is_needed {
                task.abort();
            }
            is_needed
        });

        for shard in member.replicas().of_tables().iter() {
            if shard.state().keeps_expired_after.is_some() && shard.is_leader() {
                let start = || (shard.clone(), spawn(run(member.clone(), fitness.clone(), shard.clone())));
                self.0.entry(shard.id()).or_insert_with(start);
            }
        }
    }

    /// Stops all tasks.
    pub fn stop(self) {
        self.0.into_values().for_each(|(_, task)| task.abort());
    }
}

/// Deletes the expired rows of a shard until the task is aborted.
async fn run(member: Arc<Member>, fitness: Arc<Fitness>, shard: Arc<Shard>) {
    loop {
        let state = shard.state();
        let mut deleter = Deleter {
            member: &member,
            fitness: &fitness,
            shard: &shard,
            epoch: state.epoch,
            range: (state.start.clone(), state.end.clone()),
            position: Position::after(state.resolved()),
            scan: Some((state.start.clone(), member.clock().now())),
            expiries: Budgeted::new(&budget::EXPIRIES, Expiries::new(EXPIRIES_BYTES_MAX)),
        };

        // The position must stay within the range and the history of the shard.
        while deleter.is_current() {
            match deleter.step().await {
                Ok(Duration::ZERO) => yield_now().await,
                Ok(pause) => sleep(pause).await,
                Err(error) => {
                    tracing::debug!(shard = %shard.id(), %error, "expired rows could not be deleted; trying again");
                    sleep(RETRY_WAIT).await;
                }
            }
        }
        sleep(CHECK_INTERVAL).await;
    }
}

/// Deletes the expired rows of one range.
struct Deleter<'a> {
    member: &'a Member,
    fitness: &'a Fitness,
    shard: &'a Shard,
    epoch: Epoch,
    range: (Bytes, Bytes),
    /// `expiries` contains the changes up to this position.
    position: Position,
    /// If a scan is in progress: the start of its next page, and when that may be read.
    scan: Option<(Bytes, Instant)>,
    expiries: Budgeted<Expiries>,
}

impl Deleter<'_> {
    fn is_current(&self) -> bool {
        let state = self.shard.state();
        state.epoch == self.epoch && self.position.after >= state.trimmed.within(&self.range.0, &self.range.1)
    }

    /// Does a bounded amount of work. Returns the pause before the next step.
    async fn step(&mut self) -> Result<Duration> {
        let has_more_changes = self.follow().await?;

        let clock = self.member.clock();
        let now_ms = clock.wall_ms().max(self.shard.state().last_timestamp.millis());

        // A mirror deletes only rows that expired before its cut. The other roles without writes delete nothing.
        let now_ms = match self.member.directory().feeding_mirror(self.shard.state().table) {
            None => now_ms,
            Some(row) if row.role == MirrorRole::Mirror => now_ms.min(row.keep_from.millis()),
            Some(_) => 0,
        };

        let due = self.expiries.lock().due(now_ms, BATCH_ROWS);
        let has_more_due = due.len() == BATCH_ROWS;
        if !due.is_empty() {
            self.delete(due, now_ms).await?;
        }
        if has_more_due {
            return Ok(Duration::ZERO);
        }

        if self.scan.is_none() && self.expiries.lock().begin_scan_if_needed(now_ms) {
            self.scan = Some((self.range.0.clone(), clock.now()));
        }
        self.scan_page().await?;

        let until_scan = self.scan.as_ref().map(|(_, at)| at.saturating_duration_since(self.member.clock().now()));
        Ok(if has_more_changes {
            Duration::ZERO
        } else {
            until_scan.map_or(CHECK_INTERVAL, |wait| wait.min(CHECK_INTERVAL))
        })
    }

    /// Notes the expiries in the next page of changes. Returns whether the page was full.
    async fn follow(&mut self) -> Result<bool> {
        if self.position == Position::after(self.shard.state().resolved()) {
            return Ok(false);
        }

        let request = FollowRequest {
            start: self.range.0.clone(),
            end: self.range.1.clone(),
            position: self.position.clone(),
            with_replaced: false,
            limits: PageLimits { changes_max: PAGE_ROWS, bytes_max: PAGE_BYTES },
            until: None,
            with_progress: true,
        };
        let page = self.shard.changes(self.epoch, request, self.member.clock().now()).await?.body;

        for change in &page.changes {
            self.expiries.lock().note(&change.key, change.version.expires_ms);
        }
        self.position = page.position;

        let bytes: usize = page.changes.iter().map(ChangedVersion::bytes).sum();
        Ok(self.position.step.is_some() || page.changes.len() >= PAGE_ROWS || bytes >= PAGE_BYTES)
    }

    /// Notes the expiries in the next page of the scan, if that is due.
    async fn scan_page(&mut self) -> Result<()> {
        let began = self.member.clock().now();
        let Some((start, _)) = self.scan.clone().filter(|(_, at)| *at <= began) else { return Ok(()) };

        let request = PageRequest {
            start,
            end: self.range.1.clone(),
            reverse: false,
            count_only: false,
            rows_max: PAGE_ROWS,
            bytes_max: PAGE_BYTES,
            level: ReadLevel::Any,
        };
        let page = self.shard.scan_stored(self.epoch, request, began + ASK_TIMEOUT).await?.body;
        for (key, version) in &page.rows {
            self.expiries.lock().note(key, version.expires_ms);
        }

        let now = self.member.clock().now();
        self.scan = page.next.map(|next| (next, now + (now - began) * SCAN_PAUSE_FACTOR));
        Ok(())
    }

    /// Deletes rows, unless one of them has not expired.
    async fn delete(&mut self, mut keys: Vec<Bytes>, now_ms: u64) -> Result<()> {
        self.fitness.refuse_deletion(self.shard)?;

        // The home of a foreign row's owner may be down, and the other rows must not wait for it.
        for key in self.shard.request_permits_to_delete(&keys).await? {
            self.expiries.lock().postpone(&key, now_ms + PERMIT_WAIT_MS);
            keys.retain(|other| *other != key);
        }
        if keys.is_empty() {
            return Ok(());
        }

        let earliest_ms = self.expiries.lock().earliest_ms().unwrap_or_default();
        let deadline = self.member.clock().now() + ASK_TIMEOUT;
        let Some(observed) = self.shard.delete_expired(self.epoch, &keys, earliest_ms, deadline).await? else {
            keys.iter().for_each(|key| self.expiries.lock().note(key, None));
            return Ok(());
        };

        if let Some(key) = keys.get(observed.condition as usize) {
            // A client has written the row again. The next step deletes the other rows.
            self.expiries.lock().note(key, observed.current.and_then(|current| current.expires_ms));
        }
        Ok(())
    }
}
