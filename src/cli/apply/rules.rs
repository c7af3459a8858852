//! Plans the step for the rules. All rules change in one step, because the rules of a plan must exist together.
//!
//! Operators switch rules on and off during incidents, and a routine run must not undo that. So an existing rule stays
//! on or off, and keeps a share or an end that the file does not state, unless the command has `--switches`. A feature
//! without a rule is on, so `--prune` alone also keeps the rules that hold a feature off.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};
use trivet_base::catalog::change::RULES_MAX;
use trivet_base::types::{Rule, check_plan_members};
use trivet_client::Admin;
use trivet_wire::admin::rule_definition;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{ApplyRulesRequest, ObjectKind};

use super::file::{DeclaredRule, Name, is_internal};
use super::plan::ApplyPlan;
use crate::common::exit::Ended;
use crate::common::time::show_time_ms;

/// Creates, changes and drops rules.
pub async fn rules(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let mut all: BTreeMap<String, Rule> = BTreeMap::new();
    for name in plan.names(ObjectKind::Rule) {
        all.extend(plan.read(ObjectKind::Rule, name)?.map(|rule| (name.clone(), rule)));
    }

    let mut expected = Vec::new();
    let mut definitions = Map::new();
    for (place, written) in &plan.file.rules {
        let name = place.get_ref();
        let old = all.get(place.get_ref());
        let mut rule = match old.filter(|old| old.plan.is_none() && written.rule.plan.is_none()) {
            Some(old) => with_switches(plan, place, written, old),
            None => written.rule.clone(),
        };
        warn_if_idle(plan, place, &rule);
        if written.rule.lacks_afterwards() && written.rule.has_ended(plan.options.now_ms) {
            rule = after_trial(rule, old);
        }

        // A node compares definitions without `afterwards`. So refuse a change of only that field.
        let afterwards = rule.afterwards.take();
        if afterwards.is_some() && old == Some(&rule) {
            let stored = admin.rules().await?.rules.remove(name).and_then(|stored| stored.afterwards);
            if stored != afterwards {
                plan.refuse(place, format!("the rule {name} has another `afterwards`: change its `until` too"));
            }
        }

        if old != Some(&rule) {
            let mut definition = rule_definition(&rule);
            let lasts = written.lasts.as_deref().filter(|_| old.is_none_or(|old| old.until_ms != rule.until_ms));
            if let (Some(lasts), Some(fields)) = (lasts, definition.as_object_mut()) {
                // The node computes the end. So every run sends the same request, which an approval needs.
                fields.shift_remove("until_ms");
                fields.insert("until".into(), lasts.into());
            }

            expected.push(plan.change(ObjectKind::Rule, name, Some(&definition)));
            if let Some(afterwards) = afterwards {
                definition["afterwards"] = json!(afterwards);
            }
            definitions.insert(name.clone(), definition);
        }
        all.insert(name.clone(), rule);
    }

    let mut drop = plan.pruned(ObjectKind::Rule, &plan.file.rules);
    let mut effects = switching_drops(&drop, admin, plan.options.now_ms).await?;
    if !plan.options.switches {
        drop.retain(|name| !effects.contains_key(name));
        for (name, effect) in std::mem::take(&mut effects) {
            plan.warnings.push(format!("the rule {name} stays, because dropping it {effect}; --switches drops it"));
        }
    }

    expected.extend(drop.iter().map(|name| plan.change(ObjectKind::Rule, name, None)));
    all.retain(|name, _| !drop.contains(name));
    check_together(plan, &all);

    if !expected.is_empty() {
        let drops = !drop.is_empty();
        let request =
            ApplyRulesRequest { definitions: Value::from(definitions).to_string(), drop, ..Default::default() };
        let step = plan.add(expected, Request::ApplyRules(request));
        if drops {
            step.loses("dropped rules stop applying at once");
        }
        for (name, effect) in effects {
            step.loses(&format!("dropping {name} {effect}"));
        }
    }
    Ok(())
}

