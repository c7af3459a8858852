//! Counts the calls of each user, address or rule for limits, and remembers the counts of the other nodes.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use quick_cache::unsync::Cache;
use tokio::sync::Notify;
use trivet_base::limits::{Sliding, part};
use trivet_base::runtime::Instant;
use trivet_base::types::NodeId;

use super::tally::{Counted, Decision};

/// Maximum number of users, addresses and rules whose calls are counted. The least used ones are forgotten first.
const KEYS_MAX: usize = 65_536;
/// Maximum number of limits in one comparison with the other nodes. This node applies all further ones by itself.
const COMPARED_MAX: usize = 1_024;
/// For this long, the counts of another node stay as they are. They then fade within one period.
const FRESH: Duration = Duration::from_millis(300);
/// All nodes together may exceed a limit by this factor, because they compare their counts only now and then.
const TOLERANCE: f64 = 1.05;

/// A call that needs a place within a limit.
#[derive(Clone, Copy, Debug)]
pub struct QuotaClaim {
    /// The limit that counts the call.
    pub quota: Quota,
    /// The longest time for which the call can be delayed. `None`: refuse the call instead.
    pub wait_max: Option<Duration>,
    /// The number of calls that this one counts as; at least 1.
    pub cost: u32,
    /// Decide, but count nothing.
    pub dry_run: bool,
}

/// A limit for one user or address, or for all calls.
#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Quota {
    /// Identifies the rule and the user or address.
    pub key: u64,
    /// Number of calls that all nodes together allow in a period.
    pub allowed: f64,
    /// The length of the sliding window in which the calls are counted.
    pub period: Duration,
}

/// The calls of one node within the last period.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Demand {
    /// The calls that were received, including the refused ones.
    pub wanted: f64,
    /// The calls that were executed.
    pub taken: f64,
}

/// The counts of a node.
pub struct Quotas {
    state: Mutex<QuotasState>,
    nodes: AtomicUsize,
    /// Wakes the task that compares counts with the other nodes.
    pub(super) changed: Notify,
}

struct QuotasState {
    usages: Cache<u64, QuotaUsage>,
    /// The limits of which this node received more than its equal part since the last comparison.
    changed: BTreeSet<u64>,
    /// Whether this node reaches only a minority of the nodes.
    isolated: bool,
}

/// The calls of one user or address, or all calls that a rule concerns.
struct QuotaUsage {
    quota: Quota,
    wanted: Sliding,
    taken: Sliding,
    /// When the next call may be executed, if calls are delayed.
    due: Instant,
    /// The counts of other nodes, and when they were received.
    others: Vec<(NodeId, Demand, Instant)>,
}

impl Default for Quotas {
    fn default() -> Quotas {
        let state = QuotasState { usages: Cache::new(KEYS_MAX), changed: BTreeSet::new(), isolated: false };
        Quotas { state: Mutex::new(state), nodes: AtomicUsize::new(1), changed: Notify::new() }
    }
}

impl Quotas {
    /// Sets the number of nodes that share the limits.
    pub fn set_nodes(&self, nodes: usize) {
        self.nodes.store(nodes.max(1), Ordering::Relaxed);
    }

    /// Counts a call, and decides about it. The remaining calls are those of this node's part of the limit.
    pub fn count(&self, wanted: &QuotaClaim, now: Instant) -> Counted {
        let quota = wanted.quota;
        let nodes = self.nodes.load(Ordering::Relaxed) as f64;

        let mut state = self.state.lock();
        let QuotasState { usages, changed, isolated } = &mut *state;
        let new = || Ok::<_, Infallible>(QuotaUsage::new(quota, now));
        let Ok(Some(mut usage)) = usages.get_mut_or_insert_with(&quota.key, new) else { return Counted::FREE };
        usage.follow(quota, now);
        usage.wanted.add_many(if wanted.dry_run { 0 } else { wanted.cost });

        // The nodes need to compare their counts only if one of them receives more than its equal part.
        let equal = quota.allowed / nodes;
        let exceeds = nodes > 1.0 && usage.demand(now).wanted > equal;
        if exceeds && changed.len() < COMPARED_MAX && changed.insert(quota.key) {
            self.changed.notify_one();
        }

        let own = if exceeds && *isolated { equal } else { usage.part(now) };
        let decision = usage.take(own, wanted, now);
        Counted { decision, remaining: (own - usage.taken.count(quota.period, now)).ceil() as u32 }
    }

    /// The limits to compare with the other nodes, with the counts of this node.
    pub fn demands(&self, now: Instant) -> Vec<(Quota, Demand)> {
        let mut state = self.state.lock();
        let changed = std::mem::take(&mut state.changed);
        let demand = |key| {
            let mut usage = state.usages.peek_mut(&key)?;
            Some((usage.quota, usage.demand(now)))
        };
        changed.into_iter().filter_map(demand).collect()
    }

