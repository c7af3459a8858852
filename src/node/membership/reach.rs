//! Whether this node reaches the majorities that it needs to serve requests; `/readyz` reports it.
//!
//! A group is *unled* on this node if the replica here knows no leader that a majority acknowledges. An election takes
//! a moment, so a node stays ready until a group has been unled for [`UNLED_MAX`]. A node that has just started is
//! ready only once the catalog and most of the shards that it hosts have a leader.
//!
//! Shards that have lost their majority do not make a node unready while most shards on that node work. Otherwise every
//! node that hosts one of them would take itself out of service, together with all its working shards. `cluster status`
//! names the affected shards.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{Error, Reason, Result, ShardId};

use super::member::Member;

/// Interval between checks of the replicas.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long a group may be unled while the node stays ready. This is longer than an election takes.
const UNLED_MAX: Duration = Duration::from_secs(3);
/// Maximum number of shards that an error names.
const NAMED_MAX: usize = 5;

/// Which groups have a leader, updated by each check.
pub struct Reach {
    member: Arc<Member>,
    groups: Mutex<LeaderlessGroups>,
    /// An error text that names the nodes that the last search for the other members did not find.
    missing: Mutex<Option<String>>,
}

#[derive(Debug, Default)]
struct LeaderlessGroups {
    /// Since when the catalog has had no leader; `None` while it has one.
    catalog_unled: Option<Instant>,
    /// Whether the catalog has had a leader since this node started.
    catalog_was_led: bool,
    /// The groups hosted here that have no leader, and since when. Does not include the catalog.
    unled: BTreeMap<ShardId, Instant>,
    /// Number of groups hosted here, without the catalog.
    hosted: usize,
    /// Whether, in some check since this node started, the catalog and at least half of the other groups had a leader.
    were_led: bool,
}

impl LeaderlessGroups {
    /// Records the result of one check. `groups` contains each group hosted here, and whether it has a leader.
    fn note(&mut self, groups: &[(ShardId, bool)], now: Instant) {
        let catalog = groups.iter().any(|&(shard, led)| shard == ShardId::SYSTEM && led);
        self.catalog_was_led |= catalog;
        self.catalog_unled = if catalog { None } else { Some(self.catalog_unled.unwrap_or(now)) };

        let others = groups.iter().filter(|(shard, _)| *shard != ShardId::SYSTEM);
        self.hosted = others.clone().count();
        let unled = others.filter(|(_, led)| !led).map(|&(shard, _)| (shard, *self.unled.get(&shard).unwrap_or(&now)));
        self.unled = unled.collect();
        self.were_led |= catalog && 2 * self.unled.len() <= self.hosted;
    }

    fn lacks_catalog(&self, now: Instant) -> bool {
        !self.catalog_was_led || self.catalog_unled.is_some_and(|since| is_long(since, now))
    }

    /// The shards that have been without a leader for too long. The result is empty unless they are the majority of the
    /// shards hosted here.
    fn lacking(&self, now: Instant) -> Vec<ShardId> {
        let lacking = self.unled.iter().filter(|&(_, &since)| !self.were_led || is_long(since, now));
        let lacking: Vec<ShardId> = lacking.map(|(&shard, _)| shard).collect();
        if 2 * lacking.len() > self.hosted { lacking } else { Vec::new() }
    }
}

fn is_long(since: Instant, now: Instant) -> bool {
    now.saturating_duration_since(since) >= UNLED_MAX
}

impl Reach {
    /// Creates a `Reach`. The catalog counts as unreachable until the first check.
    pub fn new(member: Arc<Member>) -> Reach {
        Reach { member, groups: Mutex::default(), missing: Mutex::default() }
    }

    pub(crate) fn set_missing(&self, missing: Option<String>) {
        *self.missing.lock() = missing;
    }

    /// The nodes that this node waits for, and the next step. `None` while it waits for none.
    pub fn missing(&self) -> Option<String> {
        self.missing.lock().clone()
    }

    /// Fails if the catalog has no leader that a majority follows and that this node can reach. An election is
    /// tolerated. The error names the missing nodes.
    pub fn check_catalog(&self) -> Result<()> {
        self.refresh_while_starting();
        if !self.groups.lock().lacks_catalog(self.member.clock().now()) {
            return Ok(());
        }

        let why = self.missing().map(|missing| format!(": {missing}")).unwrap_or_default();
        Err(Error::new(
            Reason::NoQuorum,
            format!("this node reaches no leader of the catalog that a majority follows{why}"),
        ))
    }

