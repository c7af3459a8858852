//! The state in which rules are restored: the decisions of operators, without automatic or expired changes.

use std::time::Duration;

use trivet_base::types::{Result, Rule, settle_plans};
use trivet_wire::admin::RuleSwitch;

use crate::extras::Rules;

/// The rules as operators have set them. Expired emergency plans end. The verdicts of `auto_off` and the usage of
/// quotas are cleared, because the cluster measures them again.
pub fn as_decided(mut rules: Rules, now_ms: u64) -> Result<Rules> {
    settle_plans(&rules.clone(), &mut rules, now_ms)?;
    for rule in rules.values_mut() {
        rule.on |= rule.tripped.take().is_some();
        rule.overruled = false;
        rule.used_bytes = None;
    }
    Ok(rules)
}

/// The switches that go with the definitions of the `restored` rules. A definition alone does not turn a plan off, and
/// does not take a rule out of a plan that is on.
pub fn switches(restored: &Rules, saved: &Rules, existing: &Rules, now_ms: u64) -> Vec<RuleSwitch> {
    let is_overruled = |name: &String, rule: &Rule| {
        let mut plans = saved.values().filter(|plan| plan.on).filter_map(|plan| plan.plan.as_ref());
        rule.planned.is_none() && plans.any(|plan| plan.members().any(|member| member == name))
    };
    let needs_switch = |(name, rule): &(&String, &Rule)| {
        existing.get(*name).is_some_and(|old| match rule.plan {
            Some(_) => old.on && !rule.on,
            None => old.planned.is_some() && is_overruled(name, rule),
        })
    };

    let switch = |(name, rule): (&String, &Rule)| {
        let lasts = rule.off_until_ms.and_then(|until| until.checked_sub(now_ms)).map(Duration::from_millis);
        RuleSwitch { name: name.clone(), on: rule.is_on(now_ms), share_per_mille: None, lasts }
    };
    restored.iter().filter(needs_switch).map(switch).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_whose_time_has_ended_equals_one_that_the_cluster_has_ended() {
        let rules = |json: &str| serde_json::from_str::<Rules>(json).expect("rules");
        let saved = rules(
            r#"{"a": {"on": false, "planned": {"plans": ["p"], "was_on": true}},
                "p": {"until_ms": 9, "plan": {"off": "a", "since_ms": 1}}}"#,
        );
        assert_eq!(as_decided(saved.clone(), 8), Ok(saved.clone()));
        assert_eq!(as_decided(saved, 9), Ok(rules(r#"{"a": {}, "p": {"on": false, "plan": {"off": "a"}}}"#)));
    }
}
