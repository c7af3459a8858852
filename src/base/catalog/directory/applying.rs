//! Applies changes of the system table to the catalog cache, and rebuilds the indexes that they affect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;

use super::{Directory, TableEntry, VersionedRow};
use crate::catalog::access;
use crate::catalog::rows::{NodeRow, RowKey, corrupt, decode_row};
use crate::keyspace::{Layout, ShardMap};
use crate::types::{Result, ShardDescriptor, ShardId, TableDescriptor, TableId, TableState, Timestamp};

impl Directory {
    /// Builds the directory from all rows as of `revision`. Each row is a user key, its version and its value.
    pub fn from_rows(
        revision: Timestamp,
        rows: impl IntoIterator<Item = (Bytes, Timestamp, Bytes)>,
    ) -> Result<Directory> {
        Directory::empty().advance(revision, rows.into_iter().map(|(key, version, value)| (key, version, Some(value))))
    }

    /// Like [`Directory::apply`], with all changes up to `revision`. The result has this revision even if no row has
    /// it, as after a write whose conditions failed.
    pub fn advance(
        &self,
        revision: Timestamp,
        changes: impl IntoIterator<Item = (Bytes, Timestamp, Option<Bytes>)>,
    ) -> Result<Directory> {
        let mut directory = self.apply(changes)?;
        directory.revision = directory.revision.max(revision);
        Ok(directory)
    }

    /// Returns the directory after these changes. Each change is a user key, its version and its value, which is `None`
    /// if the row was deleted.
    ///
    /// A change that is not newer than the known row is ignored, so the same change may be applied twice. Pass all rows
    /// of one write in one call.
    ///
    /// Errors: `CORRUPTION` for an invalid row; the message names its key.
    pub fn apply(&self, changes: impl IntoIterator<Item = (Bytes, Timestamp, Option<Bytes>)>) -> Result<Directory> {
        let mut next = self.clone();
        let mut touched = BTreeSet::new();
        for (key, version, value) in changes {
            next.revision = next.revision.max(version);
            let Some(key) = RowKey::parse(&key)? else { continue };
            if next.version(&key).is_none_or(|known| known < version) {
                next.set(&key, version, value.as_deref(), &mut touched)?;
            }
        }

        next.copy_carrier_replicas(&mut touched);
        next.refresh(&touched);
        Ok(next)
    }

    /// Stores or deletes one row. Adds the tables whose derived entries it affects to `touched`.
    fn set(
        &mut self,
        key: &RowKey,
        version: Timestamp,
        value: Option<&[u8]>,
        touched: &mut BTreeSet<TableId>,
    ) -> Result<()> {
        match key {
            RowKey::Cluster => self.cluster = read(key, version, value)?,
            RowKey::Node(id) => {
                let row = read(key, version, value)?;
                check_id(key, row.as_ref().is_none_or(|stored: &VersionedRow<NodeRow>| stored.row.id == *id))?;
                replace(&mut self.nodes, *id, row);
            }
            RowKey::Left(id) => replace(&mut self.left, *id, read(key, version, value)?),
            RowKey::Balancing => self.balancing = read(key, version, value)?,
            RowKey::Zones => self.zones = read(key, version, value)?,
            RowKey::Mirror => self.mirror = read(key, version, value)?,
            RowKey::WriteFloor => self.takeovers = read(key, version, value)?,
            RowKey::Recovery => self.recovery = read(key, version, value)?,
            RowKey::Level => self.level = read(key, version, value)?,
            RowKey::Hold(place) => replace(&mut self.holds, place.clone(), read(key, version, value)?),
            RowKey::Link(name) => {
                replace(&mut self.links, name.clone(), read(key, version, value)?);
                let sources = self.links().filter(|(_, row)| row.link.is_source());
                self.fed = sources.map(|(name, row)| (row.table, name.to_owned())).collect();

                let parts = self.links().flat_map(|(name, row)| row.link.tables.keys().map(move |table| (table, name)));
                self.fed_by_name = parts.map(|(table, name)| (table.clone(), name.to_owned())).collect();
            }
            // A rule of a newer release that this build cannot read has no effect here.
            RowKey::Rule(name) => replace(&mut self.rules, name.clone(), read(key, version, value).unwrap_or_default()),
            RowKey::Setting(name) => replace(&mut self.settings, name.clone(), read(key, version, value)?),
            RowKey::Access(path) => {
                access::set(&mut self.policy, &mut self.approvals, key, path, value)?;
                replace(&mut self.access, path.clone(), value.map(|_| version));
            }
            RowKey::Table(id) => {
                let row = read(key, version, value)?;
                check_id(key, row.as_ref().is_none_or(|stored: &VersionedRow<TableDescriptor>| stored.row.id == *id))?;
                replace(&mut self.descriptors, *id, row);
                touched.insert(*id);
            }
            RowKey::TableName(name) => {
                touched.extend(self.named(name));
                let row = read(key, version, value)?;
                touched.extend(row.as_ref().map(|stored: &VersionedRow<TableId>| stored.row));
                replace(&mut self.names, name.clone(), row);
            }
            RowKey::Fence(id) => replace(&mut self.fences, *id, value.map(|_| version)),
            RowKey::FormerRequests(name) => {
                let row = read(key, version, value)?.map(|stored| VersionedRow { version, row: Arc::new(stored.row) });
                replace(&mut self.former_requests, name.clone(), row);
            }
            RowKey::NameHistory(name) => replace(&mut self.name_histories, name.clone(), read(key, version, value)?),
            RowKey::History(id) => replace(&mut self.histories, *id, read(key, version, value)?),
            RowKey::Locality(id) => replace(&mut self.localities, *id, read(key, version, value)?),
            RowKey::Shard(table, id) => {
                let row = read(key, version, value)?;
                let fits = |stored: &VersionedRow<ShardDescriptor>| stored.row.id == *id && stored.row.table == *table;
                check_id(key, row.as_ref().is_none_or(fits))?;
                let row = row.map(|stored| VersionedRow { version: stored.version, row: Arc::new(stored.row) });
                replace(&mut self.shards, *id, row);
                touched.insert(*table);
            }
            RowKey::Counter(counter) => {
                let row = read(key, version, value)?;
                replace(&mut self.counters, *counter, row);
            }
        }
        Ok(())
    }

