//! Runs the view workers of this node. There is one for each pair of a source shard that the node leads and a view
//! derived from that source. Also runs the tasks that delete expired rows of these shards (`expiry`).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Task, sleep, spawn};
use trivet_base::types::{Edition, Problem, ShardId, TableId};
use trivet_shard::Shard;

use super::delivery::store_watermarks;
use super::expiry::Deleters;
use super::lag::{Lags, WorkerProgress};
use super::metrics;
use super::rounds::Rounds;
use super::worker::{self, Maintenance};
use crate::membership::quiet_spans::WorkerBoard;
use crate::replicas::Fitness;

/// Interval at which the node checks which workers it needs.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Starts and stops workers until the node stops. Keeps the `problems` of their views up to date.
pub async fn run(
    maintenance: Arc<Maintenance>,
    rounds: Arc<Rounds>,
    fitness: Arc<Fitness>,
    problems: Arc<Mutex<Vec<Problem>>>,
) {
    let member = &maintenance.member;
    let mut workers: HashMap<(TableId, ShardId), RunningWorker> = HashMap::new();
    let mut lags = Lags::default();
    let mut deleters = Deleters::default();

    loop {
        arrange(&maintenance, &mut workers);
        rounds.arrange();
        deleters.arrange(member, &fitness);
        let progress = workers.iter().map(|((view, _), worker)| (*view, &worker.replica, &worker.progress));
        *problems.lock() = lags.measure(member, &maintenance.stops, progress, rounds.lags());

        let mut changes = member.directory_changes();
        tokio::select! {
            _ = changes.changed() => {}
            () = sleep(CHECK_INTERVAL) => {}
            () = member.life().stopping() => break,
        }
    }

    workers.into_values().for_each(|worker| worker.task.abort());
    rounds.stop();
    deleters.stop();
}

/// The task of a worker, with the inputs that it was started for.
struct RunningWorker {
    /// If the definition, the edition or the replica changes, the worker is replaced.
    definition: String,
    edition: Edition,
    replica: Arc<Shard>,
    progress: WorkerProgress,
    board: Arc<WorkerBoard>,
    task: Task<()>,
}

/// Starts the workers that are missing and stops those that are not needed.
fn arrange(maintenance: &Arc<Maintenance>, workers: &mut HashMap<(TableId, ShardId), RunningWorker>) {
    let member = &maintenance.member;
    let directory = member.directory();

    let mut desired = HashMap::new();
    for entry in directory.tables() {
        let Some(view) = entry.descriptor.view.as_ref().filter(|view| view.is_maintained() && !view.has_cuts()) else {
            continue;
        };
        for (source, table) in view.sources.iter().enumerate() {
            let shards = directory.table(*table).into_iter().flat_map(|source| source.shards.iter());
            for shard in shards {
                if let Some(replica) = member.replicas().get(shard.id).filter(|replica| replica.is_leader()) {
                    desired.insert((entry.descriptor.id, shard.id), (entry, view, source, replica));
                }
            }
        }
    }

    workers.retain(|key, worker| {
        let same = desired.get(key).is_some_and(|(_, view, _, replica)| {
            view.definition == worker.definition
                && view.edition == worker.edition
                && Arc::ptr_eq(replica, &worker.replica)
                && !worker.task.is_finished()
        });
        if !same {
            worker.task.abort();
            member.view_boards.close(key.0, key.1);

            // The quiet spans end with the board, so the skipped ranges must store their positions.
            spawn(store_watermarks(maintenance.clone(), key.0, worker.board.published()));
        }
        same
    });

    for (key, (entry, view, source, replica)) in desired {
        workers.entry(key).or_insert_with(|| {
            let progress = WorkerProgress::default();
            let board = member.view_boards.open(key.0, key.1);
            RunningWorker {
                definition: view.definition.clone(),
                edition: view.edition,
                replica: replica.clone(),
                progress: progress.clone(),
                board: board.clone(),
                task: spawn(worker::run(maintenance.clone(), entry.descriptor.id, source, replica, progress, board)),
            }
        });
    }

    ::metrics::gauge!(metrics::VIEW_WORKERS).set(workers.len() as f64);
}
