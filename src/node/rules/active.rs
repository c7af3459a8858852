//! The rules that are on, by table, and their decisions.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use ::metrics::Counter;

use super::exact::ExactLimits;
use super::quotas::{Quota, Quotas, Wanted};
use super::tally::{Claim, Decision, EXACT_CALLS_MAX};
use super::{Verdict, metrics};
use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::runtime::{Instant, random_u64};
use trivet_base::types::{Error, Facts, Period, RateLimit, Reason, Result, Rule, RuleSet, Sharing};

/// A call that rules decide about.
#[derive(Clone, Copy, Debug)]
pub struct Call<'a> {
    /// What rules know about it.
    pub facts: Facts<'a>,
    /// How long its caller still waits.
    pub timeout: Duration,
    /// The current time.
    pub now: Instant,
}

/// A rule that is on, with its counters.
pub struct Active {
    name: String,
    rule: Rule,
    /// Distinguishes the limits of this rule from those of others. It is the same on all nodes.
    seed: u64,
    calls: AtomicU64,
    refused: AtomicU64,
    /// The metrics for admitted and refused calls. `None` for a trial.
    hits: Option<[Counter; 2]>,
}

impl Active {
    /// Activates a rule.
    pub fn new(name: &str, rule: &Rule) -> Active {
        Active { hits: Some(metrics::hits(name)), ..Active::with_seed(name, rule.clone(), hash_of(&("rule", name))) }
    }

    /// Observes what a rule would do. It does not share its counts with the active rule of the same name.
    pub fn trial(name: &str, rule: &Rule, trial: u64) -> Active {
        let rule = Rule { observe: true, ..rule.clone() };
        Active::with_seed(name, rule, hash_of(&(trial, name)))
    }

    fn with_seed(name: &str, rule: Rule, seed: u64) -> Active {
        // While the rule is active, its times do not matter.
        let rule = Rule { on: true, off_until_ms: None, until_ms: None, ..rule };
        let (calls, refused) = (AtomicU64::new(0), AtomicU64::new(0));
        Active { name: name.to_owned(), rule, seed, calls, refused, hits: None }
    }

    /// Numbers of calls: all that the rule concerned, and those that it refused or would have refused.
    pub fn counts(&self) -> (u64, u64) {
        (self.calls.load(Ordering::Relaxed), self.refused.load(Ordering::Relaxed))
    }

    /// The order in which rules decide. A call that one rule refuses should not use up the limits that other callers
    /// share. Trials see all calls.
    fn turn(&self) -> u8 {
        match (&self.rule.limit, self.rule.refuse) {
            _ if self.hits.is_none() => 0,
            (_, true) => 1,
            (Some(RateLimit { per: Sharing::User | Sharing::Address, .. }), false) => 2,
            _ => 3,
        }
    }

    fn concerns(&self, facts: &Facts<'_>) -> bool {
        self.rule.concerns(&self.name, facts, 0)
    }

    /// The limit that calls are counted for. A rule that refuses them counts nothing.
    fn limit(&self) -> Option<RateLimit> {
        self.rule.limit.filter(|_| !self.rule.refuse)
    }

    /// The limit, if it allows so few calls that each of them can be counted on other nodes.
    fn small_limit(&self) -> Option<RateLimit> {
        self.limit().filter(|limit| limit.period != Period::Second && limit.calls <= EXACT_CALLS_MAX)
    }

    fn wanted(&self, limit: RateLimit, call: &Call<'_>) -> Wanted {
        let key = match limit.per {
            Sharing::User => hash_of(&(self.seed, call.facts.user)),
            Sharing::Address => hash_of(&(self.seed, call.facts.address)),
            Sharing::All => self.seed,
        };
        let quota = Quota { key, allowed: limit.calls.into(), period: limit.period.length() };
        let wait_max = Duration::from_millis(self.rule.wait_ms.into());
        Wanted { quota, wait_max: Some(wait_max).filter(|wait| !wait.is_zero()).map(|wait| wait.min(call.timeout)) }
    }

