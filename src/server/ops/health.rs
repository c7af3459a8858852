//! Named health checks: whether the process works, and whether the node should receive requests.
//!
//! A check is a function that looks at state in memory and returns one sentence about what is wrong. It must neither
//! block nor wait: probes are frequent, and a probe that hangs is worse than one that fails.

use std::sync::Arc;

use parking_lot::RwLock;

type Test = dyn Fn() -> Result<(), String> + Send + Sync;
type Named = Vec<(&'static str, Arc<Test>)>;

/// A list of named checks. All clones share it.
#[derive(Clone, Default)]
pub struct Checks {
    named: Arc<RwLock<Named>>,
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

#[cfg(test)]
mod tests {
    use super::*;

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
