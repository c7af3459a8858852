//! `trivet cluster capacity`: what the nodes have left, and whether the cluster survives a loss.

use serde_json::{Value, json};
use trivet_wire::proto::v1::{CapacityLoss, CapacityNode, CapacityResponse};

use super::render::Table;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;

/// Shows the processor time and disk that are left, and whether the cluster survives the loss of any node or zone.
///
/// It survives if every shard keeps a quorum, no node needs over 80 % of its processor time at the present load, and
/// the lost replicas fit on the other disks. The command also shows when the disks will be full, and how many nodes the
/// cluster needs.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet cluster capacity\n  trivet cluster capacity --check --json")]
pub struct Capacity {
    /// Exit with 5 unless the cluster is known to survive every such loss
    #[arg(long)]
    check: bool,
    /// The same as `--output json`
    #[arg(long)]
    json: bool,
}

/// Runs `cluster capacity`.
pub async fn run(args: &Capacity, global: &Global) -> Ended {
    let report = global.connect().await?.admin().within(global.deadline).capacity().await?;
    if args.json || global.json() {
        say!("{}", document(&report));
    } else {
        say_text!("{}", text(&report));
    }
    Ok(if args.check && report.survives != Some(true) { Exit::Unhealthy } else { Exit::Ok })
}

fn text(report: &CapacityResponse) -> String {
    let subject = if report.losses.iter().any(|loss| loss.zone.is_some()) { "node or zone" } else { "node" };
    let mut text = format!("survives the loss of any {subject}: {}\n", verdict(report.survives));
    text += &format!("nodes: {} now, ", report.nodes_serving);
    text += &match report.nodes_needed {
        Some(needed) => format!("{needed} needed ({})", report.needed_for()),
        None => "the need is unknown".to_owned(),
    };
    if let Some(recommended) = report.nodes_recommended.filter(|&nodes| Some(nodes) != report.nodes_needed) {
        text += &format!("; the metric stays at {recommended} until a new need lasts");
    }
    text += "\n";
    text.extend(report.notes.iter().map(|note| format!("  note: {note}\n")));

    let mut nodes = Table::new(&["node", "zone", "state", "cores used", "of", "left", "disk left", "full in"]);
    for node in &report.nodes {
        let share = node.cores_used.zip(node.cores_available).map(|(used, available)| used / available);
        nodes.row(vec![
            node.node.to_string(),
            cell(Some(node.zone.clone()).filter(|zone| !zone.is_empty())),
            node.state.clone(),
            cell(node.cores_used.map(|cores| format!("{cores:.3}"))),
            cell(node.cores_available.map(|cores| format!("{cores:.3}"))),
            cell(share.map(|share| format!("{} %", 100_u64.saturating_sub(percent(share))))),
            cell(node.disk_left_bytes.map(size)),
            full_in(node),
        ]);
    }

    let mut losses = Table::new(&["loss of", "survives", "busiest", "to copy", "why not"]);
    for loss in &report.losses {
        // Without a quorum, the load is not served and nothing is copied.
        let peak = loss.peak_node.zip(loss.peak_share).filter(|_| loss.quorum);
        losses.row(vec![
            loss.node.map_or_else(|| format!("zone {}", loss.zone()), |node| format!("node {node}")),
            verdict(loss.survives).to_owned(),
            cell(peak.map(|(node, share)| format!("node {node} at {} %", percent(share)))),
            cell(loss.copy_bytes.filter(|_| loss.quorum).map(size)),
            cell(Some(loss.reasons.join("; ")).filter(|reasons| !reasons.is_empty())),
        ]);
    }

    format!("{text}\n{}\n{}", nodes.render(), losses.render())
}

fn cell(text: Option<String>) -> String {
    text.unwrap_or_else(|| "-".to_owned())
}

fn verdict(survives: Option<bool>) -> &'static str {
    survives.map_or("unknown", |survives| if survives { "yes" } else { "no" })
}

/// Rounds up, so that a share above the limit never shows as the limit.
fn percent(share: f64) -> u64 {
    (share * 100.0).ceil() as u64
}

/// Rounds up, so that only a full disk shows 0.
fn size(bytes: u64) -> String {
    match bytes.div_ceil(1 << 20) {
        mib @ ..1_024 => format!("{mib} MiB"),
        mib => format!("{:.1} GiB", mib as f64 / 1_024.0),
    }
}

fn full_in(node: &CapacityNode) -> String {
    match node.disk_full_in_seconds.map(|seconds| seconds.div_ceil(60)) {
        None if node.disk_fills.is_none() => "unknown".to_owned(),
        None => "not filling".to_owned(),
        Some(0) => "now".to_owned(),
        Some(minutes) if minutes < 2 * 60 => format!("{minutes} min"),
        Some(minutes) if minutes < 48 * 60 => format!("{} hours", minutes / 60),
        Some(minutes) if minutes < 366 * 24 * 60 => format!("{} days", minutes / (24 * 60)),
        Some(_) => "over a year".to_owned(),
    }
}

fn document(report: &CapacityResponse) -> Value {
    let node = |node: &CapacityNode| {
        json!({
            "node": node.node, "zone": node.zone, "state": node.state, "cores_used": node.cores_used,
            "cores_available": node.cores_available, "disk_left_bytes": node.disk_left_bytes,
            "disk_fills": node.disk_fills, "disk_full_in_seconds": node.disk_full_in_seconds,
        })
    };
    let loss = |loss: &CapacityLoss| {
        json!({
            "node": loss.node, "zone": loss.zone, "survives": loss.survives, "quorum": loss.quorum,
            "processor": loss.processor, "disk": loss.disk, "peak_node": loss.peak_node, "peak_share": loss.peak_share,
            "failover_cores": loss.failover_cores, "copy_bytes": loss.copy_bytes, "reasons": loss.reasons,
        })
    };

    json!({
        "survives": report.survives, "nodes_serving": report.nodes_serving, "nodes_needed": report.nodes_needed,
        "needed_for": report.needed_for, "nodes_recommended": report.nodes_recommended, "notes": report.notes,
        "nodes": report.nodes.iter().map(node).collect::<Value>(),
        "losses": report.losses.iter().map(loss).collect::<Value>(),
    })
}
