//! Runs the notifier and the keeper of each shard that this node leads, if its table has an owner.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join;
use trivet_base::runtime::{Task, sleep, spawn};
use trivet_base::types::ShardId;
use trivet_shard::Shard;

use super::{keeper, notifier};
use crate::membership::Member;
use crate::router::owner_in_force;
use crate::views::ViewShards;

/// Interval at which the node checks which tasks it needs. After an election, foreign writes wait for them.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The tasks of one shard. They end when the value is dropped.
struct OwnerTasks {
    replica: Arc<Shard>,
    task: Task<((), ())>,
}

impl Drop for OwnerTasks {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Starts and stops the tasks until the node has stopped.
pub(crate) async fn run(member: Arc<Member>, views: Arc<ViewShards>) {
    let mut running: BTreeMap<ShardId, OwnerTasks> = BTreeMap::new();
    let mut changes = member.directory_changes();

    loop {
        let needed = shards_with_work(&member);
        running.retain(|id, tasks| needed.get(id).is_some_and(|replica| Arc::ptr_eq(replica, &tasks.replica)));
        for (id, replica) in needed {
            running.entry(id).or_insert_with(|| {
                let notifier = notifier::run(member.clone(), replica.clone());
                let keeper = keeper::run(member.clone(), views.clone(), replica.clone());
                OwnerTasks { replica, task: spawn(join(notifier, keeper)) }
            });
        }

        tokio::select! {
            biased;
            () = member.life().stopped() => return,
            _ = changes.changed() => {}
            () = sleep(CHECK_INTERVAL) => {}
        }
    }
}

/// The shards led here that should have an owner, or that still have one or its notices.
fn shards_with_work(member: &Member) -> BTreeMap<ShardId, Arc<Shard>> {
    let directory = member.directory();
    let has_work = |replica: &Arc<Shard>| {
        let state = replica.state();
        let has_state = state.ownership.path.is_some() || !state.ownership.notices.is_empty();
        (has_state || owner_in_force(&directory, state.table).is_some()) && replica.is_leader()
    };
    member.replicas().of_tables().into_iter().filter(has_work).map(|replica| (replica.id(), replica)).collect()
}
