//! Writes a shard's content to files, as a snapshot for a replica that lags too far behind.
//!
//! The files are written one at a time, when they are needed. Meanwhile, a storage snapshot keeps their content
//! unchanged. The files contain the versions, then the outcome records, then the applied state, each in key order. The
//! applied state includes the log position (`mark`), which matches the data because both come from the same storage
//! snapshot. The receiver installs all files together, so it gets both the data and the position, or neither. The
//! applied state is also sent first, as the summary. So the receiver can refuse the snapshot before it touches the
//! files, for example if another shard's replica on its node owns some of the keys.
//!
//! The snapshot of a carrier contains all its guests, and its summary lists their states.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use trivet_base::keyspace::side;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, Reason, Result, ShardId, TableId};
use trivet_raft::{Cut, Cutter};
use trivet_storage::{self as storage, Engine, Family, Ranges, Reader, TableWriter};
use trivet_wire::proto::internal as log;

use crate::replicas::owners::{self, OwnerKind, RangeOwner};
use crate::replicas::record::Record;
use crate::resizing::merging;
use crate::state::State;

/// A file ends after this many bytes of keys and values. This is large enough that a large shard needs few files, and
/// small enough that a slow receiver needs little disk space.
const FILE_BYTES_MAX: usize = 16 << 20;

/// The applied states in a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    pub(crate) state: State,
    /// The guests of a carrier, in the order of their ids.
    pub(crate) guests: Vec<(ShardId, State)>,
}

impl Summary {
    /// The summary of a shard without guests.
    pub(crate) fn without_guests(state: State) -> Summary {
        Summary { state, guests: Vec::new() }
    }

    /// The stored states of a replica. `None` if it has applied nothing.
    pub(crate) fn load(reader: &dyn Reader, shard: ShardId) -> storage::Result<Option<Summary>> {
        let Some(state) = State::load(reader, shard)? else { return Ok(None) };
        if state.table != TableId::CARRIERS {
            return Ok(Some(Summary::without_guests(state)));
        }
        Ok(Some(Summary { state, guests: owners::guests(reader, side::guests_of(shard))? }))
    }

    fn encode(&self) -> Bytes {
        let listed = |(shard, state): &(ShardId, State)| log::ListedGuest { shard: shard.0, state: state.encode() };
        let guests = log::GuestList { guests: self.guests.iter().map(listed).collect() };
        [&self.state.encode()[..], &guests.encode_to_vec()].concat().into()
    }

    /// Decodes the summary in the header of a snapshot.
    pub fn decode(bytes: Bytes) -> Result<Summary> {
        let list = log::GuestList::decode(bytes.clone())
            .map_err(|error| Error::new(Reason::Corruption, format!("a list of guests cannot be decoded: {error}")))?;
        let guests = list.guests.into_iter().map(|guest| Ok((ShardId(guest.shard), State::decode(guest.state)?)));
        Ok(Summary { state: State::decode(bytes)?, guests: guests.collect::<Result<_>>()? })
    }

    /// The states of the shard and of its guests.
    pub fn states(&self) -> impl Iterator<Item = &State> {
        std::iter::once(&self.state).chain(self.guests.iter().map(|(_, state)| state))
    }

    /// The ranges of family `Data` that the snapshot covers: versions, side records and applied states.
    pub(crate) fn ranges(&self, shard: ShardId) -> Ranges {
        let mut ranges: Ranges = self.states().flat_map(|state| side::stored(&state.start, &state.end)).collect();
        let applied = side::applied(shard);
        ranges.push((applied.clone(), [&applied[..], &[0]].concat().into()));
        if self.state.table == TableId::CARRIERS {
            ranges.push(side::guests_of(shard));
        }
        storage::joined(ranges)
    }

    /// The replicas on this node that end when the snapshot is installed, each with its state: those of shards that
    /// were absorbed, and those that guests had before they joined the carrier.
    pub(crate) fn superseded(&self, engine: &dyn Reader) -> storage::Result<Vec<(Record, State)>> {
        let mut ended = Vec::new();
        for state in self.states() {
            ended.extend(merging::superseded(engine, state)?);
        }
        for (shard, guest) in &self.guests {
            ended.extend(merging::live_replica(engine, *shard)?.filter(|(_, own)| own.epoch < guest.epoch));
        }

        ended.sort_by_key(|(record, _)| record.shard);
        ended.dedup_by_key(|(record, _)| record.shard);
        Ok(ended)
    }

    /// Whether the snapshot may change ranges that other replicas on this node own or could get.
    pub fn concerns_others(&self, engine: &dyn Reader) -> storage::Result<bool> {
        Ok(self.state.table == TableId::CARRIERS || !self.superseded(engine)?.is_empty())
    }

