//! The metrics of links and of the mirror. The leader of the catalog reports them, also while no runner works.
//!
//! The recorder cannot remove a series, so this module renders the text itself. A series ends when its link is dropped,
//! when another node leads, and while the status cannot be read.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{sleep, spawn};
use trivet_base::types::{LinkReport, MirrorReport};
use trivet_control::Control;
use trivet_node::Node;

/// The pause between two reads of the links.
const READ_EVERY: Duration = Duration::from_secs(2);

/// The links and the mirror on which this node reports.
#[derive(Clone, Default)]
pub(crate) struct LinkMetrics(Arc<Mutex<(Vec<LinkReport>, Option<MirrorReport>)>>);

impl LinkMetrics {
    /// Follows the links until the node begins to stop.
    pub(crate) fn start(node: Arc<Node>, control: Arc<Control>) -> LinkMetrics {
        let series = LinkMetrics::default();
        let shown = series.0.clone();
        spawn(async move {
            let follow = async {
                loop {
                    sleep(READ_EVERY).await;
                    let read = if node.member().leads_system() {
                        (control.links().await.unwrap_or_default(), control.mirror().await.unwrap_or_default())
                    } else {
                        Default::default()
                    };
                    *shown.lock() = read;
                }
            };

            node.member().life().run_until_stopping(follow).await;
            *shown.lock() = Default::default();
        });
        series
    }

    /// The metrics as Prometheus text.
    pub(crate) fn render(&self) -> String {
        let (links, mirror) = &*self.0.lock();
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
            render_mirror(mirror.as_ref()),
        ]
        .concat()
    }
}

fn render_mirror(report: Option<&MirrorReport>) -> String {
    let gauge = |name: &str, help: &str, series: Option<String>| {
        let series = series.map(|series| format!("{name}{series}\n")).unwrap_or_default();
        format!("# HELP {name} {help}; on the catalog's leader\n# TYPE {name} gauge\n{series}\n")
    };

    let role = report.map(|report| format!("{{role=\"{}\"}} 1", report.row.role.as_str()));
    let lag = report.and_then(MirrorReport::lag).map(|lag| format!(" {}", lag.as_secs_f64()));
    gauge("trivet_mirror_role", "1 for the role of the cluster in its pair, by role", role)
        + &gauge("trivet_mirror_lag_seconds", "Lag of the mirror behind its primary", lag)
}
