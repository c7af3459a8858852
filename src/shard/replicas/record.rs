//! Replica records: which replicas exist on this node, and which must never exist again.
//!
//! A replica exists if its record is stored. When a replica is destroyed, a tombstone replaces its record, so that no
//! late message and no crash can bring its id back with an empty log.

use bytes::Bytes;
use prost::Message;
use trivet_base::keyspace::side;
use trivet_base::types::{Epoch, Error, Reason, ReplicaId, Result, ShardDescriptor, ShardId, TableId};
use trivet_storage::{self as storage, Batch, Engine, Family, Lookup, Reader, Tier, log_keys};
use trivet_wire::proto::internal::ReplicaRecord;

use crate::replicas::owners;

/// The stored record of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The key of the record: a node stores only that of the shard's newest replica.
    pub shard: ShardId,
    /// Id of the replica in its group.
    pub replica: ReplicaId,
    /// The table of the shard; `TableId::CARRIERS` for a carrier.
    pub table: TableId,
    /// Start of the replica's initial range.
    pub start: Bytes,
    /// End of the replica's initial range.
    pub end: Bytes,
    /// The shard's initial epoch.
    pub epoch: Epoch,
    /// The generation of the replica's group (`ShardDescriptor::generation`).
    pub generation: u32,
    /// Whether this record is a tombstone, which means that the replica has ended.
    pub tombstone: bool,
}

impl Record {
    /// The record of a new replica.
    pub fn of(descriptor: &ShardDescriptor, replica: ReplicaId) -> Record {
        Record {
            shard: descriptor.id,
            replica,
            table: descriptor.table,
            start: descriptor.start.clone().into(),
            end: descriptor.end.clone().into(),
            epoch: descriptor.epoch,
            generation: descriptor.generation,
            tombstone: false,
        }
    }

    fn encode(&self) -> Bytes {
        let record = ReplicaRecord {
            shard: self.shard.0,
            replica: self.replica.0,
            table: self.table.0,
            start: self.start.clone(),
            end: self.end.clone(),
            epoch: self.epoch.0,
            generation: self.generation,
            tombstone: self.tombstone,
        };
        record.encode_to_vec().into()
    }

    fn decode(bytes: Bytes) -> Result<Record> {
        let record = ReplicaRecord::decode(bytes)
            .map_err(|error| Error::new(Reason::Corruption, format!("a replica record cannot be decoded: {error}")))?;
        Ok(Record {
            shard: ShardId(record.shard),
            replica: ReplicaId(record.replica),
            table: TableId(record.table),
            start: record.start,
            end: record.end,
            epoch: Epoch(record.epoch),
            generation: record.generation,
            tombstone: record.tombstone,
        })
    }

    /// The record of the shard's newest replica on this node. It may be a tombstone.
    pub fn load(engine: &dyn Reader, shard: ShardId) -> Result<Option<Record>> {
        match engine.get(Family::Raft, &log_keys::replica(shard), Tier::Disk)? {
            Lookup::Found(bytes) => Record::decode(bytes).map(Some),
            Lookup::Missing | Lookup::NeedsDisk => Ok(None),
        }
    }

    /// All records, tombstones included.
    pub fn load_all(engine: &dyn Reader) -> Result<Vec<Record>> {
        let (start, end) = log_keys::replicas_range();
        let mut cursor = engine.cursor(Family::Raft, &start, &end);
        let mut records = Vec::new();
        cursor.seek_first();
        while let Some((_, value)) = cursor.entry() {
            records.push(Record::decode(Bytes::copy_from_slice(value))?);
            cursor.next();
        }
        cursor.status()?;
        Ok(records)
    }

    /// Durably stores the record of a new replica. The record may only replace the tombstone of an older replica.
    pub fn store(&self, engine: &dyn Engine) -> Result<()> {
        if let Some(before) = Record::load(engine, self.shard)? {
            assert!(
                before.tombstone && before.replica < self.replica,
                "{} of {} must not replace {before:?}",
                self.replica,
                self.shard
            );
        }

        let mut batch = Batch::new();
        if self.has_leftovers(engine)? {
            self.erase(&self.start, &self.end, &mut batch);
        }
        self.put(&mut batch);
        engine.write(batch)?;
        Ok(engine.sync()?)
    }

    /// Whether the range of a new replica contains data that belongs to no replica. If a node crashes while it removes
    /// the files of a former replica, some of the oldest data can remain.
    fn has_leftovers(&self, engine: &dyn Engine) -> Result<bool> {
        let mut any = false;
        for (start, end) in side::stored(&self.start, &self.end) {
            let mut cursor = engine.cursor(Family::Data, &start, &end);
            cursor.seek_first();
            any |= cursor.entry().is_some();
            cursor.status()?;
        }
        Ok(any && owners::other_owner(engine, self.shard, &self.start, &self.end)?.is_none())
    }

    /// Adds the record to a batch.
    pub fn put(&self, batch: &mut Batch) {
        batch.put(Family::Raft, log_keys::replica(self.shard), self.encode());
    }

    /// Ends a replica whose range belongs to another replica on this node: adds a tombstone to the batch, but removes
    /// no data.
    pub fn entomb(&self, batch: &mut Batch) {
        let tombstone = Record { tombstone: true, ..self.clone() };
        batch.put(Family::Raft, log_keys::replica(self.shard), tombstone.encode());
        batch.delete(Family::Data, side::applied(self.shard));
    }

    /// Removes the log, the vote and the applied position of a replica that has ended and was stopped. Returns false
    /// if they were gone already.
    pub fn remove_traces(&self, engine: &dyn Engine) -> storage::Result<bool> {
        assert!(self.tombstone, "{} of {} has not ended", self.replica, self.shard);
        let purged = engine.get(Family::Raft, &log_keys::purged(self.shard), Tier::Disk)?;
        let vote = engine.get(Family::Raft, &log_keys::vote(self.shard), Tier::Disk)?;
        if matches!((purged, vote), (Lookup::Missing, Lookup::Missing)) {
            return Ok(false);
        }

        let mut batch = Batch::new();
        batch.delete(Family::Data, side::applied(self.shard));
        self.delete_log(&mut batch);
        engine.write(batch).map(|()| true)
    }

    pub(crate) fn delete_log(&self, batch: &mut Batch) {
        let (start, end) = log_keys::entries_range(self.shard, 0, u64::MAX);
        batch.delete_range(Family::Log, start, end);
        for key in [log_keys::vote(self.shard), log_keys::purged(self.shard)] {
            batch.delete(Family::Raft, key);
        }
    }

    /// Removes everything that a stopped replica has stored, and leaves a tombstone. `start` and `end` are the
    /// replica's last range.
    pub fn destroy(&self, engine: &dyn Engine, start: &Bytes, end: &Bytes) -> storage::Result<()> {
        // Make sure that no other replica on this node owns a part of the range, because its data would be lost.
        let other = owners::other_owner(engine, self.shard, start, end)?;
        assert_eq!(other, None, "the range to remove with {} of {} belongs to another shard", self.replica, self.shard);

        let mut batch = Batch::new();
        self.erase(start, end, &mut batch);
        let tombstone = Record { tombstone: true, ..self.clone() };
        tombstone.put(&mut batch);
        engine.erase(batch)
    }

    /// Adds to a batch the removal of everything that a replica has stored, except for its record.
    pub(crate) fn erase(&self, start: &Bytes, end: &Bytes, batch: &mut Batch) {
        for (start, end) in side::stored(start, end) {
            batch.delete_range(Family::Data, start, end);
        }
        batch.delete(Family::Data, side::applied(self.shard));
        self.delete_log(batch);
    }
}
