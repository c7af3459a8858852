//! Predicts whether the rules of the cluster refuse the rows of a plan.
//!
//! The prediction counts only the calls of the plan, so it cannot know that other calls have used up a limit.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use trivet_base::types::{Class, Error, Facts, Reason, Result, Rule, Sharing, Verb, settle_plans};
use trivet_client::Client;
use trivet_wire::proto::v1::{self, ObjectKind};

use super::plan::{ApplyPlan, StepAction};
use crate::common::exit::Ended;
use crate::common::global::Global;

/// The rules after the steps so far, and what they know about the calls of this command.
pub struct RowRules<'a> {
    rules: BTreeMap<String, Rule>,
    /// The number of calls that each limit has counted, by the name of its rule and the length of its period.
    counts: BTreeMap<(String, Duration), u32>,
    /// The address from which the nodes receive the calls.
    address: Option<IpAddr>,
    global: &'a Global,
    now_ms: u64,
}

impl<'a> RowRules<'a> {
    /// The rules before the first step. A plan without rows needs no request.
    pub async fn load(plan: &ApplyPlan<'_>, client: &Client, global: &'a Global) -> Ended<RowRules<'a>> {
        let now_ms = plan.options.now_ms;
        let none = RowRules { rules: BTreeMap::new(), counts: BTreeMap::new(), address: None, global, now_ms };
        if plan.steps.iter().all(|step| step.catalog_change().is_some()) {
            return Ok(none);
        }

        // The definitions of objects lack the state that plans and `auto_off` have set.
        let rules = client.admin().rules().await?.rules;
        let declared = plan.file.rules.values().map(|written| &written.rule);
        let needs_address = rules.values().chain(declared).any(Rule::names_addresses);
        let address = if needs_address { client.admin().who_am_i().await?.address.parse().ok() } else { None };
        let mut loaded = RowRules { rules, address, ..none };

        // Planning has read the rows of each existing table with one call. A refused read has not counted.
        let tables: BTreeSet<&str> = plan.file.rows.iter().map(|row| row.table.get_ref().as_str()).collect();
        for table in tables {
            if plan.object(ObjectKind::Table, table).is_some_and(|table| table.id != 0) {
                let _ = loaded.admit_call(table, Verb::Read);
            }
        }
        Ok(loaded)
    }

    /// Changes the rules as the cluster would for this step.
    pub fn assume(&mut self, step: &v1::Step) {
        let changes: Vec<_> = step.expected.iter().filter(|object| object.kind() == ObjectKind::Rule).collect();
        if changes.is_empty() {
            return;
        }

        let before = self.rules.clone();
        for change in changes {
            // A dropped rule has no definition.
            let Ok(rule) = serde_json::from_str::<Rule>(&change.after) else {
                self.rules.remove(&change.name);
                continue;
            };
            let rule = match before.get(&change.name) {
                Some(old) => rule.replacing(old),
                None => rule,
            };
            self.rules.insert(change.name.clone(), rule);
        }

        // Planning has checked the plans. This fails only if their rules are not loaded or have changed since.
        if settle_plans(&before, &mut self.rules, self.now_ms).is_err() {
            self.rules.clear();
        }
    }

    /// Counts the calls of the step for a row. Fails if a rule would refuse one of them.
    pub fn admit(&mut self, action: &StepAction) -> Result<()> {
        match action {
            StepAction::Catalog(_) => Ok(()),
            StepAction::Row { table, .. } => self.admit_call(table, Verb::Write),
            StepAction::UnreadRow(row) => {
                self.admit_call(row.table.get_ref(), Verb::Read)?;
                self.admit_call(row.table.get_ref(), Verb::Write)
            }
        }
    }

    fn admit_call(&mut self, table: &str, verb: Verb) -> Result<()> {
        let user = self.global.on_behalf_of.as_deref();
        let class = self.global.class.unwrap_or(Class::Normal);
        let call = Facts { table, verb, user, class, address: self.address };
        let decides = |(name, rule): &(&String, &Rule)| {
            let is_decidable = call.address.is_some() || !rule.names_addresses();
            is_decidable && !rule.observe && rule.concerns(name, &call, self.now_ms)
        };
        let deciding: Vec<_> = self.rules.iter().filter(decides).collect();

        if let Some((name, _)) = deciding.iter().find(|(_, rule)| rule.refuse) {
            let calls = if verb == Verb::Read { "reads of" } else { "writes to" };
            return Err(Error::new(Reason::RefusedByRule, format!("the rule {name} refuses {calls} {table}")));
        }

        let mut counted = Vec::new();
        for (name, rule) in deciding {
            // Each row has its own key, and the client waits for a period that ends within its deadline.
            let Some(limit) = rule.limit.filter(|limit| limit.per != Sharing::Key) else { continue };
            let counter = (name.clone(), limit.period.length());
            let is_used = self.counts.get(&counter).copied().unwrap_or_default() >= limit.calls;
            if is_used && limit.period.length() > self.global.deadline {
                let text = format!("the rule {name} allows {limit}, and the rows need more calls");
                return Err(Error::new(Reason::RateLimited, text));
            }
            counted.push(counter);
        }

        for counter in counted {
            *self.counts.entry(counter).or_default() += 1;
        }
        Ok(())
    }
}
