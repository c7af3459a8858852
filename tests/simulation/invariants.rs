//! Invariants that must hold at every moment, checked from outside: in the status of the replicas and in their storage.
//!
//! - An applied entry has the same bytes at the same index on every replica, forever.
//! - A leader of a newer term has every entry that was committed before.
//! - Replicas that have applied the same entries hold equal content, including outcomes of requests and locks.
//! - The stored state of a replica is never ahead of its stored log.
//! - At each of its epochs, a guest has one carrier.
//! - No replica fails.
//! - A watermark of a view never moves back ([`super::views::marks`]).
//! - Locks and commit records agree with the versions ([`super::transactions::locks`]).
//! - If the replicas on a node own every key, they still do after a crash: a split is stored completely or not at all.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message;
use trivet_base::keyspace::{Layout, side};
use trivet_base::types::{Epoch, Partitioning, ShardId, TableId, Timestamp};
use trivet_shard::{Record, Shard, State};
use trivet_storage::{Engine, Family, Lookup, Memory, Reader, Tier, log_keys, mvcc};
use trivet_wire::proto::internal as proto;

use super::cluster::{Cluster, Member};
use super::network::Host;
use super::run::Report;
use super::transactions::{locks::Locks, steps};
use super::views::marks::Marks;

/// Minimum time between two checks of a [sparse](Watch::sparse) watch, in microseconds.
const SPARSE_PAUSE: u64 = 500_000;

/// A Raft group: its shard and its generation.
type GroupId = (ShardId, Option<u32>);

/// Facts about one group, collected from all its replicas.
#[derive(Default)]
struct Known {
    /// For each applied index: the checksum of the entry, the node that was first seen to apply it, and the entry.
    entries: BTreeMap<u64, (u32, Host, Bytes)>,
    /// For each applied index at which a replica's content was checked: the checksum of the content, and the replica's
    /// node.
    contents: BTreeMap<u64, (u32, Host)>,
    committed: u64,
    /// The term of the replica that first reported this index. The leader of an earlier term may lack the entry.
    committed_in: u64,
    /// The newest term in which a leader was seen, and the leader's node.
    led: (u64, Host),
}

/// Checks the invariants of a cluster, and remembers the facts that later checks need.
pub struct Watch {
    report: Report,
    shards: BTreeMap<GroupId, Known>,
    /// The carrier of each shard that was seen as a guest, by the epoch that the shard had there.
    guests: BTreeMap<(ShardId, Epoch), ShardId>,
    /// Index up to which the applied entries of a replica were compared, by node, number of the node's start, and
    /// shard.
    compared: BTreeMap<(Host, u64, GroupId), u64>,
    summed: BTreeMap<(Host, u64, GroupId), u64>,
    installs: BTreeMap<Host, u64>,
    marks: Marks,
    locks: Locks,
    /// For a sparse watch: the time before which it checks nothing.
    rests_until: Option<u64>,
}

impl Watch {
    /// A watch that has seen nothing yet.
    pub fn new(report: Report) -> Watch {
        Watch {
            report,
            shards: BTreeMap::new(),
            guests: BTreeMap::new(),
            compared: BTreeMap::new(),
            summed: BTreeMap::new(),
            installs: BTreeMap::new(),
            marks: Marks::default(),
            locks: Locks::default(),
            rests_until: None,
        }
    }

    /// A watch that skips most checks, which makes a run much cheaper.
    pub fn sparse(report: Report) -> Watch {
        Watch { rests_until: Some(0), ..Watch::new(report) }
    }

    /// Checks all running nodes.
    pub fn look(&mut self, cluster: &Cluster) {
        if let Some(until) = &mut self.rests_until {
            if self.report.micros() < *until {
                return;
            }
            *until = self.report.micros() + SPARSE_PAUSE;
        }

        for member in &cluster.members {
            let Some(node) = member.node() else { continue };
            let installs = member.engine().installs();
            let seen = self.installs.insert(member.id, installs).unwrap_or(0);
            (seen..installs).for_each(|_| self.report.count("snapshots installed"));
            for shard in node.replicas().groups() {
                if let Err(violation) = self.look_at(cluster, member, &shard) {
                    self.report.violation(format!("node {}, {}: {violation}", member.id, shard.id()));
                }
            }
        }
    }

