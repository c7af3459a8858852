//! Rules: what happens to some of the calls on all nodes, and which features of an application are on.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use std::time::Duration;

use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::{Class, Error, Request, Result};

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
    /// The share of the users to whom the rule applies, in thousandths.
    #[serde(default = "all_users", skip_serializing_if = "is_all_users")]
    pub share_per_mille: u16,
    /// Refuses the calls.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refuse: bool,
    /// Limits the calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<RateLimit>,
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
            wait_ms: 0,
            class: None,
            fallback: false,
            observe: false,
            off_until_ms: None,
            until_ms: None,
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

/// Describes calls. A call matches if each list is empty or contains the call's value, and at least one is not empty.
/// The lists are sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Matches {
    /// Names of tables, or beginnings of names followed by `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub table: Vec<String>,
    /// Kinds of requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub verb: Vec<Verb>,
    /// Names of end users.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub user: Vec<String>,
    /// Classes that callers name.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub class: Vec<Class>,
    /// Addresses of callers.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_many")]
    pub address: Vec<IpAddr>,
}

/// Reads a list, or one value without brackets. Sorts the list, so that looking for a value is fast.
fn one_or_many<'de, D: Deserializer<'de>, T: DeserializeOwned + Ord>(deserializer: D) -> Result<Vec<T>, D::Error> {
    let values = match Value::deserialize(deserializer)? {
        Value::Array(values) => values,
        one => vec![one],
    };
    let values = values.into_iter().map(|value| serde_json::from_value(value).map_err(D::Error::custom));
    let mut values = values.collect::<Result<Vec<T>, _>>()?;
    values.sort_unstable();
    Ok(values)
}

/// What rules know about a call.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// The name of the table.
    pub table: &'a str,
    /// The kind of the request.
    pub verb: Verb,
    /// The end user, if the caller names one.
    pub user: Option<&'a str>,
    /// The class of the call.
    pub class: Class,
    /// The address of the caller, if it is known.
    pub address: Option<IpAddr>,
}

/// Kinds of requests, for rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verb {
    /// Reads of single keys.
    Read,
    /// Writes.
    Write,
    /// Scans and counts.
    Scan,
    /// Reads of the history of a key.
    History,
    /// Requests for changes.
    Changes,
}

impl Verb {
    /// The kind of a request.
    pub fn of(request: &Request) -> Verb {
        match request {
            Request::Read(_) => Verb::Read,
            Request::Transact(transaction) if transaction.operations.is_empty() => Verb::Read,
            Request::Write(_) | Request::Transact(_) => Verb::Write,
            Request::Scan(_) => Verb::Scan,
            Request::History { .. } => Verb::History,
            Request::Changes(_) => Verb::Changes,
        }
    }
}

/// How many calls are allowed in each period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct RateLimit {
    /// Number of calls.
    pub calls: u32,
    /// The period.
    pub period: Period,
    /// Which calls share the limit.
    pub per: Sharing,
}

/// The period of a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Period {
    /// A second.
    Second,
    /// A minute.
    Minute,
    /// An hour.
    Hour,
}

impl Period {
    const ALL: [(Period, &'static str, u64); 3] =
        [(Period::Second, "s", 1), (Period::Minute, "min", 60), (Period::Hour, "h", 3_600)];

    /// How long the period is.
    pub fn length(self) -> Duration {
        let seconds = Period::ALL.iter().find(|(period, ..)| *period == self).map_or(1, |(.., seconds)| *seconds);
        Duration::from_secs(seconds)
    }
}

/// Which calls share a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// Each end user has a limit of its own. Calls without a user share one.
    User,
    /// Each address has a limit of its own.
    Address,
    /// All calls share the limit.
    All,
}

impl Matches {
    /// Whether there is no condition.
    pub fn is_empty(&self) -> bool {
        *self == Matches::default()
    }

    /// Whether the list of tables is empty, or has the name of this table or a pattern that covers it.
    pub fn covers_table(&self, table: &str) -> bool {
        let covers = |pattern: &String| pattern.strip_suffix('*').is_some_and(|beginning| table.starts_with(beginning));
        self.table.is_empty()
            || self.table.binary_search_by(|name| name.as_str().cmp(table)).is_ok()
            || self.table.iter().any(covers)
    }

    /// Whether the lists describe this call. Without any condition, no call matches.
    fn describe(&self, call: &Facts<'_>) -> bool {
        fn has<T: Borrow<U>, U: Ord + ?Sized>(list: &[T], value: Option<&U>) -> bool {
            list.is_empty() || value.is_some_and(|value| list.binary_search_by(|one| one.borrow().cmp(value)).is_ok())
        }
        !self.is_empty()
            && self.covers_table(call.table)
            && has(&self.verb, Some(&call.verb))
            && has(&self.user, call.user)
            && has(&self.class, Some(&call.class))
            && has(&self.address, call.address.as_ref())
    }

