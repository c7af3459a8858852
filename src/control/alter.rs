//! Changes the name and the settings of a table, and empties a table.

use trivet_base::catalog::change::{self, Alteration, SHARDS_MAX};
use trivet_base::types::{Error, Partitioning, Result, TableDescriptor, Timestamp};
use trivet_node::peers::ask::Question;
use trivet_wire::admin::{NewTable, TableChange, TableDetails};

use super::tables::CreateAsk;
use super::{Control, VERB_TIMEOUT, copies};

/// A request between nodes to change a table.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct AlterAsk {
    table: String,
    change: Alteration,
    dry_run: bool,
}

impl Question for AlterAsk {
    const KIND: &'static str = "alter_table";
    type Answer = (TableDescriptor, Timestamp);
}

impl Control {
    /// Changes a table or view. Returns when the nodes that respond know the change. The balancer then adds or removes
    /// voters.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_EXISTS` if the new name is taken, `INVALID_REQUEST`.
    pub async fn alter_table(&self, wish: TableChange) -> Result<TableDetails> {
        let TableChange { table, new_name, replication, history_ms, read_replicas, read_replica_zone, dry_run } = wish;
        let change = Alteration { name: new_name, replication, history_ms, read_replicas, read_replica_zone };
        let question = AlterAsk { table, change, dry_run };
        let (table, revision) = self.node.member().ask_system_leader_for(&question, VERB_TIMEOUT).await?;
        if !dry_run {
            self.wait_until_known(revision).await;
        }
        let entry = self.node.directory().table(table.id).cloned().ok_or_else(|| change::unknown_table(&table.name))?;
        Ok(copies::details(&table, entry.shards.iter().map(|shard| self.details_of(shard)).collect()))
    }

    /// Changes a table on the leader of shard 0.
    pub(super) async fn alter_here(&self, wish: AlterAsk) -> Result<(TableDescriptor, Timestamp)> {
        let AlterAsk { table: name, change, dry_run } = wish;
        if dry_run {
            let (table, _) = change::alter_table(&self.node.directory(), &name, &change)?;
            return Ok((table, Timestamp::ZERO));
        }
        let altered = self
            .change(|directory| {
                let (table, write) = change::alter_table(directory, &name, &change)?;
                Ok(write.map(|write| (table, write)))
            })
            .await?;
        let table = match altered {
            Some(table) => {
                tracing::info!(table = %table.id, ?change, "altered a table");
                table
            }
            None => change::alter_table(&self.node.directory(), &name, &Alteration::default())?.0,
        };
        Ok((table, self.node.directory().revision()))
    }

    /// Empties a table: an empty one with the same settings and shards takes its place in one write, and the former one
    /// is dropped. Returns when every shard has a leader.
    ///
    /// Errors: `UNKNOWN_TABLE`, `TABLE_IN_USE` if views are derived from the table, `INVALID_REQUEST` for a view.
    pub async fn truncate_table(&self, name: &str, dry_run: bool) -> Result<TableDetails> {
        let former = self.describe_table(name).await?;
        let entry = self.node.directory().table(former.table.id).cloned();
        let entry = entry.ok_or_else(|| change::unknown_table(name))?;
        if entry.descriptor.view.is_some() {
            let text = format!("{name} is a view, whose rows follow from its sources: truncate the sources instead");
            return Err(Error::invalid(text));
        }
        let TableDescriptor { partitioning, read_replicas, read_replica_zone, history_ms, .. } =
            entry.descriptor.clone();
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
        let wish = NewTable {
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
        self.create_asked(CreateAsk::of(wish).emptying()).await
    }
}
