//! Rules, changes of rules, and what rules would do.

use std::time::Duration;

use trivet_base::types::{Allowance, Check, Error, Result, Rule, RuleSet};

use crate::proto::v1;

/// Changes of several rules, which take effect together or not at all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RulesChange {
    /// The rules to create or to replace, in TOML or JSON.
    pub definitions: String,
    /// The rules to turn on or off. One that does not exist is created.
    pub switches: Vec<RuleSwitch>,
    /// Names of the rules to drop.
    pub drop: Vec<String>,
    /// Change nothing, but observe what the rules in `definitions` would do.
    pub dry_run: bool,
}

/// Turns a rule on or off. The fields of the rule that this does not name stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RuleSwitch {
    /// The name of the rule.
    pub name: String,
    /// Whether to turn it on.
    pub on: bool,
    /// How many users of a thousand the rule is for. `None`: as many as before, or all for a new rule.
    pub share_per_mille: Option<u16>,
    /// How long the rule stays on or off. Afterwards, one that is off is on again, a switch that is on returns to its
    /// earlier state, and any other rule ends. `None`: the rule keeps its end. [`Duration::MAX`] removes the end.
    pub lasts: Option<Duration>,
}

impl RuleSwitch {
    /// The rule after this switch, at this wall time.
    pub fn applied_to(&self, rule: Rule, now_ms: u64) -> Rule {
        let mut rule = rule.at(now_ms).into_owned();
        if self.on && self.lasts.is_some() && rule.is_switch() {
            let share_per_mille = self.share_per_mille.unwrap_or(rule.share_per_mille);
            rule.afterwards = Some(rule.state_to_return_to(share_per_mille, now_ms));
        } else if let (Some(next), Some(lasting_share)) = (&mut rule.afterwards, self.share_per_mille) {
            next.share_per_mille = lasting_share;
        }

        rule.overrule(self.on);
        // The switch would have no effect on a rule that has ended. But turning a ban off must not bring it back later.
        if rule.has_ended(now_ms) && (self.on || !rule.has_effect()) {
            rule.until_ms = None;
        }
        rule.share_per_mille = self.share_per_mille.unwrap_or(rule.share_per_mille);

        // A rule that is off for a time stays `on`, so that it returns without another write.
        let end = self.lasts.map(|lasts| now_ms.saturating_add(u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX)));
        (rule.on, rule.off_until_ms, rule.until_ms) = match (self.on, end) {
            (on, None) => (on, None, rule.until_ms),
            (on, Some(u64::MAX)) => (on, None, None),
            (true, end) => (true, None, end),
            (false, end) => (true, end, rule.until_ms),
        };
        rule.afterwards.take_if(|_| rule.until_ms.is_none());
        rule
    }
}

/// The rules after a change, or what they would do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RulesReport {
    /// All rules of the cluster, not only the changed ones.
    pub rules: RuleSet,
    /// For a dry run: what the rules would do.
    pub forecasts: Vec<RuleForecast>,
}

/// The result of a dry run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RulesPreview {
    /// The present rules, and what the new ones would do.
    pub report: RulesReport,
    /// All rules as they would be.
    pub after: RuleSet,
}

/// What a rule would have done to the calls that a dry run observed for some seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RuleForecast {
    /// The name of the rule.
    pub name: String,
    /// Number of calls that the rule concerns.
    pub calls: u64,
    /// How many of them the rule would refuse.
    pub refused: u64,
}

impl From<&RuleSet> for v1::RuleSet {
    fn from(set: &RuleSet) -> v1::RuleSet {
        let rule = |(name, rule)| {
            let definition = serde_json::to_string(rule).expect("a rule is plain data");
            v1::RuleInfo { name: String::clone(name), definition }
        };
        v1::RuleSet { revision: set.revision, rules: set.rules.iter().map(rule).collect() }
    }
}

impl From<v1::RuleSet> for RuleSet {
    /// Skips rules that this build cannot read.
    fn from(set: v1::RuleSet) -> RuleSet {
        let rule = |info: v1::RuleInfo| Some((info.name, serde_json::from_str(&info.definition).ok()?));
        RuleSet { revision: set.revision, rules: set.rules.into_iter().filter_map(rule).collect() }
    }
}

impl From<v1::ApplyRulesRequest> for RulesChange {
    fn from(request: v1::ApplyRulesRequest) -> RulesChange {
        let v1::ApplyRulesRequest { definitions, switches, drop, dry_run } = request;
        let switch = |switch: v1::RuleSwitch| RuleSwitch {
            name: switch.name,
            on: switch.on,
            // A number that is too large remains invalid.
            share_per_mille: switch.share_per_mille.map(|share| u16::try_from(share).unwrap_or(u16::MAX)),
            lasts: switch.lasts_ms.map(Duration::from_millis),
        };
        RulesChange { definitions, switches: switches.into_iter().map(switch).collect(), drop, dry_run }
    }
}

