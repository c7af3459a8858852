//! One rule that is on: how it counts a call, and what it decides.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use ::metrics::Counter;
use futures::future::join_all;

use super::call::RuleCall;
use super::daily::{DailyClaim, DailyLimits};
use super::exact::ExactLimits;
use super::quotas::{Quota, QuotaClaim, Quotas};
use super::tally::{Counted, Decision, EXACT_CALLS_MAX, ExactClaim};
use super::{Verdict, hash_of, metrics};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, Facts, Period, RateLimit, Reason, Result, Rule, Sharing};

/// Number of keys of one call that are counted at the same time.
const KEYS_AT_ONCE: usize = 64;

/// The three ways to count calls.
pub struct LimitCounters {
    /// For large limits: each node counts its own calls, and compares the counts with the others.
    pub quotas: Quotas,
    /// For small limits: two nodes decide about each call.
    pub exact: Arc<ExactLimits>,
    /// For limits per day: a table holds the counts.
    pub daily: DailyLimits,
}

/// A rule that is on, with its counters.
pub struct ActiveRule {
    pub(super) name: String,
    pub(super) rule: Rule,
    /// Distinguishes the limits of this rule from those of others. It is the same on all nodes.
    seed: u64,
    calls: AtomicU64,
    refused: AtomicU64,
    /// The metrics for admitted and refused calls. `None` for a trial.
    hits: Option<[Counter; 2]>,
}

impl ActiveRule {
    /// Activates a rule of the catalog. Unlike a trial, it shows in the metrics.
    pub fn new(name: &str, rule: &Rule) -> ActiveRule {
        ActiveRule {
            hits: Some(metrics::hits(name)),
            ..ActiveRule::with_seed(name, rule.clone(), hash_of(&("rule", name)))
        }
    }

    /// Observes what a rule would do. It does not share its counts with the active rule of the same name.
    pub fn trial(name: &str, rule: &Rule, trial: u64) -> ActiveRule {
        let rule = Rule { observe: true, ..rule.clone() };
        ActiveRule::with_seed(name, rule, hash_of(&(trial, name)))
    }

    fn with_seed(name: &str, rule: Rule, seed: u64) -> ActiveRule {
        // While the rule is active, its times do not matter.
        let rule = Rule { on: true, off_until_ms: None, until_ms: None, ..rule };
        let calls = AtomicU64::new(0);
        let refused = AtomicU64::new(0);
        ActiveRule { name: name.to_owned(), rule, seed, calls, refused, hits: None }
    }

    /// Numbers of calls: all that the rule concerned, and those that it refused or would have refused.
    pub fn counts(&self) -> (u64, u64) {
        (self.calls.load(Ordering::Relaxed), self.refused.load(Ordering::Relaxed))
    }

    /// The order in which rules decide. A call that one rule refuses should not use up the limits that other callers
    /// share, nor those that last for a day. Trials see all calls.
    pub(super) fn turn(&self) -> u8 {
        match self.limit() {
            _ if self.hits.is_none() => 0,
            _ if self.rule.refuse => 1,
            Some(RateLimit { period: Period::Day, per: Sharing::All, .. }) => 5,
            Some(RateLimit { period: Period::Day, .. }) => 4,
            Some(RateLimit { per: Sharing::All, .. }) | None => 3,
            Some(_) => 2,
        }
    }

    /// Whether the rule decides before those that count calls: it is a trial, or it is known to refuse this call.
    pub(super) fn comes_first(&self, call: &RuleCall<'_>, daily: &DailyLimits) -> bool {
        let is_used_up =
            |limit: RateLimit| limit.per != Sharing::Key && daily.is_used_up(&self.daily_claim(limit, call, &[]));
        self.turn() <= 1 || self.daily_limit().is_some_and(is_used_up)
    }

    pub(super) fn concerns(&self, facts: &Facts<'_>) -> bool {
        self.rule.concerns(&self.name, facts, 0)
    }

    /// The limit that calls are counted for. A rule that refuses them counts nothing.
    pub(super) fn limit(&self) -> Option<RateLimit> {
        self.rule.limit.filter(|_| !self.rule.refuse)
    }

    /// The limit, if it allows so few calls that each of them can be counted on other nodes.
    fn small_limit(&self) -> Option<RateLimit> {
        self.limit()
            .filter(|limit| matches!(limit.period, Period::Minute | Period::Hour) && limit.calls <= EXACT_CALLS_MAX)
    }

    /// The limit, if it is counted in a table. A trial writes nothing.
    fn daily_limit(&self) -> Option<RateLimit> {
        self.limit().filter(|limit| limit.period == Period::Day && self.hits.is_some())
    }

    /// Whether each key has a limit of its own.
    pub(super) fn counts_keys(&self) -> bool {
        self.limit().is_some_and(|limit| limit.per == Sharing::Key)
    }

    /// Whether [`ActiveRule::count_here`] is not enough, because the rule needs other nodes or the keys of the call.
    pub(super) fn counts_exactly(&self) -> bool {
        self.small_limit().is_some() || self.daily_limit().is_some() || self.counts_keys()
    }

