//! Rules: what happens to some of the calls on all nodes, and which features of an application are on.
//!
//! An older build ignores the fields that it does not know, and skips a rule with a value that it cannot read. So each
//! new condition is stored as a new value of an old field, and `on` is always the state that applications follow.

mod afterwards;
mod auto_off;
mod check;
mod growth;
mod limit;
mod matches;
mod plan;
mod quota;
#[cfg(test)]
mod tests;
mod written;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use afterwards::Afterwards;
pub use auto_off::{AutoOff, Tripped};
pub use check::{Allowance, Check};
pub use growth::Growth;
pub use limit::{Period, QUOTAS_TABLE, RateLimit, Sharing};
pub use matches::{Facts, Matches, Source, Verb};
pub use plan::{Plan, Planned, check_plan_members, settle_plans};

use super::{Class, Error, Result, show_duration_ms};

/// Maximum length of the name of a rule, in bytes.
const NAME_BYTES_MAX: usize = 64;
/// Maximum number of values in one list of [`Matches`].
const VALUES_MAX: usize = 1_024;
/// The longest time for which a limit can delay a call, in milliseconds. A client abandons an attempt after a second.
const WAIT_MS_MAX: u32 = 500;

/// A rule. An operator writes it once, and every node and every client follows it.
///
/// Applications can also read whether a rule is on, so a rule without an effect on calls is a switch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// The calls that the rule concerns. Without any condition: all calls.
    #[serde(default, rename = "match", skip_serializing_if = "Matches::is_empty")]
    pub matches: Matches,
    /// The calls that the rule does not concern, although `matches` describes them.
    #[serde(default, skip_serializing_if = "Matches::is_empty")]
    pub except: Matches,
    /// Whether the rule is on.
    #[serde(default = "yes", skip_serializing_if = "Clone::clone")]
    pub on: bool,
    /// The rule applies to this many of every 1,000 users.
    #[serde(default = "all_users", skip_serializing_if = "is_all_users")]
    pub share_per_mille: u16,
    /// Refuses each call with `REFUSED_BY_RULE`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refuse: bool,
    /// Refuses the calls beyond this rate with `RATE_LIMITED`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<RateLimit>,
    /// Refuses new data while the rows of the tables in `matches` take more bytes than this. With the verb
    /// [`Verb::History`] in `matches`, it counts their old versions instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quota_bytes: Option<u64>,
    /// The bytes of these rows, as the cluster has last stored them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_bytes: Option<u64>,
    /// The limit spreads calls evenly and delays each for up to this many milliseconds. 0: it refuses calls at once.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub wait_ms: u32,
    /// Gives the calls this class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<Class>,
    /// Reads that allow an older state get it at once, so that the leader has less work.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fallback: bool,
    /// Only counts the calls that the rule would refuse.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub observe: bool,
    /// The rule is off until this wall time, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub off_until_ms: Option<u64>,
    /// The rule ends at this wall time, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until_ms: Option<u64>,
    /// Lets a switch return to this state at `until_ms`, instead of ending.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub afterwards: Option<Afterwards>,
    /// Makes the rule a plan, which turns other rules on or off while it is on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<Plan>,
    /// The plans that decide `on` at present.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planned: Option<Planned>,
    /// Turns the switch off while a table is unhealthy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auto_off: Option<AutoOff>,
    /// Why `auto_off` has turned the switch off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tripped: Option<Tripped>,
    /// An operator has turned the switch on, so `auto_off` waits until the table has been healthy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overruled: bool,
}

fn yes() -> bool {
    true
}

fn all_users() -> u16 {
    1_000
}

fn is_all_users(share_per_mille: &u16) -> bool {
    *share_per_mille == all_users()
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl Default for Rule {
    fn default() -> Rule {
        Rule {
            matches: Matches::default(),
            except: Matches::default(),
            on: true,
            share_per_mille: all_users(),
            refuse: false,
            limit: None,
            quota_bytes: None,
            used_bytes: None,
            wait_ms: 0,
            class: None,
            fallback: false,
            observe: false,
            off_until_ms: None,
            until_ms: None,
            afterwards: None,
            plan: None,
            planned: None,
            auto_off: None,
            tripped: None,
            overruled: false,
        }
    }
}

/// All rules at one revision of the catalog. Of two sets, the one with the higher revision is newer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleSet {
    /// The revision; 0 if the rules are not known yet.
    pub revision: u64,
    /// The rules by name.
    pub rules: BTreeMap<String, Rule>,
}

