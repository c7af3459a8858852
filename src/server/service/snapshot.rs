//! `Kv.Snapshot`: chooses a version at which several tables can be read together (see `client::snapshot`), with the reads
//! of this node.

use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Error, Header, Rank, Read, ReadLevel, Request, Response, Result, Timestamp};
use trivet_client::snapshot::{self, SnapshotReads, SnapshotTable};
use trivet_node::router::Context;

use super::edge::Edge;

/// Longest wait for a change of the catalog.
const RENEWAL_MAX: Duration = Duration::from_millis(200);

/// Chooses a version for these tables, or for all tables if there are no names. A mirror chooses its cut, unless
/// `beyond_cut` is set.
pub async fn choose(edge: &Edge, tables: &[String], beyond_cut: bool, until: Instant) -> Result<Timestamp> {
    // The catalog cache may lack a table, and is empty after a restart.
    if let Some((node, _)) = edge.entry_point().node()
        && (tables.is_empty() || tables.iter().any(|name| node.directory().table_by_name(name).is_none()))
    {
        node.member().catch_up_with_catalog(until).await?;
    }

    let cut = || async move {
        match edge.entry_point().node().filter(|_| !beyond_cut) {
            Some((node, _)) => node.router().snapshot_at_cut(tables, until).await,
            None => Ok(None),
        }
    };
    if let Some(version) = cut().await? {
        return Ok(version);
    }

    let present = snapshot::choose(&LocalReads { edge, beyond_cut }, tables, edge.clock(), until).await;
    // The cluster may have become a mirror meanwhile.
    cut().await?.map_or(present, Ok)
}

/// The reads of this node.
struct LocalReads<'a> {
    edge: &'a Edge,
    beyond_cut: bool,
}

impl SnapshotReads for LocalReads<'_> {
    fn present(&self) -> Timestamp {
        self.edge.clock().stamp()
    }

    fn tables(&self) -> Vec<SnapshotTable> {
        let Some((node, _)) = self.edge.entry_point().node() else { return Vec::new() };
        let table = |entry: &std::sync::Arc<trivet_base::catalog::TableEntry>| SnapshotTable {
            name: entry.descriptor.name.clone(),
            layout: entry.layout.clone(),
            shards: entry.shards.clone(),
            is_view: entry.descriptor.view.is_some(),
        };
        node.directory().tables().map(table).collect()
    }

    fn read(&self, table: &str, key: Bytes, level: ReadLevel, until: Instant) -> BoxFuture<'_, Result<Header>> {
        let edge = self.edge;
        let table = table.to_owned();
        let wrong_type = || Error::internal("the response to a read has the wrong type");
        async move {
            let read = Request::Read(Read { keys: vec![key.clone()], level, any_replica: false });
            // One table in its first copy must not prevent a snapshot of the others. Reads at that version fail.
            let is_uncopied =
                edge.entry_point().node().is_some_and(|(node, _)| node.router().awaits_first_copy(&table));
            let context = Context { beyond_cut: self.beyond_cut || is_uncopied, ..Context::new(until, Rank::TOP) };
            if let (ReadLevel::Linearizable, Some((node, _))) = (level, edge.entry_point().node()) {
                // The read comes first, because it names the cause if the shard is down.
                edge.answer(&table, &read, context).await?;
                node.router().await_transactions(&table, &key, until).await?;
            }

            match edge.answer(&table, &read, context).await? {
                Response::Values(mut values) => values.pop().map(|value| value.header).ok_or_else(wrong_type),
                _ => Err(wrong_type()),
            }
        }
        .boxed()
    }

    fn renewed(&self, until: Instant) -> BoxFuture<'_, ()> {
        let Some((node, _)) = self.edge.entry_point().node() else { return async {}.boxed() };
        let mut changes = node.member().directory_changes();
        async move {
            changes.borrow_and_update();
            let until = until.min(self.edge.clock().now() + RENEWAL_MAX);
            let _ = runtime::timeout_at(until, changes.changed()).await;
        }
        .boxed()
    }
}
