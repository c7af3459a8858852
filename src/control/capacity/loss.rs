//! Predicts the cluster after the loss of some nodes, in addition to those that are down already.
//!
//! A loss has two phases. At once, other voters take over the leaderships, and every leader has fewer followers to send
//! to. The work of the lost followers disappears. Later the lost replicas are rebuilt, so their data and their work
//! return on other nodes. Work that moves keeps the price of the node on which it was measured, because the price of a
//! nearly idle node says little.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use trivet_base::catalog::NodeState;

use super::inventory::{CapacityInventory, MeasuredGroup, MeasuredReplica};
use super::work::{self, RoleWork};

/// The share of its processor time or disk that a node should use at most. The balancer calls a node busy from here on,
/// and the remaining fifth covers errors of the prediction.
pub const SHARE_MAX: f64 = 0.8;

/// The cluster after a loss. Nodes and groups are named by their positions in the inventory.
#[derive(Debug)]
pub struct PredictedLoss {
    /// The groups without a quorum.
    pub stopped: Vec<usize>,
    /// The cores that each node uses once the leaderships have moved.
    pub cores: Vec<f64>,
    /// The cores that each node uses once the replicas are rebuilt too.
    pub rebuilt_cores: Vec<f64>,
    /// The bytes of the replicas that other nodes have to take.
    pub copied: u64,
    /// The part of `copied` for which no disk has space.
    pub unplaced: u64,
}

impl PredictedLoss {
    /// Predicts the loss of the nodes that are true in `lost`.
    pub fn predict(inventory: &CapacityInventory, prices: &[f64], lost: &[bool]) -> PredictedLoss {
        let runs = |replica: &MeasuredReplica| replica.works && !lost[replica.host];
        let mut cores = used(inventory);
        let mut stopped = Vec::new();
        for (at, group) in inventory.groups.iter().enumerate() {
            if group.replicas.iter().filter(|replica| replica.voter && runs(replica)).count() < group.majority() {
                stopped.push(at);
            } else if group.replicas.iter().any(|replica| lost[replica.host]) {
                fail_over(inventory, prices, group, runs, &mut cores);
            }
        }

        cores.iter_mut().zip(lost).filter(|(_, lost)| **lost).for_each(|(cores, _)| *cores = 0.0);
        let mut loss = PredictedLoss { stopped, rebuilt_cores: cores.clone(), cores, copied: 0, unplaced: 0 };
        loss.rebuild(inventory, prices, lost);
        loss
    }

    /// Gives each replica on a lost, dead or draining node to a node that has none of its group.
    fn rebuild(&mut self, inventory: &CapacityInventory, prices: &[f64], lost: &[bool]) {
        let hosts = &inventory.hosts;
        let stays = |host: usize| hosts[host].alive && !lost[host] && hosts[host].state != NodeState::Draining;
        let mut left: BTreeMap<u64, u64> =
            hosts.iter().filter_map(|host| host.disk).map(|disk| (disk.device, disk.left)).collect();

        for (at, group) in inventory.groups.iter().enumerate() {
            let is_complete = group.replicas.iter().all(|replica| stays(replica.host));
            if is_complete || group.is_catalog || self.stopped.binary_search(&at).is_ok() {
                continue;
            }

            let (mut holders, leaving): (Vec<usize>, Vec<usize>) =
                group.replicas.iter().map(|replica| replica.host).partition(|&host| stays(host));
            let following = RoleWork::for_group(group, |_| true).learner;
            for from in leaving {
                let targets: Vec<usize> = (0..hosts.len()).filter(|to| stays(*to) && !holders.contains(to)).collect();
                if targets.is_empty() {
                    // The group continues with fewer copies.
                    break;
                }

                // A node that is down has no price.
                let priced = group.leader.filter(|_| !hosts[from].alive).map_or(from, |at| group.replicas[at].host);
                let cores = following * prices[priced];
                let crowd = |to: usize| holders.iter().filter(|&&holder| hosts[holder].zone == hosts[to].zone).count();
                let space = |to: usize| hosts[to].disk.map_or(u64::MAX, |disk| left[&disk.device]);
                self.copied += group.bytes;

                // The guests of a carrier are placed one by one, so the nodes of the best zones get equal parts. A node
                // with too little space takes what fits.
                let mut targets: Vec<_> = targets.into_iter().map(|to| (crowd(to), space(to), to)).collect();
                targets.sort_unstable();
                let mut bytes = group.bytes;
                for (rank, equals) in targets.chunk_by(|one, two| one.0 == two.0).enumerate() {
                    for (done, &(_, _, to)) in equals.iter().enumerate() {
                        let part = bytes.div_ceil((equals.len() - done) as u64);
                        let space = hosts[to].disk.and_then(|disk| left.get_mut(&disk.device));
                        bytes -= space.map_or(part, |space| {
                            let taken = part.min(*space);
                            *space -= taken;
                            taken
                        });
                        if rank == 0 {
                            self.rebuilt_cores[to] += cores / equals.len() as f64;
                        }
                    }
                }

                self.unplaced += bytes;
                // The group's next replica needs another node.
                holders.push(targets[0].2);
            }
        }
    }
}

