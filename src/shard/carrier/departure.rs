//! A former guest on this node, until the node has created the guest's own replica or removed its data.
//!
//! The carrier cannot create the replica in the batch in which the guest leaves, as a split does. The shard's former
//! replica uses the same keys for its log and state, and on a lagging node it may still run. So the batch only stores
//! a departure. The departure owns the guest's range and survives a crash, and the node completes it in a second step.

use prost::Message;
use trivet_base::keyspace::side;
use trivet_base::types::{Epoch, Result, ShardId};
use trivet_storage::{self as storage, Batch, Engine, Family, Reader};
use trivet_wire::proto::internal as log;

use crate::proposing::proposal::Leaver;
use crate::replicas::owners;
use crate::replicas::record::Record;
use crate::resizing::splitting::{Home, initial_state};
use crate::state::State;

/// The stored remains of a guest that has left its carrier, or whose table was dropped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Departure {
    /// The former guest.
    pub shard: ShardId,
    /// The carrier that the guest has left.
    pub carrier: ShardId,
    /// Its last state as a guest.
    pub(super) state: State,
    /// Its new group. `None` if this node only removes the data.
    pub(super) leaver: Option<Leaver>,
}

impl Departure {
    /// Adds to a batch the change that replaces the guest with this departure.
    pub(super) fn put(&self, batch: &mut Batch) {
        let leaver = self.leaver.as_ref().map(Leaver::to_log);
        let stored = log::Departure { state: self.state.encode(), carrier: self.carrier.0, leaver };
        batch.delete(Family::Data, side::guest(self.carrier, self.shard));
        batch.put(Family::Data, side::departure(self.shard), stored.encode_to_vec());
    }

    /// All departures on this node.
    pub fn load_all(reader: &dyn Reader) -> storage::Result<Vec<Departure>> {
        let decode = |(shard, bytes)| {
            let stored = log::Departure::decode(bytes)
                .map_err(|error| storage::Error::corruption(format!("a departure cannot be decoded: {error}")))?;
            let state = State::decode(stored.state)?;
            let leaver = stored.leaver.map(Leaver::from_log);
            Ok(Departure { shard, carrier: ShardId(stored.carrier), state, leaver })
        };
        owners::by_shard(reader, Family::Data, side::all_departures())?.into_iter().map(decode).collect()
    }

    /// Creates the shard's replica on this node and returns its record. Returns `None` and changes nothing if the new
    /// group has no member in this data directory, or has had one. The former replica must have stopped, and its log
    /// writes must be done.
    pub fn create_replica(&self, engine: &dyn Engine, home: &Home) -> Result<Option<Record>> {
        let Some(Leaver { generation, replicas, .. }) = &self.leaver else { return Ok(None) };
        let mine = replicas.iter().find(|one| one.node == home.node && one.incarnation == home.incarnation);
        let Some(mine) = mine else { return Ok(None) };
        if let Some(former) = Record::load(engine, self.shard)? {
            assert!(former.tombstone, "{} has a replica beside its departure: {former:?}", self.shard);
            if former.generation >= *generation {
                return Ok(None);
            }
        }

        let initial = initial_state(self.shard, replicas)?;
        let state = State { epoch: Epoch(self.state.epoch.0 + 1), mark: Some(initial.mark()), ..self.state.clone() };
        let record = Record {
            shard: self.shard,
            replica: mine.replica,
            table: state.table,
            start: state.start.clone(),
            end: state.end.clone(),
            epoch: state.epoch,
            generation: *generation,
            tombstone: false,
        };

        // One batch passes the range from the departure to the replica, so it has exactly one owner after a crash.
        let mut batch = Batch::new();
        record.delete_log(&mut batch);
        record.put(&mut batch);
        initial.put(&mut batch);
        batch.put(Family::Data, side::applied(self.shard), state.encode());
        batch.delete(Family::Data, side::departure(self.shard));
        engine.write(batch)?;
        Ok(Some(record))
    }

    /// Removes the shard's data from this node. Blocks on the disk.
    pub fn erase(&self, engine: &dyn Engine) -> storage::Result<()> {
        let State { start, end, .. } = &self.state;
        engine.horizons().clear(start, end);

        let mut batch = Batch::new();
        for (start, end) in side::stored(start, end) {
            batch.delete_range(Family::Data, start, end);
        }
        batch.delete(Family::Data, side::departure(self.shard));
        engine.erase(batch)
    }
}
