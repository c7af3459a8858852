//! Applies the rules of operators to the calls that this node receives.
//!
//! A rule is a row of the catalog. This module follows the catalog, and decides for each call whether a rule refuses,
//! limits, delays or reclassifies it.
//!
//! Promise: a node always applies the newest rules that it knows, also while the catalog has no quorum. A call is
//! judged once, by the node that receives it from the client. Without rules, that costs one load of a pointer.
//!
//! - `text`: reads rules as people write them.
//! - `judging`: the rules that are on, by table and by action; `active`: one of them; `call`: what they decide about.
//! - `quotas`: counts calls for limits; `exchange` sends the counts to the other nodes, so that a limit holds for all
//!   nodes together.
//! - `exact`: has two nodes decide about each call of a small limit; `tally` remembers these calls.
//! - `daily`: counts the calls of limits per day in a table.
//! - `row_bytes`: measures shards for the quotas of stored bytes; `exceeded` enforces these quotas.
//! - `trial`: observes what new rules would do.
//!
//! Out of scope: changing rules (`control`), and the rules in clients (`client`).

mod active;
mod call;
mod daily;
mod exact;
mod exceeded;
mod exchange;
mod judging;
pub mod metrics;
mod quotas;
mod row_bytes;
mod tally;
mod text;
mod trial;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use futures::FutureExt;
use parking_lot::Mutex;
use tokio::sync::watch;

pub use call::CountedLimits;
pub(crate) use daily::CounterTable;
pub(crate) use exact::CountAsk;
pub use exchange::DemandAsk;
pub use row_bytes::RowBytesAsk;
pub use text::parse;
pub use trial::{TRIAL_TIME, TrialAsk};

use active::{ActiveRule, LimitCounters};
use call::{CallKeys, RuleCall};
use daily::DailyLimits;
use exact::ExactLimits;
use exceeded::ExceededQuotas;
use judging::ActiveRules;
use quotas::Quotas;
use row_bytes::RowBytes;

use crate::membership::Member;
use trivet_base::runtime::{Instant, sleep, spawn};
use trivet_base::types::{Allowance, Check, Class, Epoch, Facts, Request, Result, RuleSet, ShardId, Verb};

/// Longest time until the node checks again whether a rule has ended or begun. Its wall clock may have been set
/// meanwhile.
const CHECK_MAX: Duration = Duration::from_secs(60);

/// What the rules say about an admitted call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// The class that the call gets.
    pub class: Option<Class>,
    /// How long the call must wait before it is executed.
    pub wait: Duration,
    /// Whether a read that allows an older state should get it at once.
    pub fallback: bool,
}

/// A hash that is the same on all nodes.
fn hash_of<T: Hash>(value: &T) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The rules of a node.
pub struct Rules {
    member: Arc<Member>,
    active: ArcSwap<ActiveRules>,
    /// The revision of the catalog from which `active` was built.
    activated_at: AtomicU64,
    /// The revision of the rules that clients should know. Announces each change.
    announced: watch::Sender<u64>,
    counters: LimitCounters,
    exceeded: ArcSwap<ExceededQuotas>,
    row_bytes: Arc<RowBytes>,
    history_bytes: Arc<RowBytes>,
    /// Rules that are only observed, by the number of their trial.
    trials: Mutex<trial::Trials>,
}

impl Rules {
    /// Starts to follow the rules of the cluster, until the node stops.
    pub fn start(member: Arc<Member>) -> Arc<Rules> {
        let rules = Arc::new(Rules {
            active: ArcSwap::default(),
            activated_at: AtomicU64::new(0),
            announced: watch::Sender::new(0),
            counters: LimitCounters {
                quotas: Quotas::default(),
                exact: ExactLimits::new(member.clone()),
                daily: DailyLimits::new(member.clock().clone()),
            },
            exceeded: ArcSwap::default(),
            row_bytes: Arc::default(),
            history_bytes: Arc::default(),
            trials: Mutex::default(),
            member,
        });

        for task in [rules.clone().follow().boxed(), exchange::run(rules.clone()).boxed()] {
            let member = rules.member.clone();
            spawn(async move { member.life().run_until_stopping(task).await });
        }
        rules
    }

    /// Gives the limits per day access to their table.
    pub(crate) fn connect(&self, rows: Weak<dyn CounterTable>) {
        self.counters.daily.connect(rows);
    }

    /// Decides about a call whose caller waits until this deadline, without asking another node. All limits are then
    /// approximate, and those per key count nothing: see [`Rules::counts_exactly`].
    ///
    /// Errors: `REFUSED_BY_RULE`, `RATE_LIMITED`.
    pub fn judge(&self, facts: &Facts<'_>, deadline: Instant) -> Result<Verdict> {
        let active = self.active.load();
        if active.is_empty() {
            return Ok(Verdict::default());
        }
        active.judge(&self.call(facts, deadline), &self.counters.quotas)
    }

    /// Whether any rule or trial concerns a call. If none does, [`Rules::judge`] admits the call and counts nothing.
    pub fn concern(&self, facts: &Facts<'_>) -> bool {
        self.active.load().concern(facts)
    }

    /// Whether a rule with `refuse` concerns a call. Unlike [`Rules::judge`], it counts nothing and ignores limits.
    pub fn refuses(&self, facts: &Facts<'_>) -> bool {
        self.active.load().refuses(facts)
    }

    /// Whether a call needs [`Rules::judge_exactly`], because a small limit or one per key or day concerns it.
    pub fn counts_exactly(&self, facts: &Facts<'_>) -> bool {
        self.active.load().counts_exactly(facts)
    }