/// Replaces the present work of a group that keeps its quorum by its work after the loss.
fn fail_over(
    inventory: &CapacityInventory,
    prices: &[f64],
    group: &MeasuredGroup,
    runs: impl Fn(&MeasuredReplica) -> bool,
    cores: &mut [f64],
) {
    let Some(former) = group.leader.map(|at| &group.replicas[at]) else { return };
    let survivors = || group.replicas.iter().filter(|replica| runs(replica));
    // The first voter wins the election, and passes the leadership on if another one has a higher priority.
    let first = survivors().filter(|one| one.voter).min_by_key(|one| Reverse(inventory.hosts[one.host].priority));
    let Some(leader) = Some(former).filter(|former| runs(former)).or(first) else { return };

    for (host, work) in work::present(group) {
        cores[host] -= work * prices[host];
    }

    let roles = RoleWork::for_group(group, &runs);
    cores[leader.host] += (roles.leader + former.calls) * prices[former.host];
    for follower in survivors().filter(|replica| replica.host != leader.host) {
        cores[follower.host] += roles.following(follower) * prices[follower.host];
    }

    // Followers keep their readers. Those of a lost follower spread over the other replicas.
    for follower in group.replicas.iter().filter(|replica| replica.works && replica.host != former.host) {
        let reading = follower.calls * prices[follower.host];
        if runs(follower) {
            cores[follower.host] += reading;
        } else {
            let part = reading / survivors().count() as f64;
            survivors().for_each(|survivor| cores[survivor.host] += part);
        }
    }
}

/// The cores that each node uses now.
pub fn used(inventory: &CapacityInventory) -> Vec<f64> {
    inventory.hosts.iter().map(|host| host.processor.map_or(0.0, |processor| processor.used)).collect()
}

/// The share of its processor time that each node uses, if the nodes use these cores. It is the share of the node's own
/// limit, or that of its machine if this is higher. The nodes of a machine have what other programs leave them.
pub fn shares(inventory: &CapacityInventory, cores: &[f64]) -> Vec<Option<f64>> {
    let hosts = || inventory.hosts.iter().map(|host| host.processor).zip(cores);
    let mut machines: BTreeMap<u64, (f64, f64)> = BTreeMap::new();
    for (processor, cores) in hosts().filter_map(|(processor, cores)| Some((processor?, cores))) {
        let (needed, available) = machines.entry(processor.machine).or_insert((0.0, processor.idle));
        *needed += cores;
        *available += processor.used;
    }

    let of_machine = |machine: u64| machines[&machine].0 / machines[&machine].1;
    hosts().map(|(processor, cores)| processor.map(|one| (cores / one.limit).max(of_machine(one.machine)))).collect()
}
