//! Requests to split a shard, and their results.

use bytes::Bytes;
use trivet_base::types::{Error, Result, Slot};

use super::tables::ShardDetails;
use crate::proto::v1;

/// The place at which to split a shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SplitPoint {
    /// The middle: half of the shard's bytes are before it.
    Middle,
    /// Before this user key. All keys of its slot or group stay together in the right part.
    Key(Bytes),
    /// Before this slot of a hash table.
    Slot(Slot),
}

impl SplitPoint {
    /// Decodes the place from a request.
    pub fn decode(at: Option<v1::split_shard_request::At>) -> Result<SplitPoint> {
        use v1::split_shard_request::At;
        Ok(match at {
            None => SplitPoint::Middle,
            Some(At::Key(key)) if key.is_empty() => return Err(Error::invalid("the key to split at is empty")),
            Some(At::Key(key)) => SplitPoint::Key(key),
            Some(At::Slot(slot)) => SplitPoint::Slot(Slot(
                u16::try_from(slot)
                    .map_err(|_| Error::invalid(format!("there is no slot {slot}: use 0 to {}", u16::MAX)))?,
            )),
        })
    }

    /// Encodes the place for a request.
    pub fn encode(self) -> Option<v1::split_shard_request::At> {
        use v1::split_shard_request::At;
        match self {
            SplitPoint::Middle => None,
            SplitPoint::Key(key) => Some(At::Key(key)),
            SplitPoint::Slot(slot) => Some(At::Slot(slot.0.into())),
        }
    }
}

/// Both parts of a shard that was split, or that a dry run would split.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SplitReport {
    /// The parent, with its smaller range.
    pub left: ShardDetails,
    /// The child.
    pub right: ShardDetails,
}

impl From<SplitReport> for v1::SplitShardResponse {
    fn from(report: SplitReport) -> v1::SplitShardResponse {
        v1::SplitShardResponse { left: Some(report.left.into()), right: Some(report.right.into()) }
    }
}

impl TryFrom<v1::SplitShardResponse> for SplitReport {
    type Error = Error;

    fn try_from(response: v1::SplitShardResponse) -> Result<SplitReport> {
        let lacking =
            || Error::internal("the response has no shards; check that client and server versions are compatible");
        let left = response.left.ok_or_else(lacking)?.into();
        Ok(SplitReport { left, right: response.right.ok_or_else(lacking)?.into() })
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Reason;

    use super::*;

    #[test]
    fn split_points_survive_encoding_and_decoding_and_invalid_ones_are_refused() {
        for at in [SplitPoint::Middle, SplitPoint::Key("k".into()), SplitPoint::Slot(Slot(7))] {
            assert_eq!(SplitPoint::decode(at.clone().encode()), Ok(at));
        }
        use v1::split_shard_request::At;
        for at in [At::Key(Bytes::new()), At::Slot(65_536)] {
            assert_eq!(SplitPoint::decode(Some(at)).expect_err("refused").reason, Reason::InvalidRequest);
        }
        assert!(SplitReport::try_from(v1::SplitShardResponse::default()).is_err());
    }
}
