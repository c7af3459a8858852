//! Divides the measured processor time of a node among its replicas.
//!
//! Batching makes processor time grow more slowly than the calls, so calls alone do not explain it. The model therefore
//! counts the *rounds* too: log entries, and confirmations of the leadership. A group moves as a whole, with the
//! batches that it has now.
//!
//! The unit of work is one answered call. The weights follow from the profile in docs/internals/benchmarks.md ("Cost
//! of shards"), which covers three replicas. They only divide: the *price* of a unit is each node's measured time
//! divided by its work. So large values, TLS, views and compactions are included, spread over the node's groups.

use super::inventory::{CapacityInventory, MeasuredGroup, MeasuredReplica};

/// A get without its round takes this many microseconds.
const CALL_US: f64 = 15.0;
/// One replica writes one key. A put takes 61 µs: a call, and three such writes.
const KEY: f64 = (61.0 / CALL_US - 1.0) / 3.0;
/// One end of a request between nodes. A confirmation with two requests takes 106 µs.
const MESSAGE: f64 = 106.0 / CALL_US / 4.0;
/// One replica stores and applies a log entry. The round takes 690 µs: two requests, and three replicas.
const ENTRY: f64 = (690.0 / CALL_US - 4.0 * MESSAGE) / 3.0;

/// The work of each role in a group, without the calls.
pub struct RoleWork {
    pub leader: f64,
    voter: f64,
    pub learner: f64,
}

impl RoleWork {
    /// The work while exactly those replicas take part for which `runs` is true.
    pub fn for_group(group: &MeasuredGroup, runs: impl Fn(&MeasuredReplica) -> bool) -> RoleWork {
        let running = || group.replicas.iter().filter(|replica| runs(replica));
        let followers = running().count().saturating_sub(1) as f64;
        let following_voters = running().filter(|replica| replica.voter).count().saturating_sub(1) as f64;

        let traffic = group.traffic;
        // Heartbeats give an idle replica some work too.
        let storing = MESSAGE + traffic.keys * KEY + traffic.entries * ENTRY;
        let replicating = traffic.entries * MESSAGE;
        // The leader asks only as many voters as a quorum needs.
        let confirming = traffic.confirmations * MESSAGE * (group.majority() - 1) as f64;

        RoleWork {
            leader: storing + replicating * followers + confirming,
            voter: storing + replicating + confirming / following_voters.max(1.0),
            learner: storing + replicating,
        }
    }

    /// The work of a replica that does not lead.
    pub fn following(&self, replica: &MeasuredReplica) -> f64 {
        if replica.voter { self.voter } else { self.learner }
    }
}

/// For each running replica of the group: the position of its node in the inventory, and its units of work per second.
pub fn present(group: &MeasuredGroup) -> impl Iterator<Item = (usize, f64)> {
    let roles = RoleWork::for_group(group, |replica| replica.works);
    group.replicas.iter().enumerate().filter(|(_, replica)| replica.works).map(move |(at, replica)| {
        let role = if group.leader == Some(at) { roles.leader } else { roles.following(replica) };
        (replica.host, role + replica.calls)
    })
}

/// The cores that one unit of work takes on each node; zero without a measurement.
pub fn prices(inventory: &CapacityInventory) -> Vec<f64> {
    let mut sums = vec![0.0_f64; inventory.hosts.len()];
    for (host, work) in inventory.groups.iter().flat_map(present) {
        sums[host] += work;
    }

    let hosts = inventory.hosts.iter().zip(sums);
    hosts.map(|(host, sum)| host.processor.map_or(0.0, |processor| processor.used / sum.max(MESSAGE))).collect()
}