    fn quota_claim(&self, limit: RateLimit, call: &RuleCall<'_>, key: &[u8]) -> QuotaClaim {
        let key = match limit.per {
            Sharing::User => hash_of(&(self.seed, call.facts.user)),
            Sharing::Address => hash_of(&(self.seed, call.facts.address)),
            Sharing::Key => hash_of(&(self.seed, call.facts.table, key)),
            Sharing::All => self.seed,
        };

        let quota = Quota { key, allowed: limit.calls.into(), period: limit.period.length() };
        let wait_max = Duration::from_millis(self.rule.wait_ms.into());
        let wait_max = Some(wait_max).filter(|wait| !wait.is_zero()).map(|wait| wait.min(call.timeout));
        QuotaClaim { quota, wait_max, cost: call.cost, dry_run: call.dry_run }
    }

    fn claim(&self, limit: RateLimit, call: &RuleCall<'_>, key: &[u8]) -> ExactClaim {
        let QuotaClaim { quota: Quota { key, period, .. }, wait_max, cost, dry_run } =
            self.quota_claim(limit, call, key);
        let key = hash_of(&(key, period.as_secs()));
        ExactClaim { key, call: random_u64(), allowed: limit.calls, period, wait_max, cost, dry_run }
    }

    fn daily_claim(&self, limit: RateLimit, call: &RuleCall<'_>, key: &[u8]) -> DailyClaim<'_> {
        let subject = match limit.per {
            Sharing::User => call.facts.user.unwrap_or_default().into(),
            Sharing::Address => call.facts.address.map(|address| address.to_string()).unwrap_or_default().into(),
            Sharing::Key => [call.facts.table.as_bytes(), b"/", key].concat(),
            Sharing::All => Vec::new(),
        };

        let cost = call.cost;
        let dry_run = call.dry_run;
        let observes = self.rule.observe;
        DailyClaim { rule: &self.name, subject, allowed: limit.calls, cost, dry_run, observes }
    }

    /// Counts a call without keys for the limit, by what this node knows about the calls of the others.
    pub(super) fn count_here(&self, call: &RuleCall<'_>, quotas: &Quotas) -> Decision {
        let limit = self.limit().filter(|limit| limit.per != Sharing::Key);
        limit.map_or(Ok(Duration::ZERO), |limit| quotas.count(&self.quota_claim(limit, call, &[]), call.now).decision)
    }

    /// Counts a call for the limit, as exactly as the limit allows.
    ///
    /// Errors: those of [`DailyLimits::count`].
    pub(super) async fn count(&self, call: &RuleCall<'_>, counters: &LimitCounters) -> Result<Counted> {
        let Some(limit) = self.limit() else { return Ok(Counted::FREE) };
        if limit.per != Sharing::Key {
            return self.count_once(limit, call, &[], counters).await;
        }

        let keys = call.distinct_keys();
        let mut all = Counted::FREE;
        for keys in keys.chunks(KEYS_AT_ONCE) {
            let counting: Vec<_> = keys.iter().map(|key| self.count_once(limit, call, key, counters)).collect();
            for counted in join_all(counting).await {
                all = all.and(counted?);
            }
            if all.decision.is_err() {
                break;
            }
        }
        Ok(all)
    }

    async fn count_once(
        &self,
        limit: RateLimit,
        call: &RuleCall<'_>,
        key: &[u8],
        counters: &LimitCounters,
    ) -> Result<Counted> {
        let hash = self.quota_claim(limit, call, key).quota.key;
        if call.counted.is_some_and(|earlier| earlier.contains(hash)) {
            return Ok(Counted::FREE);
        }

        let counted = self.count_in_limit(limit, call, key, counters).await?;
        if let Some(earlier) = call.counted.filter(|_| counted.decision.is_ok()) {
            earlier.insert(hash);
        }
        Ok(counted)
    }

    async fn count_in_limit(
        &self,
        limit: RateLimit,
        call: &RuleCall<'_>,
        key: &[u8],
        counters: &LimitCounters,
    ) -> Result<Counted> {
        if self.daily_limit().is_some() {
            let claim = self.daily_claim(limit, call, key);
            return match Box::pin(counters.daily.count(&claim, call.facts.class, call.now + call.timeout)).await {
                Err(_) if self.rule.observe => Ok(Counted::FREE),
                counted => counted,
            };
        }

        if self.small_limit().is_some() {
            return Ok(counters.exact.take(self.claim(limit, call, key)).await);
        }
        Ok(counters.quotas.count(&self.quota_claim(limit, call, key), call.now))
    }

    /// Adds the rule's decision about a call to the verdict. `counted` is the decision of the limit.
    pub(super) fn judge(&self, counted: Decision, verdict: &mut Verdict) -> Result<()> {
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
            let advice = if limit.period == Period::Day { "try again after midnight UTC" } else { "slow down" };
            let text = format!("the rule '{}' limits these calls to {limit}: {advice}", self.name);
            Error::new(Reason::RateLimited, text).with_retry_after(wait)
        })
    }
}
