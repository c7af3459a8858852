//! Measures how long views have lagged behind their sources, for a metric.
//!
//! A worker stores the oldest position that any range of the view has reached in the worker's source shard. A few times
//! a second, this node measures the newest version of the source shard ([`LagMeasurements`]). The worker has lagged
//! since the first measurement whose version it has not reached yet. The lag of a view on this node is the largest lag
//! of its workers. Reads do not use this value: they need the exact age of a replica (`freshness`).

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{Position, Problem, ShardId, TableId};
use trivet_shard::Shard;

use super::bad_documents::Stops;
use super::omissions::counts_omissions;
use super::{metrics, problems};
use crate::membership::Member;

/// The position of a worker: it has applied all versions up to this one.
#[derive(Clone, Debug, Default)]
pub(super) struct WorkerProgress(Arc<AtomicU64>);

impl WorkerProgress {
    /// Stores the oldest position of a worker's feeds, or 0 while the worker does not know its positions.
    pub fn note<'a>(&self, positions: impl Iterator<Item = &'a Position>) {
        // While a search for changes is in progress (`Position::step`), `after` is the last version before the search.
        self.0.store(positions.map(|position| position.after.0).min().unwrap_or(0), Ordering::Relaxed);
    }
}

/// Maximum number of measurements kept for one worker. During a large lag, only some are kept, at larger intervals.
const MEASUREMENTS_MAX: usize = 64;

/// Past measurements of the newest version of a source shard. A measurement is kept at most until the worker has
/// reached its version.
#[derive(Default)]
struct LagMeasurements {
    measurements: VecDeque<(Instant, u64)>,
    /// Minimum time between two kept measurements.
    interval_min: Duration,
}

impl LagMeasurements {
    /// Adds a measurement. Returns how long the worker has lagged.
    fn record(&mut self, now: Instant, reached: u64, newest: u64) -> Duration {
        while self.measurements.front().is_some_and(|(_, newest)| *newest <= reached) {
            self.measurements.pop_front();
        }

        match self.measurements.back() {
            None if reached < newest => {
                self.interval_min = Duration::ZERO;
                self.measurements.push_back((now, newest));
            }
            Some((at, before)) if *before < newest && now - *at >= self.interval_min => {
                self.measurements.push_back((now, newest))
            }
            _ => {}
        }

        let lag = self.measurements.front().map_or(Duration::ZERO, |(since, _)| now - *since);

        // Drop every second measurement, but keep the oldest, which determines the lag.
        if self.measurements.len() > MEASUREMENTS_MAX {
            let mut number = 0;
            self.measurements.retain(|_| {
                number += 1;
                number % 2 == 1
            });
            self.interval_min = lag / (MEASUREMENTS_MAX / 2) as u32;
        }
        lag
    }
}

/// The lag of all workers of a node.
#[derive(Default)]
pub(super) struct Lags {
    behind: HashMap<(TableId, ShardId), LagMeasurements>,
    reported: HashMap<TableId, String>,
}