    fn longest(&self) -> usize {
        let Matches { table, verb, user, class, address } = self;
        [table.len(), verb.len(), user.len(), class.len(), address.len()].into_iter().max().unwrap_or(0)
    }
}

impl Rule {
    /// Whether the rule concerns a call at this wall time.
    pub fn concerns(&self, name: &str, call: &Facts<'_>, now_ms: u64) -> bool {
        self.is_on_for(name, call.user, now_ms)
            && (self.matches.is_empty() || self.matches.describe(call))
            && !self.except.describe(call)
    }

    /// Whether the rule is on for an end user at this wall time. A rule for a part of the users is off for calls
    /// without a user.
    pub fn is_on_for(&self, name: &str, user: Option<&str>, now_ms: u64) -> bool {
        let is_chosen = || {
            is_all_users(&self.share_per_mille)
                || user.is_some_and(|user| lot(name, user) < u32::from(self.share_per_mille))
        };
        self.is_on(now_ms) && is_chosen()
    }

    /// Whether the rule is on at this wall time, for some users at least.
    pub fn is_on(&self, now_ms: u64) -> bool {
        self.on && !self.has_ended(now_ms) && self.off_until_ms.is_none_or(|until| until <= now_ms)
    }

    /// Whether the time of the rule is over.
    pub fn has_ended(&self, now_ms: u64) -> bool {
        self.until_ms.is_some_and(|until| until <= now_ms)
    }

    /// Whether the rule does something to calls.
    pub fn has_effect(&self) -> bool {
        self.refuse || self.limit.is_some() || self.class.is_some() || self.fallback
    }

    /// Checks a rule and its name.
    ///
    /// Errors: `INVALID_REQUEST` with the reason.
    pub fn check(&self, name: &str) -> Result<()> {
        let allowed = |character: char| character.is_ascii_alphanumeric() || matches!(character, '-' | '_' | '.');
        if name.is_empty() || name.len() > NAME_BYTES_MAX || !name.chars().all(allowed) {
            let text =
                format!("'{name}' cannot name a rule: use 1 to {NAME_BYTES_MAX} letters, digits, '-', '_' and '.'");
            return Err(Error::invalid(text));
        }
        let invalid = |why: String| Err(Error::invalid(format!("rule {name}: {why}")));
        if !(1..=1_000).contains(&self.share_per_mille) {
            return invalid("a share lies between 0.1% and 100%".to_owned());
        }
        if self.refuse && self.matches.is_empty() {
            return invalid("it would refuse every call: name tables, users or addresses in `match`".to_owned());
        }
        if self.fallback && !(self.matches.address.is_empty() && self.except.address.is_empty()) {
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
        Ok(())
    }
}

/// A number below 1,000 for a user. It is the same on all machines, and differs between rules.
fn lot(rule: &str, user: &str) -> u32 {
    let mut hash = crc32fast::Hasher::new();
    hash.update(rule.as_bytes());
    hash.update(&[0]);
    hash.update(user.as_bytes());
    (hash.finalize() >> 8) % 1_000
}

impl FromStr for RateLimit {
    type Err = Error;

    /// Parses `20/s per user`, `600/min per address` or `1000/s`.
    fn from_str(text: &str) -> Result<RateLimit> {
        let invalid =
            || Error::invalid(format!("'{text}' is not a limit: write for example 20/s per user, or 600/min"));
        let (rate, per) = text.split_once(" per ").unwrap_or((text, "all"));
        let (calls, unit) = rate.split_once('/').ok_or_else(invalid)?;
        let calls = calls.trim().parse().ok().filter(|calls| *calls > 0).ok_or_else(invalid)?;
        let period = Period::ALL.iter().find(|(_, name, _)| *name == unit.trim()).ok_or_else(invalid)?.0;
        let per = match per.trim() {
            "user" => Sharing::User,
            "address" => Sharing::Address,
            "all" => Sharing::All,
            _ => return Err(invalid()),
        };
        Ok(RateLimit { calls, period, per })
    }
}

impl fmt::Display for RateLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = Period::ALL.iter().find(|(period, ..)| *period == self.period).map_or("s", |(_, name, _)| *name);
        write!(f, "{}/{unit}", self.calls)?;
        match self.per {
            Sharing::User => write!(f, " per user"),
            Sharing::Address => write!(f, " per address"),
            Sharing::All => Ok(()),
        }
    }
}

impl TryFrom<String> for RateLimit {
    /// Only the explanation: it becomes a part of another error.
    type Error = String;

    fn try_from(text: String) -> Result<RateLimit, String> {
        text.parse().map_err(|error: Error| error.message)
    }
}

