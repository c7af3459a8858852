//! Automatic work of the leader of shard 0 on rules: turns switches with `auto_off`, ends plans and switches whose time is
//! over, measures quotas, and replaces a dropped table of daily counts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use trivet_base::limits::{Breaker, Health};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{Result, Rule, TableId};
use trivet_node::monitor::HealthAsk;

use crate::catalog_writes::writer::CatalogWriter;
use crate::policies::quotas;
use crate::policies::rules::{RulesAsk, change_rules_here, create_quotas_table, replace_unless_changed};
use crate::requests::gather;

/// Interval between checks.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Does the work until the node begins to stop.
pub async fn run(writer: Arc<CatalogWriter>) {
    let node = writer.node();
    let mut breakers = BTreeMap::new();
    let started = node.clock().now();
    let rounds = async {
        loop {
            sleep(POLL_INTERVAL).await;
            if !node.member().leads_system() {
                breakers.clear();
                continue;
            }

            let done = [
                turn_switches(&writer, &mut breakers, started).await,
                maintain_rules(&writer).await,
                quotas::measure(&writer).await,
            ];
            for error in done.into_iter().filter_map(Result::err) {
                tracing::debug!(%error, "automatic work on rules failed; retrying");
            }
        }
    };
    node.member().life().run_until_stopping(rounds).await;
}

async fn maintain_rules(writer: &CatalogWriter) -> Result<()> {
    let directory = writer.node().directory();
    let now_ms = writer.node().clock().wall_ms();
    let is_due = |rule: &Rule| rule.is_due_to_return(now_ms) || (rule.lacks_afterwards() && !rule.has_ended(now_ms));
    if directory.rules().any(|(_, rule)| is_due(rule)) {
        change_rules_here(writer, RulesAsk::default()).await?;
    }

    if directory.rules().any(|(_, rule)| rule.has_daily_limit() && rule.is_on(now_ms)) {
        create_quotas_table(writer.node()).await?;
    }
    Ok(())
}

async fn turn_switches(
    writer: &CatalogWriter,
    breakers: &mut BTreeMap<String, Breaker>,
    started: Instant,
) -> Result<()> {
    let node = writer.node();
    let directory = writer.node().directory();
    let table_of = |rule: &Rule| Some(directory.table_by_name(&rule.auto_off.as_ref()?.table)?.descriptor.id);
    let watched: BTreeMap<&str, &Rule> = directory.rules().filter(|(_, rule)| rule.auto_off.is_some()).collect();
    breakers.retain(|name, _| watched.contains_key(name.as_str()));
    if watched.is_empty() {
        return Ok(());
    }

    let tables: BTreeSet<TableId> = watched.values().filter_map(|rule| table_of(rule)).collect();
    let (answers, _) = gather(node, &HealthAsk(tables)).await;

    for (name, rule) in watched {
        let mut health = Health::default();
        answers.iter().filter_map(|answer| answer.get(&table_of(rule)?)).for_each(|part| health.add(*part));
        let now = node.clock().now() - started;
        let wall_ms = node.clock().wall_ms();
        if let Some(turned) = breakers.entry(name.to_owned()).or_default().observe(rule, health, now, wall_ms) {
            turn(writer, name, rule, turned).await?;
        }
    }
    Ok(())
}

/// Writes the new state of a switch, unless an operator has changed the switch since it was judged.
async fn turn(writer: &CatalogWriter, name: &str, judged: &Rule, turned: Rule) -> Result<()> {
    if replace_unless_changed(writer, name, judged, &turned).await? {
        match &turned.tripped {
            Some(tripped) => tracing::warn!(switch = name, reason = %tripped.reason, "a switch has turned itself off"),
            None => tracing::info!(switch = name, "the table of a switch is healthy again, and the switch is on"),
        }
    }
    Ok(())
}
