//! Conversion between openraft's types and the protobuf messages of `trivet.internal`.
//!
//! Decoding is strict. A message that lacks a required field is refused with an error that names the field. Missing
//! fields are never replaced by defaults, because a vote or a log id of zeros has a meaning.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use openraft::raft::AppendError;
use prost::Message;
use trivet_base::types::NodeId;
use trivet_wire::proto::internal as proto;

use super::types::{
    AppendRequest, AppendResponse, Command, LeaderId, LogEntry, LogId, Membership, Payload, StoredMembership,
    TransferRequest, Vote, VoteRequest, VoteResponse,
};

/// Why bytes could not be decoded as the expected message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    /// Not a protobuf message of this type.
    #[error("{what} cannot be decoded: {error}")]
    Decode {
        /// The name of the expected message, such as "a vote".
        what: &'static str,
        error: prost::DecodeError,
    },
    /// A required field is missing.
    #[error("{0} is missing")]
    Missing(&'static str),
    /// The fields contradict one another.
    #[error("{what} is invalid: {why}")]
    Invalid {
        /// The name of the message, such as "the membership".
        what: &'static str,
        why: String,
    },
}

type Result<T> = std::result::Result<T, CodecError>;

fn decode<M: Message + Default>(what: &'static str, bytes: Bytes) -> Result<M> {
    M::decode(bytes).map_err(|error| CodecError::Decode { what, error })
}

fn encode(message: &impl Message) -> Bytes {
    message.encode_to_vec().into()
}

fn log_id_to_proto(id: &LogId) -> proto::LogId {
    proto::LogId { term: id.leader_id.term, node: id.leader_id.node_id, index: id.index }
}

fn log_id_from_proto(id: proto::LogId) -> LogId {
    LogId::new(LeaderId { term: id.term, node_id: id.node }, id.index)
}

/// Converts a vote to its message.
pub fn vote_to_proto(vote: &Vote) -> proto::Vote {
    proto::Vote { term: vote.leader_id.term, node: vote.leader_id.node_id, committed: vote.committed }
}

/// Reads a vote from its message.
pub fn vote_from_proto(vote: Option<proto::Vote>) -> Result<Vote> {
    let vote = vote.ok_or(CodecError::Missing("the vote"))?;
    Ok(if vote.committed { Vote::new_committed(vote.term, vote.node) } else { Vote::new(vote.term, vote.node) })
}

fn membership_to_proto(membership: &Membership) -> proto::Membership {
    proto::Membership {
        configs: (membership.get_joint_config().iter())
            .map(|config| proto::Config { voters: config.iter().copied().collect() })
            .collect(),
        members: (membership.nodes()).map(|(&replica, node)| proto::Member { replica, node: node.0 }).collect(),
    }
}

fn membership_from_proto(membership: proto::Membership) -> Result<Membership> {
    let configs: Vec<BTreeSet<u64>> =
        membership.configs.into_iter().map(|config| config.voters.into_iter().collect()).collect();
    let members: BTreeMap<u64, NodeId> =
        membership.members.into_iter().map(|member| (member.replica, NodeId(member.node))).collect();

    if configs.is_empty() && members.is_empty() {
        return Ok(Membership::default());
    }
    Membership::new(configs, members)
        .map_err(|error| CodecError::Invalid { what: "the membership", why: error.to_string() })
}

/// Encodes a vote for storage.
pub fn encode_vote(vote: &Vote) -> Bytes {
    encode(&vote_to_proto(vote))
}

/// Decodes a stored vote.
pub fn decode_vote(bytes: Bytes) -> Result<Vote> {
    vote_from_proto(Some(decode("a vote", bytes)?))
}

/// Encodes a log id for storage.
pub fn encode_log_id(id: &LogId) -> Bytes {
    encode(&log_id_to_proto(id))
}

/// Decodes a stored log id.
pub fn decode_log_id(bytes: Bytes) -> Result<LogId> {
    Ok(log_id_from_proto(decode("a log id", bytes)?))
}

/// Converts the position of a state machine (the applied log id and the members) to a message.
pub fn mark_to_proto(applied: Option<&LogId>, membership: &StoredMembership) -> proto::RaftMark {
    proto::RaftMark {
        applied: applied.map(log_id_to_proto),
        membership: Some(proto::StoredMembership {
            log_id: membership.log_id().as_ref().map(log_id_to_proto),
            membership: Some(membership_to_proto(membership.membership())),
        }),
    }
}