impl Lags {
    /// Sets the metric of every view that has workers or its driver on this node. Returns the problems of these views.
    pub fn measure<'a>(
        &mut self,
        member: &Member,
        stops: &Stops,
        workers: impl Iterator<Item = (TableId, &'a Arc<Shard>, &'a WorkerProgress)>,
        rounds: Vec<(TableId, Duration)>,
    ) -> Vec<Problem> {
        let now = member.clock().now();
        let directory = member.directory();

        let mut lags: BTreeMap<_, _> = rounds.into_iter().map(|(view, lag)| (view, (lag, false))).collect();
        let mut behind = HashMap::new();
        for (view, shard, progress) in workers {
            let (lag, stopped) = lags.entry(view).or_insert((Duration::ZERO, false));
            *stopped |= stops.has_stopped(view, shard.id());
            // Read `reached` first, so that it cannot be later than `newest`.
            let reached = progress.0.load(Ordering::Relaxed);
            let newest = shard.state().last_timestamp.0;
            let key = (view, shard.id());
            let mut measurements = self.behind.remove(&key).unwrap_or_default();
            *lag = measurements.record(now, reached, newest).max(*lag);
            behind.insert(key, measurements);
        }
        self.behind = behind;

        // If a view no longer has workers on this node, set its lag to 0.
        self.reported.retain(|view, name| {
            let stays = lags.contains_key(view);
            if !stays {
                ::metrics::gauge!(metrics::VIEW_LAG, "view" => name.clone()).set(0.0);
            }
            stays
        });

        let mut found = Vec::new();
        for (view, (lag, stopped)) in lags {
            let Some(entry) = directory.table(view) else { continue };
            let name = &entry.descriptor.name;
            if let Some(former) = self.rename(view, name) {
                ::metrics::gauge!(metrics::VIEW_LAG, "view" => former).set(0.0);
            }
            ::metrics::counter!(metrics::VIEW_BAD_DOCUMENTS, "view" => name.clone()).increment(0);
            if counts_omissions(entry) {
                // The series of a new view appear together, before its first report.
                for gauge in [metrics::VIEW_OMITTED_DOCUMENTS, metrics::VIEW_OMITTED_VALUES] {
                    ::metrics::gauge!(gauge, "view" => name.clone()).increment(0.0);
                }
            }
            ::metrics::gauge!(metrics::VIEW_LAG, "view" => name.clone()).set(lag);
            found.extend(problems::for_view(&entry.descriptor, lag, stopped));
        }
        found
    }

    /// Notes the name under which a view's lag is reported. Returns the former name if it differs: a view that replaces
    /// another one is built under a temporary name.
    fn rename(&mut self, view: TableId, name: &str) -> Option<String> {
        self.reported.insert(view, name.to_owned()).filter(|former| former != name)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn the_lag_of_a_view_counts_from_the_first_change_that_it_has_not_applied() {
        let began = Clock::system().now();
        let ms = Duration::from_millis;
        let mut behind = LagMeasurements::default();
        assert_eq!(behind.record(began, 10, 10), ms(0));
        assert_eq!(behind.record(began + ms(200), 10, 20), ms(0));
        assert_eq!(behind.record(began + ms(400), 19, 30), ms(200));
        // The worker never reaches the newest version, but stays close to it.
        assert_eq!(behind.record(began + ms(600), 29, 40), ms(200));
        assert_eq!(behind.record(began + ms(800), 39, 50), ms(200));
        // Without new writes, a worker that has caught up does not lag.
        assert_eq!(behind.record(began + ms(1_000), 50, 50), ms(0));
        assert_eq!(behind.record(began + ms(9_000), 50, 50), ms(0));
        assert_eq!(behind.record(began + ms(9_200), 50, 60), ms(0));
        assert_eq!(behind.record(began + ms(9_400), 50, 60), ms(200));
    }

    #[test]
    fn the_lag_of_a_renamed_view_is_reported_under_its_new_name() {
        let mut lags = Lags::default();
        assert_eq!(lags.rename(TableId(7), "orders_by_user.next"), None);
        assert_eq!(lags.rename(TableId(7), "orders_by_user"), Some("orders_by_user.next".to_owned()));
        assert_eq!(lags.rename(TableId(7), "orders_by_user"), None);
        assert_eq!(lags.reported[&TableId(7)], "orders_by_user");
    }

    #[test]
    fn the_lag_of_a_view_is_computed_from_a_bounded_number_of_measurements() {
        let began = Clock::system().now();
        let mut behind = LagMeasurements::default();
        let at = |record: u64| began + Duration::from_millis(200 * record);
        for record in 1..=10_000 {
            let lag = behind.record(at(record), 0, record);
            assert_eq!(lag, at(record) - at(1), "the first measurement is kept");
            assert!(behind.measurements.len() <= MEASUREMENTS_MAX);
        }
        // When the worker has reached half of the versions, the result is as exact as the kept measurements allow.
        let lag = behind.record(at(10_000), 5_000, 10_000);
        let exact = at(10_000) - at(5_001);
        assert!(lag <= exact && lag >= exact * 9 / 10, "measured {lag:?}, exact {exact:?}");
    }
}
