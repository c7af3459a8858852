//! The rules of the cluster, as this client knows them.
//!
//! Nodes send the rules at the start of each pipelined stream and whenever they change. So a client follows them
//! without requests of its own, and keeps the newest ones while it reaches no node. The nodes enforce the rules. The
//! client itself only applies those that decide how it sends calls: their class, and whether reads prefer an older
//! state.
//!
//! Each message of a stream also names the evacuated nodes. The last message of any node counts.

use std::sync::Arc;

use arc_swap::{ArcSwap, Guard};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Class, Facts, NodeId, Request, Rule, RuleSet, Verb};

/// The newest rules that any node has sent.
#[derive(Default)]
pub struct KnownRules {
    newest: ArcSwap<ClassifiedRules>,
    evacuated: ArcSwap<Vec<NodeId>>,
}

#[derive(Default)]
struct ClassifiedRules {
    all: RuleSet,
    /// The rules that the client applies to its own calls.
    applied: Vec<(String, Rule)>,
    /// The rules that refuse or limit calls, widened to all addresses.
    restricting: Vec<(String, Rule)>,
}

/// How to send a call, according to the rules.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RuleEffects {
    /// The class of the call.
    pub(crate) class: Option<Class>,
    /// Whether a read should get an older state at once, if it accepts one.
    pub(crate) fallback: bool,
}

impl KnownRules {
    /// Stores the rules that a node has sent. Ignores them if the client knows newer ones.
    pub(crate) fn learn(&self, all: RuleSet) {
        // The client does not know the address from which the node receives its calls.
        let applies = |rule: &Rule| (rule.class.is_some() || rule.fallback) && !rule.observe && !rule.names_addresses();
        let applied = all.rules.iter().filter(|(_, rule)| applies(rule));
        let applied = applied.map(|(name, rule)| (name.clone(), rule.clone())).collect();

        let restricting =
            all.rules.iter().filter(|(_, rule)| (rule.refuse || rule.limit.is_some()) && !rule.is_for_actions());
        let restricting = restricting.map(|(name, rule)| (name.clone(), rule.clone().for_any_address())).collect();

        let new = Arc::new(ClassifiedRules { all, applied, restricting });
        self.newest.rcu(|known| {
            let is_older = known.all.revision > new.all.revision && !planted::is(Bug::OlderRules);
            if is_older { known.clone() } else { new.clone() }
        });
    }

    /// Stores the ids of the evacuated nodes.
    pub(crate) fn learn_evacuated(&self, ids: &[u64]) {
        if !self.evacuated.load().iter().map(|node| &node.0).eq(ids) {
            self.evacuated.store(Arc::new(ids.iter().copied().map(NodeId).collect()));
        }
    }

    /// The nodes whose replicas the client avoids, according to the last message of any stream.
    pub(crate) fn evacuated(&self) -> Guard<Arc<Vec<NodeId>>> {
        self.evacuated.load()
    }

    /// Whether a rule is on for a user. `None` if there is no such rule, or if it has ended.
    pub(crate) fn switch(&self, name: &str, user: Option<&str>, now_ms: u64) -> Option<bool> {
        let known = self.newest.load();
        let rule = known.all.rules.get(name).filter(|rule| !rule.has_ended(now_ms))?;
        Some(rule.is_on_for(name, user, now_ms))
    }

    /// Whether a rule may refuse a call, or count it for a limit.
    pub(crate) fn restrict(
        &self,
        table: &str,
        request: &Request,
        class: Option<Class>,
        user: Option<&str>,
        now_ms: u64,
    ) -> bool {
        let call = facts(table, request, class, user);
        self.newest.load().restricting.iter().any(|(name, rule)| rule.concerns(name, &call, now_ms))
    }

    /// Applies the rules to a call, and returns how to send it.
    pub(crate) fn rule_effects(
        &self,
        table: &str,
        request: &Request,
        class: Option<Class>,
        user: Option<&str>,
        now_ms: impl FnOnce() -> u64,
    ) -> RuleEffects {
        let known = self.newest.load();
        let mut rule_effects = RuleEffects::default();
        if known.applied.is_empty() {
            return rule_effects;
        }

        let call = facts(table, request, class, user);
        let now_ms = now_ms();
        for (_, rule) in known.applied.iter().filter(|(name, rule)| rule.concerns(name, &call, now_ms)) {
            rule_effects.class = rule_effects.class.max(rule.class);
            rule_effects.fallback |= rule.fallback;
        }
        rule_effects
    }
}

fn facts<'a>(table: &'a str, request: &Request, class: Option<Class>, user: Option<&'a str>) -> Facts<'a> {
    Facts { table, verb: Verb::of(request), user, class: class.unwrap_or_else(|| Class::of(request)), address: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(revision: u64, rules: &[(&str, &str)]) -> RuleSet {
        let rule = |(name, json): &(&str, &str)| ((*name).to_owned(), serde_json::from_str(json).expect("a rule"));
        RuleSet { revision, rules: rules.iter().map(rule).collect() }
    }

    #[test]
    fn a_client_keeps_the_newest_rules() {
        let known = KnownRules::default();
        let is_on = |name: &str| known.switch(name, None, 50);
        assert_eq!(is_on("ads"), None);
        known.learn(set(5, &[("ads", r#"{"on": false}"#), ("old", r#"{"until_ms": 50}"#)]));
        known.learn(set(4, &[]));
        assert_eq!((is_on("ads"), is_on("old"), is_on("other")), (Some(false), None, None));
        known.learn(set(5, &[("ads", "{}")]));
        assert_eq!(is_on("ads"), Some(true));
    }

    #[test]
    fn rules_decide_how_a_client_sends_calls() {
        let known = KnownRules::default();
        let read = Request::Scan(Default::default());
        let rule_effects = |user| known.rule_effects("stock", &read, None, Some(user), || 0);
        assert_eq!(rule_effects("user-7"), RuleEffects::default());
        known.learn(set(
            5,
            &[
                ("a-vip", r#"{"match": {"user": "user-7"}, "class": "critical"}"#),
                ("limited", r#"{"match": {"table": "stock"}, "limit": "1/s"}"#),
                ("stock-may-be-old", r#"{"match": {"table": "stock"}, "fallback": true}"#),
                ("z-off", r#"{"on": false, "class": "bulk"}"#),
            ],
        ));
        assert_eq!(rule_effects("user-7"), RuleEffects { class: Some(Class::Critical), fallback: true });
        assert_eq!(rule_effects("user-8"), RuleEffects { class: None, fallback: true });
    }
}
