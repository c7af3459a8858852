//! Combines the samples of all nodes into the series of the charts.
//!
//! An unknown value stays unknown: it is neither zero nor interpolated. Percentiles come from the added histograms of
//! all nodes and intervals of a step, because a mean of percentiles is not a percentile.

use std::collections::BTreeMap;

use serde::Serialize;
use trivet_base::types::NodeId;
use trivet_node::monitor::{Bucket, SAMPLE_EVERY_MS, SAMPLES_KEPT_MS, Sample};

/// Maximum number of values in a series.
const STEPS_MAX: u64 = 180;
/// The shortest time that a chart shows.
const SPAN_MIN_MS: u64 = 60_000;
/// Maximum number of nodes with series of their own. In a larger cluster, only the requested node has them.
const NODES_MAX: usize = 8;

/// How the values of several nodes, and of several intervals, become one.
#[derive(Clone, Copy)]
enum Aggregation {
    /// The sum over the nodes, and then the mean over the intervals.
    Sum(fn(&Sample) -> Option<f32>),
    Highest(fn(&Sample) -> Option<f32>),
    Lowest(fn(&Sample) -> Option<f32>),
    Quantile(f64, fn(&Sample) -> &[Bucket]),
}

const MEASURES: [(&str, Aggregation); 12] = [
    ("calls_per_second", Aggregation::Sum(|sample| Some(sample.reads_per_second? + sample.writes_per_second?))),
    ("reads_per_second", Aggregation::Sum(|sample| sample.reads_per_second)),
    ("writes_per_second", Aggregation::Sum(|sample| sample.writes_per_second)),
    ("failures_per_second", Aggregation::Sum(|sample| sample.failures_per_second)),
    ("call_p50_ms", Aggregation::Quantile(0.5, |sample| &sample.call_times)),
    ("call_p99_ms", Aggregation::Quantile(0.99, |sample| &sample.call_times)),
    ("sync_p99_ms", Aggregation::Quantile(0.99, |sample| &sample.sync_times)),
    ("view_lag_ms", Aggregation::Highest(|sample| sample.view_lag_ms)),
    ("leaders", Aggregation::Highest(|sample| sample.leaders)),
    ("cores", Aggregation::Highest(|sample| sample.cores)),
    ("memory_bytes", Aggregation::Highest(|sample| sample.memory_bytes)),
    ("free_bytes", Aggregation::Lowest(|sample| sample.free_bytes)),
];

/// One value for each step, by the name of the measure.
type Series = BTreeMap<&'static str, Vec<Option<f32>>>;
/// The samples of each interval of one step.
type StepSamples<'a> = Vec<Vec<&'a Sample>>;

/// The response of `/api/v1/charts`.
#[derive(Debug, Serialize)]
pub(super) struct Charts {
    /// When each step ends, oldest first.
    times_ms: Vec<u64>,
    step_ms: u64,
    cluster: Series,
    nodes: BTreeMap<u64, Series>,
    /// For each step, the members that lack a sample in it.
    missing: Vec<Vec<NodeId>>,
}

/// The part of the history that a page shows.
#[derive(Clone, Copy)]
pub(super) struct ChartWindow {
    /// The samples up to this time have been requested from all nodes.
    pub until_ms: u64,
    pub span_ms: u64,
    /// The only node that gets series of its own.
    pub node: Option<NodeId>,
}

impl Charts {
    /// Combines the samples of each node, which must be sorted by time. Former members count while they have samples.
    pub fn from_samples(samples: &BTreeMap<NodeId, Vec<Sample>>, members: &[NodeId], window: ChartWindow) -> Charts {
        let span_ms = window.span_ms.clamp(SPAN_MIN_MS, SAMPLES_KEPT_MS);
        let step_ms = span_ms.div_ceil(STEPS_MAX).next_multiple_of(SAMPLE_EVERY_MS);
        let last_ms = window.until_ms - window.until_ms % SAMPLE_EVERY_MS;

        // Steps begin at multiples of their length, so that a refresh does not change the older ones.
        let first_ms = last_ms.next_multiple_of(step_ms).saturating_sub(span_ms / step_ms * step_ms);
        let intervals: Vec<u64> = (first_ms + SAMPLE_EVERY_MS..=last_ms).step_by(SAMPLE_EVERY_MS as usize).collect();
        let steps: Vec<&[u64]> = intervals.chunks((step_ms / SAMPLE_EVERY_MS) as usize).collect();

        let find = |node: &NodeId, at_ms: u64| {
            let known = samples.get(node)?;
            known.get(known.binary_search_by_key(&at_ms, |sample| sample.at_ms).ok()?)
        };
        let series = |nodes: &[NodeId]| -> Series {
            let interval = |at_ms: &u64| nodes.iter().filter_map(|node| find(node, *at_ms)).collect();
            let steps: Vec<StepSamples<'_>> = steps.iter().map(|step| step.iter().map(interval).collect()).collect();
            let values = |measure: Aggregation| steps.iter().map(|step| measure.combine(step)).collect();
            MEASURES.into_iter().map(|(name, measure)| (name, values(measure))).collect()
        };

        let missing = |step: &&[u64]| {
            members.iter().copied().filter(|node| step.iter().any(|at_ms| find(node, *at_ms).is_none())).collect()
        };
        let is_shown = |node: &&NodeId| window.node.map_or(members.len() <= NODES_MAX, |only| only == **node);

        Charts {
            times_ms: steps.iter().filter_map(|step| step.last().copied()).collect(),
            step_ms,
            cluster: series(&samples.keys().copied().collect::<Vec<_>>()),
            nodes: members.iter().filter(is_shown).map(|node| (node.0, series(&[*node]))).collect(),
            missing: steps.iter().map(missing).collect(),
        }
    }
}