/// Reads the position of a state machine from its message.
pub fn mark_from_proto(mark: proto::RaftMark) -> Result<(Option<LogId>, StoredMembership)> {
    let stored = mark.membership.ok_or(CodecError::Missing("the membership of a mark"))?;
    let membership = membership_from_proto(stored.membership.unwrap_or_default())?;
    let membership = StoredMembership::new(stored.log_id.map(log_id_from_proto), membership);
    Ok((mark.applied.map(log_id_from_proto), membership))
}

/// Encodes the position of a state machine as the opaque mark that the state machine stores.
pub fn encode_mark(applied: Option<&LogId>, membership: &StoredMembership) -> Bytes {
    encode(&mark_to_proto(applied, membership))
}

/// Decodes the position from a stored mark.
pub fn decode_mark(bytes: Bytes) -> Result<(Option<LogId>, StoredMembership)> {
    mark_from_proto(decode("a mark", bytes)?)
}

/// Encodes an entry. The log and the wire use the same bytes.
pub fn encode_entry(entry: &LogEntry) -> Bytes {
    use proto::entry::Payload as Wire;
    let payload = match &entry.payload {
        Payload::Blank => Wire::Blank(true),
        Payload::Normal(command) => Wire::Normal(command.0.clone()),
        Payload::Membership(membership) => Wire::Membership(membership_to_proto(membership)),
    };
    encode(&proto::Entry { id: Some(log_id_to_proto(&entry.id)), payload: Some(payload) })
}

/// Decodes an entry. The entry keeps the bytes, and its payload is a slice of them.
pub fn decode_entry(bytes: Bytes) -> Result<LogEntry> {
    use proto::entry::Payload as Wire;
    let message: proto::Entry = decode("a log entry", bytes.clone())?;
    let id = log_id_from_proto(message.id.ok_or(CodecError::Missing("the log id of an entry"))?);
    let payload = match message.payload.ok_or(CodecError::Missing("the payload of an entry"))? {
        Wire::Blank(_) => Payload::Blank,
        Wire::Normal(bytes) => Payload::Normal(Command(bytes)),
        Wire::Membership(membership) => Payload::Membership(membership_from_proto(membership)?),
    };
    Ok(LogEntry { id, payload, encoded: Some(bytes) })
}

/// Encodes an append request. Entries from the log store already have their encoded bytes. `held` is the index of the
/// last entry that all members hold.
pub fn encode_append(request: &AppendRequest, held: u64) -> Bytes {
    encode(&proto::AppendRequest {
        vote: Some(vote_to_proto(&request.vote)),
        previous: request.prev_log_id.as_ref().map(log_id_to_proto),
        commit: request.leader_commit.as_ref().map(log_id_to_proto),
        entries: (request.entries.iter())
            .map(|entry| entry.encoded.clone().unwrap_or_else(|| encode_entry(entry)))
            .collect(),
        held,
        confirmation: false,
    })
}

/// Encodes the append request that only asks whether the receiver accepts this vote.
pub fn encode_confirmation(vote: &Vote) -> Bytes {
    encode(&proto::AppendRequest { vote: Some(vote_to_proto(vote)), confirmation: true, ..Default::default() })
}

/// The vote of a request from [`encode_confirmation`]. `None` for any other append request.
pub fn decode_confirmation(bytes: Bytes) -> Option<Vote> {
    match proto::AppendRequest::decode(bytes).ok()? {
        proto::AppendRequest { confirmation: true, previous: None, entries, vote, .. } if entries.is_empty() => {
            vote_from_proto(vote).ok()
        }
        _ => None,
    }
}

/// Decodes an append request and the index of the last entry that all members hold.
pub fn decode_append(bytes: Bytes) -> Result<(AppendRequest, u64)> {
    let message: proto::AppendRequest = decode("an append request", bytes)?;

    // In the log's cache, a slice would keep the whole network buffer in memory, with the messages of other groups.
    let copies = message.entries.iter().map(|entry| Bytes::copy_from_slice(entry));
    let request = AppendRequest {
        vote: vote_from_proto(message.vote)?,
        prev_log_id: message.previous.map(log_id_from_proto),
        entries: copies.map(decode_entry).collect::<Result<_>>()?,
        leader_commit: message.commit.map(log_id_from_proto),
    };
    Ok((request, message.held))
}

/// The log id at which an append request ends.
pub fn last_of(request: &AppendRequest) -> Option<LogId> {
    request.entries.last().map(|entry| entry.id).or(request.prev_log_id)
}

