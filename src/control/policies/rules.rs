//! Changes the rules, and observes what new ones would do.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::random_u64;
use trivet_base::types::{QUOTAS_TABLE, Reason, Result, Rule, RuleSet, Timestamp, Write, settle_plans};
use trivet_node::Node;
use trivet_node::peers::ask::Question;
use trivet_node::rules::{self, TRIAL_TIME, TrialAsk};
use trivet_wire::admin::{NewTable, RuleForecast, RuleSwitch, RulesChange, RulesPreview, RulesReport};

use crate::catalog_writes::revisions::wait_until_known;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::ask_leader;
use crate::schema::tables::create_table;

/// How long the answer to a trial may take beyond the trial.
const TRIAL_ANSWER_MAX: Duration = Duration::from_secs(2);

/// A request between nodes to change rules.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct RulesAsk {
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
    pub fn apply_rules(&self, change: RulesChange) -> BoxFuture<'_, Result<RulesReport>> {
        Box::pin(apply_rules(&self.node, change))
    }

    /// A dry run of [`Control::apply_rules`] that also returns the rules as they would be.
    pub fn preview_rules(&self, change: RulesChange) -> BoxFuture<'_, Result<RulesPreview>> {
        Box::pin(preview_rules(&self.node, change))
    }

    /// All rules that this node follows.
    pub fn rules(&self) -> RuleSet {
        rules(&self.node)
    }
}

/// Changes the rules, all together or not at all.
pub async fn apply_rules(node: &Node, change: RulesChange) -> Result<RulesReport> {
    if change.dry_run {
        return Ok(preview_rules(node, change).await?.report);
    }

    let question = parsed(node, change)?;
    if question.put.values().any(Rule::has_daily_limit) {
        create_quotas_table(node).await?;
    }

    let revision = ask_leader(node, &question).await?;
    wait_until_known(node, revision).await;
    Ok(RulesReport { rules: rules(node), ..RulesReport::default() })
}

/// Changes nothing, but finds out what a change would do.
pub async fn preview_rules(node: &Node, change: RulesChange) -> Result<RulesPreview> {
    let question = parsed(node, change)?;
    let directory = node.directory();
    let (after, _) = changed(&directory, &question, node.clock().wall_ms())?;
    let after = RuleSet { revision: directory.revision().0, rules: after };
    let forecasts = forecast(node, question.put).await?;
    Ok(RulesPreview { report: RulesReport { rules: rules(node), forecasts }, after })
}

fn parsed(node: &Node, change: RulesChange) -> Result<RulesAsk> {
    let put = rules::parse(&change.definitions, node.clock().wall_ms())?;
    Ok(RulesAsk { put, switches: change.switches, drop: change.drop })
}

/// Creates the table for the counts of limits per day, unless it exists.
pub async fn create_quotas_table(node: &Node) -> Result<()> {
    if node.directory().name_is_taken(QUOTAS_TABLE) {
        return Ok(());
    }
    match Box::pin(create_table(node, NewTable::hash(QUOTAS_TABLE, 0), None, Default::default(), None)).await {
        Err(error) if error.reason != Reason::TableExists => Err(error),
        _ => Ok(()),
    }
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
    writer.write_if_due(|directory| Ok(changed(directory, &question, now_ms)?.1)).await?;
    Ok(writer.revision())
}

/// Writes the new state of a rule, unless an operator has changed the rule since it was judged. Returns whether it did.
pub async fn replace_unless_changed(writer: &CatalogWriter, name: &str, judged: &Rule, new: &Rule) -> Result<bool> {
    let rows = BTreeMap::from([(name.to_owned(), Some(new.clone()))]);
    let written = writer.write_if_due(|directory| {
        if directory.rules().any(|row| row == (name, judged)) { change::set_rules(directory, &rows) } else { Ok(None) }
    });
    written.await
}

/// Lets all nodes that respond observe these rules, and adds up what they have seen.
async fn forecast(node: &Node, mut rules: BTreeMap<String, Rule>) -> Result<Vec<RuleForecast>> {
    rules.retain(|_, rule| rule.has_effect() && rule.quota_bytes.is_none());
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
        let calls = seen().map(|one| one.calls).sum();
        let refused = seen().map(|one| one.refused).sum();
        RuleForecast { name: name.clone(), calls, refused }
    };
    Ok(trial.rules.keys().map(sum).collect())
}

/// All rules after a change, and the write that makes it. Every change also ends the plans whose time is over.
fn changed(directory: &Directory, question: &RulesAsk, now_ms: u64) -> Result<(BTreeMap<String, Rule>, Option<Write>)> {
    let RulesAsk { put, switches, drop } = question;
    let before: BTreeMap<String, Rule> =
        directory.rules().map(|(name, rule)| (name.to_owned(), rule.clone())).collect();

    let mut after = before.clone();
    for name in drop {
        after.remove(name);
    }
    for (name, rule) in put {
        after.insert(name.clone(), before.get(name).map_or_else(|| rule.clone(), |old| rule.clone().replacing(old)));
    }
    for switch in switches {
        let rule = after.remove(&switch.name).or_else(|| before.get(&switch.name).cloned());
        let rule = rule.unwrap_or_else(|| Rule { on: false, ..Rule::default() });
        after.insert(switch.name.clone(), switch.applied_to(rule, now_ms));
    }
    settle_plans(&before, &mut after, now_ms)?;

    let mut rows: BTreeMap<String, Option<Rule>> = drop.iter().map(|name| (name.clone(), None)).collect();
    let is_written = |(name, rule): &(&String, &Rule)| before.get(*name) != Some(*rule) || drop.contains(*name);
    rows.extend(after.iter().filter(is_written).map(|(name, rule)| (name.clone(), Some(rule.clone()))));
    let write = change::set_rules(directory, &rows)?;
    Ok((after, write))
}
