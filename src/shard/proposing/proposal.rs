//! The content of a log entry, and its encoding.

use bytes::Bytes;
use prost::Message;
use trivet_base::types::{Epoch, Error, Incarnation, NodeId, ReplicaId, Result, ShardId, Timestamp};
use trivet_wire::proto::internal as log;

use crate::proposing::command::{Command, convert};

/// The content of one log entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proposal {
    /// The leader's wall time when it proposed the entry, or the shard's last timestamp if that is later.
    pub stamped: Timestamp,
    /// The commands, in order.
    pub commands: Vec<Command>,
    /// Trim versions that were replaced at or before this timestamp.
    pub horizon: Option<Timestamp>,
    /// Mark this log position for a checksum, under this name.
    pub checksum: Option<u64>,
    /// All later versions must get timestamps after this one.
    pub passed: Option<Timestamp>,
    /// Whether a version may also store the outcome of its request, so that no separate record is needed.
    pub versions_carry_outcomes: bool,
    /// Split the shard: give the right part of its range to a child.
    pub split: Option<Split>,
    /// Seal the shard, so that the adjacent shard on the left can absorb it.
    pub seal: Option<Seal>,
    /// Absorb the adjacent shard on the right.
    pub absorb: Option<Absorb>,
    /// Abort a merge.
    pub abandon: Option<Abandon>,
    /// In the log of a carrier: one piece for each guest that the entry concerns.
    pub pieces: Vec<Piece>,
    /// In the log of a carrier: change its guests.
    pub exchange: Option<Exchange>,
    /// In the piece of a guest whose table was dropped: end the guest.
    pub retire: bool,
    /// From now on, keep expired values until they are deleted (`changes::expired`).
    pub keep_expired: bool,
    /// The index of an earlier entry that has found only new keys on the leader (`applying::new_keys`), or 0.
    pub new_keys_at: u64,
}

/// The part of a carrier's entry that concerns one guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Piece {
    /// The guest whose ledger applies the piece.
    pub shard: ShardId,
    /// The expected epoch of the guest. If the epoch differs, the piece is refused.
    pub epoch: Epoch,
    /// Commands, a horizon, a checksum mark or a passed time.
    pub proposal: Proposal,
}

impl Piece {
    fn to_log(&self) -> log::Piece {
        log::Piece { shard: self.shard.0, epoch: self.epoch.0, proposal: Some(self.proposal.to_log()) }
    }

    fn from_log(piece: log::Piece) -> Result<Piece> {
        let proposal = Proposal::from_log(piece.proposal.unwrap_or_default())?;
        Ok(Piece { shard: ShardId(piece.shard), epoch: Epoch(piece.epoch), proposal })
    }
}

/// Changes the guests of a carrier. The entry is in the carrier's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The expected epoch of the carrier. If the epoch differs, the entry is refused.
    pub epoch: Epoch,
    /// The epoch at which the joining shards are sealed. They and the carrier get the epoch after this one.
    pub sealed: Epoch,
    /// Log index of the entry that set the carrier's members when the change was proposed. If the members have changed
    /// since, the entry is refused.
    pub members_at: u64,
    /// The shards that become guests.
    pub joining: Vec<ShardId>,
    /// The guests that leave.
    pub leaving: Vec<Leaver>,
}

impl Exchange {
    /// Converts to the log format.
    pub fn to_log(&self) -> log::Exchange {
        log::Exchange {
            epoch: self.epoch.0,
            sealed: self.sealed.0,
            members_at: self.members_at,
            joining: self.joining.iter().map(|shard| shard.0).collect(),
            leaving: self.leaving.iter().map(Leaver::to_log).collect(),
        }
    }

    fn from_log(exchange: log::Exchange) -> Exchange {
        Exchange {
            epoch: Epoch(exchange.epoch),
            sealed: Epoch(exchange.sealed),
            members_at: exchange.members_at,
            joining: exchange.joining.into_iter().map(ShardId).collect(),
            leaving: exchange.leaving.into_iter().map(Leaver::from_log).collect(),
        }
    }
}