    /// Stores the counts of another node, and returns those of this node.
    pub fn compare(&self, node: NodeId, demands: &[(Quota, Demand)], now: Instant) -> Vec<Demand> {
        let mut state = self.state.lock();
        let compare = |(quota, demand): &(Quota, Demand)| {
            let new = || Ok::<_, Infallible>(QuotaUsage::new(*quota, now));
            let Ok(Some(mut usage)) = state.usages.get_mut_or_insert_with(&quota.key, new) else {
                return Demand::default();
            };

            usage.follow(*quota, now);
            usage.others.retain(|(known, ..)| *known != node);
            usage.others.push((node, *demand, now));
            usage.demand(now)
        };
        demands.iter().map(compare).collect()
    }

    /// Sets whether this node reaches only a minority of the nodes. It then uses its equal part of each limit.
    pub fn set_isolated(&self, isolated: bool) {
        self.state.lock().isolated = isolated;
    }
}

impl QuotaUsage {
    fn new(quota: Quota, now: Instant) -> QuotaUsage {
        QuotaUsage { quota, wanted: Sliding::new(now), taken: Sliding::new(now), due: now, others: Vec::new() }
    }

    /// Follows a change of the limit. The counts stay valid for the same period, but the due time is that of the old
    /// limit.
    fn follow(&mut self, quota: Quota, now: Instant) {
        if self.quota.period != quota.period {
            *self = QuotaUsage::new(quota, now);
        } else if self.quota != quota {
            self.quota = quota;
            self.due = now;
        }
    }

    fn demand(&mut self, now: Instant) -> Demand {
        let period = self.quota.period;
        Demand { wanted: self.wanted.count(period, now), taken: self.taken.count(period, now) }
    }

    /// How many calls this node may execute in a period.
    fn part(&self, now: Instant) -> f64 {
        let allowed = self.quota.allowed;
        if self.others.is_empty() {
            return allowed;
        }

        let fading = |received: Instant| {
            let age = now.saturating_duration_since(received).saturating_sub(FRESH);
            (1.0 - age.as_secs_f64() / self.quota.period.as_secs_f64()).max(0.0)
        };
        let mut wanted: Vec<f64> = self.others.iter().map(|(_, demand, at)| demand.wanted * fading(*at)).collect();
        let taken: f64 = self.others.iter().map(|(_, demand, at)| demand.taken * fading(*at)).sum();
        // The second value matters if the calls of a user move to this node after others have executed many.
        part(allowed, &mut wanted).min(TOLERANCE * allowed - taken)
    }

