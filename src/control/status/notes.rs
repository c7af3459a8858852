//! Notes about the operations in progress and about what the operator has switched off, one sentence each.

use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::types::ShardId;
use trivet_wire::admin::{BalanceReport, NodeShare};

use super::{Reports, count};
use crate::sharding::copies::{ADD_A_NODE, DrainProspects, has_majority};

/// The notes about nodes and moves. There are none while the catalog has no majority, because nothing can change then.
pub fn of_balance(directory: &Directory, balance: &BalanceReport, reports: &Reports) -> Vec<String> {
    let responds = |node| reports.contains_key(&node);
    if !directory.shard(ShardId::SYSTEM).is_some_and(|catalog| has_majority(catalog, responds)) {
        return Vec::new();
    }

    let of_node = |share: &NodeShare| match share.silent {
        Some(silent) => {
            of_silent_node(share, silent, DrainProspects::for_node(directory, share.node, responds), balance.paused)
        }
        None => of_running_node(share, reports),
    };
    let mut notes: Vec<String> = balance.nodes.iter().filter_map(of_node).collect();

    if !balance.moving.is_empty() {
        notes.push(format!("the members of {} are changing", count(balance.moving.len(), "shard")));
    }
    if balance.paused {
        notes.push("balancing is paused; `trivet cluster resume` resumes it".to_owned());
    }
    notes.extend(balance.stuck.iter().cloned());
    notes
}

/// Says what will happen to the replicas of a silent node. It promises only those replacements that are possible now.
fn of_silent_node(share: &NodeShare, silent: Duration, prospects: DrainProspects, paused: bool) -> Option<String> {
    let node = share.node.0;
    let state = match share.lost {
        true => format!("node {node} is lost"),
        false => format!("node {node} has been silent for {} s", silent.as_secs()),
    };
    let replaced = if prospects.replaceable == share.replicas as usize {
        format!("its {}", count(prospects.replaceable, "replica"))
    } else {
        format!("{} of its {}", prospects.replaceable, count(share.replicas as usize, "replica"))
    };
    let seconds = share.replaced_in.unwrap_or_default().as_secs();

    Some(match (share.replicas, prospects.replaceable) {
        (0, _) if share.lost => format!(
            "{state}, and all its replicas were replaced on other nodes: if it will not come back, `trivet node \
             decommission {node}`"
        ),
        (0, _) => return None,
        // The balancer reports this about a lost node.
        (_, 0) if share.lost || prospects.without_target == 0 => state,
        (_, 0) => format!("{state}, and no other node can take its replicas: start it, or {ADD_A_NODE}"),
        _ if paused => format!("{state}; nothing is replaced while balancing is paused"),
        _ if share.lost => format!("{state}: other nodes are taking over {replaced}"),
        _ => format!("{state}; if it stays silent, {replaced} will be replaced on other nodes in {seconds} s"),
    })
}

fn of_running_node(share: &NodeShare, reports: &Reports) -> Option<String> {
    let node = share.node.0;
    // The node may still be deleting replicas that the catalog no longer lists.
    let held = reports.get(&share.node).map_or(0, |report| report.shards.len().saturating_sub(1));
    Some(match (share.standing.as_str(), held.max(share.replicas as usize)) {
        ("draining", 0) => format!("node {node} has drained and can be stopped, or decommissioned"),
        ("draining", left) => format!("node {node} drains: {} still to move", count(left, "replica")),
        ("spare", _) if share.replicas == 0 => format!("node {node} is a spare without replicas"),
        ("spare", _) => format!(
            "node {node} is a spare that holds replicas, but gets none of new tables: `trivet node serve {node}` puts \
             it into service"
        ),
        _ => return None,
    })
}

/// A note for each paused view.
pub fn of_views(directory: &Directory) -> impl Iterator<Item = String> {
    let tables = directory.tables().map(|entry| &entry.descriptor);
    let paused = tables.filter(|table| table.view.as_ref().is_some_and(|view| view.paused));
    paused.map(|view| format!("the view {0} is paused; `trivet view resume {0}` resumes it", view.name))
}