/// A guest that gets a group of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaver {
    /// The guest, which keeps this id.
    pub shard: ShardId,
    /// The generation of the new group.
    pub generation: u32,
    /// The initial members of the new group.
    pub replicas: Vec<ChildReplica>,
}

impl Leaver {
    pub(crate) fn to_log(&self) -> log::Leaver {
        let replicas = self.replicas.iter().copied().map(ChildReplica::to_log).collect();
        log::Leaver { shard: self.shard.0, generation: self.generation, replicas }
    }

    pub(crate) fn from_log(leaver: log::Leaver) -> Leaver {
        let replicas = leaver.replicas.into_iter().map(ChildReplica::from_log).collect();
        Leaver { shard: ShardId(leaver.shard), generation: leaver.generation, replicas }
    }
}

/// Aborts a merge. The log of each of the two shards gets such an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Abandon {
    /// The expected epoch of the shard. If the epoch differs, the entry is refused.
    pub epoch: Epoch,
    /// The shard's epoch afterwards.
    pub next: Epoch,
}

impl Abandon {
    /// Converts to the log format.
    pub fn to_log(self) -> log::Abandon {
        log::Abandon { epoch: self.epoch.0, next: self.next.0 }
    }

    fn from_log(abandon: log::Abandon) -> Abandon {
        Abandon { epoch: Epoch(abandon.epoch), next: Epoch(abandon.next) }
    }
}

/// The first half of a merge: seals the right shard. The entry is in that shard's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seal {
    /// The expected epoch of the shard. If the epoch differs, the entry is refused.
    pub epoch: Epoch,
    /// The shard's epoch afterwards. It must be later than the left shard's epoch.
    pub sealed: Epoch,
    /// The adjacent shard on the left, which will absorb this one.
    pub into: ShardId,
    /// Log index of the entry that set the shard's members when the seal was proposed. If the members have changed
    /// since, the seal is refused.
    pub members_at: u64,
}

impl Seal {
    /// Converts to the log format.
    pub fn to_log(self) -> log::Seal {
        log::Seal { epoch: self.epoch.0, into: self.into.0, members_at: self.members_at, sealed: self.sealed.0 }
    }

    fn from_log(seal: log::Seal) -> Seal {
        Seal {
            epoch: Epoch(seal.epoch),
            sealed: Epoch(seal.sealed),
            into: ShardId(seal.into),
            members_at: seal.members_at,
        }
    }
}

/// The second half of a merge: the left shard absorbs the right one. The entry is in the left shard's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Absorb {
    /// The expected epoch of the left shard. If the epoch differs, the entry is refused.
    pub epoch: Epoch,
    /// The adjacent shard on the right.
    pub right: ShardId,
    /// The epoch that the right shard got when it was sealed. The merged shard gets the epoch after this one.
    pub sealed: Epoch,
    /// End of the right shard's range.
    pub end: Bytes,
    /// Log index of the entry that set the left shard's members when the merge was proposed. If the members have
    /// changed since, the merge is refused.
    pub members_at: u64,
}

impl Absorb {
    /// Converts to the log format.
    pub fn to_log(&self) -> log::Absorb {
        log::Absorb {
            epoch: self.epoch.0,
            right: self.right.0,
            sealed: self.sealed.0,
            end: self.end.clone(),
            members_at: self.members_at,
        }
    }

    fn from_log(absorb: log::Absorb) -> Absorb {
        Absorb {
            epoch: Epoch(absorb.epoch),
            right: ShardId(absorb.right),
            sealed: Epoch(absorb.sealed),
            end: absorb.end,
            members_at: absorb.members_at,
        }
    }
}

/// Splits a shard, the parent. The entry is in the parent's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Split {
    /// The expected epoch of the parent. If the epoch differs, the split is refused.
    pub epoch: Epoch,
    /// First encoded key of the right part.
    pub at: Bytes,
    /// The new shard, which gets the right part.
    pub child: ShardId,
    /// Log index of the entry that set the parent's members when the split was proposed. If the members have changed
    /// since, the split is refused.
    pub members_at: u64,
    /// The child's initial members.
    pub replicas: Vec<ChildReplica>,
}

