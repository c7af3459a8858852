//! Makes one shard follow the owner in the catalog, and decides when it settles its notices and views.
//!
//! A home may have local views only while all shards check its owner. Two rules ensure that, whichever catalog caches
//! the leaders have:
//!
//! - A shard first checks the owner itself. It then finds that all others do, and only then lists a view.
//! - A shard first retires. It then finds that all others have, and only then ends its checks.
//!
//! Each shard changes its own state before it asks the others. So if two shards take opposite steps, at least one of
//! them sees the other's.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Backoff, Instant, sleep};
use trivet_base::types::{Result, Timestamp};
use trivet_projection::OwnerPath;
use trivet_shard::{LocalViews, Notice, OwnerCommand, Shard, State};

use super::questions::ownership_of_all;
use super::settling::Settlement;
use super::status::{desired_path, desired_views};
use crate::membership::Member;
use crate::peers::ask::ASK_TIMEOUT;
use crate::views::ViewShards;

/// Interval at which the keeper looks for work.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// How long a notice stays at least. Meanwhile further writes use its permit, and readers ask its source.
const NOTICE_LIFETIME: Duration = Duration::from_secs(2);
/// Longest pause between two attempts that ask all shards, for each shard of the table. So the requests of all keepers
/// grow only with the number of shards, not with its square.
const SURVEY_PAUSE_PER_SHARD: Duration = Duration::from_millis(125);

/// Works until the task is aborted.
pub(super) async fn run(member: Arc<Member>, views: Arc<ViewShards>, shard: Arc<Shard>) {
    let mut keeper = Keeper { member, views, shard, desired: None, aging: None, surveys: None };
    loop {
        if let Err(error) = keeper.take_step().await {
            tracing::debug!(shard = %keeper.shard.id(), %error, "a shard could not follow its owner yet; trying again");
        }
        sleep(CHECK_INTERVAL).await;
    }
}

struct Keeper {
    member: Arc<Member>,
    views: Arc<ViewShards>,
    shard: Arc<Shard>,
    /// The views that should be local, with the revision of the catalog that says so.
    desired: Option<(Timestamp, LocalViews)>,
    /// The notices that the next settlement removes, with the time at which it is due.
    aging: Option<(Instant, Vec<Notice>)>,
    /// While attempts that ask all shards fail: the time of the next one, and the further pauses.
    surveys: Option<(Instant, Backoff)>,
}

impl Keeper {
    async fn take_step(&mut self) -> Result<()> {
        let directory = self.member.directory();
        let state = self.shard.state();
        let Some(table) = directory.table(state.table) else { return Ok(()) };

        let checked = state.ownership.path.as_ref().map(OwnerPath::as_str);
        let is_retiring = state.ownership.is_retiring;
        let desired = desired_path(&directory, state.table);
        match (checked, desired.as_ref().map(OwnerPath::as_str)) {
            (Some(checked), desired) if Some(checked) != desired && is_retiring => {
                self.release(table, &state, checked).await
            }
            (Some(checked), desired) if Some(checked) != desired => self.commit(&state, OwnerCommand::Retire).await,
            (checked, Some(desired)) if checked.is_none() || is_retiring => {
                self.commit(&state, OwnerCommand::Enforce(OwnerPath::stored(desired))).await
            }
            _ => {
                // Finding the views parses their definitions.
                self.desired.take_if(|(revision, _)| *revision != directory.revision());
                let find = || (directory.revision(), desired_views(&directory, state.table));
                let desired = self.desired.get_or_insert_with(find).1.clone();
                self.settle(table, &state, desired).await
            }
        }
    }

    /// Ends the checks of `path`, if no shard relies on them any more.
    async fn release(&mut self, table: &TableEntry, state: &State, path: &str) -> Result<()> {
        if !self.may_survey(table) || ownership_of_all(&self.member, table).await?.iter().any(|it| it.is_active(path)) {
            return Ok(());
        }
        self.commit(state, OwnerCommand::Release { seen: state.ownership.changes }).await
    }

    /// Removes the notices that are old enough, and makes the `desired` views local.
    async fn settle(&mut self, table: &TableEntry, state: &State, desired: LocalViews) -> Result<()> {
        let listed = &state.ownership.views;
        let (kept, mut added): (LocalViews, LocalViews) =
            desired.into_iter().partition(|(view, version)| listed.get(view) == Some(version));
        if added.is_empty() {
            self.surveys = None;
        } else if !self.may_survey(table) {
            added.clear();
        }

        let notices = self.due_notices(state);
        if notices.is_empty() && added.is_empty() && kept == *listed {
            return Ok(());
        }

        let settlement = Settlement { member: &self.member, views: &self.views, table, state, notices, kept, added };
        let Some(command) = Box::pin(settlement.prove()).await else { return Ok(()) };
        self.shard.change_ownership(state.epoch, command, self.member.clock().now() + ASK_TIMEOUT).await.map(drop)
    }

    /// The notices that have stayed for their lifetime.
    fn due_notices(&mut self, state: &State) -> Vec<Notice> {
        let now = self.member.clock().now();
        if self.aging.is_none() && !state.ownership.notices.is_empty() {
            self.aging = Some((now + NOTICE_LIFETIME, state.ownership.notices.clone()));
        }
        self.aging.take_if(|(due, _)| *due <= now).map(|(_, notices)| notices).unwrap_or_default()
    }

    /// Whether it is time for another attempt that asks all shards.
    fn may_survey(&mut self, table: &TableEntry) -> bool {
        let now = self.member.clock().now();
        let longest = SURVEY_PAUSE_PER_SHARD.saturating_mul(table.shards.len() as u32);
        let (next, pauses) = self.surveys.get_or_insert_with(|| (now, Backoff::new(CHECK_INTERVAL, longest)));

        let is_due = *next <= now;
        if is_due {
            *next = now + pauses.next();
        }
        is_due
    }

    /// Commits a change of the path.
    async fn commit(&mut self, state: &State, command: OwnerCommand) -> Result<()> {
        self.surveys = None;
        self.shard.change_ownership(state.epoch, command, self.member.clock().now() + ASK_TIMEOUT).await.map(drop)
    }
}
