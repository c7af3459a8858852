//! Which orders a page, a count or an export concerns.

use serde_json::Value;
use trivet_base::types::{Comparison, FieldTest, Lookup, Result, ScanBounds};

use crate::orders::keys::{self, ID_BYTES_MAX};
use crate::orders::{Order, Status};

/// Selects orders by status, time and user. The default selects all live orders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Selection {
    /// Only orders in one of these statuses; if empty, in any.
    pub statuses: Vec<Status>,
    /// Only orders that were created at or after this time, in milliseconds since 1970.
    pub since_ms: Option<u64>,
    /// Only orders that were created before this time.
    pub until_ms: Option<u64>,
    /// Only the orders of this user.
    pub user_id: Option<String>,
    /// Also archived orders. Only counts and exports can have them.
    pub with_archived: bool,
}

impl Selection {
    /// All live orders.
    pub fn all() -> Selection {
        Selection::default()
    }

    /// Only orders in this status, or in those of further calls.
    pub fn in_status(mut self, status: Status) -> Selection {
        self.statuses.push(status);
        self
    }

    /// Only orders that were created at or after this time, in milliseconds since 1970.
    pub fn since(self, ms: u64) -> Selection {
        Selection { since_ms: Some(ms), ..self }
    }

    /// Only orders that were created before this time, in milliseconds since 1970.
    pub fn until(self, ms: u64) -> Selection {
        Selection { until_ms: Some(ms), ..self }
    }

    /// Only the orders of this user.
    pub fn of_user(self, user_id: &str) -> Selection {
        Selection { user_id: Some(user_id.to_owned()), ..self }
    }

    /// Also archived orders.
    pub fn with_archived(self) -> Selection {
        Selection { with_archived: true, ..self }
    }

    pub(super) fn check(&self) -> Result<()> {
        self.user_id.iter().try_for_each(|user_id| keys::check_text("the user id", user_id, ID_BYTES_MAX))
    }

    /// Each selected status once, in the order in which orders pass through them.
    pub(super) fn selected_statuses(&self) -> Vec<Status> {
        let is_selected = |status: &Status| self.statuses.is_empty() || self.statuses.contains(status);
        Status::ALL.into_iter().filter(is_selected).collect()
    }

    pub(super) fn has_all_statuses(&self) -> bool {
        self.selected_statuses().len() == Status::ALL.len()
    }

    /// Whether an order that was found by its time has a selected status and user.
    pub(super) fn admits(&self, order: &Order) -> bool {
        let has_status = self.statuses.is_empty() || self.statuses.contains(&order.status);
        has_status && self.user_id.as_ref().is_none_or(|user_id| *user_id == order.user_id)
    }

    /// The selected rows of a table whose documents have this prefix in their paths. Only orders have a status.
    pub(super) fn in_table(&self, prefix: &str) -> ScanBounds {
        let test = |field: &str, comparison, value: Value| field_test(&format!("{prefix}{field}"), comparison, &value);
        let tests = [
            Some(test("status", Comparison::Equal, self.status_names())),
            self.since_ms.map(|ms| test("created_ms", Comparison::GreaterOrEqual, ms.into())),
            self.until_ms.map(|ms| test("created_ms", Comparison::Less, ms.into())),
            self.user_id.as_deref().map(|user_id| test("user_id", Comparison::Equal, user_id.into())),
        ];
        ScanBounds::All.filter(tests.into_iter().flatten())
    }

    /// The selected rows among those of a user in the view of orders by user.
    pub(super) fn in_list_of(&self, user_id: &str) -> ScanBounds {
        let mut lookup = Lookup::of([user_id]);
        if let Some(since_ms) = self.since_ms {
            lookup = lookup.at_least("created_ms", since_ms);
        }
        if let Some(until_ms) = self.until_ms {
            lookup = lookup.below("created_ms", until_ms);
        }
        ScanBounds::from(lookup).filter([field_test("status", Comparison::Equal, &self.status_names())])
    }

    fn status_names(&self) -> Value {
        self.selected_statuses().into_iter().map(Status::as_str).collect()
    }

    /// The text that ties a page token to this selection in a call of this kind.
    pub(super) fn fixed_params(&self, call: &str) -> String {
        let times = format!("{}-{}", self.since_ms.unwrap_or(0), self.until_ms.unwrap_or(u64::MAX));
        let user_id = self.user_id.as_deref().unwrap_or_default();
        format!("{call} {times} {} {} {user_id}", self.status_names(), self.with_archived)
    }
}

pub(super) fn field_test(path: &str, comparison: Comparison, value: &Value) -> FieldTest {
    FieldTest { path: path.to_owned(), comparison, operand: value.to_string().into() }
}
