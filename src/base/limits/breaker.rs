//! Decides when a switch with `auto_off` turns off and on again: a circuit breaker.
//!
//! A switch that is off removes the load that made its table unhealthy, so the table soon looks healthy. To keep the
//! switch from flapping, each relapse doubles the time for which the table must be healthy.

use std::time::Duration;

use crate::types::{AutoOff, Rule, Tripped, show_duration_ms};

/// A switch that turns off within this time after it has turned on again has a relapse.
const RELAPSE_WITHIN: Duration = Duration::from_secs(600);
/// Relapses prolong the pause by at most this factor.
const PAUSE_FACTOR_MAX: u64 = 32;

/// The recent calls to a table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Health {
    /// Number of all calls, including the failed ones.
    pub calls: u64,
    /// How many of them the cluster failed to serve. Mistakes of callers do not count.
    pub faults: u64,
    /// The sum of their durations, in microseconds.
    pub micros: u64,
}

impl Health {
    /// Adds other calls to these.
    pub fn add(&mut self, other: Health) {
        self.calls = self.calls.saturating_add(other.calls);
        self.faults = self.faults.saturating_add(other.faults);
        self.micros = self.micros.saturating_add(other.micros);
    }

    /// What is wrong with the table, if it is unhealthy.
    fn complaint(self, auto: &AutoOff) -> Option<String> {
        let Health { calls, faults, micros } = self;
        let table = &auto.table;
        if calls < u64::from(auto.min_calls.max(1)) {
            return None;
        }

        let exceeds = |errors: &u16| faults.saturating_mul(1_000) > calls.saturating_mul((*errors).into());
        if let Some(errors) = auto.errors_per_mille.filter(exceeds) {
            let allowed = f64::from(errors) / 10.0;
            return Some(format!("{} of {calls} calls to {table} failed, more than {allowed}%", faults.min(calls)));
        }

        let average_ms = (micros / calls).div_ceil(1_000);
        let allowed = auto.latency_ms.filter(|allowed| average_ms > *allowed)?;
        let [average, allowed] = [average_ms, allowed].map(show_duration_ms);
        Some(format!("calls to {table} took {average} on average, more than {allowed}"))
    }
}

/// Who decides the state of a switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BreakerPhase {
    /// The switch is on, and may turn off.
    Armed,
    /// The switch has turned itself off, and needs a healthy table for this many milliseconds.
    Tripped(u64),
    /// An operator has turned the switch on.
    Overruled,
    /// An operator has turned the switch off, a plan has turned it, or it has ended.
    Idle,
}

/// Remembers the recent health of the table of one switch.
#[derive(Clone, Debug, Default)]
pub struct Breaker {
    /// The phase, whether the table is healthy, and since when both are as they are.
    steady: Option<(BreakerPhase, bool, Duration)>,
    /// When the switch last turned itself on, and after which pause in milliseconds.
    recovered: Option<(Duration, u64)>,
}

