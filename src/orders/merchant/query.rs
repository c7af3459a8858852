//! Which orders a page, a count or an export concerns.

use serde_json::Value;
use trivet_base::document::FILTER_TESTS_MAX;
use trivet_base::document::{Evidence, RowFilter};
use trivet_base::types::{Comparison, Error, FieldTest, Result, ScanBounds, Timestamp};
use trivet_projection::sort_text;
use trivet_wire::orders::checks::{ID_BYTES_MAX, check_step_name, check_text};
use trivet_wire::orders::own_fields::STEPS_FIELD;
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER};
use trivet_wire::orders::{Found, Order, Selection, Status};

use super::positions::OrderList;
use crate::Shop;
use crate::reads::{field_test, lookup_by_time};

/// A checked selection.
#[derive(Clone)]
pub struct Query {
    /// Each selected status once, in the order in which orders pass through them.
    pub statuses: Vec<Status>,
    pub since_ms: Option<u64>,
    pub until_ms: Option<u64>,
    pub user_id: Option<String>,
    pub changed_since_ms: Option<u64>,
    /// In a selection by that time: the earliest one that an order gets.
    earliest_change_ms: u64,
    /// Whether the archive can have selected orders.
    pub with_archived: bool,
    step: Option<String>,
    /// The caller's filter, and the test of the step.
    tests: Vec<FieldTest>,
}

impl Shop {
    /// Checks a selection. `has_archive` is the default of the call.
    pub(crate) async fn query(&self, selection: &Selection, has_archive: bool) -> Result<Query> {
        let Selection { since_ms, until_ms, user_id, changed_since_ms, step, filter: mut tests, .. } =
            selection.clone();
        user_id.iter().try_for_each(|user_id| check_text("the user id", user_id, ID_BYTES_MAX))?;
        RowFilter::new(&tests, sort_text)?;
        if tests.len() > FILTER_TESTS_MAX - OWN_TESTS {
            return Err(Error::invalid(format!(
                "a filter of orders has at most {} tests: shorten it",
                FILTER_TESTS_MAX - OWN_TESTS
            )));
        }

        let mut statuses = Vec::from(Status::ALL);
        statuses.retain(|status| selection.statuses.is_empty() || selection.statuses.contains(status));
        if let Some(step) = &step {
            let status = self.status_of_step(step, &statuses).await?;
            statuses = vec![status];
            tests.push(field_test(&format!("{STEPS_FIELD}.{status}"), Comparison::Equal, &step.as_str().into()));
        }

        let earliest_change_ms = match changed_since_ms {
            Some(since_ms) => Box::pin(self.earliest_change_ms(since_ms)).await?,
            None => 0,
        };
        let changed_since_ms = changed_since_ms.map(|ms| if ms <= earliest_change_ms { 0 } else { ms });

        // A sync must also see the changes of archived orders.
        let has_archive = has_archive || changed_since_ms.is_some();
        let wants_archive = selection.with_archived || (has_archive && !selection.live_only);
        let with_archived = wants_archive && statuses.iter().any(|status| status.is_closed());
        Ok(Query {
            statuses,
            since_ms,
            until_ms,
            user_id,
            changed_since_ms,
            earliest_change_ms,
            with_archived,
            step,
            tests,
        })
    }

    async fn status_of_step(&self, step: &str, selected: &[Status]) -> Result<Status> {
        check_step_name(step)?;
        let rule = Box::pin(self.steps()).await?.body.0.remove(step).filter(|_| Status::named(step).is_none());
        match rule.and_then(|rule| rule.status) {
            Some(status) if selected.contains(&status) => Ok(status),
            Some(status) => {
                Err(Error::invalid(format!("the step {step} lies within {status}: select that status, or none")))
            }
            None => Err(Error::invalid(format!("the shop has no step {step}: `trivet order steps` lists them"))),
        }
    }
}

/// Maximum number of tests that a scan adds to the caller's filter: the status, two times, the user and the step.
const OWN_TESTS: usize = 5;

impl Query {
    pub fn has_all_statuses(&self) -> bool {
        self.statuses.len() == Status::ALL.len()
    }

    /// Whether only its document shows if an order is selected.
    pub fn needs_documents(&self) -> bool {
        !self.tests.is_empty() || self.changed_since_ms.is_some()
    }

    /// Whether an order that was last written at this time can be selected.
    pub fn admits_time(&self, changed_ms: u64) -> bool {
        self.changed_since_ms.is_none_or(|since_ms| changed_ms >= since_ms)
    }

