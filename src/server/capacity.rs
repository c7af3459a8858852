//! Reads the system for the capacity report, and shows the report as metrics.
//!
//! Only the leader of the catalog shows values. The other nodes show NaN, which `max` and `min` in Prometheus skip. A
//! zero would make an autoscaler remove nodes.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::Duration;

use metrics::{describe_gauge, gauge};
use trivet_base::runtime::{sleep, spawn_blocking};
use trivet_control::{Control, DiskReading};
use trivet_node::Node;
use trivet_storage::Engine;
use trivet_wire::proto::v1::{CapacityNode, CapacityResponse};

use crate::ops::processor_reading;

/// The number of nodes for autoscalers.
pub const NODES_RECOMMENDED: &str = "trivet_capacity_nodes_recommended";
/// Whether the cluster survives every single loss.
pub const SURVIVES: &str = "trivet_capacity_survives";
/// The highest processor share after any loss.
pub const PROCESSOR_PEAK: &str = "trivet_capacity_processor_peak_ratio";
/// The time until the first disk is full.
pub const DISK_FULL: &str = "trivet_capacity_disk_full_seconds";

/// Interval between readings of the system.
const READ_EVERY: Duration = Duration::from_secs(5);
/// Interval between updates of the metrics. Each costs one request to every node.
const REVIEW_EVERY: Duration = Duration::from_secs(6);

/// Registers the metrics with their descriptions.
pub fn describe() {
    describe_gauge!(NODES_RECOMMENDED, "Nodes that the cluster should have; NaN except on the leader of the catalog");
    describe_gauge!(SURVIVES, "1 if the cluster survives the loss of any node or zone, 0 if not; NaN if unknown here");
    describe_gauge!(PROCESSOR_PEAK, "Highest processor share of a node after any loss; NaN if unknown here");
    describe_gauge!(DISK_FULL, "Seconds until the first disk of the cluster is full; NaN if unknown here");
    show(&CapacityResponse::default());
}

/// Measures the node and updates the metrics until the node begins to stop.
pub async fn run(node: Arc<Node>, control: Arc<Control>) {
    // The containers of a machine have the same boot id. Without one, the node counts as a machine of its own.
    let machine = hash(std::fs::read("/proc/sys/kernel/random/boot_id").map_err(|_| node.id()));
    let threads = node.options().processors.map_or(1, |processors| processors.threads);

    let read = async {
        loop {
            let engine = node.member().engine().clone();
            let disk = spawn_blocking(move || disk_reading(machine, &*engine)).await.ok().flatten();
            control.capacity().record(processor_reading(machine, threads), disk);
            sleep(READ_EVERY).await;
        }
    };
    let review = async {
        loop {
            sleep(REVIEW_EVERY).await;
            show(&control.capacity().review().await.unwrap_or_default());
        }
    };

    node.member().life().run_until_stopping(async { tokio::join!(read, review).0 }).await;
}

fn disk_reading(machine: u64, engine: &dyn Engine) -> Option<DiskReading> {
    let device = hash((machine, std::fs::metadata(engine.staging()).ok()?.dev()));
    Some(DiskReading { device, left: engine.free_bytes().ok()?.saturating_sub(engine.reserve_bytes().ok()?) })
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn show(report: &CapacityResponse) {
    let full_in = |node: &CapacityNode| {
        node.disk_fills.map(|_| node.disk_full_in_seconds.map_or(f64::INFINITY, |seconds| seconds as f64))
    };

    for (name, value) in [
        (NODES_RECOMMENDED, report.nodes_recommended.map(f64::from)),
        (SURVIVES, report.survives.map(f64::from)),
        (PROCESSOR_PEAK, report.losses.iter().filter_map(|loss| loss.peak_share).reduce(f64::max)),
        (DISK_FULL, report.nodes.iter().filter_map(full_in).reduce(f64::min)),
    ] {
        gauge!(name).set(value.unwrap_or(f64::NAN));
    }
}
