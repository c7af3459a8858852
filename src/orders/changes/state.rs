//! The statuses of an order and the transitions between them. All code uses the one list of transitions, [`EDGES`].
//!
//! ```text
//! awaiting_payment ──▶ paid ──▶ shipped ──▶ completed        forward
//!        │              │          │            │
//!        ▼              └──────────┴─────┬──────┘
//!    cancelled                           ▼                   reverse
//!                                    refunding ──▶ refunded
//!                                        │
//!                                        └──▶ back to the status before (the refund is rejected)
//! ```
//!
//! `payments` and `refunds` add the ways that depend on the order's money.

use trivet_base::types::{Error, Reason, Result};
use trivet_wire::orders::Status;
use trivet_wire::orders::Status::{AwaitingPayment, Cancelled, Completed, Paid, Refunded, Refunding, Shipped};

/// The kind of a transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// Towards completion.
    Forward,
    /// Towards a cancellation or a refund.
    Reverse,
    /// From `refunding` back to the status in which the refund was requested. Only a rejection goes this way.
    Back,
}

/// All allowed transitions. Only the steps of a shop can add one, which skips a status.
pub const EDGES: [(Status, Status, Way); 11] = [
    (AwaitingPayment, Paid, Way::Forward),
    (Paid, Shipped, Way::Forward),
    (Shipped, Completed, Way::Forward),
    (AwaitingPayment, Cancelled, Way::Reverse),
    (Paid, Refunding, Way::Reverse),
    (Shipped, Refunding, Way::Reverse),
    (Completed, Refunding, Way::Reverse),
    (Refunding, Refunded, Way::Reverse),
    (Refunding, Paid, Way::Back),
    (Refunding, Shipped, Way::Back),
    (Refunding, Completed, Way::Back),
];

/// The statuses that can follow `from`. `origin` is the status in which the current refund was requested. If it is
/// unknown, as in an imported order without a trace, each way back is allowed.
pub fn allowed(from: Status, origin: Option<Status>) -> impl Iterator<Item = Status> {
    let leads = move |&(start, end, way): &(Status, Status, Way)| {
        start == from && (way != Way::Back || origin.is_none_or(|origin| origin == end))
    };
    EDGES.into_iter().filter(leads).map(|(_, end, _)| end)
}

/// Whether a move goes forward past a status, which only the rules of a shop can allow.
pub(crate) fn skips_a_status(from: Status, to: Status) -> bool {
    matches!((from, to), (AwaitingPayment, Shipped | Completed) | (Paid, Completed))
}

/// The statuses that a plain move can lead to. A late message about a payment or a parcel must not end a refund.
pub fn onward(from: Status) -> impl Iterator<Item = Status> {
    EDGES.into_iter().filter(move |&(start, _, way)| start == from && way != Way::Back).map(|(_, end, _)| end)
}

/// Rejects a transition that is not allowed. The error lists the allowed ones.
pub fn check(from: Status, to: Status) -> Result<()> {
    if onward(from).any(|status| status == to) {
        return Ok(());
    }

    let next = match from {
        Cancelled | Refunded => format!("{from} is final"),
        Refunding => format!("from {from} it can go to {Refunded}, or you can reject the refund"),
        _ => format!("from {from} it can go to {}", listed(onward(from))),
    };
    Err(Error::new(Reason::PreconditionFailed, format!("the order is {from} and cannot become {to}: {next}")))
}

fn listed(statuses: impl IntoIterator<Item = Status>) -> String {
    statuses.into_iter().map(Status::as_str).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(from: Status, origin: Option<Status>) -> String {
        listed(allowed(from, origin))
    }

    #[test]
    fn allowed_order_transitions_match_the_documented_diagram() {
        assert_eq!(names(AwaitingPayment, None), "paid, cancelled");
        assert_eq!(names(Paid, None), "shipped, refunding");
        assert_eq!(names(Shipped, None), "completed, refunding");
        assert_eq!(names(Completed, None), "refunding");
        for origin in [Paid, Shipped, Completed] {
            assert_eq!(names(Refunding, Some(origin)), format!("refunded, {origin}"));
        }
        assert_eq!(names(Refunding, None), "refunded, paid, shipped, completed");
        assert_eq!((names(Cancelled, None), names(Refunded, None)), (String::new(), String::new()));
        for (at, edge) in EDGES.iter().enumerate() {
            assert!(!EDGES[..at].contains(edge), "{edge:?} is listed twice");
        }
    }

    #[test]
    fn errors_for_forbidden_order_transitions_list_the_allowed_statuses() {
        let refused = |from, to| check(from, to).expect_err("forbidden").to_string();
        assert_eq!(
            refused(Paid, Completed),
            "PRECONDITION_FAILED: the order is paid and cannot become completed: from paid it can go to shipped, \
             refunding"
        );
        assert!(refused(Refunding, Paid).ends_with("it can go to refunded, or you can reject the refund"));
        assert!(refused(Cancelled, Paid).ends_with("cancelled is final"));
        assert!(refused(Paid, Paid).contains("is paid and cannot become paid"));
    }

    #[test]
    fn order_status_names_are_the_same_in_json_and_plain_text() {
        for status in Status::ALL {
            assert_eq!(serde_json::to_string(&status).expect("written"), format!("\"{status}\""));
            assert_eq!(Status::parse(status.as_str()), Ok(status));
        }
        assert!(Status::parse("Paid").expect_err("unknown").message.contains("use one of awaiting_payment, paid"));
    }
}