    /// Fails if most of the shards hosted here have no leader that a majority follows and that this node can reach.
    /// Elections are tolerated.
    pub fn check_shards(&self) -> Result<()> {
        self.refresh_while_starting();
        let (lacking, hosted) = {
            let groups = self.groups.lock();
            (groups.lacking(self.member.clock().now()), groups.hosted)
        };
        if lacking.is_empty() {
            return Ok(());
        }

        let named: Vec<String> = lacking.iter().take(NAMED_MAX).map(|shard| shard.0.to_string()).collect();
        let more = if lacking.len() > NAMED_MAX { ", …" } else { "" };
        Err(Error::new(
            Reason::NoQuorum,
            format!(
                "{} of the {hosted} shards hosted here have no leader that a majority follows (shard {}{more}); \
                 `trivet cluster status` names the nodes that are down",
                lacking.len(),
                named.join(", ")
            ),
        ))
    }

    /// Checks the replicas at once while the node starts. It tolerates no election then, so the result of the last
    /// periodic check could report a node as unready that already serves.
    fn refresh_while_starting(&self) {
        if !self.groups.lock().were_led {
            self.refresh();
        }
    }

    /// Checks which groups have a leader.
    fn refresh(&self) -> LeadershipCounts {
        let replicas = self.member.replicas().of_tables();
        let groups: Vec<(ShardId, bool)> = replicas.iter().map(|shard| (shard.id(), shard.group().is_led())).collect();
        self.groups.lock().note(&groups, self.member.clock().now());

        LeadershipCounts {
            leads: replicas.iter().filter(|shard| shard.is_leader()).count(),
            unled: groups.iter().filter(|(_, led)| !led).count(),
        }
    }

    /// Since when the catalog has had no leader; `None` while it has one.
    pub(super) fn catalog_unled_since(&self) -> Option<Instant> {
        self.groups.lock().catalog_unled
    }
}

/// Counts for the log: the shards that this node leads, and the groups on this node that have no leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct LeadershipCounts {
    leads: usize,
    unled: usize,
}

/// Checks the replicas until the node stops.
pub async fn run(reach: Arc<Reach>) {
    let member = &reach.member;
    let watch = async {
        let mut logged = LeadershipCounts::default();
        let mut led = LeadershipCounts::default();
        loop {
            let now = reach.refresh();
            // Log only when two checks in a row give the same counts. Otherwise a restart would produce many lines.
            if now == led && now != logged {
                logged = now;
                let hosted = member.replicas().of_tables().len();
                tracing::info!(leads = now.leads, without_leader = now.unled, of = hosted, "leaderships changed");
            }
            led = now;
            sleep(CHECK_INTERVAL).await;
        }
    };
    member.life().run_until_stopping(watch).await;
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_node_becomes_ready_when_its_shards_have_leaders_and_stays_ready_during_an_election() {
        let began = Clock::system().now();
        let at = |ms: u64| began + Duration::from_millis(ms);
        let mut groups = LeaderlessGroups::default();
        let observed = |catalog: bool, led: &[bool]| -> Vec<(ShardId, bool)> {
            let shards = led.iter().enumerate().map(|(at, &led)| (ShardId(at as u64 + 1), led));
            [(ShardId::SYSTEM, catalog)].into_iter().chain(shards).collect()
        };
        assert!(groups.lacks_catalog(at(0)), "nothing has been looked at");
        groups.note(&observed(true, &[false, false, true]), at(10));
        assert!(!groups.lacks_catalog(at(10)));
        assert_eq!(groups.lacking(at(10)), [ShardId(1), ShardId(2)], "it has just started");
        groups.note(&observed(true, &[true, true, true]), at(20));
        assert!(groups.lacking(at(20)).is_empty());

        groups.note(&observed(false, &[false, false, true]), at(100));
        assert!(!groups.lacks_catalog(at(3_099)) && groups.lacking(at(3_099)).is_empty(), "an election");
        assert!(groups.lacks_catalog(at(3_100)));
        assert_eq!(groups.lacking(at(3_100)).len(), 2);
        groups.note(&observed(true, &[false, true, true]), at(3_200));
        assert!(!groups.lacks_catalog(at(9_000)) && groups.lacking(at(9_000)).is_empty(), "most shards are served");
    }

    #[test]
    fn a_node_without_shards_is_ready_once_the_catalog_has_a_leader() {
        let now = Clock::system().now();
        let mut groups = LeaderlessGroups::default();
        groups.note(&[(ShardId::SYSTEM, true)], now);
        assert!(!groups.lacks_catalog(now) && groups.lacking(now).is_empty());
    }
}