    /// Counts a call for the limit, by what this node knows about the calls of the others.
    fn count_here(&self, call: &Call<'_>, quotas: &Quotas) -> Decision {
        self.limit().map_or(Ok(Duration::ZERO), |limit| quotas.take(&self.wanted(limit, call), call.now))
    }

    fn claim(&self, limit: RateLimit, call: &Call<'_>) -> Claim {
        let Wanted { quota: Quota { key, period, .. }, wait_max } = self.wanted(limit, call);
        Claim { key: hash_of(&(key, period.as_secs())), call: random_u64(), allowed: limit.calls, period, wait_max }
    }

    /// Adds the rule's decision about a call to the verdict. `counted` is the decision of the limit.
    fn judge(&self, counted: Decision, verdict: &mut Verdict) -> Result<()> {
        self.calls.fetch_add(1, Ordering::Relaxed);
        let decision = self.refusal(counted);
        if let Some([admitted, refused]) = &self.hits {
            if decision.is_ok() { admitted.increment(1) } else { refused.increment(1) }
        }
        if decision.is_err() {
            self.refused.fetch_add(1, Ordering::Relaxed);
        }
        if !self.rule.observe {
            verdict.wait = verdict.wait.max(decision?);
            verdict.class = verdict.class.max(self.rule.class);
            verdict.fallback |= self.rule.fallback;
        }
        Ok(())
    }

    /// Refuses a call, or returns how long it must wait.
    fn refusal(&self, counted: Decision) -> Result<Duration> {
        if self.rule.refuse {
            let text = format!("the rule '{}' refuses this call; `trivet rule list` shows the rules", self.name);
            return Err(Error::new(Reason::RefusedByRule, text));
        }
        let Some(limit) = self.rule.limit else { return Ok(Duration::ZERO) };
        counted.map_err(|wait| {
            let text = format!("the rule '{}' limits these calls to {limit}: slow down", self.name);
            Error::new(Reason::RateLimited, text).with_retry_after(wait)
        })
    }
}

/// A hash that is the same on all nodes.
pub fn hash_of<T: Hash>(value: &T) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The active rules, by table.
#[derive(Default)]
pub struct ActiveRules {
    /// All rules, active or not.
    pub all: Arc<RuleSet>,
    /// For each table that a rule names: the rules that can concern it.
    tables: HashMap<String, Vec<Arc<Active>>>,
    /// The rules that can concern other tables: those with patterns, and those that name no table.
    others: Vec<Arc<Active>>,
    /// Whether any rule has a small limit.
    has_small_limits: bool,
}

impl ActiveRules {
    /// Arranges these rules.
    pub fn new(all: Arc<RuleSet>, active: impl Iterator<Item = Arc<Active>>) -> ActiveRules {
        let mut active: Vec<Arc<Active>> = active.collect();
        active.sort_by_key(|active| active.turn());
        let is_pattern = |name: &String| name.ends_with('*');
        let names = active.iter().flat_map(|active| &active.rule.matches.table).filter(|name| !is_pattern(name));
        let of =
            |table: &str| active.iter().filter(|active| active.rule.matches.covers_table(table)).cloned().collect();
        let tables = names.map(|table| (table.clone(), of(table))).collect();
        let is_open = |named: &[String]| named.is_empty() || named.iter().any(is_pattern);
        let others = active.iter().filter(|active| is_open(&active.rule.matches.table)).cloned().collect();
        let has_small_limits = active.iter().any(|active| active.small_limit().is_some());
        ActiveRules { all, tables, others, has_small_limits }
    }

    /// Whether no rule concerns any call.
    pub fn is_empty(&self) -> bool {
        self.others.is_empty() && self.tables.is_empty()
    }

    /// The rules that can concern the calls to a table, in the order in which they decide.
    fn of_table(&self, table: &str) -> &[Arc<Active>] {
        // Clients read the catalog in order to work at all.
        if table == SYSTEM_TABLE { &[] } else { self.tables.get(table).unwrap_or(&self.others) }
    }

    /// Whether a small limit concerns a call.
    pub fn has_small_limit(&self, facts: &Facts<'_>) -> bool {
        let limits = |active: &Arc<Active>| active.small_limit().is_some() && active.concerns(facts);
        self.has_small_limits && self.of_table(facts.table).iter().any(limits)
    }