    fn look_at(&mut self, cluster: &Cluster, member: &Member, shard: &Shard) -> Result<(), String> {
        let status = shard.group().status();
        let engine: &dyn Engine = &**member.engine();
        let group = (shard.id(), shard.generation());
        let place = (member.id, member.starts, group);
        if group.1 > Some(0) && !self.shards.contains_key(&group) {
            self.report.count("guests that left their carriers");
        }
        let known = self.shards.entry(group).or_default();
        if let Some(failure) = &status.failure {
            return Err(format!("the replica failed: {failure}"));
        }

        if status.is_leader() && status.term > known.led.0 {
            if status.last_log < known.committed && status.term >= known.committed_in {
                return Err(format!(
                    "it leads term {} with a log up to entry {}, but entry {} was already committed",
                    status.term, status.last_log, known.committed
                ));
            }
            known.led = (status.term, member.id);
            self.report.count("leader elections");
            self.report.event(format_args!("node {} leads {} in term {}", member.id, shard.id(), status.term));
        }

        let compared = self.compared.entry(place).or_insert(0);
        // Entries that a snapshot covers are not compared. The log may still contain other, uncommitted entries at
        // their indexes.
        *compared = (*compared).max(status.purged.unwrap_or(0)).max(status.snapshot.unwrap_or(0));
        // Only applied entries are compared. At an index that is reported as committed, this replica's log may still
        // contain another entry, which it has yet to truncate.
        let (applied, state) = applied(engine, shard.id())?;
        let guests = guests(engine, side::guests_of(shard.id()))?;
        for (guest, state) in &guests {
            match self.guests.insert((*guest, state.epoch), shard.id()) {
                None => self.report.count("shards that joined a carrier"),
                Some(other) if other != shard.id() => return Err(format!("{guest} is also a guest of {other}")),
                Some(_) => {}
            }
        }
        let states: Vec<_> = state.map(|state| (shard.id(), state)).into_iter().chain(guests).collect();
        for (id, state) in &states {
            let is_rebuilding = || {
                let nodes = cluster.members.iter().filter_map(Member::node);
                let mut views = nodes.filter_map(|node| node.directory().descriptor(state.table)?.view.clone());
                views.any(|view| view.rebuilding)
            };
            self.marks.look(*id, (state.epoch, applied), state, is_rebuilding)?;
        }
        let certain = applied.min(member.written(shard.id()));
        while *compared < certain {
            let index = *compared + 1;
            let Some(entry) = stored(engine, Family::Log, &log_keys::entry(shard.id(), index)) else { break };
            let sum = crc32fast::hash(&entry);
            let (first, by, seen) = known.entries.entry(index).or_insert_with(|| {
                steps::count(&entry, &self.report);
                (sum, member.id, entry.clone())
            });
            if *first != sum {
                return Err(format!(
                    "the applied entry {index} is {}, but {} was applied on node {by} ({status:?})",
                    identity(&entry),
                    identity(seen)
                ));
            }
            *compared = index;
        }
        if status.committed > known.committed {
            (known.committed, known.committed_in) = (status.committed, status.term);
        }

        let summed = self.summed.entry(place).or_insert(0);
        // The keys of a replica that has ended belong to another log, although the replica may still run.
        if applied > *summed
            && Record::load(engine, shard.id()).is_ok_and(|record| record.is_some_and(|it| !it.tombstone))
        {
            *summed = applied;
            for (id, state) in &states {
                self.locks.look(member, *id, state, &self.report)?;
            }
            let sum = content(engine, shard.id())?;
            let (first, by) = *known.contents.entry(applied).or_insert((sum, member.id));
            if by != member.id {
                self.report.count("replica contents compared");
                if shard.is_carrier() {
                    self.report.count("carrier contents compared");
                }
            }
            if first != sum {
                return Err(format!("its content after entry {applied} differs from that of node {by}"));
            }
        }
        Ok(())
    }
}