impl Breaker {
    /// Notes the health of the table. Returns the new rule if it must change. `now` is the time of a monotonic clock.
    pub fn observe(&mut self, rule: &Rule, health: Health, now: Duration, wall_ms: u64) -> Option<Rule> {
        let auto = rule.auto_off.as_ref()?;
        let phase = match &rule.tripped {
            Some(tripped) => BreakerPhase::Tripped(tripped.pause_ms),
            None if rule.overruled => BreakerPhase::Overruled,
            None if rule.is_on(wall_ms) && rule.planned.is_none() => BreakerPhase::Armed,
            None => BreakerPhase::Idle,
        };

        let complaint = health.complaint(auto);
        let is_healthy = complaint.is_none();
        let unchanged = self.steady.filter(|(known, was_healthy, _)| (*known, *was_healthy) == (phase, is_healthy));
        let since = unchanged.map_or(now, |(.., since)| since);
        self.steady = Some((phase, is_healthy, since));
        let has_lasted = |ms: u64| now.saturating_sub(since) >= Duration::from_millis(ms);

        let changed = match (phase, complaint) {
            (BreakerPhase::Armed, Some(reason)) if has_lasted(auto.after_ms) => {
                let relapse = self.recovered.filter(|(at, _)| now.saturating_sub(*at) < RELAPSE_WITHIN);
                let doubled = relapse.map_or(0, |(_, pause_ms)| pause_ms.saturating_mul(2));
                let pause_ms = doubled.clamp(auto.pause_ms, auto.pause_ms.saturating_mul(PAUSE_FACTOR_MAX));
                Some(Rule { on: false, tripped: Some(Tripped { reason, since_ms: wall_ms, pause_ms }), ..rule.clone() })
            }
            (BreakerPhase::Tripped(pause_ms), None) if has_lasted(pause_ms) => {
                self.recovered = Some((now, pause_ms));
                Some(Rule { on: true, tripped: None, ..rule.clone() })
            }
            (BreakerPhase::Overruled, None) if has_lasted(auto.pause_ms) => {
                Some(Rule { overruled: false, ..rule.clone() })
            }
            _ => None,
        };

        // An operator may undo the change before the next observation. The wait must then begin again.
        self.steady = self.steady.filter(|_| changed.is_none());
        changed
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    const HEALTHY: Health = Health { calls: 100, faults: 5, micros: 20_000_000 };
    const FAILING: Health = Health { faults: 6, ..HEALTHY };

    fn switch() -> Rule {
        let auto = r#"{"table": "t", "errors_per_mille": 50, "latency_ms": 200, "after_ms": 3000, "pause_ms": 5000}"#;
        Rule { auto_off: serde_json::from_str(auto).expect("settings"), ..Rule::default() }
    }

    fn observe(breaker: &mut Breaker, rule: &mut Rule, health: Health, second: u64) {
        if let Some(changed) = breaker.observe(rule, health, Duration::from_secs(second), second * 1_000) {
            assert_eq!(changed.check("s"), Ok(()));
            *rule = changed;
        }
    }

    #[test]
    fn a_table_is_unhealthy_beyond_either_bound_if_it_has_enough_calls() {
        let complaint = |health: Health| health.complaint(&switch().auto_off.expect("set"));
        assert_eq!(complaint(HEALTHY), None);
        assert_eq!(complaint(FAILING).as_deref(), Some("6 of 100 calls to t failed, more than 5%"));
        let slow = complaint(Health { micros: 30_000_000, ..HEALTHY });
        assert_eq!(slow.as_deref(), Some("calls to t took 300ms on average, more than 200ms"));
        assert_eq!(complaint(Health { calls: 9, faults: 9, ..HEALTHY }), None);
    }

    #[test]
    fn a_switch_whose_own_load_harms_the_table_stays_off_for_longer_each_time() {
        let mut breaker = Breaker::default();
        let mut rule = switch();
        let mut pauses = Vec::new();
        for second in 0..600 {
            let was_on = rule.on;
            observe(&mut breaker, &mut rule, if was_on { FAILING } else { Health::default() }, second);
            pauses.extend(rule.tripped.iter().filter(|_| was_on).map(|tripped| tripped.pause_ms / 1_000));
        }
        assert_eq!(pauses, [5, 10, 20, 40, 80, 160, 160, 160]);
        for second in 600..1_510 {
            observe(&mut breaker, &mut rule, if second < 1_500 { HEALTHY } else { FAILING }, second);
        }
        assert_eq!(rule.tripped.map(|tripped| tripped.pause_ms), Some(5_000), "a long healthy time resets the pause");
    }

    /// The model keeps all observations since the last change of the switch, and looks at the newest ones.
    #[test]
    fn a_switch_changes_only_after_a_steady_time_and_never_against_an_operator() {
        for seed in 0..100 {
            let mut random = StdRng::seed_from_u64(seed);
            let mut breaker = Breaker::default();
            let mut rule = switch();
            let mut seen = Vec::new();
            let mut operator = None;
            let mut on = true;
            let mut is_healthy = true;
            for second in 0..500 {
                if random.random_bool(0.01) {
                    on = random.random_bool(0.7);
                    rule.overrule(on);
                    rule.on = on;
                    if operator.replace(on) != Some(on) {
                        seen.clear();
                    }
                }
                is_healthy ^= random.random_bool(0.15);
                seen.push(is_healthy);
                let pause = rule.tripped.as_ref().map_or(5, |tripped| tripped.pause_ms as usize / 1_000);
                let steady = |wanted: bool, seconds: usize| seen.ends_with(&vec![wanted; seconds + 1]);
                let next = match (operator, on) {
                    (None, true) if steady(false, 3) => (None, false),
                    (None, false) | (Some(true), _) if steady(true, pause) => (None, true),
                    same => same,
                };
                if next != (operator, on) {
                    (operator, on) = next;
                    seen.clear();
                }
                observe(&mut breaker, &mut rule, if is_healthy { HEALTHY } else { FAILING }, second);
                assert_eq!((rule.on, rule.overruled), (on, operator == Some(true)), "seed {seed}, second {second}");
            }
        }
    }
}