/// An initial member of the group of a split's child, or of a guest that leaves its carrier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChildReplica {
    /// The member's id in the new group.
    pub replica: ReplicaId,
    /// Node that hosts the replica.
    pub node: NodeId,
    /// Random id of the data directory in which the replica may be created.
    pub incarnation: Incarnation,
    /// False for a learner.
    pub voter: bool,
}

impl ChildReplica {
    fn to_log(self) -> log::ChildReplica {
        log::ChildReplica {
            replica: self.replica.0,
            node: self.node.0,
            voter: self.voter,
            incarnation: self.incarnation.0,
        }
    }

    fn from_log(child: log::ChildReplica) -> ChildReplica {
        ChildReplica {
            replica: ReplicaId(child.replica),
            node: NodeId(child.node),
            voter: child.voter,
            incarnation: Incarnation(child.incarnation),
        }
    }
}

impl Split {
    /// Converts to the log format.
    pub fn to_log(&self) -> log::Split {
        log::Split {
            epoch: self.epoch.0,
            at: self.at.clone(),
            child: self.child.0,
            members_at: self.members_at,
            replicas: self.replicas.iter().copied().map(ChildReplica::to_log).collect(),
        }
    }

    fn from_log(split: log::Split) -> Split {
        Split {
            epoch: Epoch(split.epoch),
            at: split.at,
            child: ShardId(split.child),
            members_at: split.members_at,
            replicas: split.replicas.into_iter().map(ChildReplica::from_log).collect(),
        }
    }
}

impl Proposal {
    /// Encodes the payload of a log entry.
    pub fn encode(&self) -> Bytes {
        encode(&self.to_log())
    }

    fn to_log(&self) -> log::Proposal {
        log::Proposal {
            stamped: self.stamped.0,
            commands: self.commands.iter().map(Command::to_log).collect(),
            horizon: self.horizon.map(|timestamp| timestamp.0),
            keep_expired: self.keep_expired,
            checksum: self.checksum,
            passed: self.passed.map(|timestamp| timestamp.0),
            versions_carry_outcomes: self.versions_carry_outcomes,
            split: self.split.as_ref().map(Split::to_log),
            seal: self.seal.map(Seal::to_log),
            absorb: self.absorb.as_ref().map(Absorb::to_log),
            abandon: self.abandon.map(Abandon::to_log),
            pieces: self.pieces.iter().map(Piece::to_log).collect(),
            exchange: self.exchange.as_ref().map(Exchange::to_log),
            retire: self.retire,
            new_keys_at: self.new_keys_at,
        }
    }

    /// Decodes the payload of a log entry.
    pub fn decode(payload: Bytes) -> Result<Proposal> {
        let proposal = log::Proposal::decode(payload)
            .map_err(|error| Error::internal(format!("a log entry cannot be decoded: {error}")))?;
        Proposal::from_log(proposal)
    }

    fn from_log(proposal: log::Proposal) -> Result<Proposal> {
        Ok(Proposal {
            stamped: Timestamp(proposal.stamped),
            commands: convert(proposal.commands, Command::from_log)?,
            horizon: proposal.horizon.map(Timestamp),
            keep_expired: proposal.keep_expired,
            checksum: proposal.checksum,
            passed: proposal.passed.map(Timestamp),
            versions_carry_outcomes: proposal.versions_carry_outcomes,
            split: proposal.split.map(Split::from_log),
            seal: proposal.seal.map(Seal::from_log),
            absorb: proposal.absorb.map(Absorb::from_log),
            abandon: proposal.abandon.map(Abandon::from_log),
            pieces: convert(proposal.pieces, Piece::from_log)?,
            exchange: proposal.exchange.map(Exchange::from_log),
            retire: proposal.retire,
            new_keys_at: proposal.new_keys_at,
        })
    }
}

