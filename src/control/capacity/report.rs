//! Builds the capacity report from an inventory.
//!
//! The verdicts use the same numbers as the list of nodes. A node that is too busy or full *now* fails every loss that
//! it outlives, even if the loss would relieve it. A known reason to fail counts even while some measurements are
//! missing.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::NodeState;
use trivet_base::types::LeaderPriority;
use trivet_wire::proto::v1::{CapacityLoss, CapacityNode, CapacityResponse};

use super::inventory::{CapacityInventory, Forecast, Host};
use super::loss::{self, PredictedLoss, SHARE_MAX};
use super::{size, work};

/// The report, without the steadied recommendation.
pub fn assess(inventory: &CapacityInventory) -> CapacityResponse {
    let hosts = &inventory.hosts;
    let prices = work::prices(inventory);
    let now = loss::shares(inventory, &loss::used(inventory));
    let without = |is_lost: &dyn Fn(&Host) -> bool| {
        assess_loss(inventory, &prices, &now, &hosts.iter().map(is_lost).collect::<Vec<_>>())
    };

    let alive = || hosts.iter().filter(|host| host.alive);
    let of_node = |lost: &Host| CapacityLoss { node: Some(lost.id.0), ..without(&|host| host.id == lost.id) };
    let mut losses: Vec<CapacityLoss> = alive().map(of_node).collect();
    let zones: BTreeSet<&String> = alive().map(|host| &host.zone).filter(|zone| !zone.is_empty()).collect();
    // A cluster in one zone is not meant to outlive it.
    for zone in zones.into_iter().filter(|zone| hosts.iter().any(|host| host.zone != **zone)) {
        losses.push(CapacityLoss { zone: Some(zone.clone()), ..without(&|host| host.zone == *zone) });
    }

    let shares = losses.iter().map(|loss| loss.peak_share).chain(now.iter().copied());
    let peak = shares.flatten().fold(0.0, f64::max);
    let lacks_disk = losses.iter().any(|loss| loss.disk == Some(false));
    let needed = size::needed(inventory, peak, lacks_disk);
    let serving = size::serving(inventory).count();

    let mut notes = notes(inventory, &now);
    let lacks_time = peak > SHARE_MAX && !hosts.iter().zip(&now).any(|(host, share)| is_crowded(host, *share));
    if (lacks_time || lacks_disk) && needed.is_some_and(|(nodes, _)| nodes <= serving) {
        notes.push("the number of nodes suffices only if load and data are even: see `trivet cluster balance`".into());
    }

    CapacityResponse {
        survives: all(losses.iter().map(|loss| loss.survives)),
        nodes: hosts.iter().zip(now).map(|(host, share)| node(host, share)).collect(),
        losses,
        nodes_serving: serving as u32,
        nodes_needed: needed.map(|(nodes, _)| nodes as u32),
        needed_for: needed.map(|(_, cause)| cause.to_owned()),
        nodes_recommended: None,
        notes,
    }
}

/// False if any verdict is false; otherwise unknown if any is unknown.
fn all(verdicts: impl IntoIterator<Item = Option<bool>>) -> Option<bool> {
    let rank = |verdict: &Option<bool>| match verdict {
        Some(false) => 0,
        None => 1,
        Some(true) => 2,
    };
    verdicts.into_iter().min_by_key(rank).flatten()
}