/// Encodes the response to an append request that ended at `last`.
pub fn encode_append_response(response: &AppendResponse, last: Option<LogId>) -> Bytes {
    use proto::append_response::Outcome;
    let outcome = match response {
        Ok(matched) if *matched == last => Outcome::Success(true),
        Ok(Some(id)) => Outcome::PartialSuccess(log_id_to_proto(id)),
        // The follower accepted nothing, and its log does not even match at the entry before the request. That is a
        // conflict.
        Ok(None) | Err(AppendError::Conflict { .. }) => Outcome::Conflict(true),
        Err(AppendError::HigherVote(vote)) => Outcome::HigherVote(vote_to_proto(vote)),
    };
    encode(&proto::AppendResponse { outcome: Some(outcome) })
}

/// Decodes the response to a request that contained the entries after `previous`, up to `last`.
pub fn decode_append_response(bytes: Bytes, previous: Option<LogId>, last: Option<LogId>) -> Result<AppendResponse> {
    use proto::append_response::Outcome;
    let message: proto::AppendResponse = decode("the response to an append request", bytes)?;
    Ok(match message.outcome.ok_or(CodecError::Missing("the outcome of an append request"))? {
        Outcome::Success(_) => Ok(last),
        Outcome::PartialSuccess(id) => Ok(Some(log_id_from_proto(id))),
        Outcome::Conflict(_) => {
            let previous = previous.ok_or_else(|| CodecError::Invalid {
                what: "the response to an append request",
                why: "it reports a conflict before the first entry".to_owned(),
            })?;
            Err(AppendError::Conflict { log_id: previous, hint: None })
        }
        Outcome::HigherVote(vote) => Err(AppendError::HigherVote(vote_from_proto(Some(vote))?)),
    })
}

/// Encodes a vote request or a pre-vote request.
pub fn encode_vote_request(request: &VoteRequest) -> Bytes {
    encode(&proto::VoteRequest {
        vote: Some(vote_to_proto(&request.vote)),
        last_log: request.last_log_id.as_ref().map(log_id_to_proto),
        leadership_transfer: request.leadership_transfer_from.is_some(),
    })
}

/// Decodes a vote request or a pre-vote request for a voter whose vote is `own`.
///
/// openraft honours a transfer only from the leader that the voter follows, to protect read leases. Trivet has none, and
/// its message names no leader. So every transfer counts as one from the voter's leader.
pub fn decode_vote_request(bytes: Bytes, own: Option<Vote>) -> Result<VoteRequest> {
    let message: proto::VoteRequest = decode("a vote request", bytes)?;
    let mut request = VoteRequest::new(vote_from_proto(message.vote)?, message.last_log.map(log_id_from_proto));
    request.leadership_transfer_from = own.filter(|_| message.leadership_transfer);
    Ok(request)
}

/// Encodes the response to a vote request.
pub fn encode_vote_response(response: &VoteResponse) -> Bytes {
    encode(&proto::VoteResponse {
        vote: Some(vote_to_proto(&response.vote)),
        granted: response.vote_granted,
        last_log: response.last_log_id.as_ref().map(log_id_to_proto),
    })
}

/// Decodes the response to a vote request.
pub fn decode_vote_response(bytes: Bytes) -> Result<VoteResponse> {
    let message: proto::VoteResponse = decode("the response to a vote request", bytes)?;
    let vote = vote_from_proto(message.vote)?;
    Ok(VoteResponse::new(vote, message.last_log.map(log_id_from_proto), message.granted))
}

/// Encodes the request with which a leader transfers its leadership to another replica.
pub fn encode_transfer(request: &TransferRequest) -> Bytes {
    encode(&proto::TransferRequest {
        from: Some(vote_to_proto(request.from_leader())),
        to_replica: *request.to_node_id(),
        last_log: request.last_log_id().map(log_id_to_proto),
    })
}

/// Decodes the request with which a leader transfers its leadership to another replica.
pub fn decode_transfer(bytes: Bytes) -> Result<TransferRequest> {
    let message: proto::TransferRequest = decode("a transfer request", bytes)?;
    let from = vote_from_proto(message.from)?;
    Ok(TransferRequest::new(from, message.to_replica, message.last_log.map(log_id_from_proto)))
}

#[cfg(test)]
mod tests {
    use openraft::entry::RaftEntry;

    use super::*;

    fn id(index: u64) -> LogId {
        LogId::new(LeaderId { term: 1, node_id: 2 }, index)
    }

    fn joint() -> Membership {
        let nodes: BTreeMap<u64, NodeId> = [(10, NodeId(1)), (20, NodeId(2)), (30, NodeId(3))].into();
        Membership::new(vec![[10, 20].into(), [20].into()], nodes).expect("valid")
    }

