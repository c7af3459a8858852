//! The catalog of the node in memory. Each change takes effect at once, and a view is ready when it is created.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::catalog::{Directory, LevelRow, RowKey, TableEntry, encode_row};
use trivet_base::keyspace::Layout;
use trivet_base::types::{
    Edition, Epoch, Error, Incarnation, Level, NodeId, Partitioning, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole,
    Result, SetMember, ShardDescriptor, ShardId, TableDescriptor, TableId, TableState, ViewDescriptor,
};
use trivet_projection::Definition;

#[derive(Default)]
pub struct Catalog {
    pub directory: Arc<Directory>,
}

impl Catalog {
    pub fn table(&self, name: &str) -> Result<Arc<TableEntry>> {
        let unknown = || Error::new(Reason::UnknownTable, format!("there is no table {name}"));
        self.directory.table_by_name(name).cloned().ok_or_else(unknown)
    }

    pub fn set_level(&mut self, level: Level) {
        self.write(vec![(RowKey::Level, encode_row(&LevelRow { level, next: None }))]);
    }

    pub fn create_table(&mut self, name: &str, shards: u32, set: Option<SetMember>) -> Result<()> {
        if self.directory.name_is_taken(name) {
            return Err(Error::new(Reason::TableExists, format!("{name} exists")));
        }
        let table = TableDescriptor {
            id: TableId(self.directory.tables().count() as u32 + 2),
            name: name.to_owned(),
            partitioning: Partitioning::Hash,
            replication: 1,
            desired_replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            history_ms: 0,
            default_ttl_ms: None,
            state: TableState::Ready,
            view: None,
            set,
        };

        let mut rows = vec![
            (RowKey::Table(table.id), encode_row(&table)),
            (RowKey::TableName(name.to_owned()), encode_row(&table.id)),
        ];
        let first_id = self.directory.shards().count() as u64 + 2;
        for (range, id) in Layout::of(&table).initial_ranges(shards.max(1), &[])?.into_iter().zip(first_id..) {
            rows.push((RowKey::Shard(table.id, ShardId(id)), encode_row(&shard(table.id, ShardId(id), range))));
        }
        self.write(rows);
        Ok(())
    }

    /// Returns the name of the view.
    pub fn create_view(&mut self, definition: &str, replaces: bool) -> Result<String> {
        let definition = Definition::parse(definition)?;
        let sources = definition.sources.iter().map(|source| Ok(self.table(&source.table)?.descriptor.id));
        let view = ViewDescriptor {
            definition: definition.to_json(),
            sources: sources.collect::<Result<_>>()?,
            ready: true,
            edition: Edition::of_level(self.directory.level().level),
            ..ViewDescriptor::default()
        };

        if !replaces {
            self.create_table(&definition.name, 1, None)?;
        }
        self.edit(&definition.name, |table| table.view = Some(view))?;
        Ok(definition.name)
    }

    pub fn mark(&mut self, name: &str, set: Option<SetMember>) -> Result<()> {
        assert!(self.directory.level().level >= Level::TABLE_SETS, "nodes of the previous release know no marks");
        self.edit(name, |table| table.set = set)
    }

    fn edit(&mut self, name: &str, change: impl FnOnce(&mut TableDescriptor)) -> Result<()> {
        let mut table = self.table(name)?.descriptor.clone();
        change(&mut table);
        self.write(vec![(RowKey::Table(table.id), encode_row(&table))]);
        Ok(())
    }

    fn write(&mut self, rows: Vec<(RowKey, Bytes)>) {
        let version = self.directory.revision().next();
        let changes = rows.into_iter().map(|(key, value)| (key.encode(), version, Some(value)));
        self.directory = Arc::new(self.directory.apply(changes).expect("valid rows"));
    }
}

fn shard(table: TableId, id: ShardId, (start, end): (Bytes, Bytes)) -> ShardDescriptor {
    let replica = ReplicaDescriptor {
        id: ReplicaId(id.0),
        node: NodeId(1),
        incarnation: Incarnation(1),
        role: ReplicaRole::Voter,
    };
    ShardDescriptor {
        id,
        table,
        start: start.to_vec(),
        end: end.to_vec(),
        epoch: Epoch(1),
        founders: vec![replica.id],
        replicas: vec![replica],
        founded: true,
        split: None,
        unasked: false,
        merge: None,
        merging_into: None,
        carrier: None,
        generation: 0,
        exchange: None,
    }
}
