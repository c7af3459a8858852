//! The parts of a replica that a carrier shares with its guests: the Raft group, the queue of its proposer, and its
//! gate for reads. A shard with a group of its own has a line to itself.

use std::sync::Arc;

use tokio::sync::{mpsc, watch};
use trivet_base::runtime::{Clock, spawn};
use trivet_raft::{Group, Status, Transport};
use trivet_storage::LogWriter;

use crate::changes::awaited::Awaited;
use crate::proposing::proposer::{self, PendingEntry};
use crate::reads::age::AgeProofs;
use crate::reads::gate::{self, Gate, GateRequest};
use crate::shared::SharedState;

/// One replica of a Raft group, with the queues of its proposer and its gate. Both tasks end when the line is dropped.
pub(crate) struct Line {
    pub group: Group,
    /// The group's last known leader and this replica's role, cheap to read.
    pub status: watch::Receiver<Status>,
    pub writer: LogWriter,
    pub queue: mpsc::Sender<PendingEntry>,
    pub gate: mpsc::Sender<GateRequest>,
    pub proofs: Arc<AgeProofs>,
    pub awaited: Arc<Awaited>,
    /// The state of the shard that owns the group.
    pub owner: Arc<SharedState>,
}

impl Line {
    /// Starts the proposer and the gate of a group.
    pub fn start(
        group: Group,
        owner: Arc<SharedState>,
        writer: LogWriter,
        transport: Arc<dyn Transport>,
        clock: &Clock,
    ) -> Line {
        let (queue, queued) = mpsc::channel(proposer::LINE_COMMANDS_MAX);
        spawn(proposer::run(group.clone(), owner.clone(), writer.clone(), clock.clone(), queued));

        let (gate, waiting) = mpsc::channel(gate::QUEUE_READS_MAX);
        let proofs = Arc::new(AgeProofs::default());
        let awaited = Arc::new(Awaited::new(clock.clone()));
        let gated = Gate {
            group: group.clone(),
            clock: clock.clone(),
            transport,
            shared: owner.clone(),
            proofs: proofs.clone(),
            awaited: awaited.clone(),
        };
        spawn(gated.run(waiting));

        Line { status: group.watch(), group, writer, queue, gate, proofs, awaited, owner }
    }
}