fn assess_loss(inventory: &CapacityInventory, prices: &[f64], now: &[Option<f64>], lost: &[bool]) -> CapacityLoss {
    let hosts = &inventory.hosts;
    let loss = PredictedLoss::predict(inventory, prices, lost);
    let is_measured = !hosts.iter().any(Host::is_unmeasured);
    let survivors = || (0..hosts.len()).filter(|&host| !lost[host]);

    let after = loss::shares(inventory, &loss.cores);
    let rebuilt = loss::shares(inventory, &loss.rebuilt_cores);
    let phases = [now, &after, &rebuilt];
    let shares = survivors().flat_map(|host| phases.map(|shares| Some((host, shares[host]?))));
    let peak = shares.flatten().max_by(|one, two| one.1.total_cmp(&two.1));

    let quorum = loss.stopped.first().map(|&first| match (&inventory.groups[first].name, loss.stopped.len() - 1) {
        (name, 0) => format!("{name} has no quorum"),
        (name, _) => format!("{name} and other shards have no quorum"),
    });
    let processor = peak.filter(|(_, share)| *share > SHARE_MAX).map(|(host, _)| {
        format!("node {} needs over {:.0} % of its processor time", hosts[host].id.0, SHARE_MAX * 100.0)
    });
    let disk = match survivors().find(|&host| hosts[host].disk.is_some_and(|disk| disk.left == 0)) {
        Some(full) => Some(format!("the disk of node {} is full", hosts[full].id.0)),
        None => (loss.unplaced > 0).then(|| format!("the disks lack {} MiB", loss.unplaced.div_ceil(1 << 20))),
    };

    let verdict = |reason: &Option<String>| if reason.is_some() { Some(false) } else { is_measured.then_some(true) };
    CapacityLoss {
        node: None,
        zone: None,
        survives: all([&quorum, &processor, &disk].map(verdict)),
        quorum: quorum.is_none(),
        processor: verdict(&processor),
        disk: verdict(&disk),
        peak_node: peak.filter(|_| is_measured).map(|(host, _)| hosts[host].id.0),
        peak_share: peak.filter(|_| is_measured).map(|(_, share)| share),
        failover_cores: survivors().map(|host| loss.cores[host]).reduce(f64::max).filter(|_| is_measured),
        copy_bytes: is_measured.then_some(loss.copied),
        reasons: [quorum, processor, disk].into_iter().flatten().collect(),
    }
}

fn node(host: &Host, share: Option<f64>) -> CapacityNode {
    let state = match host.state {
        _ if !host.alive => "down",
        _ if host.priority == LeaderPriority::Evacuated => "evacuated",
        NodeState::Serving => "serving",
        NodeState::Spare => "spare",
        NodeState::Draining => "draining",
    };

    let (disk_fills, disk_full_in_seconds) = match host.disk.map(|disk| disk.forecast) {
        None | Some(Forecast::Unknown) => (None, None),
        Some(Forecast::Steady) => (Some(false), None),
        Some(Forecast::FullIn(seconds)) => (Some(true), Some(seconds)),
    };

    CapacityNode {
        node: host.id.0,
        zone: host.zone.clone(),
        state: state.to_owned(),
        cores_used: host.processor.map(|processor| processor.used),
        cores_available: host.processor.zip(share).map(|(processor, share)| processor.used / share),
        disk_left_bytes: host.disk.map(|disk| disk.left),
        disk_fills,
        disk_full_in_seconds,
    }
}

/// Whether a node lacks processor time only because other processes use its machine.
fn is_crowded(host: &Host, share: Option<f64>) -> bool {
    share > Some(SHARE_MAX) && host.processor.is_some_and(|processor| processor.used / processor.limit <= SHARE_MAX)
}

fn notes(inventory: &CapacityInventory, now: &[Option<f64>]) -> Vec<String> {
    let mut notes = Vec::new();
    let mut note = |hosts: Vec<&Host>, text: &str| {
        let ids: Vec<String> = hosts.iter().map(|host| host.id.0.to_string()).collect();
        if !ids.is_empty() {
            notes.push(format!("node{} {}: {text}", if ids.len() > 1 { "s" } else { "" }, ids.join(", ")));
        }
    };

    let hosts = || inventory.hosts.iter();
    note(hosts().filter(|host| !host.alive).collect(), "down; each loss comes on top of that");
    let unmeasured = hosts().filter(|host| host.is_unmeasured()).collect();
    note(unmeasured, "no measurement; wait some seconds after a start");

    let mut machines = BTreeMap::<u64, Vec<&Host>>::new();
    let mut crowded = Vec::new();
    for (host, share) in hosts().zip(now) {
        let Some(processor) = host.processor else { continue };
        machines.entry(processor.machine).or_default().push(host);
        if is_crowded(host, *share) {
            crowded.push(host);
        }
    }
    note(crowded, "other processes leave little processor time; move them to another machine");
    for shared in machines.into_values().filter(|hosts| hosts.len() > 1) {
        note(shared, "on one machine; the report does not cover the loss of this machine");
    }
    notes
}