impl From<RulesChange> for v1::ApplyRulesRequest {
    fn from(change: RulesChange) -> v1::ApplyRulesRequest {
        let RulesChange { definitions, switches, drop, dry_run } = change;
        let switch = |switch: RuleSwitch| v1::RuleSwitch {
            name: switch.name,
            on: switch.on,
            share_per_mille: switch.share_per_mille.map(Into::into),
            lasts_ms: switch.lasts.map(|lasts| u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX)),
        };
        v1::ApplyRulesRequest { definitions, switches: switches.into_iter().map(switch).collect(), drop, dry_run }
    }
}

impl From<RulesReport> for v1::ApplyRulesResponse {
    fn from(report: RulesReport) -> v1::ApplyRulesResponse {
        let forecast = |RuleForecast { name, calls, refused }| v1::RuleForecast { name, calls, refused };
        let forecasts = report.forecasts.into_iter().map(forecast).collect();
        v1::ApplyRulesResponse { rules: Some((&report.rules).into()), forecasts, preview: None }
    }
}

impl From<v1::ApplyRulesResponse> for RulesReport {
    fn from(report: v1::ApplyRulesResponse) -> RulesReport {
        let forecast = |v1::RuleForecast { name, calls, refused }| RuleForecast { name, calls, refused };
        let rules = report.rules.map(Into::into).unwrap_or_default();
        RulesReport { rules, forecasts: report.forecasts.into_iter().map(forecast).collect() }
    }
}

impl From<RulesPreview> for v1::ApplyRulesResponse {
    fn from(preview: RulesPreview) -> v1::ApplyRulesResponse {
        v1::ApplyRulesResponse { preview: Some((&preview.after).into()), ..preview.report.into() }
    }
}

impl From<v1::ApplyRulesResponse> for RulesPreview {
    fn from(mut response: v1::ApplyRulesResponse) -> RulesPreview {
        let after = response.preview.take().unwrap_or_default().into();
        RulesPreview { report: response.into(), after }
    }
}

impl v1::SwitchesResponse {
    /// The state of these rules at this wall time, for an end user or for none.
    pub fn of(set: &RuleSet, user: Option<&str>, now_ms: u64) -> v1::SwitchesResponse {
        let switch = |name: &String, rule: &Rule| v1::Switch {
            name: name.clone(),
            on: rule.is_on(now_ms),
            share_per_mille: rule.share_per_mille.into(),
            on_for_user: rule.is_on_for(name, user, now_ms),
            off_until_ms: rule.off_until_ms.filter(|until| rule.on && *until > now_ms),
            until_ms: rule.until_ms,
            reason: rule.reason().unwrap_or_default(),
        };

        let present = set.rules.iter().filter(|(_, rule)| !rule.has_ended(now_ms));
        let switches = present.map(|(name, rule)| switch(name, &rule.at(now_ms))).collect();
        v1::SwitchesResponse { revision: set.revision, time_ms: now_ms, switches }
    }
}

impl From<Check> for v1::CheckRequest {
    /// The end user travels as metadata.
    fn from(check: Check) -> v1::CheckRequest {
        let Check { action, address, key, cost, dry_run } = check;
        let address = address.map(|address| address.to_string()).unwrap_or_default();
        v1::CheckRequest { action, user: String::new(), address, key, cost, dry_run }
    }
}

impl TryFrom<v1::CheckRequest> for Check {
    type Error = Error;

    fn try_from(request: v1::CheckRequest) -> Result<Check> {
        let v1::CheckRequest { action, user: _, address, key, cost, dry_run } = request;
        let address = Some(address).filter(|address| !address.is_empty()).map(|address| address.parse()).transpose();
        let invalid = |_| Error::invalid("`address` is not an IP address: write one such as 10.0.0.7, without a port");
        let check = Check { action, address: address.map_err(invalid)?, key, cost, dry_run };
        check.validate().map(|()| check)
    }
}

impl From<Allowance> for v1::CheckResponse {
    fn from(allowance: Allowance) -> v1::CheckResponse {
        let Allowance { allowed, remaining, retry_after, rule, limit, known } = allowance;
        // Rounded up, so that the caller does not ask too early.
        let millis = |wait: Duration| u64::try_from(wait.as_micros().div_ceil(1_000)).unwrap_or(u64::MAX).max(1);
        let rule = rule.unwrap_or_default();
        let limit = limit.map(String::from).unwrap_or_default();
        v1::CheckResponse { allowed, remaining, retry_after_ms: retry_after.map(millis), rule, limit, known }
    }
}

