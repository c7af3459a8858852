//! The order that a refused change carries.

use std::collections::HashMap;

use prost::Message;
use trivet_base::types::{Error, Timestamp};

use super::sent_responses::stored_order;
use crate::errors::to_status_with;
use crate::orders::{Found, Order};
use crate::proto::orders::v1;

/// Maximum size of an order in the trailer of a gRPC status. Many clients accept only 8 KiB of metadata.
const TRAILER_BYTES_MAX: usize = 3 << 10;

impl Found {
    /// The current order, if it has refused a change with this error. So "already paid" differs from "cancelled".
    pub fn of_refusal(error: &Error) -> Option<Found> {
        let stored = v1::StoredOrder::decode(&error.subject.as_ref()?[..]).ok()?;
        let order = Order::try_from(stored.order?).ok()?;
        Some(Found { order, version: Timestamp(stored.version), archived: stored.archived })
    }
}

/// An error that carries the order which has caused it.
pub fn refusal_by_order(error: Error, found: &Found) -> Error {
    Error { subject: Some(Box::new(stored_order(found.clone()).encode_to_vec().into())), ..error }
}

/// The gRPC status of such an error. `None` if it carries no order.
pub fn status_of_refusal(mut error: Error) -> Option<tonic::Status> {
    let order = Found::of_refusal(&error)?.order;
    let facts = [
        ("status", order.status.to_string()),
        ("revision", order.revision().to_string()),
        ("kept", order.money().kept.to_string()),
    ];

    error.subject.take_if(|subject| subject.len() > TRAILER_BYTES_MAX);
    Some(to_status_with(&error, HashMap::from(facts.map(|(name, value)| (name.to_owned(), value)))))
}
