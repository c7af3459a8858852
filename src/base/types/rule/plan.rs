//! Rule plans: several rules that are turned on or off together.
//!
//! A plan writes `on` into the rows of its rules, in the same change as its own row. So clients need not know plans.
//! Each of these rules remembers its own state, and gets it back when its last plan ends.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::matches::one_or_many;
use super::{Rule, all_users};
use crate::types::{Error, Result};

/// The rules that a plan turns while it is on. The lists are sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The rules that it turns on.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub on: Vec<String>,
    /// The rules that it turns off.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub off: Vec<String>,
    /// When the plan turned its rules, in milliseconds since 1970. `None` while it is off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since_ms: Option<u64>,
}

impl Plan {
    /// The names of all its rules.
    pub fn members(&self) -> impl Iterator<Item = &String> {
        self.on.iter().chain(&self.off)
    }

    fn names(&self, rule: &str) -> bool {
        self.members().any(|member| member == rule)
    }
}

/// The plans that have turned a rule, and the state of the rule without them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Planned {
    /// The plans in the order in which they were turned on. The last one decides.
    pub plans: Vec<String>,
    /// The rule's own `on`.
    pub was_on: bool,
    /// The rule's own `off_until_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub was_off_until_ms: Option<u64>,
}

impl Planned {
    /// The state of a rule before any plan changes it. A tripped switch counts as on, because `auto_off` decides again
    /// after the plan.
    pub(super) fn from_own_state(rule: &Rule) -> Planned {
        Planned { plans: Vec::new(), was_on: rule.on || rule.tripped.is_some(), was_off_until_ms: rule.off_until_ms }
    }
}

impl Rule {
    pub(super) fn check_plan(&self) -> Result<(), String> {
        let Some(plan) = &self.plan else { return Ok(()) };
        if plan.members().next().is_none() {
            return Err("the plan is empty: name rules in its lists `on` and `off`".to_owned());
        }
        if let Some(both) = plan.on.iter().find(|name| plan.off.contains(name)) {
            return Err(format!("the plan turns {both} both on and off: remove it from one list"));
        }
        if self.share_per_mille != all_users() {
            return Err("a plan is for all users: give its rules a share instead".to_owned());
        }

        let bare = Rule { on: self.on, until_ms: self.until_ms, plan: self.plan.clone(), ..Rule::default() };
        if *self != bare {
            return Err("a plan only turns other rules: move its other fields into a rule that it names".to_owned());
        }
        Ok(())
    }
}

/// Turns the rules of the plans that a change has turned on, and restores those of the plans that it has turned off or
/// dropped, or whose time is over. Switches whose time is over return to their earlier state. `before` has the rules before
/// the change.
///
/// Errors: `INVALID_REQUEST` if a plan names a missing rule or a plan, or is off only for a time.
pub fn settle_plans(before: &BTreeMap<String, Rule>, rules: &mut BTreeMap<String, Rule>, now_ms: u64) -> Result<()> {
    rules.keys().try_for_each(|name| check_plan_members(name, rules))?;
    for (name, rule) in rules.iter_mut() {
        rule.complete_afterwards(before.get(name), now_ms);
        *rule = rule.at(now_ms).into_owned();
    }

    let in_force = begin_and_end_plans(rules, now_ms);
    for (name, rule) in rules.iter_mut().filter(|(_, rule)| rule.plan.is_none()) {
        let was_planned = rule.planned.is_some();
        let mut planned = rule.planned.take().unwrap_or_else(|| Planned::from_own_state(rule));
        planned.plans.retain(|plan| in_force.get(plan).is_some_and(|(plan, _)| plan.names(name)));
        for (plan, (_, begins)) in in_force.iter().filter(|(_, (plan, _))| plan.names(name)) {
            let is_added = before.get(plan).and_then(|old| old.plan.as_ref()).is_some_and(|old| !old.names(name));
            if *begins || is_added {
                planned.plans.retain(|other| other != plan);
                planned.plans.push(plan.clone());
            }
        }

        // The plan that began last decides. Without a plan, the rule gets its own state back.
        if let Some((last, _)) = planned.plans.last().and_then(|last| in_force.get(last)) {
            rule.on = last.on.contains(name);
            rule.off_until_ms = None;
            rule.tripped = None;
            rule.overruled = false;
            rule.planned = Some(planned);
        } else if was_planned {
            rule.on = planned.was_on;
            rule.off_until_ms = planned.was_off_until_ms;
        }
    }
    Ok(())
}

/// Records in each plan whether it is on. Returns the plans that are on, and whether each begins with this change.
fn begin_and_end_plans(rules: &mut BTreeMap<String, Rule>, now_ms: u64) -> BTreeMap<String, (Plan, bool)> {
    let mut in_force = BTreeMap::new();
    for (name, rule) in rules.iter_mut() {
        let is_on = rule.is_on(now_ms);
        let Some(plan) = &mut rule.plan else { continue };
        if is_on {
            let begins = plan.since_ms.is_none();
            plan.since_ms.get_or_insert(now_ms);
            in_force.insert(name.clone(), (plan.clone(), begins));
        } else {
            rule.on = false;
            rule.until_ms = None;
            plan.since_ms = None;
        }
    }
    in_force
}

