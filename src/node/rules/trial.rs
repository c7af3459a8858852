//! Observes what new rules would do to the calls of the next seconds, without any effect on these calls.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Reason, Result, Rule};
use trivet_wire::admin::RuleForecast;

use super::Rules;
use super::active::ActiveRule;
use crate::peers::ask::Question;

/// How long new rules are observed.
pub const TRIAL_TIME: Duration = Duration::from_secs(10);
/// Maximum number of trials at the same time.
const TRIALS_MAX: usize = 4;

/// Asks a node to observe rules for [`TRIAL_TIME`]. The answer comes afterwards.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct TrialAsk {
    /// A random number. All nodes get the same one, so that they share the limits of the trial.
    pub number: u64,
    /// The rules by name.
    pub rules: BTreeMap<String, Rule>,
}

impl Question for TrialAsk {
    const KIND: &'static str = "try_rules";
    type Answer = Vec<RuleForecast>;
}

/// The rules that are observed, by the number of the trial.
#[derive(Default)]
pub struct Trials(BTreeMap<u64, Vec<Arc<ActiveRule>>>);

impl Trials {
    /// All observed rules.
    pub fn rules(&self) -> impl Iterator<Item = &Arc<ActiveRule>> {
        self.0.values().flatten()
    }
}

/// Ends a trial when it is dropped.
struct TrialGuard<'a>(&'a Rules, u64);

impl Drop for TrialGuard<'_> {
    fn drop(&mut self) {
        self.0.trials.lock().0.remove(&self.1);
        self.0.refresh();
    }
}

impl Rules {
    /// Observes rules for [`TRIAL_TIME`], and returns what they would have done.
    ///
    /// Errors: `OVERLOADED` if there are too many trials.
    pub async fn observe(&self, trial: &TrialAsk) -> Result<Vec<RuleForecast>> {
        let active = trial.rules.iter().map(|(name, rule)| Arc::new(ActiveRule::trial(name, rule, trial.number)));
        let active: Vec<_> = active.collect();
        {
            let mut trials = self.trials.lock();
            if trials.0.len() >= TRIALS_MAX {
                return Err(Error::new(Reason::Overloaded, "other dry runs of rules are in progress: try again later"));
            }
            trials.0.insert(trial.number, active.clone());
        }

        // The guard also ends the trial if this request is cancelled.
        let ending = TrialGuard(self, trial.number);
        self.refresh();
        sleep(TRIAL_TIME).await;
        drop(ending);

        let forecast = |(name, active): (&String, &Arc<ActiveRule>)| {
            let (calls, refused) = active.counts();
            RuleForecast { name: name.clone(), calls, refused }
        };
        Ok(trial.rules.keys().zip(&active).map(forecast).collect())
    }
}