    /// Finds an owner on this node that must keep some of the snapshot's keys.
    fn obstacle(&self, engine: &dyn Engine, shard: ShardId) -> storage::Result<Option<ShardId>> {
        let ended = self.superseded(engine)?;
        for (record, own) in &ended {
            let is_guest = self.guests.iter().any(|(guest, _)| *guest == record.shard);
            if is_guest && own.sealed_for != Some(shard) && !merging::may_replace(engine, own, own)? {
                // Another carrier on this node still needs the replica.
                return Ok(Some(record.shard));
            }
        }

        let guests = owners::guests(engine, side::guests_of(shard))?;
        let is_replaced = |owner: &RangeOwner| match owner.kind {
            OwnerKind::Replica => owner.shard == shard || ended.iter().any(|(record, _)| record.shard == owner.shard),
            OwnerKind::Guest => guests.binary_search_by_key(&owner.shard, |(guest, _)| *guest).is_ok(),
            OwnerKind::Departure => false,
        };
        let overlaps = |owner: &RangeOwner| self.states().any(|state| owner.overlaps(&state.start, &state.end));
        Ok(owners::all(engine)?.iter().find(|owner| !is_replaced(owner) && overlaps(owner)).map(|owner| owner.shard))
    }
}

/// Makes snapshots of one shard. It can be used from any thread.
pub struct SnapshotMaker {
    engine: Arc<dyn Engine>,
    shard: ShardId,
}

impl SnapshotMaker {
    /// Creates a `SnapshotMaker` for a shard that is stored in this engine.
    pub fn new(engine: Arc<dyn Engine>, shard: ShardId) -> SnapshotMaker {
        SnapshotMaker { engine, shard }
    }
}

impl Cutter for SnapshotMaker {
    fn mark(&self) -> storage::Result<Option<Bytes>> {
        Ok(State::load(&*self.engine, self.shard)?.and_then(|state| state.mark))
    }

    fn may_install(&self, summary: &Bytes) -> storage::Result<Result<(), String>> {
        let incoming = match Summary::decode(summary.clone()) {
            Ok(summary) => summary,
            Err(error) => return Ok(Err(error.message)),
        };
        if incoming.states().any(|state| state.start >= state.end) {
            return Ok(Err("its range is missing; check that all nodes run compatible versions".to_owned()));
        }

        if Record::load(&*self.engine, self.shard).map_err(storage::Error::from)?.is_some_and(|record| record.tombstone)
        {
            return Ok(Err("this replica has ended".to_owned()));
        }
        if let Some(ours) = State::load(&*self.engine, self.shard)?
            && !merging::may_replace(&*self.engine, &ours, &incoming.state)?
        {
            return Ok(Err(
                "this replica is sealed for a merge, and the adjacent shard on the left may absorb it at any time"
                    .to_owned(),
            ));
        }

        let other = incoming.obstacle(&*self.engine, self.shard)?;
        Ok(match other {
            None => Ok(()),
            // Either the sender or this node has yet to apply a split or a change of guests. The sender then sends another
            // snapshot.
            Some(other) => Err(format!("it covers keys that {other} owns on this node, so one of them is outdated")),
        })
    }

    fn cut(&self, directory: &Path) -> storage::Result<Box<dyn Cut>> {
        let reader = self.engine.snapshot();
        let summary = Summary::load(&*reader, self.shard)?
            .ok_or_else(|| storage::Error::corruption("a shard that has applied nothing has no snapshot"))?;
        let mark = summary.state.mark.clone().unwrap_or_default();

        let mut ranges = summary.ranges(self.shard);
        if planted::is(Bug::OutcomesLostInSnapshot) {
            ranges.retain(|(start, _)| !start.starts_with(&side::OUTCOMES.to_be_bytes()));
        }
        if planted::is(Bug::LocksLostInSnapshot) {
            ranges.retain(|(start, _)| !start.starts_with(&side::PENDING.to_be_bytes()));
        }

        ranges.reverse();
        Ok(Box::new(OutgoingSnapshot {
            engine: self.engine.clone(),
            reader,
            mark,
            summary: summary.encode(),
            directory: directory.to_owned(),
            ranges,
            files: 0,
        }))
    }
}

/// A snapshot that is being written. `ranges` contains the ranges that are not written yet, in reverse order.
struct OutgoingSnapshot {
    engine: Arc<dyn Engine>,
    reader: Arc<dyn Reader>,
    mark: Bytes,
    summary: Bytes,
    directory: PathBuf,
    ranges: Vec<(Bytes, Bytes)>,
    files: u32,
}

impl Cut for OutgoingSnapshot {
    fn mark(&self) -> &Bytes {
        &self.mark
    }

    fn summary(&self) -> Bytes {
        self.summary.clone()
    }

    fn next_file(&mut self) -> storage::Result<Option<PathBuf>> {
        let path = self.directory.join(format!("{:06}.sst", self.files));
        let mut file: Option<Box<dyn TableWriter>> = None;
        let mut bytes = 0;

        while let Some((start, end)) = self.ranges.pop() {
            let mut cursor = self.reader.cursor(Family::Data, &start, &end);
            cursor.seek_first();
            let mut rest = None;
            while let Some((key, value)) = cursor.entry() {
                if bytes >= FILE_BYTES_MAX {
                    rest = Some(Bytes::copy_from_slice(key));
                    break;
                }

                let writer = match &mut file {
                    Some(writer) => writer,
                    None => file.insert(self.engine.table_writer(&path)?),
                };
                writer.add(key, value)?;
                bytes += key.len() + value.len();
                cursor.next();
            }
            cursor.status()?;

            // The file is full. The next one begins with the rest of this range.
            if let Some(rest) = rest {
                drop(cursor);
                self.ranges.push((rest, end));
                break;
            }
        }

        match file {
            Some(writer) => {
                writer.finish()?;
                self.files += 1;
                Ok(Some(path))
            }
            None => Ok(None),
        }
    }
}