impl From<v1::CheckResponse> for Allowance {
    fn from(response: v1::CheckResponse) -> Allowance {
        let v1::CheckResponse { allowed, remaining, retry_after_ms, rule, limit, known } = response;
        let retry_after = retry_after_ms.map(Duration::from_millis);
        let rule = Some(rule).filter(|rule| !rule.is_empty());
        Allowance { allowed, remaining, retry_after, rule, limit: limit.parse().ok(), known }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_and_their_changes_survive_encoding_and_decoding() {
        let rules = [("a", r#"{"on":false}"#), ("b", r#"{"limit":"5/s per user"}"#)];
        let rules = rules.map(|(name, rule)| (name.to_owned(), serde_json::from_str::<Rule>(rule).expect("a rule")));
        let set = RuleSet { revision: 7, rules: rules.into() };
        let mut sent = v1::RuleSet::from(&set);
        assert_eq!(RuleSet::from(sent.clone()), set);
        sent.rules.push(v1::RuleInfo { name: "newer".into(), definition: r#"{"match":{"verb":"dance"}}"#.into() });
        assert_eq!(RuleSet::from(sent), set, "a rule of a newer build is skipped");

        let switch =
            RuleSwitch { name: "a".into(), on: true, share_per_mille: Some(5), lasts: Some(Duration::MAX / 4) };
        let change = RulesChange {
            definitions: "x".into(),
            switches: vec![RuleSwitch { lasts: None, ..switch }],
            drop: vec!["b".into()],
            dry_run: true,
        };
        assert_eq!(RulesChange::from(v1::ApplyRulesRequest::from(change.clone())), change);
        let forecasts = vec![RuleForecast { name: "b".into(), calls: 9, refused: 4 }];
        let report = RulesReport { rules: set.clone(), forecasts };
        assert_eq!(RulesReport::from(v1::ApplyRulesResponse::from(report.clone())), report);
        let preview = RulesPreview { report, after: set };
        assert_eq!(RulesPreview::from(v1::ApplyRulesResponse::from(preview.clone())), preview);
    }

    #[test]
    fn a_switch_that_is_on_for_a_time_returns_to_its_earlier_state() {
        let off = r#"{"on":false}"#;
        let tenth = r#"{"share_per_mille":100}"#;
        let paused = r#"{"off_until_ms":500}"#;
        for (before, share_per_mille, after) in [
            (off, None, off),
            (off, Some(100), off),
            (tenth, Some(500), tenth),
            (paused, None, paused),
            ("{}", None, off),
            (r#"{"until_ms":50}"#, None, off),
        ] {
            let on = RuleSwitch { name: "a".into(), on: true, share_per_mille, lasts: Some(Duration::from_millis(9)) };
            let once = on.applied_to(serde_json::from_str(before).expect("a rule"), 100);
            let repeated = on.applied_to(once, 101);
            assert!(repeated.is_on(109));
            assert_eq!(serde_json::to_string(&repeated.at(110)).expect("JSON"), after, "{before}");

            let narrowed =
                RuleSwitch { share_per_mille: Some(10), lasts: None, ..on }.applied_to(repeated.clone(), 102);
            assert_eq!(narrowed.at(110).share_per_mille, 10);

            let stopped = RuleSwitch::default().applied_to(repeated, 102);
            assert!(!stopped.is_on(1_000) && !stopped.has_ended(1_000), "{before}");
        }
    }

    #[test]
    fn a_switch_changes_only_the_fields_that_it_names() {
        let ms = |ms| Some(Duration::from_millis(ms));
        let ban = r#"{"share_per_mille":100,"refuse":true,"until_ms":500}"#;
        let ended = r#"{"refuse":true,"until_ms":50}"#;
        for (before, on, share_per_mille, lasts, after) in [
            (ban, false, None, ms(9), r#"{"share_per_mille":100,"refuse":true,"off_until_ms":109,"until_ms":500}"#),
            (ban, false, None, None, r#"{"on":false,"share_per_mille":100,"refuse":true,"until_ms":500}"#),
            (ban, true, None, None, ban),
            (ban, true, Some(1_000), None, r#"{"refuse":true,"until_ms":500}"#),
            (ban, true, None, ms(9), r#"{"share_per_mille":100,"refuse":true,"until_ms":109}"#),
            (ban, true, None, Some(Duration::MAX), r#"{"share_per_mille":100,"refuse":true}"#),
            (ended, false, None, ms(9), r#"{"refuse":true,"off_until_ms":109,"until_ms":50}"#),
            (ended, true, None, None, r#"{"refuse":true}"#),
            (r#"{"until_ms":50}"#, false, None, None, r#"{"on":false}"#),
            (r#"{"until_ms":500}"#, false, None, Some(Duration::MAX), r#"{"on":false}"#),
            (r#"{"off_until_ms":500}"#, true, None, None, "{}"),
            (r#"{"on":false}"#, false, None, ms(9), r#"{"off_until_ms":109}"#),
        ] {
            let switch = RuleSwitch { name: "a".into(), on, share_per_mille, lasts };
            let rule = switch.applied_to(serde_json::from_str(before).expect("a rule"), 100);
            assert_eq!(serde_json::to_string(&rule).expect("JSON"), after, "{before} with {switch:?}");
        }
    }
}