impl RuleSet {
    /// The first wall time after this one at which a rule begins or ends by itself.
    pub fn next_change_ms(&self, after_ms: u64) -> Option<u64> {
        let times = self.rules.values().flat_map(|rule| [rule.until_ms, rule.off_until_ms]).flatten();
        times.filter(|time| *time > after_ms).min()
    }
}

impl Rule {
    /// Whether the rule concerns a call at this wall time.
    pub fn concerns(&self, name: &str, call: &Facts<'_>, now_ms: u64) -> bool {
        self.is_for_actions() == (call.verb == Verb::Check)
            && self.is_on_for(name, call.user, now_ms)
            && (self.matches.is_empty() || self.matches.describe(call))
            && !self.except.describe(call)
    }

    /// Whether the rule is on for an end user at this wall time. A rule for a part of the users is off for calls
    /// without a user.
    pub fn is_on_for(&self, name: &str, user: Option<&str>, now_ms: u64) -> bool {
        let share = self.at(now_ms).share_per_mille;
        let is_chosen = || is_all_users(&share) || user.is_some_and(|user| lot(name, user) < u32::from(share));
        self.is_on(now_ms) && is_chosen()
    }

    /// Whether the rule is on at this wall time, for some users at least.
    pub fn is_on(&self, now_ms: u64) -> bool {
        let rule = self.at(now_ms);
        rule.on && !rule.has_ended(now_ms) && rule.off_until_ms.is_none_or(|until| until <= now_ms)
    }

    /// Whether the time of the rule is over, so that it counts as missing.
    pub fn has_ended(&self, now_ms: u64) -> bool {
        self.afterwards.is_none() && self.until_ms.is_some_and(|until| until <= now_ms)
    }

    /// Whether the rule does something to calls.
    pub fn has_effect(&self) -> bool {
        self.refuse || self.limit.is_some() || self.class.is_some() || self.fallback || self.quota_bytes.is_some()
    }

    /// Whether the rule decides about actions of the application, and not about calls to tables.
    pub fn is_for_actions(&self) -> bool {
        !self.matches.action.is_empty()
    }

    /// Whether the rule depends on the address of the caller.
    pub fn names_addresses(&self) -> bool {
        self.matches.names_addresses() || self.except.names_addresses()
    }

    /// A rule that concerns a call if this rule concerns the call from any address.
    pub fn for_any_address(mut self) -> Rule {
        self.matches.address.clear();
        self.matches.network.clear();
        if self.except.names_addresses() {
            self.except = Matches::default();
        }
        self
    }

    /// Whether the rule has a limit per day, whose counts are rows of a table.
    pub fn has_daily_limit(&self) -> bool {
        self.limit.is_some_and(|limit| limit.period == Period::Day)
    }

    /// Why the rule has its state, if a plan or `auto_off` is involved.
    pub fn reason(&self) -> Option<String> {
        if let Some(plan) = self.planned.as_ref().and_then(|planned| planned.plans.last()) {
            return Some(format!("the plan {plan} has turned it {}", if self.on { "on" } else { "off" }));
        }

        let AutoOff { table, pause_ms, .. } = self.auto_off.as_ref()?;
        let healthy = |pause_ms: u64| format!("when {table} has been healthy for {}", show_duration_ms(pause_ms));
        match &self.tripped {
            Some(tripped) => Some(format!("{}; it is on again {}", tripped.reason, healthy(tripped.pause_ms))),
            None if self.overruled => {
                Some(format!("an operator has turned it on; auto_off applies again {}", healthy(*pause_ms)))
            }
            None => None,
        }
    }

    /// Notes that an operator turns the rule on or off. That wins over plans and `auto_off`.
    pub fn overrule(&mut self, on: bool) {
        self.planned = None;
        self.tripped = None;
        self.overruled = on && self.auto_off.is_some();
        if let Some(plan) = &mut self.plan {
            // A plan that is turned on again turns all its rules again.
            plan.since_ms = None;
        }
    }

