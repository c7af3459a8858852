//! The seven statuses of an order.

use std::fmt;

use serde::{Deserialize, Serialize};
use trivet_base::types::{Error, Result};

use self::Status::*;

/// The status of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Status {
    /// Submitted but not paid. Every order starts in this status.
    AwaitingPayment,
    /// Paid but not shipped.
    Paid,
    /// Shipped but not received.
    Shipped,
    /// Received by the customer.
    Completed,
    /// Cancelled before payment.
    Cancelled,
    /// A refund was requested and is not decided yet.
    Refunding,
    /// The money was returned.
    Refunded,
}

impl Status {
    /// All statuses, in the order in which messages list them.
    pub const ALL: [Status; 7] = [AwaitingPayment, Paid, Shipped, Completed, Cancelled, Refunding, Refunded];

    /// The name in documents and on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            AwaitingPayment => "awaiting_payment",
            Paid => "paid",
            Shipped => "shipped",
            Completed => "completed",
            Cancelled => "cancelled",
            Refunding => "refunding",
            Refunded => "refunded",
        }
    }

    /// Parses the name of a status.
    pub fn parse(text: &str) -> Result<Status> {
        Status::named(text).ok_or_else(|| {
            Error::invalid(format!("unknown status: use one of {}", Status::ALL.map(Status::as_str).join(", ")))
        })
    }

    /// The status with this name, if any.
    #[doc(hidden)]
    pub fn named(name: &str) -> Option<Status> {
        Status::ALL.into_iter().find(|status| status.as_str() == name)
    }

    /// Whether the order is closed: neither side owes the other anything. Closed orders can be archived. Until a
    /// completed order is archived, a refund can still be requested.
    pub fn is_closed(self) -> bool {
        matches!(self, Completed | Cancelled | Refunded)
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
