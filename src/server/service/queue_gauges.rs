//! Reports the lengths of the job queues as metrics, also while no worker runs.
//!
//! The node that leads the first shard of a queue counts its jobs. All other nodes report 0 or nothing for this queue.

use std::collections::BTreeSet;
use std::time::Duration;

use metrics::gauge;
use trivet_base::runtime::sleep;
use trivet_base::types::Class;
use trivet_client::queue::{Counts, queue_of_table};
use trivet_node::Node;

use super::library::Library;
use super::metrics::{QUEUE_JOBS, QUEUE_OLDEST};

/// The node counts at most this many due jobs, this many later jobs, and this many dead letters of a queue.
pub const COUNTED_MAX: u64 = 65_536;
/// Shortest pause between two counts.
const EVERY: Duration = Duration::from_secs(5);
/// The pause is this many times as long as the last count, up to [`PAUSE_MAX`], so that long queues cost little.
const PAUSE_FACTOR: u32 = 50;
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Counts the queues again and again.
pub async fn report(library: &Library) {
    let Some((node, _)) = library.edge().entry_point().node() else { return };
    let mut reported = BTreeSet::new();
    let mut pause = EVERY;
    loop {
        sleep(pause).await;
        let led = led_queues(node);
        let begun = node.clock().now();

        for name in reported.difference(&led) {
            set(name, Counts::default());
        }
        for name in &led {
            // After a failure, the gauges keep their values until the next count.
            if let Ok(queue) = library.queue(name)
                && let Ok(counts) = queue.called_by(Some(Class::Normal), None).count(Some(COUNTED_MAX)).await
            {
                set(name, counts);
            }
        }

        reported = led;
        pause = ((node.clock().now() - begun) * PAUSE_FACTOR).clamp(EVERY, PAUSE_MAX);
    }
}

/// The queues whose first shard this node leads.
pub fn led_queues(node: &Node) -> BTreeSet<String> {
    let directory = node.directory();
    let led = directory.tables().filter_map(|table| {
        let name = queue_of_table(&table.descriptor.name)?;
        node.replicas().get(table.shards.iter().next()?.id)?.is_leader().then(|| name.to_owned())
    });
    led.collect()
}

fn set(name: &str, counts: Counts) {
    let Counts { ready, leased, delayed, dead, oldest, .. } = counts;
    for (state, jobs) in [("ready", ready), ("leased", leased), ("delayed", delayed), ("dead", dead)] {
        gauge!(QUEUE_JOBS, "queue" => name.to_owned(), "state" => state).set(jobs as f64);
    }
    gauge!(QUEUE_OLDEST, "queue" => name.to_owned()).set(oldest);
}
