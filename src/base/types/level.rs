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
    /// The level of a catalog or a store that records none.
    pub const FIRST: Level = Level(0);
    /// From this level on, views give the results of SQL.
    pub const SQL_RESULTS: Level = Level(6);
    /// From this level on, a refused checkout is an error over gRPC.
    pub const CHECKOUT_ERRORS: Level = Level(6);
    /// From this level on, a restore can create a link that is paused from the start.
    pub const RESTORED_LINKS: Level = Level(6);
    /// From this level on, a table that joins a link answers only after its first copy.
    pub const FIRST_COPIES: Level = Level(6);
    /// From this level on, all pages of a linearizable scan read one snapshot.
    pub const SCAN_SNAPSHOTS: Level = Level(6);
    /// From this level on, the calls of orders can travel on the pipelined stream.
    pub const SERVICE_CALLS: Level = Level(6);
    /// From this level on, a scan that asks for the last rows of a hash table is refused.
    pub const ORDERED_SCANS: Level = Level(6);
    /// From this level on, the catalog marks the members of sets.
    pub const TABLE_SETS: Level = Level(6);
    /// From this level on, an aggregate with `group_by` can do without cuts.
    pub const GROUPS_WITHOUT_CUTS: Level = Level(6);
    /// From this level on, orders record returned items and late payments, and balances have currencies.
    pub const ORDER_BOOKS: Level = Level(6);
    /// From this level on, a view can read when its documents were written.
    pub const CHANGE_TIMES: Level = Level(6);
    /// From this level on, a write can carry its effects on local views.
    pub const ATTACHED_EFFECTS: Level = Level(6);
    /// From this level on, a version can carry the outcome of a write with conditions or several keys.
    pub const CARRIED_OUTCOMES: Level = Level(6);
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

    /// What the level makes possible. `None` unless `trivet cluster upgrade` of this build can raise a cluster to it.
    pub fn enables(self) -> Option<&'static str> {
        match self {
            Level::SQL_RESULTS => {
                Some("views give the results of SQL and show whole transactions; the cluster rebuilds them")
            }
            _ => None,
        }
    }

    /// The first version that knows the level. `None` unless this build serves at it.
    pub fn since(self) -> Option<&'static str> {
        match self {
            Level::PREVIOUS => Some("0.6.0"),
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
    fn the_newest_level_names_this_version_and_what_it_enables() {
        assert!(Level::PREVIOUS.since().is_some() && Level::NEWEST.enables().is_some());
        assert_eq!(Level::NEWEST.since(), Some(env!("CARGO_PKG_VERSION")));
        assert_eq!(Level(Level::NEWEST.0 + 1).since(), None);
    }
}
