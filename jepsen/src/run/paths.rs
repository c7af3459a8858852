//! Counts the transactions that took each path, by the metrics of the nodes.
//!
//! A node's counters begin at zero when it restarts. So the harness reads them throughout the run, and adds up their
//! increases. The sums are lower bounds.

use std::time::Duration;

use futures::future::join_all;
use tokio::sync::watch;

use crate::cluster::Scraper;

const METRIC: &str = "trivet_transactions_total";
/// The values of the label `path` that a run must show.
const PATHS: [&str; 2] = ["carrier", "phases"];
/// Least number of transactions on each path.
const TAKEN_MIN: u64 = 5;
/// With more nodes than this, the few shards of the workloads may all have different members, and so share no carrier.
const SHARING_NODES_MAX: u64 = 3;
/// Pause between two readings of a node's metrics.
const READ_EVERY: Duration = Duration::from_secs(2);

/// A number for each of [`PATHS`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Paths([u64; 2]);

impl Paths {
    /// Reads the metrics of all nodes until the stop signal, and keeps their sums in `sum`.
    pub(super) async fn count(scraper: Scraper, stop: watch::Receiver<bool>, sum: watch::Sender<Paths>) {
        let mut counts = Vec::new();
        for node in scraper.nodes() {
            counts.push(Paths::of_node(&scraper, node, stop.clone(), &sum));
        }
        join_all(counts).await;
    }

    async fn of_node(scraper: &Scraper, node: u64, mut stop: watch::Receiver<bool>, sum: &watch::Sender<Paths>) {
        let mut last = Paths::default();
        let mut stopped = false;
        while !stopped {
            stopped = tokio::time::timeout(READ_EVERY, stop.wait_for(|stop| *stop)).await.is_ok();
            if let Some(now) = scraper.read(node).await.as_deref().and_then(Paths::parse) {
                sum.send_modify(|sum| sum.add_increase(last, now));
                last = now;
            }
        }
    }

    fn parse(metrics: &str) -> Option<Paths> {
        let [carrier, phases] = PATHS.map(|path| {
            let name = format!("{METRIC}{{path=\"{path}\"}} ");
            metrics.lines().find_map(|line| line.strip_prefix(&name)?.parse::<u64>().ok())
        });
        Some(Paths([carrier?, phases?]))
    }

    /// Adds what a node has counted between two readings. A counter that has decreased has begun at zero again.
    fn add_increase(&mut self, before: Paths, now: Paths) {
        for (sum, (before, now)) in self.0.iter_mut().zip(before.0.into_iter().zip(now.0)) {
            *sum += now.checked_sub(before).unwrap_or(now);
        }
    }

    /// One problem for each path that was taken too rarely in a cluster of so many nodes.
    pub(super) fn shortfalls(&self, nodes: u64) -> Vec<String> {
        let is_possible = |path: &str| path != "carrier" || nodes <= SHARING_NODES_MAX;
        let rare = PATHS.into_iter().zip(self.0).filter(|&(path, taken)| taken < TAKEN_MIN && is_possible(path));
        rare.map(|(path, taken)| format!("vacuous: {taken} transactions took the path `{path}`; needed: {TAKEN_MIN}"))
            .collect()
    }
}

impl std::fmt::Display for Paths {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} transactions took one entry of a carrier, and {} took two phases", self.0[0], self.0[1])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counts_of_transactions_survive_restarts_and_a_rare_path_makes_a_run_vacuous() {
        let read = |carrier: u64, phases: u64| {
            let text =
                format!("# TYPE\n{METRIC}{{path=\"phases\"}} {phases}\n{METRIC}{{path=\"carrier\"}} {carrier}\n");
            Paths::parse(&text).expect("both paths")
        };
        let (mut sum, mut last) = (Paths::default(), Paths::default());
        for now in [read(3, 1), read(7, 2), read(2, 0), read(2, 1)] {
            sum.add_increase(last, now);
            last = now;
        }
        assert_eq!(sum, Paths([9, 3]));
        assert_eq!(sum.shortfalls(3), ["vacuous: 3 transactions took the path `phases`; needed: 5"]);
        assert_eq!((Paths([0, 9]).shortfalls(3).len(), Paths([0, 9]).shortfalls(4).len()), (1, 0));
        assert_eq!(Paths::parse("HTTP/1.1 503 Service Unavailable"), None);
    }
}
