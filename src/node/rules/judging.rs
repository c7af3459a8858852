//! The rules that are on, by table and by action, and their decisions.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::types::{Allowance, Facts, Result, RuleSet};

use super::Verdict;
use super::active::{ActiveRule, LimitCounters};
use super::call::RuleCall;
use super::quotas::Quotas;

/// The active rules, by table.
#[derive(Default)]
pub struct ActiveRules {
    /// All rules, active or not.
    pub all: Arc<RuleSet>,
    /// For each table that a rule names: the rules that can concern it.
    tables: HashMap<String, Vec<Arc<ActiveRule>>>,
    /// The rules that can concern other tables: those with patterns, and those that name no table.
    others: Vec<Arc<ActiveRule>>,
    /// For each action that a rule names, even one that is off: the active rules for it.
    actions: HashMap<String, Vec<Arc<ActiveRule>>>,
    /// Whether any rule for tables needs [`ActiveRules::judge_parts`].
    has_exact_limits: bool,
}

impl ActiveRules {
    /// Indexes the active rules by the tables and actions that they name.
    pub fn new(all: Arc<RuleSet>, active: impl Iterator<Item = Arc<ActiveRule>>) -> ActiveRules {
        let mut active: Vec<Arc<ActiveRule>> = active.filter(|active| active.rule.quota_bytes.is_none()).collect();
        active.sort_by_key(|active| active.turn());
        let mut actions: HashMap<String, Vec<Arc<ActiveRule>>> = HashMap::new();
        actions.extend(all.rules.values().flat_map(|rule| &rule.matches.action).map(|name| (name.clone(), Vec::new())));
        for active in &active {
            for name in &active.rule.matches.action {
                actions.entry(name.clone()).or_default().push(active.clone());
            }
        }
        // A list may name an action twice.
        actions.values_mut().for_each(|rules| rules.dedup_by(|one, other| Arc::ptr_eq(one, other)));

        active.retain(|active| !active.rule.is_for_actions());
        let is_pattern = |name: &String| name.ends_with('*');
        let names = active.iter().flat_map(|active| &active.rule.matches.table).filter(|name| !is_pattern(name));
        let of =
            |table: &str| active.iter().filter(|active| active.rule.matches.covers_table(table)).cloned().collect();
        let tables = names.map(|table| (table.clone(), of(table))).collect();
        let is_open = |named: &[String]| named.is_empty() || named.iter().any(is_pattern);
        let others = active.iter().filter(|active| is_open(&active.rule.matches.table)).cloned().collect();

        let has_exact_limits = active.iter().any(|active| active.counts_exactly());
        ActiveRules { all, tables, others, actions, has_exact_limits }
    }

    /// Whether no rule concerns any call to a table.
    pub fn is_empty(&self) -> bool {
        self.others.is_empty() && self.tables.is_empty()
    }

    /// The rules that can concern the calls to a table, in the order in which they decide.
    fn of_table(&self, table: &str) -> &[Arc<ActiveRule>] {
        // Clients read the catalog in order to work at all.
        if table == SYSTEM_TABLE { &[] } else { self.tables.get(table).unwrap_or(&self.others) }
    }

    /// Whether a limit concerns a call that needs other nodes, or the keys of the call.
    pub fn counts_exactly(&self, facts: &Facts<'_>) -> bool {
        let limits = |active: &Arc<ActiveRule>| active.counts_exactly() && active.concerns(facts);
        self.has_exact_limits && self.of_table(facts.table).iter().any(limits)
    }

    /// Whether any rule concerns a call.
    pub fn concern(&self, facts: &Facts<'_>) -> bool {
        self.of_table(facts.table).iter().any(|active| active.concerns(facts))
    }

    /// Whether a rule refuses all such calls.
    pub fn refuses(&self, facts: &Facts<'_>) -> bool {
        self.of_table(facts.table)
            .iter()
            .any(|active| active.rule.refuse && !active.rule.observe && active.concerns(facts))
    }

    /// Decides about a call without asking another node.
    pub fn judge(&self, call: &RuleCall<'_>, quotas: &Quotas) -> Result<Verdict> {
        let mut verdict = Verdict::default();
        for active in self.of_table(call.facts.table) {
            if active.concerns(&call.facts) {
                active.judge(active.count_here(call, quotas), &mut verdict)?;
            }
        }
        Ok(verdict)
    }