/// The rules among `omitted` whose drop would switch a feature or another rule, each with a description of that effect.
async fn switching_drops(omitted: &[String], admin: &Admin, now_ms: u64) -> Ended<BTreeMap<String, String>> {
    let mut effects = BTreeMap::new();
    if omitted.is_empty() {
        return Ok(effects);
    }

    // The definitions of objects lack the state that plans and `auto_off` have set.
    let current = admin.rules().await?.rules;
    for (name, rule) in current.iter().filter(|(name, rule)| omitted.contains(name) && !rule.has_ended(now_ms)) {
        match &rule.plan {
            Some(turned) if rule.is_on(now_ms) => {
                effects.insert(name.clone(), "ends a plan that is on".to_owned());
                for member in omitted.iter().filter(|it| turned.members().any(|member| member == *it)) {
                    effects.entry(member.clone()).or_insert_with(|| format!("ends its part in the plan {name}"));
                }
            }
            None if !rule.has_effect() && (!rule.is_on_for(name, None, now_ms) || rule.afterwards.is_some()) => {
                effects.insert(name.clone(), "turns its feature on for all users".to_owned());
            }
            _ => {}
        }
    }
    Ok(effects)
}

/// The rule of the file, with the state that it keeps from the stored one.
fn with_switches(plan: &mut ApplyPlan<'_>, place: &Name, written: &DeclaredRule, old: &Rule) -> Rule {
    let mut stated = written.rule.clone();
    let now_ms = plan.options.now_ms;
    if written.lasts.is_some() {
        // A duration counts from the run that first set it.
        stated.until_ms = old.until_ms.or(stated.until_ms);
    }

    // A switch loses its `until` when it returns to its earlier state. Only `--switches` begins the trial again.
    if written.lasts.is_some() && stated.lacks_afterwards() && old.until_ms.is_none() && !plan.options.switches {
        if !old.on && old.tripped.is_none() {
            stated.until_ms = None;
        } else if written.has_share && stated.share_per_mille != old.share_per_mille {
            let advice = "write its `until` as a time, or add --switches";
            plan.refuse(place, format!("the switch {place} has another share, so its trial may be over: {advice}"));
        }
    }
    if stated.off_until_ms.is_none() {
        stated.off_until_ms = old.off_until_ms.filter(|&until_ms| until_ms <= now_ms);
    }
    if plan.options.switches {
        return stated;
    }

    let kept = Rule {
        on: old.on,
        off_until_ms: old.off_until_ms,
        until_ms: stated.until_ms.or(old.until_ms),
        share_per_mille: if written.has_share { stated.share_per_mille } else { old.share_per_mille },
        ..stated.clone()
    };

    let is_turned = (kept.on, kept.off_until_ms) != (stated.on, stated.off_until_ms);
    let differences = [
        is_turned.then_some(if kept.is_on(now_ms) { "stays on" } else { "stays off" }),
        (kept.share_per_mille != stated.share_per_mille).then_some("keeps its share"),
        (kept.until_ms != stated.until_ms).then_some("keeps its end"),
    ];
    for difference in differences.into_iter().flatten() {
        plan.warn(place, format!("the rule {place} {difference}; --switches sets it as in the file"));
    }
    kept
}

/// A switch whose time in the file is over. It keeps the state to which it has returned, and a new one is off.
fn after_trial(rule: Rule, old: Option<&Rule>) -> Rule {
    let Some(&Rule { on, share_per_mille, off_until_ms, until_ms, .. }) = old else {
        return Rule { on: false, until_ms: None, ..rule };
    };
    Rule { on, share_per_mille, off_until_ms, until_ms, ..rule }
}

/// Warns of a rule that probably does not do what its author expects.
fn warn_if_idle(plan: &mut ApplyPlan<'_>, place: &Name, rule: &Rule) {
    if let Some(until_ms) = rule.until_ms.filter(|_| rule.has_ended(plan.options.now_ms)) {
        plan.warn(place, format!("the rule {place} ended at {}, so it has no effect", show_time_ms(until_ms)));
    }

    let tables =
        rule.matches.table.iter().chain(&rule.except.table).chain(rule.auto_off.iter().map(|auto| &auto.table));
    for table in tables.filter(|table| !table.ends_with('*') && !is_internal(table)) {
        if plan.object(ObjectKind::Table, table).or(plan.object(ObjectKind::View, table)).is_none() {
            plan.warn(place, format!("the rule {place} names the table {table}, which does not exist"));
        }
    }
}

/// Checks the rules as they would be after the step.
fn check_together(plan: &mut ApplyPlan<'_>, all: &BTreeMap<String, Rule>) {
    if all.len() > RULES_MAX {
        plan.obstacles
            .push(format!("there would be {} rules, but at most {RULES_MAX} are allowed: remove some", all.len()));
    }

    for name in all.keys() {
        let Err(error) = check_plan_members(name, all) else { continue };
        match plan.file.rules.get_key_value(name.as_str()) {
            Some((place, _)) => plan.refuse(place, error.message),
            None => plan.obstacles.push(error.message),
        }
    }
}
