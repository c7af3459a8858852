//! Recovery of a group that has lost its quorum for good: reads what one stopped replica holds, and turns that replica
//! into the whole group.
//!
//! [`StoppedReplica::read`] reads the log of a replica that is not running. [`StoppedReplica::take_over`] makes this
//! replica the only voter of its group, in one batch. It appends two entries in a new term: the membership with this
//! one voter, and an entry with the caller's payload. When the replica starts, it elects itself, and everything in its
//! log is then committed.
//!
//! Invariants
//! - *The replica gets a new id.* Each message names the replica that it is for. So messages from former members,
//!   whatever their term, cannot reach this replica, depose it or truncate its log. The replica cannot reach the former
//!   members either.
//! - If several replicas survive, the one with the greatest last [`Position`] must be used, as in an election. It has
//!   every entry that any survivor can know to be committed. The reason: its last entry comes from a leader that had
//!   all these entries, and logs that agree in one entry agree in all entries before it.
//! - No entry after the applied position is removed. These entries take effect, although it is not known whether they
//!   were committed. That is correct, because no client got a response that they have no effect.
//!
//! Out of scope: which groups have lost their quorum, and which replicas survive (`recover`).

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::{NodeId, ReplicaId, ShardId};
use trivet_storage::{self as storage, Batch, Family, Lookup, Reader, Tier, log_keys};

use super::codec::{self, CodecError};
use super::machine::Entry;
use super::types::{Command, LeaderId, LogEntry, LogId, Membership, Payload, StoredMembership, Vote};

/// A position in a log. Positions are ordered as in elections: the greater one is more advanced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub struct Position {
    /// Term in which the entry was proposed.
    pub term: u64,
    /// The leader that proposed the entry.
    pub leader: ReplicaId,
    /// Index of the entry.
    pub index: u64,
}

/// The stored Raft state of a stopped replica.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct StoppedReplica {
    /// The highest term in which the replica has voted.
    pub voted_in: u64,
    /// Position of the last log entry, or the applied position if a snapshot is ahead of the log. None if the replica
    /// holds nothing.
    pub last: Option<Position>,
    /// Position of the last applied entry.
    pub applied: Option<Position>,
    /// The sets of voters in the newest configuration of the log. A decision needs a majority in each set. There are
    /// two sets during a change of voters, and none if the replica knows no configuration.
    pub quorums: Vec<BTreeSet<ReplicaId>>,
    /// All members and their nodes.
    pub members: BTreeMap<ReplicaId, NodeId>,
    /// Whether the applied state is ahead of the log, because a crash came between the installation of a snapshot and
    /// the trimming of the log.
    pub ahead_of_log: bool,
}

fn position(id: &LogId) -> Position {
    Position { term: id.leader_id.term, leader: ReplicaId(id.leader_id.node_id), index: id.index }
}

impl StoppedReplica {
    /// Reads the stored state of a replica. `mark` is the log position that is stored with the applied state. Calls
    /// `each` in log order with every entry after that position, in the form in which a state machine gets entries.
    pub fn read(
        reader: &dyn Reader,
        group: ShardId,
        mark: Option<Bytes>,
        mut each: impl FnMut(Entry),
    ) -> storage::Result<StoppedReplica> {
        let corrupt = |error: CodecError| storage::Error::corruption(format!("the log of {group}: {error}"));
        let stored = |key: Bytes| match reader.get(Family::Raft, &key, Tier::Disk)? {
            Lookup::Found(bytes) => Ok(Some(bytes)),
            Lookup::Missing | Lookup::NeedsDisk => Ok::<_, storage::Error>(None),
        };

        let vote = stored(log_keys::vote(group))?.map(codec::decode_vote).transpose().map_err(corrupt)?;
        let purged = stored(log_keys::purged(group))?.map(codec::decode_log_id).transpose().map_err(corrupt)?;
        let (applied, mut membership) = match mark.filter(|mark| !mark.is_empty()) {
            Some(mark) => codec::decode_mark(mark).map_err(corrupt)?,
            None => (None, StoredMembership::default()),
        };

        let mut last = purged;
        let from = applied.max(purged).map_or(0, |id| id.index + 1);
        let first = purged.map_or(0, |id| id.index + 1);
        let (start, end) = log_keys::entries_range(group, first, u64::MAX);
        let mut cursor = reader.cursor(Family::Log, &start, &end);
        cursor.seek_last();
        if let Some((_, value)) = cursor.entry() {
            last = Some(codec::decode_entry(Bytes::copy_from_slice(value)).map_err(corrupt)?.id);
        }

        // The mark contains the members at the applied position. Later entries may change them.
        cursor.seek(&log_keys::entry(group, from));
        while let Some((_, value)) = cursor.entry() {
            let entry = codec::decode_entry(Bytes::copy_from_slice(value)).map_err(corrupt)?;
            let payload = match entry.payload {
                Payload::Membership(members) => {
                    membership = StoredMembership::new(Some(entry.id), members);
                    None
                }
                Payload::Normal(Command(payload)) => Some(payload),
                Payload::Blank => None,
            };
            let members_at = membership.log_id().as_ref().map_or(0, |id| id.index);
            each(Entry { index: entry.id.index, payload, members_at });
            cursor.next();
        }
        cursor.status()?;

        let membership = membership.membership();
        let replicas = |config: &BTreeSet<u64>| config.iter().copied().map(ReplicaId).collect::<BTreeSet<_>>();
        Ok(StoppedReplica {
            voted_in: vote.map_or(0, |vote| vote.leader_id.term),
            last: last.max(applied).as_ref().map(position),
            applied: applied.as_ref().map(position),
            quorums: membership.get_joint_config().iter().map(replicas).filter(|voters| !voters.is_empty()).collect(),
            members: membership.nodes().map(|(&replica, &node)| (ReplicaId(replica), node)).collect(),
            ahead_of_log: last < applied,
        })
    }