/// Encodes a proposal whose commands are already in the log format.
pub fn encode(proposal: &log::Proposal) -> Bytes {
    proposal.encode_to_vec().into()
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Action, Condition, Operation, RequestId, Test, Write};

    use super::*;

    fn command() -> Command {
        Command {
            epoch: Epoch(3),
            write: Write {
                request: Some(RequestId { client: 7, sequence: 9, issued_ms: 11 }),
                conditions: vec![
                    Condition { key: "a".into(), test: Test::Absent },
                    Condition { key: "b".into(), test: Test::Version(Timestamp(5)) },
                    Condition { key: "c".into(), test: Test::Value("v".into()) },
                    Condition { key: "d".into(), test: Test::Present },
                ],
                operations: vec![
                    Operation { key: "a".into(), action: Action::Put { value: "x".into(), ttl_ms: Some(4) } },
                    Operation { key: "b".into(), action: Action::Delete },
                    Operation { key: "c".into(), action: Action::Increment { delta: -2 } },
                    Operation { key: "d".into(), action: Action::Rollback { to: Timestamp(6) } },
                ],
            },
            ..Command::default()
        }
    }

    fn split() -> Split {
        let child = |id: u64| ChildReplica {
            replica: ReplicaId(20 + id),
            node: NodeId(id),
            incarnation: Incarnation(30 + id),
            voter: id < 3,
        };
        Split {
            epoch: Epoch(4),
            at: "m".into(),
            child: ShardId(9),
            members_at: 17,
            replicas: [1, 2, 3].map(child).into(),
        }
    }

    fn seal() -> Seal {
        Seal { epoch: Epoch(4), sealed: Epoch(6), into: ShardId(8), members_at: 17 }
    }

    fn absorb() -> Absorb {
        Absorb { epoch: Epoch(4), right: ShardId(9), sealed: Epoch(6), end: "z".into(), members_at: 18 }
    }

    #[test]
    fn a_proposal_survives_encoding_and_decoding() {
        let proposal = Proposal {
            stamped: Timestamp(77),
            commands: vec![command(), Command { epoch: Epoch(0), write: Write::default(), ..Command::default() }],
            horizon: Some(Timestamp(5)),
            keep_expired: true,
            checksum: Some(1),
            passed: Some(Timestamp(6)),
            versions_carry_outcomes: true,
            split: Some(split()),
            seal: Some(seal()),
            absorb: Some(absorb()),
            abandon: Some(Abandon { epoch: Epoch(6), next: Epoch(7) }),
            ..Proposal::default()
        };
        assert_eq!(Proposal::decode(proposal.encode()).unwrap(), proposal);
    }

    /// The encoding of a log entry is a storage format. Changing it breaks the logs of running clusters.
    #[test]
    fn the_encoding_of_log_entries_is_stable() {
        let proposal = Proposal { stamped: Timestamp(77), commands: vec![command()], ..Proposal::default() }.encode();
        let hex: String = proposal.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, include_str!("../testdata/proposal.hex").trim());
        let proposal = Proposal { stamped: Timestamp(77), split: Some(split()), ..Proposal::default() }.encode();
        let hex: String = proposal.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, include_str!("../testdata/split.hex").trim());
        let seal = Some(seal());
        let absorb = Some(absorb());
        let abandon = Some(Abandon { epoch: Epoch(6), next: Epoch(7) });
        let proposal = Proposal { stamped: Timestamp(77), seal, absorb, abandon, ..Proposal::default() }.encode();
        let hex: String = proposal.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, include_str!("../testdata/merge.hex").trim());
    }

    #[test]
    fn a_truncated_log_entry_is_refused() {
        let bytes = Proposal { stamped: Timestamp(77), commands: vec![command()], ..Proposal::default() }.encode();
        assert!(Proposal::decode(bytes.slice(..bytes.len() - 1)).is_err());
    }

    #[test]
    fn the_fingerprint_of_a_command_depends_on_its_payload_but_not_on_its_request_id() {
        let one = command();
        let mut same = one.clone();
        same.write.request = None;
        same.epoch = Epoch(9);
        assert_eq!(one.fingerprint(), same.fingerprint());
        let mut other = one.clone();
        other.write.operations[2].action = Action::Increment { delta: -3 };
        assert_ne!(one.fingerprint(), other.fingerprint());
        let mut shifted = one.clone();
        shifted.write.operations[0].key = "ax".into();
        shifted.write.operations[0].action = Action::Put { value: "".into(), ttl_ms: Some(4) };
        assert_ne!(one.fingerprint(), shifted.fingerprint());
    }
}
