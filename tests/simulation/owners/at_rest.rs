//! Checks the views, the notices and the family after the faults and the last write of a client.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, ReadLevel, Result as Answered, Timestamp};
use trivet_storage::mvcc;

use super::judge::OrderVersions;
use super::schema::{ORDERS, PAYMENTS, PEOPLE, all_keys};
use super::stage::OwnerActor;
use crate::cluster::RunningNode;
use crate::counters::LOCAL_READS;
use crate::view_admin::RETRY_PAUSE;

/// A node that has found a view global asks its home again only after this time (`HOME_SKIPPED` in the router).
const HOME_SKIPPED: Duration = Duration::from_millis(250);

impl OwnerActor {
    /// Waits until the notices are gone and the family is together. The views must then be right, and local.
    pub async fn check_at_rest(&mut self) -> Result<(), String> {
        // The orders of the last transaction may still be locks, whose time to live no version shows.
        self.read_all_views().await;
        while self.has_expiring_orders() {
            sleep(RETRY_PAUSE).await;
        }
        self.report.event(format_args!("the orders are at rest"));

        self.view_admin().insist(async || self.is_family_together()).await;
        let local_views = self.view_admin().insist(async || self.settled_views().await).await;

        for key in all_keys() {
            self.read_order(&key).await;
        }

        sleep(HOME_SKIPPED).await;
        let before = self.counters.sum(LOCAL_READS);
        self.read_all_views().await;
        let local_reads = self.counters.sum(LOCAL_READS) - before;
        if local_reads < (local_views * PEOPLE.len()) as u64 {
            return Err(format!("{local_views} views are local, but only {local_reads} reads of them were"));
        }

        let views = self.journal.lock().views.clone();
        for view in views {
            self.view_admin().verify(view.name()).await;
        }
        Ok(())
    }

    /// Reads the rows of every person in every view linearizably, however long that takes.
    pub async fn read_all_views(&mut self) {
        let views = self.journal.lock().views.clone();
        for view in views {
            for person in PEOPLE {
                while self.read_view(view, person, ReadLevel::Linearizable).await.is_err() {
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    /// Returns the number of local views. Fails while a notice is left, or the wrong views are local.
    pub async fn settled_views(&self) -> Answered<usize> {
        let RunningNode { scope, node, .. } = self.some_node()?;
        let directory = node.directory();
        let orders = directory.table_by_name(ORDERS).cloned().ok_or_else(|| Error::invalid("the catalog lags"))?;
        let status = scope.spawn(async move { trivet_node::owners::status(node.member(), &orders).await });
        let status = status.await.map_err(|_| Error::invalid("the node has crashed"))??;
        if !status.is_settled || status.notices > 0 {
            return Err(Error::invalid(format!("the owner is not at rest: {status:?}")));
        }

        let locality = self.client.admin().locality(ORDERS).await?;
        let views = self.journal.lock().views.clone().into_iter();
        let expected: BTreeSet<&str> =
            views.filter(|view| locality.owner.as_deref() == Some(view.field())).map(|view| view.name()).collect();
        if expected != locality.local_views.iter().map(String::as_str).collect() {
            return Err(Error::invalid(format!("{expected:?} should be local: {locality:?}")));
        }
        Ok(expected.len())
    }

    /// Fails unless each slot of the tables and the views lies on one carrier. Without carriers there are no families.
    fn is_family_together(&self) -> Answered<()> {
        let node = self.some_node()?.node;
        if node.tuning().sizes.get().gather_after.is_none() {
            return Ok(());
        }

        let directory = node.directory();
        let views = self.journal.lock().views.clone();
        let payments = (!self.plan.has_payments_apart).then_some(PAYMENTS);
        let members = views.iter().map(|view| view.name()).chain([ORDERS]).chain(payments);
        let shards: Vec<_> =
            members.filter_map(|name| directory.table_by_name(name)).flat_map(|it| it.shards.iter()).collect();
        for one in &shards {
            let mut beside =
                shards.iter().filter(|it| SlotRange::of_shard(it).intersection(SlotRange::of_shard(one)).is_some());
            if let Some(apart) = beside.find(|other| other.carrier.is_none() || other.carrier != one.carrier) {
                return Err(Error::invalid(format!("no carrier has both {one:?} and {apart:?}")));
            }
        }

        self.report.count("families found together");
        Ok(())
    }

    fn some_node(&self) -> Answered<RunningNode> {
        self.nodes.lock().values().next().cloned().ok_or_else(|| Error::invalid("no node runs"))
    }

    fn has_expiring_orders(&self) -> bool {
        let mut newest = self.stored_versions(1).into_values().filter_map(|mut versions| versions.pop_last());
        newest.any(|(_, version)| version.expires_ms.is_some())
    }

    /// The newest versions of each order on each node's disk. No compaction runs there, so trimmed ones are included.
    pub fn stored_versions(&self, versions_max: usize) -> OrderVersions {
        let mut orders: OrderVersions = all_keys().map(|key| (key, Default::default())).collect();
        for host in self.nodes.lock().values() {
            let Some(entry) = host.node.directory().table_by_name(ORDERS).cloned() else { continue };
            for (key, versions) in &mut orders {
                let encoded = entry.layout.encode(key.as_bytes());
                let stored = mvcc::history(&*host.engine, &encoded, Timestamp::MAX, versions_max, usize::MAX);
                versions
                    .extend(stored.expect("the memory engine can be read").into_iter().map(|it| (it.timestamp, it)));
            }
        }
        orders
    }
}