    /// Decides about a call without asking another node.
    pub fn judge(&self, call: &Call<'_>, quotas: &Quotas) -> Result<Verdict> {
        let mut verdict = Verdict::default();
        for active in self.of_table(call.facts.table) {
            if active.concerns(&call.facts) {
                active.judge(active.count_here(call, quotas), &mut verdict)?;
            }
        }
        Ok(verdict)
    }

    /// Like [`ActiveRules::judge`], but counts the call exactly for small limits.
    pub async fn judge_exactly(&self, call: &Call<'_>, quotas: &Quotas, exact: &Arc<ExactLimits>) -> Result<Verdict> {
        let mut verdict = Verdict::default();
        for active in self.of_table(call.facts.table) {
            if active.concerns(&call.facts) {
                let counted = match active.small_limit() {
                    Some(limit) => exact.take(active.claim(limit, call)).await,
                    None => active.count_here(call, quotas),
                };
                active.judge(counted, &mut verdict)?;
            }
        }
        Ok(verdict)
    }

    /// Decides about a transaction, which has one part for each table. A rule counts it once, however many of the parts
    /// it concerns.
    pub async fn judge_parts(&self, parts: &[Call<'_>], quotas: &Quotas, exact: &Arc<ExactLimits>) -> Result<Verdict> {
        let mut verdict = Verdict::default();
        for (active, call) in self.concerned(parts) {
            let counted = match active.small_limit() {
                Some(limit) if exact.are_supported() => exact.take(active.claim(limit, call)).await,
                _ => active.count_here(call, quotas),
            };
            active.judge(counted, &mut verdict)?;
        }
        Ok(verdict)
    }

    /// Each rule that concerns one of the parts, with the first such part, in the order in which the rules decide.
    fn concerned<'a, 'b>(&'a self, parts: &'a [Call<'b>]) -> Vec<(&'a Arc<Active>, &'a Call<'b>)> {
        let mut concerned: Vec<(&Arc<Active>, &Call<'b>)> = Vec::new();
        for call in parts {
            for active in self.of_table(call.facts.table) {
                if active.concerns(&call.facts) && !concerned.iter().any(|(known, _)| Arc::ptr_eq(known, active)) {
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
    use trivet_base::types::{Class, Verb};

    use super::*;

    fn rules(rules: &[(&str, &str)]) -> ActiveRules {
        let active = |(name, json): &(&str, &str)| {
            Arc::new(Active::new(name, &serde_json::from_str::<Rule>(json).expect("a rule")))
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
            let call = Call { facts, timeout: Duration::from_secs(1), now };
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
        let part = |table, verb| Call {
            facts: Facts { table, verb, user: None, class: Class::Normal, address: None },
            timeout: Duration::from_secs(1),
            now: Clock::system().now(),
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
            let call = Call { facts, timeout: Duration::ZERO, now };
            (0..100).filter(|_| active.judge(&call, &quotas).is_ok()).count()
        };
        assert_eq!([answered("bot"), answered("crawler"), answered("customer")], [0, 2, 8]);
    }

    #[test]
    fn a_trial_changes_nothing() {
        let rule = serde_json::from_str(r#"{"class": "bulk", "fallback": true, "limit": "1/h"}"#).expect("a rule");
        let trial = Arc::new(Active::trial("t", &rule, 7));
        let active = ActiveRules::new(Arc::default(), std::iter::once(trial.clone()));
        let facts = Facts { table: "t", verb: Verb::Read, user: None, class: Class::Normal, address: None };
        let call = Call { facts, timeout: Duration::ZERO, now: Clock::system().now() };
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
            active.judge(&Call { facts, timeout: Duration::ZERO, now }, &Quotas::default()).is_ok()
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
        let call = |table| Call { facts: facts(table), timeout: Duration::ZERO, now };
        let tables = ["orders", "order_keys", "stock", "pages"];
        assert_eq!(
            tables.map(|table| active.judge(&call(table), &Quotas::default()).is_ok()),
            [false, false, true, true]
        );
        assert_eq!(tables.map(|table| active.has_small_limit(&facts(table))), [true, false, true, false]);
    }
}
