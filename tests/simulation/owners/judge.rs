//! Compares the journal with the versions of the orders.
//!
//! A view shows one version of each order. That version must not be older than one that a client had written or read,
//! as far as the read's level or the answer's age covers that call. And its write must have been sent before the
//! answer came. Totals must match one combination of such versions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::Value;
use trivet_base::types::{Action, ReadLevel, Timestamp};
use trivet_storage::mvcc::Version;

use super::journal::{Journal, OrderCalls, OrderWrite, PartitionAnswer};
use super::schema::OrderView;
use crate::cuts::stores::document;
use crate::run::Report;
use crate::views::Fate;

/// Totals are not judged if more than this many are possible, because a match would prove little.
const TOTALS_MAX: usize = 2_000;

/// All versions of all orders, by key.
pub type OrderVersions = BTreeMap<String, BTreeMap<Timestamp, Version>>;

/// The amounts that each order may have in an answer. `None` stands for no row.
type AllowedAmounts<'a> = BTreeMap<&'a str, BTreeSet<Option<u64>>>;

/// One version of an order.
struct OrderState {
    version: Timestamp,
    /// Null if the order is absent.
    document: Value,
    /// The version did not exist before this time.
    earliest: u64,
}

/// The states of an order, beginning with its absence, and the calls that have seen them.
struct OrderModel<'a> {
    states: Vec<OrderState>,
    calls: &'a OrderCalls,
}

/// Judges all calls of a run.
pub fn judge(journal: &Journal, versions: &OrderVersions, report: &Report) -> Result<(), String> {
    let mut models = BTreeMap::new();
    for (key, calls) in &journal.orders {
        models.insert(key.as_str(), OrderModel::new(calls, &versions[key]).map_err(|why| format!("{key}: {why}"))?);
    }

    for answer in &journal.answers {
        let allowed = models.iter().map(|(&key, model)| (key, model.allowed_amounts(answer))).collect();
        let verdict = match answer.view {
            OrderView::BuyerTotals => judge_totals(&answer.rows, &allowed, report),
            _ => judge_list(&answer.rows, &allowed, report),
        };
        verdict.map_err(|why| format!("{why}: {answer:?}"))?;
    }
    Ok(())
}

impl<'a> OrderModel<'a> {
    /// Fails if an acknowledged put has no version, or a version has no cause.
    fn new(calls: &'a OrderCalls, versions: &BTreeMap<Timestamp, Version>) -> Result<OrderModel<'a>, String> {
        for write in &calls.writes {
            if let (Action::Put { .. }, Fate::Acked(_, at)) = (&write.action, &write.fate)
                && !versions.get(at).is_some_and(|version| may_have_made(write, version))
            {
                return Err(format!("an acknowledged write is lost: {write:?}"));
            }
        }

        let mut states = vec![OrderState { version: Timestamp::ZERO, document: Value::Null, earliest: 0 }];
        let mut expires = false;
        for version in versions.values() {
            if version.value.is_some() {
                expires = version.expires_ms.is_some();
            }
            let causes = calls.writes.iter().filter(|write| may_have_made(write, version));
            let cause = causes.min_by_key(|write| (write.fate == Fate::Unknown, write.sent));
            let earliest = match cause {
                _ if expires && version.value.is_none() => 0,
                Some(write) => write.sent,
                None => return Err(format!("a failed or repeated write has made {version:?}")),
            };
            let document = version.value.as_deref().map(document).unwrap_or_default();
            states.push(OrderState { version: version.timestamp, document, earliest });
        }
        Ok(OrderModel { states, calls })
    }

    fn allowed_amounts(&self, answer: &PartitionAnswer) -> BTreeSet<Option<u64>> {
        let person = answer.person.value();
        let amount = |order: &Value| order["amount"].as_u64().filter(|_| order[answer.view.field()] == person);

        let states = self.states[self.oldest_allowed(answer)..].iter();
        states.take_while(|state| state.earliest <= answer.answered).map(|state| amount(&state.document)).collect()
    }

    /// The index of the oldest state that an answer may show.
    fn oldest_allowed(&self, answer: &PartitionAnswer) -> usize {
        let written = self.calls.writes.iter().filter_map(|write| match write.fate {
            Fate::Acked(at, version) => Some((at, self.index_at(version))),
            _ => None,
        });
        let read = self.calls.reads.iter().map(|read| {
            // A read that finds an expired order must have it deleted, which makes the next version.
            let index = self.index_at(read.version);
            let had_expired = read.was_absent && !self.states[index].document.is_null();
            (read.answered, index + usize::from(had_expired))
        });

        let covered = written.chain(read).filter(|&(at, index)| covers(answer, at, self.states[index].version));
        covered.map(|(_, index)| index).max().unwrap_or(0)
    }

    fn index_at(&self, version: Timestamp) -> usize {
        self.states.partition_point(|state| state.version <= version) - 1
    }
}

fn may_have_made(write: &OrderWrite, version: &Version) -> bool {
    let has_its_value = match &write.action {
        Action::Put { value, .. } => version.value.as_ref() == Some(value),
        Action::Delete => version.value.is_none(),
        _ => true,
    };
    match write.fate {
        Fate::Acked(_, at) => has_its_value && at == version.timestamp,
        Fate::Unknown => has_its_value,
        Fate::Failed(_) => false,
    }
}

/// Whether an answer must include a version that a client has known since the time `known`.
fn covers(answer: &PartitionAnswer, known: u64, version: Timestamp) -> bool {
    let known_for = Duration::from_micros(answer.sent.saturating_sub(known));
    let is_demanded = match answer.level {
        ReadLevel::Linearizable => true,
        ReadLevel::AtLeast(token) => version <= token.timestamp,
        ReadLevel::MaxAge(age) => known_for > age,
        _ => false,
    };
    known < answer.sent && (is_demanded || answer.age.is_some_and(|age| known_for > age))
}

fn judge_list(rows: &[Value], allowed: &AllowedAmounts<'_>, report: &Report) -> Result<(), String> {
    let mut explained = 0;
    for (&key, amounts) in allowed {
        let shown = rows.iter().find(|row| row["id"] == key).and_then(|row| row["amount"].as_u64());
        if !amounts.contains(&shown) {
            return Err(format!("a list shows the amount {shown:?} for {key}, but only {amounts:?} are allowed"));
        }
        explained += usize::from(shown.is_some());
    }

    report.count("lists judged");
    if explained == rows.len() { Ok(()) } else { Err("a list has a repeated or invented row".to_owned()) }
}

fn judge_totals(rows: &[Value], allowed: &AllowedAmounts<'_>, report: &Report) -> Result<(), String> {
    let mut possible = BTreeSet::from([(0, 0)]);
    for amounts in allowed.values() {
        let add = |(orders, sum): (u64, u64)| {
            amounts.iter().map(move |amount| amount.map_or((orders, sum), |amount| (orders + 1, sum + amount)))
        };
        possible = possible.into_iter().flat_map(add).collect();
        if possible.len() > TOTALS_MAX {
            return Ok(());
        }
    }

    report.count("totals judged");
    let sum_of = |field: &str| rows.iter().filter_map(|row| row[field].as_u64()).sum::<u64>();
    if !possible.contains(&(sum_of("orders"), sum_of("amount"))) {
        return Err(format!("totals match no choice of the allowed amounts {allowed:?}"));
    }
    Ok(())
}