    /// Like [`ActiveRules::judge`], but counts as exactly as each limit allows. A call has one part, and a transaction
    /// one for each table. A rule counts it once, however many of the parts it concerns.
    pub async fn judge_parts(&self, parts: &[RuleCall<'_>], counters: &LimitCounters) -> Result<Verdict> {
        let mut verdict = Verdict::default();
        let mut concerned = self.concerned(parts);
        concerned.sort_by_cached_key(|(active, call)| !active.comes_first(call, &counters.daily));
        for (active, call) in concerned {
            active.judge(active.count(call, counters).await?.decision, &mut verdict)?;
        }
        Ok(verdict)
    }

    /// Decides about an action of the application, whose name takes the place of the table.
    pub async fn check(&self, call: &RuleCall<'_>, counters: &LimitCounters) -> Result<Allowance> {
        let rules = self.actions.get(call.facts.table);
        let mut answer = Allowance { allowed: true, known: rules.is_some(), ..Allowance::default() };
        let mut concerned: Vec<_> = rules.into_iter().flatten().filter(|active| active.concerns(&call.facts)).collect();
        concerned.sort_by_cached_key(|active| !active.comes_first(call, &counters.daily));

        for active in concerned {
            let limit = active.limit();

            // A call that costs more than the whole limit is refused. A dry run still finds out what remains.
            let never_fits = limit.is_some_and(|limit| call.cost > limit.calls);
            let asked = if never_fits { RuleCall { cost: 1, dry_run: true, ..*call } } else { *call };
            let counted = active.count(&asked, counters).await?;
            let decision = if never_fits { Err(Duration::ZERO) } else { counted.decision };

            let is_refused = match call.dry_run {
                true => !active.rule.observe && (active.rule.refuse || decision.is_err()),
                false => active.judge(decision, &mut Verdict::default()).is_err(),
            };

            let remaining = limit.filter(|_| !active.rule.observe).map(|_| counted.remaining);
            let named = || Allowance { remaining, rule: Some(active.name.clone()), limit, ..answer.clone() };
            if is_refused {
                return Ok(Allowance {
                    allowed: false,
                    retry_after: decision.err().filter(|_| !never_fits),
                    ..named()
                });
            }

            // An allowed action reports the limit with the fewest calls left.
            if remaining.is_some_and(|remaining| answer.remaining.is_none_or(|least| remaining < least)) {
                answer = named();
            }
        }
        Ok(answer)
    }

    /// Each rule that concerns one of the parts, with the first such part, in the order in which the rules decide. A
    /// limit per key has an entry for each part.
    fn concerned<'a, 'b>(&'a self, parts: &'a [RuleCall<'b>]) -> Vec<(&'a Arc<ActiveRule>, &'a RuleCall<'b>)> {
        let mut concerned: Vec<(&Arc<ActiveRule>, &RuleCall<'b>)> = Vec::new();
        for call in parts {
            for active in self.of_table(call.facts.table) {
                let is_known = !active.counts_keys() && concerned.iter().any(|(known, _)| Arc::ptr_eq(known, active));
                if !is_known && active.concerns(&call.facts) {
                    concerned.push((active, call));
                }
            }
        }
        concerned.sort_by_key(|(active, _)| active.turn());
        concerned
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_base::types::{Class, Reason, Rule, Verb};

    use super::*;

    fn rules(rules: &[(&str, &str)]) -> ActiveRules {
        let active = |(name, json): &(&str, &str)| {
            Arc::new(ActiveRule::new(name, &serde_json::from_str::<Rule>(json).expect("a rule")))
        };
        ActiveRules::new(Arc::default(), rules.iter().map(active))
    }

    #[test]
    fn rules_refuse_limit_and_reclassify_calls() {
        let now = Clock::system().now();
        let quotas = Quotas::default();
        let active = rules(&[
            ("black", r#"{"match": {"table": "products", "user": "bot"}, "refuse": true}"#),
            ("crawlers", r#"{"match": {"table": "products", "verb": "scan"}, "limit": "2/s per user"}"#),
            ("only-counted", r#"{"match": {"verb": "write"}, "refuse": true, "observe": true}"#),
            ("vip", r#"{"match": {"user": "user-7"}, "class": "critical"}"#),
        ]);
        let judge = |table, verb, user| {
            let facts = Facts { table, verb, user: Some(user), class: Class::Normal, address: None };
            let call = RuleCall::new(facts, Duration::from_secs(1), now);
            active.judge(&call, &quotas).map_err(|error| error.reason)
        };
        assert_eq!(judge("products", Verb::Read, "bot"), Err(Reason::RefusedByRule));
        assert_eq!(judge("orders", Verb::Read, "bot"), Ok(Verdict::default()));
        let scans: Vec<_> = (0..3).map(|_| judge("products", Verb::Scan, "user-1")).collect();
        assert_eq!(scans, [Ok(Verdict::default()), Ok(Verdict::default()), Err(Reason::RateLimited)]);
        let vip = Verdict { class: Some(Class::Critical), ..Verdict::default() };
        assert_eq!(judge("products", Verb::Scan, "user-7"), Ok(vip), "each user has a limit");
        assert_eq!(judge("orders", Verb::Write, "user-7"), Ok(vip));
        let counted = active.others.iter().find(|active| active.name == "only-counted").expect("it is active");
        assert_eq!(counted.counts(), (1, 1), "the observed rule counts what it would refuse");
    }

    #[test]
    fn each_rule_decides_once_about_a_transaction_and_refusals_come_first() {
        let active = rules(&[
            ("all", r#"{"limit": "1/s"}"#),
            ("frozen", r#"{"match": {"table": "stock", "verb": "write"}, "refuse": true}"#),
        ]);
        let part = |table, verb| {
            let facts = Facts { table, verb, user: None, class: Class::Normal, address: None };
            RuleCall::new(facts, Duration::from_secs(1), Clock::system().now())
        };
        let names = |verb| -> Vec<String> {
            let parts = [part("orders", Verb::Write), part("stock", verb)];
            active.concerned(&parts).iter().map(|(active, _)| active.name.clone()).collect()
        };
        assert_eq!(names(Verb::Write), ["frozen", "all"]);
        assert_eq!(names(Verb::Read), ["all"]);
    }

    #[test]
    fn refused_callers_do_not_use_up_the_limits_of_others() {
        let now = Clock::system().now();
        let quotas = Quotas::default();
        let active = rules(&[
            ("a-all", r#"{"limit": "10/s"}"#),
            ("b-crawlers", r#"{"match": {"user": "crawler"}, "limit": "2/s per user"}"#),
            ("c-black", r#"{"match": {"user": "bot"}, "refuse": true}"#),
        ]);
        let answered = |user| {
            let facts = Facts { table: "t", verb: Verb::Read, user: Some(user), class: Class::Normal, address: None };
            let call = RuleCall::new(facts, Duration::ZERO, now);
            (0..100).filter(|_| active.judge(&call, &quotas).is_ok()).count()
        };
        assert_eq!([answered("bot"), answered("crawler"), answered("customer")], [0, 2, 8]);
    }

    #[test]
    fn rules_for_actions_add_no_work_to_calls_to_tables() {
        let active = rules(&[("logins", r#"{"match": {"action": ["login", "login"]}, "limit": "5/day per key"}"#)]);
        assert!(active.is_empty() && !active.has_exact_limits);
        assert_eq!(active.actions["login"].len(), 1);
    }

    #[test]
    fn a_trial_changes_nothing() {
        let rule = serde_json::from_str(r#"{"class": "bulk", "fallback": true, "limit": "1/h"}"#).expect("a rule");
        let trial = Arc::new(ActiveRule::trial("t", &rule, 7));
        let active = ActiveRules::new(Arc::default(), std::iter::once(trial.clone()));
        let facts = Facts { table: "t", verb: Verb::Read, user: None, class: Class::Normal, address: None };
        let call = RuleCall::new(facts, Duration::ZERO, Clock::system().now());
        let quotas = Quotas::default();
        assert!((0..5).all(|_| active.judge(&call, &quotas) == Ok(Verdict::default())));
        assert_eq!(trial.counts(), (5, 4));
    }

    #[test]
    fn no_rule_concerns_the_system_table() {
        let active = rules(&[("all", r#"{"match": {"verb": "read"}, "refuse": true}"#)]);
        let now = Clock::system().now();
        let read = |table| {
            let facts = Facts { table, verb: Verb::Read, user: None, class: Class::Normal, address: None };
            active.judge(&RuleCall::new(facts, Duration::ZERO, now), &Quotas::default()).is_ok()
        };
        assert!(read(SYSTEM_TABLE) && !read("orders"));
    }

    #[test]
    fn a_pattern_concerns_tables_that_other_rules_name_and_those_that_none_names() {
        let active = rules(&[
            ("freeze", r#"{"match": {"table": "order*"}, "refuse": true}"#),
            ("logins", r#"{"match": {"table": ["orders", "stock"]}, "limit": "100/min"}"#),
            ("pages", r#"{"match": {"table": "pages"}, "limit": "101/min"}"#),
        ]);
        let now = Clock::system().now();
        let facts = |table| Facts { table, verb: Verb::Read, user: None, class: Class::Normal, address: None };
        let call = |table| RuleCall::new(facts(table), Duration::ZERO, now);
        let tables = ["orders", "order_keys", "stock", "pages"];
        assert_eq!(
            tables.map(|table| active.judge(&call(table), &Quotas::default()).is_ok()),
            [false, false, true, true]
        );
        assert_eq!(tables.map(|table| active.counts_exactly(&facts(table))), [true, false, true, false]);
    }
}
