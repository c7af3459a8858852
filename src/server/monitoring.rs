//! Starts the slow log, the traces, the canaries, and the metrics of problems, tables and links.

use std::sync::Arc;

use trivet_control::Control;
use trivet_node::Node;
use trivet_node::monitor::{Collector, MonitorOptions};

use super::config::Config;
use super::links::LinkMetrics;
use crate::ops::Recorder;

/// Starts monitoring. It ends when the node stops.
pub(super) fn start(config: &Config, node: &Arc<Node>, control: &Arc<Control>, recorder: &Recorder) {
    node.monitor().start(MonitorOptions {
        slow_ms: config.log.slow_ms,
        // The endpoint was checked with the configuration.
        collector: Collector::parse(&config.trace.endpoint).unwrap_or_default(),
        sample_one_in: config.trace.sample_one_in,
    });

    node.canaries().start();
    control.show_problems();
    trivet_base::runtime::spawn(super::capacity::run(node.clone(), control.clone()));

    let links = LinkMetrics::start(node.clone(), control.clone());
    let node = Arc::downgrade(node);
    recorder.append(move || {
        node.upgrade().map(|node| node.monitor().table_metrics() + &links.render()).unwrap_or_default()
    });
}