    /// Executes a call, one of `own` in a period, or refuses it.
    fn take(&mut self, own: f64, wanted: &QuotaClaim, now: Instant) -> Decision {
        let period = self.quota.period;
        let Some(wait_max) = wanted.wait_max else {
            let own = own - f64::from(wanted.cost.saturating_sub(1));
            if self.taken.count(period, now) < own {
                self.taken.add_many(if wanted.dry_run { 0 } else { wanted.cost });
                return Ok(Duration::ZERO);
            }
            return Err(self.taken.wait(own, period, now));
        };

        // A leaky bucket: calls are executed at equal intervals.
        let wait = self.due.saturating_duration_since(now);
        if wait > wait_max {
            return Err(wait - wait_max);
        }

        // At least one call per period, so that the interval stays finite.
        self.due = now + wait + period.div_f64(own.max(1.0));
        self.taken.add();
        Ok(wait)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn wanted(allowed: f64, wait_ms: Option<u64>) -> QuotaClaim {
        let quota = Quota { key: 7, allowed, period: SECOND };
        let wait_max = wait_ms.map(Duration::from_millis);
        QuotaClaim { quota, wait_max, cost: 1, dry_run: false }
    }

    impl Quotas {
        fn take(&self, wanted: &QuotaClaim, now: Instant) -> Decision {
            self.count(wanted, now).decision
        }
    }

    #[test]
    fn a_call_with_a_cost_needs_space_for_all_of_it_and_a_dry_run_counts_nothing() {
        let quotas = Quotas::default();
        let now = Clock::system().now();
        let answers = [(4, true), (4, false), (4, false), (4, false), (2, false), (1, true)].map(|(cost, dry_run)| {
            let counted = quotas.count(&QuotaClaim { cost, dry_run, ..wanted(10.0, None) }, now);
            (counted.decision.is_ok(), counted.remaining)
        });
        assert_eq!(answers, [(true, 10), (true, 6), (true, 2), (false, 2), (true, 0), (false, 0)]);
    }

    fn nodes(number: usize) -> Vec<Quotas> {
        let nodes: Vec<Quotas> = (0..number).map(|_| Quotas::default()).collect();
        nodes.iter().for_each(|node| node.set_nodes(number));
        nodes
    }

    /// Lets all nodes compare their counts, as `exchange` does.
    fn compare(nodes: &[Quotas], now: Instant) {
        for (at, node) in nodes.iter().enumerate() {
            let demands = node.demands(now);
            for (other, there) in nodes.iter().enumerate().filter(|(other, _)| *other != at) {
                let answer = there.compare(NodeId(at as u64), &demands, now);
                let answer: Vec<_> = demands.iter().map(|(quota, _)| *quota).zip(answer).collect();
                node.compare(NodeId(other as u64), &answer, now);
            }
        }
    }

    /// Lets nodes receive these numbers of calls per second, evenly distributed, for ten seconds. Returns how many
    /// calls they have executed.
    fn run(allowed: f64, rates: &[u64], compares: bool) -> u64 {
        let mut now = Clock::system().now();
        let nodes = nodes(rates.len());
        let mut executed = 0;
        for step in 0..10_000_u64 {
            now += Duration::from_millis(1);
            for (node, rate) in nodes.iter().zip(rates) {
                let due = (step + 1) * rate / 1_000 - step * rate / 1_000;
                executed += (0..due).filter(|_| node.take(&wanted(allowed, None), now).is_ok()).count() as u64;
            }
            if compares && step % 100 == 0 {
                compare(&nodes, now);
            }
        }
        executed
    }

    #[test]
    fn a_limit_holds_for_all_nodes_together_however_the_calls_are_distributed() {
        for rates in [&[240, 45, 15][..], &[300, 0, 0], &[100, 100, 100], &[2_000, 30, 40], &[300]] {
            let executed = run(100.0, rates, true);
            assert!((950..=1_100).contains(&executed), "{executed} of 1,000 calls with {rates:?}");
        }
        assert!(run(100.0, &[100, 100, 100], false) > 2_500, "the nodes must compare their counts");
        assert_eq!(run(100.0, &[50, 30, 15], true), 950, "no call is refused below the limit");
    }

    #[test]
    fn a_user_gains_nothing_by_moving_to_another_node() {
        let mut now = Clock::system().now();
        let nodes = nodes(3);
        let hour =
            |allowed| QuotaClaim { quota: Quota { key: 7, allowed, period: 3_600 * SECOND }, ..wanted(allowed, None) };
        let mut executed = 0;
        for node in &nodes {
            for _ in 0..1_500 {
                now += Duration::from_millis(10);
                executed += u64::from(node.take(&hour(1_000.0), now).is_ok());
                compare(&nodes, now);
            }
        }
        assert!((1_000..=1_060).contains(&executed), "{executed}");
    }

    #[test]
    fn a_node_that_reaches_few_others_uses_its_equal_part() {
        let quotas = Quotas::default();
        let now = Clock::system().now();
        quotas.set_nodes(3);
        quotas.set_isolated(true);
        assert_eq!((0..90).filter(|_| quotas.take(&wanted(30.0, None), now).is_ok()).count(), 10);
    }

    #[test]
    fn delayed_calls_are_executed_at_equal_intervals() {
        let quotas = Quotas::default();
        let now = Clock::system().now();
        let waits: Vec<_> = (0..5).map(|_| quotas.take(&wanted(20.0, Some(100)), now)).collect();
        let ms = Duration::from_millis;
        assert_eq!(waits, [Ok(ms(0)), Ok(ms(50)), Ok(ms(100)), Err(ms(50)), Err(ms(50))]);
        assert_eq!(quotas.take(&wanted(20.0, Some(0)), now), Err(ms(150)), "this caller cannot wait");
    }

    #[test]
    fn the_number_of_counted_users_is_limited() {
        let quotas = Quotas::default();
        let now = Clock::system().now();
        for key in 0..2 * KEYS_MAX as u64 {
            let quota = Quota { key, ..wanted(1.0, None).quota };
            assert_eq!(quotas.take(&QuotaClaim { quota, ..wanted(1.0, None) }, now), Ok(Duration::ZERO));
        }
        assert!(quotas.state.lock().usages.len() <= KEYS_MAX);
    }

    #[test]
    fn a_changed_limit_applies_to_the_next_call() {
        let now = Clock::system().now();
        let limit = |allowed, seconds: u32, wait_ms| {
            let wanted = wanted(allowed, wait_ms);
            QuotaClaim { quota: Quota { period: seconds * SECOND, ..wanted.quota }, ..wanted }
        };
        for wait_ms in [None, Some(50)] {
            for raised in [limit(1_000.0, 1, wait_ms), limit(1_000.0, 3_600, wait_ms), limit(1.0, 1, wait_ms)] {
                let quotas = Quotas::default();
                let admitted = [(); 2].map(|()| quotas.take(&limit(1.0, 3_600, wait_ms), now).is_ok());
                assert_eq!((admitted, quotas.take(&raised, now)), ([true, false], Ok(Duration::ZERO)), "{raised:?}");
            }
        }
        let quotas = Quotas::default();
        assert!((0..5).all(|_| quotas.take(&limit(9.0, 60, None), now).is_ok()));
        assert!(quotas.take(&limit(5.0, 60, None), now).is_err(), "a lowered limit counts the calls so far");
    }
}
