//! Decides how many nodes the cluster needs, and steadies this number for autoscalers.
//!
//! The cluster grows by its *average* load, so one hot key cannot ask for ever more nodes. It shrinks by its *busiest*
//! node, so the smaller cluster still survives a loss. Between these two sizes it stays as it is.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use trivet_base::catalog::NodeState;
use trivet_base::types::LeaderPriority;

use super::inventory::{CapacityInventory, Host};
use super::loss::{self, SHARE_MAX};

/// A quorum survives the loss of a node only among three.
const NODES_MIN: usize = 3;
/// The cluster grows by at most this factor at once. Its measurements say little about a much larger one.
const GROWTH_MAX: usize = 2;
/// The recommendation rises when more nodes were needed for this long.
const RISE_AFTER: Duration = Duration::from_secs(60);
/// The recommendation falls when fewer nodes were needed for this long. It waits longer, because a missing node costs
/// more than a surplus one.
const FALL_AFTER: Duration = Duration::from_secs(30 * 60);

/// The nodes that count for the size of the cluster, even while they are down.
pub fn serving(inventory: &CapacityInventory) -> impl Iterator<Item = &Host> {
    inventory.hosts.iter().filter(|host| host.state == NodeState::Serving)
}

/// The needed number of nodes, and what decides it. `peak` is the highest processor share after any loss, and
/// `lacks_disk` whether the disks fail any loss. `None` if a measurement is missing.
pub fn needed(inventory: &CapacityInventory, peak: f64, lacks_disk: bool) -> Option<(usize, &'static str)> {
    let CapacityInventory { hosts, groups } = inventory;
    let running: Vec<_> = serving(inventory).filter_map(|host| host.processor.zip(host.disk)).collect();
    if running.is_empty() || hosts.iter().any(Host::is_unmeasured) {
        return None;
    }

    let present = serving(inventory).count();
    let zones = serving(inventory).map(|host| &host.zone).collect::<BTreeSet<_>>().len();
    let survivors = |nodes: usize| (nodes - if zones > 1 { nodes.div_ceil(zones) } else { 1 }) as f64;
    let most = present * GROWTH_MAX;
    let smallest = |suffice: &dyn Fn(f64) -> bool| (1..most).find(|&nodes| suffice(survivors(nodes))).unwrap_or(most);

    // What an average node offers. Nodes that share a machine or a disk have equal parts of it.
    let tables = || groups.iter().filter(|group| !group.is_catalog);
    let data: f64 = tables().map(|group| group.bytes as f64 * group.replicas.len() as f64).sum();
    let mut cores = 0.0;
    let mut space = data / present as f64;
    for (processor, disk) in &running {
        let neighbours = || running.iter().filter(|(other, _)| other.machine == processor.machine);
        let machine = processor.idle + neighbours().map(|(other, _)| other.used).sum::<f64>();
        // More nodes do not help against other programs. Without these, a machine has at least what one node may use.
        let machine = machine.max(processor.limit);
        cores += processor.limit.min(machine / neighbours().count() as f64) / running.len() as f64;
        let users = running.iter().filter(|(_, other)| other.device == disk.device).count();
        space += disk.left as f64 / (users * running.len()) as f64;
    }

    // Grow by the average load, but shrink only as far as the busiest node allows.
    let load: f64 = loss::used(inventory).iter().sum();
    let for_processor = if peak > SHARE_MAX {
        smallest(&|left| load <= SHARE_MAX * cores * left).max(present)
    } else {
        smallest(&|left| peak * survivors(present) <= SHARE_MAX * left)
    };

    let stored = |left: f64| tables().map(|group| group.bytes as f64 * left.min(group.copies as f64)).sum::<f64>();
    let for_disk = smallest(&|left| left > 0.0 && stored(left) <= SHARE_MAX * space * left);

    let is_out = |host: &Host| !host.alive || host.priority == LeaderPriority::Evacuated;
    let needs = [
        (if serving(inventory).any(is_out) { present } else { 0 }, "outage"),
        (if lacks_disk { for_disk.max(present) } else { for_disk }, "disk"),
        (for_processor, "processor"),
        (tables().map(|group| group.copies).fold(NODES_MIN, usize::max), "copies"),
    ];
    // The last of equal needs wins.
    needs.into_iter().max_by_key(|(nodes, _)| *nodes)
}

/// The needs of the last [`FALL_AFTER`], each with its time, and the one before them.
#[derive(Debug, Default)]
pub struct NeedHistory(VecDeque<(Duration, u32)>);

impl NeedHistory {
    /// Records the present need, and returns the recommendation that follows `current`. An unknown need changes
    /// nothing.
    pub fn recommend(&mut self, now: Duration, current: u32, needed: Option<u32>) -> u32 {
        self.0.push_back((now, needed.unwrap_or(current)));
        while self.0.get(1).is_some_and(|(at, _)| *at + FALL_AFTER <= now) {
            self.0.pop_front();
        }

        // Empty unless the needs cover the whole time.
        let during = |time: Duration| {
            let first = self.0.iter().rposition(|(at, _)| *at + time <= now);
            self.0.iter().skip(first.unwrap_or(self.0.len())).map(|(_, nodes)| *nodes)
        };
        let ceiling = during(FALL_AFTER).max().unwrap_or(current);
        let floor = during(RISE_AFTER).min().unwrap_or(0);
        current.min(ceiling).max(floor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_recommendation_follows_only_lasting_needs() {
        let mut needs = NeedHistory::default();
        let mut now = Duration::ZERO;
        let mut current = 5;
        let mut after = |seconds: u64, needed: Option<u32>| {
            for _ in 0..seconds / 10 {
                now += Duration::from_secs(10);
                current = needs.recommend(now, current, needed);
            }
            current
        };
        assert_eq!(after(60, Some(9)), 5, "a short peak");
        assert_eq!(after(10, Some(7)), 7, "the least of a whole minute");
        assert_eq!(after(1_800, Some(3)), 7);
        assert_eq!(after(10, Some(4)), 4, "the most of half an hour");
        assert_eq!(after(7_200, None), 4);
        assert_eq!(after(1_800, Some(3)), 4, "the time without measurements does not count");
        assert_eq!(needs.0.len(), 181);
    }
}
