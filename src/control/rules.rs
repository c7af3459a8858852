//! Changes the rules, and observes what new ones would do.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Result, Rule, RuleSet, Timestamp, Write};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_node::rules::{self, TRIAL_TIME, TrialAsk};
use trivet_wire::admin::{RuleForecast, RuleSwitch, RulesChange, RulesReport};

use crate::requests::ask_leader;
use crate::revisions::wait_until_known;
use crate::writer::CatalogWriter;

/// How long the answer to a trial may take beyond the trial.
const TRIAL_ANSWER_MAX: Duration = Duration::from_secs(2);

/// A request between nodes to change rules.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct RulesAsk {
    put: BTreeMap<String, Rule>,
    switches: Vec<RuleSwitch>,
    drop: Vec<String>,
}

impl Question for RulesAsk {
    const KIND: &'static str = "rules";
    type Answer = Timestamp;
}

/// Changes the rules, all together or not at all.
pub async fn apply_rules(node: &Node, change: RulesChange) -> Result<RulesReport> {
    let RulesChange { definitions, switches, drop, dry_run } = change;
    let put = rules::parse(&definitions, node.clock().wall_ms())?;
    let question = RulesAsk { put, switches, drop };
    let forecasts = if dry_run {
        // Refuses what could not be applied.
        changed(&node.directory(), &question, node.clock().wall_ms())?;
        forecast(node, question.put).await?
    } else {
        let revision = ask_leader(node, &question).await?;
        wait_until_known(node, revision).await;
        Vec::new()
    };
    Ok(RulesReport { rules: rules(node), forecasts })
}

/// All rules that this node follows.
pub fn rules(node: &Node) -> RuleSet {
    let directory = node.directory();
    let rules = directory.rules().map(|(name, rule)| (name.to_owned(), rule.clone())).collect();
    RuleSet { revision: directory.revision().0, rules }
}

/// Writes the change, on the leader of shard 0.
pub async fn change_rules_here(writer: &CatalogWriter, question: RulesAsk) -> Result<Timestamp> {
    let now_ms = writer.node().clock().wall_ms();
    writer.write_if_due(|directory| changed(directory, &question, now_ms)).await?;
    Ok(writer.revision())
}

/// Lets all nodes that respond observe these rules, and adds up what they have seen.
async fn forecast(node: &Node, mut rules: BTreeMap<String, Rule>) -> Result<Vec<RuleForecast>> {
    rules.retain(|_, rule| rule.has_effect());
    if rules.is_empty() {
        return Ok(Vec::new());
    }
    let member = node.member();
    let trial = TrialAsk { number: random_u64(), rules };
    let nodes: Vec<_> = node.directory().nodes().map(|row| row.id).collect();
    let asked = nodes.into_iter().map(|id| member.peers().ask_for(id, &trial, TRIAL_TIME + TRIAL_ANSWER_MAX));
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

fn changed(directory: &Directory, question: &RulesAsk, now_ms: u64) -> Result<Option<Write>> {
    let RulesAsk { put, switches, drop } = question;
    let mut rules: BTreeMap<String, Option<Rule>> = drop.iter().map(|name| (name.clone(), None)).collect();
    rules.extend(put.iter().map(|(name, rule)| (name.clone(), Some(rule.clone()))));
    for switch in switches {
        let known = directory.rules().find(|(known, _)| *known == switch.name).map(|(_, rule)| rule.clone());
        let rule = rules.remove(&switch.name).flatten().or(known).unwrap_or_default();
        rules.insert(switch.name.clone(), Some(switch.applied_to(rule, now_ms)));
    }
    change::set_rules(directory, &rules)
}