    /// Like [`Rules::judge`], but asks other nodes if a limit needs them. A call has one part, and a transaction one
    /// for each of its tables. `request` has their keys.
    ///
    /// Errors: also `NO_QUORUM` and `OVERLOADED` if a limit per day cannot count the call.
    pub async fn judge_exactly(
        &self,
        parts: &[Facts<'_>],
        request: Option<&Request>,
        deadline: Instant,
    ) -> Result<Verdict> {
        self.judge_attempt(parts, request, None, deadline).await
    }

    /// Like [`Rules::judge_exactly`], for one attempt of a call. The limits in `counted` admit it without counting it
    /// again, and the others are added.
    #[doc(hidden)]
    pub async fn judge_attempt(
        &self,
        parts: &[Facts<'_>],
        request: Option<&Request>,
        counted: Option<&CountedLimits>,
        deadline: Instant,
    ) -> Result<Verdict> {
        let active = self.active.load_full();
        if active.is_empty() {
            return Ok(Verdict::default());
        }

        let keys = request.map_or(CallKeys::None, CallKeys::Of);
        let parts: Vec<RuleCall<'_>> =
            parts.iter().map(|facts| RuleCall { keys, counted, ..self.call(facts, deadline) }).collect();
        active.judge_parts(&parts, &self.counters).await
    }

    /// Decides whether a user may do an action of the application now, and counts the action.
    ///
    /// Errors: `NO_QUORUM` and `OVERLOADED` if a limit per day cannot count it.
    pub async fn check(&self, check: &Check, user: Option<&str>, class: Class, deadline: Instant) -> Result<Allowance> {
        let address = check.address.map(|address| address.to_canonical());
        let facts = Facts { table: &check.action, verb: Verb::Check, user, class, address };
        let keys = CallKeys::One(check.key.as_bytes());
        let cost = check.cost.max(1);
        let call = RuleCall { keys, cost, dry_run: check.dry_run, ..self.call(&facts, deadline) };
        self.active.load_full().check(&call, &self.counters).await
    }

    /// Refuses a write that may grow tables above their quota. Existing jobs, and work that a service marks
    /// with `is_begun`, can continue within an allowance.
    ///
    /// Errors: `REFUSED_BY_RULE`.
    pub fn check_quotas(&self, table: &str, request: &Request, is_begun: bool) -> Result<()> {
        self.exceeded.load().check(table, request, is_begun)
    }

    /// Answers the leader of the catalog, which adds up the bytes that quotas count.
    pub(crate) fn answer_row_bytes(&self, question: RowBytesAsk) -> Vec<(ShardId, Epoch, u64)> {
        let measurements = if question.of_history { &self.history_bytes } else { &self.row_bytes };
        measurements.answer(&self.member, question)
    }

    /// Answers a node that counts a call of a small limit.
    pub(crate) fn answer_count(&self, question: CountAsk) -> tally::Counted {
        self.counters.exact.answer(question)
    }

    fn call<'a>(&self, facts: &Facts<'a>, deadline: Instant) -> RuleCall<'a> {
        let now = self.member.clock().now();
        RuleCall::new(*facts, deadline.saturating_duration_since(now), now)
    }

    /// All rules that this node knows.
    pub fn known(&self) -> Arc<RuleSet> {
        self.active.load().all.clone()
    }

    /// Announces the revision of the rules whenever they change.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.announced.subscribe()
    }

    /// Activates the rules of the catalog cache now, if the task that follows the cache has not done so yet.
    pub(crate) fn catch_up(&self) {
        if self.activated_at.load(Ordering::Acquire) < self.member.directory().revision().0 {
            self.refresh();
        }
    }

    async fn follow(self: Arc<Self>) {
        let mut changes = self.member.directory_changes();
        loop {
            changes.borrow_and_update();
            let next = self.refresh();
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { return },
                () = sleep(next) => {}
            }
        }
    }

    /// Activates the rules of the catalog and those of trials. Returns when to do so again, because a rule ends or
    /// begins then.
    fn refresh(&self) -> Duration {
        // Held until the end, so that concurrent calls cannot activate an older state last.
        let trials = self.trials.lock();
        let directory = self.member.directory();
        self.counters.quotas.set_nodes(directory.nodes().count());
        let now_ms = self.member.clock().wall_ms();

        // Unchanged rules keep their revision, so other changes of the catalog are not announced to clients.
        let known = self.known();
        let is_same = directory.rules().eq(known.rules.iter().map(|(name, rule)| (name.as_str(), rule)));
        let all = if is_same && known.revision > 0 {
            known.clone()
        } else {
            let rules = directory.rules().map(|(name, rule)| (name.to_owned(), rule.clone())).collect();
            Arc::new(RuleSet { revision: directory.revision().0, rules })
        };

        let observed = trials.rules().cloned();
        let in_force = all.rules.iter().filter(|(_, rule)| rule.is_on(now_ms) && rule.has_effect());
        self.exceeded.store(Arc::new(self.exceeded.load().updated(in_force.clone())));
        metrics::show_quotas(&known, &all, now_ms);

        let in_force = in_force.map(|(name, rule)| Arc::new(ActiveRule::new(name, rule)));
        self.active.store(Arc::new(ActiveRules::new(all.clone(), observed.chain(in_force))));
        self.activated_at.store(directory.revision().0, Ordering::Release);
        drop(trials);

        if all.revision != known.revision {
            self.announced.send_replace(all.revision);
        }
        all.next_change_ms(now_ms).map_or(CHECK_MAX, |time| Duration::from_millis(time - now_ms).min(CHECK_MAX))
    }
}
