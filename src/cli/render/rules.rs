//! Formats rules, and what rules would do.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::types::{Allowance, AutoOff, Matches, Plan, Rule, RuleSet};
use trivet_wire::admin::RuleForecast;

use super::Table;
use crate::common::time::{show_duration_ms, show_time_ms};

/// The rules as a table.
pub fn rules(set: &RuleSet, now_ms: u64) -> String {
    if set.rules.is_empty() {
        return "there are no rules\n".to_owned();
    }

    let mut table = Table::new(&["rule", "state", "calls", "effect"]);
    for (name, rule) in &set.rules {
        table.row(vec![name.clone(), state(&rule.at(now_ms), now_ms), calls(rule), effect(rule)]);
    }

    let reasons = set.rules.iter().filter(|(_, rule)| rule.planned.is_none() && !rule.has_ended(now_ms));
    let reasons = reasons.filter_map(|(name, rule)| Some(format!("{name}: {}\n", rule.reason()?)));
    std::iter::once(table.render()).chain(reasons).collect()
}

/// The answer to a check, as a sentence.
pub fn allowance(answer: &Allowance) -> String {
    let rule = answer.rule.as_deref().unwrap_or_default();
    let (Some(limit), Some(remaining)) = (answer.limit, answer.remaining) else {
        return if answer.allowed { "allowed".to_owned() } else { format!("refused by the rule {rule}") };
    };

    let left = format!("{remaining} left of {limit} (rule {rule})");
    match answer.retry_after {
        _ if answer.allowed => format!("allowed: {left}"),
        Some(wait) => {
            format!("refused: {left}; try again in {}", show_duration_ms(retry_ms(wait).next_multiple_of(1_000)))
        }
        None => format!("refused: {left}; the cost exceeds the limit"),
    }
}

/// The answer to a check, as JSON.
pub fn allowance_json(answer: &Allowance) -> Value {
    let Allowance { allowed, remaining, rule, limit, .. } = answer;
    let retry_after_ms = answer.retry_after.map(retry_ms);
    json!({"allowed": allowed, "remaining": remaining, "retry_after_ms": retry_after_ms, "rule": rule, "limit": limit})
}

fn retry_ms(wait: Duration) -> u64 {
    wait.as_millis() as u64
}

/// The rules as JSON, in the form in which `trivet rule apply` accepts them.
pub fn rules_json(set: &RuleSet) -> Value {
    serde_json::to_value(&set.rules).unwrap_or_default()
}

/// What rules would do, as a table.
pub fn forecasts(forecasts: &[RuleForecast]) -> String {
    if forecasts.is_empty() {
        return "the rules are valid and have no effect on calls; nothing changed (--dry-run)\n".to_owned();
    }

    let mut table = Table::new(&["rule", "calls", "refused", "share"]);
    for forecast in forecasts {
        let RuleForecast { name, calls, refused } = forecast;
        table.row(vec![
            name.clone(),
            calls.to_string(),
            refused.to_string(),
            format!("{:.1}%", 100.0 * share(forecast)),
        ]);
    }
    format!("{}nothing changed (--dry-run)\n", table.render())
}

/// What a rule would do, as JSON.
pub fn forecast_json(forecast: &RuleForecast) -> Value {
    let RuleForecast { name, calls, refused } = forecast;
    json!({"rule": name, "calls": calls, "refused": refused, "share": share(forecast)})
}

fn share(forecast: &RuleForecast) -> f64 {
    forecast.refused as f64 / forecast.calls.max(1) as f64
}

fn state(rule: &Rule, now_ms: u64) -> String {
    if rule.has_ended(now_ms) {
        return "ended".to_owned();
    }
    if let Some(until) = rule.off_until_ms.filter(|until| *until > now_ms) {
        return format!("off until {}", show_time_ms(until / 1_000 * 1_000));
    }

    let mut text = if rule.on { "on" } else { "off" }.to_owned();
    if rule.share_per_mille < 1_000 {
        text.push_str(&format!(" for {}%", f64::from(rule.share_per_mille) / 10.0));
    }
    if let Some(plan) = rule.planned.as_ref().and_then(|planned| planned.plans.last()) {
        text.push_str(&format!(" by plan {plan}"));
    }
    if let Some(tripped) = &rule.tripped {
        text.push_str(&format!(" by itself since {}", show_time_ms(tripped.since_ms / 1_000 * 1_000)));
    }
    if let Some(until) = rule.until_ms {
        text.push_str(&format!(" until {}", show_time_ms(until / 1_000 * 1_000)));
    }

    match rule.afterwards.as_ref().filter(|_| rule.on) {
        Some(next) if next.on => format!("{text}, then as before"),
        Some(_) => format!("{text}, then off"),
        None => text,
    }
}

