//! Changes the names and the settings of tables, and empties a table.

use futures::future::BoxFuture;
use trivet_base::catalog::change::{self, Alteration, LocalityChange, Renaming, SHARDS_MAX};
use trivet_base::types::{Error, Partitioning, Result, TableDescriptor, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_wire::admin::{NewTable, TableChange, TableDetails};

use crate::catalog_writes::fences::Unfenced;
use crate::catalog_writes::revisions::wait_until_known;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::ask_leader;
use crate::schema::locality::{check_change, check_owner_can_end};
use crate::schema::sets::require_sets;
use crate::schema::tables::{CreateAsk, describe_table, request_creation};
use crate::sharding::copies;
use crate::sharding::shards::details_of;

/// A request between nodes to change a table.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct AlterAsk {
    table: String,
    change: Alteration,
    #[serde(default)]
    locality: LocalityChange,
    dry_run: bool,
}

impl Question for AlterAsk {
    const KIND: &'static str = "alter_table";
    type Answer = (TableDescriptor, Timestamp);
}

/// A request between nodes to rename several tables at once.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RenameAsk(Vec<Renaming>);

impl Question for RenameAsk {
    const KIND: &'static str = "rename_tables";
    type Answer = Timestamp;
}

impl Control {
    /// Changes a table or view. Returns when the nodes that respond know the change. The balancer then adds or removes
    /// voters.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_EXISTS` if the new name is taken, `INVALID_REQUEST`.
    pub fn alter_table(&self, request: TableChange) -> BoxFuture<'_, Result<TableDetails>> {
        self.alter_table_with_ttl(request, None)
    }

    /// Like [`Control::alter_table`], and changes the default time to live. `None` keeps it, and 0 removes it.
    pub fn alter_table_with_ttl(
        &self,
        request: TableChange,
        ttl_ms: Option<u64>,
    ) -> BoxFuture<'_, Result<TableDetails>> {
        self.alter_table_with_locality(request, ttl_ms, LocalityChange::default())
    }

    /// Like [`Control::alter_table_with_ttl`], and changes the family and the owner in the same write.
    #[doc(hidden)]
    pub fn alter_table_with_locality(
        &self,
        request: TableChange,
        ttl_ms: Option<u64>,
        locality: LocalityChange,
    ) -> BoxFuture<'_, Result<TableDetails>> {
        Box::pin(alter_table(&self.node, request, ttl_ms, locality))
    }

    /// Renames tables and views, all together or not at all. Returns when the nodes that respond know the change.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_EXISTS`, `TABLE_IN_USE`, `INVALID_REQUEST`.
    pub fn rename_tables(&self, tables: Vec<Renaming>) -> BoxFuture<'_, Result<()>> {
        Box::pin(rename_tables(&self.node, tables))
    }

    /// Empties a table: an empty one with the same settings and shards takes its place in one write, and the former one
    /// is dropped. Returns when every shard has a leader.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_IN_USE` if views or links need the table, `INVALID_REQUEST` for a view.
    pub fn truncate_table<'a>(&'a self, name: &'a str, dry_run: bool) -> BoxFuture<'a, Result<TableDetails>> {
        Box::pin(truncate_table(&self.node, name, dry_run))
    }
}

/// Renames tables and views, all together or not at all.
pub async fn rename_tables(node: &Node, tables: Vec<Renaming>) -> Result<()> {
    if tables.iter().any(|table| table.set.is_some()) {
        require_sets(node).await?;
    }

    let revision = ask_leader(node, &RenameAsk(tables)).await?;
    wait_until_known(node, revision).await;
    Ok(())
}

/// Renames tables and views on the leader of shard 0.
pub async fn rename_here(writer: &CatalogWriter, RenameAsk(tables): RenameAsk) -> Result<Timestamp> {
    if writer.write_if_due(|directory| change::rename_tables(directory, &tables)).await? {
        tracing::info!(?tables, "renamed tables");
    }
    Ok(writer.revision())
}

/// Changes a table or view.
pub async fn alter_table(
    node: &Node,
    request: TableChange,
    default_ttl_ms: Option<u64>,
    locality: LocalityChange,
) -> Result<TableDetails> {
    check_change(node, &locality)?;
    check_owner_can_end(node, &request.table, &locality)?;

    let TableChange { table, new_name, replication, history_ms, read_replicas, read_replica_zone, dry_run } = request;
    let change =
        Alteration { name: new_name, replication, history_ms, default_ttl_ms, read_replicas, read_replica_zone };
    let question = AlterAsk { table, change, locality, dry_run };
    let (table, revision) = ask_leader(node, &question).await?;
    if !dry_run {
        wait_until_known(node, revision).await;
    }

    let entry = node.directory().table(table.id).cloned().ok_or_else(|| change::unknown_table(&table.name))?;
    Ok(copies::details(&table, entry.shards.iter().map(|shard| details_of(node, shard)).collect()))
}

/// Changes a table on the leader of shard 0.
pub async fn alter_here(writer: &CatalogWriter, request: AlterAsk) -> Result<(TableDescriptor, Timestamp)> {
    let node = writer.node();
    let AlterAsk { table: name, change, locality, dry_run } = request;
    if dry_run {
        let directory = node.directory();
        let (table, write) = change::alter_table_with_locality(&directory, &name, &change, &locality)?;
        writer.rehearse(&directory, write, Unfenced::Refuse).await?;
        return Ok((table, Timestamp::ZERO));
    }

    let altered = writer
        .change(|directory| {
            let (table, write) = change::alter_table_with_locality(directory, &name, &change, &locality)?;
            Ok(write.map(|write| (table, write)))
        })
        .await?;

    let table = match altered {
        Some(table) => {
            tracing::info!(table = %table.id, ?change, ?locality, "altered a table");
            table
        }
        None => change::alter_table(&node.directory(), &name, &Alteration::default())?.0,
    };
    Ok((table, writer.revision()))
}

/// Empties a table: an empty one with the same settings and shards takes its place in one write.
pub async fn truncate_table(node: &Node, name: &str, dry_run: bool) -> Result<TableDetails> {
    let former = describe_table(node, name).await?;
    let entry = node.directory().table(former.table.id).cloned();
    let entry = entry.ok_or_else(|| change::unknown_table(name))?;
    if entry.descriptor.view.is_some() {
        let text = format!("{name} is a view, whose rows follow from its sources: delete their rows, or drop the view");
        return Err(Error::invalid(text));
    }

    let TableDescriptor { partitioning, read_replicas, read_replica_zone, history_ms, .. } = entry.descriptor.clone();
    let starts = entry.shards.iter().skip(1).filter_map(|shard| entry.layout.decode(&shard.start).ok());
    // A table that was split very often begins with fewer shards.
    let split_points: Vec<_> = match partitioning {
        Partitioning::Hash => Vec::new(),
        Partitioning::Range { .. } => starts.step_by(entry.shards.len().div_ceil(SHARDS_MAX)).collect(),
    };
    let shards = match partitioning {
        Partitioning::Hash => entry.shards.len().min(SHARDS_MAX),
        Partitioning::Range { .. } => split_points.len() + 1,
    };

    let request = NewTable {
        name: name.to_owned(),
        partitioning,
        shards: shards as u32,
        split_points,
        replication: None,
        read_replicas,
        read_replica_zone,
        history_ms,
        dry_run,
    };
    request_creation(node, CreateAsk::from_request(request).emptying()).await
}
