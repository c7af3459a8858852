//! Feature levels: which features the whole cluster can use.

use std::fmt;

use super::{Error, Result};

/// A feature level of a cluster.
///
/// Some features change what nodes store or how leaders decide, and an older build would misread or ignore that. Each of
/// them belongs to a level. It works only once an operator has raised the cluster to this level, which requires that all
/// nodes run a build that knows it. Builds that do not know the level then refuse the data directories. Until then, each
/// node can change back to the older build.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct Level(pub u32);

impl Level {
    /// Level of clusters that were bootstrapped by version 0.1.0.
    pub const FIRST: Level = Level(0);
    /// From this level on, all leaders keep the history that a backup still needs.
    pub const HISTORY_HOLDS: Level = Level(1);
    /// From this level on, all nodes follow users, roles and tokens, and hide their hashes.
    pub const ACCESS: Level = Level(1);
    /// From this level on, shards on the same nodes share the log of a carrier.
    pub const CARRIERS: Level = Level(2);
    /// From this level on, shards run transactions, patches, increments with bounds and changes of a time to live.
    pub const TRANSACTIONS: Level = Level(3);
    /// From this level on, all nodes know address ranges, actions, limits per key or day, plans and `auto_off` in rules.
    pub const RULES: Level = Level(3);
    /// From this level on, all nodes keep the tables and the history that links need.
    pub const LINKS: Level = Level(3);
    /// From this level on, all nodes follow evacuations and the preferred zone, and a draining node is not ready.
    pub const ZONES: Level = Level(3);
    /// From this level on, all nodes refuse changes that lack an approval.
    pub const APPROVALS: Level = Level(3);
    /// From this level on, all nodes follow the settings of the cluster.
    pub const SETTINGS: Level = Level(3);
    /// From this level on, all nodes compare their replicas in the background.
    pub const CHECKS: Level = Level(3);
    /// From this level on, all nodes follow the role of their cluster in a pair of a primary and its mirror.
    pub const MIRROR: Level = Level(3);
    /// From this level on, the shards of a table are fenced before the table gives up its name.
    pub const FENCES: Level = Level(4);
    /// From this level on, shards can replace a value and keep its expiry.
    pub const REPLACING: Level = Level(4);
    /// From this level on, a link can feed several tables, change in place, and have its dead letters dismissed.
    pub const LINK_CHANGES: Level = Level(4);
    /// From this level on, a mirror gets its primary's leases, daily counts, request ids, source ages and view editions.
    pub const MIRROR_PROMISES: Level = Level(4);
    /// From this level on, a restore can choose the edition of a view.
    pub const RESTORED_EDITIONS: Level = Level(4);
    /// From this level on, new views order texts that are times by time.
    pub const TIME_ORDER: Level = Level(4);
    /// From this level on, all nodes know the computed fields and the time zones of views.
    pub const COMPUTED_FIELDS: Level = Level(4);
    /// From this level on, shards limit the stored values that a command restores, and that a log entry reads.
    pub const WORK_LIMITS: Level = Level(4);
    /// From this level on, all nodes can repeat a transaction that was rehearsed before its queue was created.
    pub const REHEARSALS: Level = Level(4);
    /// From this level on, every leader of the catalog spreads its votes over the zones.
    pub const CATALOG_VOTES: Level = Level(4);
    /// Rules can limit the stored bytes of tables.
    pub const QUOTAS: Level = Level(4);
    /// From this level on, all nodes know named steps, credit notes and fields of items, and can expire checkouts.
    pub const ORDER_CHANGES: Level = Level(4);
    /// From this level on, stores compress their oldest files with zstd.
    pub const ZSTD: Level = Level(4);
    /// From this level on, every leader of the catalog keeps the tables of the order service on the same nodes.
    pub const TABLE_GROUPS: Level = Level(4);
    /// The comparison of a view reports the result of each shard.
    pub const SHARD_RESULTS: Level = Level(4);
    /// From this level on, all nodes read views whose watermarks advance late where no row changes.
    pub const QUIET_SPANS: Level = Level(4);
    /// From this level on, views can advance in cuts, which joins, fetches, groups and distinct counts need.
    pub const VIEW_CUTS: Level = Level(4);
    /// From this level on, all nodes filter scans and lookups.
    pub const FILTERS: Level = Level(4);
    /// From this level on, tables can have an owner, and their shards keep notices of foreign writes.
    pub const OWNERS: Level = Level(5);
    /// From this level on, the catalog stores the families of tables.
    pub const FAMILIES: Level = Level(5);
    /// From this level on, source shards store how far their views are delivered, so views need no empty updates.
    pub const DELIVERY_MARKS: Level = Level(5);
    /// From this level on, new views follow [`Edition::Sixth`](super::Edition::Sixth).
    pub const VIEW_NULLS: Level = Level(5);
    /// From this level on, filters test the elements of lists and have `in`, and cursors carry their evidence.
    pub const LIST_FILTERS: Level = Level(5);
    /// Rules can limit the bytes of the old versions of tables.
    pub const HISTORY_QUOTAS: Level = Level(5);
    /// From this level on, all nodes know currencies, revisions, jobs in updates, the effects of steps, and erasure.
    pub const MERCHANT_ORDERS: Level = Level(5);
    /// From this level on, a link can list the columns that it copies, and feed more than 64 tables.
    pub const LINK_COLUMNS: Level = Level(5);
    /// From this level on, views give the results of SQL.
    pub const SQL_RESULTS: Level = Level(6);
    /// The level of the previous release, and the oldest one at which this build serves.
    pub const PREVIOUS: Level = Level(5);
    /// The newest level that this build knows. New clusters begin with it.
    pub const NEWEST: Level = Level(6);