/// Describes an entry: its id, which names the leader that made it, its kind and its size.
fn identity(entry: &Bytes) -> String {
    match proto::Entry::decode(entry.clone()) {
        Ok(proto::Entry { id, payload }) => {
            let kind = match payload {
                Some(proto::entry::Payload::Blank(_)) => "blank",
                Some(proto::entry::Payload::Normal(_)) => "a proposal",
                Some(proto::entry::Payload::Membership(_)) => "a membership",
                None => "nothing",
            };
            format!("{id:?} ({kind}, {} bytes)", entry.len())
        }
        Err(error) => format!("{} bytes that cannot be decoded ({error})", entry.len()),
    }
}

fn stored(reader: &dyn Reader, family: Family, key: &[u8]) -> Option<Bytes> {
    match reader.get(family, key, Tier::Disk) {
        Ok(Lookup::Found(value)) => Some(value),
        _ => None,
    }
}

/// Index of the last entry that a replica has applied, and its applied state.
fn applied(engine: &dyn Engine, shard: ShardId) -> Result<(u64, Option<State>), String> {
    let Some(bytes) = stored(engine, Family::Data, &side::applied(shard)) else { return Ok((0, None)) };
    let state = State::decode(bytes).map_err(|error| error.to_string())?;
    let mark = proto::RaftMark::decode(state.mark.clone().unwrap_or_default()).map_err(|error| error.to_string())?;
    Ok((mark.applied.map_or(0, |id| id.index), Some(state)))
}

/// The stored values in a range of family `Data`, each with the shard that its key names.
fn by_shard(reader: &dyn Reader, (start, end): (Bytes, Bytes)) -> Vec<(ShardId, Bytes)> {
    let mut found = Vec::new();
    let mut cursor = reader.cursor(Family::Data, &start, &end);
    cursor.seek_first();
    while let Some((key, value)) = cursor.entry() {
        found.push((side::shard_of(key).expect("the key names a shard"), Bytes::copy_from_slice(value)));
        cursor.next();
    }
    found
}

/// The guests in a range of keys, with their applied states.
fn guests(reader: &dyn Reader, range: (Bytes, Bytes)) -> Result<Vec<(ShardId, State)>, String> {
    let decode = |(shard, bytes)| Ok((shard, State::decode(bytes).map_err(|error| error.to_string())?));
    by_shard(reader, range).into_iter().map(decode).collect()
}

/// The shards in this engine that are guests, and those that are sealed.
pub fn guests_and_sealed(engine: &Memory) -> (Vec<ShardId>, Vec<ShardId>) {
    let guests = by_shard(engine, side::all_guests()).into_iter().map(|(shard, _)| shard);
    let records = Record::load_all(engine).expect("the memory engine can be read").into_iter();
    (guests.collect(), records.map(|record| record.shard).filter(|&shard| is_sealed(engine, shard)).collect())
}

/// Checksum of everything that a replica holds, with its guests: versions, side records and applied states.
pub fn content(engine: &dyn Engine, shard: ShardId) -> Result<u32, String> {
    let (_, state) = applied(engine, shard)?;
    let Some(state) = state else { return Ok(0) };
    let mut sum = crc32fast::Hasher::new();
    let guests = guests(engine, side::guests_of(shard))?.into_iter().map(|(_, guest)| guest);
    for state in guests.chain([state]) {
        for (start, end) in side::stored(&state.start, &state.end) {
            let mut cursor = engine.cursor(Family::Data, &start, &end);
            cursor.seek_first();
            while let Some((key, value)) = cursor.entry() {
                sum.update(key);
                sum.update(value);
                cursor.next();
            }
        }
        sum.update(&state.encode());
    }
    Ok(sum.finalize())
}

