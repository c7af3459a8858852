//! Each leader requests read indexes all the time, also right after a pause, when few calls of clients reach it.
//!
//! A read index must include every entry that any replica had applied when the request began.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{sleep, timeout};

use super::cluster::Cluster;
use super::run::Report;

/// Maximum number of rounds of each node, and the pause before each.
const ROUNDS_MAX: usize = 300;
const PAUSE: Duration = Duration::from_millis(20);
/// A node gives up a request after this time, so that its other groups get their turn.
const TIMEOUT: Duration = Duration::from_millis(100);

/// Starts a task on each running node. It ends at `stop`, or with the node's process.
pub fn begin(cluster: &Cluster, stop: &Arc<AtomicBool>, report: &Report) {
    let applied = Arc::new(Mutex::new(BTreeMap::new()));
    for member in &cluster.members {
        let Some(node) = member.node() else { continue };
        let (applied, stop, report) = (applied.clone(), stop.clone(), report.clone());
        member.scope().spawn(async move {
            for _ in (0..ROUNDS_MAX).take_while(|_| !stop.load(Ordering::Relaxed)) {
                sleep(PAUSE).await;
                // The catalog comes last, because it has few writes that a leader could miss.
                for shard in node.replicas().groups().into_iter().rev() {
                    let (log, own) = ((shard.id(), shard.generation()), shard.group().applied());
                    let known = *applied.lock().entry(log).and_modify(|known| *known = own.max(*known)).or_insert(own);
                    if shard.is_leader()
                        && let Some(Ok(index)) = timeout(TIMEOUT, shard.group().read_index()).await
                        && index < known
                    {
                        report.violation(format!("{} confirmed index {index} after {known} was applied", shard.id()));
                    }
                }
            }
        });
    }
}
