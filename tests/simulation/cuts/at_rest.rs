//! Checks the views after the faults and the last write of a client.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::Timestamp;

use super::stage::Actor;
use crate::view_admin::RETRY_PAUSE;

/// Time for a round that has already begun to end.
const ROUND_ENDS_WITHIN: Duration = Duration::from_millis(500);
/// Number of reads of an idle view, with a pause after each.
const IDLE_READS: usize = 6;

impl Actor {
    /// The views must catch up, survive a repair, stay idle, and keep no row of emptied tables.
    pub async fn check_at_rest(&mut self) -> Result<(), String> {
        // The rows of the last transaction may still be locks, whose time to live no version shows.
        self.read_all_views().await;
        while self.has_expiring_rows() {
            sleep(RETRY_PAUSE).await;
        }
        self.report.event(format_args!("the tables are at rest"));

        if self.plan.is_damaged_at_rest {
            self.damage_and_repair(self.plan.views[0], true).await;
        }
        self.read_all_views().await;
        for view in self.plan.views.clone() {
            self.view_admin().verify(view.name()).await;
        }

        if self.random.per_mille(500) { self.check_idle().await } else { self.check_emptied().await }
    }

    fn has_expiring_rows(&self) -> bool {
        let rows = self.table_histories().into_values().flat_map(|rows| rows.into_values());
        rows.filter_map(|mut versions| versions.pop_last()).any(|(_, newest)| newest.expires_ms.is_some())
    }

    /// Neither reads nor snapshots of the tables may cause a round.
    async fn check_idle(&mut self) -> Result<(), String> {
        sleep(ROUND_ENDS_WITHIN).await;
        let before = self.newest_version();

        self.insist(async |actor| actor.client.snapshot(&actor.plan.tables()).await).await;
        for _ in 0..IDLE_READS {
            self.read_at_some_level().await;
            sleep(RETRY_PAUSE).await;
        }

        if let Some(written) = self.newest_version().filter(|&newest| Some(newest) > before) {
            return Err(format!("an idle view has written version {written:?}"));
        }
        self.report.count("idle views watched");
        Ok(())
    }

    /// The newest version of a row in any replica of a view. Each cut is such a version.
    fn newest_version(&self) -> Option<Timestamp> {
        let replicas = self.plan.views.iter().flat_map(|view| self.replicas_of(view.name()));
        replicas.map(|replica| replica.shard.state().written.last()).max()
    }

    async fn check_emptied(&mut self) -> Result<(), String> {
        self.insist(async |actor| actor.empty_tables().await).await;
        self.read_all_views().await;

        let replicas = self.plan.views.iter().flat_map(|view| self.replicas_of(view.name()));
        let left: Vec<_> = replicas.filter(|replica| replica.shard.is_leader()).flat_map(|it| it.rows()).collect();
        if !left.is_empty() {
            return Err(format!("the views of empty tables still store {left:?}"));
        }
        self.report.count("views of emptied tables found empty");
        Ok(())
    }
}
