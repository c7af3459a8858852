//! Counts how often the nodes took the paths that no answer shows, such as a commit in two phases, by their metrics.
//!
//! A node's counters begin at zero when it restarts. So the harness reads them throughout the run, and adds up their
//! increases. The sums are lower bounds.

use std::time::Duration;

use futures::future::join_all;
use tokio::sync::watch;

use super::parameters::Run;
use crate::cluster::Scraper;

/// The counter of each path, and what it counts.
const PATHS: [(&str, &str); 4] = [
    ("trivet_transactions_total{path=\"carrier\"}", "transactions in one entry of a carrier"),
    ("trivet_transactions_total{path=\"phases\"}", "transactions in two phases"),
    ("trivet_view_local_reads_total", "reads of local views"),
    ("trivet_owner_notices_total", "notices of foreign writes"),
];
/// How often a run must take each path that it needs.
const TAKEN_MIN: u64 = 5;
/// With more nodes than this, the few shards of the workloads may all have different members, and so share no carrier.
const SHARING_NODES_MAX: u64 = 3;
/// Pause between two readings of a node's metrics.
const READ_EVERY: Duration = Duration::from_secs(2);

/// A number for each of [`PATHS`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Paths([u64; PATHS.len()]);

impl Paths {
    /// The least counts of a run that is not vacuous.
    pub(super) fn needed_by(run: &Run) -> Paths {
        let transacts = run.workloads.iter().any(|workload| workload.transacts());
        let has_owner = run.workloads.iter().any(|workload| workload.has_owner());
        let needed = [transacts && run.nodes <= SHARING_NODES_MAX, transacts, has_owner, has_owner];
        Paths(needed.map(|is_needed| if is_needed { TAKEN_MIN } else { 0 }))
    }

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

    /// `None` if the text has none of the counters. A node may leave out a counter that is zero.
    fn parse(metrics: &str) -> Option<Paths> {
        let counts = PATHS.map(|(counter, _)| {
            metrics.lines().find_map(|line| line.strip_prefix(counter)?.strip_prefix(' ')?.parse::<u64>().ok())
        });
        counts.iter().any(Option::is_some).then(|| Paths(counts.map(Option::unwrap_or_default)))
    }

    /// Adds what a node has counted between two readings. A counter that has decreased has begun at zero again.
    fn add_increase(&mut self, before: Paths, now: Paths) {
        for (sum, (before, now)) in self.0.iter_mut().zip(before.0.into_iter().zip(now.0)) {
            *sum += now.checked_sub(before).unwrap_or(now);
        }
    }

    /// One problem for each path that was taken too rarely.
    pub(super) fn shortfalls(&self, needed: Paths) -> Vec<String> {
        let rare = (0..PATHS.len()).filter(|&path| self.0[path] < needed.0[path]);
        rare.map(|path| format!("vacuous: {} {}; needed: {}", self.0[path], PATHS[path].1, needed.0[path])).collect()
    }
}

impl std::fmt::Display for Paths {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let counts: Vec<String> =
            PATHS.iter().zip(self.0).map(|((_, what), taken)| format!("{taken} {what}")).collect();
        f.write_str(&counts.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Needs;

    fn needed(workload: &str, nodes: u64, older: bool) -> Paths {
        Paths::needed_by(&Run {
            name: "kill".to_owned(),
            workloads: crate::run::workloads(&[workload.to_owned()]).unwrap(),
            nemeses: Vec::new(),
            wants: Needs { older, ..Needs::default() },
            nodes,
            seconds: 50,
            seed: 7,
            rate: 435.0,
            directory: std::path::PathBuf::new(),
            keep: false,
        })
    }

    #[test]
    fn the_counts_of_transactions_survive_restarts_and_a_rare_path_makes_a_run_vacuous() {
        let read = |carrier: u64, phases: u64| {
            Paths::parse(&format!("# TYPE\n{} {phases}\n{} {carrier}\n", PATHS[1].0, PATHS[0].0)).expect("both paths")
        };
        let (mut sum, mut last) = (Paths::default(), Paths::default());
        for now in [read(3, 1), read(7, 2), read(2, 0), read(2, 1)] {
            sum.add_increase(last, now);
            last = now;
        }
        assert_eq!(sum, Paths([9, 3, 0, 0]));
        assert_eq!(
            sum.shortfalls(needed("whole-orders", 3, false)),
            ["vacuous: 3 transactions in two phases; needed: 5"]
        );
        assert_eq!([3, 4].map(|nodes| read(0, 9).shortfalls(needed("whole-orders", nodes, false)).len()), [1, 0]);
        assert_eq!(Paths::parse("HTTP/1.1 503 Service Unavailable"), None);
    }

    #[test]
    fn a_run_of_views_is_vacuous_without_local_reads_or_notices() {
        let views = needed("views", 3, false);
        assert_eq!(Paths([0, 0, 0, 9]).shortfalls(views), ["vacuous: 0 reads of local views; needed: 5"]);
        assert_eq!(Paths([0, 0, 9, 0]).shortfalls(views), ["vacuous: 0 notices of foreign writes; needed: 5"]);
        assert_eq!(needed("views", 3, true), views);
    }
}
