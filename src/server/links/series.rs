//! The metrics of links. The leader of the catalog reports them, also while no runner works.
//!
//! The recorder cannot remove a series, so this module renders the text itself. A series ends when its link is dropped,
//! when another node leads, and while the status cannot be read.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{sleep, spawn};
use trivet_base::types::LinkReport;
use trivet_control::Control;
use trivet_node::Node;

/// The pause between two reads of the links.
const READ_EVERY: Duration = Duration::from_secs(2);

/// The links on which this node reports.
#[derive(Clone, Default)]
pub(crate) struct Series(Arc<Mutex<Vec<LinkReport>>>);

impl Series {
    /// Follows the links until the node begins to stop.
    pub(crate) fn start(node: Arc<Node>, control: Arc<Control>) -> Series {
        let series = Series::default();
        let shown = series.0.clone();
        spawn(async move {
            let follow = async {
                loop {
                    sleep(READ_EVERY).await;
                    let read = if node.member().leads_system() { control.links().await.ok() } else { None };
                    *shown.lock() = read.unwrap_or_default();
                }
            };
            node.member().life().run_until_stopping(follow).await;
            shown.lock().clear();
        });
        series
    }

    /// The metrics as Prometheus text.
    pub(crate) fn render(&self) -> String {
        let links = self.0.lock();
        let metric = |name: &str, kind: &str, help: &str, value: fn(&LinkReport) -> f64| {
            let mut text = format!("# HELP {name} {help}, by link; on the catalog's leader\n# TYPE {name} {kind}\n");
            // The names of links contain no character that a label would have to escape.
            text.extend(links.iter().map(|link| format!("{name}{{link=\"{}\"}} {}\n", link.name, value(link))));
            text + "\n"
        };
        [
            metric("trivet_link_lag_seconds", "gauge", "Lag behind the source", |link| link.lag().as_secs_f64()),
            metric("trivet_link_rows_total", "counter", "Rows and changes copied", |link| link.status.rows as f64),
            metric("trivet_link_bad_rows", "gauge", "Dead letters", |link| link.status.bad_rows as f64),
            metric("trivet_link_mismatches_total", "counter", "Rows repaired", |link| link.status.mismatches as f64),
            metric(
                "trivet_link_collisions_total",
                "counter",
                "Rows with the key of another source table's row",
                |link| link.status.collisions as f64,
            ),
            metric("trivet_link_retained_bytes", "gauge", "Log that PostgreSQL keeps", |link| {
                link.status.retained.unwrap_or_default().bytes as f64
            }),
        ]
        .concat()
    }
}