impl Aggregation {
    fn combine(self, step: &StepSamples<'_>) -> Option<f32> {
        let all = step.iter().flatten().copied();
        match self {
            Aggregation::Sum(value) => {
                // In the other order, load that moves to another node during the step would count twice.
                let sum = |interval: &Vec<&Sample>| interval.iter().copied().filter_map(value).reduce(|a, b| a + b);
                let sums: Vec<f32> = step.iter().filter_map(sum).collect();
                (!sums.is_empty()).then(|| sums.iter().sum::<f32>() / sums.len() as f32)
            }
            Aggregation::Highest(value) => all.filter_map(value).reduce(f32::max),
            Aggregation::Lowest(value) => all.filter_map(value).reduce(f32::min),
            Aggregation::Quantile(share, buckets) => quantile(share, all.flat_map(buckets)),
        }
    }
}

/// The duration below which this share of all measurements lies, interpolated within its bucket.
pub(super) fn quantile<'a>(share: f64, buckets: impl IntoIterator<Item = &'a Bucket>) -> Option<f32> {
    let mut buckets: Vec<Bucket> = buckets.into_iter().copied().collect();
    buckets.sort_by(|a, b| a.0.total_cmp(&b.0));
    let count = |buckets: &[Bucket]| buckets.iter().map(|bucket| f64::from(bucket.2)).sum::<f64>();

    let mut rank = share * count(&buckets);
    for equal in buckets.chunk_by(|a, b| a.0.total_cmp(&b.0).is_eq()) {
        let (lower, upper, _) = equal[0];
        let count = count(equal);
        if count > rank {
            return Some(lower + (upper - lower) * (rank / count) as f32);
        }
        rank -= count;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 2 * SAMPLES_KEPT_MS;

    /// A sample that ends this many intervals before now.
    fn reads(ago: u64, per_second: f32) -> Sample {
        Sample { at_ms: NOW_MS - ago * SAMPLE_EVERY_MS, reads_per_second: Some(per_second), ..Sample::default() }
    }

    fn charts(span_ms: u64, nodes: Vec<Vec<Sample>>) -> Charts {
        let samples: BTreeMap<NodeId, Vec<Sample>> = (1..).map(NodeId).zip(nodes).collect();
        let members: Vec<NodeId> = samples.keys().copied().collect();
        Charts::from_samples(&samples, &members, ChartWindow { until_ms: NOW_MS + 4_999, span_ms, node: None })
    }

    #[test]
    fn a_node_without_a_sample_leaves_a_gap_and_is_named() {
        let charts =
            charts(0, vec![vec![reads(3, 1.0), reads(2, 1.0), reads(0, 1.0)], vec![reads(3, 9.0), reads(0, 0.0)]]);
        assert_eq!((charts.times_ms.len(), charts.times_ms[11]), (12, NOW_MS));
        assert_eq!(charts.cluster["reads_per_second"][8..], [Some(10.0), Some(1.0), None, Some(1.0)]);
        assert_eq!(charts.nodes[&2]["reads_per_second"][8..], [Some(9.0), None, None, Some(0.0)]);
        assert_eq!(charts.missing[8..], [vec![], vec![NodeId(2)], vec![NodeId(1), NodeId(2)], vec![]]);
        assert!(charts.cluster["call_p99_ms"].iter().all(Option::is_none), "no call has no percentile");
    }

    #[test]
    fn load_that_moves_to_another_node_within_a_step_counts_once() {
        let survivor = vec![reads(3, 0.0), reads(2, 100.0), reads(1, 100.0), reads(0, 100.0)];
        let charts = charts(u64::MAX, vec![vec![reads(3, 100.0)], survivor]);
        assert_eq!((charts.step_ms, charts.times_ms.len()), (20_000, 180));
        assert_eq!(charts.cluster["reads_per_second"][179], Some(100.0));
        assert_eq!(charts.missing[179], [NodeId(1)]);
    }

    #[test]
    fn the_percentile_of_the_cluster_is_that_of_all_calls() {
        let p99 = |fast: u32, slow: u32| {
            let node = |bucket| vec![Sample { call_times: vec![bucket], ..reads(0, 0.0) }];
            let nodes = vec![node((1.0, 2.0, fast / 2)), node((500.0, 1_000.0, slow)), node((1.0, 2.0, fast / 2))];
            charts(0, nodes).cluster["call_p99_ms"][11].map(f32::round)
        };
        // The mean of the three percentiles is 333 ms in both cases.
        assert_eq!(p99(10_000, 1), Some(2.0));
        assert_eq!(p99(98, 2), Some(750.0));
    }

    #[test]
    fn a_large_cluster_has_series_only_for_the_requested_node() {
        let members: Vec<NodeId> = (1..=9).map(NodeId).collect();
        let shown = |node| {
            let charts =
                Charts::from_samples(&BTreeMap::new(), &members, ChartWindow { until_ms: NOW_MS, span_ms: 0, node });
            charts.nodes.into_keys().collect::<Vec<_>>()
        };
        assert_eq!([None, Some(NodeId(9)), Some(NodeId(10))].map(shown), [vec![], vec![9], vec![]]);
    }
}