    /// A selected order, as the answer has it.
    pub fn answered(&self, found: Found) -> Found {
        let changed_ms = found.order.changed_ms().unwrap_or_default().max(self.earliest_change_ms);
        Found { order: found.order.written_at(Timestamp::from_millis(changed_ms)), ..found }
    }

    /// The same times and user, whatever has become of the orders.
    pub fn in_any_state(&self) -> Query {
        Query { statuses: Status::ALL.into(), with_archived: true, step: None, tests: Vec::new(), ..self.clone() }
    }

    /// The tables that can have selected orders. Orders move only from the first to the second.
    pub fn tables(&self) -> &'static [&'static str] {
        if self.with_archived { &[ORDERS, ORDERS_ARCHIVE] } else { &[ORDERS] }
    }

    /// Whether an order that was found by its time is selected. `evidence` collects what the filter has met.
    ///
    /// Errors: `INVALID_REQUEST` if the filter has no certain result for the document.
    pub fn admits(&self, order: &Order, document: &[u8], evidence: &mut Evidence) -> Result<bool> {
        let is_selected = self.statuses.contains(&order.status)
            && self.user_id.as_ref().is_none_or(|user_id| *user_id == order.user_id)
            && (self.step.is_none() || self.step == order.step())
            && self.admits_time(order.changed_ms().unwrap_or_default());
        if !is_selected || self.tests.is_empty() {
            return Ok(is_selected);
        }

        let filter = RowFilter::new(&self.tests, sort_text)?;
        let passes = filter.passes(document, evidence);
        evidence.check_page(&filter).map(|()| passes)
    }

    /// Refuses a filter that has met only values which it cannot compare.
    pub fn check_types(&self, evidence: &Evidence) -> Result<()> {
        evidence.check_types(&RowFilter::new(&self.tests, sort_text)?)
    }

    /// The selected rows of `orders` or of the archive. Only orders have a status.
    pub fn in_table(&self, table: &str) -> ScanBounds {
        let tests = [
            Some(self.status_test()),
            self.since_ms.map(|ms| field_test("created_ms", Comparison::GreaterOrEqual, &ms.into())),
            self.until_ms.map(|ms| field_test("created_ms", Comparison::Less, &ms.into())),
            self.user_id.as_deref().map(|user_id| field_test("user_id", Comparison::Equal, &user_id.into())),
        ];
        let all = tests.into_iter().flatten().chain(self.tests.iter().cloned());
        ScanBounds::All.filter(all.map(|test| within(table == ORDERS_ARCHIVE, test)))
    }

    /// The lists of a user with the selected statuses and times.
    pub fn lists_of(&self, user_id: &str) -> Vec<OrderList> {
        let list = |view, path| {
            let bounds = ScanBounds::from(lookup_by_time(user_id, path, self.since_ms, self.until_ms));
            OrderList { view, bounds: bounds.filter([within(view == ARCHIVE_BY_USER, self.status_test())]) }
        };
        let archived = self.with_archived.then(|| list(ARCHIVE_BY_USER, "order.created_ms"));
        [list(ORDERS_BY_USER, "created_ms")].into_iter().chain(archived).collect()
    }

    fn status_test(&self) -> FieldTest {
        field_test("status", Comparison::Equal, &self.statuses.iter().map(|status| status.as_str()).collect())
    }
}

/// A test of an order, for the rows of the archive if `is_archived`.
fn within(is_archived: bool, test: FieldTest) -> FieldTest {
    if is_archived { FieldTest { path: format!("order.{}", test.path), ..test } } else { test }
}

/// The text that ties a page token to a selection in a call of this kind.
pub fn fixed_params(call: &str, selection: &Selection) -> String {
    let is_selected = |status: &Status| selection.statuses.is_empty() || selection.statuses.contains(status);
    let statuses: Value = Status::ALL.into_iter().filter(is_selected).map(Status::as_str).collect();
    let times = format!("{}-{}", selection.since_ms.unwrap_or(0), selection.until_ms.unwrap_or(u64::MAX));
    let user_id = selection.user_id.as_deref().unwrap_or_default();

    let mut text = format!("{call} {times} {statuses} {} {user_id}", selection.with_archived);
    text.extend(selection.live_only.then_some(" live"));
    text.extend(selection.changed_since_ms.map(|ms| format!(" changed {ms}")));
    text.extend(selection.step.iter().map(|step| format!(" {step}")));
    text.extend(
        selection
            .filter
            .iter()
            .map(|test| format!(" {} {} {}", test.path, test.comparison as u8, String::from_utf8_lossy(&test.operand))),
    );
    text
}