impl From<RateLimit> for String {
    fn from(limit: RateLimit) -> String {
        limit.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call<'a>(table: &'a str, verb: Verb, user: Option<&'a str>) -> Facts<'a> {
        Facts { table, verb, user, class: Class::Normal, address: None }
    }

    fn rule(json: &str) -> Rule {
        serde_json::from_str(json).expect("a rule")
    }

    #[test]
    fn a_rule_concerns_the_calls_that_match_all_of_its_lists() {
        let crawlers =
            rule(r#"{"match": {"table": ["products", "stock"], "verb": "scan"}, "except": {"user": "ops"}}"#);
        let concerns = |table, verb, user| crawlers.concerns("crawlers", &call(table, verb, user), 0);
        assert!(concerns("products", Verb::Scan, None) && concerns("stock", Verb::Scan, Some("u")));
        assert!(!concerns("products", Verb::Read, None) && !concerns("orders", Verb::Scan, None));
        assert!(!concerns("products", Verb::Scan, Some("ops")));
        assert!(Rule::default().concerns("all", &call("t", Verb::Write, None), 0));
        let here = rule(r#"{"match": {"address": "10.0.0.7"}}"#);
        let from = |address: &str| Facts { address: address.parse().ok(), ..call("t", Verb::Read, None) };
        assert!(here.concerns("here", &from("10.0.0.7"), 0));
        assert!(!here.concerns("here", &from("10.0.0.8"), 0) && !here.concerns("here", &from(""), 0));
    }

    #[test]
    fn a_rule_ends_and_can_be_switched_off() {
        let passing = Rule { until_ms: Some(100), ..Rule::default() };
        assert!(passing.is_on_for("r", None, 99) && !passing.is_on_for("r", None, 100));
        assert!(!Rule { on: false, ..Rule::default() }.is_on_for("r", None, 0));
        let paused = Rule { off_until_ms: Some(100), ..Rule::default() };
        assert!(!paused.is_on_for("r", None, 99) && paused.is_on_for("r", None, 100));
    }

    #[test]
    fn a_rule_for_a_share_always_concerns_the_same_users() {
        let tenth = Rule { share_per_mille: 100, ..Rule::default() };
        let chosen = |name: &str| -> Vec<u32> {
            (0..10_000).filter(|user| tenth.is_on_for(name, Some(&format!("user-{user}")), 0)).collect()
        };
        assert!((900..1_100).contains(&chosen("new-cart").len()), "{}", chosen("new-cart").len());
        assert_eq!(chosen("new-cart")[..3], [12, 26, 32], "all builds must choose the same users");
        assert_ne!(chosen("new-cart"), chosen("new-search"));
        assert!(!tenth.is_on_for("new-cart", None, 0));
    }

    #[test]
    fn limits_are_read_and_printed_in_the_same_form() {
        for text in ["20/s per user", "1000/s", "1/min per address", "90/min", "5/h per user"] {
            assert_eq!(text.parse::<RateLimit>().expect(text).to_string(), text);
        }
        for text in ["", "20", "0/s", "-1/s", "20/day", "x/s", "20/s per cow", "20 per user"] {
            assert!(text.parse::<RateLimit>().is_err(), "{text}");
        }
    }

    #[test]
    fn rules_that_cannot_work_are_refused() {
        assert!(Rule::default().check("recommendations").is_ok());
        for name in ["", "a b", "a/b", &"x".repeat(65)] {
            assert!(Rule::default().check(name).is_err(), "{name}");
        }
        for json in [
            r#"{"refuse": true}"#,
            r#"{"share_per_mille": 0}"#,
            r#"{"share_per_mille": 1001}"#,
            r#"{"wait_ms": 50}"#,
            r#"{"limit": "5/s", "wait_ms": 501}"#,
            r#"{"fallback": true, "except": {"address": "::1"}}"#,
        ] {
            assert!(rule(json).check("r").is_err(), "{json}");
        }
        let crowd = Matches { user: (0..1_025).map(|user| user.to_string()).collect(), ..Matches::default() };
        assert!(Rule { matches: crowd, ..Rule::default() }.check("r").is_err());
    }

    #[test]
    fn a_stored_rule_contains_only_what_differs_from_the_default() {
        let text = serde_json::to_string(&Rule { on: false, ..Rule::default() }).expect("JSON");
        assert_eq!(text, r#"{"on":false}"#);
        assert_eq!(rule(&text), Rule { on: false, ..Rule::default() });
        assert_eq!(rule(r#"{"of_a_newer_build": 1}"#), Rule::default());
        let limited = r#"{"match":{"verb":["scan"]},"limit":"20/s per user","wait_ms":50}"#;
        assert_eq!(serde_json::to_string(&rule(limited)).expect("JSON"), limited);
    }

    #[test]
    fn patterns_of_tables_cover_the_same_names_as_in_grants() {
        for (pattern, expected) in [
            ("order*", [true, true, true, false]),
            ("orders", [false, true, false, false]),
            ("orders*", [false, true, true, false]),
            ("*", [true; 4]),
        ] {
            let lists = format!(r#"{{"table": ["zoo", "{pattern}", "a"]}}"#);
            let concerned = |field: &str| {
                let rule = rule(&format!(r#"{{"{field}": {lists}}}"#));
                ["order", "orders", "orders_old", "border"]
                    .map(|table| rule.concerns("r", &call(table, Verb::Read, None), 0))
            };
            assert_eq!(concerned("match"), expected, "{pattern}");
            assert_eq!(concerned("except"), expected.map(|covered| !covered), "{pattern}");
        }
    }
}