/// The rows of a table's range as a replica stores them, including hidden rows.
pub fn rows(engine: &dyn Engine, layout: &Layout, start: &Bytes, end: &Bytes) -> BTreeMap<Bytes, Bytes> {
    let limits = mvcc::ScanLimits { rows_max: usize::MAX, bytes_max: usize::MAX, count_only: false };
    let page = mvcc::scan(engine, start, end, Timestamp::MAX, 0, false, limits).expect("the memory engine can be read");
    let rows = page
        .rows
        .into_iter()
        .map(|(key, version)| (layout.decode(&key).expect("a key of the table"), version.value.unwrap_or_default()));
    rows.collect()
}

/// Checks that no stored state is ahead of its stored log. Otherwise the log would continue at a wrong index.
pub fn log_holds_state(engine: &Memory) -> Result<(), String> {
    if engine.installs() > 0 {
        // An installed snapshot puts the state ahead of the log until the log is purged.
        return Ok(());
    }
    let (start, end) = log_keys::replicas_range();
    let mut records = engine.cursor(Family::Raft, &start, &end);
    records.seek_first();
    while let Some((_, value)) = records.entry() {
        let record = proto::ReplicaRecord::decode(value).map_err(|error| error.to_string())?;
        let shard = ShardId(record.shard);
        let (applied, _) = applied(engine, shard)?;
        let (from, to) = log_keys::entries_range(shard, 0, u64::MAX);
        let mut entries = engine.cursor(Family::Log, &from, &to);
        entries.seek_last();
        let last = entries.entry().and_then(|(key, _)| log_keys::entry_split(key)).map_or(0, |(_, index)| index);
        let purged = stored(engine, Family::Raft, &log_keys::purged(shard));
        let purged = purged.map(proto::LogId::decode).transpose().map_err(|error| error.to_string())?;
        let purged = purged.map_or(0, |id| id.index);
        if applied > last.max(purged) {
            return Err(format!("the state of {shard} is at entry {applied}, but its log ends at {last}"));
        }
        records.next();
    }
    Ok(())
}

/// Number of stored replicas, including the tombstones of removed ones.
pub fn replicas_stored(engine: &Memory) -> usize {
    let (start, end) = log_keys::replicas_range();
    let mut records = engine.cursor(Family::Raft, &start, &end);
    let mut count = 0;
    records.seek_first();
    while records.entry().is_some() {
        count += 1;
        records.next();
    }
    count
}

/// Whether the replica of the shard in this engine is sealed for a merge.
pub fn is_sealed(engine: &Memory, shard: ShardId) -> bool {
    matches!(applied(engine, shard), Ok((_, Some(state))) if state.sealed_for.is_some())
}

/// Whether the replicas in this engine together own every key of their tables.
pub fn every_key_is_owned(engine: &Memory) -> Result<bool, String> {
    let (start, end) = log_keys::replicas_range();
    let mut records = engine.cursor(Family::Raft, &start, &end);
    let mut owned: BTreeMap<TableId, Vec<(Bytes, Bytes)>> = BTreeMap::new();
    records.seek_first();
    while let Some((_, value)) = records.entry() {
        let record = proto::ReplicaRecord::decode(value).map_err(|error| error.to_string())?;
        records.next();
        if record.tombstone || TableId(record.table) == TableId::CARRIERS {
            continue;
        }
        let range = match applied(engine, ShardId(record.shard))? {
            (_, Some(state)) => (state.start, state.end),
            (_, None) => (record.start, record.end),
        };
        owned.entry(TableId(record.table)).or_default().push(range);
    }
    let departures = by_shard(engine, side::all_departures()).into_iter().map(|(_, bytes)| {
        State::decode(proto::Departure::decode(bytes).expect("a departure").state).expect("the state of a departure")
    });
    for state in guests(engine, side::all_guests())?.into_iter().map(|(_, state)| state).chain(departures) {
        owned.entry(state.table).or_default().push((state.start, state.end));
    }
    let whole = |(table, mut ranges): (TableId, Vec<(Bytes, Bytes)>)| {
        let (first, last) = Layout { table, partitioning: Partitioning::Hash }.table_range();
        ranges.sort();
        let mut covered = first;
        for (start, end) in ranges {
            if start > covered {
                return false;
            }
            covered = covered.max(end);
        }
        covered == last
    };
    Ok(owned.into_iter().all(whole))
}
