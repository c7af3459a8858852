//! Which orders a page, a count or an export concerns.

use bytes::Bytes;
use trivet_base::types::{FieldTest, ReadLevel};

use super::Status;

/// Selects orders. By default, counts and exports have all orders, and pages the live ones.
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
    /// Also archived orders, in a page too.
    pub with_archived: bool,
    /// Only live orders, in a count or an export too.
    pub live_only: bool,
    /// Only orders that are at this named step.
    pub step: Option<String>,
    /// Only orders whose documents pass all these tests.
    pub filter: Vec<FieldTest>,
    /// Only orders whose [`changed_ms`](super::Order::changed_ms) is at least this.
    pub changed_since_ms: Option<u64>,
}

impl Selection {
    /// All orders.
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

    /// Only orders whose [`changed_ms`](super::Order::changed_ms) is at least this. A sync misses nothing if it passes the
    /// greatest one that it has got.
    pub fn changed_since(self, ms: u64) -> Selection {
        Selection { changed_since_ms: Some(ms), ..self }
    }

    /// Only the orders of this user.
    pub fn of_user(self, user_id: &str) -> Selection {
        Selection { user_id: Some(user_id.to_owned()), ..self }
    }

    /// Also archived orders.
    pub fn with_archived(self) -> Selection {
        Selection { with_archived: true, ..self }
    }

    /// Only orders that are not archived.
    pub fn live_only(self) -> Selection {
        Selection { live_only: true, ..self }
    }

    /// Only orders that are at this named step.
    pub fn at_step(self, step: &str) -> Selection {
        Selection { step: Some(step.to_owned()), ..self }
    }

    /// Only orders whose documents also pass these tests, as in the filter of a scan.
    pub fn filter(mut self, tests: impl IntoIterator<Item = FieldTest>) -> Selection {
        self.filter.extend(tests);
        self
    }
}

/// A request for a page of orders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PageParams {
    /// The orders to list.
    pub selection: Selection,
    /// Maximum number of orders in the page; 0 means [`PAGE_SIZE_DEFAULT`](super::PAGE_SIZE_DEFAULT).
    pub page_size: u32,
    /// A token of a page with the same selection and order; `None` for the first page.
    pub page_token: Option<Bytes>,
    /// Begin with the oldest order instead of the newest.
    pub oldest_first: bool,
    /// How fresh the page must be.
    pub level: ReadLevel,
}

impl PageParams {
    /// The request for the newest selected orders.
    pub fn of(selection: Selection) -> PageParams {
        PageParams { selection, ..PageParams::default() }
    }

    /// The same request for the page that a token leads to.
    pub fn at(&self, token: Bytes) -> PageParams {
        PageParams { page_token: Some(token), ..self.clone() }
    }
}

/// A request for the next part of a count or an export.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScanParams {
    /// The orders to count or export.
    pub selection: Selection,
    /// The token of the call before; `None` for the first call.
    pub page_token: Option<Bytes>,
}
