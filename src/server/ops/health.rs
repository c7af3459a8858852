//! Named health checks: whether the process works, and whether the node should receive requests.
//!
//! A check is a function that looks at state in memory and returns one sentence about what is wrong. It must neither
//! block nor wait: probes are frequent, and a probe that hangs is worse than one that fails.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use trivet_base::runtime::Instant;

/// The time within which a load balancer checks twice. The slowest common interval is 30 seconds.
const TWO_PROBES_WITHIN: Duration = Duration::from_secs(70);

type CheckFn = dyn Fn() -> Result<(), String> + Send + Sync;
type NamedChecks = Vec<(&'static str, Arc<CheckFn>)>;

/// A list of named checks. All clones share it.
#[derive(Clone, Default)]
pub struct Checks {
    named: Arc<RwLock<NamedChecks>>,
}

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The name of the check.
    pub name: &'static str,
    /// The problem; `None` if the check passes.
    pub problem: Option<String>,
}

impl Checks {
    /// An empty list. It passes.
    pub fn new() -> Checks {
        Checks::default()
    }

    /// Adds a check, or replaces the one with this name.
    pub fn set(&self, name: &'static str, test: impl Fn() -> Result<(), String> + Send + Sync + 'static) {
        let mut named = self.named.write();
        match named.iter_mut().find(|(existing, _)| *existing == name) {
            Some(slot) => slot.1 = Arc::new(test),
            None => named.push((name, Arc::new(test))),
        }
    }

    /// Makes the check with this name fail with this reason.
    pub fn fail(&self, name: &'static str, problem: impl Into<String>) {
        let problem = problem.into();
        self.set(name, move || Err(problem.clone()));
    }

    /// Runs all checks. Returns the results in the order in which the checks were added.
    pub fn run(&self) -> Vec<Finding> {
        let named = self.named.read().clone();
        named.into_iter().map(|(name, test)| Finding { name, problem: test().err() }).collect()
    }

    /// Whether every check passes.
    pub fn pass(&self) -> bool {
        self.run().iter().all(|finding| finding.problem.is_none())
    }
}

/// The times of the last two readiness probes that have passed. All clones share them.
///
/// A script that waits for a node ends at the first probe that passes. Only a load balancer or an orchestrator asks
/// again.
#[derive(Clone, Default)]
pub struct Probes(Arc<Mutex<[Option<Instant>; 2]>>);

impl Probes {
    /// Records a probe that has passed.
    pub fn note(&self, now: Instant) {
        let mut times = self.0.lock();
        *times = [times[1], Some(now)];
    }

    /// Whether probes arrive regularly.
    pub fn are_regular(&self, now: Instant) -> bool {
        self.0.lock()[0].is_some_and(|earlier| now.saturating_duration_since(earlier) <= TWO_PROBES_WITHIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_repeated_and_recent_probes_are_regular() {
        let probes = Probes::default();
        let start = trivet_base::runtime::Clock::system().now();
        let at = |seconds| start + Duration::from_secs(seconds);
        probes.note(at(0));
        assert!(!probes.are_regular(at(1)));
        probes.note(at(30));
        assert!(probes.are_regular(at(60)));
        assert!(!probes.are_regular(at(71)));
    }

    #[test]
    fn a_node_is_healthy_only_if_all_checks_pass() {
        let checks = Checks::new();
        assert!(checks.pass());
        checks.set("disk", || Ok(()));
        checks.set("catalog", || Err("not read yet".into()));
        assert!(!checks.pass());
        checks.set("catalog", || Ok(()));
        assert!(checks.pass());
        checks.fail("serving", "stopping");
        let problem = Some("stopping".to_owned());
        let all = [("disk", None), ("catalog", None), ("serving", problem)];
        assert_eq!(checks.run(), all.map(|(name, problem)| Finding { name, problem }));
    }
}
