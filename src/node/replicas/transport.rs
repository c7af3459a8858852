//! The transport of this node's replicas. It sends no snapshot with rows that are known to be damaged, because the
//! damage would then spread to a majority.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::{BoxFuture, ready};
use tokio::sync::oneshot;
use trivet_base::types::NodeId;
use trivet_raft::{Cut, Outgoing, Transport, TransportError};
use trivet_shard::Summary;
use trivet_wire::proto::internal::{SnapshotHeader, Vote};

use crate::membership::Damage;
use crate::peers::PeerTransport;

/// Sends all frames, and the snapshots without known damage.
pub(super) struct ReplicaTransport {
    pub peers: PeerTransport,
    pub damage: Arc<Damage>,
}

impl Transport for ReplicaTransport {
    fn send(&self, to: NodeId, frame: Outgoing) -> oneshot::Receiver<Result<Bytes, TransportError>> {
        self.peers.send(to, frame)
    }

    fn send_snapshot(
        &self,
        to: NodeId,
        header: SnapshotHeader,
        snapshot: Box<dyn Cut>,
    ) -> BoxFuture<'static, Result<Vote, TransportError>> {
        let is_damaged = |all: Summary| all.states().any(|state| self.damage.overlaps(&state.start, &state.end));
        if Summary::decode(snapshot.summary()).is_ok_and(is_damaged) {
            let why = "this replica is damaged, so another one must lead and send the snapshot";
            return Box::pin(ready(Err(TransportError::Refused(why.to_owned()))));
        }
        self.peers.send_snapshot(to, header, snapshot)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_base::types::{Epoch, TableId};
    use trivet_shard::State;
    use trivet_storage::Memory;

    use super::*;
    use crate::peers::Peers;

    struct SummaryOnly(Bytes);

    impl Cut for SummaryOnly {
        fn mark(&self) -> &Bytes {
            &self.0
        }

        fn summary(&self) -> Bytes {
            self.0.clone()
        }

        fn next_file(&mut self) -> trivet_storage::Result<Option<std::path::PathBuf>> {
            Ok(None)
        }
    }

    #[tokio::test]
    async fn a_snapshot_with_damaged_rows_is_not_sent() {
        let peers = Peers::new(NodeId(1), "", Default::default(), Clock::system(), tokio::sync::mpsc::channel(1).0);
        let damage = Arc::new(Damage::load(Memory::new().unwrap()).unwrap());
        damage.note(&[3], &[5]).unwrap();
        let transport = ReplicaTransport { peers: PeerTransport(peers), damage };
        let send = |end: u8| {
            let state = State::fresh(TableId(1), vec![1].into(), vec![end].into(), Epoch(1));
            transport.send_snapshot(NodeId(2), SnapshotHeader::default(), Box::new(SummaryOnly(state.encode())))
        };
        assert!(matches!(send(4).await, Err(TransportError::Refused(why)) if why.contains("damaged")));
        assert!(matches!(send(3).await, Err(TransportError::Unreachable(_))), "only the address is missing");
    }
}