    /// This definition in the place of an older one. It keeps the state that a plan or `auto_off` has caused, so that
    /// applying a file again does not undo them.
    pub fn replacing(mut self, old: &Rule) -> Rule {
        if self.quota_bytes.is_some() && self.matches == old.matches && self.except == old.except {
            self.used_bytes = old.used_bytes;
        }
        if self.is_switch() && self.afterwards.is_none() && self.until_ms == old.until_ms {
            self.afterwards.clone_from(&old.afterwards);
            if self.share_per_mille != old.share_per_mille {
                self.afterwards.iter_mut().for_each(|next| next.share_per_mille = self.share_per_mille);
            }
        }

        if let Some(plan) = &mut self.plan {
            if let Some(before) = old.plan.as_ref().filter(|_| !self.on) {
                self.on = old.on;
                self.until_ms = old.until_ms;
                plan.since_ms = before.since_ms;
            }
            return self;
        }

        // A definition that brings its own state, as one from a backup does, keeps that state.
        if self.planned.is_some() || self.tripped.is_some() {
            return self;
        }
        if let Some(Planned { plans, .. }) = &old.planned {
            self.planned = Some(Planned { plans: plans.clone(), ..Planned::from_own_state(&self) });
        } else if self.on && self.auto_off.is_some() {
            self.on = old.tripped.is_none();
            self.tripped = old.tripped.clone();
            self.overruled |= old.overruled;
        }
        self
    }

    /// Checks a rule and its name.
    ///
    /// Errors: `INVALID_REQUEST` with the reason.
    pub fn check(&self, name: &str) -> Result<()> {
        check_name(name, "a rule")?;

        let invalid = |why: String| Err(Error::invalid(format!("rule {name}: {why}")));
        if !(1..=1_000).contains(&self.share_per_mille) {
            return invalid("a share lies between 0.1% and 100%".to_owned());
        }
        if self.refuse && self.matches.is_empty() {
            return invalid("it would refuse every call: name tables, users or addresses in `match`".to_owned());
        }
        if self.fallback && self.names_addresses() {
            return invalid("`fallback` cannot depend on addresses, because clients apply it".to_owned());
        }

        if self.wait_ms > 0 && self.limit.is_none() {
            return invalid("`wait` needs a `limit`".to_owned());
        }
        if self.wait_ms > WAIT_MS_MAX {
            return invalid(format!("`wait` is at most {WAIT_MS_MAX}ms"));
        }
        if self.matches.longest().max(self.except.longest()) > VALUES_MAX {
            return invalid(format!("a list has at most {VALUES_MAX} values"));
        }
        if self.wait_ms > 0 && self.has_daily_limit() {
            return invalid("`wait` cannot spread a limit per day: add a rule with a limit per second".to_owned());
        }

        let is_impossible = |next: &Afterwards| !self.is_switch() || !(1..=1_000).contains(&next.share_per_mille);
        if self.afterwards.as_ref().is_some_and(is_impossible) {
            return invalid("the cluster writes `afterwards`: remove it, and use `trivet rule on --for`".to_owned());
        }

        self.check_quota().or_else(invalid)?;
        self.check_actions().or_else(invalid)?;
        self.check_plan().or_else(invalid)?;
        self.check_auto_off().or_else(invalid)
    }

    fn check_actions(&self) -> Result<(), String> {
        let Rule { matches, except, .. } = self;
        if !except.action.is_empty() || except.verb.contains(&Verb::Check) {
            return Err("`except` cannot name actions: list the others in `match`".to_owned());
        }
        if !self.is_for_actions() {
            let advice = "name the actions instead of the verb `check`: match = { action = \"login\" }";
            return if matches.verb.contains(&Verb::Check) { Err(advice.to_owned()) } else { Ok(()) };
        }

        matches.action.iter().try_for_each(|action| check_name(action, "an action")).map_err(|error| error.message)?;
        if matches.verb != [Verb::Check]
            || !(matches.table.is_empty() && except.table.is_empty() && except.verb.is_empty())
        {
            return Err("an action has no table and no verb: write another rule for calls to tables".to_owned());
        }
        if self.wait_ms > 0 || self.class.is_some() || self.fallback || !self.has_effect() {
            return Err(
                "a rule for actions needs `limit` or `refuse`, and takes no `wait`, `class` or `fallback`".to_owned()
            );
        }
        Ok(())
    }
}

pub(super) fn check_name(name: &str, what: &str) -> Result<()> {
    let allowed = |character: char| character.is_ascii_alphanumeric() || matches!(character, '-' | '_' | '.');
    if name.is_empty() || name.len() > NAME_BYTES_MAX || !name.chars().all(allowed) {
        let text = format!("'{name}' cannot name {what}: use 1 to {NAME_BYTES_MAX} letters, digits, '-', '_' and '.'");
        return Err(Error::invalid(text));
    }
    Ok(())
}

/// A number below 1,000 for a user. It is the same on all machines, and differs between rules.
fn lot(rule: &str, user: &str) -> u32 {
    let mut hash = crc32fast::Hasher::new();
    hash.update(rule.as_bytes());
    hash.update(&[0]);
    hash.update(user.as_bytes());
    (hash.finalize() >> 8) % 1_000
}