    #[test]
    fn the_encoding_of_stored_raft_data_does_not_change() {
        let hex = |bytes: Bytes| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
        let entry = LogEntry::new(id(3), Payload::Normal(Command(Bytes::from_static(b"ab"))));
        assert_eq!(hex(encode_entry(&entry)), "0a060801100218031a026162");
        assert_eq!(hex(encode_entry(&LogEntry::new(id(3), Payload::Blank))), "0a060801100218031001");
        assert_eq!(hex(encode_vote(&Vote::new_committed(1, 2))), "080110021801");
        assert_eq!(hex(encode_log_id(&id(3))), "080110021803");
        let nodes: BTreeMap<u64, NodeId> = [(10, NodeId(1))].into();
        let single = Membership::new(vec![[10].into()], nodes).expect("valid");
        assert_eq!(
            hex(encode_mark(Some(&id(3)), &StoredMembership::new(Some(id(3)), single))),
            "0a0608011002180312150a06080110021803120b0a030a010a1204080a1001"
        );
    }

    #[test]
    fn raft_entries_and_messages_are_unchanged_after_encoding_and_decoding() {
        for payload in [Payload::Blank, Payload::Normal(Command(Bytes::new())), Payload::Membership(joint())] {
            let entry = LogEntry::new(id(0), payload);
            assert_eq!(decode_entry(encode_entry(&entry)).expect("decodes"), entry);
        }
        let members = StoredMembership::new(Some(id(7)), joint());
        assert_eq!(decode_mark(encode_mark(Some(&id(9)), &members)), Ok((Some(id(9)), members)));
        let nothing = StoredMembership::default();
        assert_eq!(decode_mark(encode_mark(None, &nothing)), Ok((None, nothing)));
        for vote in [Vote::new(3, 4), Vote::new_committed(3, 4)] {
            assert_eq!(decode_vote(encode_vote(&vote)), Ok(vote));
        }
        let entries = vec![LogEntry::new(id(1), Payload::Blank), LogEntry::new(id(2), Payload::Membership(joint()))];
        let append = AppendRequest {
            vote: Vote::new_committed(1, 2),
            prev_log_id: Some(id(0)),
            entries: entries.clone(),
            leader_commit: None,
        };
        let received = encode_append(&append, 77);
        let (decoded, held) = decode_append(received.clone()).expect("decodes");
        assert!(received.is_unique(), "the entries keep no network buffer in memory");
        assert_eq!(held, 77);
        assert_eq!((decoded.vote, decoded.prev_log_id, decoded.leader_commit), (append.vote, append.prev_log_id, None));
        assert_eq!(decoded.entries, entries);
        let mut request = VoteRequest::new(Vote::new(3, 4), Some(id(5)));
        let own = Some(Vote::new_committed(2, 7));
        assert_eq!(decode_vote_request(encode_vote_request(&request), own), Ok(request.clone()));
        request.leadership_transfer_from = own;
        assert_eq!(decode_vote_request(encode_vote_request(&request), own), Ok(request));
        let response = VoteResponse::new(Vote::new(3, 4), None, true);
        assert_eq!(decode_vote_response(encode_vote_response(&response)), Ok(response));
        let transfer = TransferRequest::new(Vote::new_committed(3, 4), 20, Some(id(5)));
        assert_eq!(decode_transfer(encode_transfer(&transfer)), Ok(transfer));
        let conflict = AppendError::Conflict { log_id: id(4), hint: None };
        for response in [Ok(Some(id(6))), Ok(Some(id(5))), Err(conflict), Err(AppendError::HigherVote(Vote::new(9, 9)))]
        {
            let encoded = encode_append_response(&response, Some(id(6)));
            assert_eq!(decode_append_response(encoded, Some(id(4)), Some(id(6))), Ok(response));
        }
    }

    #[test]
    fn errors_for_incomplete_messages_name_the_missing_field() {
        assert_eq!(decode_entry(Bytes::new()), Err(CodecError::Missing("the log id of an entry")));
        let no_payload = encode(&proto::Entry { id: Some(log_id_to_proto(&id(1))), payload: None });
        assert_eq!(decode_entry(no_payload), Err(CodecError::Missing("the payload of an entry")));
        assert_eq!(decode_vote_request(Bytes::new(), None), Err(CodecError::Missing("the vote")));
        assert_eq!(decode_mark(Bytes::new()), Err(CodecError::Missing("the membership of a mark")));
        let stranger = proto::Membership { configs: vec![proto::Config { voters: vec![1] }], members: Vec::new() };
        assert!(matches!(membership_from_proto(stranger), Err(CodecError::Invalid { .. })));
        assert!(matches!(decode_vote(Bytes::from_static(b"\xff")), Err(CodecError::Decode { .. })));
    }
}
