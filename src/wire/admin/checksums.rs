//! Checksums of the content of a shard's replicas.

use trivet_base::types::{NodeId, ReplicaId, Result, ShardId};

use crate::errors::{error_of_failure, to_failure};
use crate::proto::v1;

/// One replica's entry in a [`ChecksumReport`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaChecksum {
    /// The replica's id in the group.
    pub replica: ReplicaId,
    /// The node that hosts the replica.
    pub node: NodeId,
    /// The checksum, or why the replica could not compute it.
    pub content: Result<Content>,
}

/// The checksum of a replica's content at one position in the shard's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Content {
    /// Index of the last log entry that the replica had applied.
    pub applied: u64,
    /// CRC-32 of the content. It does not depend on how the replica stores the data.
    pub checksum: u32,
    /// Number of versions in the content.
    pub versions: u64,
}

/// The checksums of all replicas of a shard, all after the same log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChecksumReport {
    /// The shard whose replicas were compared.
    pub shard: ShardId,
    /// Whether every replica responded and all checksums are equal.
    pub equal: bool,
    /// Includes the replicas that could not compute a checksum, each with its error.
    pub replicas: Vec<ReplicaChecksum>,
}

impl From<ChecksumReport> for v1::ChecksumResponse {
    fn from(report: ChecksumReport) -> v1::ChecksumResponse {
        let replicas = report.replicas.into_iter().map(|replica| {
            let message =
                v1::ReplicaChecksum { replica: replica.replica.0, node: replica.node.0, ..Default::default() };
            match replica.content {
                Ok(content) => v1::ReplicaChecksum {
                    applied: content.applied,
                    checksum: content.checksum,
                    versions: content.versions,
                    ..message
                },
                Err(error) => v1::ReplicaChecksum { failure: Some(to_failure(&error)), ..message },
            }
        });
        v1::ChecksumResponse { shard: report.shard.0, equal: report.equal, replicas: replicas.collect() }
    }
}

impl From<v1::ChecksumResponse> for ChecksumReport {
    fn from(report: v1::ChecksumResponse) -> ChecksumReport {
        let replicas = report.replicas.into_iter().map(|replica| ReplicaChecksum {
            replica: ReplicaId(replica.replica),
            node: NodeId(replica.node),
            content: match replica.failure {
                Some(failure) => Err(error_of_failure(failure, false)),
                None => {
                    Ok(Content { applied: replica.applied, checksum: replica.checksum, versions: replica.versions })
                }
            },
        });
        ChecksumReport { shard: ShardId(report.shard), equal: report.equal, replicas: replicas.collect() }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Error, Reason};

    use super::*;

    #[test]
    fn checksum_reports_survive_encoding_and_decoding() {
        let content = Ok(Content { applied: 5, checksum: 0xfeed, versions: 12 });
        let replica = |id, content| ReplicaChecksum { replica: ReplicaId(id), node: NodeId(id), content };
        let failed = Err(Error::new(Reason::Corruption, "a block failed its checksum"));
        let report =
            ChecksumReport { shard: ShardId(3), equal: false, replicas: vec![replica(1, content), replica(2, failed)] };
        assert_eq!(ChecksumReport::from(v1::ChecksumResponse::from(report.clone())), report);
    }
}