/// Checks that the rule `name`, if it is a plan, can turn its members among `rules`.
pub fn check_plan_members(name: &str, rules: &BTreeMap<String, Rule>) -> Result<()> {
    let Some(rule @ Rule { plan: Some(plan), .. }) = rules.get(name) else { return Ok(()) };
    let invalid = |why: String| Err(Error::invalid(format!("plan {name}: {why}")));
    if rule.off_until_ms.is_some() {
        return invalid("a plan does not begin by itself: turn it off without a duration".to_owned());
    }

    for member in plan.members() {
        match rules.get(member) {
            None => {
                return invalid(format!("it needs the rule '{member}': define that, or remove it from the plan"));
            }
            Some(Rule { plan: Some(_), .. }) => {
                return invalid(format!("'{member}' is a plan: name its rules instead"));
            }
            Some(_) => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    const DEFINED: &str = r#"{
        "a": {}, "b": {"on": false}, "c": {},
        "p": {"on": false, "plan": {"off": "a", "on": "b"}},
        "q": {"on": false, "plan": {"on": "a", "off": ["b", "c"]}}
    }"#;

    fn rules(json: &str) -> BTreeMap<String, Rule> {
        serde_json::from_str(json).expect("rules")
    }

    /// The model keeps every command. A switch follows the newest command that names it: that of an operator, or that of
    /// a plan which is still on.
    #[test]
    fn a_switch_follows_the_newest_operator_or_plan_that_is_still_on() {
        let defined = rules(DEFINED);
        for seed in 0..200 {
            let mut random = StdRng::seed_from_u64(seed);
            let mut stored = defined.clone();
            let mut commands: Vec<(&str, bool, Option<u64>)> =
                vec![("a", true, None), ("b", false, None), ("c", true, None)];
            for now_ms in 1..40 {
                let before = stored.clone();
                let name = ["a", "b", "c", "p", "q"][random.random_range(0..5_usize)];
                let on = random.random_bool(0.6);
                let rule = stored.get_mut(name).expect("defined");
                if rule.plan.is_some() && random.random_bool(0.2) {
                    *rule = defined[name].clone().replacing(rule);
                } else {
                    let until_ms = (rule.plan.is_some() && on && random.random_bool(0.3)).then_some(now_ms + 3);
                    rule.overrule(on);
                    rule.on = on;
                    rule.until_ms = until_ms;
                    commands.retain(|(known, ..)| *known != name);
                    commands.push((name, on, until_ms));
                }
                settle_plans(&before, &mut stored, now_ms).expect("valid");
                for switch in ["a", "b", "c"] {
                    let expected = commands.iter().rev().find_map(|&(name, on, until_ms)| match &defined[name].plan {
                        None => (name == switch).then_some(on),
                        Some(plan) => (on && until_ms.is_none_or(|until| now_ms < until) && plan.names(switch))
                            .then(|| plan.on.iter().any(|member| member == switch)),
                    });
                    assert_eq!(Some(stored[switch].on), expected, "seed {seed}: {switch} after {commands:?}");
                }
                assert!(stored.iter().all(|(name, rule)| rule.check(name).is_ok()), "seed {seed}");
                let mut restored = stored.clone();
                settle_plans(&BTreeMap::new(), &mut restored, now_ms).expect("valid");
                assert_eq!(restored, stored, "seed {seed}: a restore changes nothing");
            }
        }
    }

    #[test]
    fn a_plan_that_is_on_follows_new_definitions() {
        let mut stored = rules(r#"{"a": {"off_until_ms": 99}, "b": {}, "p": {"plan": {"off": "a"}}}"#);
        let mut apply = |json: &str| {
            let before = stored.clone();
            stored.extend(rules(json).into_iter().map(|(name, rule)| (name.clone(), rule.replacing(&before[&name]))));
            settle_plans(&before, &mut stored, 1).expect("valid");
            ["a", "b"].map(|name| (stored[name].on, stored[name].off_until_ms))
        };
        assert_eq!(apply("{}"), [(false, None), (true, None)]);
        assert_eq!(apply(r#"{"p": {"on": false, "plan": {"off": "b"}}}"#), [(true, Some(99)), (false, None)]);
        assert_eq!(apply(r#"{"b": {"share_per_mille": 5}}"#), [(true, Some(99)), (false, None)]);
        assert_eq!(apply(r#"{"p": {}}"#), [(true, Some(99)), (true, None)]);
    }

    #[test]
    fn a_plan_names_only_rules_that_exist() {
        for (json, why) in [
            (r#"{"block": {}, "p": {"plan": {"off": "blok"}}}"#, "it needs the rule 'blok'"),
            (r#"{"p": {"plan": {"off": "p"}}}"#, "'p' is a plan"),
            (r#"{"a": {}, "p": {"plan": {"off": "a"}, "off_until_ms": 5}}"#, "does not begin by itself"),
        ] {
            let error = settle_plans(&BTreeMap::new(), &mut rules(json), 1).expect_err(json);
            assert!(error.message.contains(why), "{error}");
        }
    }
}