    /// Checks that a cluster at this level has a feature, such as "transactions", which `needed` has brought.
    pub fn require(self, needed: Level, feature: &str) -> Result<()> {
        if self >= needed {
            return Ok(());
        }
        Err(Error::invalid(format!(
            "{feature} need {needed}, but the cluster is at {self}: run `trivet cluster upgrade` first"
        )))
    }

    /// The newest level that a node of this version knows, if the version is not newer than this build.
    pub fn of_version(version: &str) -> Level {
        let older = (0..Level::NEWEST.0).map(Level).find(|level| level.since() == Some(version));
        older.unwrap_or(Level::NEWEST)
    }

    /// What the level makes possible. `None` for a level of a newer build.
    pub fn enables(self) -> Option<&'static str> {
        match self {
            Level::HISTORY_HOLDS => {
                Some("backups keep the history that they still need (`trivet backup --hold`); users, roles and tokens")
            }
            Level::CARRIERS => Some("shards on the same nodes share one log, which makes many shards as fast as one"),
            Level::TRANSACTIONS => {
                Some("transactions over shards, patches of documents, new kinds of views, and links")
            }
            Level::FENCES => Some("drops, truncations and renames lose no write while a node is paused or cut off"),
            Level::OWNERS => Some("families and owners of tables, with which a fresh list of one user asks one shard"),
            Level::SQL_RESULTS => Some("views give the results of SQL; the cluster rebuilds those that can change"),
            _ => None,
        }
    }

    /// The first version that knows the level. `None` for a level of a newer build.
    pub fn since(self) -> Option<&'static str> {
        match self {
            Level::FIRST => Some("0.1.0"),
            Level::HISTORY_HOLDS => Some("0.2.0"),
            Level::CARRIERS => Some("0.3.0"),
            Level::TRANSACTIONS => Some("0.4.0"),
            Level::FENCES => Some("0.5.0"),
            Level::OWNERS => Some("0.6.0"),
            Level::SQL_RESULTS => Some("0.7.0"),
            _ => None,
        }
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "feature level {}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_known_feature_level_names_its_version_and_what_it_enables() {
        for number in 0..=Level::NEWEST.0 {
            assert!(Level(number).since().is_some());
            assert_eq!(Level(number).enables().is_some(), number > 0);
        }
        assert_eq!(Level(Level::NEWEST.0 + 1).since(), None);
        assert_eq!(Level::of_version(env!("CARGO_PKG_VERSION")), Level::NEWEST);
        assert_eq!(Level::of_version("0.1.0"), Level::FIRST);
        assert_eq!(Level::of_version("0.2.0"), Level::HISTORY_HOLDS);
    }
}