    /// Whether the replicas that are `alive` can continue the group: they need a majority in each set of voters. False
    /// if there are no voters.
    pub fn has_quorum(&self, alive: impl Fn(ReplicaId) -> bool) -> bool {
        let majority = |voters: &BTreeSet<ReplicaId>| 2 * voters.iter().filter(|&&id| alive(id)).count() > voters.len();
        !self.quorums.is_empty() && self.quorums.iter().all(majority)
    }

    /// Number of entries after the last applied one. The stored state does not show whether they were committed.
    pub fn unapplied(&self) -> u64 {
        let next = |at: Option<Position>| at.map_or(0, |at| at.index + 1);
        next(self.last).saturating_sub(next(self.applied))
    }

    /// Adds changes to `batch` that make this replica the only member of its group, under the id `new_id`, and append
    /// an entry with each of the `payloads` to its log. The replica must not be empty. In the same batch, the caller
    /// must store the new id in the replica's record (`ReplicaRecord`).
    pub fn take_over(&self, group: ShardId, new_id: ReplicaId, node: NodeId, payloads: Vec<Bytes>, batch: &mut Batch) {
        let last = self.last.expect("only a replica that holds something can continue a group");

        // The new entries must follow the applied position without a gap, so finish the interrupted trim.
        if self.ahead_of_log {
            let applied = self.applied.expect("a state ahead of the log has an applied position");
            let leader = LeaderId { term: applied.term, node_id: applied.leader.0 };
            let (start, end) = log_keys::entries_range(group, 0, u64::MAX);
            batch.delete_range(Family::Log, start, end);
            batch.put(Family::Raft, log_keys::purged(group), codec::encode_log_id(&LogId::new(leader, applied.index)));
        }

        let term = self.voted_in.max(last.term) + 1;
        let leader = LeaderId { term, node_id: new_id.0 };
        let voters = BTreeSet::from([new_id.0]);
        let members =
            Membership::new(vec![voters], BTreeMap::from([(new_id.0, node)])).expect("one voter is a valid membership");

        let payloads = payloads.into_iter().map(|payload| Payload::Normal(Command(payload)));
        for (at, payload) in (last.index + 1..).zip([Payload::Membership(members)].into_iter().chain(payloads)) {
            let entry = LogEntry { id: LogId::new(leader, at), payload, encoded: None };
            batch.put(Family::Log, log_keys::entry(group, at), codec::encode_entry(&entry));
        }
        batch.put(Family::Raft, log_keys::vote(group), codec::encode_vote(&Vote::new(term, new_id.0)));
    }
}

/// Functions that write log entries directly, for tests that read stopped stores.
pub mod testing {
    use super::*;

    /// Adds an entry without a payload to a group's log.
    pub fn blank(group: ShardId, at: Position, batch: &mut Batch) {
        put(group, at, Payload::Blank, batch);
    }

    /// Adds an entry with a payload to a group's log.
    pub fn entry(group: ShardId, at: Position, payload: Bytes, batch: &mut Batch) {
        put(group, at, Payload::Normal(Command(payload)), batch);
    }

    fn put(group: ShardId, at: Position, payload: Payload, batch: &mut Batch) {
        let id = LogId::new(LeaderId { term: at.term, node_id: at.leader.0 }, at.index);
        let entry = LogEntry { id, payload, encoded: None };
        batch.put(Family::Log, log_keys::entry(group, at.index), codec::encode_entry(&entry));
    }
}

#[cfg(test)]
mod tests {
    use trivet_storage::{Engine, Memory};

    use super::*;

    #[test]
    fn a_replica_whose_snapshot_is_ahead_of_its_log_continues_from_the_snapshot() {
        let group = ShardId(7);
        let old = ReplicaId(3);
        let new_id = ReplicaId(70);
        let node = NodeId(1);
        let memory = Memory::new().expect("a directory");
        let mut batch = Batch::new();
        for index in 1..=3 {
            testing::blank(group, Position { term: 1, leader: old, index }, &mut batch);
        }
        memory.write(batch).expect("written");
        let applied = LogId::new(LeaderId { term: 2, node_id: 3 }, 10);
        let voters = BTreeSet::from([3, 4, 5]);
        let nodes: BTreeMap<u64, NodeId> = voters.iter().map(|&voter| (voter, NodeId(voter))).collect();
        let members = Membership::new(vec![voters], nodes).expect("a group");
        let mark = codec::encode_mark(Some(&applied), &StoredMembership::new(Some(applied), members));
        let read = || StoppedReplica::read(&*memory, group, Some(mark.clone()), |_| ()).expect("it can be read");
        let before = read();
        assert!(before.ahead_of_log && before.last == before.applied && before.unapplied() == 0, "{before:?}");

        let mut batch = Batch::new();
        before.take_over(group, new_id, node, vec!["recovered".into()], &mut batch);
        memory.write(batch).expect("written");
        let mut seen = Vec::new();
        let after = StoppedReplica::read(&*memory, group, Some(mark.clone()), |entry| seen.push(entry))
            .expect("it can be read");
        assert_eq!(after.last, Some(Position { term: 3, leader: new_id, index: 12 }));
        assert_eq!((after.quorums, after.ahead_of_log), (vec![BTreeSet::from([new_id])], false));
        let payloads: Vec<_> = seen.into_iter().map(|entry| (entry.index, entry.payload, entry.members_at)).collect();
        assert_eq!(payloads, [(11, None, 11), (12, Some("recovered".into()), 11)], "no entry of the older log is left");
    }
}