fn calls(rule: &Rule) -> String {
    let mut text = if rule.matches.is_empty() { "all".to_owned() } else { lists(&rule.matches) };
    if !rule.has_effect() {
        return "-".to_owned();
    }
    if !rule.except.is_empty() {
        text.push_str(&format!(", except {}", lists(&rule.except)));
    }
    text
}

/// Maximum number of values shown of one list.
const VALUES_SHOWN: usize = 3;

fn lists(matches: &Matches) -> String {
    // The stored form names the lists and their values.
    let Ok(Value::Object(lists)) = serde_json::to_value(matches) else { return String::new() };
    let lists = lists.into_iter().filter(|(name, _)| name != "verb" || matches.action.is_empty());

    let list = |(name, values): (String, Value)| {
        let values = values.as_array().cloned().unwrap_or_default();
        let shown = values.iter().take(VALUES_SHOWN).map(|value| value.as_str().unwrap_or_default().to_owned());
        let mut shown: Vec<String> = shown.collect();
        if values.len() > VALUES_SHOWN {
            shown.push(format!("{} more", values.len() - VALUES_SHOWN));
        }
        format!("{name} {}", shown.join(" or "))
    };
    lists.map(list).collect::<Vec<_>>().join(", ")
}

fn plan(plan: &Plan) -> String {
    let lists = [("on", &plan.on), ("off", &plan.off)].into_iter().filter(|(_, names)| !names.is_empty());
    format!(
        "plan: {}",
        lists.map(|(state, names)| format!("{} {state}", names.join(", "))).collect::<Vec<_>>().join("; ")
    )
}

fn auto_off(auto: &AutoOff) -> String {
    let errors = auto.errors_per_mille.map(|errors| format!("{}% errors", f64::from(errors) / 10.0));
    let bounds: Vec<String> = errors.into_iter().chain(auto.latency_ms.map(show_duration_ms)).collect();
    format!("switch, off while {} exceeds {}", auto.table, bounds.join(" or "))
}

fn effect(rule: &Rule) -> String {
    if let Some(text) = rule.plan.as_ref().map(plan).or_else(|| rule.auto_off.as_ref().map(auto_off)) {
        return text;
    }

    let mut effects = Vec::new();
    if rule.refuse {
        effects.push("refuse".to_owned());
    }
    if let Some(limit) = rule.limit {
        effects.push(limit.to_string());
    }
    let kind = if rule.limits_history() { "history quota" } else { "quota" };
    effects.extend(rule.quota_in_words().map(|quota| format!("{kind}: {quota}")));
    if rule.wait_ms > 0 {
        effects.push(format!("delay up to {}", show_duration_ms(rule.wait_ms.into())));
    }
    if let Some(class) = rule.class {
        effects.push(format!("class {}", class.as_str()));
    }
    if rule.fallback {
        effects.push("older answers".to_owned());
    }

    // A rule without an effect on calls only holds its on or off state.
    if effects.is_empty() {
        return "switch".to_owned();
    }
    if rule.observe {
        effects.push("only counted".to_owned());
    }
    effects.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_are_listed_with_their_state_and_effect() {
        let rules = [
            ("ads", r#"{"off_until_ms": 951868799500}"#),
            (
                "crawlers",
                r#"{"match": {"table": "products", "verb": "scan"}, "except": {"user": "ops"}, "limit": "20/s per user", "wait_ms": 50}"#,
            ),
            ("new-cart", r#"{"share_per_mille": 125}"#),
            (
                "spam",
                r#"{"match": {"user": ["a", "b", "c", "d", "e"]}, "refuse": true, "observe": true, "until_ms": 5}"#,
            ),
        ];
        let rules_of = rules.map(|(name, json)| (name.to_owned(), serde_json::from_str(json).expect("a rule")));
        let set = RuleSet { revision: 1, rules: rules_of.into() };
        let text = super::rules(&set, 1_000);
        let lines: Vec<Vec<&str>> = text
            .lines()
            .map(|line| line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect())
            .collect();
        assert_eq!(lines[1], ["ads", "off until 2000-02-29T23:59:59.000Z", "-", "switch"]);
        assert_eq!(
            lines[2],
            ["crawlers", "on", "table products, verb scan, except user ops", "20/s per user, delay up to 50ms"]
        );
        assert_eq!(lines[3], ["new-cart", "on for 12.5%", "-", "switch"]);
        assert_eq!(lines[4], ["spam", "ended", "user a or b or c or 2 more", "refuse, only counted"]);
        assert_eq!(rules_json(&set)["ads"], json!({"off_until_ms": 951_868_799_500_u64}));
    }

    #[test]
    fn a_forecast_shows_the_share_of_refused_calls() {
        let forecast = RuleForecast { name: "crawlers".into(), calls: 400, refused: 100 };
        assert!(forecasts(std::slice::from_ref(&forecast)).contains("25.0%"));
        assert_eq!(forecast_json(&forecast)["share"], json!(0.25));
        assert!(forecasts(&[]).contains("valid"));
    }
}