    /// Gives each guest the replicas of its carrier. The stored row of a guest lists none.
    fn copy_carrier_replicas(&mut self, touched: &mut BTreeSet<TableId>) {
        let carriers: BTreeMap<ShardId, _> = self.carriers().map(|carrier| (carrier.id, carrier.clone())).collect();
        for VersionedRow { row, .. } in self.shards.values_mut() {
            if let Some(carrier) = row.carrier.and_then(|carrier| carriers.get(&carrier))
                && row.replicas != carrier.replicas
            {
                Arc::make_mut(row).replicas.clone_from(&carrier.replicas);
                touched.insert(row.table);
            }
        }
    }

    /// Rebuilds the derived entries of these tables.
    fn refresh(&mut self, touched: &BTreeSet<TableId>) {
        if touched.is_empty() {
            return;
        }

        let mut shards: BTreeMap<TableId, Vec<Arc<ShardDescriptor>>> = BTreeMap::new();
        for shard in self.shards() {
            if touched.contains(&shard.table) {
                shards.entry(shard.table).or_default().push(shard.clone());
            }
        }

        for &id in touched {
            let entry = self.descriptor(id).filter(|table| table.state == TableState::Ready).and_then(|descriptor| {
                let layout = Layout::of(descriptor);
                // While the shard rows are inconsistent, the former shard map stays in use. That is safe because every
                // shard checks the epoch of a request itself.
                let map = ShardMap::new(shards.remove(&id).unwrap_or_default(), &layout)
                    .ok()
                    .or_else(|| self.table(id).map(|before| before.shards.clone()))?;
                Some(Arc::new(TableEntry { descriptor: descriptor.clone(), layout, shards: map }))
            });
            match entry {
                Some(entry) => self.tables.insert(id, entry),
                None => self.tables.remove(&id),
            };
        }

        let named =
            |(name, stored): (&String, &VersionedRow<TableId>)| Some((name.clone(), self.table(stored.row)?.clone()));
        self.by_name = self.names.iter().filter_map(named).collect();
    }
}

fn read<T: serde::de::DeserializeOwned>(
    key: &RowKey,
    version: Timestamp,
    value: Option<&[u8]>,
) -> Result<Option<VersionedRow<T>>> {
    value.map(|value| Ok(VersionedRow { version, row: decode_row(key, value)? })).transpose()
}

fn replace<K: Ord, T>(rows: &mut BTreeMap<K, T>, key: K, row: Option<T>) {
    match row {
        Some(row) => rows.insert(key, row),
        None => rows.remove(&key),
    };
}

fn check_id(key: &RowKey, fits: bool) -> Result<()> {
    if fits { Ok(()) } else { Err(corrupt(key, "its id differs from the id in its key")) }
}
