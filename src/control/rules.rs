//! Changes the rules, and observes what new ones would do.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Result, Rule, RuleSet, Timestamp};
use trivet_node::peers::ask::Question;
use trivet_node::rules::{self, TRIAL_TIME, TrialAsk};
use trivet_wire::admin::{RuleForecast, RuleSwitch, RulesChange, RulesReport};

use super::{Control, VERB_TIMEOUT};

/// How long the answer to a trial may take beyond the trial.
const TRIAL_ANSWER_MAX: Duration = Duration::from_secs(2);

/// A request between nodes to change rules.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct RulesAsk {
    put: BTreeMap<String, Rule>,
    switches: Vec<RuleSwitch>,
    drop: Vec<String>,
}

impl Question for RulesAsk {
    const KIND: &'static str = "rules";
    type Answer = Timestamp;
}

impl Control {
    /// Changes the rules, all together or not at all. For a dry run, all nodes observe the new rules for ten seconds.
    ///
    /// Errors: `INVALID_REQUEST` with the name of the rule and the reason.
    pub async fn apply_rules(&self, change: RulesChange) -> Result<RulesReport> {
        let RulesChange { definitions, switches, drop, dry_run } = change;
        let put = rules::parse(&definitions, self.node.clock().wall_ms())?;
        let question = RulesAsk { put, switches, drop };
        let forecasts = if dry_run {
            // Refuses what could not be applied.
            changed(&self.node.directory(), &question, self.node.clock().wall_ms())?;
            self.forecast(question.put).await?
        } else {
            let revision = self.node.member().ask_system_leader_for(&question, VERB_TIMEOUT).await?;
            self.wait_until_known(revision).await;
            Vec::new()
        };
        Ok(RulesReport { rules: self.rules(), forecasts })
    }

    /// All rules that this node follows.
    pub fn rules(&self) -> RuleSet {
        let directory = self.node.directory();
        let rules = directory.rules().map(|(name, rule)| (name.to_owned(), rule.clone())).collect();
        RuleSet { revision: directory.revision().0, rules }
    }

    /// Writes the change, on the leader of shard 0.
    pub(super) async fn change_rules_here(&self, question: RulesAsk) -> Result<Timestamp> {
        let now_ms = self.node.clock().wall_ms();
        self.change(|directory| Ok(changed(directory, &question, now_ms)?.map(|write| ((), write)))).await?;
        Ok(self.node.directory().revision())
    }

    /// Lets all nodes that respond observe these rules, and adds up what they have seen.
    async fn forecast(&self, mut rules: BTreeMap<String, Rule>) -> Result<Vec<RuleForecast>> {
        rules.retain(|_, rule| rule.has_effect());
        if rules.is_empty() {
            return Ok(Vec::new());
        }
        let member = self.node.member();
        let trial = TrialAsk { number: random_u64(), rules };
        let nodes: Vec<_> = self.node.directory().nodes().map(|row| row.id).collect();
        let nodes = nodes.into_iter().filter(|node| *node == self.node.id() || member.hears(*node));
        let asked = nodes.map(|node| member.peers().ask_for(node, &trial, TRIAL_TIME + TRIAL_ANSWER_MAX));
        let (answers, failures): (Vec<_>, Vec<_>) = join_all(asked).await.into_iter().partition(Result::is_ok);
        let answers: Vec<Vec<RuleForecast>> = answers.into_iter().flatten().collect();
        if answers.is_empty()
            && let Some(Err(error)) = failures.into_iter().next()
        {
            return Err(error);
        }
        let sum = |name: &String| {
            let seen = || answers.iter().flatten().filter(|forecast| forecast.name == *name);
            let (calls, refused) = (seen().map(|one| one.calls).sum(), seen().map(|one| one.refused).sum());
            RuleForecast { name: name.clone(), calls, refused }
        };
        Ok(trial.rules.keys().map(sum).collect())
    }
}

fn changed(directory: &Directory, question: &RulesAsk, now_ms: u64) -> Result<Option<trivet_base::types::Write>> {
    let RulesAsk { put, switches, drop } = question;
    let mut rules: BTreeMap<String, Option<Rule>> = drop.iter().map(|name| (name.clone(), None)).collect();
    rules.extend(put.iter().map(|(name, rule)| (name.clone(), Some(rule.clone()))));
    for RuleSwitch { name, on, share_per_mille, lasts } in switches {
        let known = directory.rules().find(|(known, _)| known == name).map(|(_, rule)| rule.clone());
        let mut rule = rules.remove(name).flatten().or(known).unwrap_or_default();
        let end = lasts.map(|lasts| now_ms.saturating_add(u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX)));
        rule.share_per_mille = share_per_mille.unwrap_or(Rule::default().share_per_mille);
        (rule.on, rule.off_until_ms, rule.until_ms) = match (*on, end) {
            (true, end) => (true, None, end),
            (false, None) => (false, None, None),
            // Afterwards, the rule is as before.
            (false, end) => (true, end, rule.until_ms),
        };
        rules.insert(name.clone(), Some(rule));
    }
    change::set_rules(directory, &rules)
}
